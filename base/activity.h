/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells the user what takes long. Work that can be slow names itself:
 *
 *   ACTIVITY("pulling %s", reference);
 *
 * The activity lasts to the end of its block. Once it is five seconds old, the
 * log gets "working: pulling redis:7 (5 s)", and a reminder from time to time.
 * Of several such activities the newest is the most specific, so only that one
 * is logged. Quick work prints nothing.
 *
 * Threads: safe from any. A child that is forked during an activity must exec.
 */
#ifndef ORDEAL_BASE_ACTIVITY_H
#define ORDEAL_BASE_ACTIVITY_H

#include "base/cleanup.h"
#include "base/clock.h"

#define ACTIVITY_SLOW_NS (5 * NS_PER_S)
#define ACTIVITY_REMINDER_NS (15 * NS_PER_S)

#define ACTIVITY(...)                                                          \
    CLEANUP(activity_end)                                                      \
    __attribute__((unused)) struct activity *activity =                        \
        activity_begin(__VA_ARGS__)

/* Activities are hidden until a program asks for them. */
void activity_show(bool shown);

/* An empty text is no activity. */
struct activity *activity_begin(const char *fmt, ...) PRINTF_LIKE(1, 2);
void activity_end(struct activity **a);
/* Adds what it waits for to the newest activity of this thread; "": nothing. */
void activity_set_detail(const char *detail);

/* A loop that polls reports for itself: whenever standard error has been silent
 * for too long, it logs what it waits for. */
bool activity_is_due(void);
void activity_log(const char *text, int64_t elapsed_ns);

#endif
