/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What can make a correct queue deliver a job again, or give its lease to a
 * second worker (docs/dev/SOUNDNESS.md, "Legal redelivery").
 *
 * A cause reaches a job if it is active between the job's submission and its
 * acknowledgement. Its length does not matter, because the declared lease is
 * only an upper bound. Mostly its node does not either: a frozen node may hold
 * a lock that others need, and one with a port may serve them. But a worker
 * that ends takes only its own jobs with it, and those that were still waiting,
 * which it may have held unseen.
 *
 * Times are seconds, as doubles: a history's times may be anything.
 *
 * Threads: readers may share it.
 */
#ifndef ORDEAL_ANALYZER_CHECKERS_JOBS_CAUSES_H
#define ORDEAL_ANALYZER_CHECKERS_JOBS_CAUSES_H

#include <math.h>

#include "analyzer/table/jobs.h"

enum cause {
    CAUSE_NONE,
    CAUSE_OF_CALL,  /* a call of the job, or of its batch, went wrong */
    CAUSE_OF_FAULT, /* or an exit, or a failover */
    CAUSE_OF_DELAY, /* slow calls or nodes, a starved host, a backlog */
    CAUSE_COUNT,
};

struct periods {
    struct period *items;
    size_t count, cap;
};

struct node_causes {
    bool is_worker; /* it makes calls, and no other node depends on it */
    struct periods failures; /* of its calls */
    struct periods outages;  /* of a worker that ended */
};

struct causes {
    const struct table *table;
    double lease_s;
    double last_s;   /* when the last cause ended; -INFINITY: there is none */
    double calm_s;   /* older jobs were due before the first cause */
    uint32_t linked; /* the event since which all nodes reach the service */
    struct periods faults, rollbacks, delays, starvation;
    struct periods shared;     /* the faults without the workers' outages */
    struct periods deaths;     /* the moments at which those began */
    struct node_causes *nodes; /* by name */
};

void causes_init(struct causes *c, const struct table *t);
void causes_release(struct causes *c);

static inline double
causes_time(const struct table *t, uint32_t event)
{
    return (double)table_time(t, event) / 1e9;
}

/* Returns why the job of the call 'first' may run again at 'event'. 'latest' is
 * its last call before that. */
enum cause causes_of_repeat(const struct causes *c,
                            const struct job_call *first,
                            const struct job_call *latest, uint32_t event);

/* Returns why the caller may have lost its lane by 'event'. */
enum cause causes_of_lost_lane(const struct causes *c,
                               const struct job_call *call, uint32_t event);

/* For an anomaly without a cause: returns advice if the end of another worker
 * would be one in a system that rebalances, or else "". */
const char *causes_advice(const struct causes *c, const struct job_call *call,
                          uint32_t event);

/* Returns whether an accepted job may be lost under at_most_once. */
bool causes_of_loss(const struct causes *c, const struct job_record *job);

/* Returns whether anything went wrong from this time on. */
bool causes_since(const struct causes *c, double from_s);

#endif
