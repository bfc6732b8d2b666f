/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lost_job: each accepted job has taken effect when the workers have had their
 * time after the last heal, unless the system may give up on it (debts.c).
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/rules.h"
#include "analyzer/job-backlog.h"
#include "base/compare.h"

enum { LOST_JOB, WORKERS_STOPPED };

struct job_losses {
    uint32_t counts[DEBT_DENIED + 1];
    uint32_t first[DEBT_DENIED + 1]; /* jobs */
    uint32_t accepted, called;
    uint32_t ignored; /* open, and submitted after the last call of any job */
    bool untouched;   /* an open job was overdue before any cause */
};

/* Returns the faults that could have lost a completed job. A restart must find
 * it in the queue. */
static uint64_t
lost_find_risks(const struct risks *r, const struct job_record *job)
{
    uint64_t faults = 0;

    for (size_t at =
             LOWER_BOUND(r->count, i, r->items[i].reach < job->submitted);
         at < r->count && r->items[at].begun < job->completed; at++) {
        const struct risk *f = &r->items[at];

        if (f->injected < job->completed &&
            (f->fault->traits & FAULT_RESTARTS ? job->accepted < f->injected
                                               : job->submitted < f->healed))
            faults |= f->name;
    }
    return faults;
}

/* Workers that go on after a fault test it once, though not on any role. */
static void
lost_count_resumptions(struct checker_run *run, uint32_t last_completed)
{
    const struct risks *r = &run->opportunities->risks;

    opportunities_add_under(run->opportunities, run->property, 0);
    for (uint32_t i = 0; i < r->count; i++)
        if (r->items[i].injected < last_completed)
            opportunities_add_under(run->opportunities, run->property,
                                    r->items[i].name &
                                        UINT64_MAX >>
                                            (RISK_NAMES_MAX - r->name_count));
}

static void
lost_count_risks(struct checker_run *run)
{
    const struct jobs *j = run->table->jobs;
    struct opportunities *o = run->opportunities;
    struct property_count *n = &o->of[run->property];
    uint32_t last = 0, retried = 0;
    uint64_t met = 0;

    for (uint32_t i = 0; i < j->count; i++) {
        const struct job_record *job = &j->items[i];
        uint64_t faults;

        if (job->accepted == TABLE_NONE || job->completed == TABLE_NONE)
            continue;
        last = MAX(last, job->completed);
        retried += job->refusals > 0;
        met |= faults = lost_find_risks(&o->risks, job);
        if (faults != 0)
            opportunities_add_under(o, run->property, faults);
    }
    if (last > 0)
        lost_count_resumptions(run, last);
    if (o->risks.restart_names != 0 && (met & o->risks.restart_names) == 0)
        n->untested_for = "jobs that are queued at a restart";
    bug_triggers_add(&n->triggers, AT_REFUSED_CALL, NULL, NULL, retried);
}

/* Under at_most_once, only a job that nothing touched must take effect. */
static void
lost_count_untouched(struct checker_run *run, const struct causes *c)
{
    const struct table *t = run->table;

    for (uint32_t i = 0; i < t->jobs->count; i++) {
        const struct job_record *job = &t->jobs->items[i];

        if (job->accepted != TABLE_NONE && job->completed != TABLE_NONE &&
            causes_between(c, causes_time(t, job->submitted),
                           causes_overdue(c, job))
                    .name == NULL)
            opportunities_add_under(run->opportunities, run->property, 0);
    }
}

static struct job_losses
lost_count(const struct causes *c, const struct debt *debts, uint32_t end)
{
    const struct jobs *j = c->table->jobs;
    struct job_losses l = {0};
    uint32_t last_call = 0;

    for (uint32_t i = j->call_count; i-- > 0 && last_call == 0;)
        if (j->calls[i].job != TABLE_NONE && !j->items[j->calls[i].job].is_tick)
            last_call = j->calls[i].begin;
    for (uint32_t i = 0; i < j->count; i++) {
        const struct job_record *job = &j->items[i];

        if (job->accepted >= end)
            continue;
        if (l.counts[debts[i].kind]++ == 0)
            l.first[debts[i].kind] = i;
        l.accepted++;
        l.called += job->first_call != TABLE_NONE;
        l.ignored += debts[i].kind == DEBT_OPEN && job->submitted > last_call;
        l.untouched |=
            debts[i].kind == DEBT_OPEN && !backlog_awaits_lease(j) &&
            causes_between(c, -INFINITY, causes_overdue(c, job)).name == NULL;
    }
    return l;
}

static void
lost_put_fate(const struct table *t, const struct job_record *job,
              struct buf *out)
{
    const struct jobs *j = t->jobs;
    const struct job_call *last =
        job->last_call == TABLE_NONE ? NULL : &j->calls[job->last_call];

    if (last == NULL)
        buf_puts(out, "no worker made a call for it");
    else if (last->result == DOWNSTREAM_KEY_REUSED)
        buf_printf(out, "its call by %s had the idempotency key of another job",
                   describe_call(t, last).s);
    else if (last->result == DOWNSTREAM_REFUSED)
        buf_printf(out, "its call by %s was refused and never retried",
                   describe_call(t, last).s);
    else
        buf_printf(out, "only %u of its %u steps took effect", job->steps,
                   j->promises.steps);
}

static void
lost_report(struct checker_run *run, const struct job_losses *l,
            enum debt_kind debt, const struct remark *note)
{
    const struct table *t = run->table;
    const struct job_record *job = &t->jobs->items[l->first[debt]];
    CLEANUP(buf_release) struct buf fate = {.max = WITNESS_TEXT_MAX};

    lost_put_fate(t, job, &fate);
    if (job->state == JOB_PENDING)
        buf_puts(&fate, "; its state is still pending");
    if (job->state == JOB_FAILED)
        buf_puts(&fate, "; its state is failed");
    if (debt == DEBT_DENIED) {
        buf_puts(&fate, "; yet its state is done");
    } else if (job->last_call == TABLE_NONE ||
               t->jobs->calls[job->last_call].result != DOWNSTREAM_KEY_REUSED) {
        buf_printf(&fate, "; the backlog did not shrink in the last %.0f s",
                   (double)fields_number(&note->fields, "waited_ns") / 1e9);
        checker_waited(run, note);
        run->finding.recovered = l->ignored < LOST_STOPPED_JOBS;
        if (job->state != JOB_FAILED)
            run->finding.entry.setting = xstrdup("lease");
    }
    if (debt == DEBT_OPEN && l->ignored >= LOST_STOPPED_JOBS) {
        buf_printf(&fate, ", and none of the last %u jobs ran", l->ignored);
        checker_rule(run, FOUND_OWN(WORKERS_STOPPED));
    }
    checker_violation(
        run,
        "%u of %u accepted jobs never took effect%s. The first is "
        "%s, accepted at %.3f s: %s",
        l->counts[debt], l->accepted,
        t->jobs->promises.steps > 1 ? " in all steps" : "",
        jobs_name(t->jobs, l->first[debt]).s, causes_time(t, job->accepted),
        buf_text(&fate));
    witness_job(run, l->first[debt]);
    witness_event(run, job->accepted);
    witness_event(run, note->event);
    if (job->last_call != TABLE_NONE)
        witness_event(run, t->jobs->calls[job->last_call].begin);
    run->finding.count = l->counts[debt];
    jobs_name_finding(run);
}

/* If no job has ever run, the description is the likelier culprit. */
static void
lost_doubt_description(struct checker_run *run, const struct job_losses *l)
{
    const struct jobs *j = run->table->jobs;

    if (j->call_count == 0)
        checker_unknown(run,
                        "%u jobs were accepted, but no call arrived; do the "
                        "workers run, and do they call {downstream.url}?",
                        l->accepted);
    else if (j->task_count == 0)
        checker_unknown(
            run,
            "none of %u calls names a job; check 'job' in 'downstream', and "
            "that their bodies are valid JSON or forms",
            j->call_count);
    else if (l->called == 0)
        checker_unknown(run,
                        "none of %u calls names an accepted job (the first is "
                        "for %s); check 'job' and 'from' in 'downstream'",
                        j->call_count, jobs_name(j, j->calls[0].job).s);
    else
        checker_unknown(run,
                        "no job took effect in all of its steps; check 'steps' "
                        "(%u), 'step' and 'key' in 'downstream'",
                        j->promises.steps);
}

static void
lost_list_property(struct checker_run *run, const struct causes *causes,
                   const struct job_losses *l)
{
    const struct jobs *j = run->table->jobs;
    bool owed = j->promises.promise != DOWNSTREAM_AT_MOST_ONCE;
    struct property_count *n = opportunities_list(
        run->opportunities, run->property,
        owed && j->has_submissions && backlog_awaits_lease(j) &&
            table_last_note(run->table, JOB_BACKLOG_NOTE) != NULL);

    if (owed)
        lost_count_risks(run);
    else
        lost_count_untouched(run, causes);
    if (!owed && l->accepted > 0 && n->total == 0)
        opportunities_explain(run->opportunities, run->property,
                              "run without faults too",
                              "at_most_once allows a loss after a fault");
}

static void
lost_account(struct checker_run *run, const struct causes *causes,
             const struct debt *debts, uint32_t end)
{
    const struct jobs *j = run->table->jobs;
    CLEANUP(accounts_release) struct accounts a;

    accounts_init(&a, run);
    for (uint32_t i = 0; i < j->count; i++) {
        if (j->items[i].accepted >= end)
            continue;
        /* In a growing history, the others may still run. */
        if (debts[i].cause.name != NULL &&
            causes_overdue(causes, &j->items[i]) <
                (double)run->table->last_ns / 1e9)
            jobs_postpone(run, causes, debts[i].cause);
        if (debts[i].kind == DEBT_EXCUSED)
            accounts_excuse(&a, i, debts[i].cause);
        else if (debts[i].kind == DEBT_NONE)
            accounts_set(&a, i, FATE_MET);
        else if (run->finding.verdict == VERDICT_INVALID)
            accounts_set(&a, i, FATE_BROKEN);
    }
    accounts_report(&a, "jobs without an effect");
}

static void
lost_decide(struct checker_run *run, const struct causes *causes,
            const struct job_losses *l, const struct remark *note)
{
    uint32_t open = l->counts[DEBT_OPEN];

    if (note != NULL && l->counts[DEBT_NONE] == 0 &&
        (l->called == 0 || l->counts[DEBT_EXCUSED] < l->accepted))
        lost_doubt_description(run, l);
    else if (note != NULL && l->counts[DEBT_DENIED] > 0)
        lost_report(run, l, DEBT_DENIED, note);
    else if (backlog_deadline(run, causes, open, false, l->untouched) != NULL &&
             open > 0)
        lost_report(run, l, DEBT_OPEN, note);
}

static void
lost_job_check(struct checker_run *run)
{
    const struct remark *note = table_last_note(run->table, JOB_BACKLOG_NOTE);
    uint32_t end = note == NULL ? TABLE_NONE : note->event;
    CLEANUP(causes_release) struct causes causes;
    CLEANUP_FREE struct debt *debts = NULL;
    struct job_losses l;

    causes_init(&causes, run->table);
    debts = debts_list(&causes);
    l = lost_count(&causes, debts, end);
    lost_list_property(run, &causes, &l);
    if (l.accepted > 0)
        lost_decide(run, &causes, &l, note);
    lost_account(run, &causes, debts, end);
}

const struct checker_ops checker_lost_job_ops = {
    .name = "lost_job",
    .description = "each accepted job takes effect in the end",
    .expects = "Each accepted job takes effect once the faults are healed.",
    .kind = CHECKER_DATA,
    .of_jobs = true,
    .model = CHECKER_EVERY_MODEL,
    .applies = jobs_apply,
    .property = {.id = "lost_job",
                 .text = "no lost job",
                 .reason = "no acknowledged mutation named a job",
                 .remedy = "check 'from' in 'downstream'",
                 .flags = PROPERTY_OF_DATA | PROPERTY_MAJOR |
                          PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {[LOST_JOB] = {.id = "lost-job",
                                .signature = "lost job",
                                .name = "lost job",
                                .rank = RANK_CAUSE},
                  [WORKERS_STOPPED] = {.id = "workers-stopped",
                                       .signature = "workers stopped",
                                       .name = "lost job",
                                       .rank = RANK_CAUSE}},
    .check = lost_job_check,
    .excuse = lost_job_check,
};
