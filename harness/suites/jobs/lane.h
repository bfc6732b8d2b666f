/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A lane is one child process of a pool (harness/suites/jobs/pool.h), so what
 * goes wrong in one trial, up to the death of its driver, reaches no other.
 *
 *   lane_spawn | lane_fork -> (lane_send, lane_next_line)* -> lane_release
 *
 * The output goes to the files STEM.out and STEM.log, so the process can finish
 * its trial when its parent is killed. The input is a socket, so it then gets
 * no further one.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_JOBS_LANE_H
#define ORDEAL_HARNESS_JOBS_LANE_H

#include "harness/suites/jobs/runner.h"
#include "harness/suites/ledger/ledger.h"

/* Zeroed: there is no process. */
struct lane {
    pid_t pid;
    uint64_t start_ticks;
    int input, output;
    int64_t offset;  /* of the next line of the output */
    char *stem;      /* NULL after lane_fork() */
    bool keep_files; /* at lane_release() */
    int wait_status; /* once it has ended */

    /* The pool's. */
    unsigned weight;      /* lanes that it stands for; 0 between two trials */
    unsigned trials_left; /* that the process will still take */
    bool is_command, signalled;
    bool waits;    /* as its job says */
    bool violated; /* its trial has recorded a violation, and may still run */
    const struct ledger_trial *trial; /* that runs now, or NULL */
    char *bundle;                     /* of that trial, once it is known */
    int64_t started_ns;               /* on the pool's clock */
    void *ctx;                        /* of the job */
};

/* Appends "--NAME" and the value, unless that is NULL. */
void lane_add_option(json_t *words, const char *name, const char *value);

/* Runs this program with the words, a list of strings (taken). runner.h
 * explains 'tied'. */
int lane_spawn(struct lane *l, struct runner *r, json_t *words,
               const char *stem, bool tied, struct error *err);

/* Calls 'body' in a copy of this process, which keeps the terminal and ends
 * with its parent. What it writes to 'lines' is its output; it returns its
 * status. Only the host's runner can reap it. */
int lane_fork(struct lane *l, int (*body)(void *ctx, int lines), void *ctx,
              struct error *err);

/* Makes the files of another stem, which its process is about to use. */
int lane_move(struct lane *l, const char *stem, struct error *err);

/* Sends a line; 'last' closes the input after it. NULL only closes it. */
void lane_send(struct lane *l, const char *line, bool last);

/* Returns the next whole line of JSON after '*offset', or NULL. New reference.
 */
json_t *lane_next_line(int output, int64_t *offset);

/* Returns the last line of its log, or NULL. The caller frees. */
char *lane_last_message(const struct lane *l);

/* Says how an ended process ended, with the last line of its log. To free. */
char *lane_describe_end(const struct lane *l);

void lane_remove_files(const char *stem);
void lane_release(struct lane *l);

#endif
