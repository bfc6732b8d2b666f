/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Ordeal's own limit or answer is never the system's violation. An obstacle is
 * recorded evidence that Ordeal did not serve the system as the real world
 * would. It withdraws a finding that it can cause, if it lies within that
 * finding's span and concerns its job. The run is then infra, and never passes.
 *
 *   obstacle                                   can cause
 *   a call or a limit that a local node lacks  a crash, a wait in vain
 *   a node that Ordeal could not dial          a wait in vain
 *   a response above a client's limit          a wait in vain
 *   a call above the downstream's limits       a crash, a wait, no effect
 *   a lookup whose answer was a guess          a crash, no or a second effect
 *   a response that no worker accepts          no or a second effect
 *
 * None explains a wrong value, or two workers in one job.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/responses.h"
#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/job-backlog.h"
#include "analyzer/table/jobs.h"
#include "base/program/talk.h"
#include "base/text/phrases.h"
#include "base/text/quote.h"

/* What a finding says has gone wrong, and between which times. */
struct charge {
    bool waited;   /* something did not happen in time */
    bool missing;  /* the job has no effect */
    bool repeated; /* the job has a second one */
    uint32_t job;
    int64_t from_ns, to_ns;
};

static bool
obstacle_is(const struct remark *r, enum downstream_obstacle kind)
{
    return remark_is_note(r, DOWNSTREAM_OBSTACLE) &&
           string_is(fields_text(&r->fields, "kind"),
                     downstream_obstacles[kind]);
}

static void
obstacle_describe(const struct table *t, const struct remark *r,
                  struct buf *why)
{
    CLEANUP(buf_release) struct buf step = {.max = REASON_TEXT_MAX};
    const char *node = t->names[r->node],
               *text = fields_text(&r->fields, "step");

    text_plain(&step, text, strnlen(text, 64));
    if (obstacle_is(r, DOWNSTREAM_GUESSED))
        buf_printf(why,
                   "the downstream service guessed its answer to '%s' of %s "
                   "(declare 'lookups' in 'downstream', as [] if no GET asks "
                   "about an effect)",
                   buf_text(&step), node);
    else if (obstacle_is(r, DOWNSTREAM_TOO_LARGE))
        buf_printf(why,
                   "the downstream service refused '%s' of %s, because it "
                   "takes bodies of at most %u MiB",
                   buf_text(&step), node, DOWNSTREAM_BODY_BYTES_MAX >> 20);
    else if (remark_is_note(r, DOWNSTREAM_OBSTACLE))
        buf_printf(why, "the downstream service had no connection left for %s",
                   node);
    else if (remark_is_note(r, "dial_failed"))
        buf_printf(why, "Ordeal itself failed (%s)",
                   fields_text(&r->fields, "text"));
    else if (remark_is_note(r, "ready"))
        buf_puts(why, "Ordeal's client reached its limit in a node's status");
    else if (fields_string(&r->fields, "limit", &text))
        buf_printf(why, "%s reached a limit of the host (%s)", node, text);
    else
        buf_printf(why,
                   "the file system of the local node %s does not support %s "
                   "(use virtual machines)",
                   node,
                   fields_string(&r->fields, "call", &text) && text[0] != '\0'
                       ? text
                       : "a call that its log names");
}

/* ---- crashes ---- */

/* Many daemons try such a call and then do without it. So it explains nothing
 * if the daemon went on writing, and then gave another reason. */
static bool
obstacle_fits_reason(const struct remark *r, const char *reason)
{
    if (reason == NULL || fields_flag(&r->fields, "last"))
        return true;
    return fields_get(&r->fields, "limit") != NULL
               ? text_names_limit(reason) != LIMIT_NONE
               : text_names_unsupported(reason);
}

/* Returns whether the process had outlived an answer of the downstream service
 * when it got this one. */
static bool
obstacle_was_survived(const struct table *t, const struct disturbance *answer,
                      const struct remark *about)
{
    struct touch q = {.reach = REACH_EXIT,
                      .node = t->names[about->node],
                      .to = answer->at[STAGE_BEGUN]};
    const struct disturbance *ended = disturbances_last(t, &q);

    FOR_EACH_DISTURBANCE (
        d, t, REACH_OBSTACLE, .node = q.node,
        .from = ended == NULL ? q.from : ended->at[STAGE_HEALED], .to = q.to)
        if (remark_is_note(d->note, DOWNSTREAM_OBSTACLE) &&
            disturbance_to_ns(d, REACH_OBSTACLE_CRASH) < (double)about->time_ns)
            return true;
    return false;
}

/* An answer of the downstream service raises an exception, and no signal. It
 * explains nothing in a process that has survived an earlier one. */
bool
obstacles_explain_crash(const struct table *t, const struct remark *about,
                        const char *reason, struct buf *why)
{
    bool raised = fields_number(&about->fields, "signal") == 0 &&
                  !crash_is_sanitizer(about);
    struct moment now = moment_of(t, about->event);

    FOR_EACH_DISTURBANCE (d, t, REACH_OBSTACLE_CRASH,
                          .node = t->names[about->node], .from = now,
                          .to = now) {
        const struct remark *r = d->note;

        if (remark_is_note(r, DOWNSTREAM_OBSTACLE)
                ? raised && r->time_ns <= about->time_ns &&
                      !obstacle_was_survived(t, d, about)
                : remark_is_note(r, "unsupported") &&
                      obstacle_fits_reason(r, reason)) {
            obstacle_describe(t, r, why);
            return true;
        }
    }
    return false;
}

/* ---- other findings ---- */

static bool
charge_has_event(const struct finding *f, uint32_t event)
{
    for (uint32_t i = 0; i < f->event_count; i++)
        if (f->events[i] == event)
            return true;
    return false;
}

/* Two effects of one job, of which the second follows the first response. */
static void
charge_find_repeat(const struct checker_run *run, struct charge *c)
{
    const struct table *t = run->table;
    const struct job_call *first = NULL, *second = NULL;

    for (uint32_t i = 0; i < run->finding.event_count; i++) {
        const struct job_call *call =
            jobs_call_at(t->jobs, run->finding.events[i]);

        if (call == NULL || call->result != DOWNSTREAM_EFFECT)
            continue;
        first = first == NULL || call < first ? call : first;
        second = second == NULL || call > second ? call : second;
    }
    if (first != NULL && second != NULL && first->job == second->job &&
        first->end < second->begin)
        *c = (struct charge){.repeated = true,
                             .job = first->job,
                             .from_ns = table_time(t, first->begin),
                             .to_ns = table_time(t, second->begin)};
}

/* An accepted job, and the end of the wait for it. */
static void
charge_find_missing(const struct checker_run *run, struct charge *c)
{
    const struct table *t = run->table;
    const struct remark *end = table_last_note(t, JOB_BACKLOG_NOTE);

    if (end == NULL || !charge_has_event(&run->finding, end->event))
        return;
    for (uint32_t i = 0; i < t->jobs->count && !c->missing; i++) {
        const struct job_record *job = &t->jobs->items[i];

        if (job->accepted == TABLE_NONE ||
            !charge_has_event(&run->finding, job->accepted))
            continue;
        c->missing = true;
        c->job = i;
        c->from_ns = table_time(t, job->submitted);
        c->to_ns = end->time_ns;
    }
}

static struct charge
charge_of(const struct checker_ops *ops, const struct checker_run *run)
{
    const struct finding *f = &run->finding;
    struct charge c = {.waited = f->timed,
                       .job = TABLE_NONE,
                       .from_ns = f->from_ns,
                       .to_ns = f->to_ns};

    if (ops->of_jobs)
        charge_find_missing(run, &c);
    if (ops->of_jobs && !c.waited && !c.missing)
        charge_find_repeat(run, &c);
    return c;
}

/* An obstacle that names no known job may concern any. */
static bool
obstacle_concerns(const struct table *t, const struct remark *r, uint32_t job)
{
    uint32_t named = job == TABLE_NONE
                         ? job
                         : jobs_find(t->jobs, fields_text(&r->fields, "about"));

    return named == TABLE_NONE || named == job;
}

static bool
obstacle_explains(const struct table *t, const struct remark *r,
                  const struct charge *c)
{
    if (remark_is_note(r, "dial_failed"))
        return c->waited;
    /* It ends the wait for recovery, and explains no daemon that is gone. */
    if (remark_is_note(r, "ready"))
        return c->waited && r->time_ns == c->to_ns &&

               fields_get(&r->fields, "nodes") == NULL;
    /* Its harm lasts: a daemon that cannot save a snapshot never catches up. */
    if (remark_is_note(r, "unsupported"))
        return c->waited && r->time_ns <= c->to_ns && t->attempts.count > 0 &&
               r->event > t->attempts.invoke[0] &&
               (fields_get(&r->fields, "call") != NULL ||
                fields_get(&r->fields, "limit") != NULL) &&
               !fields_flag(&r->fields, "last");
    if (r->time_ns < c->from_ns || r->time_ns > c->to_ns ||
        !obstacle_concerns(t, r, c->job))
        return false;
    return c->missing ||
           (obstacle_is(r, DOWNSTREAM_GUESSED) ? c->repeated : c->waited);
}

static bool
obstacles_find_note(const struct table *t, const struct charge *c,
                    struct buf *why)
{
    FOR_EACH_DISTURBANCE (d, t, REACH_OBSTACLE)
        if (obstacle_explains(t, d->note, c)) {
            obstacle_describe(t, d->note, why);
            return true;
        }
    return false;
}

/* The effects of jobs do not depend on what clients can read. */
static bool
obstacles_find_attempt(const struct table *t, const struct charge *c,
                       struct buf *why)
{
    const struct attempts *a = &t->attempts;

    for (uint32_t i = 0; c->waited && !c->missing && i < a->count; i++) {
        const char *error = t->names[a->error[i]];

        if (a->error[i] == 0 || a->complete[i] == TABLE_NONE ||
            strncmp(error, TALK_OVER_LIMIT, strlen(TALK_OVER_LIMIT)) != 0 ||
            table_time(t, a->complete[i]) < c->from_ns ||
            table_time(t, a->invoke[i]) > c->to_ns)
            continue;
        buf_printf(why, "Ordeal's client reached its limit (%s)",
                   error + strlen(TALK_OVER_LIMIT));
        return true;
    }
    return false;
}

/* A worker that retries one job for ever takes no other. */
static bool
obstacles_find_response(const struct table *t, const struct charge *c,
                        struct buf *why)
{
    if (!(c->repeated || c->missing) || !responses_measure(t).rejected)
        return false;
    buf_puts(why, JOB_RESPONSES_REJECTED);
    return true;
}

void
obstacles_review(const struct checker_ops *ops, struct checker_run *run)
{
    CLEANUP(buf_release) struct buf why = {.max = REASON_TEXT_MAX};
    struct charge c;

    if (run->finding.verdict != VERDICT_INVALID)
        return;
    c = charge_of(ops, run);
    if (obstacles_find_note(run->table, &c, &why) ||
        obstacles_find_attempt(run->table, &c, &why) ||
        obstacles_find_response(run->table, &c, &why))
        host_withdraw(run, buf_text(&why));
}
