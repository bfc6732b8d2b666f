/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where the remote of local nodes finds one: endpoint.directory is a directory
 * of this host, in which the provider notes the node's first process each time
 * it powers the node on (nodes/local-node.h).
 */
#ifndef ORDEAL_REMOTE_LOCAL_H
#define ORDEAL_REMOTE_LOCAL_H

#include <sys/types.h>

#include "remote/remote.h"

/* Programs of this host that a node finds; what is no Debian package comes
 * last, so that it hides none. */
#define REMOTE_LOCAL_PATH                                                      \
    "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin"

int local_note_process(const char *dir, pid_t pid, struct error *err);

/* False: the node is off. */
bool local_find_process(const char *dir, pid_t *ret);

/* Starts a program in the node, as the leader of a process group, with this
 * standard input and output. Returns its pid, which the caller reaps, or 0. */
pid_t local_spawn(const struct remote *r, const char *const argv[], int input,
                  int output);

/* Reads a file below /data without a program. It fails for other remotes, and
 * for a path with a link. */
int local_read_data(const struct remote *r, const char *path, struct buf *ret,
                    struct error *err);

/* Returns 1 if the driver could do the program's work without starting it, and
 * 0 if it must be run.  'first' is the node's first process. */
int local_exec_direct(const struct remote *r, pid_t first,
                      const char *const argv[], int64_t deadline_ns,
                      struct exec_result *ret, struct error *err);

#endif
