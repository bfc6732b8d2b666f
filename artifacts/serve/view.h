/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pages of 'ordeal serve' as HTML that needs no script: a query in, text
 * out.  Whatever comes from users or bundles goes through text_xml(), and into
 * links through view_link().
 *
 * Threads: that of the index.
 */
#ifndef ORDEAL_ARTIFACTS_SERVE_VIEW_H
#define ORDEAL_ARTIFACTS_SERVE_VIEW_H

#include <jansson.h>

#include "artifacts/page/html.h"
#include "artifacts/serve/series.h"
#include "artifacts/serve/serve.h"
#include "base/buf.h"

#define QUERY_ITEMS_MAX 64u
#define VIEW_BYTES_MAX (64u << 20)

/* "?scenario=x&run=a&run=b", decoded; borrowed. */
struct query {
    struct {
        const char *name, *value;
    } items[QUERY_ITEMS_MAX];
    unsigned count;
};

/* NULL: not there, or empty. */
const char *query_value(const struct query *q, const char *name);

struct view {
    struct runs_index *index;
    int dir; /* its directory */
    const struct query *query;
    struct buf *out;
    struct serve_tracker tracker;
    serve_gate_reader *read_gate;
};

/* ---- which runs ---- */

/*
 * A condition for SQL on the table 'run' and its parameters.  Names of the
 * query: scenario (a pattern), status ('failed': all that is finished and did
 * not pass), system, checker (one that found something), night (a UTC date),
 * text (each word is in its path, reason, findings, their ids, seed, bug or its
 * gate's commit; '_' and '-' count as spaces, and a plural finds the singular).
 */
#define RESULT_SQL "coalesce(canary, status)"
#define WORDS_SQL(text) "lower(replace(replace(" text ", '_', ' '), '-', ' '))"
#define FILTER_WORDS_SQL                                                       \
    WORDS_SQL(                                                                 \
        "printf('%s %s %s %s %s %s %s', run.path, reason, words, seed,"        \
        " bug, (SELECT group_concat(f.id) FROM finding AS f WHERE instr("      \
        "char(10) || words || char(10), char(10) || f.signature || "           \
        "char(10))),"                                                          \
        " (SELECT a.commit_id FROM attempt AS a"                               \
        "  WHERE a.name = substr(run.path, -21)))")
#define FILTER_TERMS_SQL                                                       \
    "json_each('[' || replace(json_quote(" WORDS_SQL(                          \
        "?6") "), ' ', '\",\"') || ']')"
#define FILTER_TEXTS 6u
#define FILTER_SQL                                                             \
    "status != 'foreign' AND (?1 IS NULL OR scenario GLOB ?1)"                 \
    " AND (?2 IS NULL OR " RESULT_SQL " = ?2 OR (?2 = 'failed' AND"            \
    " " RESULT_SQL " NOT IN ('passed', 'running', 'canary detected')))"        \
    " AND (?3 IS NULL OR system = ?3)"                                         \
    " AND (?4 IS NULL OR id IN (SELECT run FROM checker WHERE checker = ?4"    \
    "      AND verdict = 'invalid'))"                                          \
    " AND (?5 IS NULL OR substr(started, 1, 10) = ?5)"                         \
    " AND (?6 IS NULL OR NOT EXISTS (SELECT 1 FROM " FILTER_TERMS_SQL          \
    " WHERE instr(" FILTER_WORDS_SQL ", CASE WHEN value GLOB '????*s'"         \
    "  THEN substr(value, 1, length(value) - 1) ELSE value END) = 0))"
void filter_texts(const struct query *q, const char *ret[static FILTER_TEXTS]);

/* ---- the pages ---- */

/* The section of the first page with the latest gates and hunts. Returns false
 * if there are none. */
bool view_overview(struct view *v);
void view_list(struct view *v);
void view_trends(struct view *v);
void view_compare(struct view *v);
/* A run by its path; its files are those of 'files', [{"path","size"}]. */
void view_run(struct view *v, const char *path, const json_t *files);
/* Returns whether its bundle is small and plain enough to be read here. */
bool view_can_read(struct view *v, const char *path, const json_t *files);
/* The events of such a run that the query asks for, by 'text' and 'from'. */
void view_history(struct view *v, const char *path);
/* Adds the progress, the faults and the nodes of a run that has not ended. */
void view_add_live(struct doc *root, const char *dir);
void view_gates(struct view *v);
void view_hunts(struct view *v);
/* One "gate" or "hunt" by its name. Returns false if there is none. */
bool view_campaign(struct view *v, const char *kind, const char *name);
/* What went wrong, as a page. */
void view_problem(struct view *v, const char *what);

/* ---- what they share ---- */

/* Begins a page; the second adds its heading. */
void view_begin(struct view *v, const char *title);
void view_head(struct view *v, const char *title);
void view_foot(struct view *v);
/* Opens a link to the campaign's page. */
void view_campaign_link(struct view *v, const struct campaign *s);
/* Appends the address of the gate or hunt that has 'file' as its report.html.
 * Returns whether there is one. */
bool view_put_page_url(struct view *v, const char *file, struct buf *url);
/* Returns whether 'file' is one of a gate or hunt that the server gives out. */
bool view_is_campaign_file(struct view *v, const char *file);
/* Appends "4 of 10 rows passed, 6 did not run". */
void view_row_counts(struct buf *out, const json_t *gate);
/* Returns the report of a campaign, or NULL if it cannot be read. */
struct doc *view_campaign_report(struct view *v, const struct campaign *s);
/* Appends a report, with its links to files turned into those of this server.
 */
void view_report(struct view *v, const struct doc *root);
/* A word with a sign and a colour. */
void view_status(struct view *v, const char *status);
/* Into an attribute in double quotes: part of a path or of a query. */
void view_link(struct buf *out, const char *text);
/* "2026-01-31 23:59" */
void view_time(struct buf *out, const char *utc);
/* <td> with the number, or empty for NULL. */
void view_number(struct view *v, sqlite3_stmt *row, int column, int digits,
                 const char *class);
void view_bytes(struct buf *out, int64_t bytes); /* "12.3 MB" */

#endif
