/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the crash reports of language runtimes in the lines of one log: panics,
 * failed assertions, sanitizer reports and exceptions with their stacks. It
 * also finds the error lines that belong to no report. No word of a message
 * excuses it: the analyzer knows which faults touched it.
 *
 *   log_scan_new -> (log_scan_line | log_scan_idle)* -> log_scan_free
 *
 * A report ends at the first line that is not part of it, or when the log has
 * been quiet for a while.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_LOGS_SCAN_H
#define ORDEAL_HARNESS_DEPLOYMENT_LOGS_SCAN_H

#include "base/clock.h"
#include "systems/crash-rules.h"

#define LOG_SCAN_QUIET_NS (500 * NS_PER_MS)
#define LOG_SCAN_LINE_MAX 400 /* bytes of a quoted line, with its NUL */
#define LOG_SCAN_QUOTE_MAX 24 /* lines */

struct log_report {
    /* assertion, sanitizer, panic, exception, fatal, message, or error: a line
     * of that level, which is nothing but a suspect. */
    const char *kind;
    char text[LOG_SCAN_LINE_MAX];  /* the line that says what went wrong */
    char frame[LOG_SCAN_LINE_MAX]; /* innermost outside the runtime, or "" */
    char quote[LOG_SCAN_QUOTE_MAX][LOG_SCAN_LINE_MAX];
    unsigned quote_count;
    /* False: the program handled it, or it is ignored. It can still explain an
     * exit. */
    bool finding;
    bool suspect;      /* no finding, and not ignored */
    bool serious;      /* only a bug can raise it */
    bool uncaught;     /* it ended a thread, a task or a process */
    bool excusable;    /* a fault can cause it */
    bool ends_process; /* a finding only if a process has ended with it */
};

struct log_scan;
typedef void log_scan_sink(void *ctx, const struct log_report *report);

/* Borrows 'rules'. */
struct log_scan *log_scan_new(const struct crash_rules *rules,
                              log_scan_sink *sink, void *ctx);
/* Ends the last report. NULL is fine. */
void log_scan_free(struct log_scan *s);

void log_scan_line(struct log_scan *s, const char *line, int64_t now_ns);
void log_scan_idle(struct log_scan *s, int64_t now_ns);

#endif
