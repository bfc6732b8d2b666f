/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdarg.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/names.h"

#define OP_MAP_NAMED_FIRST (1u << 30)

bool
op_map_u64(const struct tree *t, uint64_t *ret)
{
    uint64_t n = 0;

    if (t->kind == TREE_INT && t->integer >= 0) {
        *ret = (uint64_t)t->integer;
        return true;
    }
    if (!tree_is_text(t) || t->count == 0)
        return false;
    for (uint32_t i = 0; i < t->count; i++) {
        unsigned digit = (unsigned char)t->text[i] - (unsigned)'0';

        if (digit > 9 || ckd_mul(&n, n, 10) || ckd_add(&n, n, digit))
            return false;
    }
    *ret = n;
    return true;
}

enum op_key {
    KEY_TYPE,
    KEY_PROCESS,
    KEY_F,
    KEY_VALUE,
    KEY_KEY,
    KEY_TIME,
    KEY_ERROR,
    KEY_ID,
    KEY_ATTEMPT_OF,
    KEY_ATTEMPT,
    KEY_ATTEMPT_ONLY,
    KEY_POSITION,
    KEY_OP_ID,          /* of the allocator's JSONL */
    KEY_ATTEMPT_NUMBER, /* the same */
    KEY_INDEX,
    KEY_FINAL,
    KEY_SUCCESS,
    KEY_ARGS,
    KEY_COUNT,
    /* By their meaning, not their place. */
    KEY_ARGUMENT = KEY_COUNT, /* a part of the value */
    KEY_NOTHING,              /* says nothing of the operation */
};

static const struct {
    const char *name;
    uint32_t len;
} op_keys[KEY_COUNT] = {
#define KEY(name)                                                              \
    {                                                                          \
        name, sizeof(name) - 1                                                 \
    }
    [KEY_TYPE] = KEY("type"),
    [KEY_PROCESS] = KEY("process"),
    [KEY_F] = KEY("f"),
    [KEY_VALUE] = KEY("value"),
    [KEY_KEY] = KEY("key"),
    [KEY_TIME] = KEY("time"),
    [KEY_ERROR] = KEY("error"),
    [KEY_ID] = KEY(OP_MAP_ID),
    [KEY_ATTEMPT_OF] = KEY(OP_MAP_ATTEMPT_OF),
    [KEY_ATTEMPT] = KEY(OP_MAP_ATTEMPT),
    [KEY_ATTEMPT_ONLY] = KEY(OP_MAP_ATTEMPT_ONLY),
    [KEY_POSITION] = KEY(OP_MAP_POSITION),
    [KEY_OP_ID] = KEY("op_id"),
    [KEY_ATTEMPT_NUMBER] = KEY("attempt"),
    [KEY_INDEX] = KEY("index"),
    [KEY_FINAL] = KEY("final?"),
    [KEY_SUCCESS] = KEY("success"),
    [KEY_ARGS] = KEY("args"),
#undef KEY
};

/* Other people's names of fields; case, '-', '_' and '?' make no difference.
 * What is in no line is looked at (op_map_strange). */
static const struct {
    enum op_key key;
    const char *names;
} op_names[] = {
    {KEY_TYPE, "type kind event action phase"},
    {KEY_PROCESS, NAMES_PROCESS},
    {KEY_F, "f function func op operation method"},
    {KEY_VALUE,
     "value val v arg argument input result output ret return response "
     "txn"},
    {KEY_KEY, "key k register object lock queue stack counter"},
    {KEY_TIME, "time time-ns t-ns"},
    {KEY_ERROR, "error err"},
    {KEY_FINAL, "final"},
    {KEY_SUCCESS, NAMES_SUCCESS},
    {KEY_ARGS, "arguments params"},
    {KEY_ARGUMENT,
     "owner holder token fence epoch ttl ttl-ms ttl-s lease resource "
     "resources from to amount expected old new code"},
    {KEY_NOTHING, NAMES_IDLE},
};

/* KEY_COUNT and more: see the enum; -1: nobody knows it. */
static int
op_map_meaning(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(op_names); i++)
        if (names_have(op_names[i].names, name))
            return (int)op_names[i].key;
    /* What has a namespace is somebody's own. */
    return strpbrk(name, "/.") != NULL ? (int)KEY_NOTHING : -1;
}

static enum op_map_status PRINTF_LIKE(2, 3)
    op_map_wrong(struct op_map_scratch *s, const char *fmt, ...)
{
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(s->what, sizeof(s->what), fmt, ap);
    va_end(ap);
    return OP_MAP_ERROR;
}

static bool
op_map_type(const struct tree *t, enum record_type *ret)
{
    static const char *const others[] = {
        "request begin start started",
        "response reply complete completed success end finished", "",
        "error crash crashed timed-out indeterminate"};

    if (t == NULL || !tree_is_text(t))
        return false;
    if (record_type_parse(t->text, ret))
        return true;
    for (unsigned i = 0; i < ARRAY_LEN(others); i++)
        if (names_have(others[i], t->text)) {
            *ret = (enum record_type)i;
            return true;
        }
    return false;
}

/* A field that is not by its usual name.  What is strange is looked at when it
 * is clear that a client says it. */
static void
op_map_pick_other(const struct tree *key, const struct tree *value,
                  struct op_map_scratch *s, const struct tree **found)
{
    int meaning =
        s->file != NULL && names_listed(s->file->reading.ignore, key->text)
            ? (int)KEY_NOTHING
            : op_map_meaning(key->text);
    enum record_type type;

    if (meaning == KEY_NOTHING ||
        (s->file != NULL && s->file->reading.version_order != NULL &&
         tree_is(key, s->file->reading.version_order)))
        return;
    /* A literal reading keeps an explicit nil. */
    if (s->file != NULL && found[KEY_VALUE] != NULL &&
        tree_is_nil(found[KEY_VALUE]) && !tree_is_nil(value) &&
        (meaning == KEY_VALUE || meaning == KEY_ARGUMENT)) {
        names_add(s->file->reshaped, key->text);
        s->held_back |= s->file->reading.literal;
    }
    if (s->file != NULL && s->file->reading.literal &&
        found[KEY_VALUE] != NULL &&
        (meaning == KEY_VALUE || meaning == KEY_ARGUMENT))
        meaning = -1;
    /* {"event": "invoke", "action": "write"}; {"input": [1, 2], "output": true}
     */
    if (meaning == KEY_TYPE && !op_map_type(value, &type))
        meaning = KEY_F;
    if (meaning == KEY_VALUE && value->kind == TREE_BOOL &&
        !tree_is_nil(found[KEY_VALUE]))
        meaning = KEY_SUCCESS;
    if (meaning == KEY_ARGUMENT && s->argument_count < OP_MAP_ARGUMENTS_MAX) {
        s->arguments[2 * s->argument_count] = *key;
        s->arguments[2 * s->argument_count++ + 1] = *value;
    } else if (meaning >= 0 && meaning < KEY_COUNT &&
               tree_is_nil(found[meaning])) {
        found[meaning] = value;
    } else if (!tree_is_nil(value) && s->strange_count < OP_MAP_ARGUMENTS_MAX) {
        s->strange[s->strange_count++] = key;
    } else if (!tree_is_nil(value) && s->file != NULL) {
        names_add(s->file->unjudged.names, key->text);
    }
}

static void
op_map_pick(const struct tree *map, struct op_map_scratch *s,
            const struct tree *found[KEY_COUNT])
{
    bool others = false;

    memset(found, 0, KEY_COUNT * sizeof(found[0]));
    s->argument_count = s->strange_count = 0;
    s->held_back = false;
    for (uint32_t i = 0; i < map->count; i++) {
        const struct tree *key = &map->items[2 * i];
        unsigned k = 0;

        if (!tree_is_text(key))
            continue;
        while (k < KEY_COUNT &&
               (op_keys[k].len != key->count ||
                op_keys[k].name[0] != key->text[0] ||
                memcmp(op_keys[k].name, key->text, key->count) != 0))
            k++;
        if (k < KEY_COUNT)
            found[k] = &map->items[2 * i + 1];
        others |= k == KEY_COUNT;
    }
    for (uint32_t i = 0; others && i < map->count; i++) {
        const struct tree *key = &map->items[2 * i];
        bool usual = !tree_is_text(key);

        for (unsigned k = 0; k < KEY_COUNT && !usual; k++)
            usual = found[k] == &map->items[2 * i + 1];
        if (!usual)
            op_map_pick_other(key, &map->items[2 * i + 1], s, found);
    }
}

static enum op_map_status
op_map_identity(const struct tree *const *found, struct op_map_scratch *s,
                struct record *ret)
{
    const struct tree *attempt = found[KEY_ATTEMPT] != NULL
                                     ? found[KEY_ATTEMPT]
                                     : found[KEY_ATTEMPT_NUMBER];
    /* Without attempts an op_id only ties the answer to its invocation. */
    const struct tree *id = found[KEY_ATTEMPT_OF] != NULL
                                ? found[KEY_ATTEMPT_OF]
                            : found[KEY_ID] != NULL ? found[KEY_ID]
                            : attempt != NULL       ? found[KEY_OP_ID]
                                                    : NULL;
    const struct tree *at = found[KEY_POSITION];
    uint64_t n;

    ret->unremembered = found[KEY_ATTEMPT_OF] != NULL;
    ret->first_counts = false;
    if (id != NULL && tree_is_text(id)) {
        ret->operation_id = id->text;
    } else if (id != NULL && id->kind == TREE_INT) {
        snprintf(s->id, sizeof(s->id), "%lld", (long long)id->integer);
        ret->operation_id = s->id;
    } else if (id != NULL && id->kind != TREE_NIL) {
        return op_map_wrong(s, "an operation id is text or a number");
    }
    if (attempt != NULL && op_map_u64(attempt, &n) && n <= UINT32_MAX)
        ret->attempt = (uint32_t)n;
    if (at != NULL && at->kind != TREE_NIL &&
        (at->kind != TREE_LIST || at->count != 2 ||
         !op_map_u64(&at->items[0], &ret->term) ||
         !op_map_u64(&at->items[1], &ret->position)))
        return op_map_wrong(s, "a position is [term, index]");
    if (found[KEY_ATTEMPT_ONLY] != NULL)
        ret->attempt_only = found[KEY_ATTEMPT_ONLY]->kind == TREE_BOOL &&
                            found[KEY_ATTEMPT_ONLY]->truth;
    return OP_MAP_RECORD;
}

void
op_map_scratch_release(struct op_map_scratch *s)
{
    for (uint32_t i = 0; i < s->name_count; i++)
        free(s->names[i]);
    free(s->names);
    s->names = NULL;
    s->name_count = 0;
}

enum op_map_status
op_map_named_process(const char *name, struct op_map_scratch *s, int64_t *ret)
{
    uint32_t i = 0;

    while (i < s->name_count && strcmp(s->names[i], name) != 0)
        i++;
    if (i == OP_MAP_NAMES_MAX)
        return op_map_wrong(s, "more than 4096 processes with names");
    if (i == s->name_count) {
        if (s->names == NULL)
            s->names = xcalloc(OP_MAP_NAMES_MAX, sizeof(*s->names));
        s->names[s->name_count++] = xstrdup(name);
    }
    /* Names get numbers above those that are written as text. */
    *ret = i + (s->has_numbers ? OP_MAP_NAMED_FIRST : 0);
    return OP_MAP_RECORD;
}

/* Whether clients change the state with a function of this name. */
static bool
op_map_changes(const char *name)
{
    return !names_have(NAMES_READ, name) &&
           (names_plain(name) != name ||
            names_have("put append insert remove delete push pop transfer lock "
                       "unlock inc dec txn",
                       name));
}

/* Whether an 'info' without a process marks a phase or a fault.  It can
 * complete a call only where no record has a process. */
static bool
op_map_is_note(const struct tree *const *found, const struct op_map_scratch *s)
{
    const struct tree *f = found[KEY_F], *value = found[KEY_VALUE];

    if (f != NULL && tree_is_text(f)
            ? op_map_changes(f->text)
            : value != NULL && value->kind == TREE_LIST)
        return false;
    return s->has_processes || !s->has_records;
}

/* A process that is not a client's is skipped.  What it changes is missing. */
static enum op_map_status
op_map_stranger(const struct tree *f, struct op_map_scratch *s)
{
    const char *name = f != NULL && tree_is_text(f) ? f->text : "txn";

    names_add(s->file->unjudged.names, "process");
    if (op_map_changes(name))
        unjudged_doubt(&s->file->unjudged, DOUBT_HISTORY, s->line,
                       "'%.40s' was skipped, because its process is not a "
                       "number from 0; give the process a number",
                       name);
    return OP_MAP_SKIP;
}

/* Nemeses have names, or no process at all, and all they say is 'info'. */
static enum op_map_status
op_map_process(const struct tree *const *found, bool info,
               struct op_map_scratch *s, int64_t *ret)
{
    const struct tree *process = found[KEY_PROCESS];
    bool named, number;
    int64_t n;

    if (process == NULL && info && op_map_is_note(found, s))
        return OP_MAP_SKIP;
    if (process == NULL) /* they are all one client's: process 0 */
        return s->has_processes
                   ? op_map_wrong(s, "an operation without 'process', which "
                                     "those before it have")
                   : OP_MAP_RECORD;
    s->has_processes = true;
    number = tree_whole(process, &n) &&
             (s->has_numbers || s->name_count == 0 || !tree_is_text(process));
    named = !number && tree_is_text(process);
    if ((named && strstr(process->text, "nemesis") != NULL) ||
        (info &&
         (number ? n < 0 : !named || (s->has_numbers && s->name_count == 0))))
        return OP_MAP_SKIP;
    if (named && !s->has_integers)
        return op_map_named_process(process->text, s, ret);
    if (!number || n < 0)
        return op_map_stranger(found[KEY_F], s);
    if (s->name_count > 0 && !s->has_numbers)
        return op_map_wrong(s, "'process' is a number, and was a name before");
    s->has_numbers = true;
    s->has_integers |= !tree_is_text(process);
    *ret = n;
    return OP_MAP_RECORD;
}

/* What stands beside the value, and belongs to it: {:f :acquire, :owner 3}. */
static void
op_map_arguments(struct op_map_scratch *s, struct record *ret)
{
    bool beside = ret->value->kind != TREE_NIL;

    for (uint32_t i = 0; i < s->strange_count; i++)
        unjudged_field(&s->file->unjudged, s->strange[i],
                       s->file->reading.split, ret);
    for (uint32_t i = 0; beside && i < s->argument_count; i++)
        unjudged_field(&s->file->unjudged, &s->arguments[2 * i],
                       s->file->reading.split, ret);
    for (uint32_t i = 0; s->held_back && i < s->strange_count; i++)
        if (ret->type == RECORD_INVOKE &&
            !names_have(NAMES_READ, ret->function) &&
            names_have("amount new val v arg argument input",
                       s->strange[i]->text))
            unjudged_doubt(&s->file->unjudged, DOUBT_HISTORY, ret->line,
                           "the field '%.40s' may be the value; if it is not: "
                           "--ignore '%.40s'",
                           s->strange[i]->text, s->strange[i]->text);
    if (s->argument_count == 0 || beside)
        return;
    s->value = (struct tree){.kind = TREE_MAP, .count = s->argument_count};
    s->value.items = s->arguments;
    ret->value = &s->value;
}

struct tree
op_map_spread(const char *function, const struct tree *args,
              const struct tree **ret_key)
{
    static const char *const names[] = {"read get", "write put set append",
                                        "cas compare-and-set compare-and-swap"};
    struct tree rest = *args;

    if (args->kind != TREE_LIST)
        return rest;
    for (uint32_t own = 0; own < ARRAY_LEN(names); own++)
        if (names_have(names[own], function) && args->count == own + 1 &&
            *ret_key == NULL) {
            *ret_key = rest.items++;
            rest.count--;
        }
    if (rest.count == 0)
        return (struct tree){.kind = TREE_NIL};
    return rest.count == 1 && rest.items->kind != TREE_LIST ? *rest.items
                                                            : rest;
}

/* Arguments, which a completion may repeat beside its result. */
static void
op_map_called(struct op_map_scratch *s, const struct tree *const *found,
              struct record *ret)
{
    const struct tree *args = found[KEY_ARGS];
    bool answer;

    if (args == NULL)
        return;
    if (found[KEY_VALUE] != NULL)
        names_add(s->file->reshaped, "args");
    if (s->file->reading.literal && found[KEY_VALUE] != NULL) {
        names_add(s->file->unjudged.names, "args");
        return;
    }
    answer =
        ret->type != RECORD_INVOKE && names_have(NAMES_READ, ret->function);
    if (answer && found[KEY_VALUE] == NULL) {
        ret->value = args;
        return;
    }
    s->spread = op_map_spread(ret->function, args, &ret->key);
    if (!answer && tree_is_nil(ret->value))
        ret->value = &s->spread;
}

/* What a read answers beside the value: {:value 5, :version 3}; NULL: the map
 * is something else. */
static const struct tree *
op_map_versioned(const char *function, const struct tree *map)
{
    const struct tree *value =
        map->kind == TREE_MAP && map->count > 1 ? tree_get(map, "value") : NULL;

    for (uint32_t i = 0; value != NULL && i < map->count; i++) {
        const struct tree *key = &map->items[2 * i];

        if (!tree_is_text(key) ||
            !names_have("value " NAMES_VERSION, key->text))
            return NULL;
    }
    return value != NULL && names_have(NAMES_READ, function) ? value : NULL;
}

/* The same of a key: [1 {:value 5, :version 3}]. */
static void
op_map_keyed(struct op_map_scratch *s, struct record *ret)
{
    const struct tree *list = ret->value, *value;

    if (list->kind != TREE_LIST || list->count != 2)
        return;
    value = op_map_versioned(ret->function, &list->items[1]);
    if (value == NULL)
        return;
    names_add(s->file->reshaped, "value");
    s->keyed[0] = list->items[0];
    s->keyed[1] = *value;
    s->value = (struct tree){.kind = TREE_LIST, .count = 2};
    s->value.items = s->keyed;
    ret->value = &s->value;
}

/* A register may hold {:k 1}: so short a name counts beside a :v, or in what a
 * read asks for. */
static bool
op_map_has_key(const struct record *r)
{
    return tree_get(r->value, "key") != NULL ||
           (tree_get(r->value, "k") != NULL &&
            (tree_get(r->value, "v") != NULL ||
             (r->type == RECORD_INVOKE &&
              names_have(NAMES_READ, r->function))));
}

/* A value that has the key as a field of its own:
 * {:f :put, :value {:key "a", :value 1}}. */
static void
op_map_unfold(struct op_map_scratch *s, struct record *ret)
{
    const struct tree *inner = ret->value, *found[KEY_COUNT], *value;

    op_map_keyed(s, ret);
    if (inner == &s->value || inner->kind != TREE_MAP)
        return;
    s->blocks |= tree_get(inner, "block") != NULL;
    value = op_map_versioned(ret->function, inner);
    if (value != NULL && !s->blocks) {
        names_add(s->file->reshaped, "value");
        ret->value = value;
        return;
    }
    if (ret->key != NULL || !op_map_has_key(ret))
        return;
    names_add(s->file->reshaped, "value");
    op_map_pick(inner, s, found);
    ret->key = found[KEY_KEY];
    ret->value = found[KEY_VALUE] != NULL ? found[KEY_VALUE] : &s->nil;
    ret->valueless = found[KEY_VALUE] == NULL;
    op_map_arguments(s, ret);
}

/* Answered, and what was asked for did not happen; or that is the answer. */
static void
op_map_refused(const struct tree *success, struct record *ret)
{
    const struct tree *said = success != NULL ? success : ret->value;

    if (ret->type != RECORD_OK || said->kind != TREE_BOOL ||
        (success == NULL && !names_have(NAMES_TRYING, ret->function)))
        return;
    if (names_have(NAMES_TELLING, ret->function))
        ret->value = said;
    else if (!said->truth)
        ret->type = RECORD_FAIL;
}

bool
op_map_compared(const struct record *r, struct tree ret[3])
{
    static const char *const names[] = {"from old expected", "to new value"};
    const struct tree *map = r->value;
    unsigned found = 0;

    if (map->kind != TREE_MAP || map->count != 2 ||
        !names_have(NAMES_CAS, r->function))
        return false;
    for (unsigned side = 0; side < 2; side++)
        for (uint32_t i = 0; i < map->count; i++) {
            const struct tree *key = &map->items[2 * i];

            if (tree_is_text(key) && names_have(names[side], key->text)) {
                ret[1 + side] = key[1];
                found |= 1u << side;
            }
        }
    ret[0] = (struct tree){.kind = TREE_LIST, .count = 2};
    ret[0].items = ret + 1;
    return found == 3;
}

/* Rust writes {"Write": 5}, or {"Put": {"key": "a", "value": 5}}. */
static void
op_map_enum(struct op_map_scratch *s, const struct tree **found,
            struct record *ret)
{
    const struct tree *one = found[KEY_F]->items, *inner[KEY_COUNT];

    if (found[KEY_F]->count != 1 || one->kind != TREE_STRING)
        return;
    ret->function = record_function(one->text);
    ret->value = found[KEY_VALUE] = &one[1];
    if (one[1].kind != TREE_MAP)
        return;
    op_map_pick(&one[1], s, inner);
    ret->key = inner[KEY_KEY];
    ret->value = inner[KEY_VALUE] != NULL ? inner[KEY_VALUE] : &s->nil;
}

/* Reads the commit timestamp or revision that --version-order names. */
static enum op_map_status
op_map_version(const struct tree *map, struct op_map_scratch *s,
               struct record *ret)
{
    const char *name = s->file->reading.version_order;
    const struct tree *version = name == NULL ? NULL : tree_get(map, name);

    if (ret->type != RECORD_OK || tree_is_nil(version) ||
        (op_map_u64(version, &ret->position) &&
         ret->position != RECORD_POSITION_NONE))
        return OP_MAP_RECORD;
    if (!tree_is_text(version) || strlen(version->text) != version->count)
        return op_map_wrong(s,
                            "--version-order: '%.40s' must be a non-negative "
                            "number, an RFC 3339 time or an LSN",
                            name);
    ret->version = version->text;
    return OP_MAP_RECORD;
}

enum op_map_status
op_map_record(const struct tree *map, struct op_map_scratch *s,
              struct record *ret)
{
    const struct tree *found[KEY_COUNT];
    enum op_map_status status;
    bool typed;

    if (map->kind != TREE_MAP)
        return op_map_wrong(s, "an operation is a map");
    op_map_pick(map, s, found);
    s->nil = (struct tree){0};
    *ret = (struct record){
        .function = "txn", /* Elle's histories may leave it out */
        .value = found[KEY_VALUE] != NULL ? found[KEY_VALUE] : &s->nil,
        .key = found[KEY_KEY],
        .error = found[KEY_ERROR],
        .map = map,
        .position = RECORD_POSITION_NONE,
        .time_ns = -1,
        .valueless = s->held_back ||
                     (found[KEY_VALUE] == NULL && found[KEY_ARGS] == NULL),
        .line = s->line,
    };
    typed = op_map_type(found[KEY_TYPE], &ret->type);
    if (!typed && found[KEY_PROCESS] == NULL && found[KEY_F] == NULL)
        return OP_MAP_SKIP; /* about the file, or the run */
    status = op_map_process(found, typed && ret->type == RECORD_INFO, s,
                            &ret->process);
    if (status != OP_MAP_RECORD)
        return status;
    s->has_records = true;
    if (found[KEY_TYPE] == NULL)
        return op_map_wrong(s, "an operation without 'type'");
    if (!typed)
        return op_map_wrong(s, "'type' must be one of invoke, ok, fail, info");
    if (found[KEY_F] != NULL && found[KEY_F]->kind == TREE_MAP)
        op_map_enum(s, found, ret);
    else if (found[KEY_F] != NULL && found[KEY_F]->kind != TREE_NIL) {
        if (!tree_is_text(found[KEY_F]))
            return op_map_wrong(s, "'f' must be a keyword or a string");
        ret->function = record_function(found[KEY_F]->text);
    }
    if (found[KEY_INDEX] == NULL || !tree_whole(found[KEY_INDEX], &s->index))
        s->index = -1;
    if (found[KEY_TIME] != NULL && !tree_whole(found[KEY_TIME], &ret->time_ns))
        ret->time_ns = -1;
    ret->final = found[KEY_FINAL] != NULL &&
                 found[KEY_FINAL]->kind == TREE_BOOL && found[KEY_FINAL]->truth;
    op_map_called(s, found, ret);
    op_map_arguments(s, ret);
    if (!s->file->reading.literal)
        op_map_unfold(s, ret);
    op_map_refused(found[KEY_SUCCESS], ret);
    if (op_map_compared(ret, s->compared))
        ret->value = s->compared;
    return op_map_identity(found, s, ret) == OP_MAP_ERROR
               ? OP_MAP_ERROR
               : op_map_version(map, s, ret);
}

/* By its fields, whatever they are called. */
unsigned
op_map_sure(const struct tree *map)
{
    struct op_map_scratch s = {.file = NULL};
    const struct tree *found[KEY_COUNT];
    enum record_type type;

    if (map->kind != TREE_MAP)
        return 0;
    op_map_pick(map, &s, found);
    if (!op_map_type(found[KEY_TYPE], &type))
        return 0;
    /* Small ones, written by hand, may leave the process out. */
    return found[KEY_PROCESS] != NULL                            ? 60
           : found[KEY_VALUE] != NULL || found[KEY_ARGS] != NULL ? 40
                                                                 : 0;
}
