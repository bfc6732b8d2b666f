/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <libgen.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/page/page.h"
#include "artifacts/serve/files.h"
#include "artifacts/serve/view.h"
#include "base/json-get.h"
#include "base/text/quote.h"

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
view_begin(struct view *v, const char *title)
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
             "href=\"/hunts\">Hunts</a></nav>\n");
}

void
view_head(struct view *v, const char *title)
{
    view_begin(v, title);
    html_put(v->out, "<h1 id=\"title\" data-live>", title, "</h1>\n");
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

/* ---- links ---- */

static void
view_campaign_url(struct buf *out, bool hunt, const char *path)
{
    const char *pages = hunt ? "hunts/" : "gates/";

    buf_printf(out, "/%s",
               strncmp(path, pages, strlen(pages)) == 0 ? "" : pages);
    view_link(out, path);
    buf_puts(out, "/");
}

void
view_campaign_link(struct view *v, const struct campaign *s)
{
    buf_puts(v->out, "<a href=\"");
    view_campaign_url(v->out, s->hunt, s->path);
    buf_puts(v->out, "\">");
}

bool
view_put_page_url(struct view *v, const char *file, struct buf *url)
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT kind, path FROM campaign WHERE path || '/" PAGE_FILE "' = ?1",
        &file, 1);
    bool found = sqlite3_step(row) == SQLITE_ROW;

    if (found)
        view_campaign_url(url, string_is(runs_index_text(row, 0), "hunt"),
                          runs_index_text(row, 1));
    sqlite3_finalize(row);
    return found;
}

bool
view_is_campaign_file(struct view *v, const char *file)
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT 1 FROM campaign WHERE instr(?1, path || '/') = 1 AND"
        " (substr(?1, length(path) + 2) GLOB 'finding-[0-9]/scenario.yaml' OR"
        " substr(?1, length(path) + 2) GLOB 'finding-[0-9][0-9]/scenario.yaml' "
        "OR"
        " substr(?1, length(path) + 2) IN ('gate.json', 'hunt.json',"
        " 'junit.xml', 'ledger.jsonl', 'metrics.prom'))",
        &file, 1);
    bool found = sqlite3_step(row) == SQLITE_ROW;

    sqlite3_finalize(row);
    return found;
}

/* Appends the address of a file of a run, if the server gives it out. */
static void
view_run_url(struct view *v, const char *run, const char *file, struct buf *url)
{
    bool finished, is_page = string_is(file, PAGE_FILE);
    json_auto_t *files = is_page ? NULL : files_list(v->dir, run, &finished);

    if (!is_page && !string_is(file, PAGE_HISTORY) &&
        json_array_find(files, "path", file) == NULL)
        return;
    buf_puts(url, "/runs/");
    view_link(url, run);
    buf_puts(url, "/");
    view_link(url, is_page ? "" : file);
}

/* A report.html stands for its run, gate or hunt, even before it is written. */
static char *
view_url(void *view, const char *path)
{
    struct view *v = view;
    CLEANUP_FREE char *copy = xstrdup(path);
    CLEANUP_FREE char *dir =
        files_below(runs_index_dir(v->index), dirname(copy));
    CLEANUP_FREE char *file =
        xasprintf("%s%s", dir ?: "", strrchr(path, '/') ?: "");
    const char *texts[] = {dir, file};
    struct buf url = {.max = VIEW_BYTES_MAX};
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT kind, path FROM campaign WHERE path = ?1"
        " AND ?2 = ?1 || '/" PAGE_FILE "' UNION ALL"
        " SELECT 'run', path FROM (SELECT path FROM run WHERE path <= ?1"
        "  AND status != 'foreign' ORDER BY path DESC LIMIT 1)"
        " WHERE instr(?2, path || '/') = 1",
        texts, 2);

    if (view_is_campaign_file(v, file)) {
        buf_puts(&url, "/runs/");
        view_link(&url, file);
    } else if (sqlite3_step(row) == SQLITE_ROW) {
        const char *kind = runs_index_text(row, 0);
        const char *owner = runs_index_text(row, 1);

        if (string_is(kind, "run"))
            view_run_url(v, owner, file + strlen(owner) + 1, &url);
        else
            view_campaign_url(&url, string_is(kind, "hunt"), owner);
    }
    sqlite3_finalize(row);
    return url.len == 0 ? NULL : buf_take(&url);
}

void
view_report(struct view *v, const struct doc *root)
{
    doc_write_html(v->out, root,
                   &(struct doc_place){.url = view_url, .ctx = v});
}
