/* SPDX-License-Identifier: Apache-2.0 */
/*
 * schedule: a tick takes effect as often as a job may, and new ticks come after
 * the last heal. stalls.c has the rules for the gaps before that.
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
        checker_waited(run, note);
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

static void
schedule_check(struct checker_run *run)
{
    CLEANUP(causes_release) struct causes causes;

    causes_init(&causes, run->table);
    repeats_check(run, &causes, true);
    if (run->table->jobs->promises.every_ns > 0) {
        stalls_check_overtaken(run, &causes, FOUND_OWN(SCHEDULE_STOPPED));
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
    .excuse = schedule_check,
};
