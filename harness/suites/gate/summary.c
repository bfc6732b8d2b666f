/* SPDX-License-Identifier: Apache-2.0 */
/* summary.md. */
#include "config.h"

#include <inttypes.h>

#include "artifacts/held.h"
#include "artifacts/never-ran.h"
#include "artifacts/page/page.h"
#include "artifacts/suspects.h"
#include "base/paths.h"
#include "base/text/quote.h"
#include "harness/suites/gate/findings.h"
#include "harness/suites/gate/promises.h"
#include "harness/suites/gate/reports.h"

static const char *const summary_evidence[] = {
    "operations", "unknown_attempts", "ambiguities_resolved", "leader_changes",
    "faults_confirmed"};

void
table_cell(struct buf *out, const char *text)
{
    buf_puts(out, " ");
    text_markdown(out, text);
    buf_puts(out, " |");
}

void
table_numbers(struct buf *out, const struct row_numbers *numbers)
{
    for (size_t i = 0; i < numbers->count; i++)
        buf_printf(out, "%s row %lld", i == 0 ? "" : ",",
                   (long long)*numbers->items[i]);
}

char *
gate_report_url(const char *dir, const char *to)
{
    CLEANUP_FREE char *page = xasprintf("%s/" PAGE_FILE, to ?: "");
    CLEANUP_FREE char *path = to == NULL ? NULL : path_between(dir, page);
    struct buf url = {.max = GATE_REPORT_BYTES_MAX};

    if (path == NULL)
        return NULL;
    text_url(&url, path, "/");
    return buf_take(&url);
}

static void
summary_row(struct buf *out, const struct gate_row *row, const char *dir)
{
    const struct gate_attempt *attempt = gate_row_attempt(row);
    CLEANUP_FREE char *url = gate_report_url(dir, attempt->bundle);

    buf_printf(out, "| %" PRId64 " |", row->number);
    table_cell(out, gate_row_word(row));
    table_cell(out, row->scenario);
    table_cell(out, row->bug ?: "");
    buf_printf(out, " %" PRId64 " s%s |", row->window_ns / NS_PER_S,
               row->shortened ? ", shortened" : "");
    for (size_t i = 0; i < ARRAY_LEN(summary_evidence); i++) {
        int64_t value = gate_attempt_evidence(attempt, summary_evidence[i]);

        if (value < 0)
            buf_puts(out, " - |");
        else
            buf_printf(out, " %" PRId64 " |", value);
    }
    table_cell(out, gate_row_reason(row));
    if (url != NULL)
        buf_printf(out, " [report](%s) |", url);
    else
        table_cell(out, attempt->bundle ?: "");
    buf_puts(out, "\n");
}

static void
summary_failures(struct buf *out, const struct gate_state *state)
{

    buf_puts(out, "\n## Failures\n\n| failure | expected | observed | why "
                  "|\n|---|---|---|---|\n");
    FOR_EACH (row, state->rows) {
        const struct gate_failure failure =
            gate_attempt_failure(gate_row_attempt(row));

        if (failure.name == NULL)
            continue;
        buf_puts(out, "|");
        table_cell(out, failure.name);
        table_cell(out, failure.expected);
        table_cell(out, failure.observed);
        table_cell(out, failure.reason);
        buf_puts(out, "\n");
    }
}

static void
summary_unmet(struct buf *out, const struct gate_state *state)
{
    CLEANUP(strings_release) struct strings unmet = findings_unmet(state);

    for (size_t i = 0; i < unmet.count; i++) {
        buf_puts(out, i == 0 ? "\n## Sometimes assertions that no run met\n\n- "
                             : "- ");
        text_markdown(out, unmet.items[i]);
        buf_puts(out, "\n");
    }
}

static void
summary_hunt(struct buf *out, const struct gate_hunt *hunt)
{
    if (hunt == NULL)
        return;
    buf_puts(out, "\n## Hunt\n\n");
    text_markdown(out, hunt->text ?: "");
    buf_puts(out, "\n\n");
    text_markdown(out, hunt->directory ?: "");
    buf_puts(out, "\n");
}

static void
gate_summary_commit(struct buf *out, const struct gate_commit *commit)
{
    buf_puts(out, "\nCommit ");
    text_markdown(out, commit->id ?: "unknown");
    if (commit->subject != NULL) {
        buf_puts(out, " ");
        text_markdown(out, commit->subject);
    }
    buf_puts(out, commit->dirty ? " **(with uncommitted changes)**\n" : "\n");
}

void
gate_summary(struct buf *out, const struct gate_state *state, const char *dir)
{
    CLEANUP(buf_release) struct buf untested = {.max = GATE_REPORT_BYTES_MAX};
    json_auto_t *saved = gate_state_to_json(state);

    never_ran_put(&untested, saved);
    buf_printf(out, "# %s: gate %s", gate_outcome_name(state->outcome),
               state->plan.suite);
    text_markdown(out, buf_text(&untested));
    buf_puts(out, "\n\n");
    buf_puts(out, "Ordeal ");
    text_markdown(out, state->ordeal);
    buf_printf(out, ", seed %s, from %s to %s.%s\n", gate_state_seed(state),
               state->started_at, state->ended_at,
               state->plan.scope.release ? "" : " Counts for no release.");
    gate_summary_commit(out, &state->plan.commit);
    if (state->plan.only != NULL) {
        buf_puts(out, "\nOnly the rows that match: ");
        text_markdown(out, state->plan.only);
        buf_puts(out, "\n");
    }
    never_ran_put_parts(out, saved, "\n- ", text_markdown);
    tracked_markdown(out, &state->tracked);
    outage_table_markdown(out, &state->outages);
    if (state->promises.count > 0 || state->findings.count > 0 ||
        state->outages.count > 0) {
        promises_markdown(out, state);
        findings_markdown(out, state);
        summary_hunt(out, state->hunt);
        buf_puts(out, "\n## Rows\n");
    }
    buf_puts(out, "\n| # | status | run | bug | window |");
    for (size_t k = 0; k < ARRAY_LEN(summary_evidence); k++)
        buf_printf(out, " %s |", summary_evidence[k]);
    buf_puts(out, " why | bundle |\n|---|---|---|---|---|---|---|---|---|---|"
                  "---|---|\n");
    FOR_EACH (item, state->rows) {
        summary_row(out, item, dir);
    }
    held_markdown(out, json_object_get(saved, "properties"));
    suspects_markdown(out, state->suspects);
    summary_unmet(out, state);
    if (state->promises.count > 0)
        return;
    summary_failures(out, state);
    buf_puts(out, "\n## Claims\n\n| state | claim | what is not proven | "
                  "residual risk | owner | first proof that would close it "
                  "|\n|---|---|---|---|---|---|\n");
    FOR_EACH (item, state->claims) {
        buf_puts(out, "|");
        table_cell(out, claim_state_names[item->state]);
        table_cell(out, item->claim);
        table_cell(out, item->missing);
        table_cell(out, item->residual);
        table_cell(out, item->owner);
        table_cell(out, item->closes);
        buf_puts(out, "\n");
    }
}
