/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "harness/load/load-internal.h"

#define BURST_RACERS_MAX 8
#define BURST_WIDTH_MIN 2
/* Between rounds. More of them would add to the history and to the system's
 * data, but hardly to the chance of a race. */
#define BURST_GAP_MIN_NS (20 * NS_PER_MS)
/* The reads of versions get half of a usual latency, up to this. */
#define BURST_READ_MAX_NS (100 * NS_PER_MS)

static unsigned
burst_racer_count(const struct load *l)
{
    return MIN(l->writer_count, BURST_RACERS_MAX);
}

void
load_set_burst(struct load *l, bool on)
{
    struct burst *b = &l->burst;

    pthread_mutex_lock(&l->lock);
    b->on = on && l->o.workload->can_burst &&
            burst_racer_count(l) >= BURST_WIDTH_MIN;
    b->released = b->tickets;
    b->width = BURST_WIDTH_MIN;
    b->began_ns = load_now(l);
    pthread_mutex_unlock(&l->lock);
    load_wake_clients(l);
}

bool
burst_includes(const struct load_client *c)
{
    return c->load->burst.on && c->index < burst_racer_count(c->load);
}

/* A system that does its work after the response cannot slow the rounds. */
static int64_t
burst_gap_ns(struct load *l)
{
    int64_t usual_ns = load_interval_ns(l);

    return l->burst.strained || l->o.system->promises.eventual ||
                   throttle_has_backlog(l->throttle)
               ? usual_ns
               : MIN(usual_ns, BURST_GAP_MIN_NS);
}

/* Returns when the next round is due. One slow racer must not stop all. */
static int64_t
burst_due_ns(struct load *l)
{
    const struct burst *b = &l->burst;
    bool complete =
        b->tickets - b->released + l->waiting >= burst_racer_count(l);

    return b->began_ns +
           MAX(burst_gap_ns(l), complete ? 0 : load_short_timeout_ns(l));
}

static void
burst_begin_round(struct load *l)
{
    struct burst *b = &l->burst;

    b->width = atomic_exchange(&b->strained, false)
                   ? MAX(b->width / 2, BURST_WIDTH_MIN)
                   : MIN(b->width + 1, burst_racer_count(l));
    b->began_ns = load_now(l);
    b->write_at_ns = b->began_ns + MIN(l->median_ns / 2, BURST_READ_MAX_NS);
    b->rounds++;
    b->released = MIN(b->released + b->width, b->tickets);
}

/* Begins a round that is due, or sleeps until something changes. */
static void
burst_wait(struct load *l, uint64_t ticket)
{
    uint32_t changes = l->changes;
    int64_t due_ns;
    bool waits, begins;

    pthread_mutex_lock(&l->lock);
    due_ns = burst_due_ns(l);
    waits = l->burst.on && l->burst.released <= ticket;
    begins = waits && load_now(l) >= due_ns;
    if (begins)
        burst_begin_round(l);
    pthread_mutex_unlock(&l->lock);
    if (begins)
        load_wake_clients(l);
    else if (waits)
        load_sleep(l, changes, due_ns);
}

uint64_t
burst_await_round(struct load_client *c)
{
    struct load *l = c->load;
    struct burst *b = &l->burst;
    uint64_t ticket;

    pthread_mutex_lock(&l->lock);
    ticket = b->tickets++;
    pthread_mutex_unlock(&l->lock);
    while (b->on && b->released <= ticket && !load_over(l))
        burst_wait(l, ticket);
    c->due_ns = load_now(l);
    load_stagger(c, c->due_ns);
    return b->on ? b->rounds : 0;
}

void
burst_observe(const struct delivery *p, int64_t took_ns)
{
    struct load *l = p->by->load;

    if (p->bursts &&
        (took_ns > l->o.attempt_timeout_ns / 2 || load_is_strained(p)))
        l->burst.strained = true;
}
