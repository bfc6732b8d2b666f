/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/doc/doc.h"
#include "base/print.h"
#include "base/text/terminal.h"
#include "harness/suites/bisect/report.h"

#define REPORT_INDENT 8
#define REPORT_SUSPECTS_MAX 20

static void
report_add_commit(struct doc *parent, const char *label,
                  const struct bisect_commit *c, const char *remark)
{
    unsigned runs = c->failed + c->passed;
    CLEANUP_FREE char *result =
        c->failed > 0        ? xasprintf("failed %u of %u", c->failed, runs)
        : c->skipped != NULL ? xasprintf("skipped: %s", c->skipped)
        : runs > 0           ? xasprintf("passed %u of %u", runs, runs)
                             : xstrdup("no result");

    doc_fact(parent, label, BISECT_ID " %s (%s)", c->name, c->subject,
             remark ?: result);
}

static void
report_print(FILE *to, const struct doc *root)
{
    CLEANUP(buf_release) struct buf text = {.max = DOC_BYTES_MAX};

    doc_write_text(&text, root, (struct doc_layout){DOC_LOG, 0, REPORT_INDENT});
    terminal_print(to, buf_text(&text), REPORT_INDENT);
}

void
bisect_print_commit(FILE *to, const char *label, const struct bisect_commit *c,
                    const char *remark)
{
    CLEANUP(doc_free_p) struct doc *root = doc_new();

    report_add_commit(root, label, c, remark);
    report_print(to, root);
}

static void
report_add_range(struct doc *root, const struct bisect_report *r)
{
    bool is_open = r->step.answer == BISECT_OPEN;
    struct doc *next;
    size_t count = 0;

    FOR_EACH (c, r->history->commits)
        if (c->suspect && count++ < REPORT_SUSPECTS_MAX)
            report_add_commit(root, count == 1 ? "range" : "", c, NULL);
    if (count > REPORT_SUSPECTS_MAX)
        doc_fact(root, "", "and %zu more; --format json lists all",
                 count - REPORT_SUSPECTS_MAX);
    next = doc_fact(root, "next", NULL);
    doc_path(doc_add(next, DOC_COMMAND, "ordeal bisect --resume "), r->dir);
    if (!is_open)
        doc_add(
            next, DOC_PARAGRAPH,
            "add --build and a command that also builds the skipped commits");
    if (count == 0)
        doc_add(root, DOC_PARAGRAPH,
                "unfinished: the bad commit has not failed yet");
    else
        doc_add(root, DOC_PARAGRAPH,
                "%s: the first bad commit is one of these %zu%s",
                is_open ? "unfinished" : "undecided", count,
                is_open ? "" : ", and the skipped ones hide it");
}

void
bisect_print_text(const struct bisect_report *r)
{
    const struct bisect_commit *bad =
        r->step.oldest_bad ?: r->history->commits.items[0];
    CLEANUP(doc_free_p) struct doc *root = doc_new();

    doc_fact(root, "tested", "%zu runs of %zu commit%s in %.1f min", r->runs,
             r->state->tried.count, r->state->tried.count == 1 ? "" : "s",
             (double)r->state->spent_ms / 60000);
    FOR_EACH (flaw, *r->flaws)
        doc_fact(root, "ignored", "%" PRId64 " run%s: %s", flaw->value,
                 flaw->value == 1 ? "" : "s", flaw->name);
    doc_fact(root, "bundle", "%s", r->bundle ?: "");
    switch (r->step.answer) {
    case BISECT_FOUND:
        FOR_EACH (parent, bad->parents)
            report_add_commit(root, "good", parent, NULL);
        report_add_commit(root, "bad", bad, NULL);
        doc_add(root, DOC_PARAGRAPH,
                "first bad commit, with %d %% confidence: " BISECT_ID " %s",
                BISECT_CONFIDENCE_PERCENT, bad->name, bad->subject);
        break;
    case BISECT_NO_GOOD:
        report_add_commit(root, "bad", bad, NULL);
        doc_add(root, DOC_PARAGRAPH,
                "no good commit: the oldest one fails too. The bug was "
                "always there, the clone is shallow, or the system runs "
                "files from outside the checkout");
        break;
    case BISECT_NO_FAILURE:
        report_add_commit(root, "commit", bad, NULL);
        doc_add(root, DOC_PARAGRAPH,
                "not reproduced: give a commit that has the bug with "
                "--bad, or let 'ordeal shrink' look for a scenario that "
                "fails more often. Uncommitted changes are not tested");
        break;
    case BISECT_OPEN:
    case BISECT_RANGE:
        report_add_range(root, r);
    }
    report_print(stdout, root);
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
