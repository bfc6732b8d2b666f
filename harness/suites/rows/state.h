/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of a gate: its plan, and a view of its ledger. It is saved whole
 * and atomically as gate.json (docs/schemas/gate.json). No verdict is read from
 * the view.
 *
 * A state owns all that it points to, except for the notes of a merge.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_STATE_H
#define ORDEAL_HARNESS_GATE_STATE_H

#include <inttypes.h>

#include "artifacts/tracked/tracked.h"
#include "harness/run/subject/scope.h"
#include "harness/suites/campaign/calibration.h"
#include "harness/suites/campaign/part.h"
#include "harness/suites/ledger/gaps.h"
#include "harness/suites/ledger/outages.h"
#include "harness/suites/rows/matrix.h"
#include "harness/suites/rows/row.h"

#define GATE_FILE "gate.json"
#define GATE_SCHEMA_VERSION 1
/* The files of an attempt: the row's number, and the attempt's from 1. */
#define GATE_STEM_FORMAT "row-%03" PRId64 "-%zu"

/* NULL and 0 keep what the scenarios say. */
struct gate_target {
    char *system, *provider;
    int64_t nodes;
    json_t *knobs;
};

/* What a gate needs to derive its rows again once it is calibrated. */
struct gate_pending {
    char *suite, *only;
    struct gate_target target;
    int64_t window_ns, repeat;
};

struct gate_scope {
    bool release; /* its rows are evidence for a release */
    bool whole;   /* it has all rows of a derived suite */
    bool cells;   /* it cannot pass while a cell that has rows is untested */
};

/* What a part tells the merge about the whole gate. */
struct gate_share {
    int64_t rows;
    struct counts expecting; /* the numbers of rows that expect a violation */
    struct gate_scope gate;
    struct texts systems; /* a fingerprint for each subject of its rows */
};

struct gate_commit {
    char *id, *subject; /* or NULL */
    bool dirty;         /* tracked files differ from it */
};

struct gate_plan {
    char *suite, *description, *seed;
    char *only;    /* the pattern of --only, or NULL */
    char *nemesis; /* the option that it was made from, or NULL */
    struct gate_target target;
    struct gate_scope scope;
    int64_t budget_ns; /* 0: none */
    bool strict;
    bool hunts;                     /* with what the rows leave of the budget */
    char *known_file;               /* or NULL */
    struct gate_pending *pending;   /* NULL once it is calibrated */
    struct calibration calibration; /* zeroed unless the suite is derived */
    struct gap_roles roles;
    struct scope promises;   /* of a derived suite, or that of a release */
    struct texts not_tested; /* what the suite has no row for, and why */
    json_t *untested;        /* that key of the target's system, or NULL */
    char *fingerprint; /* of the target's system (ledger/builds.h), or NULL */
    char *cwd;         /* where it began, or NULL */
    struct texts sources; /* a digest for each suite or scenario file */
    char *coverage; /* a digest of what its rows were derived for, or NULL */
    struct gate_commit commit;
    struct part part;
    struct gate_share share;
};

struct gate_hunt {
    char *directory, *text; /* or NULL */
    bool done, in_ledger;
    struct gate_outcome outcome;
    json_t *suspect_bundles; /* as in hunt.json */
};

struct row_numbers {
    LIST_OF(int64_t);
};

enum finding_state {
    FINDING_NEW,
    FINDING_EXPIRED,
    FINDING_KNOWN,
    FINDING_NOT_SEEN
};

struct gate_finding {
    char *signature;
    enum finding_state state; /* the worst in any trial */
    int64_t runs;
    struct row_numbers rows;
    char *link, *expires, *covered_by, *setting; /* or NULL */
    struct strings needs; /* the faults after which it would be known */
};

/* CELL_PARTIAL: its rows have passed, but 'why' names what they lacked. */
enum cell_state { CELL_UNTESTED, CELL_VIOLATED, CELL_PARTIAL, CELL_PROVEN };
enum canary_state {
    CANARY_NOT_RUN,
    CANARY_DETECTED,
    CANARY_MISSED,
    CANARY_NONE
};

struct promise_cell {
    const char *name; /* of a class of faults */
    enum cell_state state;
    bool known; /* only known findings violate it */
    struct row_numbers rows;
    char *why;        /* it is untested, or "" */
    char *untestable; /* why no row can test it, or NULL */
};

struct gate_promise {
    char *workload, *promise;
    char *omits; /* a note on the functions that it goes without, or NULL */
    enum canary_state canary;
    DICT_OF(struct promise_cell) cells;
};

enum claim_state {
    CLAIM_PROVEN,
    CLAIM_PARTIAL,
    CLAIM_NOT_PROVEN,
    CLAIM_BLOCKED
};

struct claim_proof {
    char *level;
    bool proven;
    char *text; /* what proves it, or the first thing that is missing */
};

struct gate_claim {
    char *id, *claim, *residual, *owner, *closes;
    enum claim_state state;
    LIST_OF(struct claim_proof) levels;
    char *missing;
};

/* Each is ended by NULL. */
extern const char *const finding_state_names[], *const cell_state_names[];
extern const char *const canary_state_names[], *const claim_state_names[];

enum gate_progress { GATE_RUNNING, GATE_INTERRUPTED, GATE_FINISHED };

struct gate_state {
    int64_t schema;
    char *ordeal; /* the release that began it */
    struct gate_plan plan;
    LIST_OF(struct gate_row) rows; /* by rising number */
    enum gate_progress progress;
    char *started_at, *ended_at; /* UTC; the second may be NULL */
    int64_t spent_ns;
    int64_t regressions_left_out; /* of a release */
    struct gate_hunt *hunt;       /* NULL until it begins */
    json_t *stored_part;          /* a loaded part borrows from it */
    struct part_summary merged;
    bool seeds_differ; /* between merged parts */

    /* The view. */
    struct gate_outcome outcome;
    LIST_OF(struct gate_finding) findings;
    struct tracked
        tracked; /* of all nights; the tracker renews it before each verdict */
    LIST_OF(struct gate_promise) promises;
    LIST_OF(struct gate_claim) claims;
    json_t *suspects; /* for artifacts/suspects.h */
    struct gaps gaps;
    struct exposure properties;
    struct outage_table outages;
    struct result_longest longest;
    /* These two are not saved: they come from the record, and go to it. */
    struct outage_norms outage_norms;
    struct counts outage_medians;
    struct strings never_ran, unused_faults;
    bool no_fault_tested;
    int64_t other_build_trials;
    char *build_change; /* what sets them apart, or NULL */
    char *error;        /* what stopped its last start, or NULL */
    char *stale; /* why its results may not hold for the checkout, or NULL */
};

struct gate_state *gate_state_new(const struct matrix *m, uint64_t seed,
                                  int64_t started_wall_ns);

struct gate_target gate_target_copy(const struct target *t);
struct target gate_target_borrow(const struct gate_target *t, const char *uri);

/* Returns the target with the provider that the row runs on. */
struct target gate_row_target(const struct gate_state *state,
                              const struct gate_row *row, const char *uri);

/* Keeps the rows whose scenario fits the pattern of fnmatch(3), and counts
 * them. What is left is no release's suite. */
size_t gate_state_only(struct gate_state *state, const char *pattern);

/* Each returns NULL if there is none: the first row that waits; a row by
 * number. */
struct gate_row *gate_state_next(const struct gate_state *state);
struct gate_row *gate_state_row(const struct gate_state *state, int64_t number);
int64_t gate_state_count(const struct gate_state *state, enum row_state which);

/* Returns the seed for people: "per part" for a merge of several. */
const char *gate_state_seed(const struct gate_state *state);
/* Returns the seed of the row's next attempt, which the gate's seed fixes. */
uint64_t gate_row_seed(const struct gate_state *state,
                       const struct gate_row *row);

/* Returns the row's scenario as it is written, or NULL. New reference. */
json_t *gate_row_scenario(const struct gate_row *row);

/* Returns whether its only row has a failure_rate. It then retests the findings
 * of that scenario, and they decide its status. */
bool gate_tests_fix(const struct gate_state *state);

/* Adds the number unless the list has it. */
void row_numbers_add(struct row_numbers *numbers, int64_t number);
void row_numbers_release(struct row_numbers *numbers);

/* ---- state-file.c ---- */

struct gate_state *gate_state_load(const char *dir, struct error *err);
int gate_state_save(const char *dir, const struct gate_state *state,
                    struct error *err);
/* New references. */
json_t *gate_state_to_json(const struct gate_state *state);
json_t *gate_attempt_to_json(const struct gate_attempt *attempt);
/* Returns the hunt's hunt.json, or NULL. New reference. */
json_t *gate_hunt_load(const struct gate_hunt *hunt);

void gate_state_free_p(struct gate_state **state);
void gate_row_free(struct gate_row *row);
void gate_state_clear_hunt(struct gate_state *state);
void gate_state_clear_pending(struct gate_state *state);
void gate_state_clear_findings(struct gate_state *state);
void gate_state_clear_claims(struct gate_state *state);

/* Returns whether no row needs machines. */
bool gate_state_is_local(const struct gate_state *state);
/* Returns whether this host carries all nodes, so that its load limits them. */
bool gate_state_is_on_this_host(const struct gate_state *state);

/* ---- import.c ---- */

/* Adds a record for each attempt that the ledger lacks, and for a finished hunt
 * that had no ledger. */
void gate_import(const char *dir, struct gate_state *state, struct pool *pool);

#endif
