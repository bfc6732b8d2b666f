/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a shrink knows. It is saved atomically after each run, so a killed
 * shrink can be resumed. The search is not saved: it follows from the answers.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_SHRINK_STATE_H
#define ORDEAL_HARNESS_SHRINK_STATE_H

#include "harness/suites/ledger/ledger.h"
#include "harness/suites/shrink/happened.h"
#include "harness/suites/shrink/search.h"
#include "harness/suites/shrink/settings.h"
#include "harness/suites/shrink/shrink.h"

#define SHRINK_FILE "shrink.json"
#define SHRINK_FORMAT 7
#define SHRINK_SCENARIO "shrunk.yaml"
/* In a shorter plan the timing is likelier to matter than to waste time. */
#define SHRINK_TIGHT_NS (20 * NS_PER_S)

enum shrink_progress { SHRINK_RUNNING, SHRINK_INTERRUPTED, SHRINK_FINISHED };

struct shrink_size {
    int64_t window_ns;
    unsigned faults, nodes, clients;
};

enum shrink_answer_kind {
    SHRINK_PASSED,
    SHRINK_FAILED,
    SHRINK_REFUSED, /* the case cannot be run */
    SHRINK_HURRY,   /* time is left only to confirm the result */
};

struct shrink_answer {
    enum shrink_answer_kind kind;
    size_t number;     /* of the case */
    const char *trial; /* its id in the ledger, or NULL */
    unsigned repeats;  /* with SHRINK_HURRY */
};

struct shrink_state {
    /* The failure. These fields never change, and 'origin' owns their data. */
    json_t *origin;
    int64_t format;
    const char *bundle, *scenario_id;
    const char *anomaly, *bug; /* may be NULL */
    const char *signature;     /* NULL: any finding of the checkers counts */
    json_t *checkers;          /* a list of names */
    json_t *signatures; /* of the findings that count; NULL before format 4 */
    json_t *strengths;  /* from strengths_find(); likewise */
    json_t *early_acks; /* from strengths_early_acks(), or NULL */
    json_t *scenario, *run_options;
    bool local; /* it runs on local nodes */
    struct shrink_size before;
    struct happened happened;        /* in format 1, the run's whole plan */
    struct shrink_settings settings; /* none before format 5 */

    enum shrink_progress progress;
    int64_t spent_ns, budget_ns; /* older releases saved no budget */
    struct shrink_answer *answers;
    size_t answer_count, answer_cap;
    const char *failed_bundle; /* the last one, or NULL */
    size_t failed_case;        /* or SEARCH_CASE_NONE */
    json_t *running;           /* from pool_processes() */
};

/* Returns a bundle's scenario with the options of its run, or NULL. */
json_t *shrink_bundle_scenario(const char *bundle,
                               const struct manifest *manifest,
                               struct error *err);

/* Gives a scenario the rate, liveness and disk model of that run. */
void shrink_fold_load(json_t *scenario, const struct manifest *manifest);

/* Returns whether its file operations can be held and recorded. */
bool shrink_sees_files(const json_t *scenario);

void shrink_state_release(struct shrink_state *s);

/* Returns the search as the answers leave it. */
struct search *shrink_state_search(const struct shrink_state *s,
                                   struct error *err);

/* Adds the answer to both. Its text must outlive the last save. */
void shrink_state_answer(struct shrink_state *s, struct search *search,
                         struct shrink_answer answer);

/* Returns whether the trial shows the failure that is being shrunk. Other
 * clients and longer faults may reach other bugs, so with them it must show an
 * original signature. */
bool shrink_state_recurs(const struct shrink_state *s,
                         const struct search *search,
                         const struct ledger_trial *t);

/* Makes the plan of a case. CONFIG: it has none, as with too few nodes. */
int shrink_state_plan(const struct shrink_state *s, const struct search_case *c,
                      struct plan *ret, struct error *err);

/* Returns the scenario of a case with that plan. */
json_t *shrink_state_scenario(const struct shrink_state *s,
                              const struct plan *plan,
                              const struct search_case *c);

/* Returns the first signature of a run with only other violations, or NULL. */
const char *shrink_state_other_finding(const struct shrink_state *s,
                                       const struct search *search,
                                       const struct ledger_trial *t);

struct shrink_size shrink_size_of(const struct plan *plan, unsigned clients);

/* ---- from-bundle.c and state-file.c. Errors are CONFIG, and leave '*s' to be
 * released. ---- */

/* Begins with the violation in the options' bundle. */
int shrink_state_from_bundle(struct shrink_state *s,
                             const struct shrink_options *o, int64_t wall_ns,
                             struct error *err);
int shrink_state_from_json(struct shrink_state *s, json_t *json,
                           struct error *err);
int shrink_state_load(struct shrink_state *s, const char *dir,
                      struct error *err);
int shrink_state_save(const struct shrink_state *s, const char *dir,
                      struct error *err);

/* Both return new references. */
json_t *shrink_load_json(const char *dir, const char *name, struct error *err);
json_t *shrink_size_to_json(struct shrink_size size);

#endif
