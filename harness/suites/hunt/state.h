/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of a hunt, which hunt.json holds (docs/schemas/hunt.json): its
 * options, sums of its ledger, and the evidence for each finding. The verdict
 * and the groups of findings come from the ledger, not from here.
 *
 * A place is a path below the hunt's directory. Texts are NULL where they are
 * not known.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_HUNT_STATE_H
#define ORDEAL_HARNESS_HUNT_STATE_H

#include "artifacts/tracked/tracked.h"
#include "harness/run/subject/scope.h"
#include "harness/suites/crash-states/state-sweep.h"
#include "harness/suites/hunt/catalogue.h"
#include "harness/suites/hunt/hunt.h"
#include "harness/suites/ledger/gaps.h"

#define HUNT_FORMAT 1

/* These bound the disk use of a system that fails in ever new ways. */
#define HUNT_FINDINGS_MAX 100 /* new ones, and as many known ones */
#define HUNT_VARIANTS_MAX 32
#define HUNT_PROBLEMS_MAX 8
#define HUNT_SUSPECT_BUNDLES_MAX 32 /* serious suspects get as many again */

/* The options of the first start, which a resumed hunt keeps. */
struct hunt_settings {
    char *system, *provider, *uri, *known;
    json_t *knobs; /* of --knob, or NULL */
    struct swarm_options swarm;
    enum hunt_strategy strategy;
    int64_t findings_max;
};

struct shrink_summary {
    bool smaller;
    int64_t failed,
        runs; /* of the smallest failing scenario, or the original */
    char *result, *outcome;
    bool done; /* false: a signal ended it, and a resumed hunt goes on */
};

struct needed_fault {
    char *fault;
    int64_t passed_without; /* runs */
};

struct hunt_difference {
    char *event;
    int64_t failing, of_failing, passing, of_passing;
};

/* A group of harness/suites/ledger/groups.h, with a number and evidence. */
struct hunt_finding {
    int64_t number, first_trial, found_ms;

    /* These are copied from its group. */
    struct strings signatures;
    int64_t trials;
    char *known;   /* the link of the entry that accepts it in every trial */
    char *expired; /* the last day of an entry that no longer does */

    /* These describe the trial whose bundle it keeps. */
    char *lead, *checker; /* the signature that names it; never NULL */
    char *anomaly, *setting, *title, *text, *crash_point;
    char *bundle, *scenario; /* places */
    char *plan, *again;  /* the scenario in a line, and the command to run it */
    char *again_options; /* the end of that command, after the file */
    struct draft *draft;
    bool of_sweep; /* a crash state, which has no plan to shrink */
    json_t *state; /* state_record_summary() of the bundle, or NULL */

    struct shrink_summary *shrunk; /* or NULL */
    int64_t shrink_ms;
    struct strings *needs; /* NULL until a shrink has shown its cause */
    struct strings shows;
    struct strings settings; /* that it needs, such as "io_threads=2" */
    LIST_OF(struct needed_fault) causes;

    struct counts precursors; /* events before its anomaly, in so many trials */
    int64_t compared;         /* trials that 'precursors' covers */
    LIST_OF(struct hunt_difference) differences;

    enum hunt_pin { HUNT_PIN_UNTRIED, HUNT_PIN_FAILED, HUNT_PINNED } pinned;
};

/* Trials that had no verdict for one reason. */
struct hunt_problem {
    enum run_status status;
    char *cause; /* the template of 'text' */
    char *text, *bundle;
    int64_t count;
};

struct hunt_recording {
    char *name;  /* of its bundle */
    char *trial; /* the id of the sweep that has it now, or NULL */
    bool of_episode, kills, power_cuts;
    int64_t novelty, sweeps, bytes;
};

struct hunt_crash_states {
    bool enabled; /* the hunt could sweep, given the time */
    struct crash_tally tally;
    int64_t round;           /* from 0 */
    struct strings episodes; /* that this round has begun */
    LIST_OF(struct hunt_recording) recordings;
    int64_t skipped; /* recordings that could not be swept */
    char *problem;   /* of the last one */
};

/* How much of the ledger the sums include. */
struct hunt_cursor {
    int64_t read;        /* trials */
    struct strings open; /* the ids of those that had not ended */
};

/* What the hunt had reached at one time. */
struct coverage_sample {
    int64_t spent_ms, events, crash_points, fault_kinds;
};

struct hunt_state {
    int64_t format;
    char *version, *started_at, *seed, *system, *provider, *directory;
    char *continues; /* the hunt whose catalogue it started from */
    struct hunt_settings options;
    struct strings off; /* options that would widen the search */
    char *not_shared;   /* why its workloads cannot share a trial */
    struct gap_roles roles;
    json_t *untested; /* that key of the system, or NULL */
    struct part part;
    json_t *parts; /* part_summary_to_json(); NULL unless it is a merge */
    bool strict;

    enum hunt_stage { HUNT_RUNNING, HUNT_INTERRUPTED, HUNT_FINISHED } stage;
    int64_t pid, start_ticks;
    json_t *running; /* pool_processes() */
    int64_t budget_ms, spent_ms, shrink_ms;
    char *fingerprint;
    struct calibration calibration; /* zeroed until it is measured */
    struct hunt_cursor *ledger;     /* NULL in a hunt that has no ledger yet */
    char *last_run; /* the last bundle that such a hunt counted */

    int64_t trial_count, operations, aimed_faults;
    struct counts trials; /* by status */
    struct counts workloads, faults, errors;
    struct counts sometimes; /* above 0: a trial has met the assertion */
    struct counts sizes;     /* above 0: the system runs on so many nodes */
    struct counts optional;  /* checks that had a verdict, by their option */
    struct counts
        focused; /* trials of the sorts that the description asks for */
    struct knob_coverage knobs;
    struct pair_table pairs;
    LIST_OF(struct coverage_sample) coverage;
    struct events_summary events;
    struct walk_summary crash_points;
    struct hunt_crash_states crash_states;
    struct hunt_lanes {
        int64_t samples;
        double mean;
        char *limit;
    } lanes;

    LIST_OF(struct hunt_finding) findings;
    int64_t merged; /* findings that are gone; their numbers are not reused */
    struct tracked tracked; /* the findings of all gates and hunts */
    LIST_OF(struct hunt_problem) problems;
    struct texts variants;        /* places, by signatures and kinds of fault */
    struct texts suspect_bundles; /* places, by signature */
    json_t *suspects;             /* suspects_list() */

    struct scope scope;

    /* These are saved only once the hunt has stopped. */
    enum run_status status;
    struct gaps gaps;
    struct exposure properties;
    bool all_workloads; /* of the system have run */
    struct strings never_ran;
    bool no_fault_tested;
    int64_t other_build_trials;
    char *build_change;
};

/* Fills a zeroed state, which needs a release in any case. A file of another
 * format is unreadable. */
enum schema_result hunt_state_load(struct hunt_state *s, const char *dir);
json_t *hunt_state_to_json(const struct hunt_state *s);
void hunt_state_release(struct hunt_state *s);

/* Returns the options on which all parts must agree. New reference. */
json_t *hunt_state_plan(const struct hunt_state *s);

void hunt_recording_free(struct hunt_recording *r);
void hunt_finding_free(struct hunt_finding *f);
void hunt_finding_clear_shrink(struct hunt_finding *f);
void hunt_finding_clear_differences(struct hunt_finding *f);

#endif
