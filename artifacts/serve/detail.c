/* SPDX-License-Identifier: Apache-2.0 */
/* One run with its files, and several runs beside each other. */
#include "config.h"

#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/page/page.h"
#include "artifacts/phases.h"
#include "artifacts/serve/files.h"
#include "artifacts/serve/view.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/text/quote.h"

#define COMPARE_MAX 32u
/* A larger history would hold up all pages; its bundle has a page of its own.
 */
#define DETAIL_HISTORY_BYTES_MAX (200 << 20)

/* ---- one ---- */

static void
detail_add_files(struct doc *root, const char *dir, const json_t *files)
{
    struct doc *table =
        doc_table(doc_add(root, DOC_FOLD, "All files"), "files", "file|>size");
    const json_t *file;
    size_t i;

    json_array_foreach (files, i, file) {
        const char *name = json_get_string_or(file, "path", "?");
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, name);
        struct doc *row = doc_row(table);

        /* A link to report.html would lead to this page. */
        doc_link(doc_cell(row, NULL), string_is(name, PAGE_FILE) ? NULL : path,
                 "%s", name);
        view_bytes(&doc_cell(row, NULL)->text, json_get_int(file, "size"));
    }
}

static void
detail_links(struct view *v, const char *path, const char *scenario,
             const json_t *files)
{
    const json_t *file;
    bool page = false, finished = false;
    size_t i;

    json_array_foreach ((json_t *)files, i, file) {
        page = page || json_get_is(file, "path", PAGE_FILE);
        finished = finished || json_get_is(file, "path", BUNDLE_MANIFEST);
    }
    buf_puts(v->out, "<p>");
    if (page) {
        buf_puts(v->out, "<a href=\"/runs/");
        view_link(v->out, path);
        buf_puts(v->out, "/" PAGE_FILE "\">Its own report.html</a> \xc2\xb7"
                         " ");
    }
    if (finished) {
        buf_puts(v->out, "<a href=\"/download/");
        view_link(v->out, path);
        buf_puts(v->out, ".tar.gz\">Download the bundle</a> \xc2\xb7 ");
    }
    buf_puts(v->out, "<a href=\"/?scenario=");
    view_link(v->out, scenario);
    buf_puts(v->out, "\">All runs of this scenario</a> \xc2\xb7 <a "
                     "href=\"/trends?scenario=");
    view_link(v->out, scenario);
    buf_puts(v->out, "\">Its trend</a></p>\n");
}

/* Loads the gate or hunt that has the run. */
static void
detail_find_parent(struct view *v, const char *path, struct campaign *ret)
{
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT kind, c.path FROM campaign AS c WHERE instr(?1, c.path || '/') "
        "= 1"
        " OR c.path IN (SELECT campaign FROM attempt JOIN run USING (scenario)"
        "  WHERE run.path = ?1 AND name = substr(?1, -21))"
        " ORDER BY created DESC",
        &path, 1);

    if (sqlite3_step(row) == SQLITE_ROW)
        campaign_load(ret, v->index, v->dir, runs_index_text(row, 0),
                      runs_index_text(row, 1));
    sqlite3_finalize(row);
}

bool
view_can_read(struct view *v, const char *path, const json_t *files)
{
    CLEANUP_FREE char *dir = xasprintf("%s/%s", runs_index_dir(v->index), path);

    return json_get_int(json_array_find(files, "path", BUNDLE_HISTORY),
                        "size") <= DETAIL_HISTORY_BYTES_MAX &&
           files_are_plain(dir);
}

/* Returns false if the run has no report that can be made here. */
static bool
detail_report(struct view *v, const char *path, const json_t *files)
{
    const char *top = runs_index_dir(v->index);
    CLEANUP_FREE char *dir = xasprintf("%s/%s", top, path);
    CLEANUP_FREE char *parent_dir = NULL, *title = NULL;
    CLEANUP(campaign_release) struct campaign parent = {0};
    CLEANUP(run_doc_release) struct run_doc d = {0};
    CLEANUP(manifest_release) struct manifest manifest = {0};

    if (!view_can_read(v, path, files))
        return false;
    manifest = manifest_load(dir);
    if (!manifest.found)
        return false;
    detail_find_parent(v, path, &parent);
    parent_dir = xasprintf("%s/%s", top, parent.path ?: "");
    d = run_doc_new(&(struct run_source){.dir = dir,
                                         .manifest = &manifest,
                                         .path = dir,
                                         .is_served = true,
                                         .parent = parent_dir,
                                         .parent_state = parent.state});
    title = run_title(&manifest);
    view_begin(v, title);
    detail_add_files(d.root, dir, files);
    view_report(v, d.root);
    detail_links(v, path, manifest.scenario ?: "", files);
    buf_puts(v->out, "<script src=\"/report.js\"></script>\n");
    view_foot(v);
    return true;
}

/* What the index knows of a run. */
static void
detail_state(struct view *v, const char *path, const json_t *files)
{
    static const char *const names[] = {
        "run",   "system", "bug",   "workload",     "provider", "seed",
        "began", "ended",  "phase", "active fault", "why",
    };
    sqlite3_stmt *row = runs_index_prepare(
        v->index,
        "SELECT path, system, bug, workload, provider, seed, started, ended,"
        " phase, fault, reason, " RESULT_SQL
        ", scenario, canary FROM run WHERE path = ?1",
        &path, 1);
    CLEANUP_FREE char *dir = xasprintf("%s/%s", runs_index_dir(v->index), path);
    CLEANUP(doc_free_p) struct doc *d = doc_new();

    if (sqlite3_step(row) != SQLITE_ROW) {
        sqlite3_finalize(row);
        view_problem(v, "There is no such run.");
        return;
    }
    view_head(v, *runs_index_text(row, 12) == '\0' ? path
                                                   : runs_index_text(row, 12));
    buf_puts(v->out, "<section id=\"run\" data-live>\n<p>");
    view_status(v, runs_index_text(row, 11));
    buf_puts(v->out, "</p>\n");
    if (string_is(runs_index_text(row, 11), "running"))
        view_add_live(d, dir);
    if (string_is(runs_index_text(row, 11), "abandoned"))
        doc_add(doc_add(d, DOC_PARAGRAPH,
                        "Its driver died. This finishes the bundle: "),
                DOC_COMMAND, "ordeal recover");
    if (*runs_index_text(row, 13) != '\0')
        doc_add(d, DOC_PARAGRAPH, PAGE_CANARY);
    for (unsigned i = 0; i < ARRAY_LEN(names); i++) {
        const char *text = runs_index_text(row, (int)i);

        doc_fact(d, names[i], "%s",
                 string_is(names[i], "phase") ? phase_label(text) : text);
    }
    detail_add_files(d, dir, files);
    view_report(v, d);
    detail_links(v, path, runs_index_text(row, 12), files);
    buf_puts(v->out, "</section>\n");
    view_foot(v);
    sqlite3_finalize(row);
}

void
view_run(struct view *v, const char *path, const json_t *files)
{
    if (!detail_report(v, path, files))
        detail_state(v, path, files);
}

/* ---- several ---- */

struct compare {
    struct view *v;
    const char *paths[COMPARE_MAX];
    unsigned count;
};

/* One line: 'sql' gives the text for a run; "" as a whole line is left out. */
static void
compare_line(struct compare *c, const char *name, const char *sql,
             const char *checker)
{
    sqlite3_stmt *rows[COMPARE_MAX];
    bool differ = false, any = false;
    struct view *v = c->v;

    for (unsigned i = 0; i < c->count; i++) {
        const char *texts[] = {c->paths[i], checker};

        rows[i] = runs_index_prepare(v->index, sql, texts, checker ? 2 : 1);
        sqlite3_step(rows[i]);
        any = any || *runs_index_text(rows[i], 0) != '\0';
        differ = differ || strcmp(runs_index_text(rows[i], 0),
                                  runs_index_text(rows[0], 0)) != 0;
    }
    if (any) {
        buf_puts(v->out, differ ? "<tr class=\"differ\"><th scope=\"row\">"
                                  "\xe2\x89\xa0 "
                                : "<tr><th scope=\"row\">");
        text_xml(v->out, name);
        buf_puts(v->out, "</th>");
    }
    for (unsigned i = 0; i < c->count; i++) {
        if (any) {
            buf_puts(v->out, "<td>");
            text_xml(v->out, runs_index_text(rows[i], 0));
            buf_puts(v->out, "</td>");
        }
        sqlite3_finalize(rows[i]);
    }
    buf_puts(v->out, any ? "</tr>\n" : "");
}

static void
compare_heads(struct compare *c)
{
    struct view *v = c->v;

    buf_puts(v->out, "<div class=\"scroll\" tabindex=\"0\" role=\"region\" "
                     "aria-label=\"runs\"><table><thead><tr><th><span "
                     "class=\"aside\">what</span></th>");
    for (unsigned i = 0; i < c->count; i++) {
        buf_puts(v->out, "<th><a href=\"/runs/");
        view_link(v->out, c->paths[i]);
        buf_puts(v->out, "/\">");
        text_xml(v->out, c->paths[i]);
        buf_puts(v->out, "</a></th>");
    }
    buf_puts(v->out, "</tr></thead><tbody>\n");
}

static void
compare_lines(struct compare *c)
{
    static const struct {
        const char *name, *value;
    } lines[] = {
        {"status", RESULT_SQL},
        {"why", "reason"},
        {"system", "system"},
        {"planted bug", "bug"},
        {"workload", "workload"},
        {"provider", "provider"},
        {"seed", "seed"},
        {"began", "started"},
        {"seconds", "strftime('%s', ended) - strftime('%s', started)"},
        {"successful attempts", "ok"},
        {"failed attempts", "failed"},
        {"indeterminate attempts", "unknown"},
        {"ok per second", "round(throughput, 1)"},
        {"operations resolved by a retry", "nullif(resolved, 0)"},
        {"longest outage (s)",
         "CASE WHEN outage >= 0 THEN printf('%.1f', outage) END"},
        {"bytes", "bytes"},
    };
    CLEANUP(buf_release) struct buf checkers = {.max = VIEW_BYTES_MAX};
    sqlite3_stmt *row;

    for (unsigned i = 0; i < ARRAY_LEN(lines); i++) {
        char sql[128];

        snprintf(sql, sizeof(sql), "SELECT %s FROM run WHERE path = ?1",
                 lines[i].value);
        compare_line(c, lines[i].name, sql, NULL);
    }
    buf_puts(&checkers, "SELECT DISTINCT checker FROM checker JOIN run"
                        " ON run = id WHERE path IN (?");
    for (unsigned i = 1; i < c->count; i++)
        buf_puts(&checkers, ", ?");
    buf_puts(&checkers, ") ORDER BY checker");
    row = runs_index_prepare(c->v->index, buf_text(&checkers), c->paths,
                             c->count);
    while (sqlite3_step(row) == SQLITE_ROW)
        compare_line(
            c, runs_index_text(row, 0),
            "SELECT verdict || coalesce(': ' || checker.reason, '') FROM"
            " checker JOIN run ON run = id WHERE path = ?1 AND"
            " checker = ?2",
            runs_index_text(row, 0));
    sqlite3_finalize(row);
}

void
view_compare(struct view *v)
{
    struct compare c = {.v = v};
    unsigned asked = 0;

    for (unsigned i = 0; i < v->query->count; i++)
        if (strcmp(v->query->items[i].name, "run") == 0 &&
            v->query->items[i].value != NULL && asked++ < COMPARE_MAX)
            c.paths[c.count++] = v->query->items[i].value;
    view_head(v, "Runs beside each other");
    if (c.count < 2) {
        buf_printf(v->out,
                   "<p>Check from two to %u runs of <a href=\"/\">the list</a>"
                   " first.</p>\n",
                   COMPARE_MAX);
        view_foot(v);
        return;
    }
    if (asked > c.count)
        buf_printf(v->out, "<p>Only the first %u runs are compared.</p>\n",
                   c.count);
    buf_puts(v->out, "<p class=\"dim\">Lines with \xe2\x89\xa0 differ.</p>\n");
    compare_heads(&c);
    compare_lines(&c);
    buf_puts(v->out, "</tbody></table></div>\n");
    view_foot(v);
}
