/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which accepted jobs the system still owes. It may give up on a job
 * only after an event that touched the job before it was overdue.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/rules.h"

/* Returns the first fault with the trait that struck while the job waited, for
 * at least 'wait_s'; or NULL. */
static const struct disturbance *
debts_find_fault(const struct causes *c, const struct job_record *job,
                 double wait_s, enum fault_trait trait)
{
    const struct disturbance *d =
        DISTURBANCE_FIRST(c->table, REACH_INJECTION, .traits = trait,
                          .from = moment_of(c->table, job->accepted));

    return d != NULL && d->at[STAGE_BEGUN].ns / 1e9 <
                            causes_overdue_after(c, job, wait_s)
               ? d
               : NULL;
}

/* Returns the counter of the restart that struck the job, or NULL. */
static uint32_t *
debts_victims(const struct causes *c, const struct job_record *job,
              struct map *victims)
{
    const struct disturbance *d =
        debts_find_fault(c, job, c->shortest_wait_s, FAULT_RESTARTS);
    uint32_t *count =
        d == NULL ? NULL : map_put(victims, map_key(d->at[STAGE_BEGUN].event));

    if (count != NULL && *count == MAP_NONE)
        *count = 0;
    return count;
}

/* Returns the most calls that were open at once. */
static uint32_t
debts_count_slots(const struct table *t)
{
    CLEANUP_FREE bool *ends = xcalloc(t->event_count + 1ul, sizeof(*ends));
    uint32_t open = 0, most = 0, event = 0;

    for (uint32_t i = 0; i < t->jobs->call_count; i++) {
        const struct job_call *call = &t->jobs->calls[i];

        for (; event < call->begin; event++)
            open -= ends[event];
        ends[MIN(call->end, t->event_count)] = true;
        open++;
        most = MAX(most, open);
    }
    return most;
}

static struct debt
debts_find(const struct causes *c, const struct job_record *job)
{
    const struct jobs *j = c->table->jobs;
    double from_s = causes_time(c->table, job->submitted);
    double to_s = causes_overdue(c, job);
    struct cause call = cause_or(causes_of_own_call(c, job, TABLE_NONE),
                                 causes_of_batch(c, from_s, to_s));
    struct cause any = cause_or(call, causes_of_loss(c, from_s, to_s));
    struct debt excused = {.kind = DEBT_EXCUSED, .cause = any};
    struct debt open = {.kind = DEBT_OPEN};

    if (j->promises.promise == DOWNSTREAM_AT_MOST_ONCE)
        return any.name != NULL ? excused : open;
    if (job->state == JOB_DONE)
        return (struct debt){.kind = DEBT_DENIED};
    if (any.name == NULL || !j->promises.dead_letters)
        return open;
    open.cause = any;
    /* It has used up its attempts, or is in a long backoff. */
    if (job->refusals > 1)
        return excused;
    if (job->state != JOB_FAILED ||
        (job->last_call != TABLE_NONE &&
         j->calls[job->last_call].result == DOWNSTREAM_KEY_REUSED))
        return open;
    excused.untried = job->troubled == TABLE_NONE;
    return excused;
}

/*
 * A restart interrupts only the jobs that workers have begun, and an upgrade
 * lets them finish. So two signs show that dead letters without a failed call
 * were discarded in the queue: there are more than the workers ever ran at
 * once, and they waited across a change of build. A correct system may have
 * either sign, but not both.
 */
static void
debts_find_discards(const struct causes *c, struct debt *debts)
{
    const struct jobs *j = c->table->jobs;
    uint32_t slots = debts_count_slots(c->table), *count;
    CLEANUP(map_release) struct map victims = {0};
    /* That of the last job that ran: discarded jobs hide the queue's length. */
    double wait_s = c->shortest_wait_s;

    for (uint32_t i = 0; i < j->count; i++)
        if (debts[i].untried &&
            (count = debts_victims(c, &j->items[i], &victims)) != NULL)
            ++*count;
    for (uint32_t i = 0; i < j->count; i++) {
        const struct job_record *job = &j->items[i];
        bool many, upgraded;

        if (job->completed != TABLE_NONE && job->submitted < job->completed)
            wait_s = causes_time(c->table, job->completed) -
                     causes_time(c->table, job->submitted);
        if (!debts[i].untried)
            continue;
        count = debts_victims(c, job, &victims);
        many = count != NULL && *count > slots;
        upgraded =
            debts_find_fault(c, job, wait_s, FAULT_CHANGES_BUILD) != NULL;
        if (many && upgraded)
            debts[i] = (struct debt){.kind = DEBT_OPEN};
    }
}

struct debt *
debts_list(struct causes *c)
{
    const struct jobs *j = c->table->jobs;
    struct debt *debts = xcalloc(j->count + 1ul, sizeof(*debts));

    causes_add_waits(c);
    for (uint32_t i = 0; i < j->count; i++)
        if (j->items[i].accepted != TABLE_NONE &&
            j->items[i].completed == TABLE_NONE)
            debts[i] = debts_find(c, &j->items[i]);
    debts_find_discards(c, debts);
    return debts;
}
