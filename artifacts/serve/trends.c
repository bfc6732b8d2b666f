/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Scenarios over nights, and one scenario over its runs.  A row is a scenario
 * on a system; runs with a planted bug are left out, because they are meant to
 * fail.  serve.js draws the plots from the table of runs.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "artifacts/serve/view.h"
#include "base/text/quote.h"

#define NIGHTS_MAX 14
#define TREND_RUNS_MAX 1000

/* Of runs that are finished and meant to pass. */
#define TREND_RUNS                                                             \
    "bug IS NULL AND canary IS NULL AND status NOT IN ('running', "            \
    "'abandoned', 'foreign')"

/*
 * A run is flaky when it did not pass, though the one before and the one after
 * it did.  'since' is the first run after the last one that passed.
 */
static const char trends_rows[] =
    "WITH r AS (SELECT scenario, system, path, started, status = 'passed' AS"
    "  good, lag(status = 'passed') OVER w AS before,"
    "  lead(status = 'passed') OVER w AS after FROM run WHERE " TREND_RUNS
    "  AND (?1 IS NULL OR scenario = ?1) WINDOW w AS"
    "  (PARTITION BY scenario, system ORDER BY started, path)),"
    " g AS (SELECT scenario, system, count(*) AS runs, sum(NOT good) AS bad,"
    "  sum(NOT good AND before AND after) AS flaky,"
    "  coalesce(max(CASE WHEN good THEN started END), '') AS last_good"
    "  FROM r GROUP BY scenario, system)"
    " SELECT *, (SELECT started FROM r WHERE path = since) FROM"
    "  (SELECT scenario, system, runs, bad, flaky, (SELECT path FROM r WHERE"
    "    r.scenario IS g.scenario AND r.system IS g.system AND NOT good AND"
    "    started > last_good ORDER BY started, path LIMIT 1) AS since FROM g)"
    " ORDER BY since IS NULL, bad = 0, scenario, system";

/* ---- nights ---- */

/* Newest first; how many. */
static unsigned
trends_nights(struct view *v, char nights[static NIGHTS_MAX][11])
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT DISTINCT substr(started, 1, 10) FROM run WHERE " TREND_RUNS
        " AND started IS NOT NULL ORDER BY 1 DESC",
        NULL, 0);
    unsigned count = 0;

    while (count < NIGHTS_MAX && sqlite3_step(row) == SQLITE_ROW)
        snprintf(nights[count++], 11, "%s", runs_index_text(row, 0));
    sqlite3_finalize(row);
    return count;
}

/* A digit before the status sorts it. */
static const char trends_statuses[] =
    "SELECT substr(started, 1, 10), min(CASE status WHEN 'violation' THEN 0"
    " WHEN 'internal' THEN 1 WHEN 'dirty' THEN 2 WHEN 'passed' THEN 9"
    " ELSE 5 END || status), count(*), sum(status != 'passed') FROM run"
    " WHERE " TREND_RUNS " AND scenario = ?1 AND system IS ?2"
    " AND started >= ?3 GROUP BY 1 ORDER BY 1 DESC";

/* The worst status of a night, and how many runs did not pass. */
static void
trends_cell(struct view *v, sqlite3_stmt *row, const char *scenario,
            const char *system)
{
    int all = sqlite3_column_int(row, 2), bad = sqlite3_column_int(row, 3);

    buf_puts(v->out, "<a href=\"/?scenario=");
    view_link(v->out, scenario);
    buf_puts(v->out, "&amp;system=");
    view_link(v->out, system == NULL ? "" : system);
    buf_printf(v->out, "&amp;night=%s\">", runs_index_text(row, 0));
    view_status(v, runs_index_text(row, 1) + 1);
    if (bad > 0 && all > 1)
        buf_printf(v->out, " %d of %d", bad, all);
    else if (all > 1)
        buf_printf(v->out, " %d", all);
    buf_puts(v->out, "</a>");
}

/* Writes what stands in 'row', a night's, about 'name' and 'of'. */
typedef void trends_write(struct view *v, sqlite3_stmt *row, const char *name,
                          const char *of);

/* A cell for each night, newest first.  'sql' has a row for each night with
 * runs: of ?1 ('name') and ?2 ('of'), from ?3 on. */
static void
trends_cells(struct view *v, const char *sql, trends_write *write,
             const char *name, const char *of,
             char nights[static NIGHTS_MAX][11], unsigned count)
{
    const char *texts[] = {name, of, count == 0 ? NULL : nights[count - 1]};
    sqlite3_stmt *row = runs_index_prepare(v->index, sql, texts, 3);
    bool more = sqlite3_step(row) == SQLITE_ROW;

    for (unsigned i = 0; i < count; i++) {
        buf_puts(v->out, "<td class=\"n\">");
        if (more && strcmp(runs_index_text(row, 0), nights[i]) == 0) {
            write(v, row, name, of);
            more = sqlite3_step(row) == SQLITE_ROW;
        }
        buf_puts(v->out, "</td>");
    }
    sqlite3_finalize(row);
}

/* A cell with a run, by its time. */
static void
trends_first(struct view *v, const char *path, const char *started)
{
    buf_puts(v->out, "<td class=\"n\">");
    if (*path != '\0') {
        buf_puts(v->out, "<a href=\"/runs/");
        view_link(v->out, path);
        buf_puts(v->out, "/\">");
        view_time(v->out, started);
        buf_puts(v->out, "</a>");
    }
    buf_puts(v->out, "</td>");
}

/* Counts of a scenario, up to its first bad run. */
static void
trends_row(struct view *v, sqlite3_stmt *row)
{
    double runs = sqlite3_column_double(row, 2);

    buf_puts(v->out, "<tr><th scope=\"row\"><a href=\"/trends?scenario=");
    view_link(v->out, runs_index_text(row, 0));
    buf_puts(v->out, "\">");
    text_xml(v->out, runs_index_text(row, 0));
    buf_puts(v->out, "</a> <span class=\"dim\">");
    text_xml(v->out, runs_index_text(row, 1));
    buf_puts(v->out, "</span></th>");
    view_number(v, row, 2, 0, "");
    view_number(v, row, 3, 0, "");
    buf_printf(v->out, "<td class=\"n\">%.1f %%</td>",
               100 * sqlite3_column_double(row, 4) / (runs > 0 ? runs : 1));
    trends_first(v, runs_index_text(row, 5), runs_index_text(row, 6));
}

/* The begin of a table with a column for each night. */
static void
trends_heads(struct view *v, const char *label, const char *columns,
             char nights[static NIGHTS_MAX][11], unsigned count)
{
    buf_printf(v->out,
               "<div class=\"scroll\" tabindex=\"0\" role=\"region\" "
               "aria-label=\"%s\"><table class=\"nights\"><thead><tr><th>%s"
               "</th>",
               label, columns);
    for (unsigned i = 0; i < count; i++)
        buf_printf(v->out, "<th>%s</th>", nights[i]);
    buf_puts(v->out, "</tr></thead><tbody>\n");
}

static void
trends_table(struct view *v, const char *scenario)
{
    char nights[NIGHTS_MAX][11];
    unsigned count = trends_nights(v, nights);
    sqlite3_stmt *row = runs_index_prepare(v->index, trends_rows, &scenario, 1);

    trends_heads(
        v, "scenarios by night",
        "scenario</th><th>runs</th><th>not passed</th><th>intermittent</th>"
        "<th>bad since",
        nights, count);
    while (sqlite3_step(row) == SQLITE_ROW) {
        trends_row(v, row);
        trends_cells(v, trends_statuses, trends_cell, runs_index_text(row, 0),
                     (const char *)sqlite3_column_text(row, 1), nights, count);
        buf_puts(v->out, "</tr>\n");
    }
    sqlite3_finalize(row);
    buf_puts(
        v->out,
        "</tbody></table></div>\n<p class=\"dim\">Nights are UTC dates; a "
        "cell has the worst status. Intermittent: did not pass, though the run "
        "before and the one after did. Bad since: the first run after the "
        "last that passed. Canaries and runs with a planted bug are left "
        "out.</p>\n");
}

/* ---- checkers, and one scenario ---- */

static const char trends_verdicts[] =
    "SELECT substr(started, 1, 10), sum(verdict = 'invalid'),"
    " sum(verdict = 'unknown'), sum(verdict = 'valid')"
    " FROM checker JOIN run ON run = id WHERE " TREND_RUNS
    " AND checker = ?1 AND (?2 IS NULL OR scenario = ?2)"
    " AND started >= ?3 GROUP BY 1 ORDER BY 1 DESC";

/* What the checker said in a night: the worst, and how often. */
static void
trends_verdict(struct view *v, sqlite3_stmt *row, const char *checker,
               const char *scenario)
{
    int invalid = sqlite3_column_int(row, 1);
    int unknown = sqlite3_column_int(row, 2);

    if (invalid > 0) {
        buf_puts(v->out, "<a href=\"/?checker=");
        view_link(v->out, checker);
        buf_puts(v->out, "&amp;scenario=");
        view_link(v->out, scenario == NULL ? "" : scenario);
        buf_printf(v->out,
                   "&amp;night=%s\"><span class=\"status violation\">\xe2\x9c"
                   "\x97 invalid</span> %d</a>",
                   runs_index_text(row, 0), invalid);
    } else if (unknown > 0) {
        buf_printf(v->out, "<span class=\"status\">? unknown</span> %d",
                   unknown);
    } else if (sqlite3_column_int(row, 3) > 0) {
        buf_printf(v->out,
                   "<span class=\"status passed\">\xe2\x9c\x93 valid</span> %d",
                   sqlite3_column_int(row, 3));
    }
}

/* Of all scenarios, or of one. */
static void
trends_checkers(struct view *v, const char *scenario)
{
    char nights[NIGHTS_MAX][11];
    unsigned count = trends_nights(v, nights);
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT checker, sum(verdict = 'valid'), sum(verdict = 'invalid'),"
        " sum(verdict = 'unknown'),"
        " min(CASE WHEN verdict = 'invalid' THEN started || ' ' || path END)"
        " FROM checker JOIN run ON run = id WHERE " TREND_RUNS
        " AND (?1 IS NULL OR scenario = ?1) GROUP BY checker"
        " HAVING sum(verdict IN ('invalid', 'unknown')) > 0"
        " ORDER BY 3 DESC, 4 DESC, 1",
        &scenario, 1);

    buf_puts(v->out, "<h2>Checkers</h2>\n");
    trends_heads(v, "checkers by night",
                 "checker</th><th>valid</th><th>invalid</th><th>unknown</th>"
                 "<th>first invalid",
                 nights, count);
    while (sqlite3_step(row) == SQLITE_ROW) {
        const char *first = strchr(runs_index_text(row, 4), ' ');

        buf_puts(v->out, "<tr><th scope=\"row\">");
        text_xml(v->out, runs_index_text(row, 0));
        buf_puts(v->out, "</th>");
        for (int i = 1; i < 4; i++)
            view_number(v, row, i, 0, "");
        trends_first(v, first == NULL ? "" : first + 1,
                     runs_index_text(row, 4));
        trends_cells(v, trends_verdicts, trends_verdict,
                     runs_index_text(row, 0), scenario, nights, count);
        buf_puts(v->out, "</tr>\n");
    }
    buf_puts(v->out, "</tbody></table></div>\n<p class=\"dim\">The other "
                     "checkers found nothing, or did not apply.</p>\n");
    sqlite3_finalize(row);
}

static void
trends_runs(struct view *v, const char *scenario)
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT path, started, status, throughput, unknown, outage, "
        "system FROM"
        " run WHERE " TREND_RUNS " AND scenario = ?1 AND started IS NOT NULL"
        " ORDER BY started DESC, path DESC LIMIT ?2",
        &scenario, 1);

    sqlite3_bind_int(row, 2, TREND_RUNS_MAX);
    buf_puts(
        v->out,
        "<h2>Runs</h2>\n<table id=\"trend\" "
        "class=\"runs\"><thead><tr><th>started"
        " (UTC)</th><th>status</th><th>ok/s</th><th>indeterminate attempts</th>"
        "<th>longest outage (s)</th><th class=\"more\">system</th>"
        "</tr></thead><tbody>\n");
    while (sqlite3_step(row) == SQLITE_ROW) {
        buf_puts(v->out, "<tr data-time=\"");
        text_xml(v->out, runs_index_text(row, 1));
        buf_puts(v->out, "\" data-status=\"");
        text_xml(v->out, runs_index_text(row, 2));
        buf_puts(v->out, "\"><td class=\"n\"><a href=\"/runs/");
        view_link(v->out, runs_index_text(row, 0));
        buf_puts(v->out, "/\">");
        view_time(v->out, runs_index_text(row, 1));
        buf_puts(v->out, "</a></td><td>");
        view_status(v, runs_index_text(row, 2));
        buf_puts(v->out, "</td>");
        view_number(v, row, 3, 1, "");
        view_number(v, row, 4, 0, "");
        view_number(v, row, 5, 1, "");
        buf_puts(v->out, "<td class=\"more\">");
        text_xml(v->out, runs_index_text(row, 6));
        buf_puts(v->out, "</td></tr>\n");
    }
    buf_puts(v->out, "</tbody></table>\n");
    sqlite3_finalize(row);
}

static bool
trends_is_canary(struct view *v, const char *scenario)
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT count(canary) > 0 AND sum(" TREND_RUNS ") = 0 FROM run"
        " WHERE scenario = ?1",
        &scenario, 1);
    bool is_canary =
        sqlite3_step(row) == SQLITE_ROW && sqlite3_column_int(row, 0) != 0;

    sqlite3_finalize(row);
    return is_canary;
}

void
view_trends(struct view *v)
{
    const char *scenario = query_value(v->query, "scenario");

    view_head(v, scenario == NULL ? "Trends" : scenario);
    if (trends_is_canary(v, scenario)) {
        buf_puts(v->out, "<p>A canary is meant to fail, so it has no trend. <a "
                         "href=\"/?scenario=");
        view_link(v->out, scenario);
        buf_puts(v->out,
                 "\">Its runs</a> show whether each was detected.</p>\n");
        view_foot(v);
        return;
    }
    trends_table(v, scenario);
    if (scenario != NULL)
        buf_puts(v->out, "<div id=\"plots\"></div>\n"
                         "<script src=\"/plots.js\"></script>\n");
    trends_checkers(v, scenario);
    if (scenario != NULL)
        trends_runs(v, scenario);
    view_foot(v);
}
