/* SPDX-License-Identifier: Apache-2.0 */
/* What is still owed, and how long it may take: for the driver's wait, and for
 * the checkers that rely on that wait. */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/jobs/rules.h"
#include "analyzer/job-backlog.h"
#include "analyzer/table/load.h"
#include "analyzer/table/service.h"

/* One tick may have been queued before the schedule stopped, so a second one is
 * awaited if that is cheap. */
#define BACKLOG_FAST_TICKS_NS (5 * NS_PER_S)
/* Workers poll for expired leases. */
#define BACKLOG_POLL_S 2.0

uint32_t
backlog_missing_ticks(const struct table *t, int64_t since_ns)
{
    const struct jobs *j = t->jobs;
    int64_t every_ns = j->promises.every_ns;
    uint32_t missing = every_ns <= 0                       ? 0
                       : every_ns <= BACKLOG_FAST_TICKS_NS ? 2
                                                           : 1;

    for (uint32_t i = 0; i < j->count && missing > 0; i++)
        missing -=
            j->items[i].is_tick &&
            table_time(t, j->calls[j->items[i].first_call].begin) >= since_ns;
    return missing;
}

bool
backlog_awaits_lease(const struct jobs *j)
{
    return j->promises.lease_ns <= JOB_BACKLOG_WAIT_MAX_NS;
}

/* One stalled job can block any other, so any cause calls for a whole lease. */
static double
backlog_patience_s(const struct causes *c, bool ticks)
{
    const struct jobs *j = c->table->jobs;

    return (isfinite(c->last_s) || backlog_awaits_lease(j) ? c->lease_s : 0) +
           (ticks ? (double)j->promises.every_ns / 1e9 : 0);
}

const struct remark *
backlog_deadline(struct checker_run *run, const struct causes *c,
                 uint32_t missing, bool ticks, bool untouched)
{
    const struct remark *note = table_last_note(run->table, JOB_BACKLOG_NOTE);
    const char **remedy = &run->opportunities->of[run->property].remedy;
    double patience_s = backlog_patience_s(c, ticks);

    if (note != NULL && ticks)
        patience_s +=
            fmax((double)(service_ticks_due_ns(run->table, note->time_ns) -
                          remark_began_ns(note)) /
                     1e9,
                 0);
    if (note == NULL) {
        *remedy = "let the run reach its final reads";
        checker_not_applicable(run, "the run did not wait for the workers");
    } else if (missing > 0 &&
               table_time(run->table, c->linked) > remark_began_ns(note)) {
        *remedy = "run again";
        checker_not_applicable(run,
                               "a node could not reach the downstream service");
    } else if (missing > 0 && fields_flag(&note->fields, "draining")) {
        *remedy = "lower the rate";
        checker_not_applicable(run, "the workers still had a backlog");
    } else if (missing > 0 && !untouched &&
               (double)fields_number(&note->fields, "waited_ns") / 1e9 <
                   patience_s) {
        *remedy = "configure and declare at most 2m";
        run->opportunities->of[run->property].blocked =
            !ticks && !backlog_awaits_lease(run->table->jobs);
        checker_not_applicable(
            run, "%s may take %.0f s, which is longer than the run waited",
            ticks ? "the next tick" : "a redelivery", patience_s);
    } else {
        return note;
    }
    return NULL;
}

/* Under at_most_once, a fault may excuse all that dead workers have left. */
static bool
backlog_needs_job(const struct causes *c, const struct debt *debts)
{
    const struct jobs *j = c->table->jobs;
    uint32_t ignored[DEBT_DENIED + 1] = {0};

    if (j->promises.promise != DOWNSTREAM_AT_MOST_ONCE || j->call_count == 0 ||
        !backlog_awaits_lease(j))
        return false;
    for (uint32_t i = j->count;
         i-- > 0 &&
         (j->items[i].is_tick || j->items[i].first_call == TABLE_NONE);)
        ignored[debts[i].kind]++;
    return ignored[DEBT_EXCUSED] > 0 && ignored[DEBT_OPEN] < LOST_STOPPED_JOBS;
}

static void
backlog_measure(const struct table *t, int64_t since_ns, struct job_backlog *b)
{
    const struct jobs *j = t->jobs;
    CLEANUP(causes_release) struct causes c;
    CLEANUP_FREE struct debt *debts = NULL;

    causes_init(&c, t);
    debts = debts_list(&c);
    for (uint32_t i = 0; i < j->count; i++)
        if (debts[i].kind == DEBT_OPEN && b->jobs++ < JOB_BACKLOG_NAMES_MAX)
            strings_append(&b->names, jobs_word(&j->names, i).s);
    b->calls = jobs_count_calls(j);
    if (j->promises.every_ns <= JOB_BACKLOG_WAIT_MAX_NS)
        b->ticks = backlog_missing_ticks(t, since_ns);
    b->needs_job = backlog_needs_job(&c, debts);
    b->applies = jobs_apply(t) || j->promises.every_ns > 0;
    b->futile = isfinite(c.last_s) && !backlog_awaits_lease(j);
    if (!b->futile)
        b->patience_ns = (int64_t)(1e9 * backlog_patience_s(&c, b->ticks > 0));
    else if (b->ticks > 0)
        b->patience_ns = j->promises.every_ns;
    if (!b->futile && isfinite(c.last_s) &&
        j->promises.promise != DOWNSTREAM_AT_LEAST_ONCE)
        b->watch_until_ns =
            (int64_t)(1e9 * (MIN(c.last_s, (double)since_ns / 1e9) + c.lease_s +
                             BACKLOG_POLL_S));
}

int
job_backlog_read(const char *history, int64_t since_ns, struct job_backlog *ret,
                 struct error *err)
{
    CLEANUP(load_release) struct load l = {0};

    if (load_open(&l, history, true, err) < 0)
        return -1;
    *ret = (struct job_backlog){0};
    load_events(&l, false);
    if (l.table->jobs != NULL)
        backlog_measure(l.table, since_ns, ret);
    return 0;
}

void
job_backlog_release(struct job_backlog *b)
{
    strings_release(&b->names);
}
