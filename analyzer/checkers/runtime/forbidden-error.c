/* SPDX-License-Identifier: Apache-2.0 */
/*
 * forbidden_error: no attempt ends with an error that its client has declared a
 * violation. The first of each such error is a note "forbidden".
 */
#include "config.h"

#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/table/notes.h"

static void
forbidden_error_check(struct checker_run *run)
{
    const struct table *t = run->table;

    FOR_EACH_NOTE (r, t, "forbidden") {
        CLEANUP_FREE char *text =
            xasprintf("a '%s' through %s ended with the error '%s', which "
                      "its client declares a violation",
                      fields_text(&r->fields, "function"), t->names[r->node],
                      fields_text(&r->fields, "text"));

        if (checker_violation(run, "%s", text))
            witness_event(run, r->event);
        crash_add(run, r, NULL, text);
    }
}

const struct checker_ops checker_forbidden_error_ops = {
    .name = "forbidden_error",
    .description = "no attempt ends with an error that its client forbids",
    .model = CHECKER_EVERY_MODEL,
    .note = "forbidden",
    .expects = "No request ends with an error that its client forbids.",
    .kind = CHECKER_PROTOCOL,
    .claims_nothing = true,
    .anomalies = {{.id = "forbidden-error",
                   .signature = "forbidden-error",
                   .name = "forbidden error",
                   .rank = RANK_CAUSE}},
    .check = forbidden_error_check,
};
