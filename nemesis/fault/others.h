/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which faults are in force, so that each vouches for itself only.  A heal
 * leaves alone what another fault keeps as it is, and a proof does not ask for
 * what another fault hides: its own rule is gone, or there, whatever the rest
 * of the cluster looks like.
 *
 * The wrappers in fault.c keep the list: a fault is on it from its inject until
 * its heal is proven.  There is one of a kind at most.
 *
 * Threads: the nemesis thread changes it; those of a fanout read it.
 */
#ifndef ORDEAL_NEMESIS_FAULT_OTHERS_H
#define ORDEAL_NEMESIS_FAULT_OTHERS_H

#include "nemesis/fault/fault.h"

#define OTHERS_MAX 64 /* kinds of faults */

struct others {
    struct {
        const struct fault_ops *ops;
        node_set targets;
    } list[OTHERS_MAX];
    unsigned count;
};

void others_add(struct others *o, const struct fault *f);
void others_remove(struct others *o, const struct fault *f);

/* The nodes on which a fault other than 'f' hides any of 'what' (bits of enum
 * fault_hides). */
node_set others_hide(const struct fault *f, unsigned what);

/* {"kill": ["n1"], ...}: all but 'f'.  New reference; NULL: there is none. */
json_t *others_to_json(const struct fault *f);

#endif
