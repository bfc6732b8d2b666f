/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Text from clients, nodes and files must not control the user's terminal. So
 * programs filter all of stdout and stderr: escape sequences and control
 * characters other than tab, newline and NUL are dropped, and so are known
 * secrets (redact.h).
 */
#ifndef ORDEAL_BASE_TEXT_TERMINAL_H
#define ORDEAL_BASE_TEXT_TERMINAL_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Switches the filter. Commands that print exact data or draw a whole screen
 * switch it off. Call it while the process has one thread. */
void terminal_filter(bool on);

/* Returns standard output without the filter, after flushing that. */
FILE *terminal_unfiltered(void);

/* Writes one of our own escape sequences to standard error. */
void terminal_control(const char *sequence);

/* Returns the time since the last write to the filtered standard error. */
int64_t terminal_silence_ns(void);

/* Whether --verbose was given. Child processes inherit the variable. */
#define TERMINAL_VERBOSE "ORDEAL_VERBOSE"
bool terminal_is_verbose(void);

/* Returns the width of the terminal, or 0 if 'fd' is none. */
unsigned terminal_columns(int fd);

/* Returns the words that fit so many columns (0: all), with " ..." for the
 * rest. The caller frees. */
char *terminal_cut(const char *text, size_t columns);

/* Prints whole lines to stdout or stderr. A terminal gets them wrapped at
 * spaces, and hanging below a label of 'indent' columns. A path after the label
 * stays whole, and a command of ours is continued with a backslash. */
void terminal_print(FILE *to, const char *text, size_t indent);
void terminal_printf(FILE *to, size_t indent, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Returns what terminal_print() shows on a terminal of this width. The caller
 * frees. */
char *terminal_wrapped(const char *text, size_t width, size_t indent);

/* Drops what the filter drops, except secrets. Returns the new length. */
size_t terminal_strip(char *text, size_t len);

#endif
