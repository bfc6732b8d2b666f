/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of a running gate share. */
#ifndef ORDEAL_HARNESS_GATE_GATE_INTERNAL_H
#define ORDEAL_HARNESS_GATE_GATE_INTERNAL_H

#include "harness/suites/campaign/live.h"
#include "harness/suites/gate/gate.h"
#include "harness/suites/rows/state.h"
#include "harness/suites/tracking/tracker.h"

struct gate {
    const struct gate_options *options;
    char *dir;
    struct pool pool;
    struct gate_state *state;
    struct known known;
    struct tracker tracker;
    struct counts nights_left_out; /* in a row, by scenario (row-order.h) */
    int64_t opened_ns;             /* wall clock */
    size_t earlier_count;          /* the trials of its earlier starts */
    int64_t saved_ns;              /* by the pool's clock */
    bool unsaved; /* the ledger has news that the state's view lacks */
    struct gate_live live;
    bool told_of_signal, told_of_budget, reported_early, checked_system;
    bool only_reevaluates; /* it had finished, and no row needs a run */
};

/* Sets directory, pool, state and known findings, of a new or resumed gate. */
int gate_open(struct gate *g, struct error *err);
void gate_close(struct gate *g);

/* Updates the record of findings, and the state's view of it. */
void gate_track(struct gate *g, enum tracker_step step);

/* Retests findings before or after the rows, if the suite is one that does. Any
 * other measures after its rows what they have found. */
void gate_retest(struct gate *g, bool first);

/* Brings the state up to date with ledger and clock, and writes gate.json. */
void gate_save(struct gate *g);

/* Writes the reports of an interrupted gate, as no pass, while its nodes are
 * still being removed. That may outlast the sender's grace period. */
void gate_report_early(struct gate *g);

/* Saves and reports a gate that cannot run its rows, as infra. */
void gate_give_up(struct gate *g, const struct error *why);

/* ---- gate-alerts.c: what a user should not have to wait for ---- */

/* For pool.sees_violation. */
void gate_see_violation(void *gate, struct lane *l, const char *signature);
/* Says so if a calibration has found a violation. */
void gate_alert_calibration(struct gate *g);
/* With the option 'stop', stops the pool if a trial that this start of the
 * gate has run shows a violation that is not known. */
void gate_stop_if_violated(struct gate *g);
/* Says once that the budget cannot suffice for a pass, if that is so. */
void gate_check_budget(struct gate *g);

/* Returns the lanes of its rows, or LANES_AUTO. */
unsigned gate_lane_count(const struct gate *g);
/* Returns whether the rows that wait run beside those lanes. */
bool gate_has_spare_lanes(const struct gate *g);

/* Runs the rows that wait. */
void gate_run_rows(struct gate *g);

/* Compares each system with its last fingerprint, and records a rebuild. */
void gate_check_builds(struct gate *g);

/* Notes the files that a new state was made from; compares them with that. */
void gate_note_sources(struct gate_state *state, const char *suite);
void gate_check_sources(struct gate *g);

/* Keeps this start of the gate from running trials and from passing. Takes the
 * reason. */
void gate_mark_stale(struct gate *g, char *why);

/* Makes the new state that of the options' part: removes the rows of others.
 * 'm' is the whole suite. CONFIG errors. */
int gate_keep_share(struct gate *g, const struct gate_options *o,
                    const struct matrix *m, struct error *err);

/* Hunts with the spare budget, if the suite is one that does. */
void gate_hunt(struct gate *g);
/* Sets the hunt's text and bundles from that file. */
void gate_hunt_describe(struct gate_hunt *hunt, const struct error *failure);

#endif
