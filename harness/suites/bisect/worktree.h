/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A git worktree in which a bisection builds its commits. It lies in the cache,
 * where no build tool finds the user's checkout above it.
 *
 *   worktree_open -> (worktree_begin_build -> worktree_poll_build*)*
 *                 -> worktree_close
 *
 * Shells wait for the end of pipes from this process. So the build ends and the
 * worktree is removed even after SIGKILL.
 *
 * Threads: the main thread.
 */
#ifndef ORDEAL_HARNESS_BISECT_WORKTREE_H
#define ORDEAL_HARNESS_BISECT_WORKTREE_H

#include <stdint.h>
#include <sys/types.h>

#include "base/error.h"

/* Zeroed: there is none. */
struct worktree {
    const char *checkout; /* borrowed */
    char *path;
    pid_t remover;
    int lifeline;  /* the remover acts when it is closed */
    pid_t builder; /* 0: no build is under way */
    int build_lifeline;
};

/* Returns a name that no worktree has. The caller frees. */
char *worktree_new_name(void);

/* The name may be that of a worktree which a lost host has left. */
int worktree_open(struct worktree *w, const char *checkout, const char *name,
                  struct error *err);
/* Also ends its build. */
void worktree_close(struct worktree *w);

/* Checks the commit out, without any file of an earlier build, and runs the
 * command (may be NULL) at its top. The output goes to 'log'. */
int worktree_begin_build(struct worktree *w, const char *commit,
                         const char *command, const char *log,
                         struct error *err);
/* Returns whether the build has ended, and then sets whether it succeeded. */
bool worktree_poll_build(struct worktree *w, bool *ret_built);

/* Returns the last line of a build's log, or "". The caller frees. */
char *worktree_last_line(const char *log);

#endif
