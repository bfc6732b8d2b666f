/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The private, short directories that hold what lives outside this process:
 * /var/tmp/ordeal-UID/XXXXXXXX, or below $TMPDIR.  Machines' disks need a place
 * that is no memory and outlasts a login.  Short because a unix socket's path
 * ends at 108 bytes: below a long $TMPDIR, a directory goes by the path
 * /tmp/ordeal-UID/XXXXXXXX/XXXXXXXX, whose third part is a link to
 * $TMPDIR/ordeal-UID.
 *
 * Each holds a file 'owner' ("PID START-TICKS RUN-ID"), by which another
 * process tells a living cluster from one whose driver died.
 */
#ifndef ORDEAL_PROVIDER_RUNTIME_DIR_H
#define ORDEAL_PROVIDER_RUNTIME_DIR_H

#include <stddef.h>

#include "base/error.h"

#define RUNTIME_DIR_SIZE 64
#define RUNTIME_DIR_COUNT_MAX 256

/*
 * Makes a fresh directory, mode 0700, owned by us; refuses a parent that is a
 * link or another user's.  run_id is only noted inside.
 */
int runtime_dir_create(const char *run_id, char ret[static RUNTIME_DIR_SIZE],
                       struct error *err);

/* The same with a name that was ours before; it may exist. */
int runtime_dir_adopt(const char *path, const char *run_id, struct error *err);

/* Removes it, and the directory above when that is empty now. */
int runtime_dir_remove(const char *path, struct error *err);

/* Whether its owner is alive in another PID namespace, such as a container that
 * shares /tmp. The pids in such a directory mean nothing here. */
bool runtime_dir_is_foreign(const char *path);

/* All of this user's, living or left over, but no foreign ones; at most
 * RUNTIME_DIR_COUNT_MAX. Restores links that /tmp has lost. */
size_t runtime_dir_list(char (*ret)[RUNTIME_DIR_SIZE], size_t max);

/* Whether it was made with another $TMPDIR: its path is below /tmp, and this
 * process has a $TMPDIR elsewhere that it can use. */
bool runtime_dir_is_aside(const char *path);

/* Whether 'path' is a directory of ours in the sense above. */
int runtime_dir_check(const char *path, struct error *err);

/* Whether the process that made it is alive; its pid if so. */
bool runtime_dir_owner(const char *path, int *ret_pid);

/* Before what its dead driver left is ended: 1: it is there; 0: it is gone;
 * -1: it is not ours, or the driver is alive. */
int runtime_dir_is_left(const char *path, struct error *err);

/* Copies a log, or the end of one above COLLECT_FILE_BYTES_MAX. */
int runtime_dir_copy_out(const char *from, const char *to, struct error *err);
/* Copies the files of 'from' that match the glob into 'dir'. None is fine. */
int runtime_dir_copy_all(const char *from, const char *pattern, const char *dir,
                         struct error *err);

#endif
