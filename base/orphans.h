/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds and ends processes of ours that belong to a directory of ours, whoever
 * their parent is now.
 */
#ifndef ORDEAL_BASE_ORPHANS_H
#define ORDEAL_BASE_ORPHANS_H

#include "base/clock.h"
#include "base/error.h"

/* How a process shows that it belongs to DIR. */
enum orphans_by {
    ORPHANS_QEMU,   /* a QEMU with DIR/... in an argument */
    ORPHANS_NBDKIT, /* an nbdkit, likewise */
};

/*
 * SIGKILLs every such process of this user but ourselves, and returns when all
 * have ended (a zombie has: nothing of it runs, and reaping is its parent's).
 * Returns how many there were, -1 when some live at the deadline.
 */
int orphans_end(enum orphans_by by, const char *dir, int64_t deadline_ns,
                struct error *err);

/* How many there are. */
int orphans_count(enum orphans_by by, const char *dir);

#define ORPHAN_NONE (-1)    /* none runs */
#define ORPHAN_UNKNOWN (-2) /* it cannot be seen; the error says why */

/* The QEMU of ours that runs the guest 'name': a pidfd, which the caller
 * closes, and its pid; or one of the above. */
int orphans_open_machine(const char *name, int *ret_pid, struct error *err);

#endif
