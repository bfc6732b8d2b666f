/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The verdict of a run, a gate, a hunt or a merge: a pure function of the
 * ledger, the plan and the known findings. The order of the records does not
 * matter. tests/unit/harness/suites/ledger/test-verdict.c holds it to these
 * laws:
 *
 * 1. A finding that is not known makes it a violation, whatever else the ledger
 *    has, and even if its trial was interrupted, retried or of another build.
 *    Only a row that expects a violation is excepted, and a canary's row is
 *    not for a crash that the canary cannot have caused.
 * 2. A known finding excuses itself and the evidence that it prevented.
 * 3. Only trials of the system's newest build count towards 'passed'.
 * 4. It is 'insufficient' if nothing was tested, or if faults were asked for
 *    and no trial with a verdict had a confirmed one.
 * 5. Suspects change nothing, unless the plan is strict.
 * 6. It is 'insufficient' if a promised property was never at risk, blocked or
 *    mostly excused (exposure.h), or a limit never tested (outages.h).
 * 7. It is 'insufficient' if a promise of its scope was not tested, whatever
 *    the host or the budget allowed (unproven.h).
 * 8. A release does not pass while an earlier finding is open.
 * 9. It is 'infra' while a doubt is not settled, whatever else has passed
 *    (doubts.h). The property in doubt has not held.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_VERDICT_H
#define ORDEAL_HARNESS_LEDGER_VERDICT_H

#include "harness/run/subject/scope.h"
#include "harness/suites/ledger/doubts.h"
#include "harness/suites/ledger/gaps.h"
#include "harness/suites/ledger/outages.h"

/* Times that a row runs again after 'infra', and after a missed canary. */
#define VERDICT_RETRIES 1
/* Times that a row goes on because it lacks evidence. */
#define VERDICT_EXTENSIONS 2
/* A row that is interrupted this often is given up. */
#define VERDICT_INTERRUPTIONS_MAX 16
/* After so many trials of a search in a row without a verdict, the host or the
 * system is broken. */
#define VERDICT_VOID_STREAK_MAX 20

struct verdict_row {
    int64_t number;
    const json_t *expectation; /* harness/scenario/expectation.h; or NULL */
    const char *scenario, *workload, *class, *provider; /* may be NULL */
    int64_t tries;    /* for a race in the system; 0: it expects none */
    unsigned moments; /* a bit for each enum bug_moment that it is there for */
    bool derived;     /* its faults must put its workload's promises at risk */
    bool canary;      /* Ordeal itself causes the expected violation */
    bool faults;      /* its scenario has some */
    bool aimed;       /* some must hit the primary */
    bool blocking;    /* false: only 'internal' and 'violation' count */
    bool shortened;   /* no evidence for a release */
    bool directed;    /* it aims at one moment within its class */
    bool skipped;     /* it may go without a trial, unless for a release */
    bool left_out;    /* it is skipped for want of time */
};

struct verdict_plan {
    const struct verdict_row *rows; /* by rising number */
    size_t row_count;
    bool release;
    enum run_status earlier; /* what the open findings allow it */
    bool faults;             /* its search was asked for some */
    bool unfinished;         /* its search or its repeats were interrupted */
    bool stalled;       /* the system did not fail over in its calibration */
    bool aimed;         /* its search aimed faults at the primary */
    bool all_workloads; /* of the system have their turn */
    bool partial;       /* a part or --repeat: promises may go untested */
    bool merged;        /* from parts, so no row can run again */
    bool whole;         /* its rows are meant to reach every role */
    bool brief;         /* a run whose length or faults the user has chosen */
    const struct gap_roles *roles;    /* or NULL */
    const struct scope *scope;        /* or NULL */
    const struct outage_norms *norms; /* of earlier nights, or NULL */
    bool strict; /* a suspect that is not known is a violation */
};

/* How a trial fared against its row's expectation. */
enum verdict_expected {
    EXPECTED_NOTHING, /* there is none, or the trial could not be run */
    EXPECTED_FOUND,
    EXPECTED_MISSED,      /* 'checker' had to find a violation */
    EXPECTED_FALSE_ALARM, /* 'checker' found one that nothing explains */
};

struct verdict_trial {
    enum run_status status;
    enum verdict_expected expected;
    const char *checker;
    const struct ledger_property *lacks; /* it was not at risk; or NULL */
};

struct verdict_result {
    /* The trial that the status is from. NULL: the row has no result. */
    const struct ledger_trial *trial;
    enum run_status status;
    bool open;               /* it needs a trial, or a retry */
    bool known;              /* it has findings, and all are known */
    bool detected;           /* that trial found what the row expects */
    bool other_build;        /* a trial of it does not count for that reason */
    unsigned finished_count; /* its trials that count, but for 'infra' */
    unsigned infra_count, missed_count, interrupted_count;
};

struct ledger_verdict {
    enum run_status status;
    enum run_status search;      /* of the trials that a hunt drew */
    struct verdict_result *rows; /* as those of the plan */
    bool *counts;                /* by trial: finished, on the newest build */
    size_t other_build_count;    /* finished trials that do not count */
    char *build_change; /* what differs in the newest of them, or NULL */
    struct doubts doubts;
    struct gaps gaps;
    struct exposure exposure;
    struct outages outages;
    bool tested, faults_asked, faults_tested;
    bool doubted; /* a doubt allows no pass */
};

void verdict_decide(const struct ledger *l, const struct verdict_plan *plan,
                    const struct known *known, struct ledger_verdict *ret);
void verdict_release(struct ledger_verdict *v);

/* Returns the trial's row, or NULL. */
const struct verdict_row *verdict_row_of(const struct verdict_plan *plan,
                                         const struct ledger_trial *t);

/* Returns whether a finding says something of the system: neither the host nor
 * the row (may be NULL) explains it. */
bool verdict_finding_counts(const struct verdict_row *row,
                            const struct ledger_trial *t,
                            const struct ledger_finding *f);

/* Returns whether it is a crash after a canary has damaged the data. */
bool verdict_finding_is_suspect(const struct verdict_row *row,
                                const struct ledger_trial *t,
                                const struct ledger_finding *f);

/* Returns what one trial that has ended comes to. 'row' may be NULL. */
struct verdict_trial verdict_of_trial(const struct ledger_trial *t,
                                      const struct verdict_row *row,
                                      const struct known *known);

/* Returns the text of an 'unknown' that no outage explains, or NULL. */
const char *verdict_lasting_unknown(const struct ledger_trial *t);

#endif
