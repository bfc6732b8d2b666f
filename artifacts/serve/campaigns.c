/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the gates and hunts below the directory, and shows the report of one.
 */
#include "config.h"

#include "artifacts/caveats.h"
#include "artifacts/hunt/report.h"
#include "artifacts/serve/files.h"
#include "artifacts/serve/view.h"
#include "artifacts/untested.h"
#include "base/json-get.h"
#include "base/tally.h"
#include "base/text/quote.h"

#define CAMPAIGNS_LISTED_MAX 60u

/* ---- the lists ---- */

/* Appends a table of the newest campaigns of a kind. 'cells' appends the cells
 * of one that 'heads' names. */
static void
campaigns_list(struct view *v, const char *kind, const char *heads,
               void (*cells)(struct view *, const json_t *))
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT path, coalesce(nullif(system, ''), path) FROM campaign"
        " WHERE kind = ?1 ORDER BY created DESC, stamp DESC",
        &kind, 1);
    unsigned count = 0;

    buf_printf(
        v->out,
        "<section id=\"%s\" data-live>\n<table class=\"runs\"><thead><tr>"
        "<th>system</th><th>status</th><th>started (UTC)</th>%s</tr>"
        "</thead><tbody>\n",
        kind, heads);
    while (sqlite3_step(row) == SQLITE_ROW) {
        CLEANUP(campaign_release) struct campaign s = {0};

        if (++count > CAMPAIGNS_LISTED_MAX ||
            !campaign_load(&s, v->index, v->dir, kind, runs_index_text(row, 0)))
            continue;
        buf_puts(v->out, "<tr><td>");
        view_campaign_link(v, &s);
        html_put(v->out, "", runs_index_text(row, 1), "</a>");
        caveats_put_knobs(v->out, s.state, " with ", text_xml);
        buf_puts(v->out, "</td><td>");
        view_status(v, campaign_result(&s));
        buf_puts(v->out, "</td><td class=\"n\">");
        view_time(v->out, json_get_text(s.state, "started_at"));
        buf_puts(v->out, "</td>");
        if (s.state != NULL)
            cells(v, s.state);
        buf_puts(v->out, "</tr>\n");
    }
    sqlite3_finalize(row);
    buf_puts(v->out, "</tbody></table>\n");
    if (count == 0)
        buf_printf(v->out, "<p>No 'ordeal %s' ran here.</p>\n", kind);
    else if (count > CAMPAIGNS_LISTED_MAX)
        buf_printf(v->out, "<p class=\"dim\">The newest of %u.</p>\n", count);
    buf_puts(v->out, "</section>\n");
}

void
view_row_counts(struct buf *out, const json_t *gate)
{
    const json_t *rows = json_object_get(gate, "rows"), *row;
    size_t i, never = 0;

    json_array_foreach (rows, i, row)
        never += json_array_size(json_object_get(row, "attempts")) == 0;
    buf_printf(out, "%u of %zu rows passed",
               (unsigned)tally_matches(rows, "status", "passed"), i);
    if (never > 0)
        buf_printf(out, ", %zu did not run", never);
}

static void
campaigns_gate_cells(struct view *v, const json_t *gate)
{
    CLEANUP(buf_release) struct buf suite = {.max = VIEW_BYTES_MAX};
    const json_t *claims = json_object_get(gate, "claims");

    buf_puts(&suite, json_get_text(gate, "suite"));
    untested_put_filter(&suite, " ", gate);
    html_put(v->out, "<td>", buf_text(&suite), "</td><td>");
    view_row_counts(v->out, gate);
    if (json_array_size(claims) > 0)
        buf_printf(v->out, "; %u of %zu claims held",
                   (unsigned)tally_matches(claims, "state", "PROVEN"),
                   json_array_size(claims));
    buf_puts(v->out, "</td>");
}

void
view_gates(struct view *v)
{
    view_head(v, "Gates");
    campaigns_list(v, "gate", "<th>suite</th><th>result</th>",
                   campaigns_gate_cells);
    view_foot(v);
}

static void
campaigns_hunt_cells(struct view *v, const json_t *hunt)
{
    buf_puts(v->out, "<td>");
    hunt_report_headline(hunt, v->out);
    buf_puts(v->out, "</td>");
}

void
view_hunts(struct view *v)
{
    view_head(v, "Hunts");
    campaigns_list(v, "hunt", "<th>result</th>", campaigns_hunt_cells);
    view_foot(v);
}

/* ---- one ---- */

/* A gate's state may name any directory as that of a run. */
static bool
campaigns_may_read(void *view, const char *dir)
{
    const struct view *v = view;
    CLEANUP_FREE char *below = files_below(runs_index_dir(v->index), dir);

    return below != NULL && files_are_plain(dir);
}

struct doc *
view_campaign_report(struct view *v, const struct campaign *s)
{
    CLEANUP_FREE char *dir =
        xasprintf("%s/%s", runs_index_dir(v->index), s->path);

    if (s->state == NULL)
        return NULL;
    if (s->hunt)
        return hunt_report_new(s->state, dir, (struct doc_layout){0});
    return files_are_plain(dir) ? v->read_gate(dir, campaigns_may_read, v)
                                : NULL;
}

bool
view_campaign(struct view *v, const char *kind, const char *name)
{
    CLEANUP(campaign_release) struct campaign s = {0};
    CLEANUP(doc_free_p) struct doc *report = NULL;
    CLEANUP_FREE char *title = NULL;

    if (!campaign_load(&s, v->index, v->dir, kind, name))
        return false;
    report = view_campaign_report(v, &s);
    if (report == NULL) {
        view_problem(v, "Its files cannot be read, or some are links.");
        return true;
    }
    title = xasprintf(
        "%s: %s %s", campaign_result(&s), kind,
        json_get_string_or(s.state, "suite", json_get_text(s.state, "system")));
    view_begin(v, title);
    buf_puts(v->out, "<section id=\"report\" data-live>\n");
    view_report(v, report);
    buf_puts(v->out, "</section>\n");
    view_foot(v);
    return true;
}
