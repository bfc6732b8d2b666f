/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which of a daemon's files the power cuts of a local node reach.
 *
 *   /data, with /data/opt        covered: unflushed writes are lost
 *   /tmp, /run, /root, /dev/shm  empty after each cut
 *   the host's directories       read-only
 *   logs, an image's root        untouched, so data there has escaped
 *
 * A log in /data/log is data if a restarting daemon reads it, and later cuts
 * cover the logs that the daemon writes. A file in an image's root is data if
 * it changes while the daemon serves, and is neither a runtime file nor a log.
 *
 * Threads: any.
 */
#ifndef ORDEAL_DATAFS_COVERAGE_H
#define ORDEAL_DATAFS_COVERAGE_H

#include "devices/datafs/board.h"

/* Counts a written file. The caller has the board's lock. */
void coverage_note_write(struct board *b, const char *path);

/* Sets "covered_files", "covers_logs" and "escaped_files" of the node in the
 * directory. */
void coverage_describe(struct board *b, const char *dir, json_t *evidence);

#endif
