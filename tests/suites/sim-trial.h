/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A trial without nodes. The real code loads its scenario, plans its faults and
 * opens its bundle; the world decides what it finds.
 *
 *   sim_trial_start -> (sim_trial_advance | sim_trial_interrupt)* ->
 * sim_trial_end
 */
#ifndef ORDEAL_TESTS_SUITES_SIM_TRIAL_H
#define ORDEAL_TESTS_SUITES_SIM_TRIAL_H

#include "harness/run/run.h"

/* The manifest that a recovery will give a bundle whose driver died. */
#define SIM_PENDING "manifest.pending"

struct sim_trial;

/* The machines that a process has. */
struct sim_machines {
    json_t *made_from; /* NULL: it has none */
    bool ordered;      /* its trials come as orders */
};

/* Removes them, and returns how long that takes. */
int64_t sim_machines_remove(struct sim_machines *m);

/* 'output' gets the lines of 'ordeal run --format json'. */
struct sim_trial *sim_trial_start(const struct run_options *options, int output,
                                  struct sim_machines *machines,
                                  struct error *err);
/* Records all that has happened by now. Returns whether the trial is over. */
bool sim_trial_advance(struct sim_trial *t);
/* Replaces all that a new trial will do by this finding. */
void sim_trial_fail(struct sim_trial *t, const char *signature);
void sim_trial_interrupt(struct sim_trial *t);
/* Frees the trial, and returns its driver's wait status. */
int sim_trial_end(struct sim_trial *t, bool killed);
/* Frees it without a bundle, as a guest that is killed leaves none. */
void sim_trial_drop(struct sim_trial *t);

/* Writes BUNDLE/state-N/scenario.yaml for some drawn crash states. */
int sim_save_states(const char *bundle, struct error *err);

#endif
