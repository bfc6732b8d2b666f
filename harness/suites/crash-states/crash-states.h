/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every node's disk at one moment of a run, after a power cut there: a flush
 * that had not come yet leaves many legal states.  The cluster is started on
 * one after the other, asked for all that the run read, and judged by the
 * history up to the moment.
 *
 * The run must have recorded its disks ('run --record-disks').
 */
#ifndef ORDEAL_HARNESS_CRASH_STATES_CRASH_STATES_H
#define ORDEAL_HARNESS_CRASH_STATES_CRASH_STATES_H

#include <jansson.h>
#include <stdbool.h>

#include "base/error.h"

struct crash_options {
    const char *bundle;
    int64_t at_ns;    /* of the run; negative: its last acknowledged moment */
    unsigned moments; /* instead: so many, by classes of file operations */
    bool each_class;  /* instead: one moment of each class */
    const char *disk_model; /* NULL: the run's */
    const char *node;       /* which alone loses power; NULL: all do */
    uint64_t first, count;  /* states of each by their numbers, from 1 */
    /* What became of each, as soon as that is known:
     * {"state","at_ns","disk_model","lost_changes","lost_sectors","lost",
     * "result","why"} with the results "recovers", "does not serve",
     * "violation"; "node", "operation" and "file" of a chosen moment; "same_as"
     * if an earlier state had the same disks. Borrowed. */
    void (*tell)(void *ctx, const json_t *state);
    void *ctx;
};

/* *ret_bad: whether a state did not recover, with which it ended. */
int crash_states(const struct crash_options *o, bool *ret_bad,
                 struct error *err);

#endif
