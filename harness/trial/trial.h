/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A trial is a fault plan, a load, a history and a verdict. It runs on a
 * deployment (deployment/deployment.h), which outlives it.
 *
 *   trial_new -> open_bundle -> deploy -> exercise -> finish -> trial_free
 *
 *   deploy    provision (or reset), deploy
 *   exercise  verify, load
 *   finish    heal, sweep, progress, resolve, sweep2, collect, seal, analyse,
 *             report
 *
 * A phase that fails is marked and skips those that need it. Heal, collect,
 * seal, analyse and report always run on what exists. A trial writes no verdict
 * of its own: it records evidence, and the analyzer's checkers judge that.
 *
 * A trial without a bundle keeps its records in the deployment's runtime
 * directory: trial_open_scratch().
 *
 * Threads: the owner's; other threads read 'progress' under its lock.
 */
#ifndef ORDEAL_HARNESS_TRIAL_TRIAL_H
#define ORDEAL_HARNESS_TRIAL_TRIAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "analyzer/analysis.h"
#include "artifacts/bundle.h"
#include "base/clock-since.h"
#include "deployment/deployment.h"
#include "harness/load/load.h"
#include "harness/scenario/scenario.h"
#include "nemesis/nemesis.h"

#define TRIAL_JOURNAL "undo.journal" /* beside the history */
#define TRIAL_REASONS_MAX 64
#define TRIAL_REMARKS_MAX 32
#define TRIAL_PHASES_MAX 16

struct trial;

/* Everything is borrowed until trial_free(). */
struct trial_spec {
    struct scenario *scenario; /* checked; the deployment has its system */
    uint64_t seed;
    int64_t window_ns;
    const json_t *plan; /* a plan.json to replay; NULL: from the seed */
    bool manual;        /* no plan: the owner injects faults and sends steps */
    const char *bug;    /* planted in the reference replica, or NULL */
    bool record_disks;  /* for 'ordeal crash-states'; needs new nodes */
    const char *functions; /* the record that gets those that ran, or NULL */
    bool stop;             /* all nodes freeze at the first violation */
    bool end_on_violation; /* the window does (trial-pace.h) */
    bool keep_memory;      /* of frozen machines, in the bundle */
    bool quiet;            /* faults are not logged as they happen */
    /* Called while the nodes are frozen; 'event' shows the violation. May be
     * NULL. */
    void (*frozen)(struct trial *t, uint64_t event);
    void *ctx; /* the owner's */
    struct report_limits limit;
    /* For repro.sh: options of the command line, NULL where none was given. */
    const char *system_option, *provider_option, *disk_model_option;
    bool load_changed;    /* by --clients or --rate */
    json_t *knob_options; /* {NAME: VALUE}, or NULL */
    bool scenario_is_file;
    const char *gate; /* the directory of the gate that ordered it, or NULL */
};

struct trial_records {
    struct bundle *bundle; /* NULL: they are in the runtime directory */
    char *history_path, *logs_path;
    struct history_writer *history;
    struct journal *journal;
    struct fault_log faults;
};

struct trial_verdict {
    struct scenario_evidence minimum;
    unsigned complete_sweeps;  /* of the two after the last heal */
    unsigned crash_points;     /* visited */
    unsigned excused_steps;    /* optional ones that did not succeed */
    size_t unvisited_points;   /* seen, but hit by no crash */
    size_t walk_from, walk_to; /* the remarks about them */
    bool serves;               /* clients could be served after the last heal */
    bool failed;               /* a phase did */
    bool hurried;              /* a signal has made it skip phases */
    bool own_failure;          /* a process of Ordeal ended or stalled */
    bool flooded;              /* a node's logs exceeded a limit */
    bool cut_short;            /* the rest of the evidence is not needed */
    const char *exchange;      /* what went wrong before the load, or NULL */
    struct arena arena;
    struct report_reason reasons[TRIAL_REASONS_MAX];
    bool doubts[TRIAL_REMARKS_MAX]; /* the remarks that the verdict repeats */
    const char *remarks[TRIAL_REMARKS_MAX];
    struct report_phase phases[TRIAL_PHASES_MAX];
    size_t reason_count, remark_count, phase_count;
    struct analysis *analysis; /* or NULL */
    struct manifest manifest;  /* without its files; empty before the report */
};

/* What the phases after the load know of the nodes. */
struct trial_ending {
    int64_t healed_ns; /* monotonic: the last heal was proven */
    int64_t lost_ns;   /* monitor_lost_ns() by then */
    bool all_serve;    /* by their status */
    /* Nodes that have served side by side, and must do so again. 0: any one
     * node is enough. */
    node_set readers, writers;
    node_set fully_read; /* answered every read of the first sweep */
    bool troubled;       /* a wait has failed already: later ones are short */
    bool stalled;        /* that for a write */
};

struct trial_progress {
    pthread_mutex_t lock; /* also guards the pointers 'load' and 'nemesis' */
    char phase[32];
    int64_t phase_deadline_ns;
    json_t *nodes;          /* the last status of each: an array, or NULL */
    json_t *findings;       /* so far: an array, or NULL */
    json_t *withheld;       /* its reasons by checker, or NULL */
    bool in_runtime_dir;    /* status.json goes there until there is a bundle */
    atomic_bool unwritten;  /* status.json could not be written: logged once */
    atomic_bool needs_rest; /* of other lanes, which delay a wait */
    atomic_bool violated;   /* a history has wrong data (trial-watch.c) */
    int64_t watch_ns;       /* its next check; the status thread's */
};

struct trial_advance {
    int64_t at_ns, ahead_ns;
};

/* What may end the load ahead of its plan (trial-pace.h). */
struct trial_pace {
    uint64_t operations, writes; /* by the last heal; the nemesis thread's */
    bool stalled;    /* the plan has waited in vain; the same thread's */
    bool controlled; /* the plan has set the rates; under the progress' lock */
    atomic_bool has_spare_cpu;
    /* How far the plan was ahead of the window, from each moment on. */
    LIST_OF(struct trial_advance) advances;
};

struct trial {
    struct trial_spec spec;
    struct deployment *deployment;
    struct clock_since since; /* all recorded times count from its start */
    int64_t started_wall_ns, suspended_ns;

    struct plan plan;
    struct fault_world world;
    struct remote remotes[NODE_COUNT_MAX]; /* the nemesis thread's */
    struct nemesis *nemesis;
    struct workload *workload;
    struct load *load;
    struct load_faults load_faults;
    atomic_bool window_ended; /* early, by the plan */
    atomic_bool in_grace;     /* a wait has said so (patience.h) */

    /* Further workloads run in companions (trial-companions.c). 'first' is the
     * trial that owns the list, and may be this one. */
    struct trial *first, *next;
    unsigned first_client; /* as in struct load_options */

    struct {
        bool measures;
        node_set primaries; /* when the load began */
        int64_t serving_ns[NODE_COUNT_MAX];
    } functions;

    struct trial_records records;
    struct trial_verdict verdict;
    struct trial_ending ending;
    struct trial_pace pace;
    struct trial_progress progress;

    /* Parts that run beside the phases; NULL: not running. */
    struct keeper *keeper;
    struct trial_network *network;
    struct trial_status *status;
    struct trial_primaries *primaries;
    struct trial_stop *stop;
    struct trial_api *api;
};

struct trial_phase {
    const char *name;
    int (*run)(struct trial *t, struct error *err);
    int64_t limit_ns; /* for the display; each wait inside has a deadline */
    bool always;      /* also after a failure or a second signal */
    enum run_status on_failure;
};

/* Makes workload and plan, and starts nothing. CONFIG errors. */
struct trial *trial_new(struct deployment *d, const struct trial_spec *spec,
                        struct error *err);
void trial_free(struct trial *t); /* NULL is fine */

static inline void
trial_free_p(struct trial **t)
{
    trial_free(*t);
}

static inline const struct cluster *
trial_cluster(const struct trial *t)
{
    return &t->deployment->provider.cluster;
}

static inline const struct system *
trial_system(const struct trial *t)
{
    return t->deployment->spec.system;
}

void trial_deploy(struct trial *t);
void trial_exercise(struct trial *t);
void trial_finish(struct trial *t); /* needs a bundle */

/* Runs one phase, unless the trial is past the point at which it can. */
void trial_run_phase(struct trial *t, const struct trial_phase *phase);

/* Adds a status that applies, with its reason for the report. */
void trial_mark(struct trial *t, enum run_status status, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
/* The same for too little evidence, with a cause that a verdict asks for. */
void trial_mark_insufficient(struct trial *t, enum report_cause cause,
                             const char *fmt, ...) PRINTF_LIKE(3, 4);
/* Adds a note for the report that touches no status. */
void trial_remark(struct trial *t, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* Lets the printed verdict repeat the remarks from that index on. */
void trial_repeat_remarks(struct trial *t, size_t first);
/* Returns the worst status that applies so far. */
enum run_status trial_worst(const struct trial *t);

/* Adds the attempts of all workloads by outcome, under progress.lock. */
void trial_count_attempts(const struct trial *t,
                          uint64_t counts[static EVENT_KIND_COUNT]);

/* ---- trial-records.c ---- */

struct analyzer_options;

json_t *trial_history_meta(const struct trial *t); /* new reference */
/* Returns the scenario as text that repro.sh can run from any directory. */
char *trial_scenario_text(const struct trial_spec *spec);
/* Makes a bundle below 'output', and moves scratch records into it. */
int trial_open_bundle(struct trial *t, const char *output, struct error *err);
/* Replaces the scratch records. 'meta' is borrowed; NULL: the trial's own. */
int trial_open_scratch(struct trial *t, json_t *meta, struct error *err);
/* Analyses the events so far that 'wanted' accepts. NULL: that has failed. */
struct analysis *
trial_analyze_part(const struct trial *t,
                   const struct analyzer_options *options,
                   bool (*wanted)(void *ctx, const struct event *e), void *ctx);
/* Returns an empty result if the trial was not analysed. */
static inline const struct workload_result *
trial_result(const struct trial *t)
{
    return analysis_whole(t->verdict.analysis);
}

/* Seals the history and sets verdict.analysis. */
int trial_judge_scratch(struct trial *t, struct error *err);

/* Adds BUNDLE_REPEAT for a stall of the host, if the system can have it as a
 * pause. Its times count from the start of the window. */
int trial_save_repeat(struct trial *t, int64_t from_ns, int64_t to_ns,
                      struct error *err);
/* The same for the stall that has left a finding in doubt, if there is one. */
void trial_plan_repeat(struct trial *t);

/* Records that only final reads follow, for a checker program. */
void trial_note_final_reads(struct trial *t);

/* ---- steps of the phases, for the owner of a manual trial ---- */

struct load_options trial_load_options(struct trial *t);
int trial_open_load(struct trial *t, const struct load_options *options,
                    struct error *err);
/* Opens the load, runs the workload's setup and reads all objects once. */
int trial_verify(struct trial *t, struct error *err);
/* Waits for the client threads after their window. */
int trial_end_load(struct trial *t, struct error *err);
/* The trial sets world, plan and records in 'options'. */
void trial_open_nemesis(struct trial *t, struct nemesis_options options);

/* Keeps status.json fresh, and samples the nodes' status once a second. */
void trial_status_start(struct trial *t);
/* Samples the loss of the cluster network, if that is due. */
void trial_network_poll(struct trial *t);

/* Checks the history from now on, and freezes all nodes at the first violation.
 */
void trial_stop_watch(struct trial *t);
bool trial_is_frozen(const struct trial *t);
/* Reports the violation, saves the disks and calls spec.frozen, once. */
void trial_stop_report(struct trial *t);
/* Ends the checking; frozen nodes go on. */
void trial_stop_end(struct trial *t);

#endif
