/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "analyzer/calls/model.h"
#include "analyzer/formats/jepsen-run.h"
#include "analyzer/formats/op-map.h"
#include "analyzer/formats/ordeal/typed.h"
#include "analyzer/formats/print.h"
#include "base/json-get.h"
#include "base/program/any-json.h"
#include "base/program/exchange.h"

/* Room for the fields that stand for something else. */
#define TYPED_FIELDS_MAX (FIELDS_MAX - 8)

void
typed_meta(const json_t *meta, struct typed *t, struct record_file *ret)
{
    const json_t *name = json_object_get(meta, "model");
    const struct model_ops *model;

    name = name != NULL ? name : json_object_get(meta, FORMAT_JUDGE_BY);
    model = json_is_string(name) ? model_find(json_string_value(name)) : NULL;
    ret->model = model == NULL ? NULL : model->name;
    ret->from_empty = json_object_get(meta, "scenario") != NULL ||
                      json_get_bool(meta, "from_empty");
    run_settings_from_json(&ret->run,
                           json_object_get(meta, FORMAT_RUN_SETTINGS));
    t->promises = promises_of(meta);
    t->redelivers = json_get_bool(meta, "at_least_once") &&
                    json_get_is(meta, "model", "set-full");
    t->reading = ret->reading;
    t->drops_versions = ret->reading.unversioned && model != NULL &&
                        strcmp(model->name, "kv:versioned") == 0;
    if (t->drops_versions)
        names_add(ret->unjudged.names, "version");
}

struct tree
typed_id(struct parse *ps, struct id128 id)
{
    struct tree t = {.kind = TREE_INT};
    char *text;

    if (id.hi == 0 && id.lo <= INT64_MAX) {
        t.integer = (int64_t)id.lo;
        return t;
    }
    text = parse_alloc(ps, 1 + ID128_TEXT_SIZE);
    text[0] = '#';
    id128_format(id, text + 1);
    t.kind = TREE_KEYWORD;
    t.count = ID128_TEXT_SIZE;
    t.text = text;
    return t;
}

/* ---- fields to a record ---- */

enum typed_name {
    NAME_OTHER,
    NAME_VALUE,
    NAME_EDN,
    NAME_KEY,
    NAME_EDN_KEY,
    NAME_EDN_ERROR,
    NAME_EDN_BESIDE,
    NAME_OPERATION_ID,
    NAME_ATTEMPT_OF,
    NAME_REFUSED,
    NAME_FINAL,
};

static inline bool
typed_is(const struct tree *key, const char *name)
{
    return memcmp(key->text, name, key->count) == 0;
}

/* By length first: every field of every event is asked for. */
static enum typed_name
typed_name(const struct tree *key)
{
    if (key->kind != TREE_STRING)
        return NAME_OTHER;
    switch (key->count) {
    case 3:
        return typed_is(key, "key")   ? NAME_KEY
               : typed_is(key, "edn") ? NAME_EDN
                                      : NAME_OTHER;
    case 5:
        return typed_is(key, "value") ? NAME_VALUE : NAME_OTHER;
    case 7:
        return typed_is(key, "edn-key")   ? NAME_EDN_KEY
               : typed_is(key, "refused") ? NAME_REFUSED
                                          : NAME_OTHER;
    case 9:
        return typed_is(key, "edn-error") ? NAME_EDN_ERROR : NAME_OTHER;
    case 10:
        return typed_is(key, "attempt-of")   ? NAME_ATTEMPT_OF
               : typed_is(key, "final-read") ? NAME_FINAL
               : typed_is(key, "edn-beside") ? NAME_EDN_BESIDE
                                             : NAME_OTHER;
    case 12:
        return typed_is(key, "operation-id") ? NAME_OPERATION_ID : NAME_OTHER;
    default:
        return NAME_OTHER;
    }
}

/* EDN inside a field.  Its trees join the record's. */
static bool
typed_edn(struct parse *ps, const struct tree *text, struct tree *ret)
{
    const char *p = ps->p, *end = ps->end;
    bool complete = ps->complete, good;

    if (text->kind != TREE_STRING)
        return false;
    ps->p = text->text;
    ps->end = text->text + text->count;
    ps->complete = true;
    good = edn_value(ps, ret) == PARSED;
    if (good)
        edn_space(ps);
    good = good && ps->p == ps->end;
    ps->p = p;
    ps->end = end;
    ps->complete = complete;
    return good;
}

/* A run keeps real numbers as JSON text, and models take 17.0 for 17. Numbers
 * and lists of them read the same in EDN. Returns other values unchanged. */
static struct tree
typed_numbers(struct parse *ps, const struct tree *value)
{
    struct tree text = {.kind = TREE_STRING}, numbers;
    size_t size = 1;
    char *all;

    if (value->kind != TREE_LIST || value->count < 2 ||
        !tree_is(value->items, ANY_JSON_MARK))
        return *value;
    for (uint32_t i = 1; i < value->count; i++) {
        if (value->items[i].kind != TREE_STRING)
            return *value;
        size += value->items[i].count;
    }
    text.text = all = parse_alloc(ps, size);
    for (uint32_t i = 1; i < value->count; i++) {
        memcpy(all + text.count, value->items[i].text, value->items[i].count);
        text.count += value->items[i].count;
    }
    all[text.count] = '\0';
    return strspn(all, "0123456789.,-[]") == text.count &&
                   typed_edn(ps, &text, &numbers)
               ? numbers
               : *value;
}

static enum typed_status
typed_wrong(struct parse *ps, const char *what)
{
    parse_fail(ps, what);
    return TYPED_ERROR;
}

static const char *
typed_beside_text(const struct typed *t, const char *name)
{
    const struct tree *found = name == NULL ? NULL : tree_get(&t->beside, name);

    return found != NULL && tree_is_text(found) ? found->text : NULL;
}

static enum typed_status
typed_beside(struct parse *ps, const struct tree *text, struct typed *t,
             struct record *r)
{
    const char *key;

    if (!typed_edn(ps, text, &t->beside) || t->beside.kind != TREE_MAP)
        return typed_wrong(ps, "'edn-beside' is not one EDN map");
    r->map = &t->beside;
    r->version = typed_beside_text(t, t->reading.version_order);
    if ((key = typed_beside_text(t, t->reading.idempotency_key)) != NULL) {
        r->operation_id = key;
        r->unremembered = false;
        r->first_counts = true;
    }
    return TYPED_RECORD;
}

/* A field that stands for something else than a part of the value. */
static enum typed_status
typed_special(struct parse *ps, enum typed_name name, const struct tree *value,
              struct typed *t, struct record *r)
{
    switch (name) {
    case NAME_KEY:
        t->key = *value;
        r->key = &t->key;
        return TYPED_RECORD;
    case NAME_EDN_KEY:
        r->key = &t->key;
        return typed_edn(ps, value, &t->key)
                   ? TYPED_RECORD
                   : typed_wrong(ps, "'edn-key' is not one EDN value");
    case NAME_EDN_ERROR:
        r->error = &t->error;
        return typed_edn(ps, value, &t->error)
                   ? TYPED_RECORD
                   : typed_wrong(ps, "'edn-error' is not one EDN value");
    case NAME_EDN_BESIDE:
        return typed_beside(ps, value, t, r);
    case NAME_OPERATION_ID:
    case NAME_ATTEMPT_OF:
        if (value->kind != TREE_STRING)
            return typed_wrong(ps, "an operation id must be a string");
        r->operation_id = value->text;
        r->unremembered = name == NAME_ATTEMPT_OF || r->unremembered;
        return TYPED_RECORD;
    case NAME_FINAL:
        r->final = value->kind == TREE_BOOL && value->truth;
        return TYPED_RECORD;
    default: /* refused */
        if (value->kind != TREE_BOOL)
            return typed_wrong(ps, "'refused' must be true or false");
        if (value->truth)
            r->attempt_only = false;
        return TYPED_RECORD;
    }
}

/* ---- registers ---- */

static struct tree
typed_word(const char *text)
{
    return (struct tree){
        .kind = TREE_STRING, .count = (uint32_t)strlen(text), .text = text};
}

/* Both lists have two items. */
static struct tree
typed_pair(struct parse *ps, const struct tree *a, const struct tree *b)
{
    struct tree *items = parse_alloc(ps, 2 * sizeof(*items));

    items[0] = *a;
    items[1] = *b;
    return (struct tree){.kind = TREE_LIST, .count = 2, .items = items};
}

/* A compare-and-set that found another value saw the state, as a read does. */
static void
typed_register_answer(struct parse *ps, const struct tree *fields,
                      struct typed *t, struct record *r)
{
    const struct tree *code = tree_get(fields, "code");
    const struct tree *found = tree_get(fields, "value");
    const struct tree *applied = tree_get(fields, "applied");
    struct tree mismatch = typed_word("mismatch");

    if (applied != NULL && applied->kind == TREE_INT && applied->integer >= 0 &&
        r->position == RECORD_POSITION_NONE)
        r->position = (uint64_t)applied->integer;
    if (code == NULL || tree_is(code, "ok")) {
        if (found != NULL)
            t->value = *found;
        return;
    }
    r->error = &t->error;
    if (!tree_is(code, "value_mismatch")) {
        r->type = RECORD_INFO;
        t->error = *code;
        return;
    }
    r->type = RECORD_FAIL;
    t->error = found == NULL ? mismatch : typed_pair(ps, &mismatch, found);
}

static void
typed_register(struct parse *ps, const struct tree *fields, struct typed *t,
               struct record *r)
{
    const struct tree *expected = tree_get(fields, "expected");
    const struct tree *value = tree_get(fields, "value");
    const struct tree *claim = tree_get(fields, "claim");
    struct tree nil = {0};

    if (r->type == RECORD_OK) {
        typed_register_answer(ps, fields, t, r);
        return;
    }
    if (value != NULL)
        t->value = *value;
    if (expected != NULL)
        t->value = typed_pair(ps, expected, value == NULL ? &nil : value);
    /* Only a read has one, and a linearizable one is nothing special. */
    if (claim != NULL && !tree_is(claim, "linearizable")) {
        struct tree name = typed_word("claim");

        t->value = typed_pair(ps, &name, claim);
        t->value.kind = TREE_MAP;
        t->value.count = 1;
    }
}

/* ---- runs that only a model judges ---- */

static void
typed_code(struct typed *t, struct record *r)
{
    const struct tree *code = tree_get(&t->value, "code");

    if (code == NULL || !tree_is_text(code) || tree_is(code, "ok"))
        return;
    r->attempt_only =
        tree_is(code, "refused") || tree_is(code, "value_mismatch");
    r->type = r->attempt_only ? RECORD_FAIL : RECORD_INFO;
    t->error = *code;
    r->error = &t->error;
}

/* Keeps the fields of a result that no model reads, for witnesses. */
static void
typed_rest(struct parse *ps, struct typed *t, struct record *r)
{
    struct tree *items = NULL;

    t->rest = (struct tree){.kind = TREE_MAP};
    for (uint32_t i = 0; i < t->value.count; i++) {
        const struct tree *key = &t->value.items[2 * i];

        if (tree_is(key, "value") || tree_is(key, "shard") ||
            (tree_is(key, "code") && tree_is(key + 1, "ok")))
            continue;
        items = items ?: parse_alloc(ps, 2 * t->value.count * sizeof(*items));
        items[2 * t->rest.count] = key[0];
        items[2 * t->rest.count++ + 1] = key[1];
    }
    t->rest.items = items;
    r->rest = items == NULL ? NULL : &t->rest;
}

/* Locks are named, and their answers have tokens, or the time of a lease. */
static void
typed_modeled(struct typed *t, const struct record *r)
{
    const struct tree *value = tree_get(&t->value, "value");

    if (value != NULL)
        t->value = *value;
    else if (r->type != RECORD_INVOKE && tree_get(&t->value, "token") == NULL &&
             tree_get(&t->value, "ttl_ms") == NULL)
        t->value = (struct tree){0};
}

enum typed_status
typed_fields(struct parse *ps, const struct tree *fields, struct typed *t,
             struct record *r)
{
    const struct tree *only = NULL;
    enum typed_name only_name = NAME_OTHER;
    struct tree *kept;
    uint32_t count = 0;

    r->value = &t->value;
    t->value = (struct tree){0};
    kept = parse_alloc(ps, (2 * (size_t)fields->count + 1) * sizeof(*kept));
    for (uint32_t i = 0; i < fields->count; i++) {
        const struct tree *key = &fields->items[2 * i];
        enum typed_name name = typed_name(key);

        if (key->count == 6 && typed_is(key, "client")) {
            if (t->promises.run && key[1].kind == TREE_INT)
                r->client = (uint32_t)key[1].integer + 1;
            if (t->promises.modeled)
                continue; /* after doubt a client goes on as another process */
        }
        if (t->promises.run && key->count == 8 && typed_is(key, "mutation"))
            continue; /* not an argument */
        if (t->promises.run && r->type != RECORD_INVOKE &&
            (tree_is(key, EXCHANGE_TEXT) || tree_is(key, EXCHANGE_CAPTURES)))
            continue;
        if (name > NAME_EDN || name == NAME_KEY) {
            enum typed_status status = typed_special(ps, name, key + 1, t, r);

            if (status != TYPED_RECORD)
                return status;
            continue;
        }
        only = &kept[2 * count + 1];
        only_name = name;
        kept[2 * count] = key[0];
        kept[2 * count++ + 1] = typed_numbers(ps, key + 1);
    }
    if (count == 0)
        return TYPED_RECORD;
    if (count == 1 && only_name == NAME_VALUE) {
        t->value = *only;
        return TYPED_RECORD;
    }
    if (count == 1 && only_name == NAME_EDN)
        return typed_edn(ps, only, &t->value)
                   ? TYPED_RECORD
                   : typed_wrong(ps, "'edn' is not one EDN value");
    t->value = (struct tree){.kind = TREE_MAP, .count = count};
    t->value.items = kept;
    if (t->promises.modeled && !t->promises.reservations) {
        if (t->promises.run && r->type == RECORD_OK) {
            typed_rest(ps, t, r);
            typed_code(t, r);
        }
        typed_modeled(t, r);
    }
    if (t->promises.registers) {
        struct tree all = t->value;

        t->value = (struct tree){0};
        typed_register(ps, &all, t, r);
    } else {
        struct tree *list = parse_alloc(ps, 3 * sizeof(*list));
        if (op_map_compared(r, list))
            t->value = list[0];
    }
    return TYPED_RECORD;
}

/* ---- a record to an event ---- */

/* False: our typed values do not hold it. */
static bool
typed_value(struct arena *a, const struct tree *t, int depth, struct value *ret)
{
    struct value *items;

    *ret = (struct value){.type = VALUE_NULL};
    switch (t->kind) {
    case TREE_NIL:
        return true;
    case TREE_BOOL:
        ret->type = VALUE_BOOL;
        ret->boolean = t->truth;
        return true;
    case TREE_INT:
        ret->type = VALUE_INT;
        ret->integer = t->integer;
        return true;
    case TREE_STRING:
        ret->type = VALUE_STRING;
        ret->string.text = t->text;
        ret->string.len = t->count;
        return t->count <= VALUE_STRING_MAX && strlen(t->text) == t->count;
    case TREE_KEYWORD: /* a large id */
        ret->type = VALUE_ID;
        return t->count == ID128_TEXT_SIZE && t->text[0] == '#' &&
               strspn(t->text + 1, "0123456789abcdef") == t->count - 1 &&
               id128_parse(t->text + 1, &ret->id) &&
               (ret->id.hi != 0 || ret->id.lo > INT64_MAX);
    case TREE_LIST:
        if (depth >= VALUE_DEPTH_MAX || t->count > VALUE_LIST_MAX)
            return false;
        items = arena_alloc(a, t->count * sizeof(*items) + 1);
        for (uint32_t i = 0; i < t->count; i++)
            if (!typed_value(a, &t->items[i], depth + 1, &items[i]))
                return false;
        ret->type = VALUE_LIST;
        ret->list.items = items;
        ret->list.count = t->count;
        return true;
    default:
        return false;
    }
}

static int
typed_put_edn(struct arena *a, struct fields *f, const char *name,
              const struct tree *t, struct error *err)
{
    struct buf b;
    int status = 0;

    buf_init(&b, VALUE_STRING_MAX);
    edn_print(&b, t);
    if (b.truncated)
        status = error_set(err, ERROR_CONFIG,
                           "a value has more than %d bytes, which is the limit "
                           "of this format; edn and json have none",
                           VALUE_STRING_MAX);
    else
        fields_set_string(a, f, name, buf_text(&b));
    buf_release(&b);
    return status;
}

static int
typed_put(struct arena *a, struct fields *f, const char *name,
          const char *edn_name, const struct tree *t, struct error *err)
{
    struct value v;

    if (!typed_value(a, t, 0, &v))
        return typed_put_edn(a, f, edn_name, t, err);
    fields_set(a, f, name, v);
    return 0;
}

/* A map of plain names is a record's value as it is. */
static bool
typed_put_map(struct arena *a, struct fields *f, const struct tree *t)
{
    struct value values[TYPED_FIELDS_MAX];

    if (t->kind != TREE_MAP || t->count == 0 || t->count > TYPED_FIELDS_MAX)
        return false;
    for (uint32_t i = 0; i < t->count; i++) {
        const struct tree *key = &t->items[2 * i];

        if (key->kind != TREE_STRING || strlen(key->text) != key->count ||
            key->count > VALUE_STRING_MAX || typed_name(key) != NAME_OTHER ||
            !typed_value(a, key + 1, 0, &values[i]))
            return false;
        for (uint32_t j = 0; j < i; j++)
            if (strcmp(t->items[2 * j].text, key->text) == 0)
                return false;
    }
    for (uint32_t i = 0; i < t->count; i++)
        fields_set(a, f, t->items[2 * i].text, values[i]);
    return true;
}

static int
typed_identity(struct arena *a, const struct record *r, struct event *e)
{
    char text[ID128_TEXT_SIZE];

    e->attempt = r->attempt;
    e->position.known = r->position != RECORD_POSITION_NONE;
    if (e->position.known) {
        e->position.term = r->term;
        e->position.index = r->position;
    }
    if (r->unremembered && record_id(r, text) != NULL) {
        fields_set_string(a, &e->fields, "attempt-of", record_id(r, text));
        return 0;
    }
    e->operation = r->operation;
    if (r->operation_id == NULL || !id128_is_zero(r->operation))
        return 0;
    if (id128_parse(r->operation_id, &e->operation) &&
        !id128_is_zero(e->operation)) {
        id128_format(e->operation, text);
        if (strcmp(text, r->operation_id) == 0)
            return 0;
    }
    e->operation = (struct id128){0};
    fields_set_string(a, &e->fields, "operation-id", r->operation_id);
    return 0;
}

int
typed_event(struct arena *a, const struct record *r, const struct tree *beside,
            struct event *ret, struct error *err)
{
    static const enum event_kind kinds[] = {EVENT_INVOKE, EVENT_OK, EVENT_FAIL,
                                            EVENT_UNKNOWN};
    struct event e = {.kind = kinds[r->type],
                      .time_ns = r->time_ns,
                      .process = (uint32_t)r->process,
                      .function = r->function};

    if (r->process < 0 || r->process >= HISTORY_PROCESS_NONE)
        return error_set(
            err, ERROR_CONFIG,
            "process %lld: this format has numbers up to 4294967294",
            (long long)r->process);
    typed_identity(a, r, &e);
    if (r->type == RECORD_FAIL && !r->attempt_only)
        fields_set_bool(a, &e.fields, "refused", true);
    if (r->final)
        fields_set_bool(a, &e.fields, "final-read", true);
    if (r->error != NULL && r->error->kind == TREE_STRING &&
        strlen(r->error->text) == r->error->count &&
        r->error->count <= VALUE_STRING_MAX)
        e.error = r->error->text;
    else if (r->error != NULL &&
             typed_put_edn(a, &e.fields, "edn-error", r->error, err) < 0)
        return -1;
    if (r->key != NULL &&
        typed_put(a, &e.fields, "key", "edn-key", r->key, err) < 0)
        return -1;
    if (r->value->kind != TREE_NIL && !typed_put_map(a, &e.fields, r->value) &&
        typed_put(a, &e.fields, "value", "edn", r->value, err) < 0)
        return -1;
    if (beside->count > 0 &&
        typed_put_edn(a, &e.fields, "edn-beside", beside, err) < 0)
        return -1;
    *ret = e;
    return 0;
}
