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
#include "base/json-get.h"
#include "harness/gate/findings.h"
#include "harness/gate/promises.h"
#include "harness/gate/screen.h"
#include "harness/gate/state.h"
#include "harness/gate/table.h"

/* What is left of the screen below the rows: counts, claims, notes, the report,
 * the verdict, the prompt. */
#define VERDICT_LINES_BELOW 8u
#define VERDICT_LEFT_OUT_MAX 5u
#define VERDICT_WORDS_MAX 16u
#define VERDICT_LINE_MAX 4096u

struct verdict {
    struct buf *out;
    unsigned width, lines; /* lines: of rows, so far */
};

/* One line, cut where the terminal ends. */
static void PRINTF_LIKE(2, 3)
    verdict_line(struct verdict *v, const char *fmt, ...)
{
    CLEANUP_FREE char *line = NULL;
    size_t len, room = v->width;
    va_list ap;

    va_start(ap, fmt);
    if (vasprintf(&line, fmt, ap) < 0)
        line = xstrdup(fmt);
    va_end(ap);
    len = strcspn(line, "\n");
    if (room > 4 && len > room) {
        for (len = room - 4; ((unsigned char)line[len] & 0xc0) == 0x80;)
            len--;
        buf_printf(v->out, "%.*s ...\n", (int)len, line);
    } else {
        buf_printf(v->out, "%.*s\n", (int)len, line);
    }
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

/* Indents the text, and breaks it at blanks where the terminal ends. */
static void
verdict_wrap(struct verdict *v, const char *text)
{
    size_t room = v->width > 40 ? v->width - 14 : SIZE_MAX;

    while (*text != '\0') {
        size_t len = strlen(text);
        const char *blank = len > room ? memrchr(text, ' ', room) : NULL;

        len = blank == NULL ? len : (size_t)(blank - text);
        verdict_line(v, "             %.*s", (int)len, text);
        text += len + (blank != NULL);
    }
}

static void
verdict_row(struct verdict *v, const json_t *row)
{
    const char *bug = json_get_text(row, "bug");
    const char *reason = gate_row_reason(row);
    const char *bundle = json_get_text(gate_row_attempt(row), "bundle");

    verdict_line(v, "%-12s %s%s%s", gate_row_word(row),
                 json_get_text(row, "scenario"), bug[0] == '\0' ? "" : ", bug ",
                 bug);
    if (verdict_rank(row) == 0)
        return;
    if (json_get_string(row, "canary") != NULL)
        verdict_wrap(v, reason);
    else if (reason[0] != '\0')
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

/* ---- how many of each ---- */

struct verdict_counts {
    const char *words[VERDICT_WORDS_MAX];
    unsigned counts[VERDICT_WORDS_MAX];
    unsigned count;
};

static void
verdict_count(struct verdict_counts *c, const char *word)
{
    unsigned i = 0;

    while (i < c->count && strcmp(c->words[i], word) != 0)
        i++;
    if (i == VERDICT_WORDS_MAX)
        return;
    c->words[i] = word;
    c->counts[i]++;
    c->count += i == c->count;
}

static void
verdict_counts(struct verdict *v, const char *name,
               const struct verdict_counts *c, const char *where)
{
    struct buf line;

    buf_init(&line, VERDICT_LINE_MAX);
    for (unsigned i = 0; i < c->count; i++)
        buf_printf(&line, "%s%u %s", i > 0 ? ", " : "", c->counts[i],
                   c->words[i]);
    if (c->count > 0)
        verdict_line(v, "%-8s %s%s", name, buf_text(&line), where);
    buf_release(&line);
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
    struct verdict_counts by_status = {.count = 0}, by_state = {.count = 0};
    size_t i;

    if (claims)
        verdict_claims(&v, all);
    verdict_failures(&v, rows);
    v.lines = 0;
    verdict_rows(&v, rows, json_object_get(state, "promises") == NULL);
    json_array_foreach ((json_t *)rows, i, item) {
        verdict_count(&by_status, gate_row_word(item));
    }
    json_array_foreach ((json_t *)all, i, item) {
        verdict_count(&by_state, json_get_text(item, "state"));
    }
    buf_puts(out, "\n");
    promises_text(out, state, width);
    findings_text(out, state);
    verdict_counts(&v, "rows", &by_status, "");
    verdict_left_out(&v, rows);
    verdict_unmet(&v, rows);
    if (hunt != NULL)
        verdict_line(&v, "hunt     %s", json_get_text(hunt, "text"));
    if (json_object_get(hunt, "directory") != NULL)
        verdict_line(&v, "         %s/report.html",
                     json_get_text(hunt, "directory"));
    verdict_counts(&v, "claims", &by_state,
                   claims ? "" : " (each with --claims, or in the report)");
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
               json_get_text(state, "suite"), json_get_text(state, "seed"));
    never_ran_put(out, state);
    buf_puts(out, "\n");
}
