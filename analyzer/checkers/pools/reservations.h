/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The model of allocation: what a history of the workloads "reservations" and
 * "slots" proves about each reservation, which is one holder's claim to one
 * resource. The request names the resources, or else the response does, and a
 * bundle is several reservations. Each later request names its holder, so no
 * search is needed. Two spans bound a reservation's life:
 *
 *   reserve sent   acknowledged       release sent   acknowledged
 *        |--------------|==================|--------------|
 *        possibly held   certainly held: a tenure
 *
 * A tenure also ends when its TTL may have passed. A successful renewal begins
 * another tenure, and a confirm one without a TTL. All bounds are event
 * numbers, and TABLE_NONE is "never". docs/dev/SOUNDNESS.md has the argument.
 *
 * Threads: each checker builds its own.
 */
#ifndef ORDEAL_ANALYZER_CHECKERS_POOLS_RESERVATIONS_H
#define ORDEAL_ANALYZER_CHECKERS_POOLS_RESERVATIONS_H

#include "analyzer/checkers/checker.h"
#include "analyzer/table/tokens.h"

struct reservation {
    uint32_t resource, holder; /* in the table's ids */
    uint32_t reserve;          /* the operation */
    uint32_t granted;          /* the first response that shows it */
    uint32_t release_sent;     /* the first release that did not fail */
    uint32_t release_end;      /* the last response to one, or 0 */
    uint32_t gone, gone_by;    /* the response that ends it; its operation */
    uint32_t confirm;          /* the first that did not fail, or NONE */
    __int128 token;            /* TOKEN_NONE: none, or a handle */
    int64_t ttl_ns;            /* 0: it has none */
    uint32_t expiry; /* the first event at which it may have expired */
    uint32_t lasts;  /* the same, after its renewals */
    /* The last event at which a renewal may have taken effect, or 0. */
    uint32_t extended;
    uint32_t renewed; /* the event from which its last TTL may run */
    /* The index of the next one with its id, in a ring. */
    uint32_t namesake;
    /* Of its holder's reservations of the resource up to this one: the one
     * before it or NULL, and that which is gone last. */
    struct reservation *previous, *lasting;
    bool reused;    /* its holder has others, which a confirm may mean */
    bool contested; /* it is part of a double allocation */
    bool twice;     /* its bundle had the resource more than once */
    bool ambiguous; /* its late requests may act on another one */
};

struct tenure {
    struct reservation *of;
    uint32_t op;          /* the grant, renewal or confirm */
    uint32_t from, until; /* empty if 'until' is not after 'from' */
    /* If earlier tenures of other holders leave no stock for it, the first of
     * them; otherwise NULL. */
    const struct tenure *conflict;
    /* Of the resource's tenures up to this one: that with the latest end, and
     * that with the highest token. */
    const struct tenure *longest, *newest;
};

struct reservations {
    const struct table *table;
    struct reservation *all; /* those that may have been granted */
    uint32_t count;
    struct reservation **sorted; /* by resource, holder and reserve */
    struct map refused;          /* by resource and holder: retried reserves */
    struct tenure *tenures;      /* by resource, then by 'from' */
    uint32_t tenure_count, tenure_cap;
    bool fenced;            /* requests name more than the resource */
    bool handles;           /* the tokens have no order */
    int64_t unsent_ttl_ms;  /* of a reserve that names none */
    uint32_t clocks_moved;  /* the first fault that can move a clock */
    uint32_t clocks_excuse; /* the first that may end a TTL early */
    struct map
        unnamed;      /* by resource: its first indeterminate reserve's event */
    struct map named; /* by resource and the reservation's id: its holder */
    enum {
        READS_SHOW_HOLDERS,
        READS_SHOW_IDS,
        READS_SHOW_NEITHER /* only text that no reserve sent or got */
    } reads;
};

void reservations_init(struct reservations *r, const struct table *t);
void reservations_release(struct reservations *r);

/* Returns the name of a fault that this release does not know, if tenures
 * conflict unless it moved a clock; otherwise NULL. */
const char *reservations_unknown_excuse(const struct table *t);

/* Returns the last one that the holder asked for before the event, or NULL. */
struct reservation *reservations_find(const struct reservations *r,
                                      uint32_t resource, uint32_t holder,
                                      uint32_t event);

/* Returns the last tenure that began before the event, or NULL. */
const struct tenure *reservations_before(const struct reservations *r,
                                         uint32_t resource, uint32_t event);

/* Counts the holders but 'except' whose tenures began before 'from' and last
 * beyond 'until'. Unless it is NULL, 'ret' maps each to one such tenure. */
uint32_t reservations_count_holders(const struct reservations *r,
                                    uint32_t resource, uint32_t except,
                                    uint32_t from, uint32_t until,
                                    struct map *ret);

/* Gets the holder that a read shows, or TABLE_NONE. Returns false if the read
 * is not evidence of either. */
bool reservations_read_holder(const struct reservations *r,
                              const struct answer *read, uint32_t *ret);

/* Returns the operation's first response that is no refusal, or NULL. */
const struct answer *operation_accepted(const struct table *t, uint32_t op);

/* Returns whether the operation may take effect at any later time. */
static inline bool
operation_is_pending(const struct table *t, uint32_t op)
{
    return t->operations.outcome[op] == OUTCOME_UNKNOWN;
}

static inline uint32_t
operation_resource(const struct table *t, uint32_t op)
{
    return t->lists[t->operations.resources[op].first];
}

/* Returns how many holders the operation's resource may have at a time. */
static inline uint64_t
operation_stock(const struct table *t, uint32_t op)
{
    struct span list = t->operations.resources[op];

    return t->lists[list.first + list.count];
}

/* Returns how many slots an allocation asks for. */
static inline uint32_t
operation_count(const struct table *t, uint32_t op)
{
    struct span list = t->operations.resources[op];

    return t->lists[list.first + list.count + 1];
}

static inline bool
operation_asks(const struct table *t, uint32_t op)
{
    return t->operations.function[op] ==
           (t->promises.picks ? FUNCTION_ALLOCATE : FUNCTION_RESERVE);
}

static inline bool
operation_releases(const struct table *t, uint32_t op)
{
    return t->operations.function[op] == FUNCTION_RELEASE ||
           t->operations.function[op] == FUNCTION_FREE;
}

static inline bool
operation_is_refused(const struct table *t, uint32_t op)
{
    return t->operations.outcome[op] == OUTCOME_OK &&
           operation_accepted(t, op) == NULL;
}

/* Returns what the documentation calls a resource. */
static inline const char *
reservations_noun(const struct table *t)
{
    return t->promises.picks ? "slot" : "resource";
}

/* Returns the reservation that a later request means by its n-th resource, or
 * NULL. */
struct reservation *reservations_meant(const struct reservations *r,
                                       uint32_t op, uint32_t n);

/* For a workload without 'ttl_ms'. The first returns the TTL that the driver
 * has measured, or 0. The second returns the shortest that fits the history.
 */
int64_t reservations_measured_ttl_ms(const struct table *t);
int64_t reservations_least_ttl_ms(const struct table *t);

/* Returns whether a shorter TTL than the workload's would plausibly have ended
 * the tenure of this reserve or confirm before the event. */
bool reservation_may_be_shorter(const struct table *t, uint32_t op,
                                uint32_t event);

/* Parts of double_allocation: the rules for what a holder does with its grant
 * (reservation-uses.c), and the opportunities of reuse (reservation-reuse.c).
 */
void reservations_check_uses(struct checker_run *run,
                             const struct reservations *r, enum anomaly lost,
                             struct strings *untested);
void reservations_count_reuse(struct opportunities *out,
                              const struct reservations *r);

/* The parts of the checker stale_read for reservations, and for slots. */
void reservations_check_reads(struct checker_run *run,
                              enum anomaly wrong_usage);
/* Returns whether a read of the usage followed a grant or a release. */
bool reservations_check_usage(struct checker_run *run,
                              const struct reservations *r,
                              enum anomaly anomaly);
void slots_check_listings(struct checker_run *run);

/* A part of pool_leak, for a pool that refuses only if all its names are taken.
 */
struct slot_returns {
    uint32_t returned; /* frees whose slots were granted again */
    /* The first free whose slot vanished before an indeterminate allocation
     * can have taken it, or TABLE_NONE. */
    uint32_t unexplained;
};
/* 'held' is NULL for slots without holders. */
struct slot_returns slots_follow_returns(const struct table *t,
                                         const struct reservations *held);

#endif
