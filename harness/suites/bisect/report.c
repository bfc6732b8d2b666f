/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "base/print.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"
#include "harness/suites/bisect/report.h"

#define REPORT_INDENT 8
#define REPORT_SUSPECTS_MAX 20
#define REPORT_LINE(...) terminal_printf(stdout, REPORT_INDENT, __VA_ARGS__)

void
bisect_print_commit(FILE *to, const char *label, const struct bisect_commit *c,
                    const char *remark)
{
    unsigned runs = c->failed + c->passed;
    CLEANUP_FREE char *result =
        c->failed > 0        ? xasprintf("failed %u of %u", c->failed, runs)
        : c->skipped != NULL ? xasprintf("skipped: %s", c->skipped)
        : runs > 0           ? xasprintf("passed %u of %u", runs, runs)
                             : xstrdup("no result");

    terminal_printf(to, REPORT_INDENT, "%-7s " BISECT_ID " %s (%s)\n", label,
                    c->name, c->subject, remark ?: result);
}

/* Returns their number. */
static size_t
report_print_suspects(const struct bisect_history *h)
{
    size_t count = 0;

    FOR_EACH (c, h->commits)
        if (c->suspect && count++ < REPORT_SUSPECTS_MAX)
            bisect_print_commit(stdout, count == 1 ? "range" : "", c, NULL);
    if (count > REPORT_SUSPECTS_MAX)
        REPORT_LINE("        and %zu more; --format json lists all\n",
                    count - REPORT_SUSPECTS_MAX);
    return count;
}

static void
report_print_range(const struct bisect_report *r)
{
    CLEANUP(buf_release) struct buf dir = {.max = SIZE_MAX / 2};
    size_t count = report_print_suspects(r->history);
    bool is_open = r->step.answer == BISECT_OPEN;

    text_shell_word(&dir, r->dir);
    REPORT_LINE("next    ordeal bisect --resume %s%s\n", buf_text(&dir),
                is_open ? "" : " --build COMMAND");
    if (count == 0)
        REPORT_LINE("unfinished: the bad commit has not failed yet\n");
    else
        REPORT_LINE("%s: the first bad commit is one of these %zu%s\n",
                    is_open ? "unfinished" : "undecided", count,
                    is_open ? "" : ", and the skipped ones hide it");
}

void
bisect_print_text(const struct bisect_report *r)
{
    const struct bisect_commit *bad =
        r->step.oldest_bad ?: r->history->commits.items[0];

    REPORT_LINE("tested  %zu runs of %zu commit%s in %.1f min\n", r->runs,
                r->state->tried.count, r->state->tried.count == 1 ? "" : "s",
                (double)r->state->spent_ms / 60000);
    FOR_EACH (flaw, *r->flaws)
        REPORT_LINE("ignored %" PRId64 " run%s: %s\n", flaw->value,
                    flaw->value == 1 ? "" : "s", flaw->name);
    if (r->bundle != NULL)
        REPORT_LINE("bundle  %s\n", r->bundle);
    switch (r->step.answer) {
    case BISECT_FOUND:
        FOR_EACH (parent, bad->parents)
            bisect_print_commit(stdout, "good", parent, NULL);
        bisect_print_commit(stdout, "bad", bad, NULL);
        REPORT_LINE("first bad commit, with %d %% confidence: " BISECT_ID
                    " %s\n",
                    BISECT_CONFIDENCE_PERCENT, bad->name, bad->subject);
        break;
    case BISECT_NO_GOOD:
        bisect_print_commit(stdout, "bad", bad, NULL);
        REPORT_LINE("no good commit: the oldest one fails too. The bug was "
                    "always there, the clone is shallow, or the system runs "
                    "files from outside the checkout\n");
        break;
    case BISECT_NO_FAILURE:
        bisect_print_commit(stdout, "commit", bad, NULL);
        REPORT_LINE("not reproduced: give a commit that has the bug with "
                    "--bad, or let 'ordeal shrink' look for a scenario that "
                    "fails more often. Uncommitted changes are not tested\n");
        break;
    case BISECT_OPEN:
    case BISECT_RANGE:
        report_print_range(r);
    }
}

void
bisect_print_json(const struct bisect_report *r)
{
    static const char *const answers[] = {[BISECT_OPEN] = "unfinished",
                                          [BISECT_FOUND] = "found",
                                          [BISECT_RANGE] = "undecided",
                                          [BISECT_NO_GOOD] = "no good commit",
                                          [BISECT_NO_FAILURE] =
                                              "not reproduced"};
    json_t *range = json_array(), *tested = json_array();
    json_auto_t *all = NULL;

    FOR_EACH (c, r->history->commits) {
        if (c->suspect)
            json_array_append_new(range, json_string(c->name));
        if (strings_have(&r->state->tried, c->name))
            json_array_append_new(
                tested, json_pack("{s:s, s:s, s:i, s:i, s:o*}", "commit",
                                  c->name, "subject", c->subject, "failed",
                                  (int)c->failed, "passed", (int)c->passed,
                                  "skipped", json_string(c->skipped)));
    }
    all = json_pack(
        "{s:s, s:s?, s:o, s:o, s:I, s:I, s:s?, s:o?}", "answer",
        answers[r->step.answer], "commit",
        r->step.answer == BISECT_FOUND ? r->step.oldest_bad->name : NULL,
        "range", range, "tested", tested, "runs", (json_int_t)r->runs,
        "spent_ms", (json_int_t)r->state->spent_ms, "bundle", r->bundle,
        "directory", json_string(r->dir));
    print_json(stdout, all);
}
