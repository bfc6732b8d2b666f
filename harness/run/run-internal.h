/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a run share. */
#ifndef ORDEAL_HARNESS_RUN_RUN_INTERNAL_H
#define ORDEAL_HARNESS_RUN_RUN_INTERNAL_H

#include "harness/run/run.h"
#include "harness/trial/trial.h"

struct run {
    const struct run_options *options;
    struct scenario *scenario; /* with the options applied */
    struct system *system;
    json_t *expectation; /* of the planted bug, or NULL */
    json_t *plan;        /* of --plan, or NULL */
    struct trial_spec spec;
    struct deployment deployment;
    char id[64]; /* of the deployment */
    struct trial *trial;
    atomic_bool shell_open; /* a shell has the terminal */
    bool inspected; /* while the nodes were frozen: --keep has had its turn */
    bool in_guest;  /* another driver runs the trials */
    bool suspected; /* by any trial so far */
    unsigned finish_columns; /* of the terminal of 'ordeal finish', or 0 */
};

/* run-plan.c: fills all up to 'deployment', and checks it. Starts nothing. */
int run_prepare(struct run *r, struct error *err);
/* Checks that this host can run the trial. */
int run_check_host(const struct run *r, struct error *err);

/* run.c: returns everything that its new nodes are made from. An order
 * (order.h) also needs its own number of hosts for clients. New reference. */
json_t *run_describe_nodes(const struct run *r, bool ordered);

/* run-guest.c: on the provider "deterministic" these replace
 * trial_open_bundle() and the trial's phases. */
int run_open_guest(struct run *r, struct error *err);
int run_in_guest(struct run *r, struct error *err);

/* run-terminal.c */
/* Prints one line of JSON on standard output, and takes it. */
void run_print_json(const struct run *r, json_t *line);
void run_print_start(const struct run *r);
struct progress *run_start_progress(struct run *r);
void run_print_events(const struct run *r, uint64_t around);

/* run-verdict.c */
void run_print_verdict(const struct run *r, const json_t *suspects);

/* run-session.c: the phase of 'up' in which commands drive the trial. */
int run_session(struct trial *t, struct error *err);
/* Waits for 'finish' or a signal while the nodes are frozen. */
void run_wait_frozen(struct run *r);
/* Keeps the cluster for commands after the verdict, until a signal. */
void run_keep(struct run *r);

#endif
