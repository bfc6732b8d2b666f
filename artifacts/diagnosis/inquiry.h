/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the diagnosis share. Times count from the run's start. */
#ifndef ORDEAL_ARTIFACTS_DIAGNOSIS_INQUIRY_H
#define ORDEAL_ARTIFACTS_DIAGNOSIS_INQUIRY_H

#include "analyzer/anomaly.h"
#include "analyzer/losses/losses.h"
#include "analyzer/table/outline.h"
#include "artifacts/diagnosis/diagnosis.h"
#include "base/map.h"

#define HEADLINE_BYTES_MAX 2048

struct inquiry {
    const char *history, *model;
    int64_t zero_ns;
    const json_t *analysis;
    struct analysis
        *rechecked; /* the result of diagnosis_identify's check, or NULL */
    struct recall *recall;
    struct fault_spans faults;
    /* An anomaly needed no fault, and later ones may have the same cause. */
    bool broken_without_fault;
    struct arena arena;
};

struct diagnosis {
    const json_t *checker;
    const char *witness; /* its text */
    struct map events;   /* of the witness */
    const char *id;      /* of the checker's anomaly */
    enum anomaly found;  /* the same; FOUND_NONE for a user's checker */
    const char *anomaly; /* its name */
    enum rank rank;
    bool lost_write; /* its time is that of the write */
    int64_t count;
    int64_t time_ns, event;         /* -1: unknown */
    const char *node;               /* NULL: unknown */
    const struct fault_span *fault; /* NULL: none */
    unsigned possible_faults;       /* if above 1, 'fault' is just one */
    /* The history only shows that 'fault' came before the first evidence. */
    bool only_precedes;
    /* The note of a new primary, if that is a likelier cause than 'fault'. */
    const struct remark *failover;
    struct buf headline;
    json_t *steps, *agreed_position, *finding; /* or NULL */
    json_t *own_events; /* of a witness other than the checker's, or NULL */
};

/* Text from logs may have control characters, or be cut within a character. */
json_t *diagnosis_line(const char *text);

static inline const char *
inquiry_node(const struct inquiry *q, const struct recall_attempt *a)
{
    return recall_node(q->recall, a);
}

static inline bool
diagnosis_shows(const struct diagnosis *d, const struct recall_attempt *a)
{
    return map_get(&d->events, map_key(a->from)) != MAP_NONE ||
           map_get(&d->events, map_key(a->to)) != MAP_NONE;
}

/* names.c: sets the id, and from it the name and the rank. */
void diagnosis_identify(struct inquiry *q, struct diagnosis *d);
void diagnosis_name(struct inquiry *q, struct diagnosis *d);

/* witness.c: collects the events of the witness; fills in the rest by them. */
void diagnosis_collect(const struct inquiry *q, struct diagnosis *d);
void diagnosis_from_witness(struct inquiry *q, struct diagnosis *d);

/* losses.c: fills in everything if the violation is one of lost writes. */
bool diagnosis_from_losses(struct inquiry *q, struct diagnosis *d);

/* losses.c: the steps of a diagnosis, in the order of time. */
void diagnosis_add_step(json_t *steps, int64_t time_ns, json_t *text,
                        const char *node, const struct recall_attempt *a);
void diagnosis_add_fault_step(json_t *steps, const struct fault_span *f,
                              int64_t time_ns, const char *verb);
void diagnosis_add_failover_steps(const struct inquiry *q, json_t *steps,
                                  int64_t from_ns,
                                  const struct recall_attempt *missed);

/* retries.c: blames a duplicate execution, and adds its steps. */
void diagnosis_blame_retry(const struct inquiry *q, struct diagnosis *d);
void diagnosis_from_retries(struct inquiry *q, struct diagnosis *d);

/* jobs.c: fills in everything if the violation is about jobs. */
bool diagnosis_from_jobs(struct inquiry *q, struct diagnosis *d);

/* exchange.c: returns the requests and responses of the witness, or NULL. */
json_t *diagnosis_find_exchange(const struct inquiry *q,
                                const struct diagnosis *d);

/* ---- blame.c ---- */

struct fault_span blame_span(struct arena *arena, const json_t *fault);

/* Returns whether the name is in a list such as "a, b". */
bool blame_lists(const char *list, const char *name);

/* Returns the most likely cause of what the node (or NULL) did in the span, or
 * NULL if no fault began before its end. */
const struct fault_span *blame(const struct inquiry *q, const char *node,
                               int64_t from_ns, int64_t to_ns);

/* Returns how many faults were under way in the span, on the node (or NULL for
 * any), that destroy at least so much. */
unsigned blame_count(const struct inquiry *q, const char *node,
                     enum destroys least, int64_t from_ns, int64_t to_ns);

/* Returns whether one of the checker's witnesses precedes all faults. */
bool blame_needs_no_fault(const struct inquiry *q, const json_t *checker);

/* Returns how surely the fault is blamed, as the key "blame" says it. */
const char *blame_name(const struct diagnosis *d);

/* Returns "before", "during" or "after". */
const char *blame_relation(const struct fault_span *f, int64_t time_ns);

/* Appends "the partition of n1, n2", or "its partition" if 'node' is all. */
void blame_put_fault(const struct fault_span *f, const char *node,
                     struct buf *out);

/* Appends "during its kill at 8.0 s (likely cause)"; 'relation' may be NULL. */
void blame_put(struct diagnosis *d, const char *relation);

/* ---- lost writes ---- */

/* lost-positions.c: by log positions that were acknowledged twice. */
void losses_by_position(struct inquiry *q, struct losses *ret);

#endif
