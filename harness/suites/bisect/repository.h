/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads the commits of a bisection from the user's git repository.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_BISECT_REPOSITORY_H
#define ORDEAL_HARNESS_BISECT_REPOSITORY_H

#include "harness/suites/bisect/search.h"
#include "harness/suites/bisect/state.h"

/* Sets the state's ids from the user's revisions. A 'good' on another branch
 * stands for the commit at which that branch forked. It may be NULL. */
int repository_find_ends(struct bisect_state *s, const char *good,
                         const char *bad, struct error *err);

/* Fills and seals a zeroed history with the newest BISECT_COMMITS_MAX. */
int repository_load_history(const struct bisect_state *s,
                            struct bisect_history *h, struct error *err);

#endif
