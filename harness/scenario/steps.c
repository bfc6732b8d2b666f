/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/buf.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "base/params.h"
#include "harness/scenario/steps.h"

#define STEP_AFTER_MAX_NS (30 * 86400 * NS_PER_S)
#define STEP_RATE_MAX 1e6
#define STEP_TEXT_MAX 2048
/* For the estimate: a fault with its proof, a heal or a failover. */
#define STEP_USUAL_NS NS_PER_S

/* The first key of each kind names it. A fault also has its parameters. */
static const char *const step_keys[][8] = {
    [STEP_ASK] = {"ask", "args", "from", "node", "label", "after", "optional"},
    [STEP_FAULT] = {"fault", "target", "label", "after", "optional"},
    [STEP_HEAL] = {"heal", "after"},
    [STEP_FAILOVER] = {"failover", "optional"},
    [STEP_LOAD] = {"load", "after"},
};

struct steps_reader {
    struct steps *all;
    json_t *labels; /* label -> index */
};

/* ---- reading ---- */

/* Finds the latest earlier step of the kind by its label, or else its name. */
static int
steps_find(const struct steps_reader *r, enum step_kind kind, const char *word,
           size_t *ret, struct error *err)
{
    const json_t *labelled = json_object_get(r->labels, word);

    for (size_t i = r->all->count - 1; i-- > 0;) {
        const struct step *s = r->all->items[i];

        if (s->kind == kind &&
            (labelled != NULL ? (size_t)json_integer_value(labelled) == i
                              : string_is(s->name, word))) {
            *ret = i;
            return 0;
        }
    }
    return error_set(err, ERROR_CONFIG,
                     "no earlier '%s' step has the name or label '%.64s'",
                     step_keys[kind][0], word);
}

static int
steps_read_sources(const struct steps_reader *r, json_t *from, struct step *s,
                   struct error *err)
{
    const char *argument;
    json_t *pair;

    if (from != NULL && !json_is_object(from))
        return error_key(err, "from", "'from' must be a map");
    json_object_foreach (from, argument, pair) {
        const char *label = json_string_value(json_array_get(pair, 0));
        const char *field = json_string_value(json_array_get(pair, 1));
        struct step_source *source = LIST_NEW(s->sources);

        if (label == NULL || field == NULL || json_array_size(pair) != 2)
            return error_key(err, "from", "from: '%.64s' must be [STEP, FIELD]",
                             argument);
        source->argument = xstrdup(argument);
        source->field = xstrdup(field);
        if (steps_find(r, STEP_ASK, label, &source->step, err) < 0)
            return error_wrap_key(err, "from");
    }
    return 0;
}

/* A list becomes "[a,b]", as on the command line. */
static int
steps_read_nodes(const json_t *json, const char *key, struct step *s,
                 struct error *err)
{
    CLEANUP(buf_release) struct buf list = {.max = STEP_TEXT_MAX};
    json_t *value = json_object_get(json, key), *node;
    const char *text = NULL;
    size_t i;

    json_array_foreach (value, i, node)
        buf_printf(&list, "%c%s", i == 0 ? '[' : ',',
                   json_string_value(node) ?: "?");
    if (list.len > 0 && s->kind == STEP_FAULT) {
        s->nodes = xasprintf("%s]", buf_text(&list));
        return 0;
    }
    if (params_string(json, key, &text, err) < 0)
        return -1;
    string_set(&s->nodes, text);
    return 0;
}

static int
steps_read_rate(const json_t *rate, struct step *s, struct error *err)
{
    s->rate =
        json_string_is(rate, "none") ? STEP_LOAD_NONE : json_number_value(rate);
    if (json_string_is(rate, "none") || json_string_is(rate, "max") ||
        (s->rate > 0 && s->rate <= STEP_RATE_MAX))
        return 0;
    return error_key(err, "load",
                     "'load' must be 'none', 'max' or a positive number of "
                     "operations per second");
}

static int
steps_read_action(const struct steps_reader *r, const json_t *json,
                  struct step *s, struct error *err)
{
    const char *const *keys = step_keys[s->kind], *word = NULL;

    if (s->kind != STEP_FAULT && params_check_keys(json, keys, err) < 0)
        return -1;
    if (s->kind == STEP_LOAD)
        return steps_read_rate(json_object_get(json, keys[0]), s, err);
    if (s->kind == STEP_FAILOVER)
        return steps_read_nodes(json, keys[0], s, err);
    if (params_string(json, keys[0], &word, err) < 0)
        return -1;
    if (s->kind == STEP_HEAL)
        return steps_find(r, STEP_FAULT, word, &s->fault, err);
    s->name = xstrdup(word);
    if (s->kind == STEP_FAULT) {
        s->args = json_deep_copy(json);
        for (; *keys != NULL; keys++)
            json_object_del(s->args, *keys);
        return steps_read_nodes(json, "target", s, err);
    }
    s->args = json_deep_copy(json_object_get(json, "args")) ?: json_object();
    if (!json_is_object(s->args))
        return error_key(err, "args", "'args' must be a map");
    return steps_read_nodes(json, "node", s, err) < 0
               ? -1
               : steps_read_sources(r, json_object_get(json, "from"), s, err);
}

static int
steps_read_one(struct steps_reader *r, const json_t *json, struct error *err)
{
    const json_t *optional = json_object_get(json, "optional");
    struct step *s = LIST_NEW(*r->all);
    const char *label = NULL;
    size_t kind = 0;

    while (kind < ARRAY_LEN(step_keys) &&
           json_object_get(json, step_keys[kind][0]) == NULL)
        kind++;
    if (kind == ARRAY_LEN(step_keys))
        return error_set(err, ERROR_CONFIG,
                         "a step is a map with 'ask', 'fault', 'heal', "
                         "'failover' or 'load'");
    s->kind = (enum step_kind)kind;
    s->optional = json_is_true(optional);
    if (optional != NULL && !json_is_boolean(optional))
        return error_key(err, "optional", "'optional' must be true or false");
    if (steps_read_action(r, json, s, err) < 0 ||
        params_duration(json, "after", &s->after_ns, err) < 0 ||
        params_string(json, "label", &label, err) < 0)
        return -1;
    if (s->after_ns > STEP_AFTER_MAX_NS)
        return error_key(err, "after", "'after' must be at most 30 days");
    if (json_object_get(r->labels, label) != NULL)
        return error_key(err, "label", "an earlier step has the label '%.64s'",
                         label);
    json_object_set_new(r->labels, label,
                        json_integer((json_int_t)r->all->count - 1));
    return 0;
}

int
steps_locate_error(size_t index, struct error *err)
{
    error_wrap(err, "step %zu", index + 1);
    error_at_index(err, index);
    return error_at(err, STEPS_KEY);
}

struct steps *
steps_read(const json_t *list, struct error *err)
{
    json_auto_t *labels = json_object();
    struct steps_reader r = {.labels = labels};

    if (json_array_size(list) == 0 || json_array_size(list) > STEPS_MAX) {
        error_key(err, STEPS_KEY, "'steps' must be a list of 1 to %d steps",
                  STEPS_MAX);
        return NULL;
    }
    r.all = xcalloc(1, sizeof(*r.all));
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (steps_read_one(&r, json_array_get(list, i), err) < 0) {
            steps_locate_error(i, err);
            steps_free(r.all);
            return NULL;
        }
    }
    return r.all;
}

/* ---- writing ---- */

/* Returns the word by which the next step of 'list' refers to an earlier one.
 * That one gets a label if a later step has its name. */
static json_t *
steps_refer(const struct steps *all, json_t *list, size_t index)
{
    const char *name = all->items[index]->name;

    for (size_t i = index + 1; i < json_array_size(list); i++) {
        if (string_is(all->items[i]->name, name)) {
            json_t *label = json_sprintf("%s-%zu", name, index + 1);

            json_object_set(json_array_get(list, index), "label", label);
            return label;
        }
    }
    return json_string(name);
}

static json_t *
steps_write_ask(const struct steps *all, json_t *list, const struct step *s)
{
    json_auto_t *from = json_object();

    FOR_EACH (source, s->sources)
        json_object_set_new(from, source->argument,
                            json_pack("[o, s]",
                                      steps_refer(all, list, source->step),
                                      source->field));
    return json_pack("{s:s, s:O*, s:O*, s:s*}", "ask", s->name, "args",
                     json_object_size(s->args) > 0 ? s->args : NULL, "from",
                     s->sources.count > 0 ? from : NULL, "node", s->nodes);
}

static json_t *
steps_write_action(const struct steps *all, json_t *list, const struct step *s)
{
    json_t *fault;

    switch (s->kind) {
    case STEP_ASK:
        return steps_write_ask(all, list, s);
    case STEP_HEAL:
        return json_pack("{s:o}", "heal", steps_refer(all, list, s->fault));
    case STEP_FAILOVER:
        return json_pack("{s:s}", "failover", s->nodes);
    case STEP_LOAD:
        return s->rate > 0 && s->rate <= STEP_RATE_MAX
                   ? json_pack("{s:f}", "load", s->rate)
                   : json_pack("{s:s}", "load", s->rate < 0 ? "none" : "max");
    case STEP_FAULT:
        break;
    }
    fault = json_pack("{s:s, s:s*}", "fault", s->name, "target", s->nodes);
    json_object_update(fault, s->args);
    return fault;
}

json_t *
steps_write(const struct steps *all)
{
    json_t *list = json_array();

    FOR_EACH (s, *all) {
        json_t *one = steps_write_action(all, list, s);

        if (s->after_ns > 0)
            json_object_set_new(
                one, "after",
                json_sprintf("%.10gs", (double)s->after_ns / 1e9));
        if (s->optional)
            json_object_set_new(one, "optional", json_true());
        json_array_append_new(list, one);
    }
    return list;
}

char *
steps_describe(const struct steps *all, size_t index)
{
    const struct step *s = all->items[index];
    struct buf text = {.max = STEP_TEXT_MAX};
    const char *key;
    json_t *value;

    if (s->kind == STEP_HEAL)
        return xasprintf("heal %s", all->items[s->fault]->name);
    if (s->kind == STEP_FAILOVER)
        return xasprintf("wait for a new %s", s->nodes);
    if (s->kind == STEP_LOAD)
        return s->rate > 0 ? xasprintf("load %g/s", s->rate)
                           : xstrdup(s->rate < 0 ? "no load" : "full load");
    buf_puts(&text, s->name);
    json_object_foreach (s->args, key, value) {
        CLEANUP_FREE char *dump =
            json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

        buf_printf(&text, " %s=%s", key, json_string_value(value) ?: dump);
    }
    if (s->nodes != NULL)
        buf_printf(&text, " on %s", s->nodes);
    return buf_take(&text);
}

size_t
steps_count(const struct steps *all, enum step_kind kind)
{
    size_t count = 0;

    for (size_t i = 0; all != NULL && i < all->count; i++)
        count += all->items[i]->kind == kind;
    return count;
}

int64_t
steps_duration_ns(const struct steps *all)
{
    int64_t ns = 0;

    FOR_EACH (s, *all)
        ns += s->after_ns + (s->kind == STEP_ASK ? 0 : STEP_USUAL_NS);
    return (ns / NS_PER_S + 1) * NS_PER_S;
}

void
steps_free(struct steps *all)
{
    if (all == NULL)
        return;
    FOR_EACH (s, *all) {
        FOR_EACH (source, s->sources) {
            free(source->argument);
            free(source->field);
            free(source);
        }
        list_release(&s->sources.list);
        json_decref(s->args);
        free(s->name);
        free(s->nodes);
        free(s);
    }
    list_release(&all->list);
    free(all);
}
