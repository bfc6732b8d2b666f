/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The page from top to bottom.  The verdict and, if there is one, the violation
 * come first, or else the three checks and the time without service; then how
 * it went over time; then what the verdict rests on, and what it does not say.
 */
#include "config.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <string.h>

#include "analyzer/result-service.h"
#include "analyzer/table/outline.h"
#include "analyzer/table/service.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "artifacts/held.h"
#include "artifacts/page/html.h"
#include "artifacts/page/timeline.h"
#include "artifacts/report.h"
#include "base/file.h"
#include "base/text/quote.h"
#include "base/text/redact.h"

/* Made from page.css, the scripts and uPlot's files by the build. */
#include "artifacts/page/parts.h"
#include "artifacts/suspects.h"
#include "base/json-get.h"

const struct page_parts page_parts = {part_uplot_css, part_uplot_js,
                                      part_page_css};

/* ---- helpers ---- */

void
page_time(struct buf *out, int64_t time_ns)
{
    buf_printf(out, "%.3f s", (double)time_ns / 1e9);
}

void
page_put(struct page *p, const char *before, const char *text,
         const char *after)
{
    html_put(p->out, before, text, after);
}

void
page_put_pre(struct page *p, const char *text)
{
    page_put(p, "<pre tabindex=\"0\">", text, "</pre>\n");
}

void
page_put_json(struct buf *out, json_t *json)
{
    CLEANUP_FREE char *text =
        json_dumps(json, JSON_COMPACT | JSON_ENSURE_ASCII | JSON_ENCODE_ANY);

    for (const char *p = text == NULL ? "null" : text; *p != '\0'; p++)
        if (*p == '<')
            buf_puts(out, "\\u003c");
        else
            buf_append(out, p, 1);
    json_decref(json);
}

json_t *
page_string(const char *text)
{
    CLEANUP(buf_release) struct buf plain = {.max = 4 * PAGE_WORDS_MAX};
    CLEANUP_FREE char *copy = xstrdup(text);

    redact(copy, strlen(copy));
    text_plain(&plain, copy, PAGE_WORDS_MAX);
    return json_string(buf_text(&plain));
}

static void
put_row(struct page *p, const char *name, const char *value)
{
    if (value == NULL || *value == '\0')
        return;
    page_put(p, "<dt>", name, "");
    page_put(p, "</dt><dd>", value, "</dd>\n");
}

/* ---- sections ---- */

/* Only the script with this digest runs, and nothing is fetched. */
static void
put_policy(struct page *p, const char *script)
{
    unsigned char digest[SHA256_DIGEST_LENGTH] = {0};
    char text[2 * SHA256_DIGEST_LENGTH];

    SHA256((const unsigned char *)script, strlen(script), digest);
    EVP_EncodeBlock((unsigned char *)text, digest, sizeof(digest));
    buf_printf(p->out,
               "<meta http-equiv=\"Content-Security-Policy\" "
               "content=\"default-src 'none'; style-src 'unsafe-inline'; "
               "script-src 'sha256-%s'\">\n",
               text);
}

static void
put_head(struct page *p, const char *script)
{
    const char *status =
        json_get_string_or(p->manifest, "status", "unfinished");

    buf_puts(p->out, "<!DOCTYPE html>\n<html lang=\"en\"><head><meta "
                     "charset=\"utf-8\">\n");
    put_policy(p, script);
    page_put(p,
             "<meta name=\"viewport\" "
             "content=\"width=device-width,initial-scale=1\">\n"
             "<title>",
             status, "");
    page_put(p, ": ", json_get_string_or(p->manifest, "scenario", "?"),
             "</title>\n<style>\n");
    buf_puts(p->out, part_uplot_css);
    buf_puts(p->out, part_page_css);
    buf_puts(p->out, "</style></head><body><main>\n");
}

static const char *
status_sign(const char *status)
{
    return strcmp(status, "passed") == 0      ? "\xe2\x9c\x93"
           : strcmp(status, "violation") == 0 ? "\xe2\x9c\x97"
                                              : "!";
}

/* A gate names its canaries so, and writes their scenarios as JSON. A user's
 * scenario of such a name is one only if it breaks the system too. */
static bool
page_is_canary(const struct page *p)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", p->dir);
    json_auto_t *scenario = NULL;

    if (strstr(json_get_text(p->manifest, "scenario"), "-canary") == NULL)
        return false;
    scenario = json_load_file(path, 0, NULL);
    return json_object_get(scenario, "tamper") != NULL ||
           json_is_true(json_get_path(scenario, "nemesis", "beyond_budget"));
}

static void
put_verdict(struct page *p)
{
    const json_t *m = p->manifest;
    const char *status = json_get_string_or(m, "status", "unfinished");

    page_put(p, "<header><h1 id=\"verdict\"><span class=\"badge ", status, "");
    buf_printf(p->out, "\"><span aria-hidden=\"true\">%s</span> ",
               status_sign(status));
    text_xml(p->out, status);
    page_put(p, "</span> ", json_get_text(p->diagnosis, "headline"), "");
    page_put(p, "</h1>\n<p class=\"dim\">",
             json_get_string_or(m, "scenario", "?"), "");
    page_put(p, " \xc2\xb7 ", json_get_string_or(m, "system", "?"), "");
    if (json_get_string(m, "bug") != NULL)
        page_put(p, " with the planted bug ", json_get_text(m, "bug"), "");
    page_put(p, " \xc2\xb7 run ", json_get_string_or(m, "run", "?"),
             "</p></header>\n");
    if (page_is_canary(p))
        buf_puts(p->out, HTML_CANARY);
    if (json_get_is(m, "status", "passed"))
        buf_puts(p->out,
                 "<p>No checker found a violation. See also <a "
                 "href=\"#not-proven\">what this run does not show</a>.</p>\n");
}

/* A violation has its own section, which these must not push off the screen. */
static void
put_other_reasons(struct page *p)
{
    const json_t *reason;
    size_t i;

    json_array_foreach (json_object_get(p->manifest, "reasons"), i, reason) {
        if (json_get_is(reason, "status", "violation"))
            continue;
        page_put(p, "<p><strong>", json_get_string_or(reason, "status", "?"),
                 "");
        page_put(p, "</strong> ", json_get_text(reason, "text"), "</p>\n");
    }
}

static void
put_over_time(struct page *p)
{
    const json_t *item;
    size_t i;

    buf_puts(
        p->out,
        "<h2 id=\"time\">Over time</h2>\n<div id=\"plots\"><noscript><p>The "
        "plots need JavaScript.</p></noscript></div>\n");
    if (p->recall->problem[0] != '\0')
        page_put(p,
                 "<p><strong>The history could not be read to its "
                 "end:</strong> ",
                 p->recall->problem, "</p>\n");
    json_array_foreach (json_get_path(p->analysis, "evidence", "errors"), i,
                        item) {
        page_put(p, i == 0 ? "<p id=\"errors\">Most frequent errors: " : ", ",
                 json_get_text(item, "error"), "");
        buf_printf(p->out, " (%" PRId64 ")", json_get_int(item, "count"));
    }
    buf_puts(p->out, i > 0 ? ".</p>\n" : "");
}

static void
put_evidence(struct page *p)
{
    const json_t *all = json_object_get(p->manifest, "evidence"), *item;
    size_t i;

    if (json_array_size(all) == 0)
        return;
    buf_puts(p->out,
             "<h2 id=\"evidence\">Evidence</h2>\n<table><thead><tr>"
             "<th>what</th><th>is</th><th>needed</th><th>enough</th></tr>"
             "</thead><tbody>\n");
    json_array_foreach ((json_t *)all, i, item) {
        page_put(p, "<tr><td>", json_get_string_or(item, "name", "?"), "");
        buf_printf(p->out,
                   "</td><td class=\"n\">%" JSON_INTEGER_FORMAT
                   "</td><td class=\"n\">%" JSON_INTEGER_FORMAT
                   "</td><td>%s</td></tr>\n",
                   (long long)json_get_int(item, "value"),
                   (long long)json_get_int(item, "minimum"),
                   json_get_bool(item, "ok") ? "\xe2\x9c\x93 enough"
                                             : "<strong>! too little</strong>");
    }
    buf_puts(p->out, "</tbody></table>\n");
}

static const char *
verdict_words(const json_t *checker)
{
    return json_get_is(checker, "verdict", "valid")     ? "\xe2\x9c\x93 valid"
           : json_get_is(checker, "verdict", "invalid") ? "\xe2\x9c\x97 invalid"
           : json_get_is(checker, "verdict", "unknown") ? "? unknown"
                                                        : "not applicable";
}

static void
put_checkers(struct page *p)
{
    const json_t *all = json_object_get(p->manifest, "checkers"), *checker;
    size_t i;

    if (json_array_size(all) == 0)
        return;
    buf_puts(p->out, "<h2 id=\"checkers\">Checkers</h2>\n<table><thead><tr>"
                     "<th>checker</th><th>verdict</th><th>reason</th></tr>"
                     "</thead><tbody>\n");
    json_array_foreach ((json_t *)all, i, checker) {
        page_put(p, "<tr><td class=\"n\">",
                 json_get_string_or(checker, "checker", "?"), "");
        buf_printf(p->out, "</td><td class=\"n\">%s</td><td>",
                   verdict_words(checker));
        page_put(
            p, "",
            json_get_string_or(
                checker, "reason",
                json_get_text(json_object_get(checker, "witness"), "text")),
            "</td></tr>\n");
    }
    buf_puts(p->out, "</tbody></table>\n");
}

/* The claims of the system's makers that this run is about. */
static void
put_claims(struct page *p)
{
    const json_t *all = json_object_get(p->manifest, "claims"), *claim;
    size_t i;

    if (json_array_size(all) == 0)
        return;
    buf_puts(p->out, "<h2 id=\"claims\">Claims</h2>\n<table><thead><tr><th>"
                     "claim</th><th>in this run</th><th>why</th></tr></thead>"
                     "<tbody>\n");
    json_array_foreach ((json_t *)all, i, claim) {
        page_put(p, "<tr><td>", json_get_string_or(claim, "claim", "?"), "");
        buf_printf(p->out, "</td><td class=\"n\">%s ",
                   json_get_is(claim, "shown", "held")       ? "\xe2\x9c\x93"
                   : json_get_is(claim, "shown", "violated") ? "\xe2\x9c\x97"
                                                             : "?");
        text_xml(p->out, json_get_string_or(claim, "shown", "?"));
        page_put(p, "</td><td>", json_get_text(claim, "text"), "</td></tr>\n");
    }
    buf_puts(p->out, "</tbody></table>\n<p class=\"dim\">One run proves no "
                     "claim: a gate weighs all that are needed.</p>\n");
}

/* ---- what was not proven ---- */

static void
gap_item(struct page *p, const char *what, const char *why)
{
    page_put(p, "<li>", what, "");
    if (*why != '\0')
        page_put(p, ": ", why, "");
    buf_puts(p->out, "</li>\n");
}

static void
gaps_of_faults(struct page *p)
{
    const json_t *faults = json_object_get(p->manifest, "faults"), *fault;
    unsigned effects = 0, heals = 0;
    size_t i;

    json_array_foreach ((json_t *)faults, i, fault) {
        effects += !json_get_is(fault, "effect", "confirmed");
        heals += !json_get_is(fault, "heal", "confirmed");
    }
    if (i == 0)
        gap_item(p, "that the system survives any fault: none was injected",
                 "");
    if (effects > 0)
        buf_printf(p->out, "<li>that %u of %zu faults had their effect</li>\n",
                   effects, i);
    if (heals > 0)
        buf_printf(p->out, "<li>that %u of %zu faults were healed</li>\n",
                   heals, i);
}

static void
put_not_proven(struct page *p)
{
    const json_t *m = p->manifest, *item;
    json_int_t left =
        json_get_int(m, "ambiguous") - json_get_int(m, "resolved");
    size_t i;

    buf_puts(p->out,
             "<h2 id=\"not-proven\">What this run does not show</h2>\n<ul>\n");
    json_array_foreach (json_object_get(m, "checkers"), i, item) {
        if (json_get_is(item, "verdict", "unknown") ||
            json_get_is(item, "verdict", "not_applicable"))
            gap_item(p, json_get_string_or(item, "checker", "?"),
                     json_get_string_or(item, "reason", "not decided"));
    }
    json_array_foreach (json_object_get(m, "evidence"), i, item) {
        if (!json_get_bool(item, "ok"))
            gap_item(p, json_get_string_or(item, "name", "?"),
                     "too little evidence");
    }
    gaps_of_faults(p);
    if (left > 0)
        buf_printf(p->out,
                   "<li>what became of %" JSON_INTEGER_FORMAT
                   " operations without an answer</li>\n",
                   left);
    if (!p->recall->sealed)
        gap_item(p, "that the history is whole: it has no seal", "");
    buf_puts(p->out, "<li>anything beyond this run: other loads, other faults "
                     "and other orders of events may show more</li>\n</ul>\n");
}

/* ---- the rest ---- */

static void
put_environment(struct page *p)
{
    const json_t *m = p->manifest, *host = json_object_get(m, "host"), *note;
    const char *key;
    json_t *value;
    size_t i;

    buf_puts(p->out, "<h2 id=\"environment\">Environment</h2>\n<dl>\n");
    put_row(p, "ordeal", json_get_string(m, "ordeal"));
    put_row(p, "system", json_get_string(m, "system"));
    put_row(p, "workload", json_get_string(m, "workload"));
    put_row(p, "provider", json_get_string(m, "provider"));
    put_row(p, "started", json_get_string(m, "started_at"));
    put_row(p, "ended", json_get_string(m, "ended_at"));
    json_object_foreach ((json_t *)host, key, value) {
        CLEANUP_FREE char *text =
            json_is_string(value)
                ? xstrdup(json_string_value(value))
                : json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

        put_row(p, key, text);
    }
    buf_puts(p->out, "</dl>\n");
    json_array_foreach (json_object_get(m, "notes"), i, note) {
        buf_puts(p->out, i == 0 ? "<h3>Notes</h3>\n" : "");
        page_put(p, "<p>", json_is_string(note) ? json_string_value(note) : "?",
                 "</p>\n");
    }
}

static void
put_again(struct page *p)
{
    const json_t *options = json_object_get(p->manifest, "options"), *word;
    struct buf line;
    size_t i;

    if (json_get_is(p->manifest, "provider", REPORT_DETERMINISTIC)) {
        buf_puts(p->out, "<h2 id=\"again\">To replay it</h2>\n<p>This run "
                         "repeats exactly. In this directory:</p>\n");
        page_put_pre(p, json_get_is(p->manifest, "status", "violation")
                            ? "ordeal replay .\nordeal replay . --until "
                              "violation-100ms --gdb n1"
                            : "ordeal replay .");
        return;
    }
    buf_init(&line, 1u << 16);
    buf_printf(&line, "ordeal run %s --seed %s",
               json_get_bool(p->manifest, "scenario_is_file")
                   ? "./scenario.yaml"
                   : json_get_string_or(p->manifest, "scenario", "?"),
               json_get_string_or(p->manifest, "seed", "?"));
    json_array_foreach ((json_t *)options, i, word) {
        const char *text = json_string_value(word);

        buf_puts(&line, " ");
        if (text != NULL &&
            text[strcspn(text, " \t\n'\"\\$&|;<>()*?[]`#~")] == '\0')
            buf_puts(&line, text);
        else if (text != NULL)
            text_shell(&line, text);
    }
    buf_puts(p->out, "<h2 id=\"again\">To run it again</h2>\n<p><code>repro.sh"
                     "</code> in this directory, or</p>\n");
    page_put_pre(p, buf_text(&line));
    buf_puts(p->out,
             "<p class=\"dim\">The seed fixes the faults and "
             "what clients ask, not how the machines share their "
             "time: a rare violation may need several runs. "
             "<code>repro.sh --repeat 20</code> says how often it "
             "comes, <code>ordeal shrink</code> what it needs. <code>ordeal "
             "pin</code> finds it again in a run that replays exactly.</p>\n");
    buf_release(&line);
}

/* ---- the whole ---- */

/* Histories tell their zero; of earlier ones it is that of the manifest, whose
 * phases are in the history, too. */
static int64_t
page_zero(const json_t *manifest, const struct table *t)
{
    const json_t *phase =
        json_array_get(json_object_get(manifest, "phases"), 0);

    if (json_is_integer(json_object_get(t->meta, "zero_ns")))
        return json_get_int(t->meta, "zero_ns");
    return t->event_count == 0 ? 0
                               : t->first_ns - json_get_int(phase, "start_ns");
}

static void
page_init(struct page *p, const char *dir, const json_t *manifest)
{
    CLEANUP_FREE char *analysis = xasprintf("%s/analysis.json", dir);
    struct error problem = {0};
    struct table *table;

    *p = (struct page){
        .dir = dir,
        .history = xasprintf("%s/" HISTORY_FILE_NAME, dir),
        .manifest = manifest,
        .analysis = json_load_file(analysis, 0, NULL),
        .diagnosis = json_incref(json_object_get(manifest, "diagnosis")),
        .findings = json_array(),
    };
    table = outline_read(p->history, false, &problem);
    p->zero_ns = page_zero(manifest, table);
    if (p->diagnosis == NULL) /* the bundle of an earlier release */
        p->diagnosis = diagnosis_new(
            p->history, p->zero_ns, json_object_get(manifest, "checkers"),
            p->analysis, json_object_get(manifest, "faults"));
    p->recall = recall_from(table, &problem, p->zero_ns);
    page_find_lead(p);
}

static void
page_release(struct page *p)
{
    ladder_free_p(&p->lead.ladder);
    schema_free(&result_service_schema, p->service);
    service_timeline_free(p->served);
    recall_free(p->recall);
    json_decref(p->findings);
    json_decref(p->diagnosis);
    json_decref(p->analysis);
    free(p->history);
}

void
page_excerpt(const char *dir, const json_t *manifest, struct buf *out)
{
    CLEANUP(page_release) struct page p;
    CLEANUP(timeline_release) struct timeline timeline;

    page_init(&p, dir, manifest);
    timeline_init(&timeline, &p, false);
    if (p.diagnosis != NULL)
        timeline_text(&timeline, MOMENT_KIND_COUNT, TIMELINE_LINES_MAX, out);
}

struct run_figures
page_measure(const char *dir, const json_t *manifest)
{
    CLEANUP_FREE char *history = xasprintf("%s/" HISTORY_FILE_NAME, dir);
    struct error problem = {0};
    struct table *table = outline_read(history, false, &problem);
    struct recall *r = recall_from(table, &problem, page_zero(manifest, table));
    struct service_timeline *s = service_timeline_new(table);
    struct run_figures figures = figures_measure(r, s, manifest);

    service_timeline_free(s);
    recall_free(r);
    return figures;
}

struct run_figures
page_render(const char *dir, const json_t *manifest, struct buf *out)
{
    CLEANUP_FREE char *script = xasprintf(
        "%s%s%s%s%s%s%s", part_uplot_js, part_run_js, part_overview_js,
        part_timeline_js, part_cycle_js, part_resources_js, part_page_js);
    CLEANUP(page_release) struct page p;
    CLEANUP(timeline_release) struct timeline timeline;

    page_init(&p, dir, manifest);
    page_read_service(&p);
    timeline_init(&timeline, &p, p.diagnosis != NULL);
    p.timeline = &timeline;
    p.out = out;
    put_head(&p, script);
    put_verdict(&p);
    if (p.lead.checker == NULL) {
        put_other_reasons(&p);
        held_html_checks(out, json_object_get(manifest, "properties"));
        page_service(&p);
    }
    page_violation(&p);
    if (p.lead.checker != NULL) {
        put_other_reasons(&p);
        page_service(&p);
    }
    suspects_html(out, json_object_get(manifest, "suspects"));
    put_over_time(&p);
    buf_puts(out, "<div id=\"faults\"></div>\n");
    html_properties(out, p.analysis);
    put_not_proven(&p);
    put_evidence(&p);
    put_checkers(&p);
    put_claims(&p);
    put_again(&p);
    put_environment(&p);
    buf_puts(out, "</main>\n<script type=\"application/json\" id=\"data\">");
    page_plots(&p);
    buf_puts(out, "</script>\n<script>");
    buf_puts(out, script);
    buf_puts(out, "</script></body></html>\n");
    return figures_measure(p.recall, p.served, manifest);
}
