/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a run's workers still owe, by the rules of the checkers. It tells the
 * driver how long to wait before it writes the note "backlog".
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_JOB_BACKLOG_H
#define ORDEAL_ANALYZER_JOB_BACKLOG_H

#include "base/clock.h"
#include "base/collections.h"
#include "base/error.h"

#define JOB_BACKLOG_NOTE "backlog"
#define JOB_BACKLOG_NAMES_MAX 200
/* The longest lease or interval of ticks for which a run waits. */
#define JOB_BACKLOG_WAIT_MAX_NS (120 * NS_PER_S)

struct job_backlog {
    bool applies;         /* the history has jobs or a schedule */
    uint32_t calls;       /* so far, without those of ticks */
    uint32_t jobs, ticks; /* that are missing */
    struct strings names; /* of the first missing jobs */
    /* What is missing may take so long, beyond the recovery time. */
    int64_t patience_ns;
    bool futile; /* it may take longer than a run can wait */
    /* Only new jobs can show whether the workers are still alive. */
    bool needs_job;
    /* Until this time of the history, a redelivery could repeat an effect that
     * must not repeat. */
    int64_t watch_until_ns;
};

/* 'since_ns' is the time of the history at which the wait began. */
int job_backlog_read(const char *history, int64_t since_ns,
                     struct job_backlog *ret, struct error *err);
void job_backlog_release(struct job_backlog *b);

#endif
