/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Our own binary history (docs/dev/FORMATS.md), or the bundle it is in.
 * It is read by base/history.h, which needs a file: what is compressed, or
 * comes through a pipe, goes to a temporary file first.
 */
#include "config.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/ordeal/typed.h"
#include "analyzer/promises.h"
#include "base/history-format.h"
#include "base/map.h"

static unsigned
ordeal_sniff(const char *bytes, size_t len, const char *path)
{
    struct stat st;

    if (len >= HISTORY_MAGIC_BYTES &&
        memcmp(bytes, HISTORY_MAGIC, HISTORY_MAGIC_BYTES) == 0)
        return 100;
    return len == 0 && stat(path, &st) == 0 && S_ISDIR(st.st_mode) ? 100 : 0;
}

static struct tree
ordeal_text(const char *text, size_t len)
{
    return (struct tree){
        .kind = TREE_STRING, .count = (uint32_t)len, .text = text};
}

static inline struct tree
ordeal_int(int64_t n)
{
    return (struct tree){.kind = TREE_INT, .integer = n};
}

__attribute__((noinline)) static struct tree
ordeal_value(struct parse *ps, const struct value *v)
{
    struct tree t = {0}, *items;

    switch (v->type) {
    case VALUE_NULL:
        return t;
    case VALUE_BOOL:
        t.kind = TREE_BOOL;
        t.truth = v->boolean;
        return t;
    case VALUE_INT:
        return ordeal_int(v->integer);
    case VALUE_ID:
        return typed_id(ps, v->id);
    case VALUE_STRING:
        return ordeal_text(v->string.text, v->string.len);
    case VALUE_LIST:
        items = parse_alloc(ps, (v->list.count + 1) * sizeof(*items));
        for (size_t i = 0; i < v->list.count; i++)
            items[i] = ordeal_value(ps, &v->list.items[i]);
        t.kind = TREE_LIST;
        t.count = (uint32_t)v->list.count;
        t.items = items;
        return t;
    }
    return t;
}

/* Asked of every field of every event: without a call. */
static inline bool
ordeal_is_key(const char *s)
{
    return s[0] == 'k' && s[1] == 'e' && s[2] == 'y' && s[3] == '\0';
}

static inline bool
ordeal_is_value(const char *s)
{
    return s[0] == 'v' && s[1] == 'a' && s[2] == 'l' && s[3] == 'u' &&
           s[4] == 'e' && s[5] == '\0';
}

/*
 * Most events have a key, a value, or both, and nothing else: what typed_fields
 * would make of them, without the map.  False: there is more.
 */
static bool
ordeal_plain(struct parse *ps, const struct event *e, struct typed *t,
             struct record *r)
{
    const struct value *key = NULL, *value = NULL;

    for (size_t i = 0; i < e->fields.count; i++) {
        const struct field *f = &e->fields.items[i];

        if (ordeal_is_key(f->key))
            key = &f->value;
        else if (ordeal_is_value(f->key))
            value = &f->value;
        else
            return false;
    }
    /* It may be JSON text. */
    if (value != NULL && value->type == VALUE_LIST && value->list.count > 1 &&
        value->list.items[0].type == VALUE_STRING)
        return false;
    t->value = (struct tree){0};
    if (value != NULL)
        t->value = value->type == VALUE_INT ? ordeal_int(value->integer)
                                            : ordeal_value(ps, value);
    r->value = &t->value;
    if (key != NULL) {
        t->key = key->type == VALUE_INT ? ordeal_int(key->integer)
                                        : ordeal_value(ps, key);
        r->key = &t->key;
    }
    return true;
}

__attribute__((noinline)) static enum typed_status
ordeal_fields(struct parse *ps, const struct event *e, struct typed *t,
              struct record *r)
{
    struct tree fields = {.kind = TREE_MAP, .count = (uint32_t)e->fields.count};
    struct tree *items =
        parse_alloc(ps, (2 * e->fields.count + 1) * sizeof(*items));

    for (size_t i = 0; i < e->fields.count; i++) {
        const struct field *f = &e->fields.items[i];

        items[2 * i] = ordeal_text(f->key, strlen(f->key));
        items[2 * i + 1] = ordeal_value(ps, &f->value);
    }
    fields.items = items;
    enum typed_status status = typed_fields(ps, &fields, t, r);

    if (status == TYPED_RECORD && t->drops_versions &&
        tree_get(r->value, "value") != NULL)
        r->value = tree_get(r->value, "value");
    return status;
}

/* Leaves each number in the list once. */
__attribute__((noinline)) static void
ordeal_drop_repeats(struct parse *ps, struct tree *list)
{
    struct tree *kept = parse_alloc(ps, (list->count + 1ul) * sizeof(*kept));
    struct map seen = {0};
    uint32_t count = 0;

    for (uint32_t i = 0; i < list->count; i++) {
        const struct tree *item = &list->items[i];
        uint32_t known = seen.count;

        if (item->kind != TREE_INT ||
            map_intern(&seen, map_key((uint64_t)item->integer)) == known)
            kept[count++] = *item;
    }
    list->items = kept;
    list->count = count;
    map_release(&seen);
}

enum typed_status
ordeal_record(struct parse *ps, const struct event *e, struct typed *t,
              struct record *r)
{
    static const enum record_type types[] = {
        [EVENT_INVOKE] = RECORD_INVOKE,
        [EVENT_OK] = RECORD_OK,
        [EVENT_FAIL] = RECORD_FAIL,
        [EVENT_UNKNOWN] = RECORD_INFO,
    };
    enum typed_status status;

    t->drops_repeats |= t->redelivers && e->kind == EVENT_FAULT;
    if (e->kind > EVENT_UNKNOWN || e->process == HISTORY_PROCESS_NONE ||
        typed_ignores(t, e->function))
        return TYPED_SKIP;
    if (parse_is_used(ps))
        parse_begin(ps, "", 0, true);
    /* Field by field: to zero the whole first takes 6 % of a check's time. */
    r->type = types[e->kind];
    r->process = e->process;
    r->client = 0;
    r->function = record_function(e->function);
    r->function_number = e->function_number;
    r->value = r->key = r->error = r->map = r->rest = NULL;
    r->operation_id = r->version = NULL;
    r->operation = e->operation;
    r->unremembered = !t->promises.remembers;
    r->first_counts = t->promises.retries;
    r->attempt = e->attempt;
    r->attempt_only = e->kind == EVENT_FAIL;
    r->final = r->valueless = r->unsure = false;
    r->object = 0;
    r->term = e->position.term;
    r->position = e->position.known ? e->position.index : RECORD_POSITION_NONE;
    r->time_ns = e->time_ns;
    r->line = e->index;
    if (e->error != NULL) {
        t->error = ordeal_text(e->error, strlen(e->error));
        r->error = &t->error;
    }
    status =
        ordeal_plain(ps, e, t, r) ? TYPED_RECORD : ordeal_fields(ps, e, t, r);
    if (t->drops_repeats && e->kind == EVENT_OK && t->value.kind == TREE_LIST)
        ordeal_drop_repeats(ps, &t->value);
    return status;
}

/* Flat: calls are a tenth of the time of a record. */
__attribute__((flatten)) static int
ordeal_events(struct history_reader *h, struct input *in,
              struct record_file *ret, record_sink *sink, void *arg,
              struct error *err)
{
    struct parse ps;
    struct typed t = {0};
    struct event e;
    struct record r;
    int status;

    typed_meta(history_reader_meta(h), &t, ret);
    parse_init(&ps);
    parse_begin(&ps, "", 0, true);
    while ((status = history_next(h, &e, err)) > 0) {
        enum typed_status is = ordeal_record(&ps, &e, &t, &r);

        if (is == TYPED_SKIP)
            continue;
        status = is == TYPED_ERROR
                     ? input_error(in, e.index, err, "%s", ps.what)
                     : sink(arg, &r, err);
        if (status < 0)
            break;
    }
    parse_release(&ps);
    return status;
}

static struct history_reader *
ordeal_open(struct input *in, struct error *err)
{
    struct history_reader *h = NULL;
    char path[64];
    FILE *spool;

    /* Behind the first line, a title has been skipped. */
    if ((input_is_plain_file(in) && input_line_number(in) == 1) ||
        input_is_directory(in))
        return history_reader_open(input_path(in), err);
    spool = tmpfile();
    if (spool == NULL) {
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s: a temporary file",
                    input_path(in));
        return NULL;
    }
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(spool));
    if (input_copy(in, fileno(spool), err) == 0 &&
        (h = history_reader_open(path, err)) == NULL)
        error_wrap(err, "%s (unpacked)", input_path(in));
    fclose(spool);
    return h;
}

int
format_open_ours(const char *path, struct read_limit *limit,
                 const struct format_ops **ret_format,
                 struct history_reader **ret, struct error *err)
{
    struct error ignored;
    CLEANUP(input_close_p) struct input *in = input_open(path, &ignored);
    const struct format_ops *format =
        in == NULL ? NULL : format_guess(in, &ignored);
    struct history_reader *h = NULL;

    if (in != NULL)
        input_set_limit(in, limit);
    if ((format == &format_ordeal || format == &format_ordeal_jsonl) &&
        (h = ordeal_open(in, err)) == NULL)
        return -1;
    *ret_format = format;
    *ret = h;
    return 0;
}

static int
ordeal_read(struct input *in, struct record_file *ret, record_sink *sink,
            void *arg, struct error *err)
{
    struct history_reader *h = ordeal_open(in, err);
    int status = -1;

    if (h != NULL) {
        status = ordeal_events(h, in, ret, sink, arg, err);
        ret->unsealed = !history_reader_sealed(h);
        history_reader_free(h);
    }
    return status;
}

const struct format_ops format_ordeal = {
    .name = "ordeal",
    .description = "Ordeal's binary history, or a bundle",
    .sniff = ordeal_sniff,
    .read = ordeal_read,
};
