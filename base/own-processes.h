/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices when a process of Ordeal's own ends or stalls. Whoever starts one
 * that nodes depend on adds it here, and releases it before ending it.
 *
 *   own_process_add -> own_processes_look ... -> own_process_release
 *
 * An added process must neither end nor stall. Any other descendant with the
 * name "ordeal-*" may end, because its caller sees that, but must not stall. A
 * stall is a second of being stopped, or for an added process ten seconds in
 * one uninterruptible call. A stopped process is then continued, so that the
 * run can end. The system's processes, below a shim, are never looked at.
 *
 * Threads: any. There is one list for this process.
 */
#ifndef ORDEAL_BASE_OWN_PROCESSES_H
#define ORDEAL_BASE_OWN_PROCESSES_H

#include <stdint.h>
#include <sys/types.h>

#include "base/error.h"

#define OWN_FAILURE_TEXT_MAX 160
/* The note at whose "since_ns" the evidence about the system ends. */
#define OWN_FAILURE_NOTE "own_failure"

enum own_life : uint8_t {
    OWN_NEEDED,
    OWN_REPLACED, /* its owner starts another; its descendants are ours too */
};

struct own_failure {
    char text[OWN_FAILURE_TEXT_MAX];
    int64_t since_ns; /* monotonic; until then the process was fine */
};

/* The name is for users: "the file system of n1". */
void own_process_add(pid_t pid, enum own_life life, const char *fmt, ...)
    PRINTF_LIKE(3, 4);

/* It is a failure if it has ended by now. An unknown pid is fine. */
void own_process_release(pid_t pid);

/* Records a failure that only the caller can see. */
void own_failure_report(const char *text);

/* While this is set, Ordeal itself stops its processes. */
void own_processes_allow_stops(bool allowed);

/* Call it several times a second; it limits its own cost. */
void own_processes_look(void);

/* A last look, which waits until each possible stall has ended or counts. */
void own_processes_settle(void);

/* Returns and forgets the earliest failure so far. A later look finds a process
 * again that has ended and was not released. */
bool own_failure_take(struct own_failure *ret);

#endif
