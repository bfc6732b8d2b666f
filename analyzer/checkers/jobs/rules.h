/* SPDX-License-Identifier: Apache-2.0 */
/* What the checkers of jobs share. */
#ifndef ORDEAL_ANALYZER_CHECKERS_JOBS_RULES_H
#define ORDEAL_ANALYZER_CHECKERS_JOBS_RULES_H

#include "analyzer/checkers/checker.h"
#include "analyzer/checkers/jobs/causes.h"

/* ---- witness.c ---- */

/* For checker_ops.applies: the history has calls or submissions. */
bool jobs_apply(const struct table *t);

/* "n4 at 3.217 s" */
struct job_name describe_call(const struct table *t, const struct job_call *c);

/* Adds the job's submission to the witness. */
void witness_job(struct checker_run *run, uint32_t job);
void witness_call(struct checker_run *run, const struct job_call *c);

/* Makes the anomaly of the first witness that of the checker. */
void jobs_name_finding(struct checker_run *run);

/* Says that the property cannot be violated near a fault. */
void jobs_exempt_faults(struct checker_run *run);

/* ---- accounts.c ---- */

/* A later fate overrides an earlier one. */
enum fate { FATE_NONE, FATE_MET, FATE_EXCUSED, FATE_BROKEN };

struct accounts {
    struct checker_run *run;
    enum fate *fates; /* by job */
    struct counts by_cause;
    json_t *excuses;
};

void accounts_init(struct accounts *a, struct checker_run *run);
void accounts_release(struct accounts *a);

/* 'job' may be TABLE_NONE. */
void accounts_set(struct accounts *a, uint32_t job, enum fate fate);
void accounts_excuse(struct accounts *a, uint32_t job, struct cause cause);

/* Postpones the verdict until the cause, and all faults, excuse no more. */
static inline void
jobs_postpone(struct checker_run *run, const struct causes *c,
              struct cause cause)
{
    checker_postpone(run, 1e9 * causes_expiry_s(c, cause));
}

/* Adds the obligations to the checker's property. Its note names the excused
 * 'subject', such as "repeats". */
void accounts_report(const struct accounts *a, const char *subject);

/* ---- duplicate-effect.c ---- */

/* Checks and counts the effects of either ticks or jobs. */
void repeats_check(struct checker_run *run, const struct causes *causes,
                   bool ticks);

/* Marks each submission whose last retry would be reported if it ran its job
 * again. */
void repeats_observe_retries(const struct table *t, bool *observed);

/* ---- stalls.c ---- */

/* The first is a rule of availability, and the others are rules of schedule. */
void stalls_check_backlog(struct checker_run *run);
void stalls_check_overtaken(struct checker_run *run,
                            const struct causes *causes, enum anomaly stopped);
void stalls_check_schedule(struct checker_run *run, enum anomaly stopped);
/* The part of outages_excuse() for the backlog and the schedule. */
void stalls_excuse(struct checker_run *run);

/* ---- paths.c ---- */

/* Checks the jobs that took effect at more paths than they have steps. */
void paths_check(struct checker_run *run, const struct causes *causes);

/* ---- debts.c ---- */

/* Whether an accepted job still lacks an effect. */
enum debt_kind {
    DEBT_NONE,
    DEBT_EXCUSED, /* the system gave up on it, and may */
    DEBT_OPEN,
    DEBT_DENIED, /* the system says that it is done */
};

struct debt {
    enum debt_kind kind;
    struct cause cause; /* that excuses it, or will if it is a dead letter */
    bool untried; /* it is a dead letter, though none of its calls failed */
};

/* Adds the waits to the causes, and returns the debt of each job. The caller
 * frees. */
struct debt *debts_list(struct causes *c);

/* ---- backlog.c ---- */

/* So many jobs in a row are not lost one by one. */
#define LOST_STOPPED_JOBS 5

/* Returns how many more ticks must follow this time to show a live schedule. */
uint32_t backlog_missing_ticks(const struct table *t, int64_t since_ns);

/* Returns whether a run waits for the system's redeliveries. */
bool backlog_awaits_lease(const struct jobs *j);

/* Returns the note that ends the driver's wait, if whatever is 'missing' by
 * then will never come. Otherwise the checker is not applicable.
 * Something that is 'untouched' by all causes awaits no redelivery. */
const struct remark *backlog_deadline(struct checker_run *run,
                                      const struct causes *c, uint32_t missing,
                                      bool ticks, bool untouched);

#endif
