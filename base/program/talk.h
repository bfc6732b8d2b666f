/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A program of a user's that answers lines with lines, on its standard input
 * and output.  It may hang, die and write what it likes.
 *
 *   talk_init -> talk_start -> talk_ask ... -> talk_end -> talk_start ...
 *             -> talk_release
 *
 * talk_wait() takes the place of talk_ask() for a program that runs to its end.
 *
 * It ends with us, however we end (ordeal-leash).  What it says on standard
 * error is read while it is asked, and kept in a file up to a limit.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_BASE_PROGRAM_TALK_H
#define ORDEAL_BASE_PROGRAM_TALK_H

#include <stdatomic.h>
#include <sys/types.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/error.h"

#define LEASH_PROGRAM "ordeal-leash"
#define LEASH_FD 3

/* Of one line, in either direction. */
#define TALK_LINE_BYTES_MAX (1u << 20)
/* Of all that a program, and those started after it, say on standard error. */
#define TALK_LOG_BYTES_MAX (64u << 10)
/* The error of an attempt that met a limit of Ordeal's client begins so. */
#define TALK_OVER_LIMIT "over_limit: "

enum talk_outcome {
    TALK_ANSWERED,
    TALK_SILENT,   /* no line before the deadline */
    TALK_ENDED,    /* it closed its output, or ended */
    TALK_TOO_LONG, /* a line beyond the limit */
};

struct talk {
    pid_t pid; /* of its leash; 0: none runs */
    int in, out, err, leash;
    int input; /* borrowed; standard input of the next start. -1: a pipe */
    int log;   /* -1: what it says is dropped */
    /* Borrowed; lines that precede the program's /etc/hosts. NULL: none. */
    const char *hosts;
    size_t logged;
    struct buf read; /* from its output, not yet asked for */
    bool cut;        /* talk_wait() has dropped old output */
    char said[256];  /* the end of what it says */
};

/* 'log' NULL: none. */
int talk_init(struct talk *t, const char *log, struct error *err);
void talk_release(struct talk *t); /* ends it; zeroed is no good */

/*
 * argv is looked up in PATH, from 'directory' (NULL: ours), and runs in the
 * network of that process (0: ours).  A program that cannot be started ends at
 * once, and says why on standard error.
 */
int talk_start(struct talk *t, const char *const argv[], const char *directory,
               pid_t network, struct error *err);

/*
 * Replace talk_start() and talk_end() for a process that is not ours to end. It
 * must get ret_theirs: a socket for both directions, and its standard error.
 */
int talk_attach(struct talk *t, pid_t pid, int ret_theirs[2],
                struct error *err);
void talk_detach(struct talk *t);

/* Sends the line, which ends in a newline, once; the answer, without its own,
 * replaces what is in 'ret'. With "" it only reads the next line. */
enum talk_outcome talk_ask(struct talk *t, const char *line,
                           int64_t deadline_ns, struct buf *ret);

#define TALK_TIMED_OUT (-1)
#define TALK_CANCELLED (-2) /* by *stop, or by a new signal (signals.h) */

/*
 * Waits for its end, and then ends all that it started. Returns its exit status
 * as a shell reports it, or one of the above. t->read has its output, or at
 * least the last TALK_LINE_BYTES_MAX / 2 of it. 'stop' may be NULL.
 */
int talk_wait(struct talk *t, int64_t timeout_ns, const atomic_bool *stop);

#define TALK_ENDING_MAX 80

/* Returns whether the status of talk_wait() is not one that the program chose,
 * and then describes it: "was killed by signal 9". */
bool talk_ended_badly(int status, int64_t timeout_ns,
                      char ret[static TALK_ENDING_MAX]);

/* Kills it and all that it started.  None runs: fine. */
void talk_end(struct talk *t);

/* The last line of that, for an error; "" when it said nothing. */
const char *talk_last_line(struct talk *t);

/* Our remark among its output. */
void talk_note(struct talk *t, const char *fmt, ...) PRINTF_LIKE(2, 3);

#endif
