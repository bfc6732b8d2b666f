/* SPDX-License-Identifier: Apache-2.0 */
/* A hunt as an HTML page and as JUnit XML. */
#include "config.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/hunt/pair-table.h"
#include "artifacts/hunt/pictures.h"
#include "artifacts/hunt/report.h"
#include "artifacts/junit.h"
#include "artifacts/never-ran.h"
#include "artifacts/page/html.h"
#include "artifacts/page/page.h"
#include "artifacts/suspects.h"
#include "artifacts/tracked/tracked.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define HUNT_PATH_BYTES                                                        \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_/"

/* Writes each label and text as an item of a <dl>; takes the facts. */
static void
hunt_facts_markup(json_t *facts, struct buf *out)
{
    json_t *fact;
    size_t i;

    json_array_foreach (facts, i, fact) {
        html_put(out, "<dt>", json_string_value(json_array_get(fact, 0)),
                 "</dt>");
        html_put(out, "<dd>", json_string_value(json_array_get(fact, 1)),
                 "</dd>\n");
    }
    json_decref(facts);
}

json_t *
hunt_report_manifest(const char *dir, const json_t *finding)
{
    const char *bundle = json_get_text(finding, "bundle");
    CLEANUP_FREE char *path = xasprintf("%s/%s", dir, bundle);

    return isalpha((unsigned char)bundle[0]) &&
                   bundle[strspn(bundle, HUNT_PATH_BYTES)] == '\0'
               ? bundle_manifest(path)
               : NULL;
}

static void
hunt_finding_html(const json_t *hunt, const json_t *finding,
                  const struct hunt_location *at, struct buf *out)
{
    json_auto_t *manifest = hunt_report_manifest(at->dir, finding);
    bool known = json_object_get(finding, "known") != NULL;
    int64_t number = json_get_int(finding, "number");

    buf_printf(out, "<h2 id=\"finding-%" PRId64 "\">%s %" PRId64 ": ", number,
               known ? "Known finding" : "Finding", number);
    html_put(out, "", json_get_text(finding, "title"), "</h2>\n");
    picture_draw_finding(
        manifest, json_get_text(finding, "lead"),
        json_get_text(finding, "checker"),
        "The faults of the trial that found it, before shrinking.", out);
    buf_printf(out, "<dl%s>\n", known ? "" : " class=\"card\"");
    hunt_facts_markup(hunt_report_finding(hunt, finding), out);
    buf_puts(out, "</dl>\n");
    if (manifest != NULL)
        buf_printf(out,
                   "<p><a href=\"%s%s%s\">The report of this run</a></p>\n",
                   at->before, json_get_text(finding, "bundle"), at->after);
}

void
hunt_report_findings(const json_t *hunt, const struct hunt_location *at,
                     struct buf *out)
{
    json_t *item;
    size_t i;

    for (int known = 0; known < 2; known++)
        json_array_foreach (json_object_get(hunt, "findings"), i, item)
            if ((json_object_get(item, "known") != NULL) == known)
                hunt_finding_html(hunt, item, at, out);
}

void
hunt_report_body(const json_t *hunt, const struct hunt_location *at,
                 struct buf *out)
{
    CLEANUP(tracked_release) struct tracked tracked = tracked_from_state(hunt);
    const json_t *never = json_get_path(hunt, "events", "never_hit");
    const char *status = hunt_report_status(hunt);
    json_t *item;
    size_t i;

    buf_puts(out, "<p>");
    if (strcmp(status, "passed") != 0) {
        buf_puts(out, "<span class=\"badge ");
        text_xml(out, status);
        buf_puts(out, "\">");
        text_xml(out, status);
        buf_puts(out, "</span> ");
    }
    hunt_report_headline(hunt, out);
    buf_printf(out,
               " <span class=\"dim\">after %" PRId64 " of %" PRId64
               " s, with the provider ",
               json_get_int(hunt, "spent_ms") / 1000,
               json_get_int(hunt, "budget_ms") / 1000);
    text_xml(out, json_get_text(hunt, "provider"));
    never_ran_put_knobs(out, hunt, " and ", text_xml);
    buf_puts(out, "</span></p>\n");
    hunt_report_findings(hunt, at, out);
    if (tracked.findings.count > 0) {
        buf_puts(out, "<h2>Over all gates and hunts</h2>\n");
        tracked_html(out, &tracked);
    }
    suspects_html(out, json_object_get(hunt, "suspects"));
    html_untested(out, "<h2>Not tested</h2>\n", hunt);
    hunt_draw_crash_points(hunt, out);
    hunt_draw_coverage(hunt, out);
    html_properties(out, hunt);
    pair_report_html(hunt, out);
    buf_puts(out, "<h2>What was covered</h2>\n<dl>\n");
    hunt_facts_markup(hunt_report_coverage(hunt), out);
    buf_puts(out, "</dl>\n");
    if (json_array_size(never) == 0)
        return;
    buf_puts(out,
             "<details><summary>Events at which no fault was aimed, except "
             "by the walk</summary>"
             "<pre tabindex=\"0\">");
    json_array_foreach ((json_t *)never, i, item) {
        text_xml(out, json_is_string(item) ? json_string_value(item) : "");
        buf_puts(out, "\n");
    }
    buf_puts(out, "</pre></details>\n");
}

void
hunt_report_html(const json_t *hunt, struct buf *out)
{
    CLEANUP_FREE char *title =
        xasprintf("Hunt of %s", json_get_text(hunt, "system"));

    html_begin(out, title);
    html_put(out, "<h1>", title, "</h1>\n");
    html_put(out, "<p class=\"dim\">Ordeal ", json_get_text(hunt, "version"),
             "</p>\n");
    hunt_report_body(hunt,
                     &(struct hunt_location){json_get_text(hunt, "directory"),
                                             "", "/" PAGE_FILE},
                     out);
    buf_puts(out, HTML_END);
}

/* Takes the facts, which become the output of the case. */
static void
hunt_add_case(struct junit *j, const json_t *hunt, struct junit_case c,
              json_t *facts)
{
    CLEANUP_FREE char *classname =
        xasprintf("hunt.%s", json_get_text(hunt, "system"));
    CLEANUP(buf_release) struct buf output = {.max = REPORT_TEXT_BYTES_MAX};
    json_t *fact;
    size_t i;

    json_array_foreach (facts, i, fact)
        buf_printf(&output, "%s: %s\n",
                   json_string_value(json_array_get(fact, 0)),
                   json_string_value(json_array_get(fact, 1)));
    json_decref(facts);
    c.classname = classname;
    c.output = buf_text(&output);
    junit_add(j, &c);
}

void
hunt_report_junit(const json_t *hunt, struct buf *out)
{
    const json_t *findings = json_object_get(hunt, "findings");
    const char *status = hunt_report_status(hunt);
    unsigned failures = hunt_report_new_count(hunt);
    /* With --strict a violation may have no finding. */
    bool broke = strcmp(status, "passed") != 0 &&
                 (strcmp(status, "violation") != 0 || failures == 0);
    struct junit j = {.name = "hunt",
                      .seconds = (double)json_get_int(hunt, "spent_ms") / 1e3};
    json_t *finding;
    size_t i;

    hunt_add_case(
        &j, hunt,
        (struct junit_case){.name = "coverage",
                            .result = broke ? JUNIT_ERROR : JUNIT_PASSED,
                            .message = status},
        hunt_report_coverage(hunt));
    json_array_foreach ((json_t *)findings, i, finding) {
        const char *known = json_get_string(finding, "known");
        const struct junit_case c = {
            .name = json_get_text(finding, "title"),
            .result = known == NULL ? JUNIT_FAILURE : JUNIT_SKIPPED,
            .message = known ?: json_get_text(finding, "text")};

        hunt_add_case(&j, hunt, c, hunt_report_finding(hunt, finding));
    }
    junit_finish(&j, out);
}
