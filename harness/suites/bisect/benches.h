/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The places in which a bisection builds and runs commits. There are several,
 * so that the next commits are built while the present one runs.
 *
 *   benches_open -> (bench_begin, then bench_poll until it is built)*
 *                -> benches_close
 *
 * Threads: the main thread.
 */
#ifndef ORDEAL_HARNESS_BISECT_BENCHES_H
#define ORDEAL_HARNESS_BISECT_BENCHES_H

#include "harness/suites/bisect/search.h"
#include "harness/suites/bisect/state.h"
#include "harness/suites/bisect/worktree.h"

/* One more than can be wanted at once: runs outlast the wish for them. */
#define BENCH_COUNT (BISECT_WISHES_MAX + 1)

struct bench {
    struct worktree worktree;
    char *name;                   /* of the worktree */
    char *scenario;               /* a file whose system lies in the worktree */
    struct bisect_commit *commit; /* built or being built, or NULL */
    char *log;                    /* of that build */
    unsigned running;             /* the caller counts them */
};

struct benches {
    const struct bisect_state *state;
    const char *dir;
    struct bench all[BENCH_COUNT];
};

/* Borrows both arguments. The worktrees get the name that the state has. */
int benches_open(struct benches *b, const struct bisect_state *state,
                 const char *dir, struct error *err);
void benches_close(struct benches *b);

/* Removes the worktrees of an earlier start. Returns whether there were any. */
bool benches_remove_old(const struct bisect_state *state);

/* Returns the bench that has this commit, or NULL. */
struct bench *benches_find(struct benches *b, const struct bisect_commit *c);

static inline bool
bench_is_building(const struct bench *bench)
{
    return bench->worktree.builder > 0;
}

/* Starts to build the commit on a bench that is idle. */
int bench_begin(const struct benches *b, struct bench *bench,
                struct bisect_commit *c, struct error *err);
/* Returns whether its build has just ended. If that has failed, the commit is
 * marked as skipped, and the bench is empty. */
bool bench_poll(struct bench *bench);
/* Ends its build, and empties it. */
int bench_cancel(const struct benches *b, struct bench *bench,
                 struct error *err);

#endif
