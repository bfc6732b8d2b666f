/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel tells an unprivileged FUSE server of no sync, syncfs or
 * sync_file_range. So a seccomp filter stops these calls in a node's services,
 * and a thread of its first process passes them on as an ioctl on /data.
 *
 *   mount /data -> sync_calls_forward -> start services
 *
 * Threads: the caller's is filtered, with all of its later children.
 */
#ifndef ORDEAL_DATAFS_SYNC_CALLS_H
#define ORDEAL_DATAFS_SYNC_CALLS_H

#include <fcntl.h>
#include <stdint.h>
#include <sys/ioctl.h>

struct sync_call {
    uint64_t file; /* the inode of a sync_file_range; 0: flush everything */
    int64_t offset, length;
    int64_t caller; /* a thread */
};

#define SYNC_CALL_IOCTL _IOW('O', 0x51, struct sync_call)
/* Marks an open that is only made for its close, at which the kernel sends the
 * file's dirty mapped pages. The disk's model ignores both. */
#define SYNC_CALL_FETCH_FLAGS (O_APPEND | O_ASYNC | O_NOATIME | O_NONBLOCK)

/* Returns false if the host forbids such a filter, as it does below another
 * seccomp listener. */
bool sync_calls_forward(void);

#endif
