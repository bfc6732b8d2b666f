/* SPDX-License-Identifier: Apache-2.0 */
/*
 * changed_retry: a retry with an idempotency key has the parameters of the
 * key's first call. The downstream service compares them, and refuses a change.
 * Two uses of a key that only some providers refuse get a note.
 */
#include "config.h"

#include "analyzer/checkers/jobs/rules.h"

static bool
changed_retry_applies(const struct table *t)
{
    return t->jobs != NULL && (t->jobs->refused_change.call != TABLE_NONE ||
                               t->jobs->ignored_change.call != TABLE_NONE ||
                               t->jobs->shared_key.call != TABLE_NONE);
}

static void
changed_retry_report(struct checker_run *run, const struct key_use *use)
{
    const struct table *t = run->table;
    const struct jobs *j = t->jobs;
    const struct job_call *c = &j->calls[use->call];
    const struct job_task *task = &j->tasks[c->task];

    checker_violation_at(run, c->begin, TABLE_NONE,
                         "the retry of %s (%s) by %s has the same idempotency "
                         "key, but changes %s; the provider refuses it",
                         jobs_name(j, c->job).s,
                         jobs_word(&j->words, task->step).s,
                         describe_call(t, c).s, use->changed);
    if (task->effect != TABLE_NONE)
        witness_event(run, j->calls[task->effect].begin);
    witness_call(run, c);
    run->finding.count = 0;
    for (uint32_t i = 0; i < j->call_count; i++)
        run->finding.count += j->calls[i].result == DOWNSTREAM_KEY_CHANGED;
}

static void
changed_retry_check(struct checker_run *run)
{
    const struct jobs *j = run->table->jobs;
    CLEANUP(buf_release) struct buf note = {.max = REASON_TEXT_MAX};

    if (j->refused_change.call != TABLE_NONE)
        changed_retry_report(run, &j->refused_change);
    if (j->ignored_change.call != TABLE_NONE)
        buf_printf(
            &note,
            "a retry of %s changes %s; if your provider refuses that, as "
            "Stripe does, set 'compare: [body]' in 'downstream'",
            jobs_name(j, j->calls[j->ignored_change.call].job).s,
            j->ignored_change.changed);
    if (j->shared_key.call != TABLE_NONE)
        buf_printf(&note,
                   "%s%s uses one idempotency key for two steps; a provider "
                   "that serves both, as Stripe would, refuses the second",
                   note.len > 0 ? ". Also, " : "",
                   jobs_name(j, j->calls[j->shared_key.call].job).s);
    if (note.len > 0)
        run->finding.entry.details =
            json_pack("{s:s}", "note", buf_text(&note));
}

const struct checker_ops checker_changed_retry_ops = {
    .name = "changed_retry",
    .description = "a retry with an idempotency key has the same parameters",
    .expects = "A call that repeats an idempotency key has the parameters of "
               "the first call with that key.",
    .kind = CHECKER_DATA,
    .of_jobs = true,
    .setting = "compare",
    .model = CHECKER_EVERY_MODEL,
    .applies = changed_retry_applies,
    .claims_nothing = true,
    .anomalies = {{.id = "changed-retry",
                   .signature = "changed retry",
                   .name = "idempotency key reused with other parameters",
                   .rank = RANK_CAUSE}},
    .check = changed_retry_check,
};
