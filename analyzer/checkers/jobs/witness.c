/* SPDX-License-Identifier: Apache-2.0 */
/* How the checkers of jobs report what they found. */
#include "config.h"

#include "analyzer/checkers/jobs/rules.h"
#include "analyzer/checkers/report.h"

bool
jobs_apply(const struct table *t)
{
    return t->jobs != NULL &&
           (t->jobs->call_count > 0 || t->jobs->has_submissions);
}

struct job_name
describe_call(const struct table *t, const struct job_call *c)
{
    struct job_name ret;

    snprintf(ret.s, sizeof(ret.s), "%.32s at %.3f s",
             c->node == 0 ? "a node" : t->names[c->node],
             causes_time(t, c->begin));
    return ret;
}

void
witness_job(struct checker_run *run, uint32_t job)
{
    const struct table *t = run->table;
    uint32_t op = job == TABLE_NONE ? job : t->jobs->items[job].operation;

    if (op == TABLE_NONE)
        return;
    witness_event(run, t->operations.invoke[op]);
    witness_event(run, t->operations.end[op]);
}

void
witness_call(struct checker_run *run, const struct job_call *c)
{
    witness_event(run, c->begin);
    witness_job(run, c->job);
}

void
jobs_name_finding(struct checker_run *run)
{
    struct finding *f = &run->finding;

    if (f->verdict == VERDICT_INVALID)
        f->anomaly = f->rules[f->first_rule].anomaly;
}

void
jobs_exempt_faults(struct checker_run *run)
{
    run->finding.entry.untested = xcalloc(1, sizeof(struct strings));
    strings_append(run->finding.entry.untested, REPORT_ALL_FAULTS);
}
