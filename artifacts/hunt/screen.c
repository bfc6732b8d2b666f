/* SPDX-License-Identifier: Apache-2.0 */
/* What a hunt prints at its end: all facts, or those that fit one screen. */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "artifacts/glance.h"
#include "artifacts/held.h"
#include "artifacts/hunt/report.h"
#include "artifacts/never-ran.h"
#include "artifacts/suspects.h"
#include "artifacts/tracked/tracked.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"

#define SCREEN_LABEL_WIDTH 11
#define SCREEN_FINDING_INDENT 2

/* Appends the facts with that label, or with NULL all of them. */
static void
screen_put_facts(struct buf *out, int indent, const json_t *facts,
                 const char *label)
{
    json_t *fact;
    size_t i;

    json_array_foreach (facts, i, fact)
        if (label == NULL || json_string_is(json_array_get(fact, 0), label))
            buf_printf(out, "%*s%-*s%s\n", indent, "", SCREEN_LABEL_WIDTH,
                       json_string_value(json_array_get(fact, 0)),
                       json_string_value(json_array_get(fact, 1)));
}

static void
screen_put_title(struct buf *out, const json_t *finding)
{
    const char *title = json_get_text(finding, "title");

    buf_printf(out, "%sfinding %" PRId64 ": ",
               json_get_string(finding, "known") != NULL ? "known " : "",
               json_get_int(finding, "number"));
    text_plain(out, title, strlen(title));
    buf_puts(out, "\n");
}

static void
screen_put_verdict(struct buf *out, const json_t *hunt)
{
    const char *status = hunt_report_status(hunt);
    const char *dir = json_get_text(hunt, "directory");

    buf_printf(out, "%-*s%s/report.html\n", SCREEN_LABEL_WIDTH, "report", dir);
    if (!json_get_is(hunt, "state", "finished"))
        buf_printf(out, "%-*sordeal hunt --resume %s\n", SCREEN_LABEL_WIDTH,
                   "continue", dir);
    /* A search that finds nothing has proven nothing. */
    if (strcmp(status, "passed") != 0)
        buf_printf(out, "%s: ", status);
    hunt_report_headline(hunt, out);
    never_ran_put(out, hunt);
    buf_puts(out, "\n");
}

static void
screen_put_tracked(struct buf *out, const json_t *hunt)
{
    CLEANUP(tracked_release) struct tracked t = tracked_from_state(hunt);

    tracked_text(out, &t, false, SCREEN_LABEL_WIDTH);
    tracked_put_next(out, &t, SCREEN_LABEL_WIDTH);
}

void
hunt_report_text(const json_t *hunt, struct buf *out)
{
    json_auto_t *coverage = hunt_report_coverage(hunt);
    json_t *finding;
    size_t i;

    json_array_foreach (json_object_get(hunt, "findings"), i, finding) {
        json_auto_t *facts = hunt_report_finding(hunt, finding);

        screen_put_title(out, finding);
        screen_put_facts(out, SCREEN_FINDING_INDENT, facts,
                         json_get_string(finding, "known") ? "known" : NULL);
        buf_puts(out, "\n");
    }
    screen_put_tracked(out, hunt);
    suspects_text(out, json_object_get(hunt, "suspects"), SCREEN_LABEL_WIDTH);
    screen_put_facts(out, 0, coverage, NULL);
    held_text(out, out, json_object_get(hunt, "properties"),
              SCREEN_LABEL_WIDTH);
    screen_put_verdict(out, hunt);
}

/* ---- one screen ---- */

enum screen_part {
    SCREEN_FINDING, /* the first new one */
    SCREEN_COMMAND,
    SCREEN_OTHER_FINDINGS,
    SCREEN_SUSPECTS,
    SCREEN_PROBLEMS,
    SCREEN_COVERAGE,
    SCREEN_HELD,
    SCREEN_GAPS,
    SCREEN_VERDICT,
    SCREEN_PART_COUNT
};

/* The facts that a screen shows. Those at the end are cut first. */
static const char *const screen_finding_labels[] = {
    "found",  "expired", "crashed at", "shrunk to", "scenario", "needs",
    "recurs", "seen",    "hint",       "signature", "before it"};
static const char *const screen_problem_labels[] = {"advice", "no verdict",
                                                    "parts", "builds"};
static const char *const screen_coverage_labels[] = {
    "trials",    "faults", "coverage", "workloads",
    "never met", "walk",   "not used"};
/* The next command is the first of these that a finding has. */
static const char *const screen_command_labels[] = {"replay", "shrink",
                                                    "again"};

static void
screen_put_finding(struct glance_part *parts, const json_t *hunt,
                   const json_t *finding)
{
    json_auto_t *facts = hunt_report_finding(hunt, finding);

    screen_put_title(&parts[SCREEN_FINDING].text, finding);
    for (size_t i = 0; i < ARRAY_LEN(screen_finding_labels); i++)
        screen_put_facts(&parts[SCREEN_FINDING].text, SCREEN_FINDING_INDENT,
                         facts, screen_finding_labels[i]);
    for (size_t i = 0; i < ARRAY_LEN(screen_command_labels) &&
                       parts[SCREEN_COMMAND].text.len == 0;
         i++)
        screen_put_facts(&parts[SCREEN_COMMAND].text, SCREEN_FINDING_INDENT,
                         facts, screen_command_labels[i]);
}

static void
screen_put_findings(struct glance_part *parts, const json_t *hunt)
{
    json_t *findings = json_object_get(hunt, "findings"), *finding;
    size_t i;

    json_array_foreach (findings, i, finding) {
        if (json_get_string(finding, "known") != NULL)
            continue;
        if (parts[SCREEN_FINDING].text.len == 0)
            screen_put_finding(parts, hunt, finding);
        else
            screen_put_title(&parts[SCREEN_OTHER_FINDINGS].text, finding);
    }
    json_array_foreach (findings, i, finding)
        if (json_get_string(finding, "known") != NULL)
            screen_put_title(&parts[SCREEN_OTHER_FINDINGS].text, finding);
}

static void
screen_fit(struct buf *out, const json_t *hunt, size_t width)
{
    struct glance_part parts[SCREEN_PART_COUNT] = {
        [SCREEN_FINDING] = {.weight = 5},
        [SCREEN_OTHER_FINDINGS] = {.weight = 3},
        [SCREEN_SUSPECTS] = {.weight = 1},
        [SCREEN_PROBLEMS] = {.weight = 3},
        [SCREEN_COVERAGE] = {.weight = 1},
        [SCREEN_GAPS] = {.weight = 2},
    };
    json_auto_t *facts = hunt_report_coverage(hunt);

    for (size_t i = 0; i < SCREEN_PART_COUNT; i++)
        parts[i].text.max = out->max;
    screen_put_findings(parts, hunt);
    screen_put_tracked(&parts[SCREEN_SUSPECTS].text, hunt);
    suspects_text(&parts[SCREEN_SUSPECTS].text,
                  json_object_get(hunt, "suspects"), SCREEN_LABEL_WIDTH);
    for (size_t i = 0; i < ARRAY_LEN(screen_problem_labels); i++)
        screen_put_facts(&parts[SCREEN_PROBLEMS].text, 0, facts,
                         screen_problem_labels[i]);
    for (size_t i = 0; i < ARRAY_LEN(screen_coverage_labels); i++)
        screen_put_facts(&parts[SCREEN_COVERAGE].text, 0, facts,
                         screen_coverage_labels[i]);
    held_text(&parts[SCREEN_HELD].text, &parts[SCREEN_GAPS].text,
              json_object_get(hunt, "properties"), SCREEN_LABEL_WIDTH);
    screen_put_verdict(&parts[SCREEN_VERDICT].text, hunt);
    glance_fit(out, parts, SCREEN_PART_COUNT, width, SCREEN_LABEL_WIDTH);
    for (size_t i = 0; i < SCREEN_PART_COUNT; i++)
        buf_release(&parts[i].text);
}

void
hunt_report_print(const json_t *hunt)
{
    CLEANUP(buf_release) struct buf text = {.max = HUNT_REPORT_BYTES_MAX};
    size_t width = terminal_columns(STDOUT_FILENO);

    if (width > 0 && !terminal_is_verbose()) {
        screen_fit(&text, hunt, width);
        fputs(buf_text(&text), stdout);
    } else {
        hunt_report_text(hunt, &text);
        terminal_print(stdout, buf_text(&text), SCREEN_LABEL_WIDTH);
    }
}
