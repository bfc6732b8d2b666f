/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Damage in the middle of a history does not end the judgement: what came
 * before it stands in the table.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "analyzer/analyzer.h"
#include "analyzer/formats/formats.h"
#include "analyzer/formats/ordeal/typed.h"
#include "analyzer/table/load.h"
#include "analyzer/table/notes.h"
#include "base/json-get.h"
#include "base/own-processes.h"

#define BUNDLE_HISTORY "history.ordeal"

char *
analyzer_history_path(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISDIR(st.st_mode)
               ? xasprintf("%s/%s", path, BUNDLE_HISTORY)
               : xstrdup(path);
}

int
load_open(struct load *l, const char *path, bool run, struct error *err)
{
    CLEANUP_FREE char *history = analyzer_history_path(path);
    const char *model, *by;
    struct stat st;

    if (format_open_ours(history, l->limit, &l->format, &l->reader, err) < 0)
        return -1;
    /* It has to be ours: the reader says why it is not. */
    if (l->reader == NULL &&
        (run || stat(path, &st) < 0 || S_ISDIR(st.st_mode)) &&
        (l->reader = history_reader_open(history, err)) == NULL)
        return -1;
    if (l->reader == NULL)
        return 0;
    l->table = table_new(history_reader_meta(l->reader));
    model = json_get_string(l->table->meta, "model");
    by = model != NULL ? model
                       : json_get_string(l->table->meta, FORMAT_JUDGE_BY);
    l->sure = run || model != NULL;
    if (!run && by != NULL && strcmp(by, "allocator") != 0 &&
        !l->table->promises.run)
        table_free(TAKE(l->table));
    return 0;
}

static void
load_call(struct load *l, struct parse *ps, struct typed *typed,
          const struct event *e)
{
    struct record record;
    enum typed_status is = ordeal_record(ps, e, typed, &record);
    struct error ignored;

    if (l->format == &format_ordeal_jsonl)
        record.line = history_reader_line(l->reader);
    if (is == TYPED_ERROR ||
        (is == TYPED_RECORD && calls_add(l->calls, &record, &ignored) < 0))
        calls_free(TAKE(l->calls));
}

void
load_events(struct load *l, bool by_model)
{
    CLEANUP(parse_release) struct parse ps;
    struct table *t = l->table;
    struct record_file file = {0};
    struct error damage = {0};
    struct typed typed = {0};
    struct event event;
    int got;

    parse_init(&ps);
    parse_begin(&ps, "", 0, true);
    typed_meta(t->meta, &typed, &file);
    if (l->calls != NULL) {
        l->calls->from_empty = file.from_empty;
        l->calls->binary = l->format != &format_ordeal_jsonl;
    }
    while ((got = history_next(l->reader, &event, &damage)) == 1 &&
           (l->own_failure == NULL || event.time_ns < l->until_ns)) {
        bool tells = !l->sure && (by_model || t->attempts.count == 0);

        table_add(t, &event);
        if (tells && t->cut != NULL) {
            table_free(TAKE(l->table));
            calls_free(TAKE(l->calls));
            return;
        }
        if (l->calls != NULL)
            load_call(l, &ps, &typed, &event);
        if ((event.index + 1) % LIMIT_POLL_RECORDS == 0 &&
            (got = read_limit_check(l->limit, &damage)) < 0)
            break;
    }
    table_finish(t, got <= 0 && history_reader_sealed(l->reader),
                 history_reader_dropped_bytes(l->reader),
                 got < 0 ? damage.text : NULL);
    t->own_failure = l->own_failure != NULL;
    if (t->own_failure)
        table_cut(t, "Ordeal itself failed: %s", l->own_failure);
    history_reader_free(TAKE(l->reader));
    if (l->calls != NULL && (got < 0 || calls_finish(l->calls, &damage) < 0))
        calls_free(TAKE(l->calls));
}

bool
load_rewind(struct load *l)
{
    const struct remark *note =
        l->table == NULL || l->own_failure != NULL
            ? NULL
            : NOTES_NEXT(l->table, NULL, OWN_FAILURE_NOTE);

    if (note == NULL)
        return false;
    l->own_failure = xstrdup(fields_text(&note->fields, "text"));
    l->until_ns = MIN(fields_number(&note->fields, "since_ns"), note->time_ns);
    table_free(TAKE(l->table));
    calls_free(TAKE(l->calls));
    return true;
}

void
load_release(struct load *l)
{
    free(l->own_failure);
    history_reader_free(l->reader);
    table_free(l->table);
    calls_free(l->calls);
}
