/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <math.h>

#include "base/json-get.h"
#include "harness/run/session/recorder.h"
#include "nemesis/fault/target.h"
#include "systems/functions.h"

#define RECORDER_GRAIN_NS (100 * NS_PER_MS)

void
recorder_init(struct recorder *r, struct aliases *aliases)
{
    *r = (struct recorder){.aliases = aliases,
                           .steps = xcalloc(1, sizeof(*r->steps)),
                           .results = json_array(),
                           .rate = STEP_LOAD_NONE};
}

void
recorder_release(struct recorder *r)
{
    steps_free(r->steps);
    json_decref(r->results);
}

/* ---- time ---- */

void
recorder_begin(struct recorder *r, int64_t now_ns)
{
    r->began_ns = now_ns;
}

/* A failover happens during the pause before the next step. */
void
recorder_end(struct recorder *r, int64_t now_ns)
{
    size_t count = r->steps->count;

    if (count == r->ended_count ||
        r->steps->items[count - 1]->kind == STEP_FAILOVER)
        return;
    r->ended_count = count;
    r->ended_ns = now_ns;
}

static int64_t
recorder_pause_ns(const struct recorder *r, int64_t until_ns)
{
    int64_t ns = r->ended_count == 0 ? 0 : until_ns - r->ended_ns;

    return (ns + RECORDER_GRAIN_NS / 2) / RECORDER_GRAIN_NS * RECORDER_GRAIN_NS;
}

/* Returns NULL if only the place of the closing step is left. */
static struct step *
recorder_add(struct recorder *r, enum step_kind kind)
{
    struct step *s;

    r->full |= r->steps->count == STEPS_MAX - 1;
    if (r->full)
        return NULL;
    s = LIST_NEW(*r->steps);
    s->kind = kind;
    if (kind != STEP_FAILOVER)
        s->after_ns = recorder_pause_ns(r, r->began_ns);
    json_array_append_new(r->results, json_null());
    return s;
}

/* ---- operations ---- */

/* An id may be typed without its "#". */
static bool
recorder_same_value(const json_t *typed, const json_t *returned)
{
    const char *text = json_string_value(returned);

    return json_equal(typed, returned) ||
           (text != NULL && text[0] == '#' && json_string_is(typed, text + 1));
}

static bool
recorder_was_typed(const struct recorder *r, const json_t *value)
{
    const char *key;
    json_t *arg;

    for (size_t i = 0; i + 1 < r->steps->count; i++)
        json_object_foreach (r->steps->items[i]->args, key, arg)
            if (json_equal(arg, value))
                return true;
    return false;
}

/* Returns whether the system chooses the argument, and gives it in that field.
 * 'function' is an entry of functions.yaml, or NULL if nothing is declared. */
static bool
recorder_may_supply(const json_t *function, const char *argument,
                    const json_t *value, const char *field)
{
    const json_t *from = json_get_path(function, "from", argument);
    const json_t *type = json_get_path(function, "args", argument);

    if (function == NULL)
        return json_is_string(value) || string_is(field, argument);
    if (from != NULL)
        return json_string_is(json_array_get(from, 1), field);
    return json_string_is(type, "id")
               ? string_is(field, argument)
               : json_string_is(type, "token") && string_is(field, "value");
}

/* Tokens of two locks can be equal, so the earlier operation with the most
 * equal arguments is the source, and of those the latest. */
static void
recorder_find_source(const struct recorder *r, const json_t *function,
                     const char *argument, const json_t *value, struct step *s)
{
    struct step_source *source = NULL;
    unsigned most = 0;

    for (size_t i = 0; i + 1 < r->steps->count; i++) {
        json_t *result = json_array_get(r->results, i), *item;
        unsigned equal = 0;
        const char *key;

        json_object_foreach (r->steps->items[i]->args, key, item)
            equal += json_equal(item, json_object_get(s->args, key)) != 0;
        json_object_foreach (result, key, item) {
            if (equal < most || !recorder_same_value(value, item) ||
                !recorder_may_supply(function, argument, value, key))
                continue;
            if (source == NULL)
                source = LIST_NEW(s->sources);
            string_set(&source->argument, argument);
            string_set(&source->field, key);
            source->step = i;
            most = equal;
        }
    }
}

static const json_t *
recorder_function(const struct recorded_ask *ask)
{
    json_t *all = ask->capability ? functions_of(ask->capability) : NULL, *one;
    const char *name;

    json_object_foreach (all, name, one)
        if (string_is(name, ask->function) ||
            json_get_is(one, "alias", ask->function))
            return one;
    return NULL;
}

static bool
recorder_may_be_refused(const struct aliases *a, const struct recorded_ask *ask)
{
    node_set group = layout_group(a->layout, a->node_count, ask->node);
    node_set backups = a->replicas & ~aliases_primaries(a);

    return node_set_has(ask->faulted, ask->node) ||
           (ask->addressed && node_set_has(backups, ask->node)) ||
           2 * node_set_count(ask->faulted & group) >= node_set_count(group) ||
           (ask->faulted != 0 &&
            (ask->violation || json_get_bool(recorder_function(ask), "reads")));
}

void
recorder_ask(struct recorder *r, const struct recorded_ask *ask)
{
    const json_t *function = recorder_function(ask);
    struct step *s = recorder_add(r, STEP_ASK);
    const char *argument;
    json_t *value;

    if (s == NULL)
        return;
    s->name = xstrdup(ask->function);
    s->args = json_deep_copy(ask->args) ?: json_object();
    s->optional =
        ask->result == NULL || recorder_may_be_refused(r->aliases, ask);
    if (ask->addressed)
        s->nodes = aliases_name(r->aliases, (node_set)1 << ask->node);
    json_object_foreach (s->args, argument, value)
        if (function != NULL || !recorder_was_typed(r, value))
            recorder_find_source(r, function, argument, value, s);
    FOR_EACH (source, s->sources) {
        json_object_del(s->args, source->argument);
        /* From the violation on, a fixed system gives other responses. */
        s->optional |= r->steps->items[source->step]->optional ||
                       (r->violated && source->step >= r->violation);
    }
    if (ask->violation && !r->violated) {
        r->violated = true;
        r->violation = r->steps->count - 1;
    }
    json_array_set(r->results, r->steps->count - 1, ask->result);
}

/* ---- the other steps ---- */

void
recorder_failover(struct recorder *r, node_set successors)
{
    for (; successors != 0; successors &= successors - 1) {
        struct step *s = recorder_add(r, STEP_FAILOVER);

        if (s != NULL)
            s->nodes = aliases_name(r->aliases, successors & -successors);
    }
}

void
recorder_fault(struct recorder *r, const struct recorded_fault *fault)
{
    struct aliases *a = r->aliases;
    struct aliases none = {.layout = a->layout, .node_count = a->node_count};
    struct step *s = recorder_add(r, STEP_FAULT);
    struct error ignored = {0}; /* the fault has accepted its peers */
    node_set peers = 0;

    if (s == NULL)
        return;
    s->name = xstrdup(fault->name);
    s->args = json_deep_copy(fault->params);
    s->optional = !fault->confirmed;
    s->nodes = fault->nodes == layout_targets(a->layout, a->node_count)
                   ? xstrdup("all")
                   : aliases_name(fault->fixed ? &none : a, fault->nodes);
    target_peers(fault->params, &peers, &ignored);
    peers &= node_set_all(a->node_count);
    if (peers != 0) {
        CLEANUP_FREE char *names = aliases_name(a, peers);

        json_object_set_new(s->args, "peers", json_string(names));
    }
    r->fault_ids[r->steps->count - 1] = fault->id;
}

void
recorder_heal(struct recorder *r, uint64_t id)
{
    for (size_t i = 0; i < r->steps->count; i++) {
        struct step *s =
            r->fault_ids[i] == id ? recorder_add(r, STEP_HEAL) : NULL;

        if (s != NULL) {
            s->fault = i;
            r->fault_ids[i] = 0;
            return;
        }
    }
}

void
recorder_load(struct recorder *r, double rate)
{
    struct step *s =
        islessgreater(rate, r->rate) ? recorder_add(r, STEP_LOAD) : NULL;

    if (s != NULL)
        s->rate = r->rate = rate;
}

json_t *
recorder_write(const struct recorder *r, int64_t now_ns, struct error *err)
{
    struct step last = {.kind = r->rate < 0 ? STEP_HEAL : STEP_LOAD,
                        .fault = r->ended_count - 1,
                        .rate = STEP_LOAD_NONE,
                        .after_ns = recorder_pause_ns(r, now_ns)};
    struct steps all = {0};
    json_t *list;

    if (r->full) {
        error_set(err, ERROR_CONFIG,
                  "the session is too long: a scenario has at most %d steps",
                  STEPS_MAX);
        return NULL;
    }
    if (r->ended_count == 0) {
        error_set(err, ERROR_CONFIG,
                  "there is nothing to save yet: no operation, fault or load");
        return NULL;
    }
    FOR_EACH (s, *r->steps)
        LIST_ADD(all, s);
    if (last.kind == STEP_LOAD || r->fault_ids[last.fault] != 0)
        LIST_ADD(all, &last);
    list = steps_write(&all);
    list_release(&all.list);
    return list;
}
