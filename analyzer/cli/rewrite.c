/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal history convert --as': reads one format and writes another. */
#include "config.h"

#include <sys/stat.h>

#include "analyzer/cli/sources.h"
#include "analyzer/formats/format.h"
#include "analyzer/formats/input.h"
#include "analyzer/history-tool.h"
#include "analyzer/judge/judge-model.h"
#include "base/cleanup.h"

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

/* What a file is about, and whether its lines are in the order of time, is
 * known at its end: so it is read twice, unless it is a pipe. */
int
history_rewrite(FILE *out, const char *path, const char *read_as,
                const char *as, const char *const *ignore, struct error *err)
{
    struct record_writer *writer =
        record_writer_new(out, as == NULL ? "jsonl" : as, err);
    CLEANUP_FREE char *from = input_resolve(path);
    const struct format_ops *format;
    struct record_file file = {.reading.ignore = ignore};
    struct error ignored;
    struct stat st;
    int result;

    if (writer == NULL)
        return -1;
    if (stat(from, &st) == 0 && (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode))) {
        format_read(from, read_as, &format, &file, history_skip_record, NULL,
                    &ignored);
        sources_settings(from, NULL, &file.run);
    }
    file.reading.by_time = file.late;
    file.reading.literal =
        file.reshaped[0] != '\0' &&
        judge_is_literal(from, &(struct analyzer_options){.from = read_as,
                                                          .ignore = ignore});
    record_writer_describe(writer, &file);
    result = format_read(from, read_as, &format, &file, history_write_record,
                         writer, err);
    if (record_writer_close(writer, result == 0 ? err : &ignored) < 0)
        result = -1;
    if (result == 0 && file.unjudged.names[0] != '\0')
        fprintf(stderr, "ordeal history: unknown fields, left out: %s\n",
                file.unjudged.names);
    return result;
}
