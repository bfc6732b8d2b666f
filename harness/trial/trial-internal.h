/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of harness/trial share. */
#ifndef ORDEAL_HARNESS_TRIAL_TRIAL_INTERNAL_H
#define ORDEAL_HARNESS_TRIAL_TRIAL_INTERNAL_H

#include "analyzer/analyzer.h"
#include "deployment/note.h"
#include "harness/trial/patience.h"
#include "harness/trial/trial.h"

void trial_close_records(struct trial_records *records);

int trial_make_workload(struct trial *t, struct error *err);

/* Further workloads (trial-companions.c). */
int trial_add_companions(struct trial *t, struct error *err);
int trial_open_companions(struct trial *t, struct error *err);
void trial_free_companions(struct trial *t);
/* The tap of the first history: copies what concerns all workloads. */
void trial_copy_event(void *trial, const struct event *event);
/* Calls 'run' for the trial and for each companion, all at the same time. */
int trial_run_each(struct trial *t,
                   int (*run)(struct trial *t, struct error *err),
                   struct error *err);
/* Puts the workload before the error if there are several. Returns -1. */
int trial_name_workload(const struct trial *t, struct error *err);
/* Replaces verdict.analysis by the joint result of all workloads. */
int trial_join_companions(struct trial *t, struct error *err);

/* Makes the trial infra, once, if a process of Ordeal has failed. */
void trial_check_own_failure(struct trial *t);

void trial_write_status(struct trial *t, const char *state);
void trial_status_stop(struct trial *t);
/* Sets progress.violated if a check is due and finds wrong data. */
void trial_watch_histories(struct trial *t);

/* The cluster network before and after the load. */
int trial_network_open(struct trial *t, struct error *err);
void trial_network_collect(struct trial *t);
void trial_network_close(struct trial *t);
/* Returns how many connections and datagrams programs on the client hosts sent
 * to the nodes until trial_network_collect(); -1 if they were not counted. */
int64_t trial_network_requests(const struct trial *t);

/* Sets the scenario's disk model on nodes that have no system yet. */
int trial_disks_open(struct trial *t, struct error *err);
/* Records the data that restarts read from /data/log. Call it before the
 * collection reads those files, too. */
void trial_disks_note_spared(struct trial *t);
/* Writes nodes/NODE/file-operations.json for local nodes. */
int trial_disks_collect(struct trial *t, struct error *err);

/* Adds the notes and the file of a crash walk, after the analysis. */
int trial_walk_report(struct trial *t, struct error *err);

/* 'early' is nemesis_options.early. */
int trial_start_nemesis(struct trial *t, bool early, struct error *err);
/* Installs and starts the system under the faults of its first start. Sets
 * verdict.cut_short if it does not serve after them. */
int trial_first_start(struct trial *t, int64_t timeout_ns, struct error *err);

/* Returns whether the plan changes releases (trial-upgrade.c). The other two do
 * nothing otherwise. They run before the load, and after the recovery. */
bool trial_upgrades(const struct trial *t);
int trial_begin_upgrade(struct trial *t, struct error *err);
void trial_end_upgrade(struct trial *t);

/* Records which node is the primary of each term. */
void trial_primaries_start(struct trial *t);
void trial_primaries_see(void *trial, unsigned node,
                         const struct system_status *s);
void trial_primaries_stop(struct trial *t);

#define TRIAL_HEAL_TIMEOUT_NS (180 * NS_PER_S) /* machines boot in it */

/* Returns how long the system may take to serve again after the last heal. */
int64_t trial_recovery_ns(const struct trial *t);
/* Adds to a note 'ready' why the wait for recovery failed. */
void trial_note_unready(struct trial *t, struct note *note, const char *why);

/* Returns the names of the nodes, with commas. The caller frees. */
char *trial_node_names(const struct trial *t, node_set nodes);

/* Waits until the nodes of a system that allows stale reads answer alike. */
void trial_settle(struct trial *t);

/* Adds the notes that follow from the analysis (trial-remarks.c). */
void trial_remark_analysis(struct trial *t);

/* Returns what 'ordeal recover' must know about how the trial was started. */
json_t *trial_describe(const struct trial *t);

/* For 'liveness: quorum': lets the last faults of the plan outlast the window.
 */
int trial_plan_quorum(struct trial *t, struct error *err);

/* Reads every object from these nodes, for at most about 'patience_ns' each, so
 * that later writes hide no lost ones. Failures are not reported. */
int trial_read_objects(struct trial *t, node_set nodes, int64_t patience_ns,
                       struct error *err);

/* Notes what final reads lack. 'refused' is the wait in which the nodes had the
 * whole recovery time, or NULL. */
void trial_note_unread(struct trial *t, const char *text, int64_t began_ns,
                       const struct patience *refused);

/* Waits for replicas that are behind, and notes one that does not move. */
int trial_await_catch_up(struct trial *t, struct error *err);

/* Marks the run insufficient if the analysis says why final reads failed. */
void trial_explain_unread(struct trial *t);

/* Users' own workloads and checkers (trial-own.c). */
void trial_add_own_meta(const struct trial *t, json_t *meta);
void trial_note_broken_workload(struct trial *t);
/* Returns false unless the workload is a test command whose requests were
 * counted. After the analysis. */
bool trial_command_requests(const struct trial *t, uint64_t *ret_count,
                            uint64_t *ret_minimum);
/* Marks the run if its test command tested nothing, or broke beside a failure.
 */
void trial_explain_command(struct trial *t);
/* Checks the sealed history, also by the checker program, and sets
 * verdict.analysis. */
int trial_analyse(struct trial *t, struct analyzer_options options,
                  struct error *err);

/* Ends the threads that query or operate the nodes. */
void trial_end_observers(struct trial *t);

/* Returns whether nothing has ended the load ahead of its time. */
bool trial_load_goes_on(struct trial *t);

int trial_phase_load(struct trial *t, struct error *err);
int trial_phase_quorum(struct trial *t, struct error *err);
int trial_phase_heal(struct trial *t, struct error *err);
int trial_phase_sweep(struct trial *t, struct error *err);
int trial_phase_progress(struct trial *t, struct error *err);
int trial_phase_resolve(struct trial *t, struct error *err);
int trial_audit_pool(struct trial *t, struct error *err);
int trial_measure_ttl(struct trial *t, struct error *err);
int trial_phase_sweep_again(struct trial *t, struct error *err);
int trial_phase_collect(struct trial *t, struct error *err);
int trial_phase_seal(struct trial *t, struct error *err);
int trial_phase_analyse(struct trial *t, struct error *err);
int trial_phase_report(struct trial *t, struct error *err);

/* Returns the nodes that get operations. */
static inline node_set
trial_client_nodes(const struct trial *t)
{
    return layout_clients(&trial_system(t)->layout,
                          trial_cluster(t)->node_count);
}

#endif
