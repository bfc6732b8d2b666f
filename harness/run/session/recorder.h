/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns what is done in a session into steps that do it again.
 *
 * A replay that passes must have set the scene, so a step that succeeded must
 * succeed again. But a fix often makes the system refuse what it had served.
 * So an operation is optional if a correct system might refuse it: it was sent
 * to a backup, its node or half of its group was under a fault, or it was a
 * read or showed a violation under any fault.
 *
 *   recorder_init -> (begin, [failover], action, end ...) -> recorder_release
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_RUN_SESSION_RECORDER_H
#define ORDEAL_HARNESS_RUN_SESSION_RECORDER_H

#include "harness/run/session/aliases.h"
#include "harness/scenario/steps.h"

struct recorder {
    struct aliases *aliases;
    struct steps *steps;
    json_t *results;               /* for each step: an object, or null */
    uint64_t fault_ids[STEPS_MAX]; /* of the steps whose fault is active */
    bool violated;                 /* a response has shown a violation */
    size_t violation;              /* the first such step */
    int64_t began_ns, ended_ns;    /* of this action; of the last step */
    size_t ended_count;            /* the steps up to 'ended_ns' */
    double rate;                   /* of the last step of the load */
    bool full;                     /* steps were dropped */
};

struct recorded_ask {
    const char *capability; /* NULL for a user's own workload */
    const char *function;
    const json_t *args;
    json_t *result; /* NULL: it failed or timed out */
    unsigned node;  /* that was asked last */
    bool addressed; /* the user chose that node */
    bool violation;
    node_set faulted;
};

struct recorded_fault {
    uint64_t id;
    const char *name;
    const json_t *params;
    node_set nodes;
    bool fixed; /* only these nodes can have it, whichever is the primary */
    bool confirmed;
};

void recorder_init(struct recorder *r, struct aliases *aliases);
void recorder_release(struct recorder *r);

/* These two enclose each action, also one that adds no step. */
void recorder_begin(struct recorder *r, int64_t now_ns);
void recorder_end(struct recorder *r, int64_t now_ns);

void recorder_failover(struct recorder *r, node_set successors);
void recorder_ask(struct recorder *r, const struct recorded_ask *ask);
void recorder_fault(struct recorder *r, const struct recorded_fault *fault);
void recorder_heal(struct recorder *r, uint64_t id);
void recorder_load(struct recorder *r, double rate);

/* Returns the steps as a file has them. If clients are at work or the last step
 * is a fault, one more step ends that at 'now_ns'. CONFIG: too few or many. */
json_t *recorder_write(const struct recorder *r, int64_t now_ns,
                       struct error *err);

#endif
