/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A further 'ordeal' command as a child process. Its output goes to files, so
 * it can finish its work when its parent is killed. Its input is a socket, so
 * it then gets no further work.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_CHILD_H
#define ORDEAL_HARNESS_GATE_CHILD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/error.h"

/* Zeroed: there is none. */
struct child {
    pid_t pid;
    uint64_t start_ticks;
    int input;
    char *out_path, *log_path;
    size_t out_read; /* bytes */
};

/* Starts a program with its output in these files, and its input from a
 * descriptor or, with -1, empty. Returns 0 or an errno. */
int child_launch(const char *const argv[], int input, const char *out_path,
                 const char *log_path, pid_t *ret_pid);

/* Returns the last line of such a log. The caller frees it. */
char *child_last_line(const char *log_path);

/* Appends "--NAME" and the value, unless that is NULL. */
void child_add_option(json_t *words, const char *name, const char *value);

/* Runs this program with the words, a list of strings (taken). Output goes to
 * STEM.out and STEM.log. */
int child_start(struct child *c, json_t *words, const char *stem,
                struct error *err);

/* Sends a line; 'last' closes the input after it. NULL only closes it. */
void child_send(struct child *c, const char *line, bool last);

/* Returns its next complete line of JSON, or NULL. New reference. */
json_t *child_next_line(struct child *c);

bool child_has_ended(const struct child *c);

/* Reaps an ended child and removes its files. Returns the last line of its log,
 * which the caller frees. */
char *child_reap(struct child *c);

#endif
