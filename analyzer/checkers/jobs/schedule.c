/* SPDX-License-Identifier: Apache-2.0 */
/*
 * schedule: a tick takes effect as often as a job may, and new ticks come after
 * the last heal. Schedulers may skip ticks, so a gap is a violation only if
 * it is long, has no cause, and new jobs overtake the missing tick.
 */
#include "config.h"

#include "analyzer/checkers/jobs/rules.h"
#include "analyzer/job-backlog.h"
#include "base/json-get.h"

enum { REPEATED_TICK, SCHEDULE_STOPPED };

/* Returns the first call of the newest tick, or NULL. */
static const struct job_call *
schedule_last_tick(const struct jobs *j)
{
    for (uint32_t i = j->count; i-- > 0;)
        if (j->items[i].is_tick)
            return &j->calls[j->items[i].first_call];
    return NULL;
}

static void
schedule_check_end(struct checker_run *run, const struct causes *causes)
{
    const struct table *t = run->table;
    const struct remark *note = table_last_note(t, JOB_BACKLOG_NOTE);
    const struct job_call *last = schedule_last_tick(t->jobs);

    if (note != NULL && backlog_missing_ticks(
                            t, fields_number(&note->fields, "from_ns")) == 0) {
        opportunities_add_run(run->opportunities, run->property);
        return;
    }
    if ((note = backlog_deadline(run, causes, 1, true, false)) == NULL)
        return;
    if (last == NULL) {
        checker_unknown(run, "no call named a tick; check 'tick' and 'every' "
                             "in 'downstream'");
        return;
    }
    if (run->finding.verdict != VERDICT_INVALID)
        checker_timed(run, remark_began_ns(note), note->time_ns);
    checker_rule(run, FOUND_OWN(SCHEDULE_STOPPED));
    checker_violation(run,
                      "the schedule stopped: %s by %s was the last, and the "
                      "run went on for %.0f s",
                      jobs_name(t->jobs, last->job).s, describe_call(t, last).s,
                      causes_time(t, note->event) -
                          causes_time(t, last->begin));
    witness_call(run, last);
    witness_event(run, note->event);
}

/* A later restart may revive a schedule that has stopped. */
static void
schedule_check_gaps(struct checker_run *run, const struct causes *causes)
{
    const struct table *t = run->table;
    const struct jobs *j = t->jobs;
    double longest_s = 2 * (double)j->promises.every_ns / 1e9 +
                       causes->lease_s + CAUSES_AFTERMATH_S;
    const struct job_call *tick = NULL;

    for (uint32_t i = 0; i < j->call_count; i++) {
        const struct job_call *c = &j->calls[i];
        const struct job_record *job =
            c->job == TABLE_NONE ? NULL : &j->items[c->job];
        double tick_s, now_s = causes_time(t, c->begin);

        if (job != NULL && job->is_tick)
            tick = c;
        if (tick == NULL || job == NULL || job->submitted > c->begin)
            continue;
        tick_s = causes_time(t, tick->begin);
        if (causes_time(t, job->submitted) - tick_s < longest_s ||
            causes_between(causes, tick_s - causes->lease_s, now_s).name !=
                NULL)
            continue;
        checker_rule(run, FOUND_OWN(SCHEDULE_STOPPED));
        checker_violation_at(
            run, c->begin, TABLE_NONE,
            "the schedule stopped: no tick came for %.0f s after %s by %s, "
            "although jobs ran and nothing had gone wrong",
            now_s - tick_s, jobs_name(j, tick->job).s,
            describe_call(t, tick).s);
        witness_call(run, tick);
        witness_call(run, c);
        return;
    }
}

static void
schedule_check(struct checker_run *run)
{
    CLEANUP(causes_release) struct causes causes;

    causes_init(&causes, run->table);
    repeats_check(run, &causes, true);
    if (run->table->jobs->promises.every_ns > 0) {
        schedule_check_gaps(run, &causes);
        schedule_check_end(run, &causes);
        stalls_check_schedule(run, FOUND_OWN(SCHEDULE_STOPPED));
    } else {
        run->opportunities->of[run->property].untested_for = "a stop";
    }
    jobs_name_finding(run);
}

static bool
schedule_applies(const struct table *t)
{
    return t->jobs != NULL &&
           json_get_path(t->meta, DOWNSTREAM_KEY, "tick") != NULL;
}

const struct checker_ops checker_schedule_ops = {
    .name = "schedule",
    .description = "the ticks of a schedule neither repeat nor stop",
    .expects = "Each tick of a schedule runs once, and the schedule goes on "
               "after faults.",
    .kind = CHECKER_DATA,
    .of_jobs = true,
    .model = CHECKER_EVERY_MODEL,
    .applies = schedule_applies,
    .property = {.id = "schedule",
                 .text = "schedule",
                 .reason = "no tick ran undisturbed by faults and delays",
                 .remedy = "check 'tick' and 'every' in 'downstream'",
                 .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR |
                          PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {[REPEATED_TICK] = {.id = "repeated-tick",
                                     .signature = "repeated tick",
                                     .name = "repeated tick",
                                     .rank = RANK_CAUSE},
                  [SCHEDULE_STOPPED] = {.id = "schedule-stopped",
                                        .signature = "stopped",
                                        .name = "stopped schedule",
                                        .rank = RANK_OUTAGE,
                                        .setting = "lease"}},
    .check = schedule_check,
};
