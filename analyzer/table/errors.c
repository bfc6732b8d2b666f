/* SPDX-License-Identifier: Apache-2.0 */
/* The most frequent errors of attempts, which explain why nothing succeeded. */
#include "config.h"

#include <fnmatch.h>

#include "analyzer/table/errors.h"
#include "analyzer/verdict.h"
#include "base/grpc-status.h"
#include "base/json-get.h"

#define ERRORS_LISTED_MAX 5
#define ERRORS_COUNTED_MAX 64

/* Returns [{"error", "count"}] of the attempts that ended in the span. */
static json_t *
errors_between(const struct table *t, int64_t from_ns, int64_t to_ns,
               unsigned most)
{
    const struct attempts *a = &t->attempts;
    CLEANUP_FREE uint32_t *counts = xcalloc(t->name_count, sizeof(*counts));
    json_t *ret = json_array();

    for (uint32_t i = 0; i < a->count; i++)
        if (a->outcome[i] != OUTCOME_OK && a->error[i] != 0 &&
            table_time(t, a->complete[i]) >= from_ns &&
            table_time(t, a->complete[i]) <= to_ns)
            counts[a->error[i]]++;
    for (unsigned listed = 0; listed < most; listed++) {
        uint32_t top = 0;

        for (uint32_t i = 1; i < t->name_count; i++)
            top = counts[i] > counts[top] ? i : top;
        if (top == 0)
            break;
        json_array_append_new(ret,
                              json_pack("{s:s, s:I}", "error", t->names[top],
                                        "count", (json_int_t)counts[top]));
        counts[top] = 0;
    }
    return ret;
}

void
errors_describe(const struct table *t, const struct remark *note,
                struct buf *out)
{
    json_auto_t *errors = errors_between(t, remark_began_ns(note),
                                         note->time_ns, ERRORS_LISTED_MAX);
    const json_t *item;
    size_t i;

    json_array_foreach (errors, i, item) {
        buf_printf(out, "%s%s (%lld)",
                   i == 0 ? "; most frequent errors: " : ", ",
                   json_get_text(item, "error"),
                   (long long)json_get_int(item, "count"));
    }
}

bool
errors_blame_client(const struct table *t, const struct remark *note)
{
    json_auto_t *errors = errors_between(t, remark_began_ns(note),
                                         note->time_ns, ERRORS_LISTED_MAX);
    const json_t *item;
    size_t i;

    json_array_foreach (errors, i, item) {
        if (json_get_is(item, "error", "client_nonsense") ||
            json_get_is(item, "error", "client_ended") ||
            json_get_is(item, "error", "client_not_started"))
            return true;
    }
    return false;
}

bool
errors_is_refusal(const struct table *t, uint32_t attempt)
{
    static const char unserved[] =
        "@(http_@([35]|401|408|421|425|429)*|client_*|timeout|refused|reset|no_"
        "connection|in_progress)";
    const char *error =
        grpc_error_as_http(t->names[t->attempts.error[attempt]]);

    return (t->attempts.outcome[attempt] == OUTCOME_FAIL ||
            fnmatch("http_4*", error, 0) == 0) &&
           fnmatch(unserved, error, FNM_EXTMATCH) != 0;
}

void
evidence_errors(const struct table *t, json_t *evidence)
{
    const struct remark *note = table_last_note(t, "unread");
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};
    json_auto_t *all =
        errors_between(t, INT64_MIN, INT64_MAX, ERRORS_COUNTED_MAX);
    json_t *top = json_array(), *counts = json_object(), *item;
    size_t i;

    json_array_foreach (all, i, item) {
        if (i < ERRORS_LISTED_MAX)
            json_array_append(top, item);
        json_object_set(counts, json_get_text(item, "error"),
                        json_object_get(item, "count"));
    }
    json_object_set_new(evidence, "errors", top);
    json_object_set_new(evidence, "error_counts", counts);
    if (note == NULL)
        return;
    buf_puts(&text, fields_text(&note->fields, "text"));
    errors_describe(t, note, &text);
    json_object_set_new(evidence, "final_reads_failed",
                        json_string(buf_text(&text)));
}
