/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records as text: our JSONL by way of an event, Jepsen's op maps directly, one
 * a line.  What an op map has no key for goes under "ordeal/..." keys, which
 * other readers pass over.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/jepsen-run.h"
#include "analyzer/formats/ordeal/typed.h"
#include "analyzer/formats/print.h"
#include "base/print.h"

enum writing { WRITING_JSONL, WRITING_EDN, WRITING_JSON };

struct record_writer {
    FILE *out;
    enum writing writing;
    uint64_t count;
    bool begun;
    struct buf line;
    struct arena arena;
    struct record_reading reading;
    struct tree beside; /* of the record that is being written */
    struct tree items[2 * OP_MAP_ARGUMENTS_MAX];
};

static struct tree
writer_text(enum tree_kind kind, const char *text)
{
    return (struct tree){
        .kind = kind, .count = (uint32_t)strlen(text), .text = text};
}

static void
writer_keep(struct record_writer *w, const char *name, struct tree value)
{
    if (w->beside.count == OP_MAP_ARGUMENTS_MAX ||
        tree_get(&w->beside, name) != NULL)
        return;
    w->items[2 * w->beside.count] = writer_text(TREE_KEYWORD, name);
    w->items[2 * w->beside.count++ + 1] = value;
}

static void
writer_keep_fields(struct record_writer *w, const struct tree *map)
{
    if (map == NULL || map->kind != TREE_MAP)
        return;
    for (const struct tree *key = map->items; key < map->items + 2 * map->count;
         key += 2)
        if (tree_is_text(key) && names_have(w->reading.beside, key->text) &&
            !names_listed(w->reading.ignore, key->text))
            writer_keep(w, key->text, key[1]);
}

/* Collects the fields that a verdict needs, and the record's value lacks. */
static void
writer_collect_beside(struct record_writer *w, const struct record *r)
{
    w->beside = (struct tree){.kind = TREE_MAP, .items = w->items};
    if (w->reading.idempotency_key != NULL && r->first_counts &&
        r->operation_id != NULL)
        writer_keep(w, w->reading.idempotency_key,
                    writer_text(TREE_STRING, r->operation_id));
    if (w->reading.version_order != NULL && r->version != NULL)
        writer_keep(w, w->reading.version_order,
                    writer_text(TREE_STRING, r->version));
    if (w->reading.beside == NULL || r->map == NULL)
        return;
    if (tree_get(r->map, "value") != r->value)
        writer_keep_fields(w, tree_get(r->map, "value"));
    writer_keep_fields(w, r->map);
}

static int
writer_flush_line(struct record_writer *w, struct error *err)
{
    if (w->line.truncated)
        return error_set(err, ERROR_CONFIG,
                         "record %llu is longer than %zu bytes as text",
                         (unsigned long long)w->count, w->line.max);
    if (w->line.len > 0 &&
        fwrite(w->line.data, 1, w->line.len, w->out) != w->line.len)
        return print_finish(w->out, err);
    buf_reset(&w->line);
    return 0;
}

struct record_writer *
record_writer_new(FILE *out, const char *format, struct error *err)
{
    static const char *const names[] = {"jsonl", "edn", "json"};
    struct record_writer *w;

    for (unsigned i = 0; i < ARRAY_LEN(names); i++) {
        if (strcmp(names[i], format) != 0)
            continue;
        w = xcalloc(1, sizeof(*w));
        w->out = out;
        w->writing = (enum writing)i;
        buf_init(&w->line, INPUT_WINDOW_MAX);
        arena_init(&w->arena);
        if (i == WRITING_JSONL)
            buf_puts(&w->line, "{\"ordeal-history\":1,\"meta\":{}}\n");
        return w;
    }
    error_set(err, ERROR_CONFIG,
              "cannot write format '%s'; there are jsonl, edn and json",
              format);
    return NULL;
}

void
record_writer_describe(struct record_writer *w, const struct record_file *file)
{
    w->reading = file->reading;
    if (w->writing != WRITING_JSONL)
        return;
    json_t *meta = json_pack(
        "{s:s*, s:o*, s:o*}", FORMAT_JUDGE_BY, file->model, "from_empty",
        file->model != NULL && file->from_empty ? json_true() : NULL,
        FORMAT_RUN_SETTINGS, run_settings_json(&file->run));
    char *text = json_dumps(meta, JSON_COMPACT);

    buf_reset(&w->line);
    buf_printf(&w->line, "{\"ordeal-history\":1,\"meta\":%s}\n", text);
    free(text);
    json_decref(meta);
}

static int
write_jsonl(struct record_writer *w, const struct record *r, struct error *err)
{
    struct event e = {0};
    json_t *json;
    char *text;

    arena_reset(&w->arena);
    if (typed_event(&w->arena, r, &w->beside, &e, err) < 0)
        return -1;
    e.index = w->count;
    json = event_to_json(&e);
    text = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    if (text == NULL)
        return error_set(err, ERROR_CONFIG,
                         "record %llu holds text that JSON does not take",
                         (unsigned long long)w->count);
    buf_puts(&w->line, text);
    buf_puts(&w->line, "\n");
    free(text);
    return 0;
}

static const char *
writer_id_key(const struct record *r)
{
    return r->unremembered ? OP_MAP_ATTEMPT_OF : OP_MAP_ID;
}

static void
edn_pair(struct buf *b, const char *key, const struct tree *t)
{
    buf_printf(b, ", :%s ", key);
    edn_print(b, t);
}

static void
write_edn(struct record_writer *w, const struct record *r)
{
    struct tree f = {.kind = TREE_KEYWORD,
                     .count = (uint32_t)strlen(r->function)};
    struct buf *b = &w->line;
    char id[ID128_TEXT_SIZE];
    const char *op = record_id(r, id);

    f.text = r->function;
    buf_printf(b, ":type :%s, :process %lld", record_type_names[r->type],
               (long long)r->process);
    edn_pair(b, "f", &f);
    if (r->key != NULL)
        edn_pair(b, "key", r->key);
    edn_pair(b, "value", r->value);
    for (uint32_t i = 0; i < 2 * w->beside.count; i++) {
        buf_puts(b, i % 2 == 0 ? ", " : " ");
        edn_print(b, &w->items[i]);
    }
    if (r->error != NULL)
        edn_pair(b, "error", r->error);
    if (op != NULL) {
        buf_printf(b, ", :%s ", writer_id_key(r));
        json_print_text(b, op, strlen(op));
    }
    if (r->attempt != 0)
        buf_printf(b, ", :" OP_MAP_ATTEMPT " %u", r->attempt);
    if (r->final)
        buf_puts(b, ", :final? true");
    if (r->attempt_only)
        buf_puts(b, ", :" OP_MAP_ATTEMPT_ONLY " true");
    if (r->position != RECORD_POSITION_NONE)
        buf_printf(b, ", :" OP_MAP_POSITION " [%llu %llu]",
                   (unsigned long long)r->term,
                   (unsigned long long)r->position);
}

static bool
json_pair(struct buf *b, const char *key, const struct tree *t)
{
    buf_puts(b, ",");
    json_print_text(b, key, strlen(key));
    buf_puts(b, ":");
    return json_print(b, t);
}

static bool
json_pairs(struct buf *b, const struct tree *map)
{
    for (uint32_t i = 0; i < 2 * map->count; i += 2)
        if (!json_pair(b, map->items[i].text, &map->items[i + 1]))
            return false;
    return true;
}

static int
write_json(struct record_writer *w, const struct record *r, struct error *err)
{
    struct buf *b = &w->line;
    char id[ID128_TEXT_SIZE];
    const char *op = record_id(r, id);

    buf_printf(b, "\"type\":\"%s\",\"process\":%lld,\"f\":",
               record_type_names[r->type], (long long)r->process);
    json_print_text(b, r->function, strlen(r->function));
    if ((r->key != NULL && !json_pair(b, "key", r->key)) ||
        !json_pair(b, "value", r->value) || !json_pairs(b, &w->beside) ||
        (r->error != NULL && !json_pair(b, "error", r->error)))
        return error_set(
            err, ERROR_CONFIG,
            "record %llu has a value that JSON does not have (a map with keys "
            "that are not text, or NaN); write edn instead",
            (unsigned long long)w->count);
    if (op != NULL) {
        buf_printf(b, ",\"%s\":", writer_id_key(r));
        json_print_text(b, op, strlen(op));
    }
    if (r->attempt != 0)
        buf_printf(b, ",\"" OP_MAP_ATTEMPT "\":%u", r->attempt);
    if (r->final)
        buf_puts(b, ",\"final?\":true");
    if (r->attempt_only)
        buf_puts(b, ",\"" OP_MAP_ATTEMPT_ONLY "\":true");
    if (r->position != RECORD_POSITION_NONE)
        buf_printf(b, ",\"" OP_MAP_POSITION "\":[%llu,%llu]",
                   (unsigned long long)r->term,
                   (unsigned long long)r->position);
    return 0;
}

static void
write_nemesis(struct record_writer *w, const char *function)
{
    struct tree f = {.kind = TREE_KEYWORD, .count = (uint32_t)strlen(function)};

    f.text = function;
    if (w->writing == WRITING_EDN) {
        buf_puts(&w->line, ":type :info, :process :nemesis");
        edn_pair(&w->line, "f", &f);
        edn_pair(&w->line, "value", &(struct tree){0});
    } else {
        buf_puts(&w->line, "\"type\":\"info\",\"process\":\"nemesis\"");
        json_pair(&w->line, "f", &f);
        json_pair(&w->line, "value", &(struct tree){0});
    }
}

int
record_writer_add_extra(struct record_writer *w, const struct record *r,
                        const struct record_extra *extra, struct error *err)
{
    int64_t time_ns = r != NULL ? r->time_ns : extra->time_ns;
    bool edn = w->writing == WRITING_EDN, counts = r != NULL || time_ns >= 0;
    struct buf *b = &w->line;

    buf_puts(b, edn ? "{" : w->begun ? ",\n{" : "[{");
    w->begun = true;
    if (counts)
        buf_printf(b, edn ? ":index %llu, " : "\"index\":%llu,",
                   (unsigned long long)w->count);
    if (time_ns >= 0)
        buf_printf(b, edn ? ":time %lld, " : "\"time\":%lld,",
                   (long long)time_ns);
    if (r == NULL)
        write_nemesis(w, extra->function);
    else if (edn)
        write_edn(w, r);
    else if (write_json(w, r, err) < 0)
        return -1;
    if (extra->name != NULL) {
        buf_printf(b, edn ? ", :%s " : ",\"%s\":", extra->name);
        json_print_text(b, extra->text, strlen(extra->text));
    }
    buf_puts(b, edn ? "}\n" : "}");
    if (writer_flush_line(w, err) < 0)
        return -1;
    w->count += counts;
    return 0;
}

int
record_writer_add(struct record_writer *w, const struct record *r,
                  struct error *err)
{
    writer_collect_beside(w, r);
    if (w->writing != WRITING_JSONL)
        return record_writer_add_extra(w, r, &(struct record_extra){0}, err);
    if (write_jsonl(w, r, err) < 0 || writer_flush_line(w, err) < 0)
        return -1;
    w->count++;
    return 0;
}

int
record_writer_close(struct record_writer *w, struct error *err)
{
    int status;

    if (w->writing == WRITING_JSONL)
        buf_printf(&w->line, "{\"ordeal-history-seal\":{\"events\":%llu}}\n",
                   (unsigned long long)w->count);
    else if (w->writing == WRITING_JSON)
        buf_puts(&w->line, w->begun ? "]\n" : "[]\n");
    status = writer_flush_line(w, err);
    if (status == 0)
        status = print_finish(w->out, err);
    buf_release(&w->line);
    arena_release(&w->arena);
    free(w);
    return status;
}
