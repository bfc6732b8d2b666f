/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal history convert --as': reads one format and writes another. */
#include "config.h"

#include <sys/stat.h>

#include "analyzer/formats/format.h"
#include "analyzer/formats/input.h"
#include "analyzer/formats/ordeal/export.h"
#include "analyzer/history-tool.h"
#include "analyzer/imports/import.h"
#include "analyzer/judge/judge-model.h"
#include "analyzer/promises.h"
#include "analyzer/workloads.h"
#include "base/cleanup.h"
#include "base/json-get.h"
#include "harness/check/sources.h"

static int
history_write_record(void *arg, const struct record *r, struct error *err)
{
    return record_writer_add(arg, r, err);
}

static int
history_skip_record(void *arg, const struct record *r, struct error *err)
{
    return 0;
}

static bool
history_can_reread(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode));
}

/* Returns the model that checkers decide, if no other fits; else import_none.
 */
static const struct import_model *
history_guess_import(const char *path, const struct analyzer_options *o,
                     struct record_reading reading)
{
    const struct model_ops *models[MODEL_GUESSES_MAX];
    CLEANUP(guess_free_p) struct guess *guess = NULL;
    struct error ignored;

    if (guess_first(&guess, path, o, models, &ignored) > 0)
        return &import_none;
    return import_model_guess(path, o->from, reading) ?: &import_none;
}

/* What a file is about, and whether its lines are in the order of time, is
 * known at its end: so it is read twice, unless it is a pipe. */
static int
history_rewrite_records(FILE *out, const char *path, const char *as,
                        const struct analyzer_options *o, struct error *err)
{
    struct record_writer *writer =
        record_writer_new(out, as == NULL ? "jsonl" : as, err);
    CLEANUP_FREE char *from = input_resolve(path);
    const struct import_model *model = &import_none;
    CLEANUP_FREE const char **known = NULL;
    const struct format_ops *format;
    struct record_file file = {
        .reading = {.ignore = o->ignore,
                    .idempotency_key = o->idempotency_key,
                    .version_order = o->version_order}};
    struct error ignored;
    int result;

    if (writer == NULL)
        return -1;
    if (history_can_reread(from)) {
        format_read(from, o->from, &format, &file, history_skip_record, NULL,
                    &ignored);
        sources_settings(from, NULL, &file.run);
        model = history_guess_import(from, o, file.reading);
    }
    file.reading.by_time = file.late;
    file.reading.literal =
        file.reshaped[0] != '\0' && judge_is_literal(from, o);
    file.reading.beside = model->fields;
    record_writer_describe(writer, &file);
    file.reading.ignore = known = import_list_known(model, o->ignore);
    result = format_read(from, o->from, &format, &file, history_write_record,
                         writer, err);
    if (record_writer_close(writer, result == 0 ? err : &ignored) < 0)
        result = -1;
    if (result == 0 && file.unjudged.names[0] != '\0')
        fprintf(stderr, "ordeal history: unknown fields, left out: %s\n",
                file.unjudged.names);
    return result;
}

/* Says what of the bundle's verdict no export holds. */
static void
history_warn_unexported(const json_t *meta)
{
    if (json_array_size(json_object_get(meta, ANALYZER_WORKLOADS)) > 1)
        fprintf(stderr,
                "ordeal history: this is only the workload '%s'; each further "
                "one is in BUNDLE/" ANALYZER_WORKLOADS "/NAME\n",
                json_get_text(meta, "workload"));
    if (json_object_get(meta, "checker_program") != NULL)
        fputs("ordeal history: the export lacks the verdict of the run's "
              "checker program; check it with --program\n",
              stderr);
}

int
history_rewrite(FILE *out, const char *path, const char *as,
                const struct analyzer_options *o, struct error *err)
{
    CLEANUP(export_release) struct run_export export = {0};
    struct history_reader *run = NULL;
    const struct format_ops *format;
    int result;

    if (sources_spool(path, NULL, err) < 0)
        return -1;
    CLEANUP_FREE char *from = input_resolve(path);

    if (history_can_reread(from) &&
        (export_restore(&export, from, NULL, err) < 0 ||
         format_open_ours(export.file != NULL && export.edited_line == 0
                              ? export.path
                              : from,
                          NULL, &format, &run, err) < 0))
        return -1;
    if (run != NULL && promises_of(history_reader_meta(run)).run) {
        history_warn_unexported(history_reader_meta(run));
        result = export_write(run, out, as ?: "jsonl", err);
    } else {
        result = history_rewrite_records(out, path, as, o, err);
    }
    history_reader_free(run);
    return result;
}
