/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the files of a hunt share with each other and with the merge.
 *
 *   scheduler.c gets a draft -> the pool runs it -> results.c counts it
 *        ^                                              |            |
 *        +------------- the sources learn <-------------+       findings.c
 *                                                                    |
 *                                                                shrinks.c
 */
#ifndef ORDEAL_HARNESS_HUNT_HUNT_INTERNAL_H
#define ORDEAL_HARNESS_HUNT_HUNT_INTERNAL_H

#include "artifacts/hunt/report.h"
#include "harness/suites/campaign/live.h"
#include "harness/suites/campaign/roles.h"
#include "harness/suites/hunt/focus/focus.h"
#include "harness/suites/hunt/pairs.h"
#include "harness/suites/hunt/sources/scheduler.h"
#include "harness/suites/hunt/state.h"
#include "harness/suites/ledger/groups.h"
#include "harness/suites/tracking/tracker.h"

struct hunt {
    const struct hunt_options *options;
    struct pool pool; /* its directory is absolute */
    struct hunt_state state;
    struct catalogue catalogue;
    struct known known;
    struct tracker tracker;
    struct subject subject;
    struct swarm swarm;
    struct rng rng;

    struct scheduler scheduler;
    /* The state that sources share with other files. */
    struct drafts retries; /* of an earlier hunt's findings */
    unsigned searches;     /* turns of the search */
    struct {
        bool ended_a_round;     /* in this process */
        struct strings divided; /* the episodes that parts divide */
    } walk;
    struct {
        struct state_sweep memory; /* only its features and symptoms */
        bool all_begun;            /* the episodes of this round */
        unsigned skip_streak;
    } sweeps;
    struct focus focus;

    bool records_disks;
    int64_t overtime_end_ns; /* of saves after the budget; 0: none has begun */
    struct lane *saving;     /* saves the state of a finding; or NULL */
    struct lane *sizing;     /* tries a cluster size; or NULL */
    int64_t shrinking;       /* the number of that finding, or 0 */
    unsigned void_streak;    /* trials in a row without a verdict */
    bool resumed;
    bool spent; /* no trial would end in time, or it has enough findings */

    struct gate_live live;
    json_t *saved;       /* hunt.json, which reports are made from */
    int64_t reported_ns; /* the last time that all files were written */
};

/* A trial that has ended. */
struct hunt_trial {
    const struct ledger_trial *record;
    enum run_status status; /* a known finding is no violation */
    struct trial_bundle bundle;
    struct draft *draft; /* NULL unless it has just finished in this process */
};

/* Returns whether it has a draft, and a verdict on what that draft chose. */
static inline bool
hunt_trial_has_tested(const struct hunt_trial *t)
{
    return t->draft != NULL &&
           (t->status == STATUS_PASSED || ledger_trial_violates(t->record));
}

/* Returns the draft that the lane runs and owns, or NULL. */
static inline struct draft *
hunt_draft_of(const struct lane *lane)
{
    return lane->trial == NULL ? NULL : lane->ctx;
}

/* ---- open.c ---- */

int hunt_open(struct hunt *h, struct error *err); /* new or resumed */
void hunt_close(struct hunt *h);

/* ---- tracking/hunt-findings.c ---- */

/* Updates the record of findings, and the state's view of it. */
void hunt_track(struct hunt *h, enum tracker_step step);
void hunt_retest(struct hunt *h);

/* ---- save.c; a failure stops the pool ---- */

void hunt_save(struct hunt *h);     /* hunt.json */
void hunt_save_all(struct hunt *h); /* also the catalogue and the reports */
/* Writes a file of the hunt's directory atomically. */
void hunt_write(struct hunt *h, const char *name, const char *text);
void hunt_progress_line(struct hunt *h, struct buf *out);

/* ---- sources/search.c ---- */

/* Returns whether some of its first turns are still to come. */
bool hunt_has_first_searches(const struct hunt *h);

/* ---- sources/pair-trials.c ---- */

/* Returns a trial for the most needed pair, or NULL. */
struct draft *hunt_next_pair(struct hunt *h, int64_t left_ms);

/* ---- sources/walk-rounds.c ---- */

bool hunt_walks(const struct hunt *h); /* as far as its options say */
/* Makes the draft the next focused leg, unless none is left for its size. In an
 * episode that maintains files, each crash gets its aftermath. The other
 * episodes run only on a size that the walk does not usually have. */
bool hunt_walk_plan_focused(struct hunt *h, struct draft *draft,
                            int64_t left_ms);

#define HUNT_EPISODE_MIN_MS 6000 /* of its window */
struct walk_spec hunt_walk_spec(const struct hunt *h,
                                const struct draft *draft);
/* Gives the draft the knob values, the window and the faults of an episode. */
void hunt_plan_episode(struct hunt *h, struct draft *draft,
                       const struct walk_spec *spec,
                       const struct episode *episode, bool small_knobs,
                       int64_t left_ms);

/* ---- sources/state-sweeps.c ---- */

bool hunt_sweeps_states(const struct hunt *h);
/* Returns whether the first round's episodes may still have novel states. */
bool hunt_sweeps_come_first(const struct hunt *h);
/* Fails the hunt if a sweep found a violation, but left no bundle. */
void hunt_check_sweep(struct hunt *h, const struct lane *l);
void hunt_skip_recording(struct hunt *h, const char *problem);

/* ---- recordings.c ---- */

/* Returns whether the draft's recording may get crash states of this kind. */
bool hunt_may_crash(const struct hunt *h, const struct draft *draft,
                    const char *kind);
/* Keeps a copy of the trial's bundle, if a state sweep can use it. */
void hunt_add_recording(struct hunt *h, const struct hunt_trial *t);
/* Deletes the recordings that are done or beyond the bounds, or all. */
void hunt_prune_recordings(struct hunt *h, bool all);
char *hunt_recording_dir(const struct hunt *h, const struct hunt_recording *r);

/* ---- saved-states.c ---- */

bool hunt_needs_recording(const struct hunt *h, const char *place);
/* Starts to save the state of a finding, and returns whether it did. */
bool hunt_start_saving(struct hunt *h);
/* Interrupts a save that has used up the overtime. */
void hunt_watch_saving(struct hunt *h);
void hunt_end_saving(struct hunt *h);

/* ---- sizes.c ---- */

/* Tries the next cluster size if that is due, and returns whether it does. */
bool hunt_start_size(struct hunt *h);
/* Returns whether it is still unknown if a single node starts. */
bool hunt_awaits_single_node(const struct hunt *h);
void hunt_watch_size(struct hunt *h);
void hunt_end_size(struct hunt *h);

/* ---- import.c ---- */

/* Makes the ledger of a hunt that has none from its hunt.json. */
void hunt_import(struct hunt *h);

/* ---- results.c ---- */

/* Counts the trials that have ended since the last call, then moves or removes
 * their bundles. 'lane' is the one that has just ended, or NULL. */
void hunt_count_trials(struct hunt *h, const struct lane *lane);
/* The same, with the bundles that a killed hunt has left. */
void hunt_count_leftovers(struct hunt *h);
/* Adds to the problem with this status and cause. Returns it if it is new. */
struct hunt_problem *hunt_add_problem(struct hunt_state *s,
                                      const struct hunt_problem *problem);

/* ---- places.c ---- */

/* Returns the place that the state has for the bundle, or NULL. */
const char *hunt_place_of(const struct hunt *h, const char *bundle);
/* Sets '*place' to that one, or else to a new one in the folder. */
void hunt_assign_place(const struct hunt *h, const char *bundle,
                       const char *folder, char **place);
/* Gives the bundle a place if it shows a new variant of a finding. */
void hunt_keep_variant(struct hunt *h, const struct ledger_trial *t);
void hunt_keep_suspects(struct hunt *h, const struct ledger_trial *t);
/* Moves the bundle to its place, or removes it if it has none. */
void hunt_move_to_place(struct hunt *h, const char *bundle);
char *hunt_finding_folder(const struct hunt_finding *f); /* to free */

/* ---- findings.c ---- */

/* Gives each group of the ledger one finding, with a bundle if there is one.
 * 'fresh' is the trial that is being counted, or NULL. */
void hunt_regroup(struct hunt *h, const struct hunt_trial *fresh);
/* Only removes the findings that are the same bug as a better one. */
void hunt_drop_duplicates(struct hunt *h);
/* Returns whether 'a' has better evidence than 'b' for the same bug. */
bool hunt_finding_is_better(const struct hunt_finding *a,
                            const struct hunt_finding *b);
unsigned hunt_count_findings(const struct hunt *h, bool known);

/* ---- differences.c ---- */

/* Counts the events before the anomaly in a trial of the finding. */
void hunt_note_precursors(struct hunt_finding *f, const struct hunt_trial *t);
void hunt_find_differences(struct hunt_finding *f, const struct catalogue *c);

/* ---- scenario-file.c ---- */

/* Saves the scenario of the bundle as the finding's. */
void hunt_save_scenario(struct hunt *h, struct hunt_finding *f,
                        const struct trial_bundle *b);
/* Loads the report (may be NULL) of 'ordeal shrink' into the finding, and saves
 * the shrunk scenario as its own. */
void hunt_load_shrink(struct hunt *h, struct hunt_finding *f,
                      const json_t *report);
/* Names finding-N/scenario.yaml as its scenario. 'more' adds to its command. */
void hunt_name_scenario(const struct hunt *h, struct hunt_finding *f,
                        const char *more);

/* ---- shrinks.c ---- */

/* Starts a shrink if a finding needs one, and returns whether it did. */
bool hunt_start_shrink(struct hunt *h);
void hunt_end_shrink(struct hunt *h, const struct lane *lane);

/* ---- conclusion.c ---- */

/* Sets the scope: the system's promises, narrowed by the options. */
void hunt_set_scope(struct hunt *h);

/* Sets the status of a hunt that has searched, and what it has not covered. */
void hunt_judge(struct hunt *h);
void hunt_note_verdict(struct hunt *h, struct ledger_verdict *v);
/* Saves and prints the result. A failure of the pool is an error, unless there
 * is a violation to report. */
int hunt_conclude(struct hunt *h, struct error *err);

#endif
