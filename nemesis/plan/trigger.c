/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: find the source of each link by its key, let it check its own
 * keys, and read the keys that all links have.
 *
 * Failure modes: every mistake is ERROR_CONFIG and names the key.
 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/json-get.h"
#include "base/params.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/target.h"
#include "nemesis/plan/trigger.h"

#define TRIGGER_KEYS_MAX 24

static const struct trigger_source *
trigger_find_source(const json_t *spec, struct error *err)
{
    CLEANUP(buf_release) struct buf keys = {.max = 256};

    for (const struct trigger_source *const *s = trigger_sources(); *s; s++)
        if (json_object_get(spec, (*s)->keys[0]) != NULL)
            return *s;
    for (const struct trigger_source *const *s = trigger_sources(); *s; s++)
        buf_printf(&keys, "%s%s", keys.len == 0 ? "" : ", ", (*s)->keys[0]);
    error_set(err, ERROR_CONFIG, "one of these keys must name the event: %s",
              buf_text(&keys));
    return NULL;
}

static int
trigger_check_keys(const struct trigger_link *l, bool has_limit,
                   struct error *err)
{
    static const char *const common[] = {"node",  "nth",      "every",
                                         "after", "cooldown", "limit"};
    const char *keys[TRIGGER_KEYS_MAX] = {0};
    size_t count = 0;

    for (; l->source->keys[count] != NULL; count++)
        keys[count] = l->source->keys[count];
    assert(count + ARRAY_LEN(common) < ARRAY_LEN(keys));
    memcpy(keys + count, common,
           (ARRAY_LEN(common) - !has_limit) * sizeof(*keys));
    return params_check_keys(l->spec, keys, err);
}

static int
trigger_parse_node(struct trigger_link *l, unsigned node_count,
                   struct error *err)
{
    static const char *const words[] = {[TRIGGER_AT_PRIMARY] = "primary",
                                        [TRIGGER_AT_BACKUPS] = "backups",
                                        [TRIGGER_AT_EVENT] = "event",
                                        [TRIGGER_AT_OTHERS] = "others"};
    char text[TARGET_SPEC_MAX] = "";
    struct target_spec spec;

    if (target_read(l->spec, "node", text, err) < 0)
        return -1;
    if (json_object_get(l->spec, "node") == NULL)
        return 0;
    for (l->where = TRIGGER_AT_PRIMARY; l->where < ARRAY_LEN(words); l->where++)
        if (strcmp(text, words[l->where]) == 0)
            return 0;
    if (target_parse(text, node_count, &spec, err) < 0 ||
        spec.kind != TARGET_NODES)
        return error_key(err, "node",
                         "node: '%s' is not one of n1..n%u, a list of them, "
                         "primary, backups, event, others",
                         text, node_count);
    l->where = TRIGGER_AT_NODES;
    l->nodes = spec.nodes;
    return 0;
}

/* 'limit' is NULL where the link may not have one. */
static int
trigger_parse_link(struct trigger_link *l, unsigned node_count, unsigned *limit,
                   struct error *err)
{
    if (!json_is_object(l->spec))
        return error_set(err, ERROR_CONFIG, "not an object");
    l->source = trigger_find_source(l->spec, err);
    l->every = 1;
    if (l->source == NULL || trigger_check_keys(l, limit != NULL, err) < 0 ||
        l->source->check(l->spec, err) < 0 ||
        trigger_parse_node(l, node_count, err) < 0 ||
        params_duration(l->spec, "after", &l->after_ns, err) < 0 ||
        params_duration(l->spec, "cooldown", &l->cooldown_ns, err) < 0 ||
        params_whole(l->spec, "every", 1, UINT32_MAX, &l->every, err) < 0 ||
        (limit != NULL &&
         params_whole(l->spec, "limit", 1, TRIGGER_LIMIT_MAX, limit, err) < 0))
        return -1;
    l->nth = l->every;
    return params_whole(l->spec, "nth", 1, UINT32_MAX, &l->nth, err);
}

static int
trigger_parse(const json_t *json, bool starts, unsigned node_count,
              struct trigger *t, struct error *err)
{
    size_t count = json_is_array(json) ? json_array_size(json) : 1;
    bool captured = false, has_file = false;

    if (count == 0 || count > TRIGGER_CHAIN_MAX)
        return error_set(err, ERROR_CONFIG, "a chain has 1 to %d triggers",
                         TRIGGER_CHAIN_MAX);
    *t = (struct trigger){.count = (unsigned)count, .limit = 1};
    for (size_t i = 0; i < count; i++) {
        struct trigger_link *l = &t->links[i];

        l->spec = json_is_array(json) ? json_array_get(json, i) : json;
        if (trigger_parse_link(l, node_count,
                               starts && i + 1 == count ? &t->limit : NULL,
                               err) < 0) {
            if (count == 1)
                return -1;
            error_wrap(err, "trigger %zu", i + 1);
            return error_at_index(err, i);
        }
        if (!captured && json_object_get(l->spec, "same") != NULL)
            return error_key(
                err, "same",
                "same: no earlier trigger of the chain has 'capture'");
        if (!has_file && json_get_bool(l->spec, "same_file"))
            return error_key(err, "same_file",
                             "same_file: no earlier trigger of the chain has "
                             "'file' or 'fault'");
        has_file |= l->source == &trigger_source_file ||
                    l->source == &trigger_source_fault;
        captured |= json_object_get(l->spec, "capture") != NULL;
    }
    return 0;
}

json_t *
trigger_read(const json_t *json, const char *key, unsigned node_count,
             struct error *err)
{
    json_auto_t *copy = json_deep_copy(json), *defaults = NULL;
    bool starts = strcmp(key, "on") == 0;
    struct trigger t;

    if (trigger_parse(copy, starts, node_count, &t, err) < 0) {
        error_wrap_key(err, key);
        return NULL;
    }
    if (starts && t.links[0].where >= TRIGGER_AT_EVENT) {
        error_key(err, "on",
                  "on: node: '%s' refers to a previous event, and this is the "
                  "first",
                  json_get_text(t.links[0].spec, "node"));
        return NULL;
    }
    defaults =
        json_pack("{s:s, s:i, s:i}", "after", "0ms", "every", 1, "limit", 1);
    if (starts)
        json_object_update_missing((json_t *)t.links[t.count - 1].spec,
                                   defaults);
    json_object_clear(defaults);
    json_object_set_new(defaults, "step", json_string(TRIGGER_DEFAULT_STEP));
    for (unsigned i = 0; i < t.count; i++)
        if (t.links[i].source == &trigger_source_fault)
            json_object_update_missing((json_t *)t.links[i].spec, defaults);
    return TAKE(copy);
}

struct trigger
trigger_of(const json_t *json)
{
    struct trigger t = {.count = 0};
    struct error err = {0};

    if (json != NULL && trigger_parse(json, true, NODE_COUNT_MAX, &t, &err) < 0)
        assert(!"trigger_read() accepted it");
    return t;
}

static void
trigger_describe_link(const struct trigger_link *l, struct buf *out)
{
    char node[TARGET_SPEC_MAX] = "";
    struct error ignored;

    if (l->after_ns > 0)
        buf_printf(out, "%g ms after ", (double)l->after_ns / NS_PER_MS);
    if (l->nth != l->every)
        buf_printf(out, "number %u of ", l->nth);
    if (l->every > 1)
        buf_printf(out, "each %u. ", l->every);
    for (const char *const *key = l->source->keys; *key != NULL; key++) {
        const json_t *value = json_object_get(l->spec, *key);
        CLEANUP_FREE char *text = json_dumps(value, JSON_ENCODE_ANY);
        const char *word = json_string_value(value);

        if (value == NULL)
            continue;
        /* Anything but one plain word stays quoted and escaped. */
        if (word == NULL || strpbrk(text, " \\") != NULL)
            word = text;
        if (key == l->source->keys)
            buf_printf(out, "%s %s", *key, word);
        else if (strcmp(*key, "step") == 0)
            buf_printf(out, " %s", word);
        else
            buf_printf(out, " %s=%s", *key, word);
    }
    if (target_read(l->spec, "node", node, &ignored) == 0 && node[0] != '\0')
        buf_printf(out, " at %s", node);
    if (l->cooldown_ns > 0)
        buf_printf(out, " (cooldown %g ms)",
                   (double)l->cooldown_ns / NS_PER_MS);
}

void
trigger_describe(const json_t *json, struct buf *out)
{
    const struct trigger t = trigger_of(json);

    for (unsigned i = 0; i < t.count; i++) {
        buf_puts(out, i == 0 ? "" : ", then ");
        trigger_describe_link(&t.links[i], out);
    }
}

bool
trigger_awaits_first_start(const json_t *json)
{
    const struct trigger t = trigger_of(json);

    for (unsigned i = 0; i < t.count; i++)
        if (json_get_is(t.links[i].spec, "during", "first-start"))
            return true;
    return false;
}

bool
trigger_awaits(const json_t *json, const struct trigger_source *source)
{
    const struct trigger t = trigger_of(json);

    for (unsigned i = 0; i < t.count; i++)
        if (t.links[i].source == source)
            return true;
    return false;
}
