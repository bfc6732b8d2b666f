/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From a file to a table.  Damage in the middle of a history does not end the
 * judgement: what came before it stands.
 */
#include "config.h"

#include <string.h>
#include <sys/stat.h>

#include "analyzer/analyzer.h"
#include "analyzer/formats/format.h"
#include "analyzer/promises.h"
#include "analyzer/table/table.h"

#define BUNDLE_HISTORY "history.ordeal"

static void
reader_free_p(struct history_reader **p)
{
    history_reader_free(*p);
}

char *
analyzer_history_path(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISDIR(st.st_mode)
               ? xasprintf("%s/%s", path, BUNDLE_HISTORY)
               : xstrdup(path);
}

/* All events; false: the history was not 'sure' to be one for the table, which
 * refused an event before the first invocation or, 'whole', any. */
static bool
load_events(struct history_reader *reader, struct table *t, bool sure,
            bool whole)
{
    struct error damage = {0};
    struct event event;
    int got;

    while ((got = history_next(reader, &event, &damage)) == 1) {
        bool tells = !sure && (whole || t->attempts.count == 0);

        table_add(t, &event);
        if (tells && t->cut != NULL)
            return false;
    }
    table_finish(t, history_reader_sealed(reader),
                 history_reader_dropped_bytes(reader),
                 got < 0 ? damage.text : NULL);
    return true;
}

int
analyzer_load(const char *path, bool run, bool by_model, struct table **ret,
              struct error *err)
{
    CLEANUP(reader_free_p) struct history_reader *reader = NULL;
    CLEANUP_FREE char *history = analyzer_history_path(path);
    CLEANUP(table_free_p) struct table *t = NULL;
    const char *model, *by;
    struct stat st;

    if (format_open_ours(history, &reader, err) < 0)
        return -1;
    /* It has to be ours: the reader says why it is not. */
    if (reader == NULL && (run || stat(path, &st) < 0 || S_ISDIR(st.st_mode)) &&
        (reader = history_reader_open(history, err)) == NULL)
        return -1;
    if (reader != NULL) {
        t = table_new(history_reader_meta(reader));
        model = json_string_value(json_object_get(t->meta, "model"));
        by = model != NULL
                 ? model
                 : json_string_value(json_object_get(t->meta, FORMAT_JUDGE_BY));
        if ((!run && by != NULL && strcmp(by, "allocator") != 0 &&
             !t->promises.run) ||
            !load_events(reader, t, run || model != NULL, by_model))
            table_free(TAKE(t));
    }
    *ret = TAKE(t);
    return 0;
}
