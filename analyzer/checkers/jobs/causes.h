/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The recorded events that can make a correct queue repeat a job, give its
 * lease to a second worker, or give up on it
 * (analyzer/checkers/jobs/README.md).
 *
 * An event touches a job if it is active while the system has that job. Its
 * length does not matter, because the declared lease is only an upper bound.
 * Mostly its node does not either: a frozen node may hold a lock that others
 * need, and one with a port may serve them. But a worker that ends takes only
 * its own jobs with it, and those that were still waiting, which it may have
 * held unseen.
 *
 * Times are seconds, as doubles: a history's times may be anything.
 *
 * Threads: readers may share it.
 */
#ifndef ORDEAL_ANALYZER_CHECKERS_JOBS_CAUSES_H
#define ORDEAL_ANALYZER_CHECKERS_JOBS_CAUSES_H

#include "analyzer/table/disturbances.h"
#include "analyzer/table/jobs.h"

struct cause {
    const char *name; /* of a fault, or "failed call"; NULL: no cause */
    uint32_t event;
    bool by_host; /* it is a stall, and its event a sample */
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
    unsigned kinds; /* enum downstream_repeat: those that it has */
    /* The longest time from the end of a fault to a call, in which jobs were
     * lost. */
    double silence_s;
    double last_s;   /* when the last cause ended; -INFINITY: there is none */
    double calm_s;   /* when the last aftermath ends; or -INFINITY */
    uint32_t linked; /* the event since which all nodes reach the service */
    struct periods faults, rollbacks, delays, failures;
    struct periods stalls;       /* the delays that Ordeal has only observed */
    struct periods shared;       /* the faults without the workers' outages */
    struct periods absences;     /* the faults, as far as they explain losses */
    struct periods deaths;       /* the moments at which those began */
    struct node_causes *nodes;   /* by name */
    struct periods waits;        /* of completed jobs, from their submissions */
    struct periods wait_lengths; /* the same, with lengths for their ends */
    double shortest_wait_s;
};

void causes_init(struct causes *c, const struct table *t);
/* The same, with only the causes that the system allows to repeat a job, and
 * the kinds 'more' (enum downstream_repeat). */
void causes_init_allowed(struct causes *c, const struct table *t,
                         unsigned more);
/* Measures the waits of jobs, which only causes_overdue() needs. */
void causes_add_waits(struct causes *c);
void causes_release(struct causes *c);

static inline double
causes_time(const struct table *t, uint32_t event)
{
    return (double)table_time(t, event) / 1e9;
}

/* Returns why the job of the call 'first' may run again at 'event'. 'latest' is
 * its last call before that. */
struct cause causes_of_repeat(const struct causes *c,
                              const struct job_call *first,
                              const struct job_call *latest, uint32_t event);

/* Returns why the caller may have lost its lane by 'event'. */
struct cause causes_of_lost_lane(const struct causes *c,
                                 const struct job_call *call, uint32_t event);

/* Returns since when neither this cause nor any fault excuses a new job. */
double causes_expiry_s(const struct causes *c, struct cause cause);

/* Returns by when an accepted job should have run, if it waits at least so
 * long. */
double causes_overdue_after(const struct causes *c,
                            const struct job_record *job, double wait_s);

/* No job is due sooner than the fastest one. */
static inline double
causes_overdue(const struct causes *c, const struct job_record *job)
{
    return causes_overdue_after(c, job, c->shortest_wait_s);
}

/* Returns the job's first call that went wrong, if it was before the event. */
struct cause causes_of_own_call(const struct causes *c,
                                const struct job_record *job, uint32_t event);

/* Each returns a cause that was active between two times: a failed call, or one
 * of any kind. */
struct cause causes_of_batch(const struct causes *c, double from_s,
                             double to_s);
struct cause causes_between(const struct causes *c, double from_s, double to_s);

/* As causes_between(), for a job that never ran. The loss of other jobs does
 * not prolong an aftermath. */
struct cause causes_of_loss(const struct causes *c, double from_s, double to_s);

/* Returns the first of two causes that exists. */
static inline struct cause
cause_or(struct cause one, struct cause other)
{
    return one.name != NULL ? one : other;
}

#endif
