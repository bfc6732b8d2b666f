/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A worker that fetches jobs ahead may let their leases expire in its buffer.
 * Without the key 'prefetch', that habit can explain only a job that waited
 * behind others: a delay that all jobs have is none of a buffer.
 *
 * The history shows the habit if the repeats follow the waits: they hit so many
 * of the longest waiters that chance is ruled out, and they end when the waits
 * do. Otherwise it is unproven, and a verdict that rests on it is unknown.
 */
#include "config.h"

#include "analyzer/checkers/jobs/causes.h"
#include "base/cleanup.h"

/* A bug that ignores the waits is taken for the habit at most so often. */
#define PREFETCH_CHANCE_MAX 1e-4

/* The jobs whose repeat has no other cause. */
struct victims {
    uint32_t count;
    uint32_t submitted; /* the earliest such event */
    double wait_s;      /* the shortest of their waits */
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

static struct victims
prefetch_find_victims(const struct causes *c)
{
    const struct jobs *j = c->table->jobs;
    CLEANUP_FREE bool *counted = xcalloc(j->count + 1ul, sizeof(*counted));
    struct victims v = {.submitted = TABLE_NONE, .wait_s = INFINITY};

    for (uint32_t i = 0; i < j->call_count; i++) {
        const struct job_call *again = &j->calls[i], *first;
        const struct job_record *job;

        if (again->job == TABLE_NONE || counted[again->job] ||
            j->tasks[again->task].effect >= i)
            continue;
        first = &j->calls[j->tasks[again->task].effect];
        job = &j->items[again->job];
        if (job->copies > 1 ||
            !causes_of_repeat(c, first, first, again->begin).unproven)
            continue;
        counted[again->job] = true;
        v.count++;
        v.submitted =
            job->submitted < v.submitted ? job->submitted : v.submitted;
        v.wait_s = fmin(v.wait_s, prefetch_wait_s(c->table, job));
    }
    return v;
}

static bool
prefetch_is_shown(const struct causes *c)
{
    const struct jobs *j = c->table->jobs;
    struct victims v = prefetch_find_victims(c);
    uint32_t untouched = 0, waiters = 0;
    bool ended = false;
    double chance = 1;

    for (uint32_t i = 0; v.count > 0 && i < j->count; i++) {
        const struct job_record *job = &j->items[i];
        double wait_s = prefetch_wait_s(c->table, job);
        const struct job_call *call;
        struct cause cause;

        if (isnan(wait_s))
            continue;
        call = &j->calls[job->first_call];
        cause = causes_of_repeat(c, call, call, call->begin);
        if (cause.name != NULL && !cause.unproven)
            continue;
        untouched++;
        waiters += wait_s >= v.wait_s;
        ended |= wait_s < v.wait_s && job->submitted > v.submitted;
    }
    for (uint32_t i = 0; i < v.count && i < waiters; i++)
        chance *= (double)(waiters - i) / (untouched - i);
    return ended && chance <= PREFETCH_CHANCE_MAX;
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
