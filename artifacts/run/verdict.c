/* SPDX-License-Identifier: Apache-2.0 */
/* Scripts read the lines of a pipe, so their labels are released. */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "analyzer/properties.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/glance.h"
#include "artifacts/held.h"
#include "artifacts/page/timeline.h"
#include "artifacts/report.h"
#include "artifacts/run/sections.h"
#include "artifacts/suspects.h"
#include "base/json-get.h"
#include "base/tally.h"
#include "base/text/terminal.h"
#include "base/text/utf8.h"

/* A screen and Markdown cut a longer reason. */
#define VERDICT_REASON_BYTES 400u
#define VERDICT_EXCHANGE_TAIL_SHARE 4
#define VERDICT_EXCHANGE_LINES 4

static const char *
verdict_status(const struct page *p)
{
    return manifest_status_word(p->manifest);
}

/* Returns the width to which lines are cut, or 0. */
static size_t
verdict_width(const struct page *p)
{
    const struct doc_layout *terminal = p->source->terminal;

    return terminal != NULL && terminal->medium == DOC_SCREEN ? terminal->width
                                                              : 0;
}

/* ---- the title ---- */

/* A gate names its canaries so, and writes their scenarios as JSON. A user's
 * scenario of such a name is one only if it breaks the system too. */
bool
verdict_is_canary(const struct page *p)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", p->dir);
    json_auto_t *scenario = NULL;

    if (strstr(p->manifest->scenario ?: "", "-canary") == NULL)
        return false;
    scenario = json_load_file(path, 0, NULL);
    return json_object_get(scenario, "tamper") != NULL ||
           json_is_true(json_get_path(scenario, "nemesis", "beyond_budget"));
}

static void
verdict_add_heading(struct doc *root, const struct page *p)
{
    const char *scenario = p->manifest->scenario ?: "?";
    const char *anomaly = json_get_string(p->diagnosis, "anomaly");
    bool is_wanted =
        p->manifest->status == STATUS_VIOLATION && verdict_is_canary(p);
    CLEANUP_FREE char *class =
        xasprintf("badge %s%s", verdict_status(p), is_wanted ? " wanted" : "");

    doc_mark(root, "verdict", NULL);
    doc_mark(doc_add(root, DOC_PLAIN, "%s",
                     is_wanted ? "canary detected" : verdict_status(p)),
             NULL, class);
    doc_only(doc_add(root, DOC_PLAIN, " %s",
                     json_get_string_or(p->diagnosis, "headline", scenario)),
             DOC_PAGE);
    doc_only(anomaly == NULL ? doc_add(root, DOC_PLAIN, ": %s", scenario)
                             : doc_add(root, DOC_PLAIN, ": %s in %s", anomaly,
                                       p->manifest->system ?: scenario),
             DOC_MARKDOWN);
}

void
verdict_add_title(struct doc *root, const struct page *p)
{
    const struct manifest *m = p->manifest;

    verdict_add_heading(root, p);
    doc_only(doc_fact(root, verdict_status(p), "%s  (seed %s)",
                      m->scenario ?: "", m->seed ?: ""),
             DOC_TEXT);
    if (m->bug != NULL)
        doc_only(doc_add(root, DOC_PARAGRAPH,
                         "This run has the planted bug %s.", m->bug),
                 DOC_FILES);
    if (verdict_is_canary(p))
        doc_only(doc_add(root, DOC_PARAGRAPH, PAGE_CANARY), DOC_FILES);
}

/* ---- what happened ---- */

static void
verdict_add_checks(struct doc *root, const struct page *p)
{
    CLEANUP(result_free_p)
    struct workload_result *r = manifest_result(p->manifest);
    struct doc *lines = doc_only(doc_add(root, DOC_LINES, NULL), DOC_SCREEN);
    bool passed = p->manifest->status == STATUS_PASSED;

    if (r->properties.count == 0 || verdict_width(p) == 0 ||
        !(passed || p->manifest->status == STATUS_VIOLATION))
        return;
    glance_put_anomalies(&lines->text, r, verdict_width(p));
    if (!passed)
        return;
    lines = doc_only(doc_add(root, DOC_LINES, NULL), DOC_SCREEN);
    glance_put_others(&doc_weigh(lines, HELD_BRIEF_WEIGHT, false)->text, r,
                      verdict_width(p), RUN_INDENT);
}

static void
verdict_add_broken(struct doc *root, const struct page *p)
{
    struct doc *line = doc_only(doc_fact(root, "broken", NULL), DOC_DETAIL);
    CLEANUP(strings_release) struct strings seen = {0};
    const json_t *item;
    size_t i;

    json_array_foreach (p->properties, i, item)
        if (json_get_is(item, "state", "violated") &&
            strings_add(&seen, json_get_text(item, "text")))
            buf_printf(&line->text, "%s'%s'", seen.count > 1 ? ", " : "",
                       json_get_text(item, "text"));
}

/* A page draws the steps of a job. */
static void
verdict_add_steps(struct doc *root, const struct page *p)
{
    struct doc *steps = doc_weigh(doc_fact(root, "steps", NULL), 3, false);
    const json_t *step;
    size_t i;

    doc_mark(steps, "wrong", NULL);
    if (page_has_story(p->diagnosis))
        doc_only(steps, DOC_TEXT | DOC_MARKDOWN);
    json_array_foreach (json_object_get(p->diagnosis, "steps"), i, step)
        doc_only(doc_add(doc_item(steps, NULL, "%.3f s: %s",
                                  json_get_number(step, "time_ns") / 1e9,
                                  json_get_text(step, "text")),
                         DOC_PLAIN, "%s", page_step_position(&p->lead, step)),
                 DOC_PAGE);
}

void
verdict_add_story(struct doc *root, const struct page *p)
{
    struct doc *found =
        doc_fact(root, "found", "%s", json_get_text(p->diagnosis, "headline"));

    doc_only(doc_weigh(found, 6, false), DOC_TEXT | DOC_MARKDOWN);
    if (p->source->terminal == NULL)
        page_story(root, p, p->diagnosis);
    if (p->diagnosis != NULL)
        next_add_first(root, p);
    verdict_add_checks(root, p);
    verdict_add_broken(root, p);
    verdict_add_steps(root, p);
}

/* ---- what has held ---- */

static void
verdict_put_load(struct buf *out, const struct page *p)
{
    json_auto_t *counts = json_object();
    const char *kind, *before = " under";
    json_t *item;

    FOR_EACH (f, p->manifest->faults)
        if (f->effect == FAULT_RESULT_CONFIRMED)
            tally_add(counts, f->fault, 1);
    buf_printf(out, "%" PRId64 " successful operations%s",
               json_get_int(json_object_get(p->analysis, "operations"), "ok"),
               json_object_size(counts) == 0 ? " under no fault" : "");
    json_object_foreach (counts, kind, item) {
        buf_printf(out, "%s %s (%" PRId64 ")", before, kind,
                   json_get_int(counts, kind));
        before = ",";
    }
}

void
verdict_add_held(struct doc *root, const struct page *p)
{
    CLEANUP(buf_release) struct buf claims = {.max = DOC_BYTES_MAX};
    struct doc *held, *load;

    if (p->lead.checker == NULL)
        held_report_checks(root, p->properties);
    if (p->manifest->status != STATUS_PASSED)
        return;
    held_put_claims(&claims, p->properties, "\n");
    buf_puts(&claims, "; ");
    verdict_put_load(&claims, p);
    held = doc_only(doc_add(root, DOC_SECTION, NULL), DOC_LOG | DOC_MARKDOWN);
    held->rest_label = "held";
    doc_items(doc_weigh(held, HELD_BRIEF_WEIGHT, false), "held",
              buf_text(&claims));
    load = doc_only(doc_fact(root, "load", NULL), DOC_SCREEN);
    verdict_put_load(&doc_weigh(load, 0, true)->text, p);
}

/* ---- why ---- */

/* A run lacks evidence anyway once a phase has failed. */
static bool
verdict_shows_evidence(const struct page *p)
{
    bool failed = false;

    FOR_EACH (phase, p->manifest->phases)
        failed |= string_is(phase->problem, "failed");
    return p->source->verbose || p->manifest->status != STATUS_INFRA || !failed;
}

/* A page has the findings in full, and a screen only the leading one. */
static unsigned
verdict_reason_media(const struct page *p, const struct manifest_reason *reason)
{
    const json_t *own = diagnosis_of(p->diagnosis, reason->name ?: "");

    if (reason->cause == CAUSE_EVIDENCE && !verdict_shows_evidence(p))
        return DOC_FILES;
    if (reason->cause == CAUSE_EVIDENCE &&
        p->manifest->status == STATUS_VIOLATION)
        return DOC_TEXT | DOC_MARKDOWN;
    if (reason->status != STATUS_VIOLATION || reason->cause != CAUSE_CHECKER)
        return DOC_ALL;
    return DOC_LOG | DOC_MARKDOWN |
           (own == NULL || own == p->diagnosis ? DOC_SCREEN : 0);
}

static void
verdict_add_reason(struct doc *d, const struct page *p,
                   const struct manifest_reason *reason)
{
    const char *text = reason->text;
    size_t line = strcspn(text, "\n");
    size_t head = utf8_cut(text, line, VERDICT_REASON_BYTES);
    struct doc *why = doc_fact(
        d, "why", "%s: %.*s", run_status_name(reason->status), (int)head, text);

    doc_only(why, verdict_reason_media(p, reason));
    doc_only(doc_add(why, DOC_PLAIN, "%.*s", (int)(line - head), text + head),
             DOC_LOG | DOC_PAGE);
    doc_only(doc_add(why, DOC_PLAIN, "%s", head < line ? " ..." : ""),
             DOC_SCREEN | DOC_MARKDOWN);
    doc_add(why, DOC_LINES, "%s", text + line + (text[line] == '\n'));
    if (reason->cause == CAUSE_CHECKER)
        report_quote(json_array_find(p->manifest->analysis.checkers, "checker",
                                     reason->name ?: ""),
                     "| ", doc_buf(why, DOC_LINES));
}

void
verdict_add_reasons(struct doc *root, const struct page *p)
{
    struct doc *all = doc_weigh(doc_add(root, DOC_SECTION, NULL), 4, false);

    FOR_EACH (reason, p->manifest->reasons)
        verdict_add_reason(all, p, reason);
}

/* ---- the proof, on a terminal ---- */

/* A screen gets the first and the last lines, which contradict each other. A
 * body may be one long word, so its cut does not wait for a space. Its end
 * stays, because results often follow an id. */
static void
verdict_put_exchange(struct buf *out, const struct page *p)
{
    CLEANUP(buf_release) struct buf lines = {.max = DOC_BYTES_MAX};
    size_t width = verdict_width(p), left = 0, shown = 0;
    size_t room = width > 2 * RUN_INDENT ? width - RUN_INDENT : SIZE_MAX;
    size_t end = width / VERDICT_EXCHANGE_TAIL_SHARE;

    diagnosis_put_exchange(p->diagnosis, "", &lines);
    for (size_t i = 0; i < lines.len; i++)
        left += lines.data[i] == '\n';
    for (char *rest = lines.data; left > 0; left--) {
        const char *line = strsep(&rest, "\n"), *tail;
        size_t len = strlen(line);

        if (width > 0 && shown >= VERDICT_EXCHANGE_LINES / 2 &&
            left > VERDICT_EXCHANGE_LINES / 2)
            continue;
        shown++;
        if (len <= room) {
            buf_printf(out, "%s\n", line);
            continue;
        }
        tail = line + len - end;
        buf_printf(out, "%.*s...%s\n",
                   (int)utf8_cut(line, len, room - strlen("...") - end), line,
                   tail + utf8_span(tail, 0));
    }
}

static void
verdict_add_others(struct doc *root, const struct page *p)
{
    struct doc *also = doc_only(doc_fact(root, "also", NULL), DOC_SCREEN);
    struct doc *types = doc_fact(root, "types", NULL);
    const json_t *anomalies = json_object_get(p->analysis, "anomalies"), *item;
    size_t i;

    json_array_foreach (json_object_get(p->diagnosis, "others"), i, item) {
        const char *name = json_get_text(item, "anomaly");

        if (!json_get_is(p->diagnosis, "anomaly", name))
            buf_printf(&also->text, "%s%s", also->text.len > 0 ? ", " : "",
                       name);
    }
    json_array_foreach (json_array_size(anomalies) > 1 ? anomalies : NULL, i,
                        item)
        buf_printf(&types->text, "%s%s", i > 0 ? ", " : "",
                   json_get_text(item, "type"));
}

static void
verdict_put_timeline(struct buf *out, const struct page *p)
{
    CLEANUP(buf_release) struct buf lines = {.max = DOC_BYTES_MAX};
    size_t width = verdict_width(p);

    timeline_text(p->timeline, MOMENT_KIND_COUNT, TIMELINE_LINES_MAX, &lines);
    for (char *rest = lines.data; rest != NULL && *rest != '\0';) {
        CLEANUP_FREE char *cut = terminal_cut(
            strsep(&rest, "\n"), width > RUN_INDENT ? width - RUN_INDENT : 0);

        buf_printf(out, "%s\n", cut);
    }
}

void
verdict_add_proof(struct doc *root, const struct page *p)
{
    verdict_put_exchange(doc_buf(doc_fact(root, "sent", NULL), DOC_LINES), p);
    verdict_add_others(root, p);
    if (p->diagnosis != NULL)
        verdict_put_timeline(
            doc_buf(doc_weigh(doc_fact(root, "nodes", NULL), 0, true),
                    DOC_LINES),
            p);
}

/* Names each key of system.yaml that can declare a finding intended, once. A
 * system without a client has no system.yaml. */
void
verdict_add_hints(struct doc *d, const struct page *p)
{
    CLEANUP_FREE char *path = xasprintf("%s/system.json", p->dir);
    json_auto_t *system = json_load_file(path, 0, NULL);
    CLEANUP(strings_release) struct strings said = {0};
    const json_t *finding;
    size_t i;

    json_array_foreach (p->manifest->analysis.findings, i, finding) {
        const char *hint =
            suspects_setting_hint(json_get_string(finding, "setting"));

        if (hint != NULL && json_object_get(system, "client") != NULL &&
            strings_add(&said, hint))
            doc_fact(d, "hint", "%s", hint);
    }
}

void
verdict_add_evidence(struct doc *root, const struct page *p)
{
    struct doc *all = doc_only(doc_add(root, DOC_SECTION, NULL), DOC_LOG);
    bool verbose = p->source->verbose;
    const json_t *item;
    size_t i;

    FOR_EACH (e, p->manifest->evidence)
        if (verbose || (!e->ok && verdict_shows_evidence(p)))
            doc_fact(all, "", "%-20s %8" PRId64 "  (at least %" PRId64 ")%s",
                     e->name, e->value, e->minimum, e->ok ? "" : "  TOO FEW");
    json_array_foreach (p->manifest->analysis.checkers, i, item)
        if (verbose && json_get_is(item, "verdict", "not_applicable"))
            doc_fact(all, "skipped", "%s is not applicable: %s",
                     json_get_text(item, "checker"),
                     json_get_text(item, "reason"));
}
