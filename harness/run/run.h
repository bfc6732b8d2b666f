/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What 'ordeal run' and 'ordeal up' do: trials of one scenario on one
 * deployment, and what the terminal shows of them.
 *
 * Threads: one run per process at a time (the provider's event loop and the
 * signals belong to it).
 */
#ifndef ORDEAL_HARNESS_RUN_RUN_H
#define ORDEAL_HARNESS_RUN_RUN_H

#include <jansson.h>
#include <stdio.h>

#include "artifacts/report.h"
#include "harness/run/target.h"

/*
 * A run without a load and a plan of its own: commands say what happens, until
 * 'finish' or 'down' (harness/run/run-session.c).
 */
struct run_by_hand {
    struct scenario *scenario; /* what is where; taken */
    const char *name;          /* of the cluster */
    /* Its nodes serve, and commands are answered.  -1 and err: it ends. */
    int (*ready)(const char *runtime_dir, struct error *err);
    bool (*given_up)(void); /* while it comes up */
};

struct adhoc; /* harness/run/adhoc.h */

struct run_result {
    enum run_status status;
    char bundle[4096]; /* "" when none was made */
    bool suspected;    /* a trial has a suspect that is not known */
    bool interrupted;  /* by a signal: start no further run */
};

/* What the command line says; 0 and NULL mean the scenario's own. */
struct run_options {
    const char *scenario;        /* id or path */
    const struct adhoc *adhoc;   /* instead of a scenario, or NULL */
    struct run_by_hand *by_hand; /* instead; NULL: a run as usual */
    uint64_t trial_count;        /* on the same nodes */
    int64_t window_ns;
    bool seed_given;
    uint64_t seed;
    struct target target;
    uint64_t client_count;
    bool clients_per_node; /* client_count is for each node */
    double rate;           /* negative: the scenario's */
    const char *bug;
    const char *plan;   /* a plan.json to replay, NULL: planned from the seed */
    const char *output; /* directory of bundles */
    const char *gate;   /* the directory of the gate that ordered it, or NULL */
    bool keep;          /* leave the cluster up */
    bool stop;          /* at the first violation all nodes stand still */
    bool end_on_violation;  /* the window does, and the run goes on as usual */
    bool keep_memory;       /* of machines that stand still */
    const char *liveness;   /* "healed", "quorum"; NULL: the scenario's */
    const char *disk_model; /* NULL: the scenario's */
    bool record_disks;      /* for 'ordeal crash-states' */
    const char *functions;  /* the record that gets those that ran, or NULL */
    bool quiet;             /* no progress */
    bool as_json;           /* tell begin and end as lines of JSON */
    bool strict;       /* a suspect that is not known makes the exit status 1 */
    const char *known; /* file of known findings; NULL: the system's */
    /* Returns the suspects of a manifest that are not known; 'system' is named
     * as by --system. NULL: all of them. */
    json_t *(*suspects)(const struct run_options *o, const char *system,
                        const struct manifest *manifest);
    struct report_limits limit; /* zeroed: the caller checks them */
    /* Get the bundle of each trial before its load, and its result. May be
     * NULL. */
    void (*started)(void *ctx, const char *bundle);
    void (*finished)(void *ctx, const struct run_result *result);
    void *ctx;
};

/*
 * Runs the scenario.  A run that could not even be planned (bad scenario, no
 * such bug) fails with ERROR_CONFIG and leaves nothing; everything later ends
 * in a bundle and a status, and returns 0. *ret has the worst status of the
 * trials, and the last bundle.
 */
int run_scenario(const struct run_options *options, struct run_result *ret,
                 struct error *err);

/* The same for each scenario that a line of 'queue' names, until its end. The
 * nodes are reset and used again while they fit. */
int run_queue(const struct run_options *options, FILE *queue,
              struct run_result *ret, struct error *err);

/*
 * Finishes what a dead driver left: heals by the undo journals, collects what
 * the nodes still have, ends virtual machines.  Looks at the bundles below
 * 'output' and at the private runtime directories of this user.  *ret_count
 * is how many runs there were to finish.
 */
int run_recover(const char *output, unsigned *ret_count, struct error *err);

/*
 * Returns name, description and parameters of each fault; with a world (NULL:
 * none) also whether it is available there.
 */
struct fault_world;
json_t *run_fault_list(const struct fault_world *w);

#endif
