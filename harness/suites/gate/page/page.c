/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>

#include "artifacts/held.h"
#include "artifacts/never-ran.h"
#include "artifacts/page/gate-tables.h"
#include "artifacts/page/html.h"
#include "artifacts/suspects.h"
#include "harness/suites/gate/findings.h"
#include "harness/suites/gate/page/page.h"
#include "harness/suites/gate/reports.h"

void
gate_page_put_link(const struct gate_page *p, const char *dir, const char *text)
{
    CLEANUP_FREE char *url = gate_report_url(p->dir, dir);

    if (url != NULL)
        html_put(p->out, "<a href=\"", url, "\">");
    html_put(p->out, "", text, url == NULL ? "" : "</a>");
}

/* ---- the decision ---- */

static const char *
page_decision(const struct gate_state *state)
{
    static const char *const meanings[STATUS_COUNT] = {
        [STATUS_PASSED] = "No new violation was found.",
        [STATUS_INSUFFICIENT] = "There is too little evidence for a pass.",
        [STATUS_UNKNOWN] = "A checker could not decide.",
        [STATUS_INFRA] = "The test infrastructure failed.",
        [STATUS_DIRTY] = "A fault may not have been healed.",
        [STATUS_INTERNAL] = "Ordeal itself failed.",
        [STATUS_VIOLATION] = "The system broke a promise."};

    if (state->plan.scope.release &&
        state->outcome.status == tracked_release_status(&state->tracked))
        FOR_EACH (f, state->tracked.findings)
            if (tracked_blocks(f) && !f->failed_now)
                return "An earlier finding is still open.";
    return meanings[state->outcome.status];
}

static const char *
page_consequence(const struct gate_state *state)
{
    bool passed = gate_outcome_is(state->outcome, STATUS_PASSED);

    if (state->plan.part.count > 0)
        return "This is only a part: 'ordeal merge' has the verdict.";
    if (!state->plan.scope.release)
        return passed ? "This gate does not decide a release." : "";
    return passed ? "This build passes the release gate."
                  : "Do not release this build.";
}

static void
page_put_outages(const struct gate_page *p)
{
    struct texts urls = {0};

    FOR_EACH (class, p->state->outages) {
        const struct gate_row *row = gate_state_row(p->state, class->worst_row);

        if (row != NULL)
            DICT_PUT(urls, class->class)->text =
                gate_report_url(p->dir, gate_row_attempt(row)->bundle);
    }
    outage_table_section(p->out, &p->state->outages, &urls);
    FOR_EACH (url, urls)
        free(url->text);
    dict_release(&urls.dict);
}

static void
page_put_decision(const struct gate_page *p, const json_t *saved)
{
    const struct gate_state *state = p->state;
    const char *status = gate_outcome_name(state->outcome);
    bool named = state->plan.target.system != NULL && state->rows.count > 0;
    CLEANUP_FREE char *name =
        xasprintf("%s%s%s", state->plan.suite, named ? " of " : "",
                  named ? state->rows.items[0]->system : "");
    CLEANUP_FREE char *title = xasprintf("%s: %s", status, name);

    html_begin(p->out, title);
    buf_printf(p->out, "<h1><span class=\"badge %s\">%s</span> ", status,
               status);
    html_put(p->out, "", name, "</h1>\n");
    html_put(p->out, "<p id=\"decision\"><b>", page_decision(state), " ");
    html_put(p->out, "", page_consequence(state), "</b></p>\n");
    if (p->failure->kind != ERROR_NONE)
        html_put(p->out, "<p class=\"violation\">", p->failure->text, "</p>\n");
    gate_page_put_commit(p);
    held_html_checks(p->out, json_object_get(saved, "properties"));
    tracked_html(p->out, &state->tracked);
}

static void
page_put_entries(const struct gate_page *p)
{
    CLEANUP(buf_release) struct buf hint = {.max = GATE_REPORT_BYTES_MAX};

    findings_hint(&hint, p->state);
    if (hint.len > 0)
        html_put(p->out, "<details><summary>Accept as known</summary><pre>",
                 buf_text(&hint), "</pre></details>\n");
}

static void
page_put_counts(const struct gate_page *p, const json_t *saved)
{
    const struct gate_state *state = p->state;
    CLEANUP(buf_release) struct buf rows = {.max = GATE_REPORT_BYTES_MAX};
    CLEANUP(counts_release) struct counts by_status = {0};

    FOR_EACH (row, state->rows)
        counts_add(&by_status, gate_row_word(row), 1);
    FOR_EACH (count, by_status)
        buf_printf(&rows, "%s%" PRId64 " %s", rows.len > 0 ? ", " : "",
                   count->value, count->name);
    never_ran_put(&rows, saved);
    html_put(p->out, "<p>Rows: ", buf_text(&rows), "</p>\n");
    html_put(p->out, "<p class=\"dim\">Began ", state->started_at, "");
    buf_printf(p->out, ", ran for %" PRId64 " min",
               (int64_t)(state->spent_ns / NS_PER_S + 59) / 60);
    html_put(p->out, ", seed ", gate_state_seed(state), "");
    html_put(p->out, ", Ordeal ", state->ordeal, "</p>\n");
}

/* ---- the details ---- */

static void
page_put_findings(const struct gate_page *p)
{
    if (p->state->findings.count == 0)
        return;
    buf_puts(
        p->out,
        "<h2>Findings</h2>\n<table><thead><tr><th>state</th><th>signature</"
        "th><th>rows</th><th>issue</th></tr></thead><tbody>\n");
    FOR_EACH (f, p->state->findings) {
        const char *word = findings_word(p->state, f);

        buf_printf(p->out, "<tr><td><span class=\"tag %s\">%s</span></td>",
                   word, word);
        html_put(p->out, "<td><code>", f->signature, "</code></td><td>");
        table_numbers(p->out, &f->rows);
        html_put(p->out, "</td><td>", f->link ?: "", "</td></tr>\n");
    }
    buf_puts(p->out, "</tbody></table>\n");
}

static void
page_put_rows(const struct gate_page *p)
{
    buf_puts(p->out,
             "<h2>All rows</h2>\n<div class=\"scroll\" tabindex=\"0\" "
             "role=\"region\" "
             "aria-label=\"rows\"><table><thead><tr><th>row</th><th>status</"
             "th><th>scenario</th><th>provider</th><th>window</th><th>faults</"
             "th><th>why</th></tr></thead><tbody>\n");
    FOR_EACH (row, p->state->rows) {
        const struct gate_attempt *attempt = gate_row_attempt(row);
        const char *word = gate_row_word(row);

        buf_printf(p->out,
                   "<tr><td class=\"n\">%" PRId64
                   "</td><td class=\"n %s\">%s</td><td class=\"n\">",
                   row->number, word, word);
        gate_page_put_link(p, attempt->bundle, row->scenario);
        if (row->bug != NULL)
            html_put(p->out, "<br>with the bug ", row->bug, "");
        html_put(p->out, "</td><td>", row->provider, "</td>");
        buf_printf(
            p->out, "<td class=\"n\">%" PRId64 " s%s</td><td>%" PRId64 "</td>",
            (int64_t)(row->window_ns / NS_PER_S),
            row->shortened ? ", shortened" : "", attempt->faults_confirmed);
        html_put(p->out, "<td>", gate_row_reason(row), "</td></tr>\n");
    }
    buf_puts(p->out, "</tbody></table></div>\n");
}

void
gate_page_render(const struct gate_page *p)
{
    json_auto_t *saved = gate_state_to_json(p->state);
    bool passed = gate_outcome_is(p->state->outcome, STATUS_PASSED);

    page_put_decision(p, saved);
    page_put_entries(p);
    page_put_counts(p, saved);
    /* A list of commits may be long, and explains only a failure. */
    if (passed)
        page_put_outages(p);
    gate_page_put_candidate(p);
    if (!passed)
        page_put_outages(p);
    gate_page_put_failures(p);
    page_put_findings(p);
    suspects_html(p->out, p->state->suspects);
    html_gate_promises(p->out, saved);
    html_untested(p->out, "<h2>Not tested</h2>\n", saved);
    page_put_rows(p);
    html_properties(p->out, saved);
    html_gate_claims(p->out, saved);
    buf_puts(p->out, HTML_END);
}
