/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "artifacts/held.h"
#include "artifacts/never-ran.h"
#include "artifacts/page/page.h"
#include "artifacts/status.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/text/terminal.h"
#include "harness/suites/gate/findings.h"
#include "harness/suites/gate/promises.h"
#include "harness/suites/gate/reports.h"

/* What is left of the screen below the rows: counts, claims, notes, the report,
 * the verdict, the prompt. */
#define SCREEN_LINES_BELOW 9u
#define SCREEN_LEFT_OUT_MAX 5u
#define SCREEN_LINE_MAX 4096u

struct screen {
    struct buf *out;
    unsigned width, lines; /* lines: of rows, so far */
};

static void PRINTF_LIKE(2, 3)
    screen_line(struct screen *v, const char *fmt, ...)
{
    CLEANUP_FREE char *line = NULL;
    va_list ap;

    va_start(ap, fmt);
    if (vasprintf(&line, fmt, ap) < 0)
        line = xstrdup(fmt);
    va_end(ap);
    buf_printf(v->out, "%.*s\n", (int)strcspn(line, "\n"), line);
    v->lines++;
}

/* ---- rows ---- */

/* Missing and blocked ones make the gate insufficient, and come after those
 * that ran and were so. Rank 0 does not fail the gate. */
static int
screen_rank(const struct gate_row *row)
{
    enum run_status status = row->outcome.status;

    if (row->state != ROW_DONE)
        return row->skipped == SKIP_LEFT_OUT ? 0 : 1;
    /* A blind client may explain the violations of other rows. */
    if (status != STATUS_PASSED && row->canary != NULL)
        return 2 + STATUS_COUNT;
    return status == STATUS_PASSED ? 0 : 2 + (int)status;
}

static int
screen_compare(const void *a, const void *b)
{
    const struct gate_row *x = *(struct gate_row *const *)a;
    const struct gate_row *y = *(struct gate_row *const *)b;
    int worse = screen_rank(y) - screen_rank(x);

    return worse != 0 ? worse : (int)(x->number - y->number);
}

static void
screen_row(struct screen *v, const struct gate_row *row)
{
    const char *bug = row->bug ?: "";
    /* A canary's reason says what to do. */
    bool whole = row->canary != NULL || v->width < 40;
    CLEANUP_FREE char *reason =
        terminal_cut(gate_row_reason(row), whole ? 0 : v->width - 13);
    const char *bundle = gate_row_attempt(row)->bundle ?: "";

    screen_line(v, "%-12s %s%s%s", gate_row_word(row), row->scenario,
                bug[0] == '\0' ? "" : ", bug ", bug);
    if (screen_rank(row) == 0)
        return;
    if (reason[0] != '\0')
        screen_line(v, "             %s", reason);
    if (bundle[0] != '\0')
        screen_line(v, "             %s/" PAGE_FILE, bundle);
}

/* The worst that there is room for; those that passed only if all fit. */
static void
screen_rows(struct screen *v, const struct gate_state *state, bool passed_too)
{
    size_t count = state->rows.count, shown = 0, bad = 0;
    CLEANUP_FREE struct gate_row **sorted = xcalloc(count + 1, sizeof(*sorted));
    unsigned room = GATE_SCREEN_LINES - SCREEN_LINES_BELOW;

    for (size_t i = 0; i < count; i++) {
        sorted[i] = state->rows.items[i];
        bad += screen_rank(sorted[i]) > 0;
    }
    qsort(sorted, count, sizeof(*sorted), screen_compare);
    while (shown < bad && v->lines + 3 <= room)
        screen_row(v, sorted[shown++]);
    if (shown < bad)
        screen_line(v, "and %zu more that did not pass", bad - shown);
    else if (passed_too && v->lines + count - shown <= room)
        while (shown < count)
            screen_row(v, sorted[shown++]);
}

static void
screen_counts(struct screen *v, const char *name, const struct counts *counts,
              const char *where)
{
    CLEANUP(buf_release) struct buf line = {.max = SCREEN_LINE_MAX};

    FOR_EACH (count, *counts)
        buf_printf(&line, "%s%" PRId64 " %s", line.len > 0 ? ", " : "",
                   count->value, count->name);
    if (line.len > 0)
        screen_line(v, "%-8s %s%s", name, buf_text(&line), where);
}

/* ---- claims, and what a failure came to ---- */

static void
screen_claims(struct screen *v, const struct gate_state *state)
{

    FOR_EACH (claim, state->claims) {
        screen_line(v, "%-12s %s: %s", claim_state_names[claim->state],
                    claim->id, claim->claim);
        if (claim->missing[0] != '\0')
            screen_line(v, "             not proven: %s", claim->missing);
        if (claim->state != CLAIM_PROVEN)
            screen_line(v,
                        "             owner: %s; first proof that would close "
                        "it: %s",
                        claim->owner, claim->closes);
        screen_line(v, "             residual risk: %s", claim->residual);
    }
}

/* Rows that make a failure happen: what it was to come to, and came to. */
static void
screen_failures(struct screen *v, const struct gate_state *state)
{
    bool begun = false;

    FOR_EACH (row, state->rows) {
        const struct gate_failure failure =
            gate_attempt_failure(gate_row_attempt(row));
        const char *observed = failure.observed;

        if (failure.name == NULL)
            continue;
        if (!begun)
            screen_line(v, "%-32s %-21s %s", "FAILURE", "EXPECTED", "OBSERVED");
        begun = true;
        screen_line(v, "%-32s %-21s %s", failure.name, failure.expected,
                    observed[0] == '\0' ? "fits no outcome" : observed);
    }
}

/* Names the rows that the budget left out, as far as one line goes. */
static void
screen_left_out(struct screen *v, const struct gate_state *state)
{
    CLEANUP(buf_release) struct buf names = {.max = SCREEN_LINE_MAX};
    size_t count = 0;

    FOR_EACH (row, state->rows) {
        if (row->skipped == SKIP_LEFT_OUT && count++ < SCREEN_LEFT_OUT_MAX)
            buf_printf(&names, "%s%s", names.len == 0 ? "" : ", ",
                       row->scenario);
    }
    if (count > SCREEN_LEFT_OUT_MAX)
        buf_printf(&names, " and %zu more (see the report)",
                   count - SCREEN_LEFT_OUT_MAX);
    if (count > 0)
        screen_line(v, "budget   left out %s", buf_text(&names));
}

static void
screen_unmet(struct screen *v, const struct gate_state *state)
{
    CLEANUP(strings_release) struct strings unmet = findings_unmet(state);

    if (unmet.count > 0)
        screen_line(
            v,
            "unmet    %zu sometimes assertions (see the report), such as '%s'",
            unmet.count, unmet.items[0]);
}

void
gate_screen(struct buf *out, const struct gate_state *state, const char *dir,
            unsigned width, bool claims)
{
    json_auto_t *saved = gate_state_to_json(state);
    const struct gate_hunt *hunt = state->hunt;
    struct screen v = {.out = out, .width = width};
    CLEANUP(counts_release) struct counts by_status = {0}, by_state = {0};

    if (claims)
        screen_claims(&v, state);
    screen_failures(&v, state);
    v.lines = 0;
    screen_rows(&v, state, state->promises.count == 0);
    FOR_EACH (row, state->rows)
        counts_add(&by_status, gate_row_word(row), 1);
    FOR_EACH (claim, state->claims)
        counts_add(&by_state, claim_state_names[claim->state], 1);
    buf_puts(out, "\n");
    promises_text(out, state, width);
    findings_text(out, state);
    held_text(out, json_object_get(saved, "properties"), 9);
    screen_counts(&v, "rows", &by_status, "");
    screen_left_out(&v, state);
    screen_unmet(&v, state);
    if (hunt != NULL)
        screen_line(&v, "hunt     %s", hunt->text ?: "");
    if (hunt != NULL && hunt->directory != NULL)
        screen_line(&v, "         %s/report.html", hunt->directory);
    screen_counts(&v, "claims", &by_state,
                  claims ? "" : " (each with --claims, or in the report)");
    never_ran_put_parts(out, saved, "parts    ", NULL);
    if (state->plan.part.count > 0)
        screen_line(&v, "note     only a part: 'ordeal merge' has the verdict");
    if (!state->plan.scope.release)
        screen_line(&v, "note     suite '%s' counts for no release%s",
                    state->plan.suite,
                    state->plan.only == NULL ? ""
                                             : " with --only or --nemesis");
    if (state->other_build_trials > 0)
        screen_line(&v,
                    "note     the system has changed: %" PRId64
                    " earlier runs count only for their findings",
                    state->other_build_trials);
    if (state->build_change != NULL)
        screen_line(&v, "changed  %s", state->build_change);
    if (state->progress != GATE_FINISHED)
        screen_line(&v, "note     %s: ordeal gate --resume %s",
                    state->never_ran.count > 0 ? "rows are missing"
                                               : "not finished",
                    dir);
    screen_line(&v, "page     %s/" PAGE_FILE, dir);
    screen_line(&v, "report   %s/summary.md", dir);
    buf_printf(out, "%s  gate %s  (seed %s)", gate_outcome_name(state->outcome),
               state->plan.suite, gate_state_seed(state));
    never_ran_put(out, saved);
    buf_puts(out, "\n");
}
