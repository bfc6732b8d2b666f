/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Stalls one thread for a client.
 *
 *   approaching -> (stopping) -> stalled
 *
 * A thread mostly waits for work, and a stall there shows little. So it first
 * runs on to the given entry or exit of a system call. One that makes too few
 * calls is stopped wherever it is. No thread is kept with a signal on its way,
 * which a killed tracer would lose.
 *
 * Failure modes: a thread that waits for a disk stops late. The stall ends with
 * its client.
 */
#include "config.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/ptrace.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "devices/tracer/internal.h"

constexpr int64_t STALLS_APPROACH_NS = 50 * NS_PER_MS;
/* An exec may take the thread's id away without any report. */
constexpr int64_t STALLS_CHECK_NS = 100 * NS_PER_MS;

static void
stalls_reply(int client, int news)
{
    send(client, &news, sizeof(news), MSG_NOSIGNAL);
}

void
stalls_begin(struct tracer *tr, int client, const char *words)
{
    struct stall s = {.stage = APPROACHING,
                      .client = client,
                      .due_ns = tr->now_ns + STALLS_APPROACH_NS};
    const struct thread *t;
    int code = 0;

    if (sscanf(words, "%d %u %" SCNd64, &s.thread, &s.stops_left,
               &s.length_ns) != 3)
        code = EINVAL;
    else if (tr->stall.stage != STALL_NONE)
        code = EBUSY;
    else if ((t = threads_find(tr, s.thread)) == NULL)
        code = threads_borrow(tr, s.thread);
    else if (t->parked_until_ns != 0)
        code = EBUSY;
    stalls_reply(client, code);
    if (code != 0)
        return;
    tr->stall = s;
    ptrace(PTRACE_INTERRUPT, s.thread, 0L, 0L);
}

bool
stalls_keep(struct tracer *tr, const struct thread *t)
{
    struct stall *s = &tr->stall;

    if (s->stage == STALL_NONE || s->thread != t->id ||
        (s->stage == APPROACHING && s->stops_left-- > 0))
        return false;
    stalls_reply(s->client,
                 s->stage == STOPPING ? TRACER_STALLED_IDLE : TRACER_STALLED);
    s->stage = STALLED;
    s->due_ns = tr->now_ns + s->length_ns;
    return true;
}

void
stalls_end(struct tracer *tr, pid_t thread)
{
    if (tr->stall.stage == STALL_NONE || tr->stall.thread != thread)
        return;
    stalls_reply(tr->stall.client, TRACER_STALL_ENDED);
    tr->stall = (struct stall){0};
}

/* A borrowed thread can be detached only at a stop. */
static void
stalls_let_go(struct tracer *tr)
{
    struct thread *t = threads_find(tr, tr->stall.thread);
    bool stopped = tr->stall.stage == STALLED;

    stalls_end(tr, t->id);
    if (stopped)
        threads_resume(tr, t, 0);
    else if (ptrace(PTRACE_INTERRUPT, t->id, 0L, 0L) < 0)
        threads_forget(tr, t->id);
}

void
stalls_forget_client(struct tracer *tr, int client)
{
    if (tr->stall.stage != STALL_NONE && tr->stall.client == client)
        stalls_let_go(tr);
}

int64_t
stalls_tick(struct tracer *tr)
{
    struct stall *s = &tr->stall;

    if (s->stage == STALLED && s->due_ns <= tr->now_ns) {
        stalls_let_go(tr);
    } else if (s->stage != STALL_NONE && s->due_ns <= tr->now_ns) {
        s->stage = STOPPING;
        s->due_ns = tr->now_ns + STALLS_CHECK_NS;
        if (ptrace(PTRACE_INTERRUPT, s->thread, 0L, 0L) < 0)
            threads_forget(tr, s->thread);
    }
    return s->stage == STALL_NONE ? TRACER_NEVER : s->due_ns;
}
