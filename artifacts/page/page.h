/* SPDX-License-Identifier: Apache-2.0 */
/*
 * report.html: one file, no network, of a few hundred kilobytes whatever the
 * history's size.  What is said stands in it as plain HTML and SVG; plots are
 * drawn by a script that finds its numbers in the page.
 *
 *   bundle (manifest, analysis, history, logs) --page_render--> report.html
 *
 * Everything from outside goes through text_xml(), or into JSON whose '<' are
 * escaped.  The script that runs is named by its digest in the page's policy,
 * so that no other one would.
 *
 * Threads: independent of each other.
 */
#ifndef ORDEAL_ARTIFACTS_PAGE_H
#define ORDEAL_ARTIFACTS_PAGE_H

#include <jansson.h>

#include "artifacts/page/recall.h"
#include "base/buf.h"

#define PAGE_FILE "report.html"
#define PAGE_BYTES_MAX (5u << 20)

/* The report of the bundle in 'dir'; 'manifest' is the one of the bundle, or
 * what it is going to be.  Whatever is missing there is missing here. */
void page_render(const char *dir, const json_t *manifest, struct buf *out);

/* What the page brings along, for other pages that look like it. */
struct page_parts {
    const char *uplot_css, *uplot_js, *page_css;
};
extern const struct page_parts page_parts;

/* ---- what the parts of the page share ---- */

struct page {
    const char *dir;
    char *history;
    const json_t *manifest;
    json_t *analysis;  /* or NULL */
    json_t *diagnosis; /* or NULL */
    struct recall *recall;
    int64_t zero_ns; /* of the run, on the history's clock */
    struct buf *out;
};

/* A violation as the page tells it: the operations that prove it. */
struct page_finding {
    const json_t *checker; /* of the analysis */
    const json_t *diagnosis;
    const json_t
        *core;    /* the minimal core or the steps; NULL: a plain witness */
    bool modeled; /* 'core' is a model's, whose clients are processes */
    struct ladder *ladder;
    unsigned subject; /* the operation that is wrong: index in the ladder */
};

/* "4.217 s" */
void page_time(struct buf *out, int64_t time_ns);

/* The entry of the core that tells of an operation, or NULL. */
const json_t *page_core_entry(const struct page_finding *f,
                              const struct ladder_operation *o);
/* The attempt that got the operation's response, or else its last. */
const struct ladder_attempt *page_attempt(const struct page_finding *f,
                                          const struct ladder_operation *o);
/* The number of the operation's client, as the finding's text has it. */
int64_t page_client(const struct page_finding *f,
                    const struct ladder_operation *o);
/* The operation in a line: words of the model, or the fields. */
void page_operation_words(struct buf *out, const struct page_finding *f,
                          const struct ladder_operation *o);
/* Whether the fault was in force at any moment of that time. */
bool page_fault_covers(const json_t *fault, int64_t from_ns, int64_t to_ns);

/* picture.c: the operations, their attempts, faults and primaries, as SVG. */
void page_picture(struct page *p, const struct page_finding *f);
/* violation.c: the first screen when there is one, and the other findings. */
void page_violation(struct page *p);
/* cycle.c: the n of the name Tn that the witness gives an operation, or 0. */
long page_transaction(const struct page_finding *f,
                      const struct ladder_operation *o);
/* cycle.c: each anomaly type of transactions, with its graph. */
void page_anomalies(struct page *p);
/* logs.c: the rarest lines that a node logged around these moments. */
void page_logs(struct page *p, const char *node, const int64_t *moments_ns,
               size_t count);
/* plots.c: the numbers of the plots as one JSON object; time without service
 * and to recover as HTML. */
void page_plots(struct page *p);
void page_service(struct page *p);

#endif
