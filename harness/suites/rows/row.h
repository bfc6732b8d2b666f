/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A row of a gate: one scenario to run, and a view of what its trials showed.
 * The ledger has the results; harness/suites/rows/results.h copies them here.
 *
 *   waiting -> running -> done, or waiting again for a retry or a new build
 *      `-> blocked, skipped
 *
 * A row owns all that it points to.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_ROW_H
#define ORDEAL_HARNESS_GATE_ROW_H

#include "base/collections.h"
#include "harness/suites/ledger/ledger.h"

#define ROW_AFTER_TIMERS "after-timers" /* a source of rows */

/* Zeroed: there is none yet. */
struct gate_outcome {
    bool ended;
    bool interrupted; /* only an attempt is; then it has no status */
    enum run_status status;
};

struct gate_evidence {
    LIST_OF(struct manifest_evidence);
};

struct gate_reasons {
    LIST_OF(struct manifest_reason);
};

extern const struct schema gate_evidence_schema, gate_reasons_schema;

/* One start of a row. */
struct gate_attempt {
    char *trial; /* its id in the ledger; NULL in a gate that had no ledger */
    char *seed;
    int64_t started_ns, seconds;
    int64_t pid, start_ticks;
    char *log, *bundle;          /* or NULL */
    struct gate_outcome outcome; /* as if no finding were known */
    char *text; /* why that is not simply the run's status, or NULL */
    int64_t faults_confirmed;
    struct texts checkers;   /* the verdict of each */
    struct counts sometimes; /* 1 for each assertion that was met, else 0 */
    /* Copies, which outlast the bundle. Each may be absent. */
    struct {
        struct gate_evidence *evidence;
        struct gate_reasons *reasons;
        struct optional_int ambiguous, resolved;
        json_t *findings, *diagnosis, *failure;
    } manifest;
};

enum row_state { ROW_WAITING, ROW_RUNNING, ROW_DONE, ROW_BLOCKED, ROW_SKIPPED };

/* A skipped row fails only the gate of a release. */
enum row_skip { SKIP_NONE, SKIP_LEFT_OUT, SKIP_NOT_AVAILABLE };
extern const char *const row_skip_names[];

struct gate_row {
    /* The plan; struct matrix_row describes the fields of the same names. */
    int64_t number; /* from 1 */
    char *scenario, *system, *workload, *provider;
    char *bug, *class, *canary, *subject, *source; /* or NULL */
    json_t *definition, *must, *may;               /* or NULL */
    int64_t window_ns, min_window_ns, tries;
    /* On machines (budget.h): the calibrated set-up, and the wait for boots
     * with the shortest window and for each second more. */
    int64_t setup_ns, boots_ns, boots_per_s_ns;
    int64_t group; /* the first row that may share its run (sharing.h), or 0 */
    int64_t throughput; /* of its provider, which such a run divides */
    bool faults, blocking, shortened;
    bool waits;        /* mostly, so it runs beside the others */
    bool doubled;      /* its window, for want of evidence */
    bool no_retry;     /* the budget has no time for one */
    bool calibration;  /* in no plan: it shows a calibration's finding */
    char *fingerprint; /* of its own system (ledger/builds.h), or NULL */

    /* The view. */
    enum row_state state;
    enum row_skip skipped;
    char *blocked;    /* why it is blocked or skipped, or NULL */
    bool other_build; /* it is blocked because the system has changed */
    struct gate_outcome outcome;
    bool known;    /* it has findings, and all are known */
    bool detected; /* it found the violation that it expects */
    LIST_OF(struct gate_attempt) attempts;
    int64_t decisive_attempt; /* the outcome's, from 1; 0: none */
};

static inline struct gate_outcome
gate_outcome_of(enum run_status status)
{
    return (struct gate_outcome){.ended = true, .status = status};
}

static inline bool
gate_outcome_is(struct gate_outcome o, enum run_status status)
{
    return o.ended && !o.interrupted && o.status == status;
}

/* Returns the status, "interrupted", or "". */
const char *gate_outcome_name(struct gate_outcome o);

/* A row that waits for a retry keeps the result that it has instead. */
void gate_row_skip(struct gate_row *row, enum row_skip kind, const char *why);

/* Returns the attempt that a finished row's status is from, else the last one,
 * else an empty one. */
const struct gate_attempt *gate_row_attempt(const struct gate_row *row);
struct gate_attempt *gate_row_add_attempt(struct gate_row *row,
                                          const struct ledger_trial *t);
/* Returns the attempt for the trial, or NULL. */
struct gate_attempt *gate_row_attempt_of(const struct gate_row *row,
                                         const struct ledger_trial *t);

/* Returns whether it only adds to another row of its workload and class, which
 * may stand for it under a budget. */
static inline bool
gate_row_only_adds(const struct gate_row *row)
{
    return row->source != NULL &&
           (!row->waits || string_is(row->source, ROW_AFTER_TIMERS));
}

/* Returns whether none of its attempts has had a result. */
bool gate_row_is_untried(const struct gate_row *row);

/* Returns whether the row has passed only because its findings are known. */
bool gate_row_is_known(const struct gate_row *row);
/* Returns its status, "known", "BLOCKED", "outdated", why it is skipped, or
 * "missing". */
const char *gate_row_word(const struct gate_row *row);
/* Returns why the row has not simply passed, or "". */
const char *gate_row_reason(const struct gate_row *row);

/* ---- row-load.c: what bundles and scenarios say ---- */

/* A failure that a scenario provokes. 'name' is NULL if it provokes none. */
struct gate_failure {
    const char *name, *expected, *observed, *reason;
};

/* Copies what the reports need, so that no bundle is read twice. */
void gate_attempt_load(struct gate_attempt *a, const struct ledger_trial *t);
/* Returns -1 if the run has no such item of evidence. */
int64_t gate_attempt_evidence(const struct gate_attempt *a, const char *name);
/* Returns the run's own explanation of this outcome, or "". */
const char *gate_attempt_reason(const struct gate_attempt *a,
                                struct gate_outcome o);
struct gate_failure gate_attempt_failure(const struct gate_attempt *a);
/* Returns whether no write was acknowledged during the run's first fault. */
bool gate_attempt_fault_was_idle(const struct gate_attempt *a);

/* Returns its subject, also in a gate of an older release if it can; or NULL.
 */
const char *gate_row_subject(const struct gate_row *row, struct arena *a);
bool gate_row_must_hit_primary(const struct gate_row *row);
/* Returns whether it asks for evidence as derived rows with faults do. */
bool gate_row_is_derived(const struct gate_row *row);
/* Returns a bit for each enum bug_moment that a derived row is there for. */
unsigned gate_row_moments(const struct gate_row *row);
/* Adds the kinds of fault that a derived row injects in turn. */
void gate_row_list_faults(const struct gate_row *row, struct strings *kinds);

#endif
