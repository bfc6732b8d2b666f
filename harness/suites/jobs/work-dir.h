/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directory of work that goes on after it was killed (a gate, a shrink):
 * one process at a time, found again by the state file in it.
 *
 *   OUTPUT/KIND/NAME-20260131T235959Z-5f0c/
 *       FILE    JSON with "state" and "started_at"
 *       lock
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_JOBS_WORK_DIR_H
#define ORDEAL_HARNESS_JOBS_WORK_DIR_H

#include <stdint.h>

#include "base/error.h"

/* Its path; makes nothing.  The caller frees. */
char *work_dir_new(const char *output, const char *kind, const char *name,
                   int64_t wall_ns);

/* The newest whose state is not "finished"; NULL: none.  The caller frees. */
char *work_dir_last(const char *output, const char *kind, const char *file);

/* The descriptor that holds the lock; -1 and CONFIG: another process does. */
int work_dir_lock(const char *dir, struct error *err);

#endif
