/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Paces the port forwards to one port. While they connect, each dial makes its
 * own. After a failure they take turns, with a pause that doubles: one dial
 * probes, and all that were waiting by then share its answer. No dial gets an
 * answer that is older than itself.
 *
 *   backoff_await -> BACKOFF_TRY -> a port forward -> backoff_report
 *
 * Threads: any.
 */
#ifndef ORDEAL_KUBEVIRT_BACKOFF_H
#define ORDEAL_KUBEVIRT_BACKOFF_H

#include <pthread.h>

#include "base/clock.h"
#include "base/dial.h"

#define BACKOFF_PAUSE_NS_MIN (100 * NS_PER_MS)
/* It adds to the outage that clients see, and must fit into their timeouts. */
#define BACKOFF_PAUSE_NS_MAX NS_PER_S

struct backoff {
    struct clock *clock;
    pthread_mutex_t lock; /* guards the rest */
    int64_t pause_ns;     /* 0: the last try connected */
    int64_t next_ns;      /* of the next try */
    int64_t tried_ns;     /* when the last reported try began */
    bool answered;        /* it has the machine's refusal or silence, in: */
    struct dial_answer answer; /* which has no socket */
};

enum backoff_turn {
    BACKOFF_TRY,
    BACKOFF_SHARED, /* *ret is the answer of another's try */
    BACKOFF_LATE,
};

void backoff_init(struct backoff *b, struct clock *clock);
void backoff_release(struct backoff *b);

/* Waits for the turn of a dial that began at start_ns. */
enum backoff_turn backoff_await(struct backoff *b, int64_t start_ns,
                                int64_t deadline_ns, struct dial_answer *ret);

/* 'answer' is NULL if the try that began at tried_ns did not get past the API
 * server. */
void backoff_report(struct backoff *b, int64_t tried_ns,
                    const struct dial_answer *answer);

#endif
