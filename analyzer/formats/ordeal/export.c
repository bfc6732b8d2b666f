/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <sys/param.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/ordeal/export.h"
#include "analyzer/formats/ordeal/typed.h"
#include "analyzer/formats/values.h"
#include "base/array.h"
#include "base/json-get.h"
#include "base/print.h"
#include "base/program/downstream.h"

#define EXPORT_FIELD "ordeal/event"

/* Checkers of operations read these. The other notes are about the nodes. */
#define EXPORT_NOTES                                                           \
    "phase control converged ready audit unresolvable forbidden "              \
    "workload_broken host dial_failed unsupported doubt own_failure"

/* ---- writing ---- */

struct exporter {
    FILE *out;
    struct record_writer *maps; /* NULL: JSONL */
};

/* Takes 'line'. 'r' is NULL unless other tools have a use for the event. */
static int
export_put(const struct exporter *x, json_t *line, const struct record *r,
           struct record_extra extra, struct error *err)
{
    CLEANUP_FREE char *text = json_dumps(line, JSON_COMPACT);

    json_decref(line);
    if (text == NULL)
        return error_set(err, ERROR_CONFIG,
                         "an event holds text that JSON does not take");
    if (x->maps == NULL)
        return fprintf(x->out, "%s\n", text) < 0 ? print_finish(x->out, err)
                                                 : 0;
    extra.name = EXPORT_FIELD;
    extra.text = text;
    return record_writer_add_extra(x->maps, r, &extra, err);
}

/* In JSONL, an attempt that is an execution of its own says so. */
static json_t *
export_line(const struct exporter *x, const struct event *e,
            const struct record *r)
{
    json_t *line = event_to_json(e);
    json_t *id = json_object_get(line, "op");

    if (x->maps != NULL || r == NULL || !r->unremembered || id == NULL ||
        e->fields.count == FIELDS_MAX)
        return line;
    if (e->fields.count == 0)
        json_object_set_new(line, "fields", json_object());
    json_object_set(json_object_get(line, "fields"), "attempt-of", id);
    return line;
}

static int
export_put_events(const struct exporter *x, struct history_reader *run,
                  struct error *err)
{
    CLEANUP(parse_release) struct parse ps;
    /* Calls are notes, and so are the causes of their redeliveries. */
    bool has_calls = downstream_promises_of(history_reader_meta(run)).declared;
    struct typed typed = {0};
    unsigned long long count = 0;
    int64_t end_ns = 0;
    struct event e;
    int status;

    parse_init(&ps);
    typed_meta(history_reader_meta(run), &typed, &(struct record_file){0});
    while ((status = history_next(run, &e, err)) > 0) {
        struct record_extra extra = {
            .function = e.kind == EVENT_FAULT ? e.function : "note",
            .time_ns = MAX(e.time_ns, 0)};
        struct record r;
        enum typed_status is = ordeal_record(&ps, &e, &typed, &r);
        const struct record *record = is == TYPED_RECORD ? &r : NULL;

        if (is == TYPED_ERROR && x->maps != NULL)
            return error_set(err, ERROR_CONFIG,
                             "event %llu is not an op map: %s; use --as jsonl",
                             (unsigned long long)e.index, ps.what);
        if (e.kind == EVENT_NOTE && !has_calls &&
            !names_have(EXPORT_NOTES, e.function))
            continue;
        e.index = count++;
        end_ns = extra.time_ns;
        if (export_put(x, export_line(x, &e, record), record, extra, err) < 0)
            return -1;
    }
    if (status < 0 || !history_reader_sealed(run))
        return status;
    return export_put(
        x,
        json_pack("{s:{s:I}}", "ordeal-history-seal", "events",
                  (json_int_t)count),
        NULL, (struct record_extra){.function = "end", .time_ns = end_ns}, err);
}

int
export_write(struct history_reader *run, FILE *out, const char *format,
             struct error *err)
{
    struct exporter x = {.out = out};
    struct error ignored;
    json_t *meta;
    int status;

    if (strcmp(format, "jsonl") != 0 &&
        (x.maps = record_writer_new(out, format, err)) == NULL)
        return -1;
    meta = json_deep_copy(history_reader_meta(run));
    json_object_set_new(meta, PROMISES_EXPORTED, json_true());
    status = export_put(
        &x, json_pack("{s:i, s:o}", "ordeal-history", 1, "meta", meta), NULL,
        (struct record_extra){.function = "run", .time_ns = -1}, err);
    if (status == 0)
        status = export_put_events(&x, run, err);
    if (x.maps != NULL &&
        record_writer_close(x.maps, status == 0 ? err : &ignored) < 0)
        return -1;
    return status == 0 ? print_finish(out, err) : -1;
}

/* ---- restoring ---- */

/* The clients' op maps, to be compared with the restored events. */
struct shown {
    struct shown_map {
        uint64_t hash, line;
    } * items;
    size_t count, cap, matched;
};

static uint64_t
export_hash(const struct record *r)
{
    const int64_t numbers[] = {r->type, r->process, r->time_ns, r->final,
                               (int64_t)r->position};
    const struct tree *trees[] = {r->value, r->key, r->error};
    char text[ID128_TEXT_SIZE];
    const char *id = record_id(r, text) ?: "";
    uint64_t hash = bytes_hash(numbers, sizeof(numbers), 0);

    hash = bytes_hash(r->function, strlen(r->function), hash);
    hash = bytes_hash(id, strlen(id), hash);
    for (size_t i = 0; i < ARRAY_LEN(trees); i++)
        hash = tree_hash(trees[i] ?: &(struct tree){0}, hash);
    return hash;
}

/* Takes the type and the value as they are written, not as they are meant. */
static void
export_add_shown(struct shown *shown, const struct tree *map,
                 struct op_map_scratch *scratch)
{
    const struct tree *type = tree_get(map, "type");
    struct record r;
    enum op_map_status is = op_map_record(map, scratch, &r);
    bool whole = is == OP_MAP_RECORD && type != NULL && tree_is_text(type) &&
                 record_type_parse(type->text, &r.type);

    if (is == OP_MAP_SKIP)
        return;
    r.value = tree_get(map, "value");
    ARRAY_GROW(shown->items, shown->count, shown->cap, 1024);
    shown->items[shown->count++] =
        (struct shown_map){whole ? export_hash(&r) : 0, scratch->line};
}

static int
export_match(void *arg, const struct record *r, struct error *err)
{
    struct shown *shown = arg;

    if (shown->matched == shown->count ||
        shown->items[shown->matched].hash != export_hash(r))
        return error_set(err, ERROR_CONFIG, "edited");
    shown->matched++;
    return 0;
}

/* Opens the temporary file if the first op map has the meta of a run. */
static int
export_begin(struct run_export *x, const struct tree *line, struct error *err)
{
    json_auto_t *json = line == NULL ? NULL : json_loads(line->text, 0, NULL);
    const json_t *meta = json_object_get(json, "meta");

    if (meta == NULL)
        return 0;
    if ((x->file = tmpfile()) == NULL)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "a temporary file");
    snprintf(x->path, sizeof(x->path), "/proc/self/fd/%d", fileno(x->file));
    x->model = xstrdup(json_get_string_or(meta, "model", "allocator"));
    return 0;
}

static int
export_copy_lines(struct run_export *x, struct parse_stream *s,
                  struct shown *shown, struct error *err)
{
    struct record_file file = {.reading.literal = true};
    CLEANUP(op_map_scratch_release)
    struct op_map_scratch scratch = {.file = &file};
    unsigned long long count = 0;
    struct tree map;
    int status;

    while ((status = parse_stream_next(s, &map, err)) > 0) {
        const struct tree *line = tree_get(&map, EXPORT_FIELD);

        line = line != NULL && line->kind == TREE_STRING ? line : NULL;
        if (x->file == NULL && export_begin(x, line, err) < 0)
            return -1;
        if (x->file == NULL)
            return 0;
        scratch.line = s->line;
        export_add_shown(shown, &map, &scratch);
        /* Whole operations may have been filtered out. */
        if (line != NULL && tree_is(tree_get(&map, "process"), "nemesis") &&
            tree_is(tree_get(&map, "f"), "end"))
            fprintf(x->file, "{\"ordeal-history-seal\":{\"events\":%llu}}\n",
                    count - 1);
        else if (line != NULL)
            fprintf(x->file, "%s\n", line->text);
        count += line != NULL;
    }
    if (x->file == NULL)
        return 0; /* its own reader says what is wrong with it */
    return status < 0 ? status : print_finish(x->file, err);
}

int
export_restore(struct run_export *x, const char *path, struct read_limit *limit,
               struct error *err)
{
    struct error ignored;
    CLEANUP(input_close_p) struct input *in = input_open(path, &ignored);
    const struct format_ops *format =
        in == NULL ? NULL : format_guess(in, &ignored);
    bool edn = format == &format_jepsen_edn || format == &format_porcupine_kv;
    struct record_file file = {.reading.limit = limit};
    struct shown shown = {0};
    struct parse_stream s;
    int status;

    if (!edn && format != &format_jepsen_json && format != &format_printed)
        return 0;
    input_set_limit(in, limit);
    parse_stream_init(&s, in,
                      edn                         ? SYNTAX_EDN
                      : format == &format_printed ? SYNTAX_PRINTED
                                                  : SYNTAX_JSON);
    status = export_copy_lines(x, &s, &shown, err);
    if (status == 0 && x->file != NULL &&
        (format_read(x->path, format_ordeal_jsonl.name, &format, &file,
                     export_match, &shown, &ignored) < 0 ||
         shown.matched < shown.count))
        x->edited_line = shown.matched < shown.count
                             ? shown.items[shown.matched].line
                             : s.line;
    parse_stream_release(&s);
    free(shown.items);
    if (limit != NULL && limit->reached != NULL)
        return error_set(err, ERROR_CONFIG, "%s: %s", path, limit->reached);
    return status;
}

void
export_release(struct run_export *x)
{
    if (x->file != NULL)
        fclose(x->file);
    free(x->model);
}
