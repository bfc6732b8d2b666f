/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gates below the directory, from their gate.json (docs/GATE.md): the newest in
 * a list, and each with its rows, worst first, and its claims.
 */
#include "config.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>

#include "artifacts/page/page.h"
#include "artifacts/serve/files.h"
#include "artifacts/serve/view.h"
#include "base/arena.h"
#include "base/tally.h"
#include "base/text/quote.h"

#define GATES_SHOWN_MAX 30u
#define GATES_MAX 100000u
/* "20260131T235959Z-5f0c" at the end of a gate's name. */
#define GATE_TIME_LEN 21u

/* Newest first. */
static int
gates_compare(const void *a, const void *b)
{
    const char *x = *(char *const *)a, *y = *(char *const *)b;

    return strcmp(y + strlen(y) - GATE_TIME_LEN, x + strlen(x) - GATE_TIME_LEN);
}

char **
view_work_dirs(int runs, const char *kind, unsigned *ret_count)
{
    int fd =
        openat(runs, kind, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    const struct dirent *e;
    char **names = NULL;
    unsigned count = 0;

    while (dir != NULL && count < GATES_MAX && (e = readdir(dir)) != NULL) {
        if (e->d_name[0] == '.' || strlen(e->d_name) <= GATE_TIME_LEN)
            continue;
        if ((count & (count - 1)) == 0)
            names =
                xrealloc(names, (count == 0 ? 1 : 2 * count) * sizeof(*names));
        names[count++] = xstrdup(e->d_name);
    }
    if (dir != NULL)
        closedir(dir);
    if (count > 1)
        qsort(names, count, sizeof(*names), gates_compare);
    *ret_count = count;
    return names;
}

json_t *
view_work_state(int runs, const char *kind, const char *name, const char *file)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s/%s", kind, name, file);
    CLEANUP_CLOSE int fd = files_open(runs, path);

    return fd < 0 ? NULL : json_loadfd(fd, 0, NULL);
}

/* ---- the list ---- */

static void
gates_row(struct view *v, const char *name, const json_t *gate)
{
    const json_t *rows = json_object_get(gate, "rows");
    const json_t *claims = json_object_get(gate, "claims");

    buf_puts(v->out, "<tr><td><a href=\"/gates/");
    view_link(v->out, name);
    buf_puts(v->out, "/\">");
    text_xml(v->out, json_get_string_or(gate, "suite", name));
    buf_puts(v->out, "</a></td><td>");
    view_status(v, json_get_string_or(gate, "status",
                                      json_get_string_or(gate, "state", "?")));
    buf_puts(v->out, "</td><td class=\"n\">");
    view_time(v->out, json_get_text(gate, "started_at"));
    buf_printf(v->out, "</td><td>%u of %zu</td><td>",
               (unsigned)tally_matches(rows, "status", "passed"),
               json_array_size(rows));
    if (json_array_size(claims) > 0)
        buf_printf(v->out, "%u of %zu",
                   (unsigned)tally_matches(claims, "state", "PROVEN"),
                   json_array_size(claims));
    buf_puts(v->out, "</td></tr>\n");
}

void
view_gates(struct view *v)
{
    unsigned count, shown = 0;
    char **names = view_work_dirs(v->dir, VIEW_GATES, &count);

    view_head(v, "Gates");
    buf_puts(v->out, "<section id=\"gates\" data-live>\n<table class=\"runs\">"
                     "<thead><tr><th>suite</th><th>status</th><th>started (UTC)"
                     "</th><th>rows passed</th><th>claims proven</th></tr>"
                     "</thead><tbody>\n");
    for (unsigned i = 0; i < count; i++) {
        json_t *gate =
            shown < GATES_SHOWN_MAX
                ? view_work_state(v->dir, VIEW_GATES, names[i], "gate.json")
                : NULL;

        if (gate != NULL) {
            gates_row(v, names[i], gate);
            shown++;
        }
        json_decref(gate);
        free(names[i]);
    }
    free(names);
    buf_puts(v->out, "</tbody></table>\n");
    if (shown == 0)
        buf_puts(v->out, "<p>No 'ordeal gate' ran here.</p>\n");
    else if (count > shown)
        buf_printf(v->out, "<p class=\"dim\">The newest of %u.</p>\n", count);
    buf_puts(v->out, "</section>\n");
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
    view_status(v, json_get_string_or(row, "status",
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

static void
gate_claims(struct view *v, const json_t *gate)
{
    const json_t *claims = json_object_get(gate, "claims"), *claim;
    size_t i;

    if (json_array_size(claims) == 0)
        return;
    buf_puts(v->out, "<h2>Claims</h2>\n<table class=\"runs\"><thead><tr><th>"
                     "claim</th><th>state</th><th>what is missing</th></tr>"
                     "</thead><tbody>\n");
    json_array_foreach ((json_t *)claims, i, claim) {
        buf_puts(v->out, "<tr><td>");
        text_xml(v->out, json_get_string_or(claim, "claim", "?"));
        buf_puts(v->out, "</td><td class=\"word\">");
        text_xml(v->out, json_get_string_or(claim, "state", "?"));
        buf_puts(v->out, "</td><td>");
        text_xml(v->out, json_get_text(claim, "missing"));
        buf_puts(v->out, "</td></tr>\n");
    }
    buf_puts(v->out, "</tbody></table>\n");
}

static void
gate_promises(struct view *v, const json_t *gate)
{
    json_t *promises = json_object_get(gate, "promises"), *promise, *cell;
    const char *class;
    size_t i;

    if (json_array_size(promises) == 0)
        return;
    buf_puts(v->out, "<h2>Promises</h2>\n<table class=\"runs\"><thead><tr><th>"
                     "promise</th><th>canary");
    json_object_foreach (json_object_get(json_array_get(promises, 0), "cells"),
                         class, cell) {
        buf_puts(v->out, "</th><th>");
        text_xml(v->out, class);
    }
    buf_puts(v->out, "</th></tr></thead><tbody>\n");
    json_array_foreach (promises, i, promise) {
        buf_puts(v->out, "<tr><td>");
        text_xml(v->out, json_get_text(promise, "promise"));
        buf_puts(v->out, "</td><td class=\"word\">");
        text_xml(v->out, json_get_text(promise, "canary"));
        json_object_foreach (json_object_get(promise, "cells"), class, cell) {
            buf_puts(v->out, "</td><td class=\"word\" title=\"");
            text_xml(v->out, json_get_text(cell, "why"));
            buf_puts(v->out, "\">");
            text_xml(v->out, json_get_text(cell, "state"));
        }
        buf_puts(v->out, "</td></tr>\n");
    }
    buf_puts(v->out, "</tbody></table>\n");
}

bool
view_gate(struct view *v, const char *name)
{
    json_t *gate = view_work_state(v->dir, VIEW_GATES, name, "gate.json");

    if (gate == NULL)
        return false;
    view_head(v, json_get_string_or(gate, "suite", name));
    buf_puts(v->out, "<section id=\"gate\" data-live>\n<p>");
    view_status(v, json_get_string_or(gate, "status",
                                      json_get_string_or(gate, "state", "?")));
    buf_puts(v->out, " <span class=\"dim\">began ");
    view_time(v->out, json_get_text(gate, "started_at"));
    buf_puts(v->out, "</span></p>\n");
    gate_promises(v, gate);
    gate_rows(v, gate);
    gate_claims(v, gate);
    buf_puts(v->out, "</section>\n");
    view_foot(v);
    json_decref(gate);
    return true;
}
