/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What Go programs write of the operations, or of the events, that they give to
 * Porcupine:
 *
 *   {"ClientId": 0, "Input": {"Op": 1, "Key": "x", "Value": "a"},
 *    "Call": 10, "Output": {"Value": ""}, "Return": 20}
 *   {"ClientId": 0, "Kind": false, "Value": {"Op": "get", "Key": "x"}, "Id": 0}
 *
 * What is in Input and Output is the program's own.  An operation is a name, or
 * a number of Porcupine's examples and of MIT's labs: 0 get, 1 put, 2 and 3
 * append by key; 0 read, 1 write, 2 cas with two arguments; true get, false
 * put.
 *
 * Others write an operation without Input and Output:
 *
 *   {"client": 0, "op": "write", "key": "x", "value": 1, "start": 10, "end":
 * 20}
 *
 * Two programs have a model of their own, which their first operation tells:
 * etcd's robustness tests, and MIT's labs where a put names a version.
 *
 * Operations stand in any order, so all are read before the first is told; at
 * one time calls come before returns, as for Porcupine.  Clients may be left
 * out, or call several things at once: then each place of a call that is free
 * is a process.
 *
 * Failure modes: fields that nobody knows are refused, for they may matter.
 */
#include "config.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/idempotency-key.h"
#include "analyzer/formats/names.h"
#include "base/array.h"
#include "base/cleanup.h"
#include "base/compare.h"

/* Times are numbers of any size, in seconds with a fraction too. */
struct operation {
    int64_t client;
    long double begin, end;
    bool open;
    uint64_t line;
    struct tree input, output;   /* in the arena */
    const char *idempotency_key; /* or NULL */
};

struct moment {
    long double time;
    bool end;
    uint32_t operation;
};

enum dialect { DIALECT_ANY, DIALECT_ETCD, DIALECT_VERSIONS };

struct operations {
    enum dialect dialect;
    bool tagged;          /* an answer was {"type": ..., "value": ...} */
    uint64_t strange_tag; /* the line of a tag that is not understood, or 0 */
    struct operation *items;
    uint32_t count, cap;
    struct arena arena;
    struct op_map_scratch scratch; /* of fields that nobody knows */
};

/* names_have() for constant lists. All operations have the same few fields, and
 * some lists are long, so it remembers its results. */
static bool
is_named(const char *names, const char *text)
{
    static thread_local struct {
        const char *names;
        char text[23];
        bool found;
    } memo[512];
    uint64_t hash = (uintptr_t)names;
    size_t len = 0, at;

    for (; text[len] != '\0'; len++)
        hash = hash * 131 + (unsigned char)text[len];
    if (len >= sizeof(memo[0].text))
        return names_have(names, text);
    at = (hash * UINT64_C(0x9e3779b97f4a7c15) >> 32) % ARRAY_LEN(memo);
    if (memo[at].names != names || strcmp(memo[at].text, text) != 0) {
        memo[at].names = names;
        memcpy(memo[at].text, text, len + 1);
        memo[at].found = names_have(names, text);
    }
    return memo[at].found;
}

static const struct tree *
field(const struct tree *map, const char *names)
{
    for (uint32_t i = 0; map != NULL && map->kind == TREE_MAP && i < map->count;
         i++)
        if (map->items[2 * i].kind == TREE_STRING &&
            is_named(names, map->items[2 * i].text))
            return &map->items[2 * i + 1];
    return NULL;
}

/* ---- reading ---- */

static struct operation *
operation_add(struct operations *all, uint64_t line)
{
    ARRAY_GROW(all->items, all->count, all->cap, 256);
    all->items[all->count] = (struct operation){.line = line, .open = true};
    return &all->items[all->count++];
}

static const char begin_names[] =
    "call start begin invoke invoked invocation call-time start-time "
    "invoke-time call-ts start-ts invoke-ts call-ns start-ns invoke-ns "
    "call-us start-us invoke-us call-ms start-ms invoke-ms started-at "
    "invoked-at";
static const char end_names[] =
    "return end finish complete completed return-time end-time finish-time "
    "complete-time return-ts end-ts complete-ts return-ns end-ns complete-ns "
    "return-us end-us complete-us return-ms end-ms complete-ms finished-at "
    "completed-at";
static const char client_names[] = "clientid client process thread worker";
static const char output_names[] = "output result response returned ret";
static const char op_names[] = "op type kind f function method command cmd "
                               "operation";

/* 2026-01-02T03:04:05.678Z, +01:00, or without a zone; in seconds. */
static bool
time_of_date(const char *text, long double *ret)
{
    struct tm tm = {0};
    const char *p = strptime(text, "%Y-%m-%d", &tm), *zone;
    char *end;

    if (p == NULL || (*p != 'T' && *p != ' '))
        return false;
    p = strptime(p + 1, "%H:%M:%S", &tm);
    if (p == NULL)
        return false;
    *ret = *p == '.' ? strtold(p, &end) : 0;
    zone = *p == '.' ? end : p;
    if (*zone != '\0' && strptime(zone, "%z", &tm) == NULL)
        return false;
    /* timegm clears the zone. */
    *ret -= (long double)tm.tm_gmtoff;
    *ret += (long double)timegm(&tm);
    return true;
}

static bool
time_of(const struct tree *t, long double *ret)
{
    int64_t n = 0;
    char *end;

    if (t != NULL && t->kind == TREE_STRING && t->count > 0) {
        *ret = strtold(t->text, &end);
        return *end == '\0' ? !isnan(*ret) : time_of_date(t->text, ret);
    }
    if (t == NULL || (t->kind != TREE_REAL && !tree_whole(t, &n)))
        return false;
    *ret = t->kind == TREE_REAL ? (long double)t->real : (long double)n;
    return !isnan(*ret);
}

/* null, NaN, "N/A", "never": what people write where there is no time. */
static bool
is_no_time(const struct tree *t)
{
    return tree_is_nil(t) || t->kind == TREE_BOOL || t->kind == TREE_REAL ||
           ((t->kind == TREE_STRING || t->kind == TREE_KEYWORD) &&
            strpbrk(t->text, "0123456789") == NULL);
}

/* A call that never returned has no time, or the last one there is. */
static const char *
read_operation(struct operations *all, const struct tree *t, uint64_t line)
{
    const struct tree *call = field(t, begin_names), *end = field(t, end_names);
    const struct tree *client = field(t, client_names);
    const struct tree *output = field(t, output_names);
    const struct tree *input = field(t, "input"), *op = field(t, op_names);
    struct operation *o = operation_add(all, line);

    if (!time_of(call, &o->begin))
        return "an operation needs the time of its call";
    if (!time_of(end, &o->end) && !is_no_time(end))
        return "the time of its return is neither a number nor a date";
    if (client != NULL && !tree_whole(client, &o->client) &&
        client->kind == TREE_STRING)
        op_map_named_process(client->text, &all->scratch, &o->client);
    if (input == NULL && op != NULL && op->kind == TREE_MAP)
        input = op;
    o->input = tree_copy(&all->arena, input != NULL ? input : t);
    if (input == NULL && output == NULL)
        output = t;
    o->open = !time_of(end, &o->end) || o->end < o->begin ||
              o->end >= (long double)INT64_MAX;
    if (output != NULL)
        o->output = tree_copy(&all->arena, output);
    return NULL;
}

/* Events come in their order; a return names its call. */
static const char *
read_event(struct operations *all, const struct tree *t, uint64_t line,
           int64_t now)
{
    const struct tree *kind = field(t, "kind"), *value = field(t, "value");
    const struct tree *client = field(t, "clientid client");
    struct operation *o;
    int64_t id, n = 0;

    if (value == NULL || kind == NULL || !tree_whole(field(t, "id"), &id))
        return "an event needs a 'Value' and an 'Id'";
    if (all->scratch.file->reading.joined)
        return "events have no times, so the files cannot be joined";
    if (kind->kind == TREE_BOOL ? !kind->truth
                                : tree_whole(kind, &n) && n == 0) {
        o = operation_add(all, line);
        o->begin = (long double)now;
        o->input = tree_copy(&all->arena, value);
        if (client != NULL)
            tree_whole(client, &o->client);
        o->end = (long double)id; /* until it returns */
        return NULL;
    }
    for (uint32_t i = all->count; i-- > 0;) {
        o = &all->items[i];
        if (o->open && o->end == (long double)id) {
            o->open = false;
            o->end = (long double)now;
            o->output = tree_copy(&all->arena, value);
            return NULL;
        }
    }
    return "a return without a call";
}

static int
read_all(struct input *in, enum syntax syntax, struct operations *all,
         struct error *err)
{
    const char *name = all->scratch.file->reading.idempotency_key;
    struct parse_stream s;
    struct tree t;
    int64_t now = 0;
    int status;

    parse_stream_init(&s, in, syntax);
    s.columns.verbatim = name;
    while ((status = parse_stream_next(&s, &t, err)) > 0) {
        uint32_t before = all->count;
        const char *key =
            name == NULL ? NULL : idempotency_key_remove(&all->arena, name, &t);
        const char *what =
            field(&t, begin_names) != NULL ? read_operation(all, &t, s.line)
            : field(&t, "kind") != NULL && field(&t, "id") != NULL
                ? read_event(all, &t, s.line, now++)
            : parse_hides_records(&t) ? PARSE_HIDDEN_RECORDS
            : syntax == SYNTAX_PRINTED
                ? NULL /* what else a log says */
                : "neither an operation nor an event of Porcupine";

        if (what != NULL) {
            status = input_error(in, s.line, err, "%s", what);
            break;
        }
        if (all->count > before)
            all->items[before].idempotency_key = key;
    }
    parse_stream_release(&s);
    return status;
}

/* ---- what is in it ---- */

/* The name of the operation; NULL: it is not known. */
static const char *
operation_name(const struct tree *op, bool arguments)
{
    static const char *const by_key[] = {"get", "put", "append", "append"};
    static const char *const by_place[] = {"read", "write", "cas"};
    int64_t n;

    if (tree_is_nil(op))
        return NULL;
    if (op->kind == TREE_BOOL)
        return op->truth ? "get" : "put";
    if (tree_whole(op, &n))
        return n < 0 || n > (arguments ? 2 : 3)
                   ? NULL
                   : (arguments ? by_place : by_key)[n];
    return op->kind == TREE_STRING ? record_function(op->text) : NULL;
}

static const char key_names[] = "key k name";
static const char value_names[] = "value val v arg argument args arguments "
                                  "params txn ops";
static const char first_names[] = "arg1 from old expected";
static const char second_names[] = "arg2 to new";
static const char idle_names[] = "clientid requestid seq id time node server";
static const char answer_names[] =
    "ok success status outcome error err unknown "
    "exists found";

/* Whether a field is none of the words above, and has a value. */
static bool
is_unknown(const struct tree *key)
{
    static const char *const known[] = {
        op_names,     key_names,    value_names, first_names,
        second_names, idle_names,   begin_names, end_names,
        client_names, output_names, answer_names};
    bool found = key->kind != TREE_STRING;

    for (size_t k = 0; !found && k < ARRAY_LEN(known); k++)
        found = is_named(known[k], key->text);
    return !found && !tree_is_nil(key + 1);
}

static bool
is_cas(const struct record *r)
{
    return names_have(NAMES_CAS, r->function);
}

/* Rust writes an operation as {"Write": 5}, or as "Read". */
static bool
input_of_enum(const struct tree *in, struct record *r)
{
    bool map = in->kind == TREE_MAP && in->count == 1 && is_unknown(in->items);
    const struct tree *inner = map ? &in->items[1] : NULL;

    if (!map && in->kind != TREE_STRING)
        return false;
    r->function = record_function(map ? in->items[0].text : in->text);
    r->key = field(inner, key_names);
    r->value =
        map && inner->kind == TREE_MAP ? field(inner, value_names) : inner;
    return true;
}

/* What the call is; false: 'what' says why not. */
static bool
input_of(struct operations *all, const struct operation *o, struct record *r,
         const char **what)
{
    const struct tree *in = &o->input, *value = field(in, value_names);
    const struct tree *first = field(in, first_names);
    const struct tree *second = field(in, second_names);
    const struct tree *args = field(in, "args arguments params");
    struct tree *pair;

    if (input_of_enum(in, r))
        return true;
    *what = "its Input does not name an operation; what it means is known only "
            "to the program that wrote it";
    if (in->kind != TREE_MAP)
        return false;
    r->function = operation_name(field(in, op_names), second != NULL);
    if (r->function == NULL && value != NULL && value->kind == TREE_LIST)
        r->function = "txn";
    *what = "nothing tells which operation it is: 'Op' is a name, or a number "
            "from 0 to 3";
    if (r->function == NULL)
        return false;
    r->key = field(in, key_names);
    r->value = tree_is_nil(value) ? first : value;
    if (field(in, "amount") != NULL) /* {from, to, amount}, or alone */
        r->value = first != NULL ? in : field(in, "amount");
    if (args != NULL) {
        pair = arena_alloc(&all->arena, sizeof(*pair));
        *pair = op_map_spread(r->function, args, &r->key);
        r->value = pair;
    } else if (is_cas(r)) {
        pair = arena_alloc(&all->arena, 3 * sizeof(*pair));
        memset(pair, 0, 2 * sizeof(*pair));
        if (first != NULL)
            pair[0] = *first;
        if (second != NULL)
            pair[1] = *second;
        pair[2] = (struct tree){.kind = TREE_LIST, .count = 2, .items = pair};
        r->value = &pair[2];
    }
    return true;
}

static bool
is_truth(const struct tree *t, bool truth)
{
    return t != NULL && t->kind == TREE_BOOL && t->truth == truth;
}

/* How a text, or the code of an HTTP answer, says that it ended; false: it
 * says something else.  An aborted transaction has not happened; an aborted
 * request may have. */
static bool
outcome_of(const struct tree *t, bool txn, enum record_type *ret)
{
    int64_t code = 0;

    if (t == NULL)
        return false;
    if (t->kind == TREE_STRING) {
        *ret = RECORD_OK;
        if (names_have("ok success succeeded successful committed commit done "
                       "complete completed none",
                       t->text))
            return true;
        *ret = RECORD_FAIL;
        if (txn && names_have("aborted abort rolled-back rollback", t->text))
            return true;
        *ret = RECORD_INFO;
        return record_type_parse(t->text, ret) ||
               names_have("error err failure timed-out aborted abort crashed "
                          "indeterminate cancelled canceled",
                          t->text);
    }
    if (!tree_whole(t, &code) || code < 200 || code > 599)
        return false;
    *ret = code < 300 ? RECORD_OK : RECORD_INFO;
    return true;
}

/* What the answer says: {"Ok": 5} of Rust is 5, and where only a status stands
 * beside the value, as in {"value": 5, "result": "ok"}, the value is it. */
static const struct tree *
answer_of(const struct operation *o, const struct tree *nil)
{
    const struct tree *out = &o->output, *value = out, *own;
    enum record_type type;

    if (out->kind == TREE_MAP) {
        own = field(out, "ok");
        value = field(out, value_names);
        if (value == NULL && own != NULL && own->kind != TREE_BOOL)
            value = own;
        if (value == NULL && out->count > 0 &&
            field(out, answer_names) == NULL &&
            field(out, NAMES_VERSION) == NULL)
            value = out; /* {"a": 5, "b": 15} */
    } else if (out->kind == TREE_STRING && outcome_of(out, false, &type)) {
        own = field(&o->input, value_names);
        value = own != NULL ? own : out;
    }
    return value != NULL ? value : nil;
}

/* Turns the call's record into that of its answer.  Nobody knows whether what
 * ended in an error has happened. */
static void
output_of(const struct operation *o, const struct tree *nil, struct record *r)
{
    const struct tree *out = &o->output;
    const struct tree *said = out->kind == TREE_MAP ? out : &o->input;
    const struct tree *error = field(said, "error err");
    const struct tree *status = field(said, "status outcome");
    bool txn = strcmp(r->function, "txn") == 0;
    enum record_type type;

    r->type = RECORD_OK;
    if (!outcome_of(status, txn, &r->type) && !tree_is_nil(status))
        r->type = status->kind == TREE_STRING ? RECORD_INFO : RECORD_OK;
    if (r->type == RECORD_OK && out->kind == TREE_STRING &&
        outcome_of(out, txn, &type))
        r->type = type;
    if (!names_have(NAMES_TELLING, r->function) &&
        (is_truth(out, false) || is_truth(field(said, "ok success"), false)))
        r->type =
            names_have(NAMES_TRYING, r->function) ? RECORD_FAIL : RECORD_INFO;
    if (is_truth(field(said, "unknown"), true) ||
        (!tree_is_nil(error) &&
         (error->kind != TREE_STRING || error->count > 0) &&
         !(outcome_of(error, false, &type) && type == RECORD_OK)))
        r->type = RECORD_INFO;
    r->value = answer_of(o, nil);
    if (is_truth(field(said, "exists found"), false))
        r->value = nil;
}

/* An answer as a tagged union: {"type": "nil"}, {"type": "error"}. */
static void
output_of_tag(struct operations *all, const struct operation *o,
              const struct tree *nil, struct record *r)
{
    const struct tree *tag = field(&o->output, "type kind tag");
    bool bare = r->value == &o->output;
    enum record_type type;

    if (r->type != RECORD_OK || tag == NULL || tag->kind != TREE_STRING)
        return;
    all->tagged |= !bare;
    if (outcome_of(tag, false, &type) &&
        (type != RECORD_OK || (bare && o->output.count == 1))) {
        r->type = type;
        r->value = nil;
    } else if (bare && o->output.count == 1 &&
               names_have("nil null empty absent missing " NAMES_NOT_FOUND,
                          tag->text)) {
        r->value = nil;
    } else if (bare && all->strange_tag == 0 &&
               names_have(NAMES_READ " " NAMES_TRYING, r->function)) {
        all->strange_tag = o->line;
    }
}

/* Errors that are answers: the key is missing, or it has another version. */
static void
output_of_error(const struct operation *o, const struct tree *nil,
                struct record *r)
{
    static const struct tree mismatch = {
        .kind = TREE_KEYWORD, .count = 8, .text = "mismatch"};
    const struct tree *error = field(&o->output, "error err");
    bool missing;

    if (error == NULL || error->kind != TREE_STRING)
        return;
    missing = names_have("err-no-key " NAMES_NOT_FOUND, error->text);
    if (missing && names_have(NAMES_READ, r->function)) {
        r->type = RECORD_OK;
        r->value = nil;
    } else if (names_have("err-version version-mismatch wrong-version",
                          error->text) ||
               (missing && field(&o->input, "version") != NULL)) {
        r->type = RECORD_FAIL;
        r->error = is_cas(r) ? error : &mismatch;
    }
}

/* Takes the key that an Output repeats. Go writes an unset one as "" or 0, and
 * a map that is read may have a field of that name. */
static void
output_of_key(const struct operation *o, struct record *r)
{
    const struct tree *key = field(&o->output, "key k");

    if (r->type == RECORD_OK && r->key != NULL &&
        r->key != field(&o->input, "name") && !tree_is_nil(key) &&
        !tree_is(key, "") && (key->kind != TREE_INT || key->integer != 0) &&
        (r->value != &o->output || !names_have(NAMES_TELLING, r->function)))
        r->key = key;
}

/* ---- programs with a model of their own ---- */

static enum dialect
dialect_of(const struct operations *all)
{
    const struct tree *in = &all->items[0].input;

    if (tree_get(in, "Type") != NULL && tree_get(in, "Txn") != NULL &&
        tree_get(in, "Range") != NULL)
        return DIALECT_ETCD;
    for (const struct operation *o = all->items; o < all->items + all->count;
         o++) {
        const char *name = operation_name(field(&o->input, op_names), false);
        const struct tree *version = field(&o->input, "version");

        if (version == NULL || version->kind != TREE_INT || name == NULL ||
            !names_have("get put", name) ||
            (!o->open && field(&o->output, "err") == NULL))
            return DIALECT_ANY;
    }
    return DIALECT_VERSIONS;
}

static void
dialect_begin(struct operations *all, const char *path)
{
    struct record_file *file = all->scratch.file;
    uint32_t other = 0;

    all->dialect = all->count == 0 ? DIALECT_ANY : dialect_of(all);
    if (all->dialect == DIALECT_VERSIONS && file->reading.unversioned)
        all->dialect = DIALECT_ANY;
    if (all->dialect == DIALECT_VERSIONS)
        file->model = "kv:versioned";
    if (all->dialect != DIALECT_ETCD)
        return;
    file->model = "etcd";
    while (other < all->count &&
           all->items[other].client == all->items[0].client)
        other++;
    if (!file->reading.joined &&
        (other == all->count || strstr(path, "/operations.json") != NULL))
        unjudged_doubt(&file->unjudged, DOUBT_HISTORY, all->items[0].line,
                       "the file has only one client; give the directory of "
                       "the whole report");
}

/* Makes {"value": V, "version": N} of the record's value, in 'room'. */
static void
dialect_add_version(const struct tree *map, struct tree room[static 5],
                    struct record *r)
{
    const struct tree *version = field(map, "version");

    room[1] = word_tree("value");
    room[2] = *r->value;
    room[3] = word_tree("version");
    room[4] = version != NULL ? *version : (struct tree){0};
    room[0] = (struct tree){.kind = TREE_MAP, .count = 2, .items = room + 1};
    r->value = room;
}

/* ---- telling ---- */

COMPARATOR(moment_compare, struct moment,
           ASC(time) || ASC(end) || ASC(operation));

/* The first place that is free; clients of a program may be all the same. */
static int64_t
place_take(bool **busy, uint32_t *cap)
{
    uint32_t i = 0;

    while (i < *cap && (*busy)[i])
        i++;
    if (i == *cap) {
        *cap = *cap == 0 ? 16 : *cap * 2;
        *busy = xrealloc(*busy, *cap);
        memset(*busy + i, 0, *cap - i);
    }
    (*busy)[i] = true;
    return i;
}

/* Whether each client waits for its answer before it calls again. */
static bool
clients_wait(const struct operations *all, const struct moment *moments,
             uint32_t count)
{
    bool *busy = NULL, good = true;
    uint32_t cap = 0;

    for (uint32_t i = 0; good && i < count; i++) {
        int64_t client = all->items[moments[i].operation].client;

        good = client >= 0 && client < (1 << 20);
        if (good && client >= cap) {
            uint32_t more = (uint32_t)client * 2 + 16;

            busy = xrealloc(busy, more);
            memset(busy + cap, 0, more - cap);
            cap = more;
        }
        good = good && busy[client] == moments[i].end;
        if (good)
            busy[client] = !moments[i].end;
    }
    free(busy);
    return good;
}

/* -1: none that a record can have. */
static int64_t
time_whole(long double time)
{
    return time >= 0 && time < (long double)INT64_MAX ? (int64_t)time : -1;
}

/* Lists the unknown fields of the record's Input or Output. */
static void
fields_list(struct record_file *file, const struct operation *o,
            struct record *r)
{
    bool call = r->type == RECORD_INVOKE;
    const struct tree *map = call ? &o->input : &o->output;
    struct record rust;

    if (map->kind != TREE_MAP ||
        (call ? input_of_enum(map, &rust) : r->value == map))
        return;
    for (const struct tree *key = map->items; key < map->items + 2 * map->count;
         key += 2)
        if (is_unknown(key) && !names_listed(file->reading.ignore, key->text))
            unjudged_field(&file->unjudged, key, file->reading.split, r);
}

/* Completes the record of a call, or turns it into that of its answer. */
static void
record_finish(struct operations *all, const struct operation *o, bool end,
              struct tree room[static 5], struct record *r)
{
    static const struct tree nil = {0};
    const struct tree *map = end ? &o->output : &o->input;

    r->map = map;
    if (r->value == NULL)
        r->value = &nil;
    if (end)
        output_of(o, &nil, r);
    if (all->dialect == DIALECT_ETCD) {
        const struct tree *revision = tree_get(map, "Revision");

        r->value = map;
        if (revision != NULL && revision->kind == TREE_INT &&
            revision->integer > 0 && !names_alike(r->function, "lease-grant"))
            r->position = (uint64_t)revision->integer;
        return;
    }
    if (end) {
        output_of_tag(all, o, &nil, r);
        output_of_error(o, &nil, r);
        output_of_key(o, r);
    }
    if (all->dialect == DIALECT_VERSIONS)
        dialect_add_version(map, room, r);
    else
        fields_list(all->scratch.file, o, r);
}

static int
tell(struct input *in, struct operations *all, record_sink *sink, void *arg,
     struct error *err)
{
    CLEANUP_FREE struct moment *moments =
        xcalloc(2 * (size_t)all->count + 1, sizeof(*moments));
    struct tree room[5];
    uint32_t count = 0, cap = 0;
    bool *busy = NULL, wait;
    int status = 0;

    for (uint32_t i = 0; i < all->count; i++) {
        moments[count++] = (struct moment){all->items[i].begin, false, i};
        if (!all->items[i].open)
            moments[count++] = (struct moment){all->items[i].end, true, i};
    }
    qsort(moments, count, sizeof(*moments), moment_compare);
    wait = clients_wait(all, moments, count);
    for (uint32_t i = 0; status == 0 && i < count; i++) {
        struct operation *o = &all->items[moments[i].operation];
        struct record r = {.position = RECORD_POSITION_NONE,
                           .time_ns = time_whole(moments[i].time),
                           .line = o->line};
        const char *what;

        if (!input_of(all, o, &r, &what)) {
            status = input_error(in, o->line, err, "%s", what);
            break;
        }
        if (!moments[i].end && !wait)
            o->client = place_take(&busy, &cap);
        r.process = o->client;
        if (moments[i].end && !wait)
            busy[o->client] = false;
        record_finish(all, o, moments[i].end, room, &r);
        idempotency_key_apply(&all->arena, o->idempotency_key, &r);
        status = sink(arg, &r, err);
    }
    free(busy);
    return status;
}

bool
is_operation(const struct tree *map)
{
    return field(map, begin_names) != NULL && field(map, end_names) != NULL;
}

/* Jepsen's invocations may have any other fields. */
static bool
is_op_map(const struct tree *map)
{
    const struct tree *type = tree_get(map, "type");

    return type != NULL && tree_is(type, "invoke") &&
           tree_get(map, "process") != NULL;
}

static unsigned
porcupine_json_sniff(const char *bytes, size_t len, const char *path)
{
    const char *first;
    struct parse ps;
    struct tree map;
    unsigned sure = 0;
    size_t n;

    (void)path;
    if (!op_map_begins(bytes, len, false, &first, &n))
        return 0;
    parse_init(&ps);
    parse_begin(&ps, first, (size_t)(bytes + len - first), false);
    if (json_value(&ps, &map) == PARSED && !is_op_map(&map))
        sure = is_operation(&map) ? field(&map, "input") != NULL ? 90 : 30
               : field(&map, "kind") != NULL && field(&map, "id") != NULL &&
                       field(&map, "value") != NULL
                   ? 70
                   : 0;
    parse_release(&ps);
    return sure;
}

int
operations_read(struct input *in, enum syntax syntax, struct record_file *file,
                record_sink *sink, void *arg, struct error *err)
{
    struct operations all = {.scratch = {.file = file}};
    int status;

    arena_init(&all.arena);
    status = read_all(in, syntax, &all, err);
    if (status == 0) {
        dialect_begin(&all, input_path(in));
        status = tell(in, &all, sink, arg, err);
    }
    if (all.tagged && all.strange_tag != 0)
        unjudged_doubt(&file->unjudged, DOUBT_HISTORY, all.strange_tag,
                       "the meaning of this answer's tag is not known; write "
                       "the value alone, or null");
    op_map_scratch_release(&all.scratch);
    arena_release(&all.arena);
    free(all.items);
    return status;
}

static int
porcupine_json_read(struct input *in, struct record_file *ret,
                    record_sink *sink, void *arg, struct error *err)
{
    return operations_read(in, SYNTAX_JSON, ret, sink, arg, err);
}

const struct format_ops format_porcupine_json = {
    .name = "porcupine-json",
    .description = "porcupine.Operation or porcupine.Event as Go writes them "
                   "in JSON",
    .sniff = porcupine_json_sniff,
    .read = porcupine_json_read,
};
