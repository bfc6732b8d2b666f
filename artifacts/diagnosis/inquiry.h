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
    int64_t time_ns, event; /* -1: unknown */
    const char *node;       /* NULL: unknown */
    struct {
        LIST_OF(const struct fault_span);
    } faults; /* within the witness */
    /* The one that a shrink tries first, or else the last one before, or NULL.
     */
    const struct fault_span *fault;
    bool failover; /* there was one within the witness */
    struct buf headline;
    json_t *steps, *agreed_position, *finding; /* or NULL */
    json_t *own_events; /* of a witness other than the checker's, or NULL */
};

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
void diagnosis_add_failover_steps(const struct inquiry *q, struct diagnosis *d,
                                  int64_t from_ns,
                                  const struct recall_attempt *missed);

/* retries.c: adds the steps of a duplicate execution. */
void diagnosis_from_retries(struct inquiry *q, struct diagnosis *d);

/* jobs.c: fills in everything if the violation is about jobs. */
bool diagnosis_from_jobs(struct inquiry *q, struct diagnosis *d);

/* exchange.c: returns the requests and responses of the witness, or NULL. */
json_t *diagnosis_find_exchange(const struct inquiry *q,
                                const struct diagnosis *d);

/* ---- blame.c ---- */

struct fault_span blame_span(const struct bundle_fault *fault);

/* Returns how many faults were under way in the span. */
unsigned blame_count(const struct inquiry *q, int64_t from_ns, int64_t to_ns);

/* Lists them in a diagnosis that has its time and node. */
void blame_between(const struct inquiry *q, struct diagnosis *d,
                   int64_t from_ns, int64_t to_ns);
void blame_add_steps(const struct diagnosis *d, int64_t to_ns);

/* Returns the value of the key "blame". */
const char *blame_name(const struct diagnosis *d);

/* Appends "the partition of n1, n2", or "its partition" if 'node' is all. */
void blame_put_fault(const struct fault_span *f, const char *node,
                     struct buf *out);

/* Appends "after its kill at 3.0 s and during its pause at 8.0 s". */
void blame_put(struct diagnosis *d);

/* ---- lost writes ---- */

/* lost-positions.c: by log positions that were acknowledged twice. */
void losses_by_position(struct inquiry *q, struct losses *ret);

#endif
