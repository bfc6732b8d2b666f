/* SPDX-License-Identifier: Apache-2.0 */
/*
 * job_state: a job that was read as done stays done, and has had its effects by
 * then. A job may vanish, because queues delete old ones, and a failed one may
 * be retried.
 */
#include "config.h"

#include "analyzer/checkers/jobs/rules.h"
#include "base/json-get.h"

enum { STATE_WENT_BACK, DONE_TOO_EARLY };

static void
state_witness_read(struct checker_run *run, uint32_t attempt)
{
    witness_event(run, run->table->attempts.invoke[attempt]);
    witness_event(run, run->table->attempts.complete[attempt]);
}

/* Under at_most_once a job is acknowledged before it runs. */
static void
state_check_effect(struct checker_run *run, uint32_t number, uint32_t done)
{
    const struct table *t = run->table;
    uint32_t read = t->attempts.complete[done];
    const struct job_call *c =
        jobs_call_at(t->jobs, t->jobs->items[number].completed);

    if (c == NULL || c->begin < read ||
        t->jobs->promises.promise == DOWNSTREAM_AT_MOST_ONCE)
        return;
    checker_rule(run, FOUND_OWN(DONE_TOO_EARLY));
    if (!checker_violation_at(
            run, c->begin, TABLE_NONE,
            "%s was read as done at %.3f s, before it took effect by %s",
            jobs_name(t->jobs, number).s, causes_time(t, read),
            describe_call(t, c).s))
        return;
    witness_call(run, c);
    state_witness_read(run, done);
}

static void
state_check_read(struct checker_run *run, uint32_t done, uint32_t later)
{
    const struct table *t = run->table;
    const struct job_request *r = &t->jobs->requests[later];
    const uint32_t *ends = t->attempts.complete;

    opportunities_add(run->opportunities, run->property, ends[done],
                      ends[later]);
    if (r->state == JOB_DONE ||
        !checker_violation_at(
            run, ends[later], TABLE_NONE,
            "%s was read as done at %.3f s, and as %s by a read that began at "
            "%.3f s",
            jobs_name(t->jobs, r->job).s, causes_time(t, ends[done]),
            r->state == JOB_FAILED ? "failed" : "pending",
            causes_time(t, t->attempts.invoke[later])))
        return;
    witness_job(run, r->job);
    state_witness_read(run, done);
    state_witness_read(run, later);
}

static void
job_state_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct attempts *a = &t->attempts;
    const struct jobs *j = t->jobs;
    /* By job: the attempt, plus 1, that first returned done. */
    CLEANUP_FREE uint32_t *done = xcalloc(j->count + 1ul, sizeof(*done));
    bool may_be_stale = json_get_bool(t->meta, "stale_reads");

    for (uint32_t at = 0; at < a->count && !checker_expired(run); at++) {
        const struct job_request *r = &j->requests[at];
        uint32_t seen;

        if (r->job == TABLE_NONE || r->state == JOB_UNREAD ||
            a->complete[at] == TABLE_NONE || j->items[r->job].copies != 1)
            continue;
        seen = done[r->job] == 0 ? TABLE_NONE : a->complete[done[r->job] - 1];
        if (seen < a->invoke[at] && !may_be_stale)
            state_check_read(run, done[r->job] - 1, at);
        if (r->state == JOB_DONE && a->complete[at] < seen)
            done[r->job] = at + 1;
    }
    for (uint32_t i = 0; i < j->count; i++)
        if (done[i] != 0)
            state_check_effect(run, i, done[i] - 1);
    if (may_be_stale)
        opportunities_explain(run->opportunities, run->property,
                              "jobs need no promise 'eventual'",
                              "the system allows stale reads");
    jobs_name_finding(run);
}

static bool
job_state_applies(const struct table *t)
{
    return t->jobs != NULL && t->jobs->has_reads;
}

const struct checker_ops checker_job_state_ops = {
    .name = "job_state",
    .description = "a job that is done has had its effect, and stays done",
    .expects = "A job is done only after its effect, and then stays done.",
    .kind = CHECKER_DATA,
    .of_jobs = true,
    .model = CHECKER_EVERY_MODEL,
    .applies = job_state_applies,
    .property = {.id = "job_state",
                 .text = "no state regression",
                 .reason = "no job was read again after it was done",
                 .remedy = "'state' must return the words of docs/JOBS.md",
                 .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR |
                          PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {[STATE_WENT_BACK] = {.id = "state-went-back",
                                       .signature = "went back",
                                       .name = "job state regression",
                                       .rank = RANK_SYMPTOM},
                  [DONE_TOO_EARLY] = {.id = "done-too-early",
                                      .signature = "done before its effect",
                                      .name = "job done before its effect",
                                      .rank = RANK_SYMPTOM}},
    .check = job_state_check,
};
