/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The supply of resources that are allocated for good. Each can be won only
 * once, so clients get one fresh resource at a time, and race for it until it
 * is sold out.
 *
 * A workload does not know how long it will run. So each time that half of what
 * was left is used up, fresh resources come four times less often. A burst
 * stops at the first half, and a few are saved for the test of progress.
 *
 * One early resource is the spare, for which only the audit asks. A refusal of
 * the newest may mean that it does not exist, but the spare lies below one that
 * was granted.
 *
 * Threads: the runner calls a workload under one lock.
 */
#ifndef ORDEAL_WORKLOADS_SUPPLY_H
#define ORDEAL_WORKLOADS_SUPPLY_H

#include "workloads/workload.h"

#define SUPPLY_SPARE 2

enum spare { SPARE_UNPROVEN, SPARE_FREE, SPARE_TAKEN };

/* Set 'total' and 'stock', and zero the rest. Resource 0 is fresh at first. */
struct supply {
    int64_t total, stock;
    int64_t newest; /* no client has asked for a higher resource */
    int64_t grants; /* of the newest */
    bool failed;    /* a reserve of the newest has, so it may not exist */
    uint64_t steps; /* since the newest was fresh */
    enum spare spare;
};

/* Returns whether only the audit asks for the resource. */
bool supply_is_spare(const struct supply *s, int64_t resource);

/* Counts a step, and returns whether the newest resource is not sold out. */
bool supply_advance(struct supply *s, const struct workload *w);

/* Records the ending of a reserve. */
void supply_record(struct supply *s, int64_t resource,
                   const struct attempt_result *r);

#endif
