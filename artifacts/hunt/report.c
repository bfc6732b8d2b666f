/* SPDX-License-Identifier: Apache-2.0 */
/* The order of a hunt's report, and its JUnit XML. text.c has the facts. */
#include "config.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/caveats.h"
#include "artifacts/functions.h"
#include "artifacts/held.h"
#include "artifacts/hunt/pair-table.h"
#include "artifacts/hunt/pictures.h"
#include "artifacts/hunt/report.h"
#include "artifacts/junit.h"
#include "artifacts/page/page.h"
#include "artifacts/suspects.h"
#include "artifacts/tracked/tracked.h"
#include "artifacts/untested.h"
#include "base/json-get.h"
#include "base/text/quote.h"
#include "base/text/terminal.h"

#define HUNT_PATH_BYTES                                                        \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_/"

/* ---- findings ---- */

char *
hunt_report_bundle(const char *dir, const json_t *finding)
{
    const char *bundle = json_get_text(finding, "bundle");

    return isalpha((unsigned char)bundle[0]) &&
                   bundle[strspn(bundle, HUNT_PATH_BYTES)] == '\0'
               ? xasprintf("%s/%s", dir, bundle)
               : NULL;
}

void
hunt_report_link_files(struct doc *parent, const char *bundle)
{
    static const char *const names[] = {BUNDLE_HISTORY, BUNDLE_LOGS,
                                        "scenario.yaml", "repro.sh",
                                        BUNDLE_MANIFEST};

    doc_link_files(parent, bundle, names, ARRAY_LEN(names));
}

void
hunt_report_list_witnesses(const json_t *hunt, const char *dir,
                           struct texts *bundles)
{
    const json_t *finding, *one;
    size_t i, k;

    json_array_foreach (json_object_get(hunt, "findings"), i, finding) {
        CLEANUP_FREE char *bundle = hunt_report_bundle(dir, finding);
        CLEANUP(manifest_release) struct manifest m = manifest_load(bundle);

        json_array_foreach (m.analysis.findings, k, one)
            if (DICT_GET(*bundles, json_get_text(one, "signature")) == NULL)
                DICT_PUT(*bundles, json_get_text(one, "signature"))->text =
                    xstrdup(bundle);
    }
}

const json_t *
hunt_report_lead(const json_t *hunt)
{
    const json_t *finding;
    size_t i;

    json_array_foreach (json_object_get(hunt, "findings"), i, finding)
        if (json_object_get(finding, "known") == NULL)
            return finding;
    return NULL;
}

/* A screen has room for the facts of one finding. */
static void
hunt_add_finding(struct doc *parent, const json_t *hunt, const json_t *finding,
                 const char *dir)
{
    const char *known = json_get_string(finding, "known");
    int64_t number = json_get_int(finding, "number");
    bool leads = finding == hunt_report_lead(hunt);
    CLEANUP_FREE char *id = xasprintf("finding-%" PRId64, number);
    CLEANUP_FREE char *bundle = hunt_report_bundle(dir, finding);
    CLEANUP(manifest_release) struct manifest manifest = manifest_load(bundle);
    struct doc *card = doc_add(parent, DOC_CARD, "%sfinding %" PRId64 ": %s",
                               known != NULL ? "known " : "", number,
                               json_get_text(finding, "title"));
    size_t first;

    doc_weigh(doc_mark(card, id, NULL), leads ? 8 : 1, false);
    doc_web_link(doc_only(doc_fact(card, "known", NULL), DOC_DETAIL),
                 known ?: "");
    first = card->parts.count;
    doc_only(doc_fact(card, "found", "%.400s", json_get_text(finding, "text")),
             leads ? DOC_FILES : DOC_DETAIL);
    hunt_report_add_steps(card, finding, dir);
    hunt_report_add_facts(card, hunt, finding);
    if (bundle != NULL)
        buf_puts(&page_link_witness(
                      doc_only(doc_fact(card, "bundle", NULL), DOC_DETAIL),
                      bundle, json_get_text(finding, "lead"))
                      ->text,
                 bundle);
    hunt_report_link_files(doc_only(doc_fact(card, "files", NULL), DOC_FILES),
                           bundle);
    if (json_get_string(finding, "scenario") != NULL)
        doc_link_files(doc_only(doc_fact(card, "to repeat it", NULL), DOC_PAGE),
                       dir, &(const char *){json_get_text(finding, "scenario")},
                       1);
    for (size_t i = first; !leads && i < card->parts.count; i++)
        doc_only(card->parts.items[i], known != NULL ? DOC_FILES : DOC_DETAIL);
    picture_draw_finding(
        &manifest, json_get_text(finding, "lead"),
        json_get_text(finding, "checker"),
        "The faults of the trial that found it, before shrinking.",
        doc_buf(card, DOC_FIGURE));
}

void
hunt_report_add_findings(struct doc *parent, const json_t *hunt,
                         const char *dir)
{
    const json_t *lead = hunt_report_lead(hunt), *item;
    struct doc *others;
    size_t i;

    if (lead != NULL)
        hunt_add_finding(parent, hunt, lead, dir);
    others = doc_weigh(doc_add(parent, DOC_SECTION, NULL), 3, false);
    for (int known = 0; known < 2; known++)
        json_array_foreach (json_object_get(hunt, "findings"), i, item)
            if (item != lead &&
                (json_object_get(item, "known") != NULL) == known)
                hunt_add_finding(others, hunt, item, dir);
}

/* ---- the whole ---- */

/* Returns why a hunt without a finding has not passed, or NULL. The caller
 * frees. */
static char *
hunt_find_cause(const json_t *hunt)
{
    const json_t *problem = json_array_find(json_object_get(hunt, "problems"),
                                            "status", hunt_report_status(hunt));

    return xstrdup_or_null(json_get_string(problem, "text"))
               ?: untested_find_cause(hunt);
}

void
hunt_report_put_sentence(const json_t *hunt, struct buf *out)
{
    const json_t *lead = hunt_report_lead(hunt);
    const char *status = hunt_report_status(hunt);
    CLEANUP_FREE char *cause = hunt_find_cause(hunt);

    if (lead != NULL) {
        buf_printf(
            out, "%s broke a promise: %s", json_get_text(hunt, "system"),
            json_get_string_or(lead, "text", json_get_text(lead, "title")));
        return;
    }
    buf_printf(out, "The hunt of %s %s ", json_get_text(hunt, "system"),
               string_is(status, "running") ? "has so far made" : "made");
    hunt_report_headline(hunt, out);
    if (string_is(status, "violation"))
        buf_puts(out, json_get_bool(hunt, "strict")
                          ? ", but --strict counts its suspects"
                          : ", but a run had a violation");
    else if (string_is(status, "interrupted"))
        buf_puts(out, ", and was interrupted");
    else if (!string_is(status, "passed") && !string_is(status, "running"))
        buf_printf(out, ", but that is no pass%s%s", cause == NULL ? "" : ": ",
                   cause ?: "");
}

static void
hunt_add_opening(struct doc *root, const json_t *hunt, const char *dir)
{
    const char *status = hunt_report_status(hunt);
    CLEANUP_FREE char *class = xasprintf("badge %s", status);
    CLEANUP(buf_release) struct buf sentence = {.max = DOC_BYTES_MAX};
    struct buf *line;

    hunt_report_put_sentence(hunt, &sentence);
    doc_sentence(root, buf_text(&sentence), root->is_brief);
    /* A search that finds nothing has proven nothing. */
    if (!string_is(status, "passed")) {
        doc_mark(doc_add(root, DOC_PLAIN, "%s", status), NULL, class);
        doc_only(doc_add(root, DOC_PLAIN, ":"), DOC_MARKDOWN);
        doc_add(root, DOC_PLAIN, " ");
    }
    doc_add(root, DOC_PLAIN, "Hunt of %s", json_get_text(hunt, "system"));
    line = &doc_only(doc_mark(doc_add(root, DOC_PARAGRAPH, NULL), NULL, "dim"),
                     DOC_FILES)
                ->text;
    hunt_report_headline(hunt, line);
    buf_printf(line,
               " after %" PRId64 " of %" PRId64 " s, with the provider %s",
               json_get_int(hunt, "spent_ms") / 1000,
               json_get_int(hunt, "budget_ms") / 1000,
               json_get_text(hunt, "provider"));
    caveats_put_knobs(line, hunt, " and ", NULL);
    buf_printf(line, "; Ordeal %s", json_get_text(hunt, "version"));
    if (json_get_string(json_object_get(hunt, "record"), "commit") != NULL)
        buf_printf(line, "; commit %.12s",
                   json_get_text(json_object_get(hunt, "record"), "commit"));
    if (string_is(status, "interrupted"))
        doc_path(doc_add(doc_fact(root, "continue", NULL), DOC_COMMAND,
                         "ordeal hunt --resume "),
                 dir);
}

static void
hunt_add_coverage(struct doc *root, const json_t *hunt)
{
    struct doc *s = doc_add(root, DOC_SECTION, "What was covered");
    struct doc *fold;
    struct buf *events;
    const json_t *item;
    size_t i;

    hunt_report_add_coverage(doc_weigh(s, 1, root->is_brief), hunt);
    fold = doc_add(s, DOC_FOLD,
                   "Events at which no fault was aimed, except by the walk");
    events = doc_buf(doc_only(fold, DOC_PAGE), DOC_LINES);
    json_array_foreach (json_get_path(hunt, "events", "never_hit"), i, item)
        buf_printf(events, "%s\n", json_string_value(item) ?: "");
    hunt_draw_crash_points(hunt, doc_buf(root, DOC_FIGURE));
    hunt_draw_coverage(hunt, doc_buf(root, DOC_FIGURE));
}

struct doc *
hunt_report_new(const json_t *hunt, const char *dir, struct doc_layout layout)
{
    CLEANUP(tracked_release) struct tracked tracked = tracked_from_state(hunt);
    const json_t *properties = json_object_get(hunt, "properties");
    const char *status = hunt_report_status(hunt);
    CLEANUP(texts_release) struct texts bundles = {0};
    struct doc *root = doc_new(), *s;
    struct buf *last;

    root->is_brief = string_is(status, "passed") &&
                     json_array_size(json_object_get(hunt, "findings")) == 0 &&
                     !tracked_any_blocks(&tracked) && !terminal_is_verbose();
    hunt_add_opening(root, hunt, dir);
    if (untested_leads(hunt))
        hunt_report_add_untested(root, hunt);
    hunt_report_add_findings(root, hunt, dir);
    held_report_broken(root, properties);
    s = doc_add(root, DOC_SECTION, "Over all gates and hunts");
    hunt_report_list_witnesses(hunt, dir, &bundles);
    tracked_report(doc_weigh(s, 2, false), &tracked, false, &bundles);
    tracked_report_next(
        s,
        tracked_find_urgent(&tracked,
                            json_get_string(hunt_report_lead(hunt), "lead")),
        dir);
    hunt_report_add_problems(
        doc_weigh(doc_add(root, DOC_SECTION, "Problems"), 3, false), hunt);
    suspects_report(root, json_object_get(hunt, "suspects"));
    hunt_add_coverage(root, hunt);
    held_report(root, properties, layout);
    if (!untested_leads(hunt))
        hunt_report_add_untested(root, hunt);
    pair_report_add_untried(root, hunt);
    functions_report(root, dir);
    held_report_table(root, properties);
    doc_only(doc_fact(root, "report", "%s/" PAGE_FILE, dir), DOC_TEXT);
    last = &doc_only(doc_add(root, DOC_PARAGRAPH, NULL), DOC_TEXT)->text;
    if (!string_is(status, "passed"))
        buf_printf(last, "%s: ", status);
    hunt_report_headline(hunt, last);
    caveats_put(last, hunt);
    return root;
}

/* ---- JUnit ---- */

/* Frees the facts, which become the output of the case. */
static void
hunt_add_case(struct junit *j, const json_t *hunt, struct junit_case c,
              struct doc *facts)
{
    CLEANUP_FREE char *classname =
        xasprintf("hunt.%s", json_get_text(hunt, "system"));
    CLEANUP(buf_release) struct buf output = {.max = REPORT_TEXT_BYTES_MAX};

    doc_write_text(&output, facts,
                   (struct doc_layout){DOC_LOG, 0, HUNT_LABEL_WIDTH});
    doc_free_p(&facts);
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
    const char *dir = json_get_text(hunt, "directory");
    struct doc *facts = doc_new();
    json_t *finding;
    size_t i;

    hunt_report_add_problems(facts, hunt);
    hunt_report_add_coverage(facts, hunt);
    hunt_report_add_untested(facts, hunt);
    hunt_add_case(
        &j, hunt,
        (struct junit_case){.name = "coverage",
                            .result = broke ? JUNIT_ERROR : JUNIT_PASSED,
                            .message = status},
        facts);
    json_array_foreach ((json_t *)findings, i, finding) {
        const char *known = json_get_string(finding, "known");
        const struct junit_case c = {
            .name = json_get_text(finding, "title"),
            .result = known == NULL ? JUNIT_FAILURE : JUNIT_SKIPPED,
            .message = known ?: json_get_text(finding, "text")};

        hunt_add_finding(facts = doc_new(), hunt, finding, dir);
        hunt_add_case(&j, hunt, c, facts);
    }
    junit_finish(&j, out);
}
