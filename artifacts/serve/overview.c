/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The top of the first page: for each system, its latest gate of each suite and
 * its latest hunt, and what they say about a release. The answer adds up their
 * verdicts, and is "yes" only if a whole release suite passed the newest build.
 * Each choice of --knob counts as a system of its own.
 */
#include "config.h"

#include <inttypes.h>
#include <libgen.h>
#include <sys/param.h>

#include "artifacts/caveats.h"
#include "artifacts/doc/writer.h"
#include "artifacts/held.h"
#include "artifacts/hunt/report.h"
#include "artifacts/page/page.h"
#include "artifacts/serve/plain-runs.h"
#include "artifacts/serve/view.h"
#include "artifacts/untested.h"
#include "base/json-get.h"
#include "base/tally.h"
#include "base/text/quote.h"

#define OVERVIEW_DOT " \xc2\xb7 "
#define OVERVIEW_RUNS_MAX 5

/* A part, or a gate with --only, is shown until a whole one follows it. */
static const char overview_latest[] =
    "SELECT kind, path FROM campaign AS a WHERE system = ?1 AND bug = ''"
    " AND knobs = ?2 AND NOT EXISTS (SELECT 1 FROM campaign AS b"
    "  WHERE (b.system, b.kind, b.suite, b.provider, b.bug, b.knobs) ="
    "   (a.system, a.kind, a.suite, a.provider, a.bug, a.knobs)"
    "  AND b.part IN (0, a.part)"
    "  AND (b.created, b.stamp) > (a.created, a.stamp))"
    " ORDER BY created DESC, stamp DESC";

struct system_series {
    LIST_OF(struct series);
};

static void
system_series_release(struct system_series *all)
{
    FOR_EACH (series, *all) {
        series_release(series);
        free(series);
    }
    list_release(&all->list);
}

/* ---- findings ---- */

/* Returns the findings as the campaign's build and commit have them now. An
 * output directory of only other systems does not count: a release would have
 * to retest their findings, and its gate has never seen them. */
static struct tracked
overview_track(struct view *v, const char *system, const struct campaign *s)
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index, "SELECT path FROM campaign WHERE system IN (?1, '')", &system,
        1);
    CLEANUP(strings_release) struct strings outputs = {0};

    while (sqlite3_step(row) == SQLITE_ROW) {
        CLEANUP_FREE char *dir = xasprintf("%s/%s", runs_index_dir(v->index),
                                           runs_index_text(row, 0));

        strings_add(&outputs, dirname(dirname(dir)));
    }
    sqlite3_finalize(row);
    /* cppcheck-suppress returnDanglingLifetime ; the view owns its texts */
    return v->tracker.view(v->tracker.ctx, system, &outputs, s->path);
}

/* Appends the first sentence of the campaign's report, as a link to it. */
static void
overview_sentence(struct view *v, const struct campaign *s)
{
    CLEANUP(doc_free_p) struct doc *report = view_campaign_report(v, s);

    if (report == NULL)
        return;
    FOR_EACH (part, report->parts) {
        CLEANUP_FREE char *line = string_is(part->id ?: "", "decision")
                                      ? doc_line(part, DOC_PAGE)
                                      : NULL;

        if (line == NULL)
            continue;
        buf_puts(v->out, "<p class=\"decision\">");
        view_campaign_link(v, s);
        html_put(v->out, "", line, "</a></p>\n");
    }
}

/* Adds the newest run with the signature, if there is one. */
static void
overview_find_witness(struct view *v, const char *system, const char *signature,
                      struct texts *bundles)
{
    const char *texts[] = {system, signature};
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT path FROM run WHERE system = ?1 AND coalesce(bug, '') = ''"
        " AND canary IS NULL"
        " AND instr(char(10) || words || char(10), char(10) || ?2 || char(10))"
        " ORDER BY started DESC LIMIT 1",
        texts, 2);

    if (sqlite3_step(row) == SQLITE_ROW &&
        DICT_GET(*bundles, signature) == NULL)
        DICT_PUT(*bundles, signature)->text = xasprintf(
            "%s/%s", runs_index_dir(v->index), runs_index_text(row, 0));
    sqlite3_finalize(row);
}

static void
overview_findings(struct view *v, const struct campaign *s,
                  const struct tracked *tracked)
{
    CLEANUP(doc_free_p) struct doc *d = doc_new();
    CLEANUP(texts_release) struct texts bundles = {0};
    CLEANUP_FREE char *commit =
        xasprintf("%.12s", json_get_text(s->state, "commit"));

    if (commit[0] != '\0') {
        html_put(v->out, "<p>Commit <code>", commit, "</code> ");
        html_put(v->out, "", json_get_text(s->state, "commit_subject"),
                 json_get_bool(s->state, "commit_dirty")
                     ? " <b>(with uncommitted changes)</b></p>"
                     : "</p>");
    }
    held_report_checks(d, json_object_get(s->state, "properties"));
    FOR_EACH (f, tracked->findings)
        FOR_EACH (signature, f->signatures)
            overview_find_witness(v, f->system, signature, &bundles);
    tracked_report(d, tracked, false, &bundles);
    view_report(v, d);
}

/* ---- one series ---- */

static void
overview_history(struct view *v, const struct series *series)
{
    buf_puts(v->out, "<p class=\"history\">");
    for (size_t i = series->count; i-- > 0;) {
        const struct campaign *s = &series->campaigns[i];
        const char *status = campaign_status(s);

        view_campaign_link(v, s);
        html_put(v->out, "<span class=\"", status, "\" role=\"img\" title=\"");
        view_time(v->out, json_get_text(s->state, "started_at"));
        html_put(v->out, ": ", campaign_result(s), "\">");
        buf_printf(v->out, "%s</span></a>",
                   string_is(status, "passed")      ? "\xe2\x9c\x93"
                   : string_is(status, "violation") ? "\xe2\x9c\x97"
                                                    : "?");
    }
    buf_puts(v->out, "</p>");
}

static void
overview_gate_counts(struct buf *out, const json_t *gate)
{
    const json_t *rows = json_object_get(gate, "rows"), *row;
    unsigned canaries = 0, detected = 0;
    size_t i;

    json_array_foreach (rows, i, row) {
        if (json_get_string(row, "canary") == NULL ||
            json_array_size(json_object_get(row, "attempts")) == 0)
            continue;
        canaries++;
        detected += json_get_is(row, "status", "passed");
    }
    view_row_counts(out, gate);
    if (canaries > 0)
        buf_printf(out, OVERVIEW_DOT "%u of %u %s detected", detected, canaries,
                   canaries == 1 ? "canary" : "canaries");
}

static void
overview_counts(struct buf *out, const struct campaign *s)
{
    const json_t *properties = json_object_get(s->state, "properties");
    size_t suspects = json_array_size(json_object_get(s->state, "suspects"));

    if (s->state == NULL)
        html_put(out, "", s->path, " cannot be read");
    else if (s->hunt)
        hunt_report_headline(s->state, out);
    else
        overview_gate_counts(out, s->state);
    if (json_array_size(properties) > 0)
        buf_printf(out, OVERVIEW_DOT "%u of %zu properties held",
                   (unsigned)tally_matches(properties, "state", "held"),
                   json_array_size(properties));
    if (suspects > 0)
        buf_printf(out, OVERVIEW_DOT "%zu suspect%s", suspects,
                   suspects == 1 ? "" : "s");
}

static void
overview_untested(struct view *v, const struct campaign *s)
{
    CLEANUP(doc_free_p) struct doc *d = doc_new();

    doc_mark(untested_report(d, s->state), NULL, "why")->kind = DOC_FOLD;
    view_report(v, d);
}

static void
overview_series(struct view *v, const struct series *series,
                const struct campaign *newest)
{
    const struct campaign *s = series->campaigns;
    const json_t *part = json_object_get(s->state, "part");
    CLEANUP(buf_release) struct buf filter = {.max = VIEW_BYTES_MAX};

    html_put(v->out, "<div class=\"series\" data-key=\"",
             json_get_text(s->state, "suite"), "\"><div><h3>");
    view_campaign_link(v, s);
    html_put(v->out, s->hunt ? "hunt" : "gate ",
             json_get_text(s->state, "suite"), "</a>");
    untested_put_filter(&filter, " ", s->state);
    text_xml(v->out, buf_text(&filter));
    if (campaign_is_part(s))
        buf_printf(v->out, ", part %" PRId64 " of %" PRId64,
                   json_get_int(part, "index"), json_get_int(part, "count"));
    buf_puts(v->out, "</h3><p class=\"why\">");
    view_time(v->out, json_get_text(s->state, "started_at"));
    if (json_get_string(s->state, "provider") != NULL)
        html_put(v->out, OVERVIEW_DOT, json_get_text(s->state, "provider"), "");
    if (campaign_compare_builds(s, newest) == BUILD_OTHER)
        buf_puts(v->out, " <span class=\"tag\">earlier build</span>");
    buf_puts(v->out, "</p>");
    overview_history(v, series);
    buf_puts(v->out, "</div>\n<div><p class=\"counts\">");
    view_status(v, campaign_result(s));
    buf_puts(v->out, " ");
    overview_counts(v->out, s);
    buf_puts(v->out, "</p>\n");
    overview_untested(v, s);
    buf_puts(v->out, "</div></div>\n");
}

static void
overview_all_series(struct view *v, const struct system_series *all,
                    const struct campaign *newest)
{
    for (int hunts = 0; hunts < 2; hunts++)
        FOR_EACH (series, *all)
            if (series->campaigns->hunt == hunts)
                overview_series(v, series, newest);
}

/* ---- plain runs ---- */

/* Returns when the newest build was first tested. A plain run records no build,
 * so those since then count as its runs. */
static const char *
overview_build_began(const struct system_series *all,
                     const struct campaign *newest)
{
    const char *began = json_get_text(newest->state, "started_at");

    FOR_EACH (series, *all)
        for (size_t i = 0; i < series->count; i++) {
            const struct campaign *s = &series->campaigns[i];
            const char *at = json_get_text(s->state, "started_at");

            if (campaign_compare_builds(s, newest) == BUILD_OTHER)
                break;
            if (campaign_compare_builds(s, newest) == BUILD_SAME &&
                strcmp(at, began) < 0)
                began = at;
        }
    return began;
}

/* Returns whether later gates or hunts have accepted all of its findings. */
static bool
overview_accepts_run(const struct tracked *tracked, const json_t *run)
{
    const json_t *item;
    size_t i, accepted = 0;

    json_array_foreach (json_object_get(run, "findings"), i, item) {
        bool known = false;

        FOR_EACH (f, tracked->findings)
            known |= f->state == TRACKED_ACCEPTED &&
                     strings_have(&f->signatures,
                                  json_get_text(item, "signature")) &&
                     strcmp(f->last_seen, json_get_text(run, "started_at")) > 0;
        accepted += known;
    }
    return i > 0 && accepted == i;
}

static void
overview_runs(struct view *v, const json_t *runs)
{
    size_t count = json_array_size(runs);

    if (count == 0)
        return;
    buf_puts(v->out, "<div class=\"series\"><div><h3>plain runs</h3></div>\n"
                     "<div><ul class=\"findings\">\n");
    for (size_t i = 0; i < count && i < OVERVIEW_RUNS_MAX; i++) {
        const json_t *run = json_array_get(runs, i);

        buf_puts(v->out,
                 "<li><span class=\"tag new\">run</span><div><a href=\"/runs/");
        view_link(v->out, json_get_text(run, "path"));
        html_put(v->out, "/\">", json_get_text(run, "scenario"), "</a>");
        html_put(v->out, " <span class=\"why\">", json_get_text(run, "reason"),
                 OVERVIEW_DOT);
        view_time(v->out, json_get_text(run, "started_at"));
        buf_puts(v->out, "</span></div></li>\n");
    }
    buf_puts(v->out, "</ul>");
    if (count > OVERVIEW_RUNS_MAX)
        buf_printf(v->out, "<p class=\"why\">and %zu more</p>",
                   count - OVERVIEW_RUNS_MAX);
    buf_puts(v->out, "</div></div>\n");
}

/* ---- the answer ---- */

/* Of the answers of a system's series, the first in this order counts. */
enum answer {
    ANSWER_VIOLATION,
    ANSWER_BUILD_FAILED,
    ANSWER_PLAIN_RUN,
    ANSWER_OPEN,
    ANSWER_NO_VERDICT,
    ANSWER_DAMAGED,
    ANSWER_PART,
    ANSWER_UNREADABLE,
    ANSWER_YES,
    ANSWER_OTHER_BUILD,
    ANSWER_NO_LONGER_RELEASE,
    ANSWER_NO_RELEASE_SUITE,
    ANSWER_COUNT
};

static const struct {
    const char *class, *word, *why;
} answers[ANSWER_COUNT] = {
    {"violation", "No", "A gate or hunt below found a violation."},
    {"violation", "No", "This build has failed, and the finding is open."},
    {"violation", "No", "A plain run below found a violation."},
    {"undecided", "Not yet", "An earlier finding is still open."},
    {"undecided", "Not yet", "A gate or hunt below has no verdict."},
    {"undecided", "Not yet", "The record of findings is damaged."},
    {"undecided", "Not yet", "The parts below need <code>ordeal merge</code>."},
    {"undecided", "Not yet", "A later gate or hunt cannot be read."},
    {"passed", "Yes", "A release suite passed, and no finding is open."},
    {"undecided", "Not yet", "The release suite passed only an earlier build."},
    {"undecided", "Not yet",
     "The latest gate of that suite was not a whole release suite."},
    {"undecided", "Not yet",
     "No finding is open, but no release suite has passed:"},
};

static enum answer
overview_answer_findings(const struct tracked *tracked)
{
    if (tracked_release_status(tracked) == STATUS_VIOLATION)
        return ANSWER_BUILD_FAILED;
    FOR_EACH (f, tracked->findings)
        if (tracked_blocks(f))
            return ANSWER_OPEN;
    return tracked->record == NULL || tracked->record->damaged.count > 0
               ? ANSWER_DAMAGED
               : ANSWER_NO_RELEASE_SUITE;
}

/* Returns whether a campaign that has no verdict no longer matters: it tested
 * another build, or it is one scenario that lacked only evidence, and a whole
 * gate of its build has passed since. 'passed' is that gate, or NULL. */
static bool
overview_is_superseded(const struct campaign *s, const struct campaign *newest,
                       const struct campaign *passed)
{
    if (campaign_compare_builds(s, newest) == BUILD_OTHER)
        return true;
    return passed != NULL && !s->hunt &&
           string_is(campaign_status(s), "insufficient") &&
           !json_get_bool(s->state, "release") &&
           json_array_size(json_object_get(s->state, "rows")) == 1 &&
           campaign_compare_builds(s, passed) == BUILD_SAME;
}

static bool
overview_is_whole_pass(const struct campaign *s)
{
    return !s->hunt && string_is(campaign_status(s), "passed") &&
           !campaign_is_part(s) && json_get_string(s->state, "only") == NULL;
}

/* The record says what became of earlier violations. It has no suspects. */
static enum answer
overview_answer(const struct series *series, const struct campaign *newest)
{
    const struct campaign *s = series->campaigns;

    if (string_is(campaign_status(s), "violation"))
        return s == newest || json_get_bool(s->state, "strict")
                   ? ANSWER_VIOLATION
                   : ANSWER_NO_RELEASE_SUITE;
    if (!string_is(campaign_status(s), "passed"))
        return ANSWER_NO_VERDICT;
    if (campaign_is_part(s))
        return ANSWER_PART;
    if (!json_get_bool(s->state, "release")) {
        for (size_t i = 1; i < series->count; i++)
            if (json_get_bool(s[i].state, "release"))
                return ANSWER_NO_LONGER_RELEASE;
        return ANSWER_NO_RELEASE_SUITE;
    }
    return s == newest || campaign_compare_builds(s, newest) == BUILD_SAME
               ? ANSWER_YES
               : ANSWER_OTHER_BUILD;
}

/* An unreadable campaign may be of any system, and may have failed. */
static bool
overview_precedes_unreadable(struct view *v, const char *path)
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT 1 FROM campaign AS a, campaign AS b WHERE a.path = ?1"
        " AND b.system = '' AND b.created > a.created",
        &path, 1);
    bool found = sqlite3_step(row) == SQLITE_ROW;

    sqlite3_finalize(row);
    return found;
}

static void
overview_suggest_gate(struct view *v, const char *system, const json_t *state)
{
    const json_t *options = json_object_get(state, "options") ?: state;
    const json_t *row = json_array_get(json_object_get(state, "rows"), 0);
    CLEANUP(buf_release) struct buf word = {.max = VIEW_BYTES_MAX};

    system = json_get_string_or(row, "system", system);
    system = json_get_string_or(row, "subject", system);
    text_shell(&word, json_get_string_or(options, "system", system));
    html_put(v->out, " <code>ordeal gate release-gate --system ",
             buf_text(&word), "");
    caveats_put_knobs(v->out, state, " ", text_xml);
    buf_puts(v->out, "</code>");
}

static void
overview_header(struct view *v, const char *system, const json_t *state,
                enum answer answer)
{
    html_put(v->out, "<header><h2>",
             *system == '\0' ? "unknown system" : system, "");
    caveats_put_knobs(v->out, state, " with ", text_xml);
    buf_printf(v->out, "</h2><strong class=\"answer\">%s</strong><p>%s",
               answers[answer].word, answers[answer].why);
    if (answer == ANSWER_NO_RELEASE_SUITE)
        overview_suggest_gate(v, system, state);
    buf_puts(v->out, "</p></header>\n");
}

/* Returns the newest violation of the newest build, or else its newest other
 * campaign without a pass. 'chosen' is newer than 's', or NULL. */
static const struct campaign *
overview_choose_failed(const struct campaign *chosen, const struct campaign *s,
                       const struct campaign *newest)
{
    if (string_is(campaign_status(s), "passed") ||
        campaign_compare_builds(s, newest) == BUILD_OTHER)
        return chosen;
    return chosen == NULL || (string_is(campaign_status(s), "violation") &&
                              !string_is(campaign_status(chosen), "violation"))
               ? s
               : chosen;
}

static void
overview_system(struct view *v, const char *system, const char *knobs)
{
    const char *texts[] = {system, knobs};
    sqlite3_stmt *row = runs_index_prepare(v->index, overview_latest, texts, 2);
    json_auto_t *runs = NULL;
    enum answer answer = ANSWER_NO_RELEASE_SUITE;
    const struct campaign *newest = NULL; /* of those with a known build */
    const struct campaign *gate = NULL; /* the most telling one of that build */
    const struct campaign *failed = NULL, *passed = NULL;
    CLEANUP(tracked_release) struct tracked tracked = {0};
    struct system_series all = {0};

    while (sqlite3_step(row) == SQLITE_ROW) {
        struct series *series = LIST_NEW(all);
        enum answer own;

        series_load(series, v->index, v->dir, runs_index_text(row, 0),
                    runs_index_text(row, 1));
        if (newest == NULL ||
            campaign_compare_builds(newest, newest) == BUILD_UNKNOWN)
            newest = series->campaigns;
        own = overview_answer(series, newest);
        if (own == ANSWER_NO_VERDICT &&
            overview_is_superseded(series->campaigns, newest, passed))
            continue;
        if (passed == NULL && overview_is_whole_pass(series->campaigns))
            passed = series->campaigns;
        if (own == ANSWER_YES &&
            overview_precedes_unreadable(v, series->campaigns->path))
            own = ANSWER_UNREADABLE;
        answer = MIN(own, answer);
        failed = overview_choose_failed(failed, series->campaigns, newest);
        if (own == ANSWER_YES ||
            (gate == NULL && !series->campaigns->hunt &&
             campaign_compare_builds(series->campaigns, newest) == BUILD_SAME))
            gate = series->campaigns;
    }
    sqlite3_finalize(row);
    if (newest == NULL)
        return;
    if (newest->state != NULL)
        tracked = overview_track(v, system, newest);
    answer = MIN(answer, overview_answer_findings(&tracked));
    runs = plain_runs_find_violations(v->index, system, knobs,
                                      overview_build_began(&all, newest));
    for (size_t i = json_array_size(runs); i-- > 0;)
        if (overview_accepts_run(&tracked, json_array_get(runs, i)))
            json_array_remove(runs, i);
    if (json_array_size(runs) > 0 && answer > ANSWER_PLAIN_RUN)
        answer = ANSWER_PLAIN_RUN;
    buf_printf(v->out, "<article class=\"system is-%s\">",
               answers[answer].class);
    overview_header(v, system, newest->state, answer);
    buf_puts(v->out, "<div class=\"candidate\">");
    if (failed != NULL)
        overview_sentence(v, failed);
    overview_findings(v, gate ?: newest, &tracked);
    buf_puts(v->out, "</div>\n");
    overview_runs(v, runs);
    overview_all_series(v, &all, newest);
    buf_puts(v->out, "</article>\n");
    system_series_release(&all);
}

bool
view_overview(struct view *v)
{
    sqlite3_stmt *row =
        runs_index_prepare(v->index,
                           "SELECT DISTINCT system, knobs FROM campaign"
                           " WHERE bug = '' ORDER BY 1, 2",
                           NULL, 0);
    bool any = false;

    buf_puts(v->out, "<section id=\"overview\" data-live>\n");
    for (; sqlite3_step(row) == SQLITE_ROW; any = true)
        overview_system(v, runs_index_text(row, 0), runs_index_text(row, 1));
    sqlite3_finalize(row);
    if (any)
        buf_printf(v->out,
                   "<p class=\"dim\">Each line covers up to %d gates or hunts, "
                   "oldest first. Times are UTC.</p>\n",
                   SERIES_CAMPAIGNS_MAX);
    buf_puts(v->out, "</section>\n");
    return any;
}
