/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/faults/fault-log.h"

#define SCHEMA_OF struct fault_line
static const struct schema line_schema = SCHEMA(
    MEMBER_INT(time_ns), MEMBER_INT(id), MEMBER(fault),
    MEMBER_WORD(stage, fault_stage_names), MEMBER(target), MEMBER(params),
    MEMBER_POINTER(nodes, strings_schema), MEMBER(primary), MEMBER(role),
    MEMBER(shard), MEMBER(service), MEMBER(held),
    MEMBER_WORD(result, fault_result_names), MEMBER(evidence),
    MEMBER(proven_ms), MEMBER(late_us), MEMBER(last_calls),
    MEMBER(last_messages), MEMBER(cause), MEMBER(error));
#undef SCHEMA_OF

void
fault_lines_parse(struct fault_lines *lines, const char *text)
{
    struct fault_line line = {0};

    if (schema_load_text(&line_schema, text, &line) == SCHEMA_UNREADABLE)
        return;
    line.text = xasprintf("%.*s", (int)strcspn(text, "\n"), text);
    *LIST_NEW(*lines) = line;
}

void
fault_lines_release(struct fault_lines *lines)
{
    FOR_EACH (line, *lines) {
        free(line->text);
        schema_free(&line_schema, line);
    }
    list_release(&lines->list);
}

static char *
log_format(const struct fault_line *line)
{
    json_auto_t *json = schema_save(&line_schema, line);

    if (line->nodes == NULL)
        json_object_del(json, "primary");
    return json_dumps(json, JSON_COMPACT);
}

int
fault_log_append(struct fault_log *log, const struct fault_line *line,
                 struct error *err)
{
    CLEANUP_FREE char *text =
        line->text != NULL ? xstrdup(line->text) : log_format(line);
    bool written;

    if (log->file == NULL)
        return 0;
    flockfile(log->file);
    written = text != NULL && fprintf(log->file, "%s\n", text) >= 0 &&
              fflush(log->file) == 0;
    fault_lines_parse(&log->lines, text);
    funlockfile(log->file);
    return written ? 0
                   : error_set(err, ERROR_ENVIRONMENT,
                               "faults.jsonl: write failed");
}

void
fault_log_close(struct fault_log *log)
{
    if (log->file != NULL)
        fclose(TAKE(log->file));
    fault_lines_release(&log->lines);
}
