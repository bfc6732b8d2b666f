/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The history as text: one JSON object per line (docs/dev/FORMATS.md,
 * "JSONL").  The first line carries the meta, every other line an event, and
 * the last line of a sealed history says so.  Export and import are inverse:
 * meta, events in order with times and fields, and the seal survive both ways.
 *
 * A line that cannot be understood is an error with file and line number; keys
 * nobody knows are passed over.  Numbers above 2^63 - 1, which JSON readers
 * spoil, are written as strings.
 *
 * Events are parsed with parse.h, which is several times faster than jansson.
 * The reader also takes what jq makes of the file: objects over several lines,
 * or in an array.
 */
#include "config.h"

#include <errno.h>
#include <string.h>

#include "base/arena.h"
#include "base/history-format.h"
#include "base/parse.h"
#include "base/print.h"

#define TEXT_KEY "ordeal-history"
#define TEXT_SEAL_KEY "ordeal-history-seal"
#define TEXT_VERSION 1
#define TEXT_WINDOW_BYTES ((size_t)64 << 10)

struct history_text {
    char *path;
    FILE *file;
    char *window; /* parse.p to parse.end is what is left of it */
    size_t cap;
    struct parse parse;
    const char *start; /* of the current object */
    uint64_t line_number, event_count;
    json_t *first;
    bool array;
    bool ended, sealed;
    struct error failure;
};

/* ---- one event ---- */

static json_t *
json_u64(uint64_t v)
{
    char text[24];

    if (v <= INT64_MAX)
        return json_integer((json_int_t)v);
    snprintf(text, sizeof(text), "%llu", (unsigned long long)v);
    return json_string(text);
}

static bool
tree_u64(const struct tree *t, uint64_t *ret)
{
    char *end;

    if (t != NULL && t->kind == TREE_INT) {
        *ret = (uint64_t)t->integer;
        return t->integer >= 0;
    }
    if (t == NULL || !tree_is_text(t) || t->text[0] < '0' || t->text[0] > '9')
        return false;
    errno = 0;
    *ret = strtoull(t->text, &end, 10);
    return errno == 0 && *end == '\0';
}

json_t *
event_to_json(const struct event *e)
{
    json_t *o = json_object();
    char id[ID128_TEXT_SIZE];

    json_object_set_new(o, "index", json_u64(e->index));
    json_object_set_new(o, "time", json_integer(e->time_ns));
    json_object_set_new(o, "process",
                        e->process == HISTORY_PROCESS_NONE
                            ? json_null()
                            : json_integer(e->process));
    json_object_set_new(o, "type", json_string(event_kind_name(e->kind)));
    json_object_set_new(o, "f", json_string(e->function));
    if (!id128_is_zero(e->operation)) {
        id128_format(e->operation, id);
        json_object_set_new(o, "op", json_string(id));
    }
    if (e->attempt != 0)
        json_object_set_new(o, "attempt", json_integer(e->attempt));
    if (e->node != NULL)
        json_object_set_new(o, "node", json_string(e->node));
    if (e->error != NULL)
        json_object_set_new(o, "error", json_string(e->error));
    if (e->position.known)
        json_object_set_new(o, "pos",
                            json_pack("[o, o]", json_u64(e->position.term),
                                      json_u64(e->position.index)));
    if (e->fields.count > 0)
        json_object_set_new(o, "fields", fields_to_json(&e->fields));
    return o;
}

static bool
event_u32(const struct tree *t, uint32_t *ret)
{
    *ret = (uint32_t)t->integer;
    return t->kind == TREE_INT && t->integer >= 0 && t->integer <= UINT32_MAX;
}

static bool
event_text(const struct tree *t, const char **ret)
{
    *ret = t->text;
    return t->kind == TREE_STRING && t->count <= VALUE_STRING_MAX &&
           strlen(t->text) == t->count;
}

/* Strings stand for ids, too. */
static const char *
event_string(struct tree t, struct value *ret)
{
    if (t.text[0] == '#') {
        ret->type = VALUE_ID;
        return id128_parse(t.text + 1, &ret->id)
                   ? NULL
                   : "a value that begins with '#' is not 32 hex digits";
    }
    if (t.text[0] == '\\') {
        t.text++;
        t.count--;
    }
    ret->type = VALUE_STRING;
    ret->string.len = t.count;
    return event_text(&t, &ret->string.text)
               ? NULL
               : "a string is too long or has a NUL inside";
}

static const char *
event_value(struct parse *ps, const struct tree *t, int depth,
            struct value *ret)
{
    const char *what = NULL;
    struct value *items;

    switch (t->kind) {
    case TREE_NIL:
        *ret = (struct value){.type = VALUE_NULL};
        return NULL;
    case TREE_BOOL:
        *ret = (struct value){.type = VALUE_BOOL, .boolean = t->truth};
        return NULL;
    case TREE_INT:
        *ret = (struct value){.type = VALUE_INT, .integer = t->integer};
        return NULL;
    case TREE_STRING:
        return event_string(*t, ret);
    case TREE_LIST:
        if (depth >= VALUE_DEPTH_MAX || t->count > VALUE_LIST_MAX)
            return "a list is too long or too deep";
        items = parse_alloc(ps, (t->count + 1) * sizeof(*items));
        for (uint32_t i = 0; i < t->count && what == NULL; i++)
            what = event_value(ps, &t->items[i], depth + 1, &items[i]);
        *ret = (struct value){.type = VALUE_LIST, .list = {items, t->count}};
        return what;
    default:
        return "values are null, true, false, integers, strings or lists";
    }
}

static const char *
event_fields(struct parse *ps, const struct tree *t, struct fields *ret)
{
    const char *what = NULL;

    if (t->kind != TREE_MAP || t->count > FIELDS_MAX)
        return "'fields' must be an object of at most 32 values";
    ret->items = parse_alloc(ps, (t->count + 1) * sizeof(*ret->items));
    ret->count = ret->cap = t->count;
    for (uint32_t i = 0; i < t->count && what == NULL; i++) {
        ret->items[i].key = t->items[2 * i].text;
        what = event_value(ps, &t->items[2 * i + 1], 0, &ret->items[i].value);
        if (what != NULL)
            snprintf(ps->what, sizeof(ps->what), "field '%.40s': %s",
                     ret->items[i].key, what);
    }
    return what != NULL ? ps->what : NULL;
}

/* The keys that an event may leave out. */
static const char *
event_optional(struct parse *ps, const struct tree *key, struct event *e)
{
    const struct tree *t = key + 1;
    const char *id;

    if (tree_is(key, "fields"))
        return event_fields(ps, t, &e->fields);
    if (tree_is(key, "index") && !tree_u64(t, &e->index))
        return "'index' must be an integer";
    if (tree_is(key, "process") && !event_u32(t, &e->process))
        return "'process' must be an integer from 0 to 4294967295";
    if (tree_is(key, "attempt") && !event_u32(t, &e->attempt))
        return "'attempt' must be an integer from 0 to 4294967295";
    if (tree_is(key, "op") &&
        (!event_text(t, &id) || !id128_parse(id, &e->operation)))
        return "'op' must be 32 hex digits";
    if (tree_is(key, "node") && !event_text(t, &e->node))
        return "'node' must be a string";
    if (tree_is(key, "error") && !event_text(t, &e->error))
        return "'error' must be a string";
    if (!tree_is(key, "pos"))
        return NULL;
    e->position.known = t->kind == TREE_LIST && t->count == 2 &&
                        tree_u64(&t->items[0], &e->position.term) &&
                        tree_u64(&t->items[1], &e->position.index);
    return e->position.known
               ? NULL
               : "'pos' must be [term, index], each from 0 to 2^64-1";
}

const char *
event_from_tree(struct parse *ps, const struct tree *line, struct event *ret)
{
    const struct tree *time = tree_get(line, "time"), *f = tree_get(line, "f");
    const struct tree *type = tree_get(line, "type");
    const char *what = NULL, *kind;

    *ret = (struct event){.process = HISTORY_PROCESS_NONE};
    if (time == NULL || time->kind != TREE_INT)
        return "'time' must be an integer (nanoseconds)";
    ret->time_ns = time->integer;
    if (type == NULL || !event_text(type, &kind) ||
        !event_kind_parse(kind, &ret->kind))
        return "'type' must be one of invoke, ok, fail, unknown, fault, note";
    if (f == NULL || !event_text(f, &ret->function))
        return "'f' (the function) must be a string";
    for (uint32_t i = 0; i < line->count && what == NULL; i++)
        if (line->items[2 * i + 1].kind != TREE_NIL)
            what = event_optional(ps, &line->items[2 * i], ret);
    return what;
}

/* ---- reading lines ---- */

/* Puts file and line in front of the error. */
static int
text_wrap(struct history_text *t, struct error *err)
{
    error_wrap(err, "%s:%llu", t->path, (unsigned long long)t->line_number);
    t->failure = *err;
    return -1;
}

static int
text_wrong(struct history_text *t, const char *what, struct error *err)
{
    error_set(err, ERROR_CONFIG, "%s", what);
    return text_wrap(t, err);
}

/* Leaves the window's bytes up to 'to' behind, counting lines. */
static void
text_skip(struct history_text *t, const char *to)
{
    for (const char *p = t->start;
         (p = memchr(p, '\n', (size_t)(to - p))) != NULL; p++)
        t->line_number++;
    t->start = to;
}

/* Reads more of the file behind what is left from t->start on. */
static int
text_more(struct history_text *t, struct error *err)
{
    size_t len = (size_t)(t->parse.end - t->start);

    if (len > HISTORY_LINE_BYTES_MAX) {
        error_set(err, ERROR_CONFIG, "line longer than %u bytes",
                  HISTORY_LINE_BYTES_MAX);
        return text_wrap(t, err);
    }
    memmove(t->window, t->start, len);
    if (len >= t->cap / 2) {
        t->cap = 2 * t->cap + TEXT_WINDOW_BYTES;
        t->window = xrealloc(t->window, t->cap + 1);
    }
    len += fread(t->window + len, 1, t->cap - len, t->file);
    t->window[len] = '\0';
    t->start = t->window;
    parse_begin(&t->parse, t->window, len, feof(t->file));
    if (!ferror(t->file))
        return 0;
    error_errno(err, ERROR_ENVIRONMENT, errno, "read");
    return text_wrap(t, err);
}

/* Skips spaces, comments and the punctuation of an array around the objects. */
static void
text_between(struct history_text *t)
{
    struct parse *ps = &t->parse;

    for (;; ps->p++) {
        json_space(ps);
        text_skip(t, ps->p);
        t->array |= t->first == NULL && *ps->p == '[';
        if (*ps->p == '#' && strchr(ps->p, '\n') != NULL)
            ps->p = strchr(ps->p, '\n');
        else if (!t->array || *ps->p == '\0' || strchr("[,]", *ps->p) == NULL)
            return;
    }
}

/* 1 and the next object, whose text is from t->start to parse.p; 0: the end. */
static int
text_object(struct history_text *t, struct tree *ret, struct error *err)
{
    struct parse *ps = &t->parse;
    enum parsed status;

    for (;;) {
        parse_begin(ps, ps->p, (size_t)(ps->end - ps->p), ps->complete);
        text_between(t);
        status = *ps->p == '#' ? PARSED_END : json_value(ps, ret);
        if (ps->complete || (status != PARSED_MORE && status != PARSED_END))
            break;
        if (text_more(t, err) < 0)
            return -1;
    }
    if (status == PARSED_END || (status == PARSED && ret->kind == TREE_MAP))
        return status == PARSED;
    if (status != PARSED_ERROR)
        return text_wrong(t, "column 1: not a JSON object", err);
    /* The object begins in this line, and may be broken only in a later one. */
    error_set(err, ERROR_CONFIG, "column %td: %s",
              1 + (memchr(t->start, '\n', (size_t)(ps->p - t->start)) != NULL
                       ? 0
                       : ps->p - t->start),
              ps->what);
    return text_wrap(t, err);
}

static int
text_first(struct history_text *t, struct error *err)
{
    struct tree line = {.kind = TREE_NIL};
    const struct tree *version;
    json_error_t why;

    if (text_object(t, &line, err) < 0)
        return -1;
    version = tree_get(&line, TEXT_KEY);
    if (version == NULL)
        return text_wrong(
            t, "the first line must be {\"" TEXT_KEY "\":1,\"meta\":{...}}",
            err);
    if (version->kind != TREE_INT || version->integer != TEXT_VERSION)
        return text_wrong(t, "only version 1 is supported", err);
    t->first = json_loadb(t->start, (size_t)(t->parse.p - t->start),
                          JSON_REJECT_DUPLICATES, &why);
    if (t->first == NULL)
        return text_wrong(t, why.text, err);
    if (!json_is_object(json_object_get(t->first, "meta")))
        return text_wrong(t, "'meta' must be an object", err);
    return 0;
}

struct history_text *
history_text_new(const char *path, FILE *file, const json_t **ret_meta,
                 struct error *err)
{
    struct history_text *t = xcalloc(1, sizeof(*t));

    t->path = xstrdup(path);
    t->file = file;
    t->start = t->window = xcalloc(1, 1);
    t->line_number = 1;
    parse_init(&t->parse);
    t->parse.text_keys = true;
    parse_begin(&t->parse, t->window, 0, false);
    if (text_first(t, err) < 0) {
        history_text_free(t);
        return NULL;
    }
    *ret_meta = json_object_get(t->first, "meta");
    return t;
}

void
history_text_free(struct history_text *t)
{
    if (t == NULL)
        return;
    fclose(t->file);
    json_decref(t->first);
    parse_release(&t->parse);
    free(t->window);
    free(t->path);
    free(t);
}

static int
text_take_seal(struct history_text *t, const struct tree *seal,
               struct error *err)
{
    uint64_t count;
    struct tree after;
    int status;

    if (!tree_u64(tree_get(seal, "events"), &count) ||
        count != t->event_count) {
        error_set(err, ERROR_CONFIG,
                  "the seal does not match the %llu events before it",
                  (unsigned long long)t->event_count);
        return text_wrap(t, err);
    }
    status = text_object(t, &after, err);
    if (status > 0)
        return text_wrong(t, "unexpected data after the seal", err);
    t->ended = t->sealed = status == 0;
    return status;
}

int
history_text_next(struct history_text *t, struct event *ret, struct error *err)
{
    const struct tree *seal;
    struct tree line;
    const char *what;
    int status;

    if (t->failure.kind != ERROR_NONE) {
        *err = t->failure;
        return -1;
    }
    status = t->ended ? 0 : text_object(t, &line, err);
    if (status <= 0) {
        t->ended = true;
        return status;
    }
    seal = tree_get(&line, TEXT_SEAL_KEY);
    if (seal != NULL)
        return text_take_seal(t, seal, err);
    what = event_from_tree(&t->parse, &line, ret);
    if (what != NULL)
        return text_wrong(t, what, err);
    ret->index = t->event_count++;
    return 1;
}

bool
history_text_sealed(const struct history_text *t)
{
    return t->sealed;
}

uint64_t
history_text_line(const struct history_text *t)
{
    return t->line_number;
}

/* ---- export and import ---- */

static int
text_put(FILE *out, json_t *takes, struct error *err)
{
    int status = json_dumpf(takes, out, JSON_COMPACT);

    json_decref(takes);
    return status < 0 || putc('\n', out) == EOF ? print_finish(out, err) : 0;
}

static int
text_put_events(struct history_reader *r, FILE *out, struct error *err)
{
    struct event e;
    uint64_t count = 0;
    int status;

    while ((status = history_next(r, &e, err)) > 0) {
        count++;
        if (text_put(out, event_to_json(&e), err) < 0)
            return -1;
    }
    if (status == 0 && history_reader_sealed(r))
        status = text_put(
            out,
            json_pack("{s:{s:o}}", TEXT_SEAL_KEY, "events", json_u64(count)),
            err);
    return status;
}

int
history_export_jsonl(const char *path, FILE *out, struct error *err)
{
    struct history_reader *r = history_reader_open(path, err);
    int status;

    if (r == NULL)
        return -1;
    status = text_put(out,
                      json_pack("{s:i,s:O}", TEXT_KEY, TEXT_VERSION, "meta",
                                history_reader_meta(r)),
                      err);
    if (status == 0)
        status = text_put_events(r, out, err);
    history_reader_free(r);
    return status == 0 ? print_finish(out, err) : status;
}

static int
text_import_events(struct history_reader *r, struct history_writer *w,
                   struct error *err)
{
    struct event e;
    int status;

    while ((status = history_next(r, &e, err)) > 0)
        if (history_append_as_is(w, &e, err) < 0)
            return -1;
    return status;
}

int
history_import_jsonl(const char *jsonl_path, const char *path,
                     struct error *err)
{
    struct history_reader *r = history_reader_open(jsonl_path, err);
    struct history_writer *w;
    json_t *meta;
    int status;

    if (r == NULL)
        return -1;
    meta = json_deep_copy(history_reader_meta(r));
    w = history_writer_open(path, meta, clock_monotonic(), err);
    json_decref(meta);
    if (w == NULL) {
        history_reader_free(r);
        return -1;
    }
    status = text_import_events(r, w, err);
    if (status == 0)
        status = history_sync(w, err);
    if (status == 0 && history_reader_sealed(r))
        status = history_seal(w, err);
    else
        history_writer_abandon(w);
    if (status < 0)
        unlink(path);
    history_reader_free(r);
    return status;
}
