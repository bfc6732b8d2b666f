/* SPDX-License-Identifier: Apache-2.0 */
/*
 * 'ordeal shell' in the terminal of a run that waits for a person.  It has the
 * terminal for itself: Ctrl-C there is its own, and the run's progress line
 * rests meanwhile.
 */
#ifndef ORDEAL_HARNESS_RUN_RUN_SHELL_H
#define ORDEAL_HARNESS_RUN_RUN_SHELL_H

#include <sys/types.h>
#include <termios.h>

struct run_shell {
    pid_t pid; /* 0: none */
    struct termios modes;
};

/* Nothing happens where standard input and error are no terminal. */
void run_shell_open(struct run_shell *s, const char *cluster);

/* False: there is none, or it was left; the terminal is the run's again. */
bool run_shell_is_open(struct run_shell *s);

/* Ends it, after some time to leave by itself. */
void run_shell_close(struct run_shell *s);

#endif
