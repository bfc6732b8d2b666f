/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first page: the overview, what runs at the moment, a form that filters,
 * and the runs, newest first.  serve.js fetches the page again now and then and
 * replaces the elements with 'data-live'.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/phases.h"
#include "artifacts/serve/view.h"
#include "base/text/quote.h"

#define LIST_ROWS 200

/* ---- what runs ---- */

static void
list_running(struct view *v)
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT path, scenario, system, started, phase, fault, ok FROM run"
        " WHERE status = 'running' ORDER BY started DESC, path",
        NULL, 0);
    unsigned count = 0;

    buf_puts(v->out, "<section id=\"running\" data-live>\n");
    while (sqlite3_step(row) == SQLITE_ROW) {
        if (count++ == 0)
            buf_puts(v->out,
                     "<h2>Running</h2>\n<div class=\"scroll\" tabindex=\"0\" "
                     "role=\"region\" aria-label=\"running\"><table><thead><tr>"
                     "<th>scenario</th><th>system</th><th>since</th><th>phase"
                     "</th><th>successes</th><th>active fault</th></tr>"
                     "</thead><tbody>\n");
        buf_puts(v->out, "<tr><td><a href=\"/runs/");
        view_link(v->out, runs_index_text(row, 0));
        buf_puts(v->out, "/\">");
        text_xml(v->out, runs_index_text(row, 1));
        buf_puts(v->out, "</a></td><td>");
        text_xml(v->out, runs_index_text(row, 2));
        buf_puts(v->out, "</td><td class=\"n\">");
        view_time(v->out, runs_index_text(row, 3));
        buf_puts(v->out, "</td><td>");
        text_xml(v->out, phase_label(runs_index_text(row, 4)));
        buf_puts(v->out, "</td>");
        view_number(v, row, 6, 0, "");
        buf_puts(v->out, "<td>");
        text_xml(v->out, runs_index_text(row, 5));
        buf_puts(v->out, "</td></tr>\n");
    }
    sqlite3_finalize(row);
    buf_puts(v->out, count > 0 ? "</tbody></table></div>\n" : "");
    buf_puts(v->out, "</section>\n");
}

/* ---- the form ---- */

static void
list_choice(struct view *v, const char *name, const char *all, const char *sql)
{
    const char *now = query_value(v->query, name);
    sqlite3_stmt *row = runs_index_prepare(v->index, sql, NULL, 0);

    buf_printf(v->out,
               "<label>%s <select id=\"choose-%s\" name=\"%s\" "
               "data-live><option value=\"\">%s</option>",
               name, name, name, all);
    while (sqlite3_step(row) == SQLITE_ROW) {
        const char *value = runs_index_text(row, 0);

        buf_puts(v->out, "<option");
        buf_puts(v->out, now != NULL && strcmp(now, value) == 0
                             ? " selected value=\""
                             : " value=\"");
        text_xml(v->out, value);
        buf_puts(v->out, "\">");
        text_xml(v->out, value);
        buf_puts(v->out, "</option>");
    }
    buf_puts(v->out, "</select></label>\n");
    sqlite3_finalize(row);
}

static void
list_input(struct view *v, const char *name, const char *attributes)
{
    const char *now = query_value(v->query, name);

    buf_printf(v->out, "<label>%s <input name=\"%s\" %s value=\"", name, name,
               attributes);
    text_xml(v->out, now == NULL ? "" : now);
    buf_puts(v->out, "\"></label>\n");
}

static void
list_form(struct view *v)
{
    buf_puts(v->out,
             "<form class=\"filter\" role=\"search\" autocomplete=\"off\">\n");
    list_choice(v, "scenario", "every one",
                "SELECT DISTINCT scenario FROM run WHERE status != 'foreign'"
                " AND scenario IS NOT NULL ORDER BY 1");
    list_choice(v, "status", "any",
                "SELECT 'failed' UNION ALL SELECT * FROM (SELECT DISTINCT"
                " " RESULT_SQL
                " FROM run WHERE status != 'foreign' ORDER BY 1)");
    list_choice(v, "system", "every one",
                "SELECT DISTINCT system FROM run WHERE system IS NOT NULL"
                " AND status != 'foreign' ORDER BY 1");
    list_choice(v, "checker", "any",
                "SELECT DISTINCT checker FROM checker WHERE verdict = 'invalid'"
                " ORDER BY 1");
    list_input(v, "night", "type=\"date\"");
    list_input(v, "text",
               "type=\"search\" placeholder=\"finding, fault, commit\"");
    buf_puts(v->out, "<button>Filter</button> <a href=\"/?from=0\">all runs</a>"
                     "</form>\n");
}

/* ---- the runs ---- */

/* "4,700 passed", worst first. */
static int64_t
list_counts(struct view *v, const char *const *texts)
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT " RESULT_SQL
        " AS result, count(*), sum(bytes) FROM run WHERE " FILTER_SQL
        " GROUP BY 1 ORDER BY result IN ('passed', 'canary detected'), "
        "count(*) DESC",
        texts, FILTER_TEXTS);
    int64_t count = 0, bytes = 0;

    buf_puts(v->out, "<p class=\"counts\">");
    while (sqlite3_step(row) == SQLITE_ROW) {
        buf_printf(v->out, "%" PRId64 " ",
                   (int64_t)sqlite3_column_int64(row, 1));
        view_status(v, runs_index_text(row, 0));
        buf_puts(v->out, " ");
        count += sqlite3_column_int64(row, 1);
        bytes += sqlite3_column_int64(row, 2);
    }
    sqlite3_finalize(row);
    buf_printf(v->out, "<span class=\"dim\">%" PRId64 " %s, ", count,
               count == 1 ? "run" : "runs");
    view_bytes(v->out, bytes);
    buf_puts(v->out, "</span></p>\n");
    return count;
}

static void
list_row(struct view *v, sqlite3_stmt *row)
{
    const char *path = runs_index_text(row, 0);

    buf_puts(v->out, "<tr><td><input type=\"checkbox\" name=\"run\" value=\"");
    text_xml(v->out, path);
    buf_puts(v->out, "\" aria-label=\"compare ");
    text_xml(v->out, path);
    buf_puts(v->out, "\"></td><td>");
    view_status(v, runs_index_text(row, 1));
    buf_puts(v->out, "</td><td><a href=\"/runs/");
    view_link(v->out, path);
    buf_puts(v->out, "/\">");
    text_xml(v->out, runs_index_text(row, 2));
    buf_puts(v->out, "</a>");
    if (*runs_index_text(row, 3) != '\0') {
        buf_puts(v->out, " <span class=\"dim\">with the bug ");
        text_xml(v->out, runs_index_text(row, 3));
        buf_puts(v->out, "</span>");
    }
    if (*runs_index_text(row, 4) != '\0') {
        buf_puts(v->out, "<div class=\"why\">");
        text_xml(v->out, runs_index_text(row, 4));
        buf_puts(v->out, "</div>");
    }
    buf_puts(v->out, "</td><td class=\"more\">");
    text_xml(v->out, runs_index_text(row, 5));
    buf_puts(v->out, "</td><td class=\"n\">");
    view_time(v->out, runs_index_text(row, 6));
    buf_puts(v->out, "</td>");
    view_number(v, row, 7, 0, "more");
    view_number(v, row, 8, 0, "more");
    view_number(v, row, 9, 1, "more");
    buf_puts(v->out, "</tr>\n");
}

/* The same filter, further on. */
static void
list_turn(struct view *v, int64_t from, const char *words)
{
    buf_puts(v->out, "<a href=\"/?");
    for (unsigned i = 0; i < v->query->count; i++) {
        const char *value = v->query->items[i].value;

        if (strcmp(v->query->items[i].name, "from") == 0 || value == NULL ||
            *value == '\0')
            continue;
        view_link(v->out, v->query->items[i].name);
        buf_puts(v->out, "=");
        view_link(v->out, value);
        buf_puts(v->out, "&amp;");
    }
    buf_printf(v->out, "from=%" PRId64 "\">%s</a> ", from, words);
}

static void
list_rows(struct view *v)
{
    const char *texts[FILTER_TEXTS + 1], *from = query_value(v->query, "from");
    int64_t first = from == NULL ? 0 : strtoll(from, NULL, 10), count;
    sqlite3_stmt *row;

    filter_texts(v->query, texts);
    count = list_counts(v, texts);
    first = first < 0 || first >= count ? 0 : first;
    row = runs_index_prepare(
        v->index,
        "SELECT path, " RESULT_SQL ", scenario, bug,"
        " CASE WHEN canary IS NULL THEN reason END, system, started,"
        " throughput, unknown, outage FROM run WHERE " FILTER_SQL
        " ORDER BY started DESC, path DESC LIMIT ?7, ?8",
        texts, FILTER_TEXTS);
    sqlite3_bind_int64(row, 7, first);
    sqlite3_bind_int64(row, 8, LIST_ROWS);
    buf_puts(v->out,
             "<form action=\"/compare\"><p><button>Compare those that are "
             "checked</button></p>\n<table class=\"runs\"><thead><tr><th><span "
             "class=\"aside\">compare</span></th><th>status</th><th>scenario"
             "</th><th class=\"more\">system</th><th>started (UTC)</th><th "
             "class=\"more\">ok/s</th><th class=\"more\">indeterminate "
             "attempts</th><th "
             "class=\"more\">longest outage (s)</th></tr></thead><tbody>\n");
    while (sqlite3_step(row) == SQLITE_ROW)
        list_row(v, row);
    sqlite3_finalize(row);
    buf_puts(v->out, "</tbody></table></form>\n<p>");
    if (first > 0)
        list_turn(v, first < LIST_ROWS ? 0 : first - LIST_ROWS, "newer");
    if (first + LIST_ROWS < count)
        list_turn(v, first + LIST_ROWS, "older");
    buf_puts(v->out, "</p>\n");
}

void
view_list(struct view *v)
{
    CLEANUP(buf_release) struct buf overview = {.max = VIEW_BYTES_MAX};
    struct view aside = *v;
    bool any;

    aside.out = &overview;
    any = v->query->count == 0 && view_overview(&aside);
    view_head(v, any ? "May we release?" : "Runs");
    buf_puts(v->out, "<p class=\"dim\">in ");
    text_xml(v->out, runs_index_dir(v->index));
    buf_puts(v->out, "</p>\n");
    list_running(v);
    buf_puts(v->out, buf_text(&overview));
    buf_puts(v->out, any ? "<h2>Runs</h2>\n" : "");
    list_form(v);
    buf_puts(v->out, "<section id=\"runs\" data-live>\n");
    list_rows(v);
    buf_puts(v->out, "</section>\n");
    view_foot(v);
}
