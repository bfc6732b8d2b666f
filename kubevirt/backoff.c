/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "kubevirt/backoff.h"

#define BACKOFF_POLL_NS (20 * NS_PER_MS)

void
backoff_init(struct backoff *b, struct clock *clock)
{
    *b = (struct backoff){.clock = clock, .tried_ns = INT64_MIN};
    pthread_mutex_init(&b->lock, NULL);
}

void
backoff_release(struct backoff *b)
{
    pthread_mutex_destroy(&b->lock);
}

/* The pause begins and doubles when a probe starts. So one that hangs holds up
 * no other, and a server that is slow to refuse gets no more of them. */
enum backoff_turn
backoff_await(struct backoff *b, int64_t start_ns, int64_t deadline_ns,
              struct dial_answer *ret)
{
    for (;;) {
        int64_t now_ns = clock_now_ns(b->clock);
        enum backoff_turn turn = BACKOFF_LATE;

        pthread_mutex_lock(&b->lock);
        if (b->answered && b->tried_ns > start_ns) {
            *ret = b->answer;
            turn = BACKOFF_SHARED;
        } else if (now_ns < deadline_ns &&
                   (b->pause_ns == 0 || now_ns >= b->next_ns)) {
            b->pause_ns = MIN(2 * b->pause_ns, BACKOFF_PAUSE_NS_MAX);
            b->next_ns = now_ns + b->pause_ns;
            turn = BACKOFF_TRY;
        }
        pthread_mutex_unlock(&b->lock);
        if (turn != BACKOFF_LATE || now_ns >= deadline_ns)
            return turn;
        clock_sleep_ns(b->clock, MIN(BACKOFF_POLL_NS, deadline_ns - now_ns));
    }
}

void
backoff_report(struct backoff *b, int64_t tried_ns,
               const struct dial_answer *answer)
{
    bool connected = answer != NULL && answer->outcome == DIAL_CONNECTED;

    pthread_mutex_lock(&b->lock);
    if (connected || tried_ns >= b->tried_ns) {
        b->tried_ns = MAX(tried_ns, b->tried_ns);
        b->answered = answer != NULL && !connected;
        if (b->answered)
            b->answer = *answer;
        b->pause_ns = connected ? 0 : MAX(b->pause_ns, BACKOFF_PAUSE_NS_MIN);
        b->next_ns = MAX(b->next_ns, tried_ns + b->pause_ns);
    }
    pthread_mutex_unlock(&b->lock);
}
