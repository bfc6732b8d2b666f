/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Drives a manual trial one action at a time. A session and the replay of its
 * steps both act through this, so that they do the same.
 *
 *   manual_open -> (look, ask, load, rest, tend ...) -> manual_release
 *
 * Threads: the trial's owner.
 */
#ifndef ORDEAL_HARNESS_RUN_SESSION_MANUAL_H
#define ORDEAL_HARNESS_RUN_SESSION_MANUAL_H

#include "harness/run/session/aliases.h"
#include "harness/trial/trial.h"

struct manual {
    struct trial *trial;
    struct aliases aliases;
    node_set faulted;  /* the targets of active faults at the last look */
    node_set leading;  /* said that they are primary at the last look */
    node_set rebooted; /* kept connections to them may be dead */
    json_t *written;   /* the arguments of each single mutation */
    bool loading;      /* clients are at work */
    bool loaded;       /* they have been */
    unsigned asked;    /* single operations */
    /* On the trial's clock: when clients began, and when they last acted. */
    int64_t first_ns, last_ns;
};

/* Opens the trial's nemesis, without any budget. */
void manual_open(struct manual *m, struct trial *t,
                 struct nemesis_options options);
void manual_release(struct manual *m);

/* Asks all nodes for their status, and returns as aliases_follow() does. */
node_set manual_look(struct manual *m, node_set may_fail_over);

/* As nemesis_hand_inject(). An election may have ended since the last look, so
 * the aliases learn which primary the fault has hit. */
json_t *manual_inject(struct manual *m, const char *fault, const char *target,
                      json_t *params, struct error *err);

/* Returns the node with that name or host name, or -1. */
int manual_node(const struct layout *l, unsigned node_count, const char *name);

/* CONFIG: the workload has no such function, or other arguments. */
int manual_check_operation(const struct system *system, const char *workload,
                           const char *function, const json_t *args,
                           struct error *err);

struct manual_response {
    struct load_answer answer; /* valid until the next operation */
    json_t *result;            /* its fields; a new reference */
    bool mutation;
};

/* Sends one request to 'node'. With -1 it begins at the primary, or else at the
 * first node without a fault, and retries as clients do. */
int manual_ask(struct manual *m, const char *function, const json_t *args,
               int node, struct manual_response *ret, struct error *err);

/* Both do nothing if the clients are in that state. */
int manual_load(struct manual *m, struct error *err);
int manual_rest(struct manual *m, struct error *err);

/* Call it while waiting. Returns false if the load has failed. */
bool manual_tend(struct manual *m);

/* The final reads know only the workload's objects. If single operations have
 * written others, this adds those, or heals all faults and reads them now.
 * If neither is possible, the trial is insufficient. */
void manual_read_written(struct manual *m);

/* Writes the bundle's plan.json, with which a shrink begins: the faults at
 * their times, if there was a load. */
void manual_write_plan(struct manual *m);

#endif
