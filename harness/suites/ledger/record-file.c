/* SPDX-License-Identifier: Apache-2.0 */
/* A trial's record as JSON. One table for each struct serves both directions.
 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/parse.h"
#include "harness/suites/ledger/ledger.h"

enum record_type {
    RECORD_TEXT,
    RECORD_NAME, /* a text that must be there */
    RECORD_NUMBER,
    RECORD_FLAG,
    RECORD_WORD, /* an enum; it must be there */
    RECORD_COUNTS,
    RECORD_TRIGGERS,
};

struct record_field {
    const char *key; /* NULL ends a table */
    size_t key_len;
    enum record_type type;
    size_t offset;
    const char *const *words;
};

static const char *const record_purposes[] = {
    "row",    "search",   "calibration", "shrink",     "repeat", "build",
    "states", "optional", "retest",      "regression", NULL};
static const char *const record_states[] = {"started", "interrupted",
                                            "finished", NULL};

#define FIELD(type, name, kind, words)                                         \
    {                                                                          \
#name, sizeof(#name) - 1, kind, offsetof(struct type, name), words     \
    }
#define TRIAL(name, kind) FIELD(ledger_trial, name, kind, NULL)
#define LONGEST(name)                                                          \
    {                                                                          \
#name, sizeof(#name) - 1, RECORD_NUMBER,                               \
            offsetof(struct ledger_trial, longest.name), NULL                  \
    }
#define FINDING(name, kind) FIELD(ledger_finding, name, kind, NULL)
#define SUSPECT(name, kind) FIELD(ledger_suspect, name, kind, NULL)
#define FAULT(name, kind) FIELD(ledger_fault, name, kind, NULL)
#define OUTAGE(name, kind) FIELD(ledger_outage, name, kind, NULL)
#define PROPERTY(name, kind) FIELD(ledger_property, name, kind, NULL)
#define OBLIGATIONS(name)                                                      \
    {                                                                          \
#name, sizeof(#name) - 1, RECORD_NUMBER,                               \
            offsetof(struct ledger_property, obligations.name), NULL           \
    }
#define PART(key, part)                                                        \
    {                                                                          \
        key, sizeof(key) - 1, RECORD_TEXT,                                     \
            offsetof(struct build, parts[part]), NULL                          \
    }

static const struct record_field record_trial[] = {
    TRIAL(id, RECORD_NAME),
    FIELD(ledger_trial, purpose, RECORD_WORD, record_purposes),
    FIELD(ledger_trial, state, RECORD_WORD, record_states),
    TRIAL(row, RECORD_NUMBER),
    TRIAL(started_ns, RECORD_NUMBER),
    TRIAL(ended_ns, RECORD_NUMBER),
    TRIAL(scenario, RECORD_TEXT),
    TRIAL(workload, RECORD_TEXT),
    TRIAL(seed, RECORD_TEXT),
    TRIAL(option, RECORD_TEXT),
    TRIAL(source, RECORD_TEXT),
    TRIAL(stored, RECORD_TEXT),
    TRIAL(repeats, RECORD_TEXT),
    TRIAL(window_ns, RECORD_NUMBER),
    TRIAL(share, RECORD_TEXT),
    TRIAL(pid, RECORD_NUMBER),
    TRIAL(start_ticks, RECORD_NUMBER),
    TRIAL(stem, RECORD_TEXT),
    TRIAL(offset, RECORD_NUMBER),
    TRIAL(bundle, RECORD_TEXT),
    TRIAL(operations, RECORD_NUMBER),
    TRIAL(starved, RECORD_FLAG),
    LONGEST(uptime_ns),
    LONGEST(outage_ns),
    LONGEST(retry_ns),
    LONGEST(remembers_ns),
    TRIAL(alike, RECORD_NUMBER),
    TRIAL(class_faults, RECORD_COUNTS),
    TRIAL(outage_limits_ns, RECORD_COUNTS),
    TRIAL(doubt, RECORD_TEXT),
    {0},
};
static const struct record_field record_status[] = {
    FIELD(ledger_trial, status, RECORD_WORD, run_status_names),
    {0},
};
static const struct record_field record_build[] = {
    FIELD(build, subject, RECORD_TEXT, NULL),
    PART("definition", BUILD_DEFINITION),
    PART("files", BUILD_FILES),
    PART("images", BUILD_IMAGES),
    PART("version", BUILD_VERSION),
    PART("inputs", BUILD_INPUTS),
    FIELD(build, hashes, RECORD_TEXT, NULL),
    {0},
};
static const struct record_field record_finding[] = {
    FINDING(signature, RECORD_NAME),
    FINDING(former, RECORD_TEXT),
    FINDING(checker, RECORD_NAME),
    FINDING(anomaly, RECORD_TEXT),
    FINDING(text, RECORD_TEXT),
    FINDING(setting, RECORD_TEXT),
    FINDING(time_ns, RECORD_NUMBER),
    FINDING(excused, RECORD_FLAG),
    {0},
};
static const struct record_field record_suspect[] = {
    SUSPECT(signature, RECORD_NAME),
    SUSPECT(former, RECORD_TEXT),
    FIELD(ledger_suspect, kind, RECORD_TEXT, NULL),
    SUSPECT(text, RECORD_TEXT),
    SUSPECT(count, RECORD_NUMBER),
    SUSPECT(serious, RECORD_FLAG),
    SUSPECT(routine, RECORD_FLAG),
    {0},
};
static const struct record_field record_reason[] = {
    FIELD(report_reason, status, RECORD_WORD, run_status_names),
    FIELD(report_reason, cause, RECORD_WORD, report_causes),
    FIELD(report_reason, name, RECORD_TEXT, NULL),
    FIELD(report_reason, text, RECORD_NAME, NULL),
    {0},
};
static const struct record_field record_fault[] = {
    FAULT(kind, RECORD_NAME),       FAULT(role, RECORD_TEXT),
    FAULT(primary, RECORD_FLAG),    FAULT(first_start, RECORD_FLAG),
    FAULT(injected, RECORD_NUMBER), FAULT(confirmed, RECORD_NUMBER),
    FAULT(begun_ns, RECORD_NUMBER), {0},
};
static const struct record_field record_outage[] = {
    OUTAGE(class, RECORD_NAME),
    OUTAGE(fault, RECORD_TEXT),
    OUTAGE(nodes, RECORD_NUMBER),
    OUTAGE(primary, RECORD_FLAG),
    OUTAGE(ns, RECORD_NUMBER),
    OUTAGE(starved, RECORD_FLAG),
    OUTAGE(over_limit, RECORD_FLAG),
    OUTAGE(unfinished, RECORD_FLAG),
    {0},
};
static const struct record_field record_trigger[] = {
    FIELD(bug_trigger, moment, RECORD_WORD, bug_moment_names),
    FIELD(bug_trigger, function, RECORD_TEXT, NULL),
    FIELD(bug_trigger, role, RECORD_TEXT, NULL),
    FIELD(bug_trigger, count, RECORD_NUMBER, NULL),
    {0},
};
static const struct record_field record_property[] = {
    PROPERTY(property, RECORD_NAME),
    PROPERTY(workload, RECORD_TEXT),
    PROPERTY(text, RECORD_TEXT),
    FIELD(ledger_property, state, RECORD_WORD, property_state_names),
    PROPERTY(promised, RECORD_FLAG),
    PROPERTY(blocked, RECORD_FLAG),
    PROPERTY(uncut, RECORD_FLAG),
    PROPERTY(opportunities, RECORD_NUMBER),
    OBLIGATIONS(met),
    OBLIGATIONS(broken),
    OBLIGATIONS(excused),
    PROPERTY(by_class, RECORD_COUNTS),
    PROPERTY(untested_for, RECORD_COUNTS),
    PROPERTY(triggers, RECORD_TRIGGERS),
    PROPERTY(reason, RECORD_TEXT),
    PROPERTY(remedy, RECORD_TEXT),
    {0},
};

static_assert(sizeof(enum run_status) == sizeof(unsigned), "RECORD_WORD");

/* ---- writing ---- */

static json_t *
record_write_counts(const struct ledger_counts *c)
{
    json_t *object = c->count == 0 ? NULL : json_object();

    for (size_t i = 0; i < c->count; i++)
        json_object_set_new(object, c->items[i].name,
                            json_integer(c->items[i].value));
    return object;
}

static json_t *record_write_list(const struct record_field *fields,
                                 const void *items, size_t size, size_t count);

static json_t *
record_write_triggers(const struct ledger_triggers *t)
{
    return t->count == 0 ? NULL
                         : record_write_list(record_trigger, t->items,
                                             sizeof(*t->items), t->count);
}

/* Returns NULL for what is left out: no text, 0 and false. */
static json_t *
record_write_value(const struct record_field *f, const void *at)
{
    const char *text;
    json_t *json;

    switch (f->type) {
    case RECORD_NUMBER:
        return *(const int64_t *)at == 0 ? NULL
                                         : json_integer(*(const int64_t *)at);
    case RECORD_FLAG:
        return *(const bool *)at ? json_true() : NULL;
    case RECORD_WORD:
        return json_string(f->words[*(const unsigned *)at]);
    case RECORD_COUNTS:
        return record_write_counts(at);
    case RECORD_TRIGGERS:
        return record_write_triggers(at);
    default:
        text = *(const char *const *)at;
        json = json_string(text);
        return json != NULL || text == NULL ? json : json_string("(not UTF-8)");
    }
}

static json_t *
record_write(const struct record_field *fields, const void *from)
{
    json_t *object = json_object();

    for (const struct record_field *f = fields; f->key != NULL; f++)
        json_object_set_new(
            object, f->key,
            record_write_value(f, (const char *)from + f->offset));
    return object;
}

static json_t *
record_write_list(const struct record_field *fields, const void *items,
                  size_t size, size_t count)
{
    json_t *list = json_array();

    for (size_t i = 0; i < count; i++)
        json_array_append_new(
            list, record_write(fields, (const char *)items + i * size));
    return list;
}

#define RECORD_WRITE_LIST(fields, items, count)                                \
    record_write_list(fields, items, sizeof(*(items)), count)

json_t *
ledger_trial_to_json(const struct ledger_trial *t)
{
    json_t *json = record_write(record_trial, t);

    if (t->state == LEDGER_STARTED)
        return json;
    json_object_update_new(json, record_write(record_status, t));
    json_object_set_new(json, "build", record_write(record_build, &t->build));
    json_object_set_new(
        json, "findings",
        RECORD_WRITE_LIST(record_finding, t->findings, t->finding_count));
    json_object_set_new(
        json, "reasons",
        RECORD_WRITE_LIST(record_reason, t->reasons, t->reason_count));
    json_object_set_new(
        json, "faults",
        RECORD_WRITE_LIST(record_fault, t->faults, t->fault_count));
    if (t->suspect_count > 0)
        json_object_set_new(
            json, "suspects",
            RECORD_WRITE_LIST(record_suspect, t->suspects, t->suspect_count));
    if (t->property_count > 0)
        json_object_set_new(json, "properties",
                            RECORD_WRITE_LIST(record_property, t->properties,
                                              t->property_count));
    if (t->outage_count > 0)
        json_object_set_new(
            json, "outages",
            RECORD_WRITE_LIST(record_outage, t->outages, t->outage_count));
    return json;
}

/* ---- reading: a merge reads many records, so these are trees ---- */

static bool
record_read_counts(const struct tree *map, struct arena *a,
                   struct ledger_counts *into)
{
    if (map->kind != TREE_MAP)
        return false;
    into->items = arena_alloc(a, (map->count + 1) * sizeof(*into->items));
    for (size_t i = 0; i < map->count; i++) {
        const struct tree *key = &map->items[2 * i], *value = key + 1;

        if (key->kind != TREE_STRING || value->kind != TREE_INT)
            return false;
        if (value->integer > 0)
            into->items[into->count++] = (struct named_count){
                arena_strndup(a, key->text, key->count), value->integer};
    }
    return true;
}

static void *record_read_list(const struct record_field *fields,
                              const struct tree *list, size_t size,
                              struct arena *a, size_t *ret_count);

static bool
record_read_triggers(const struct tree *list, struct arena *a,
                     struct ledger_triggers *into)
{
    into->items = record_read_list(record_trigger, list, sizeof(*into->items),
                                   a, &into->count);
    return into->items != NULL;
}

static bool
record_read_value(const struct record_field *f, const struct tree *value,
                  struct arena *a, void *at)
{
    unsigned word = 0;

    if (value == NULL)
        return f->type != RECORD_NAME && f->type != RECORD_WORD;
    switch (f->type) {
    case RECORD_NUMBER:
        *(int64_t *)at = value->kind == TREE_INT ? value->integer : -1;
        return *(int64_t *)at >= 0;
    case RECORD_FLAG:
        *(bool *)at = value->kind == TREE_BOOL && value->truth;
        return value->kind == TREE_BOOL;
    case RECORD_WORD:
        while (f->words[word] != NULL && !tree_is(value, f->words[word]))
            word++;
        *(unsigned *)at = word;
        return f->words[word] != NULL;
    case RECORD_COUNTS:
        return record_read_counts(value, a, at);
    case RECORD_TRIGGERS:
        return record_read_triggers(value, a, at);
    default:
        if (value->kind == TREE_STRING)
            *(const char **)at = arena_strndup(a, value->text, value->count);
        return value->kind == TREE_STRING;
    }
}

static const struct tree *
record_find(const struct tree *map, const char *key, size_t len)
{
    for (size_t i = 0; i < map->count; i++) {
        const struct tree *pair = &map->items[2 * i];

        if (pair->count == len && pair->kind == TREE_STRING &&
            memcmp(pair->text, key, len) == 0)
            return pair + 1;
    }
    return NULL;
}

#define RECORD_FIND(map, key) record_find(map, key, sizeof(key) - 1)

static bool
record_read(const struct record_field *fields, const struct tree *map,
            struct arena *a, void *into)
{
    bool ok = map != NULL && map->kind == TREE_MAP;

    for (const struct record_field *f = fields; ok && f->key != NULL; f++)
        ok = record_read_value(f, record_find(map, f->key, f->key_len), a,
                               (char *)into + f->offset);
    return ok;
}

/* Returns the items, or NULL. */
static void *
record_read_list(const struct record_field *fields, const struct tree *list,
                 size_t size, struct arena *a, size_t *ret_count)
{
    char *items;

    if (list == NULL || list->kind != TREE_LIST)
        return NULL;
    items = arena_alloc(a, list->count * size + 1);
    for (size_t i = 0; i < list->count; i++)
        if (!record_read(fields, &list->items[i], a, items + i * size))
            return NULL;
    *ret_count = list->count;
    return items;
}

struct ledger_trial *
ledger_trial_from_tree(struct arena *a, const struct tree *tree)
{
    static const struct tree none = {.kind = TREE_LIST};
    struct ledger_trial *t = arena_alloc(a, sizeof(*t));

    if (!record_read(record_trial, tree, a, t))
        return NULL;
    if (t->state == LEDGER_STARTED)
        return t;
    t->findings =
        record_read_list(record_finding, RECORD_FIND(tree, "findings"),
                         sizeof(*t->findings), a, &t->finding_count);
    t->reasons = record_read_list(record_reason, RECORD_FIND(tree, "reasons"),
                                  sizeof(*t->reasons), a, &t->reason_count);
    t->faults = record_read_list(record_fault, RECORD_FIND(tree, "faults"),
                                 sizeof(*t->faults), a, &t->fault_count);
    t->suspects =
        record_read_list(record_suspect, RECORD_FIND(tree, "suspects") ?: &none,
                         sizeof(*t->suspects), a, &t->suspect_count);
    t->properties = record_read_list(
        record_property, RECORD_FIND(tree, "properties") ?: &none,
        sizeof(*t->properties), a, &t->property_count);
    t->outages =
        record_read_list(record_outage, RECORD_FIND(tree, "outages") ?: &none,
                         sizeof(*t->outages), a, &t->outage_count);
    if (t->findings == NULL || t->properties == NULL || t->reasons == NULL ||
        t->faults == NULL || t->suspects == NULL || t->outages == NULL ||
        !record_read(record_status, tree, a, t) ||
        !record_read(record_build, RECORD_FIND(tree, "build"), a, &t->build))
        return NULL;
    return t;
}

struct ledger_trial *
ledger_trial_from_json(struct arena *a, const json_t *json)
{
    CLEANUP_FREE char *text = json_dumps(json, JSON_COMPACT);
    CLEANUP(parse_release) struct parse parser;
    struct tree tree;

    parse_init(&parser);
    if (text == NULL)
        return NULL;
    parse_begin(&parser, text, strlen(text), true);
    return json_value(&parser, &tree) == PARSED
               ? ledger_trial_from_tree(a, &tree)
               : NULL;
}
