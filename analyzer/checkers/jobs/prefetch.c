/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A worker that fetches jobs ahead may let their leases expire in its buffer.
 * Without the key 'prefetch', that habit can explain only a job that waited
 * behind others: a delay that all jobs have is none of a buffer.
 *
 * The history shows the habit if the repeats follow the waits: they hit so many
 * of the longest waiters that chance is ruled out, and they end when the waits
 * do. Fewer repeats are enough if each was seen in a buffer: it waited behind
 * the jobs of one worker, while the others had gone on to later jobs. Otherwise
 * the habit is unproven, and a verdict that rests on it is unknown.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/causes.h"
#include "base/cleanup.h"

/* A bug that ignores the waits is taken for the habit at most so often, */
#define PREFETCH_CHANCE_MAX 1e-4
/* or so often if it repeats nothing but jobs that were seen in a buffer. */
#define PREFETCH_CHANCE_SEEN_MAX 1e-2

enum measure {
    WAITED,   /* from the submission to the first call */
    BUFFERED, /* overtaken, while only one node had earlier jobs */
    MEASURE_COUNT,
};

struct waiter {
    double time_s[MEASURE_COUNT];
    double overtaken_s; /* the first call of any later job */
    bool untouched;     /* it was called, and no other cause had reached it */
    bool victim;        /* its repeat has no other cause */
};

/* Returns the time from a job's submission to its first call, or NAN. */
static double
prefetch_wait_s(const struct table *t, const struct job_record *job)
{
    if (job->first_call == TABLE_NONE ||
        job->submitted >= t->jobs->calls[job->first_call].begin)
        return NAN;
    return causes_time(t, t->jobs->calls[job->first_call].begin) -
           causes_time(t, job->submitted);
}

/* Returns whether there is any. */
static bool
prefetch_mark_victims(const struct causes *c, struct waiter *all)
{
    const struct jobs *j = c->table->jobs;
    bool any = false;

    for (uint32_t i = 0; i < j->call_count; i++) {
        const struct job_call *again = &j->calls[i], *first;

        if (again->job == TABLE_NONE || j->tasks[again->task].effect >= i ||
            j->items[again->job].copies > 1)
            continue;
        first = &j->calls[j->tasks[again->task].effect];
        if (causes_of_repeat(c, first, first, again->begin).unproven)
            any = all[again->job].victim = true;
    }
    return any;
}

/* Returns whether the node and another one both made calls for the job. */
static bool
prefetch_moved(const struct jobs *j, const struct job_record *job,
               uint32_t node)
{
    return job->moved != TABLE_NONE &&
           (j->calls[job->first_call].node == node ||
            jobs_call_at(j, job->moved)->node == node);
}

static void
prefetch_find_overtakers(const struct table *t, struct waiter *all)
{
    double first_s = INFINITY;

    for (uint32_t i = t->jobs->count; i-- > 0;) {
        const struct job_record *job = &t->jobs->items[i];

        all[i].overtaken_s = first_s;
        if (!isnan(prefetch_wait_s(t, job)))
            first_s = MIN(
                first_s, causes_time(t, t->jobs->calls[job->first_call].begin));
    }
}

static void
prefetch_measure(const struct causes *c, struct waiter *all)
{
    const struct table *t = c->table;
    const struct jobs *j = t->jobs;
    /* Of the jobs so far: who ran one last and when, and when another did. */
    uint32_t node = 0;
    double last_s = -INFINITY, other_s = -INFINITY;

    for (uint32_t i = 0; i < j->count; i++) {
        const struct job_record *job = &j->items[i];
        const struct job_call *call;
        struct cause cause;
        double called_s;

        if (isnan(all[i].time_s[WAITED] = prefetch_wait_s(t, job)))
            continue;
        call = &j->calls[job->first_call];
        called_s = causes_time(t, call->begin);
        cause = causes_of_repeat(c, call, call, call->begin);
        all[i].untouched = cause.name == NULL || cause.unproven;
        if (!all[i].victim || prefetch_moved(j, job, node))
            all[i].time_s[BUFFERED] =
                MIN(last_s, called_s) - MAX(other_s, all[i].overtaken_s);
        if (job->moved != TABLE_NONE)
            continue;
        if (call->node != node)
            other_s = MAX(other_s, MIN(last_s, called_s));
        node = called_s > last_s ? call->node : node;
        last_s = MAX(last_s, called_s);
    }
}

/* Returns the chance that as many random jobs as there are victims all measure
 * as much as they do; or 1 if one of them measures less than 'least_s', or no
 * later job measures less. */
static double
prefetch_chance(const struct jobs *j, const struct waiter *all, enum measure m,
                double least_s)
{
    uint32_t victims = 0, untouched = 0, waiters = 0;
    double shortest_s = INFINITY, chance = 1;
    bool began = false, ended = false;

    for (const struct waiter *w = all; w < all + j->count; w++) {
        victims += w->victim;
        shortest_s = w->victim ? fmin(shortest_s, w->time_s[m]) : shortest_s;
    }
    for (const struct waiter *w = all; w < all + j->count; w++) {
        began |= w->victim;
        untouched += w->untouched;
        waiters += w->untouched && w->time_s[m] >= shortest_s;
        ended |= began && w->untouched && w->time_s[m] < shortest_s;
    }
    for (uint32_t i = 0; i < victims && i < waiters; i++)
        chance *= (double)(waiters - i) / (untouched - i);
    return ended && shortest_s >= least_s ? chance : 1;
}

static bool
prefetch_is_shown(const struct causes *c)
{
    const struct jobs *j = c->table->jobs;
    CLEANUP_FREE struct waiter *all = xcalloc(j->count + 1ul, sizeof(*all));

    if (!prefetch_mark_victims(c, all))
        return false;
    prefetch_find_overtakers(c->table, all);
    prefetch_measure(c, all);
    return prefetch_chance(j, all, WAITED, 0) <= PREFETCH_CHANCE_MAX ||
           prefetch_chance(j, all, BUFFERED, causes_least_buffered_s(c) / 2) <=
               PREFETCH_CHANCE_SEEN_MAX;
}

void
causes_infer_prefetch(struct causes *c)
{
    const struct jobs *j = c->table->jobs;
    double shortest_s = INFINITY;

    for (uint32_t i = 0; i < j->count; i++)
        shortest_s = fmin(shortest_s, prefetch_wait_s(c->table, &j->items[i]));
    c->buffered_s = fmax(causes_least_buffered_s(c), 2 * shortest_s);
    c->prefetch = prefetch_is_shown(c);
}
