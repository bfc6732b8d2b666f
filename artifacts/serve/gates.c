/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gates below the directory, from their gate.json (docs/reference/GATE.md): the
 * newest in a list, and each with its rows, worst first, and its claims.
 */
#include "config.h"

#include <string.h>

#include "artifacts/never-ran.h"
#include "artifacts/outage-table.h"
#include "artifacts/page/gate-tables.h"
#include "artifacts/serve/view.h"
#include "artifacts/suspects.h"
#include "base/tally.h"
#include "base/text/quote.h"

/* ---- the list ---- */

static void
gates_cells(struct view *v, const json_t *gate)
{
    const json_t *rows = json_object_get(gate, "rows");
    const json_t *claims = json_object_get(gate, "claims");

    html_put(v->out, "<td>", json_get_text(gate, "suite"), "");
    html_put_key(v->out, " --only ", gate, "only", "");
    buf_puts(v->out, "</td>");
    buf_printf(v->out, "<td>%u of %zu</td><td>",
               (unsigned)tally_matches(rows, "status", "passed"),
               json_array_size(rows));
    if (json_array_size(claims) > 0)
        buf_printf(v->out, "%u of %zu",
                   (unsigned)tally_matches(claims, "state", "PROVEN"),
                   json_array_size(claims));
    buf_puts(v->out, "</td>");
}

void
view_gates(struct view *v)
{
    view_head(v, "Gates");
    view_campaigns(v, "gate",
                   "<th>suite</th><th>rows passed</th><th>claims held</th>",
                   gates_cells);
    view_foot(v);
}

/* ---- one ---- */

/* Bundles may have moved with their directory: the last two names tell. */
static void
gate_link_run(struct view *v, const json_t *attempt, const char *scenario)
{
    const char *bundle = json_get_text(attempt, "bundle");
    const char *tail = bundle + strlen(bundle);
    sqlite3_stmt *row;

    for (unsigned slashes = 0; tail > bundle; tail--)
        if (tail[-1] == '/' && ++slashes == 2)
            break;
    row = runs_index_prepare(v->index,
                             "SELECT path FROM run WHERE path = ?1 OR"
                             " substr(path, -length(?1) - 1) = '/' || ?1",
                             &tail, 1);
    if (*tail != '\0' && sqlite3_step(row) == SQLITE_ROW) {
        buf_puts(v->out, "<a href=\"/runs/");
        view_link(v->out, runs_index_text(row, 0));
        buf_puts(v->out, "/\">");
        text_xml(v->out, scenario);
        buf_puts(v->out, "</a>");
    } else {
        text_xml(v->out, scenario);
    }
    sqlite3_finalize(row);
}

static void
gate_row(struct view *v, const json_t *row)
{
    const json_t *attempts = json_object_get(row, "attempts");
    size_t count = json_get_int(row, "decisive_attempt") > 0
                       ? (size_t)json_get_int(row, "decisive_attempt")
                       : json_array_size(attempts);
    const json_t *attempt =
        count == 0 ? NULL : json_array_get(attempts, count - 1);
    const json_t *reason =
        json_array_get(json_object_get(attempt, "reasons"), 0);
    const char *why =
        json_get_string_or(json_object_get(attempt, "diagnosis"), "headline",
                           json_get_text(reason, "text"));

    buf_puts(v->out, "<tr><td>");
    if (json_get_string(row, "canary") != NULL &&
        json_get_is(row, "status", "passed"))
        view_status(v, "canary detected");
    else
        view_status(v,
                    json_get_string_or(row, "status",
                                       json_get_string_or(row, "state", "?")));
    buf_puts(v->out, "</td><td>");
    gate_link_run(v, attempt, json_get_string_or(row, "scenario", "?"));
    if (json_get_bool(row, "known"))
        buf_puts(v->out, " <span class=\"dim\">with a known finding</span>");
    if (json_get_string(row, "bug") != NULL) {
        buf_puts(v->out, " <span class=\"dim\">with the bug ");
        text_xml(v->out, json_get_text(row, "bug"));
        buf_puts(v->out, "</span>");
    }
    buf_puts(v->out, "</td><td>");
    text_xml(v->out,
             json_get_string_or(row, "blocked",
                                json_get_string_or(attempt, "text", why)));
    buf_puts(v->out, "</td></tr>\n");
}

/* What passed comes last. */
static void
gate_rows(struct view *v, const json_t *gate)
{
    const json_t *row;
    size_t i;

    buf_puts(v->out, "<h2>Rows</h2>\n<table class=\"runs\"><thead><tr><th>"
                     "status</th><th>scenario</th><th>why</th></tr></thead>"
                     "<tbody>\n");
    for (int passed = 0; passed < 2; passed++) {
        json_array_foreach (json_object_get(gate, "rows"), i, row) {
            if (json_get_is(row, "status", "passed") == passed)
                gate_row(v, row);
        }
    }
    buf_puts(v->out, "</tbody></table>\n");
}

bool
view_gate(struct view *v, const char *name)
{
    CLEANUP(campaign_release) struct campaign s = {0};
    CLEANUP(tracked_release) struct tracked tracked = {0};
    CLEANUP(outage_table_release) struct outage_table outages = {0};
    CLEANUP_FREE char *title = NULL;
    const json_t *gate;

    campaign_load(&s, v->index, v->dir, "gate", name);
    gate = s.state;
    if (gate == NULL)
        return false;
    title = xasprintf("Gate %s%s%s", json_get_text(gate, "suite"),
                      json_get_string(gate, "system") == NULL ? "" : " of ",
                      json_get_text(gate, "system"));
    view_head(v, title);
    buf_puts(v->out, "<section id=\"gate\" data-live>\n<p>");
    view_status(v, campaign_status(&s));
    buf_puts(v->out, " <span class=\"dim\">began ");
    view_time(v->out, json_get_text(gate, "started_at"));
    never_ran_put_knobs(v->out, gate, " with ", text_xml);
    buf_puts(v->out, "</span></p>\n");
    /* The page of a gate shows what it decided on. */
    tracked = json_object_get(gate, "record") != NULL ? tracked_from_state(gate)
                                                      : view_track(v, &s);
    view_findings(v, &s, &tracked);
    outages = outage_table_from_gate(gate);
    outage_table_section(v->out, &outages, NULL);
    gate_rows(v, gate);
    html_untested(v->out, "<h2>Not tested</h2>\n", gate);
    html_properties(v->out, gate);
    html_gate_promises(v->out, gate);
    suspects_html(v->out, json_object_get(gate, "suspects"));
    html_gate_claims(v->out, gate);
    buf_puts(v->out, "</section>\n");
    view_foot(v);
    return true;
}
