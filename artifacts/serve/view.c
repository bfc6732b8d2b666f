/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "artifacts/never-ran.h"
#include "artifacts/serve/view.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define VIEW_CAMPAIGNS_MAX 60u

const char *
query_value(const struct query *q, const char *name)
{
    for (unsigned i = 0; i < q->count; i++)
        if (strcmp(q->items[i].name, name) == 0 && q->items[i].value != NULL &&
            q->items[i].value[0] != '\0')
            return q->items[i].value;
    return NULL;
}

void
filter_texts(const struct query *q, const char *ret[static FILTER_TEXTS])
{
    static const char *const names[FILTER_TEXTS] = {
        "scenario", "status", "system", "checker", "night", "text"};

    for (unsigned i = 0; i < FILTER_TEXTS; i++)
        ret[i] = query_value(q, names[i]);
}

void
view_head(struct view *v, const char *title)
{
    buf_puts(v->out,
             "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
             "<meta name=\"viewport\" content=\"width=device-width,"
             "initial-scale=1\"><title>");
    text_xml(v->out, title);
    buf_puts(v->out,
             "</title><link rel=\"icon\" href=\"data:,\"><link "
             "rel=\"stylesheet\" href=\"/style.css\"><script "
             "src=\"/serve.js\" defer></script></head><body><main class=\""
             "wide\"><nav aria-label=\"pages\"><a href=\"/\">Overview</a> <a "
             "href=\"/?from=0\">Runs</a> <a "
             "href=\"/trends\">Trends</a> <a href=\"/gates\">Gates</a> <a "
             "href=\"/hunts\">Hunts</a></nav>\n<h1>");
    text_xml(v->out, title);
    buf_puts(v->out, "</h1>\n");
}

void
view_foot(struct view *v)
{
    buf_puts(v->out, "</main></body></html>\n");
}

void
view_status(struct view *v, const char *status)
{
    static const struct {
        const char *status, *sign;
    } signs[] = {
        {"passed", "\xe2\x9c\x93"},
        {"violation", "\xe2\x9c\x97"},
        {"canary detected", "\xe2\x9c\x93"},
        {"finished", "\xe2\x97\x8b"},
        {"unknown", "?"},
        {"insufficient", "?"},
        {"running", "\xe2\x96\xb6"},
    };
    const char *sign = "!";

    for (size_t i = 0; i < ARRAY_LEN(signs); i++)
        if (strcmp(status, signs[i].status) == 0)
            sign = signs[i].sign;
    buf_puts(v->out, "<span class=\"status ");
    text_xml(v->out, status);
    buf_printf(v->out, "\"><span aria-hidden=\"true\">%s</span> ", sign);
    text_xml(v->out, status);
    buf_puts(v->out, "</span>");
}

void
view_link(struct buf *out, const char *text)
{
    text_url(out, text, "/");
}

void
view_time(struct buf *out, const char *utc)
{
    char text[17];

    snprintf(text, sizeof(text), "%s", utc);
    if (strlen(text) > 10 && text[10] == 'T')
        text[10] = ' ';
    text_xml(out, text);
}

void
view_number(struct view *v, sqlite3_stmt *row, int column, int digits,
            const char *class)
{
    buf_printf(v->out, "<td class=\"n %s\">", class);
    if (sqlite3_column_type(row, column) != SQLITE_NULL)
        buf_printf(v->out, "%.*f", digits, sqlite3_column_double(row, column));
    buf_puts(v->out, "</td>");
}

void
view_bytes(struct buf *out, int64_t bytes)
{
    static const char *const units[] = {"bytes", "kB", "MB", "GB", "TB"};
    double value = (double)bytes;
    unsigned unit = 0;

    for (; value >= 1000 && unit + 1 < ARRAY_LEN(units); unit++)
        value /= 1000;
    buf_printf(out, "%.*f %s", unit == 0 || value >= 100 ? 0 : 1, value,
               units[unit]);
}

void
view_problem(struct view *v, const char *what)
{
    view_head(v, "Not here");
    buf_puts(v->out, "<p>");
    text_xml(v->out, what);
    buf_puts(v->out, "</p>\n");
    view_foot(v);
}

void
view_campaign_link(struct view *v, const struct campaign *s)
{
    const char *pages = s->hunt ? "hunts/" : "gates/";

    buf_printf(v->out, "<a href=\"/%s",
               strncmp(s->path, pages, strlen(pages)) == 0 ? "" : pages);
    view_link(v->out, s->path);
    buf_puts(v->out, "/\">");
}

void
view_campaigns(struct view *v, const char *kind, const char *heads,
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

        if (++count > VIEW_CAMPAIGNS_MAX ||
            !campaign_load(&s, v->index, v->dir, kind, runs_index_text(row, 0)))
            continue;
        buf_puts(v->out, "<tr><td>");
        view_campaign_link(v, &s);
        html_put(v->out, "", runs_index_text(row, 1), "</a>");
        never_ran_put_knobs(v->out, s.state, " with ", text_xml);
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
    else if (count > VIEW_CAMPAIGNS_MAX)
        buf_printf(v->out, "<p class=\"dim\">The newest of %u.</p>\n", count);
    buf_puts(v->out, "</section>\n");
}
