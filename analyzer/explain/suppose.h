/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Suppositions: whether calls contradict each other whichever of the other
 * calls took effect.
 *
 * Each call of a problem is given a role:
 *
 *   firm   it happened, as it was recorded (without an answer: at some time)
 *   maybe  it happened in its interval as it was recorded, or not at all
 *   out    it did not happen
 *
 * INVALID says: no set of calls that has all firm ones and any of the maybe
 * ones has an order.  With nothing out this is a property of the firm calls in
 * their history, and it is kept when more calls are made firm: whoever believes
 * the firm calls cannot explain them, no matter what else is left away.  A core
 * found by erasing calls has no such property (a read whose writer was erased
 * contradicts all by itself), so cores are made by suppositions.
 *
 * The search is that of engines/search/configurations.c.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_ANALYZER_EXPLAIN_SUPPOSE_H
#define ORDEAL_ANALYZER_EXPLAIN_SUPPOSE_H

#include "analyzer/engines/search/space.h"
#include "analyzer/engines/search/window.h"

/* States and steps are remembered from one question to the next: shrinking asks
 * nearly the same one hundreds of times. */
struct suppose {
    struct budget memory; /* of the space */
    struct space space;
};

/* The problem must have a model with step; it and *s stay where they are. */
void suppose_init(struct suppose *s, const struct problem *p);
void suppose_release(struct suppose *s);

/*
 * 'role' has an enum supposed per call of the problem; calls invoked after rank
 * 'end' are out.  VALID: if 'ret_order' is not NULL, *ret_order has the calls
 * with effect that explain it (malloc'd).  UNKNOWN: a limit was reached.
 */
enum verdict suppose_decide(struct suppose *s, const uint8_t *role,
                            uint32_t end, struct budget *b,
                            uint32_t **ret_order, uint32_t *ret_count);

#endif
