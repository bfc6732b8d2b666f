/* SPDX-License-Identifier: Apache-2.0 */
/*
 * job_overlap: one worker is inside a step of a job, and at most 'concurrency'
 * jobs are inside a lane. A worker is inside from the arrival of its call until
 * Ordeal ends that. Any lease can expire, so an overlap with a cause (causes.h)
 * is legal under every promise.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/rules.h"
#include "analyzer/job-backlog.h"

enum { SHARED_JOB, CROWDED_LANE };

/* For each step or lane, a list of its open calls, the newest first. Links are
 * numbers of calls plus 1. */
struct open_calls {
    uint32_t *heads, *next;
};

struct overlaps {
    struct checker_run *run;
    const struct jobs *jobs;
    struct causes causes;
    struct open_calls steps, lanes;
    uint32_t *counted; /* by job: the call, plus 1, that last found it inside */
    uint32_t *previous; /* by lane: its last call plus 1 */
    struct accounts accounts;
    uint32_t contended; /* opportunities of lanes */
};

/* Adds a call, and drops those that ended before it. It is not known when a
 * caller hung up. Returns the link to the others. */
static uint32_t
open_calls_add(struct open_calls *open, const struct jobs *j, uint32_t list,
               uint32_t call)
{
    for (uint32_t *link = &open->heads[list]; *link != 0;) {
        const struct job_call *c = &j->calls[*link - 1];

        if (c->end < j->calls[call].begin || c->end == TABLE_NONE ||
            c->ending == DOWNSTREAM_HUNG_UP)
            *link = open->next[*link - 1];
        else
            link = &open->next[*link - 1];
    }
    open->next[call] = open->heads[list];
    open->heads[list] = call + 1;
    return open->next[call];
}

static void
overlaps_excuse(struct overlaps *o, uint32_t job, struct cause cause)
{
    accounts_excuse(&o->accounts, job, cause);
    jobs_postpone(o->run, &o->causes, cause);
}

static void
overlaps_report_step(struct overlaps *o, const struct job_call *c,
                     const struct job_call *other)
{
    const struct table *t = o->run->table;

    accounts_set(&o->accounts, c->job, FATE_BROKEN);
    if (!checker_violation_at(
            o->run, c->begin, TABLE_NONE,
            "two workers were inside %s: the call by %s arrived during that by "
            "%s; no fault, failed call or delay explains an expired lease",
            jobs_name(o->jobs, c->job).s, describe_call(t, c).s,
            describe_call(t, other).s))
        return;
    witness_call(o->run, other);
    witness_call(o->run, c);
}

static void
overlaps_check_step(struct overlaps *o, uint32_t call)
{
    const struct job_call *c = &o->jobs->calls[call], *other = c;
    uint32_t allowed = MAX(o->jobs->items[c->job].copies, 1), inside = 1;
    struct cause cause;

    accounts_set(&o->accounts, c->job, FATE_MET);
    for (uint32_t link = open_calls_add(&o->steps, o->jobs, c->task, call);
         link != 0; link = o->steps.next[link - 1], inside++)
        other = &o->jobs->calls[link - 1];
    if (inside < allowed)
        return;
    cause = causes_of_repeat(&o->causes, other, other, c->begin);
    if (cause.name == NULL && !job_call_is_slow(c) && !job_call_failed(c))
        opportunities_add_under(o->run->opportunities, o->run->property, 0);
    if (inside == allowed)
        return;
    if (cause.name != NULL)
        overlaps_excuse(o, c->job, cause);
    else
        overlaps_report_step(o, c, other);
}

static void
overlaps_report_lane(struct overlaps *o, uint32_t call, uint32_t inside,
                     const struct job_call *other)
{
    const struct table *t = o->run->table;
    const struct jobs *j = o->jobs;
    const struct job_call *c = &j->calls[call];

    accounts_set(&o->accounts, c->job, FATE_BROKEN);
    checker_rule(o->run, FOUND_OWN(CROWDED_LANE));
    if (!checker_violation_at(
            o->run, c->begin, TABLE_NONE,
            "%u jobs were inside lane %s, which allows %u: the call of %s by "
            "%s arrived during that of %s by %s; no fault or delay explains "
            "an expired lease",
            inside, jobs_word(&j->words, c->lane).s, j->promises.concurrency,
            jobs_name(j, c->job).s, describe_call(t, c).s,
            jobs_name(j, other->job).s, describe_call(t, other).s))
        return;
    for (uint32_t link = call + 1; link != 0; link = o->lanes.next[link - 1])
        witness_call(o->run, &j->calls[link - 1]);
}

/* A job that filled its lane tests the limit if the next one was waiting. */
static void
overlaps_count_lane(struct overlaps *o, uint32_t call, bool fills)
{
    const struct job_call *c = &o->jobs->calls[call];
    uint32_t before = o->previous[c->lane];

    o->previous[c->lane] = fills ? call + 1 : 0;
    if (before == 0 || c->job == TABLE_NONE ||
        c->job == o->jobs->calls[before - 1].job ||
        o->jobs->items[c->job].submitted >= o->jobs->calls[before - 1].end)
        return;
    o->contended++;
    /* Otherwise the call has been counted for its job. */
    if (!o->jobs->promises.exclusive)
        opportunities_add_under(o->run->opportunities, o->run->property, 0);
}

/* Parallel steps of a job count once. */
static void
overlaps_check_lane(struct overlaps *o, uint32_t call)
{
    const struct job_call *c = &o->jobs->calls[call], *other = c;
    uint32_t limit = o->jobs->promises.concurrency, inside = 0, holders = 0;
    struct cause excuse = {0};

    accounts_set(&o->accounts, c->job, FATE_MET);
    open_calls_add(&o->lanes, o->jobs, c->lane, call);
    for (uint32_t link = call + 1; link != 0; link = o->lanes.next[link - 1]) {
        const struct job_call *one = &o->jobs->calls[link - 1];
        struct cause cause;

        if (one->job != TABLE_NONE && o->counted[one->job] == call + 1)
            continue;
        if (one->job != TABLE_NONE)
            o->counted[one->job] = call + 1;
        cause = causes_of_lost_lane(&o->causes, one, c->begin);
        inside++;
        holders += cause.name == NULL;
        other = cause.name == NULL ? one : other;
        excuse = cause_or(cause, excuse);
    }
    overlaps_count_lane(o, call, holders == limit);
    if (holders > limit)
        overlaps_report_lane(o, call, inside, other);
    else if (inside > limit)
        overlaps_excuse(o, c->job, excuse);
}

static uint32_t *
overlaps_array(uint32_t count)
{
    return xcalloc(count + 1ul, sizeof(uint32_t));
}

static void
job_overlap_check(struct checker_run *run)
{
    const struct jobs *j = run->table->jobs;
    bool has_lanes = j->promises.concurrency > 0;
    struct overlaps o = {
        .run = run,
        .jobs = j,
        .steps = {overlaps_array(j->task_count), overlaps_array(j->call_count)},
        .lanes = {overlaps_array(j->words.map.count),
                  overlaps_array(j->call_count)},
        .counted = overlaps_array(j->count),
        .previous = overlaps_array(j->words.map.count)};

    causes_init(&o.causes, run->table);
    accounts_init(&o.accounts, run);
    for (uint32_t i = 0; i < j->call_count && !checker_expired(run); i++) {
        const struct job_call *c = &j->calls[i];

        /* Each node may fire a tick, and leave the rest to its key. */
        if (c->job != TABLE_NONE && !j->items[c->job].is_tick &&
            j->promises.exclusive)
            overlaps_check_step(&o, i);
        if (has_lanes && c->lane != TABLE_NONE)
            overlaps_check_lane(&o, i);
    }
    if (has_lanes && !j->has_lanes && j->has_submissions && j->call_count > 0 &&
        table_last_note(run->table, JOB_BACKLOG_NOTE) != NULL)
        checker_unknown(
            run, "none of %u calls names a lane; check 'lane' in 'downstream'",
            j->call_count);
    if (has_lanes && o.contended == 0)
        run->opportunities->of[run->property].untested_for = "lanes";
    jobs_exempt_faults(run);
    jobs_name_finding(run);
    accounts_report(&o.accounts, "overlaps");
    accounts_release(&o.accounts);
    causes_release(&o.causes);
    free(o.steps.heads);
    free(o.steps.next);
    free(o.lanes.heads);
    free(o.lanes.next);
    free(o.counted);
    free(o.previous);
}

static bool
job_overlap_applies(const struct table *t)
{
    return jobs_apply(t) &&
           (t->jobs->promises.exclusive || t->jobs->promises.concurrency > 0);
}

const struct checker_ops checker_job_overlap_ops = {
    .name = "job_overlap",
    .description = "no more workers than allowed are inside a job or a lane",
    .expects = "While no lease can have expired, a job has one worker, and a "
               "lane stays within its limit.",
    .kind = CHECKER_DATA,
    .of_jobs = true,
    .model = CHECKER_EVERY_MODEL,
    .applies = job_overlap_applies,
    .property = {.id = "job_overlap",
                 .text = "no overlap of workers",
                 .reason = "no job ran undisturbed by faults and delays",
                 .remedy = "begin with a period without faults",
                 .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR |
                          PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {[SHARED_JOB] = {.id = "shared-job",
                                  .signature = "two workers in one job",
                                  .name = "double allocation",
                                  .rank = RANK_SYMPTOM},
                  [CROWDED_LANE] = {.id = "crowded-lane",
                                    .signature = "lane over its limit",
                                    .name = "double allocation",
                                    .rank = RANK_SYMPTOM}},
    .check = job_overlap_check,
    .excuse = job_overlap_check,
};
