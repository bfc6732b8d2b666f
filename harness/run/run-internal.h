/* SPDX-License-Identifier: Apache-2.0 */
/* The state that the phases of one run share (harness/run/ only). */
#ifndef ORDEAL_HARNESS_RUN_RUN_INTERNAL_H
#define ORDEAL_HARNESS_RUN_RUN_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "artifacts/bundle.h"
#include "artifacts/report.h"
#include "harness/base/clock-since.h"
#include "harness/deployment/loss.h"
#include "harness/deployment/node-logs.h"
#include "harness/deployment/site.h"
#include "harness/load/load.h"
#include "harness/run/progress.h"
#include "harness/run/run.h"
#include "nemesis/journal.h"
#include "nemesis/nemesis.h"
#include "nemesis/plan/schedule.h"
#include "workloads/workload.h"

/* One question to a node that answers in milliseconds. */
#define RUN_ASK_TIMEOUT_NS (2 * NS_PER_S)

struct run {
    const struct run_options *options;
    struct run_result *result;
    struct clock *clock;
    struct scenario *scenario;
    struct scenario_evidence minimum;
    int64_t window_ns;
    uint64_t seed;
    char id[64]; /* [a-z0-9-]: names machines, directories, nft tables */
    char *replica_path;
    char *harm_path;     /* host path of ordeal-harm */
    json_t *expectation; /* of the planted bug, or NULL */
    json_t *failure;     /* row of the failure matrix, or NULL */
    const struct provider_ops *provider;
    struct system *system;
    struct system_options system_options;
    const struct workload_ops *workload_ops;
    struct plan plan;

    struct bundle *bundle;
    struct history_writer *history;
    struct site site;
    unsigned client_hosts; /* of the site, 0: clients dial as the driver */
    struct loss *loss;     /* of the cluster network, NULL: not our switch */
    int64_t loss_look_ns;  /* when the next look is due */
    struct remote nemesis_remotes[NODE_COUNT_MAX]; /* the nemesis thread's */
    struct workload *workload;
    struct load *load;
    struct fault_world world;
    struct journal *journal;
    struct nemesis *nemesis;
    FILE *faults_file;
    struct nemesis_summary faults;
    struct run_stop *stop; /* run-stop.c; NULL: the verdict comes at the end */
    struct load_sweep_result sweeps[2];
    struct load_resolve_result resolved;
    bool swept, finished; /* finished: the bundle has its manifest */
    bool cut_short;       /* by 'down': what is there is kept, no more */

    bool statuses[STATUS_COUNT]; /* those that apply */
    json_t *notes;               /* what went wrong, in order: strings */
    json_t *remarks;             /* what touches no verdict: strings */
    json_t *phases;              /* {"name","started_ns","duration_ns"} */
    json_t *analysis;            /* the analyzer's result */
    json_t *own_checkers; /* results the analyzer cannot have: an array */
    bool serves;          /* again, after the heal */
    /* How each node came back, by its status at the end. */
    char recovery[NODE_COUNT_MAX][32];
    bool refused[NODE_COUNT_MAX]; /* a daemon there refused to start */
    int64_t started_wall_ns, started_ns;
    int64_t suspended_ns;     /* this host, before */
    struct clock_since since; /* 'clock' from started_ns on: what the bundle
                                 tells times by */
    struct node_logs *node_logs;

    struct run_live *live;      /* keeps status.json fresh, or NULL */
    _Atomic bool status_failed; /* to be written: told once */

    pthread_mutex_t lock; /* guards what the progress thread reads: */
    char phase[32];
    bool shell_open; /* which has the terminal */
    bool looked_at;  /* while all nodes stood still: that was what to keep */
    int64_t phase_deadline_ns;
    json_t *seen_nodes; /* as they said last: an array, or NULL */
};

/* A status applies, for a reason that goes into the report. */
void run_mark(struct run *r, enum run_status status, const char *fmt, ...)
    PRINTF_LIKE(3, 4);

/* For people, whatever the status is: the report's notes. */
void run_remark(struct run *r, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* status.json, for those who look while the run goes on. */
void run_write_status(struct run *r, const char *state);

/* run-live.c: the same once a second, with what nodes and clients say. */
void run_live_start(struct run *r); /* the first time */
void run_live_stop(struct run *r);

/* One line of JSON on standard output; takes the reference. */
void run_tell(const struct run *r, json_t *line);

/* Adds failure_outcome to the analysis, when the scenario shows a failure. */
void run_judge_failure(struct run *r);

/* Adds unexpected_exit to own_checkers; says which nodes refused to start. */
void run_judge_exits(struct run *r);

/* Waits until all nodes of an 'eventual' system answer alike, and judges that
 * they do in time. */
void run_settle(struct run *r, int64_t patience_ns);

/* Adds to the witness of availability what could not be judged for want of
 * final reads: after run_judge_exits() and the analysis. */
void run_explain_unread(struct run *r);

/* The bundle with its history, to which the plan and the workload belong. */
int run_open_bundle(struct run *r, struct error *err);

/* What the nemesis works on. */
void run_make_world(struct run *r);

/* Waits for the clients' threads, after their window. */
int run_end_load(struct run *r, struct error *err);

/*
 * run-session.c: each fault there is, a new reference: name, description,
 * parameters; with a world (NULL: none) whether it is available there.
 */
json_t *run_fault_list(const struct fault_world *w);
/* After the verdict the cluster stays, for commands, until a signal. */
void run_keep(struct run *r);

/* As long as 'finish' or a signal does not come: they stand still. */
void run_wait_still(struct run *r);

/*
 * run-stop.c: judges from now on, and stops all nodes at the first violation;
 * tells of it and keeps the disks, once; ends both, and the nodes go on.
 */
int run_stop_watch(struct run *r, struct error *err);
bool run_stands_still(const struct run *r);
void run_stop_tell(struct run *r);
void run_stop_end(struct run *r);

/* run-network.c: the cluster's wire, before, during and after the load. */
int run_network_ready(struct run *r, struct error *err);
void run_network_look(struct run *r);
void run_network_collect(struct run *r);

/* One object for each fault that was injected, from faults.jsonl: new
 * reference. */
json_t *run_fold_faults(struct run *r);

/* The phases; each returns 0, or -1 and err. */
int run_phase_plan(struct run *r, struct error *err);
int run_phase_provision(struct run *r, struct error *err);
int run_phase_deploy(struct run *r, struct error *err);
int run_phase_verify(struct run *r, struct error *err);
int run_phase_load(struct run *r, struct error *err);
int run_phase_session(struct run *r, struct error *err);
int run_phase_heal(struct run *r, struct error *err);
int run_phase_sweep(struct run *r, struct error *err);
int run_phase_resolve(struct run *r, struct error *err);
int run_phase_sweep_again(struct run *r, struct error *err);
int run_phase_collect(struct run *r, struct error *err);
int run_phase_seal(struct run *r, struct error *err);
int run_phase_analyse(struct run *r, struct error *err);
int run_phase_report(struct run *r, struct error *err);
int run_phase_teardown(struct run *r, struct error *err);

#endif
