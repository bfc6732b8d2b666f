/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the analyzer says about one history. Members have the names of their
 * keys in docs/schemas/analysis.json, and only result-file.c knows that form.
 * Each struct owns what it points to, and NULL stands for an absent value.
 *
 * Threads: readers may share a result.
 */
#ifndef ORDEAL_ANALYZER_RESULT_H
#define ORDEAL_ANALYZER_RESULT_H

#include "analyzer/anomaly.h"
#include "analyzer/bug-triggers.h"
#include "analyzer/properties.h"
#include "analyzer/result-model.h"
#include "analyzer/result-service.h"
#include "analyzer/verdict.h"

/* Events of a run's history, or lines of an imported one. */
struct event_list {
    int64_t *items;
    size_t count;
    bool present; /* a witness saves it even if it is empty */
};

/* An example of an anomaly, a crash or a failed test. */
struct result_witness {
    char *anomaly; /* its id */
    char *text, *key;
    char *former; /* its words in the signature of an older release */
    struct event_list events, lines;
    struct strings accused; /* operation ids; several: at least one of them */
    int64_t first_event, first_line; /* where it first showed, or 0 */
    /* The parts of the signature of a crash or a test. For an anomaly,
     * 'shape' alone replaces its words. */
    char *exit, *line, *frame, *error, *shape, *test;
    struct strings *quote;
};

struct result_witnesses {
    LIST_OF(struct result_witness);
};

/* A checker that is not applicable does not affect the history's verdict. */
enum checked {
    CHECKED_UNKNOWN,
    CHECKED_VALID,
    CHECKED_INVALID,
    CHECKED_NOT_APPLICABLE,
};
extern const char *const checked_names[]; /* NULL-terminated */

struct result_span {
    struct optional_int from_ns, to_ns;
};

struct result_spans {
    LIST_OF(struct result_span);
};

/* The entry of one checker or model. */
struct checker_result {
    char *checker, *reason, *anomaly;
    char *workload; /* in a joint result, unless it is the leading one */
    enum checked verdict;
    int64_t count;
    struct result_witness *witness;    /* the first violation */
    struct result_witnesses witnesses; /* one for each anomaly */
    struct result_witnesses crashes;
    struct result_witnesses excused; /* crashes that the host can explain */
    struct result_span *timed;       /* in which something took too long */
    bool infra;                      /* the host can explain the violation */
    struct result_spans stalls;      /* of the host, near such a violation */
    int64_t excused_until_ns;        /* see excuses.h; 0: nothing is excused */
    bool recorded;                   /* it repeats the run's own entry */
    char *unchecked, *undecided;     /* why there may be further violations */
    char *setting;                   /* replaces that of the declaration */
    struct strings *untested;        /* parts without an opportunity */
    char *engine, *confirmed_by;
    json_t *details; /* further keys, which only this checker has */
};

struct result_finding {
    char *signature, *former, *checker, *workload;
    char *anomaly; /* its name */
    char *text, *key, *setting;
    struct strings nodes, accused;
    struct event_list events;
    struct optional_int time_ns;
    /* These two are not saved. */
    enum anomaly found;
    bool real_time; /* it is a cycle with an edge of real time */
};

struct result_findings {
    LIST_OF(struct result_finding);
};

struct result_suspect {
    char *signature, *former, *kind, *text, *workload;
    int64_t count;
    bool serious;
    struct strings nodes, *quote;
    struct event_list events;
    struct optional_int time_ns;
    /* Gates and hunts add these. */
    int64_t runs;
    char *bundle;
};

struct result_suspects {
    LIST_OF(struct result_suspect);
};

struct result_property {
    char *property, *text, *workload;
    char *reason, *remedy; /* if it is untested */
    enum property_state state;
    bool promised, at_least;
    bool blocked; /* it is untested, and no longer run would change that */
    /* Only a power cut of all nodes that drops data is missing to promise it.
     */
    bool uncut;
    int64_t opportunities;
    struct obligations obligations;
    struct counts by_fault;
    struct strings checkers, untested_for;
    struct bug_triggers triggers;
};

struct result_operations {
    int64_t total, ok, unknown;
    struct optional_int fail; /* a model does not count these */
    struct counts by_function;
};

struct workload_result {
    char *name;   /* the workload's, if the run has several */
    char *reason; /* why it is undecided, whatever the checkers say */
    LIST_OF(struct checker_result) checkers;
    struct result_findings findings;
    LIST_OF(struct result_property) properties;
    bool is_run; /* it has suspects */
    struct result_suspects suspects;
    struct strings routine; /* signatures that occurred before any fault */
    struct result_operations operations;
    json_t *evidence; /* statistics of Ordeal's own history, or NULL */
    struct result_service *service; /* NULL: the history has no load */
    char *model;
    struct model_result *by_model;
    struct result_core *core;
};

/* Returns the worst verdict of the checkers. A result with a reason or without
 * checkers is never valid. */
enum verdict result_verdict(const struct workload_result *r);
enum checked checked_from(enum verdict v);
enum verdict checked_verdict(enum checked c);

/* Returns the exit status of 'ordeal check': 0 valid, 1 invalid, 2 unknown. */
int result_exit_status(const struct workload_result *r);

/* Each returns the first match, or NULL. */
struct checker_result *result_checker(const struct workload_result *r,
                                      const char *name);
struct checker_result *result_first(const struct workload_result *r,
                                    enum checked verdict);
struct result_property *result_property(const struct workload_result *r,
                                        const char *id);
struct result_finding *result_finding(const struct result_findings *all,
                                      const char *signature);

bool result_checker_is(const struct workload_result *r, const char *name,
                       enum checked verdict);

/* Returns the text of the witness, or else the reason, or else "". */
const char *checker_result_text(const struct checker_result *c);

/* ---- building ---- */

struct checker_result *result_add_checker(struct workload_result *r,
                                          const char *name,
                                          enum checked verdict);
struct checker_result *result_add_unknown(struct workload_result *r,
                                          const char *name, const char *reason);

/* Returns a witness without events. 'anomaly' may be NULL. */
struct result_witness *result_witness_new(const char *anomaly,
                                          const char *text);
void event_list_add(struct event_list *l, int64_t event);

/* Puts serious suspects first, and then the rarest. */
void result_rank_suspects(struct result_suspects *all);

/* ---- result-file.c ---- */

extern const struct schema result_witness_schema, checker_result_schema,
    result_finding_schema, result_suspect_schema, result_property_schema;

json_t *result_save(const struct workload_result *r);

/* Reads an analysis.json of any release. 'json' may be NULL. What
 * is missing or damaged loads as empty or unknown. */
struct workload_result *result_load(const json_t *json);

struct workload_result *result_copy(const struct workload_result *r);
void result_free(struct workload_result *r);
void result_free_p(struct workload_result **r);

#endif
