/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "artifacts/glance.h"
#include "artifacts/held.h"
#include "artifacts/never-ran.h"
#include "artifacts/page/page.h"
#include "artifacts/status.h"
#include "artifacts/suspects.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/text/terminal.h"
#include "harness/scenario/steps.h"
#include "harness/suites/gate/findings.h"
#include "harness/suites/gate/promises.h"
#include "harness/suites/gate/reports.h"

/* What is left of the screen below the rows: counts, claims, notes, the report,
 * the verdict, the prompt. */
#define SCREEN_LINES_BELOW 9u
#define SCREEN_LEFT_OUT_MAX 5u
#define SCREEN_LINE_MAX 4096u
#define SCREEN_LABEL_WIDTH 9
/* A terminal gets one failed row, which leaves room for the findings. */
#define SCREEN_BRIEF_ROW_LINES 3u

enum screen_part {
    SCREEN_CLAIMS,
    SCREEN_FAILED_ROWS,
    SCREEN_OTHER_ROWS,
    SCREEN_PROMISES,
    SCREEN_UNTESTED,
    SCREEN_FINDINGS,
    SCREEN_TRACKED,
    SCREEN_NEXT,
    SCREEN_HINT,
    SCREEN_SUSPECTS,
    SCREEN_HELD,
    SCREEN_OUTAGES,
    SCREEN_GAPS,
    SCREEN_COUNTS,
    SCREEN_HUNT,
    SCREEN_NOTES,
    SCREEN_PAGE,
    SCREEN_SUMMARY,
    SCREEN_VERDICT,
    SCREEN_PART_COUNT
};

struct screen {
    struct glance_part *parts;
    struct buf *out;       /* the text of the current part */
    bool brief;            /* it must fit one screen */
    unsigned width, lines; /* lines: of rows, so far */
};

static struct buf *
screen_begin(struct screen *v, enum screen_part part)
{
    v->out = &v->parts[part].text;
    v->out->max = GATE_REPORT_BYTES_MAX;
    return v->out;
}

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
    screen_begin(v, SCREEN_FAILED_ROWS);
    v->lines = 0;
    while (shown < bad &&
           v->lines + 3 <= (v->brief ? SCREEN_BRIEF_ROW_LINES : room))
        screen_row(v, sorted[shown++]);
    if (shown < bad)
        screen_line(v, "and %zu more that did not pass", bad - shown);
    screen_begin(v, SCREEN_OTHER_ROWS);
    if (shown == bad && passed_too && v->lines + count - shown <= room)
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

static void
screen_optional_steps(struct screen *v, const struct gate_state *state)
{
    FOR_EACH (row, state->rows)
        if (gate_outcome_is(row->outcome, STATUS_PASSED) &&
            gate_attempt_evidence(gate_row_attempt(row),
                                  STEPS_EXCUSED_EVIDENCE) > 0)
            screen_line(v, "note     %s: %s", row->scenario,
                        gate_row_reason(row));
}

static void
screen_totals(struct screen *v, const struct gate_state *state, bool claims)
{
    const struct gate_hunt *hunt = state->hunt;
    CLEANUP(counts_release) struct counts by_status = {0}, by_state = {0};

    FOR_EACH (row, state->rows)
        counts_add(&by_status, gate_row_word(row), 1);
    FOR_EACH (claim, state->claims)
        counts_add(&by_state, claim_state_names[claim->state], 1);
    screen_begin(v, SCREEN_COUNTS);
    screen_counts(v, "rows", &by_status, "");
    screen_optional_steps(v, state);
    screen_left_out(v, state);
    screen_unmet(v, state);
    screen_begin(v, SCREEN_HUNT);
    if (hunt != NULL)
        screen_line(v, "hunt     %s", hunt->text ?: "");
    if (hunt != NULL && hunt->directory != NULL)
        screen_line(v, "         %s/report.html", hunt->directory);
    screen_begin(v, SCREEN_NOTES);
    screen_counts(v, "claims", &by_state,
                  claims ? "" : " (each with --claims, or in the report)");
}

void
gate_last_line(struct buf *out, const struct gate_state *state)
{
    json_auto_t *saved = gate_state_to_json(state);

    buf_printf(out, "%s  gate %s  (seed %s)", gate_outcome_name(state->outcome),
               state->plan.suite, gate_state_seed(state));
    never_ran_put(out, saved);
}

static void
screen_verdict(struct screen *v, const struct gate_state *state,
               const json_t *saved, const char *dir)
{
    screen_begin(v, SCREEN_NOTES);
    never_ran_put_parts(v->out, saved, "parts    ", NULL);
    if (state->plan.part.count > 0)
        screen_line(v, "note     only a part: 'ordeal merge' has the verdict");
    else if (!state->plan.scope.release)
        screen_line(
            v, "note     suite '%s' counts for no release%s", state->plan.suite,
            state->plan.only == NULL ? "" : " with --only or --nemesis");
    if (state->other_build_trials > 0)
        screen_line(v,
                    "note     the system has changed: %" PRId64
                    " earlier runs count only for their findings",
                    state->other_build_trials);
    if (state->build_change != NULL)
        screen_line(v, "changed  %s", state->build_change);
    screen_begin(v, SCREEN_PAGE);
    if (state->progress != GATE_FINISHED)
        screen_line(v, "note     %s: ordeal gate --resume %s",
                    state->never_ran.count > 0 ? "rows are missing"
                                               : "not finished",
                    dir);
    screen_line(v, "page     %s/" PAGE_FILE, dir);
    screen_begin(v, SCREEN_SUMMARY);
    screen_line(v, "report   %s/summary.md", dir);
    gate_last_line(screen_begin(v, SCREEN_VERDICT), state);
    buf_puts(v->out, "\n");
}

static void
screen_put_whole(struct buf *out, const struct screen *v)
{
    for (size_t i = 0; i < SCREEN_PART_COUNT; i++) {
        const char *text = buf_text(&v->parts[i].text);
        CLEANUP_FREE char *wrapped =
            v->width == 0
                ? NULL
                : terminal_wrapped(text, v->width, SCREEN_LABEL_WIDTH);

        buf_puts(out, wrapped ?: text);
    }
}

void
gate_screen(struct buf *out, const struct gate_state *state, const char *dir,
            unsigned width, bool claims)
{
    json_auto_t *saved = gate_state_to_json(state);
    struct glance_part parts[SCREEN_PART_COUNT] = {
        [SCREEN_CLAIMS] = {.optional = true},
        [SCREEN_FAILED_ROWS] = {.weight = 4},
        [SCREEN_OTHER_ROWS] = {.optional = true},
        [SCREEN_PROMISES] = {.optional = true},
        [SCREEN_UNTESTED] = {.weight = 1},
        [SCREEN_FINDINGS] = {.weight = 3},
        [SCREEN_TRACKED] = {.weight = 3},
        /* Without it, nothing would say how to unblock the release. */
        [SCREEN_HINT] = {.optional = !state->plan.scope.release, .weight = 3},
        [SCREEN_SUSPECTS] = {.weight = 1},
        [SCREEN_OUTAGES] = {.weight = 1},
        [SCREEN_GAPS] = {.weight = 2},
        [SCREEN_COUNTS] = {.weight = 1},
        [SCREEN_HUNT] = {.weight = 2},
        [SCREEN_NOTES] = {.weight = 2},
        [SCREEN_SUMMARY] = {.optional = true},
    };
    struct screen v = {.parts = parts,
                       .width = width,
                       .brief = width > 0 && !claims && !terminal_is_verbose()};
    struct buf *gaps = screen_begin(&v, SCREEN_GAPS);

    screen_begin(&v, SCREEN_CLAIMS);
    if (claims)
        screen_claims(&v, state);
    screen_failures(&v, state);
    screen_rows(&v, state, state->promises.count == 0);
    buf_puts(v.out, "\n");
    promises_text(screen_begin(&v, SCREEN_PROMISES), state, width);
    promises_put_untested(screen_begin(&v, SCREEN_UNTESTED), state, v.brief);
    findings_text(screen_begin(&v, SCREEN_FINDINGS), state);
    tracked_text(screen_begin(&v, SCREEN_TRACKED), &state->tracked, true,
                 SCREEN_LABEL_WIDTH);
    tracked_put_next(screen_begin(&v, SCREEN_NEXT), &state->tracked,
                     SCREEN_LABEL_WIDTH);
    findings_hint(screen_begin(&v, SCREEN_HINT), state);
    suspects_text(screen_begin(&v, SCREEN_SUSPECTS), state->suspects,
                  SCREEN_LABEL_WIDTH);
    held_text(screen_begin(&v, SCREEN_HELD), gaps,
              json_object_get(saved, "properties"), SCREEN_LABEL_WIDTH);
    outage_table_text(screen_begin(&v, SCREEN_OUTAGES), &state->outages,
                      SCREEN_LABEL_WIDTH);
    screen_totals(&v, state, claims);
    screen_verdict(&v, state, saved, dir);
    if (v.brief)
        glance_fit(out, parts, SCREEN_PART_COUNT, width, SCREEN_LABEL_WIDTH);
    else
        screen_put_whole(out, &v);
    for (size_t i = 0; i < SCREEN_PART_COUNT; i++)
        buf_release(&parts[i].text);
}
