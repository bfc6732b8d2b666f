/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a run's workers accept the responses of the downstream service. An
 * SDK that checks a response throws, and its worker calls again. So they do not
 * if, before any fault, every job repeats a call that has succeeded, several do
 * so twice, and none is done.
 *
 * Threads: calls are independent of each other.
 */
#ifndef ORDEAL_ANALYZER_JOB_RESPONSES_H
#define ORDEAL_ANALYZER_JOB_RESPONSES_H

#include <stdint.h>

#include "base/error.h"

#define JOB_RESPONSES_REJECTED                                                 \
    "without any fault, every job repeats its call after a successful "        \
    "response; either the workers do not accept 'response' and 'status' of "   \
    "'downstream' (see their logs), or they never acknowledge a job"

struct job_responses {
    uint32_t accepted; /* jobs that the system has acknowledged */
    uint32_t calls;    /* of jobs, without those of ticks */
    uint32_t repeated; /* jobs that called again after a success */
    bool rejected;
    bool duplicated; /* such a repeat took effect */
};

int job_responses_read(const char *history, struct job_responses *ret,
                       struct error *err);

#endif
