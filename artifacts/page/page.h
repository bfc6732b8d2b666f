/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pictures of a run's report (artifacts/run/run-doc.h), and what it says of
 * the history. Scripts draw the timeline and the plots from data in the page,
 * which has a few megabytes at most whatever the history's size.
 *
 * In a figure, everything from outside goes through text_xml(), or into JSON
 * whose '<' are escaped. The script that runs is named by its digest in the
 * page's policy, so that no other one would.
 *
 * Threads: independent of each other.
 */
#ifndef ORDEAL_ARTIFACTS_PAGE_H
#define ORDEAL_ARTIFACTS_PAGE_H

#include "artifacts/page/ladder.h"
#include "artifacts/run/run-doc.h"

#define PAGE_FILE "report.html"
#define PAGE_HISTORY "history.html" /* only a server has it */
#define PAGE_BYTES_MAX (5u << 20)
#define PAGE_WORST_MAX 5u   /* outages that keep their details */
#define PAGE_WORDS_MAX 400u /* bytes of an operation or a log line */
#define PAGE_CANARY                                                            \
    "This run is a gate's canary: Ordeal broke the system on purpose, to "     \
    "show that the checkers notice. A violation is expected."

/* Reads the bundle's history. */
struct run_figures page_measure(const char *dir,
                                const struct manifest *manifest);

/* Appends the timeline up to the violation as at most 20 lines of plain text;
 * nothing if there is none. */
void page_excerpt(const char *dir, const struct manifest *manifest,
                  struct buf *out);

/* Returns the id of a finding's witness in the page. The caller frees. */
char *page_witness_id(const char *signature);
/* Adds a link without text to that witness. The bundle must have the finding.
 */
struct doc *page_link_witness(struct doc *line, const char *bundle,
                              const char *signature);

/* Visits each event of a bundle's history as a line. */
typedef void page_history_visitor(void *ctx, uint64_t number, const char *line);
void page_read_lines(const char *dir, page_history_visitor *visit, void *ctx);

/* What the page brings along, for other pages that look like it. */
struct page_parts {
    const char *uplot_css, *uplot_js, *page_css, *commands_js;
};
extern const struct page_parts page_parts;

/* Returns the script that draws the pictures. The caller frees. */
char *page_script(void);

/* What report.html has before and after its content. */
void page_begin(struct buf *out, const char *title);
void page_end(struct buf *out);

/* ---- what the parts of the page share ---- */

/* A violation as the page tells it: the operations that prove it. */
struct page_finding {
    const json_t *checker; /* of the analysis */
    const json_t *diagnosis;
    const json_t
        *core;    /* the minimal core or the steps; NULL: a plain witness */
    bool modeled; /* 'core' is a model's, whose clients are processes */
    bool further; /* the diagnosis is about other operations */
    struct ladder *ladder;
    unsigned subject;  /* the operation that is wrong: index in the ladder */
    int64_t proven_ns; /* the response or event that proves it; -1: unknown */
};

/* A terminal's report of a run without a violation reads no history, and has
 * neither 'recall' nor what follows from it. */
struct page {
    const struct run_source *source;
    const char *dir;
    char *history;
    const struct manifest *manifest;
    json_t *analysis;            /* or NULL */
    json_t *diagnosis;           /* or NULL */
    struct bundle_fault *blamed; /* the one that it names first, or NULL */
    const json_t *properties;
    struct recall *recall;
    int64_t zero_ns;          /* of the run, on the history's clock */
    struct page_finding lead; /* without a violation its ladder is empty */
    struct timeline *timeline;
    struct service_timeline *served;
    struct result_service *service;          /* NULL if the run had no load */
    struct phase_span worst[PAGE_WORST_MAX]; /* the longest outage first */
    size_t worst_count;
    bool is_long;        /* it needs an overview */
    json_t *findings;    /* their operations, for timeline.js */
    json_t *linked;      /* the numbers of events that the page links to */
    const json_t *quote; /* the stack that the first screen shows */
};

/* Borrows the source. The page must not move. */
void page_init(struct page *p, const struct run_source *source);
void page_release(struct page *p);
struct run_figures page_figures(const struct page *p);

/* "4.217 s" */
void page_time(struct buf *out, int64_t time_ns);
/* Takes 'json'. No '<' in the result ends the element that it stands in. */
void page_put_json(struct buf *out, json_t *json);
/* Returns any bytes as one line of bounded length, without secrets. */
json_t *page_string(const char *text);

/* Returns whether the proof needs the operation, which else is context. */
bool page_is_proof(const struct page_finding *f,
                   const struct ladder_operation *o);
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
bool page_fault_covers(const struct bundle_fault *fault, int64_t from_ns,
                       int64_t to_ns);

/* The log position of the response of a step, such as " @2/41", or "". */
const char *page_step_position(const struct page_finding *f,
                               const json_t *step);

/* violation.c: sets p->lead; adds its facts; adds the timeline, and the proof
 * of each finding. */
void page_find_lead(struct page *p);
void page_lead(struct doc *d, struct page *p);
void page_findings(struct doc *d, struct page *p);
/* history.c: adds the history, or as much as fits; adds a link to an event. */
void page_history(struct doc *root, const struct page *p);
void page_link_event(struct doc *line, const struct page *p, uint64_t number);
/* story.c: the sequence diagram of a job, if the diagnosis has one. */
bool page_has_story(const json_t *diagnosis);
void page_story(struct doc *d, const struct page *p, const json_t *diagnosis);
/* cycle.c: the n of the name Tn that the witness gives an operation, or 0. */
long page_transaction(const struct page_finding *f,
                      const struct ladder_operation *o);
/* cycle.c: each anomaly type of transactions, with its transactions. */
void page_anomalies(struct doc *d, const struct page *p);
/* logs.c: the end of a node's logs, for a bundle without nodes.log. */
void page_logs_untimed(struct doc *line, const struct page *p,
                       const char *node);
/* plots.c: the element with the data of all pictures. */
void page_data(struct buf *out, const struct page *p);
/* service.c: sets the page's outages; adds them for files, or for a terminal;
 * appends them as members of that data. */
void page_read_service(struct page *p);
void page_service(struct doc *d, const struct page *p);
void page_service_lines(struct doc *d, const struct page *p);
void page_service_json(struct buf *out, const struct page *p);

#endif
