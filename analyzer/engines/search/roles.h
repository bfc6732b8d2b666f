/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which of several open calls it was that took effect need not be decided when
 * it did.  Two explanations that come to the same state, and differ in one open
 * call that they used, show that either can play this role; one of them is kept
 * with the role.  At the end calls are found for all roles at once (a matching;
 * Kuhn 1955, Berge 1957).
 *
 * What comes out is a proposal: other calls in between may forbid it, so the
 * order must be replayed.
 *
 * Threads: one.  All memory is counted in the budget.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_SEARCH_ROLES_H
#define ORDEAL_ANALYZER_ENGINES_SEARCH_ROLES_H

#include "analyzer/engines/search/space.h"

#define ROLES_BITS 27 /* of the number of a use */
#define ROLES_NONE ((UINT32_C(1) << ROLES_BITS) - 1)

/* That an explanation used an open call. */
struct role_use {
    uint32_t previous; /* the explanation's use before; or NONE */
    uint32_t count;    /* of its uses, this one included */
    uint32_t call;
    uint32_t now;  /* the rank up to which calls had come */
    uint32_t role; /* another use of the same role, up to the first */
};

struct roles {
    struct budget *b;
    struct role_use *uses;
    uint32_t count, cap;
};

void roles_release(struct roles *r);

/* Another use after 'previous'; NONE: memory, and the explanation has none. */
uint32_t roles_add(struct roles *r, uint32_t previous, uint32_t call,
                   uint32_t now);

/* Two explanations, by their last uses, came to the same. */
void roles_meet(struct roles *r, uint32_t x, uint32_t y);

/* Whether an explanation is known by its uses, and has no more of them than
 * there are open calls. */
bool roles_may_cast(const struct roles *r, uint32_t last, uint32_t open_count);

/*
 * Changes the open calls in an order of all calls, whose last use is 'last', so
 * that none comes twice.  False: it cannot be done, or memory.
 */
bool roles_cast(struct roles *r, struct space *space, uint32_t last,
                uint32_t *order, uint32_t count);

#endif
