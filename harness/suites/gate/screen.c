/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "artifacts/never-ran.h"
#include "artifacts/page/page.h"
#include "artifacts/status.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/tally.h"
#include "base/text/terminal.h"
#include "harness/suites/gate/findings.h"
#include "harness/suites/gate/promises.h"
#include "harness/suites/gate/screen.h"
#include "harness/suites/gate/state.h"
#include "harness/suites/gate/table.h"

/* What is left of the screen below the rows: counts, claims, notes, the report,
 * the verdict, the prompt. */
#define VERDICT_LINES_BELOW 8u
#define VERDICT_LEFT_OUT_MAX 5u
#define VERDICT_LINE_MAX 4096u

struct verdict {
    struct buf *out;
    unsigned width, lines; /* lines: of rows, so far */
};

static void PRINTF_LIKE(2, 3)
    verdict_line(struct verdict *v, const char *fmt, ...)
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
verdict_rank(const json_t *row)
{
    enum run_status status;

    if (json_get_is(row, "skipped", GATE_LEFT_OUT) ||
        strcmp(gate_row_word(row), "known") == 0)
        return 0;
    if (!run_status_parse(gate_row_word(row), &status))
        return 1;
    /* A blind client may explain the violations of other rows. */
    if (status != STATUS_PASSED && json_get_string(row, "canary") != NULL)
        return 2 + STATUS_COUNT;
    return status == STATUS_PASSED ? 0 : 2 + (int)status;
}

static int
verdict_compare(const void *a, const void *b)
{
    const json_t *x = *(json_t *const *)a, *y = *(json_t *const *)b;
    int worse = verdict_rank(y) - verdict_rank(x);

    return worse != 0
               ? worse
               : (int)(json_get_int(x, "number") - json_get_int(y, "number"));
}

static void
verdict_row(struct verdict *v, const json_t *row)
{
    const char *bug = json_get_text(row, "bug");
    /* A canary's reason says what to do. */
    bool whole = json_get_string(row, "canary") != NULL || v->width < 40;
    CLEANUP_FREE char *reason =
        terminal_cut(gate_row_reason(row), whole ? 0 : v->width - 13);
    const char *bundle = json_get_text(gate_row_attempt(row), "bundle");

    verdict_line(v, "%-12s %s%s%s", gate_row_word(row),
                 json_get_text(row, "scenario"), bug[0] == '\0' ? "" : ", bug ",
                 bug);
    if (verdict_rank(row) == 0)
        return;
    if (reason[0] != '\0')
        verdict_line(v, "             %s", reason);
    if (bundle[0] != '\0')
        verdict_line(v, "             %s/" PAGE_FILE, bundle);
}

/* The worst that there is room for; those that passed only if all fit. */
static void
verdict_rows(struct verdict *v, const json_t *rows, bool passed_too)
{
    size_t count = json_array_size(rows), shown = 0, bad = 0;
    CLEANUP_FREE json_t **sorted = xcalloc(count + 1, sizeof(*sorted));
    unsigned room = GATE_SCREEN_LINES - VERDICT_LINES_BELOW;

    for (size_t i = 0; i < count; i++) {
        sorted[i] = json_array_get(rows, i);
        bad += verdict_rank(sorted[i]) > 0;
    }
    qsort(sorted, count, sizeof(*sorted), verdict_compare);
    while (shown < bad && v->lines + 3 <= room)
        verdict_row(v, sorted[shown++]);
    if (shown < bad)
        verdict_line(v, "and %zu more that did not pass", bad - shown);
    else if (passed_too && v->lines + count - shown <= room)
        while (shown < count)
            verdict_row(v, sorted[shown++]);
}

static void
verdict_counts(struct verdict *v, const char *name, json_t *counts,
               const char *where)
{
    CLEANUP(buf_release) struct buf line = {.max = VERDICT_LINE_MAX};
    const char *word;
    json_t *count;

    json_object_foreach (counts, word, count)
        buf_printf(&line, "%s%lld %s", line.len > 0 ? ", " : "",
                   (long long)json_integer_value(count), word);
    if (line.len > 0)
        verdict_line(v, "%-8s %s%s", name, buf_text(&line), where);
}

/* ---- claims, and what a failure came to ---- */

static void
verdict_claims(struct verdict *v, const json_t *claims)
{
    size_t i;
    json_t *claim;

    json_array_foreach ((json_t *)claims, i, claim) {
        verdict_line(v, "%-12s %s: %s", json_get_text(claim, "state"),
                     json_get_text(claim, "id"), json_get_text(claim, "claim"));
        if (json_get_text(claim, "missing")[0] != '\0')
            verdict_line(v, "             not proven: %s",
                         json_get_text(claim, "missing"));
        if (!json_get_is(claim, "state", "PROVEN"))
            verdict_line(v,
                         "             owner: %s; first proof that would close "
                         "it: %s",
                         json_get_text(claim, "owner"),
                         json_get_text(claim, "closes"));
        verdict_line(v, "             residual risk: %s",
                     json_get_text(claim, "residual"));
    }
}

/* Rows that make a failure happen: what it was to come to, and came to. */
static void
verdict_failures(struct verdict *v, const json_t *rows)
{
    bool begun = false;
    size_t i;
    json_t *row;

    json_array_foreach ((json_t *)rows, i, row) {
        const json_t *failure =
            json_object_get(gate_row_attempt(row), "failure");
        const char *observed = json_get_text(failure, "observed");

        if (failure == NULL)
            continue;
        if (!begun)
            verdict_line(v, "%-32s %-21s %s", "FAILURE", "EXPECTED",
                         "OBSERVED");
        begun = true;
        verdict_line(v, "%-32s %-21s %s", json_get_text(failure, "failure"),
                     json_get_text(failure, "expected"),
                     observed[0] == '\0' ? "fits no outcome" : observed);
    }
}

/* Names the rows that the budget left out, as far as one line goes. */
static void
verdict_left_out(struct verdict *v, const json_t *rows)
{
    CLEANUP(buf_release) struct buf names = {.max = VERDICT_LINE_MAX};
    size_t i, count = 0;
    json_t *row;

    json_array_foreach ((json_t *)rows, i, row) {
        if (json_get_is(row, "skipped", GATE_LEFT_OUT) &&
            count++ < VERDICT_LEFT_OUT_MAX)
            buf_printf(&names, "%s%s", names.len == 0 ? "" : ", ",
                       json_get_text(row, "scenario"));
    }
    if (count > VERDICT_LEFT_OUT_MAX)
        buf_printf(&names, " and %zu more (see the report)",
                   count - VERDICT_LEFT_OUT_MAX);
    if (count > 0)
        verdict_line(v, "budget   left out %s", buf_text(&names));
}

static void
verdict_unmet(struct verdict *v, const json_t *rows)
{
    json_auto_t *unmet = findings_unmet(rows);

    if (json_array_size(unmet) > 0)
        verdict_line(
            v,
            "unmet    %zu sometimes assertions (see the report), such as '%s'",
            json_array_size(unmet),
            json_string_value(json_array_get(unmet, 0)));
}

void
gate_verdict(struct buf *out, const json_t *state, const char *dir,
             unsigned width, bool claims)
{
    const json_t *all = json_object_get(state, "claims"), *item;
    const json_t *rows = json_object_get(state, "rows");
    const json_t *hunt = json_object_get(state, "hunt");
    struct verdict v = {.out = out, .width = width};
    json_auto_t *by_status = json_object(), *by_state = json_object();
    size_t i;

    if (claims)
        verdict_claims(&v, all);
    verdict_failures(&v, rows);
    v.lines = 0;
    verdict_rows(&v, rows, json_object_get(state, "promises") == NULL);
    json_array_foreach ((json_t *)rows, i, item)
        tally_add(by_status, gate_row_word(item), 1);
    json_array_foreach ((json_t *)all, i, item)
        tally_add(by_state, json_get_text(item, "state"), 1);
    buf_puts(out, "\n");
    promises_text(out, state, width);
    findings_text(out, state);
    verdict_counts(&v, "rows", by_status, "");
    verdict_left_out(&v, rows);
    verdict_unmet(&v, rows);
    if (hunt != NULL)
        verdict_line(&v, "hunt     %s", json_get_text(hunt, "text"));
    if (json_object_get(hunt, "directory") != NULL)
        verdict_line(&v, "         %s/report.html",
                     json_get_text(hunt, "directory"));
    verdict_counts(&v, "claims", by_state,
                   claims ? "" : " (each with --claims, or in the report)");
    never_ran_put_parts(out, state, "parts    ", NULL);
    if (json_object_get(state, "part") != NULL)
        verdict_line(&v,
                     "note     only a part: 'ordeal merge' has the verdict");
    if (!json_get_bool(state, "release"))
        verdict_line(&v, "note     suite '%s' counts for no release",
                     json_get_text(state, "suite"));
    if (json_get_int(state, "other_build_trials") > 0)
        verdict_line(&v,
                     "note     the system has changed: %" PRId64
                     " earlier runs count only for their findings",
                     json_get_int(state, "other_build_trials"));
    if (!json_get_is(state, "state", "finished"))
        verdict_line(&v, "note     %s: ordeal gate --resume %s",
                     json_array_size(json_object_get(state, "never_ran")) > 0
                         ? "rows are missing"
                         : "not finished",
                     dir);
    verdict_line(&v, "report   %s/summary.md", dir);
    buf_printf(out, "%s  gate %s  (seed %s)", json_get_text(state, "status"),
               json_get_text(state, "suite"), gate_state_seed(state));
    never_ran_put(out, state);
    buf_puts(out, "\n");
}
