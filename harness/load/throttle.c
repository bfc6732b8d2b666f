/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/param.h>

#include "base/cleanup.h"
#include "base/program/wrote.h"
#include "harness/load/throttle.h"
#include "systems/downstream/service.h"

/* The full rate allows a backlog of a few jobs, plus as many as the workers do
 * in this time. So delayed jobs do not slow the clients. */
#define THROTTLE_FEW_JOBS 20
#define THROTTLE_WORK_NS (5 * NS_PER_S)
#define THROTTLE_FORGET_NS (30 * NS_PER_S)
/* Faults still need traffic while the workers are down. */
#define THROTTLE_SLOWDOWN_MAX 10
#define THROTTLE_RATE_MIN 2
#define THROTTLE_JOBS_MAX 4096

/* A flood is the work of so many periods of THROTTLE_WORK_NS, or of one if the
 * ticks of a schedule may wait behind it. */
constexpr unsigned FLOOD_PERIODS = 4;
constexpr unsigned FLOOD_JOBS_MAX = 5000;
/* A system may refuse a few jobs for other reasons, or for one full queue. */
constexpr unsigned FLOOD_REFUSALS_IN_A_ROW = 16;
/* A system that makes so many calls at once has no queue to fill. */
constexpr unsigned FLOOD_CALLS_MAX = 256;

struct throttle_job {
    uint64_t hash;
    bool started;
    int64_t time_ns; /* of its first effect, or else of its acceptance */
};

struct throttle {
    struct downstream *service;
    struct downstream_promises promises;
    struct downstream_watch watch;
    struct clock *clock;
    atomic_uint waiting, allowed;

    atomic_uint flood_left; /* changes under the lock */

    pthread_mutex_t lock;
    bool accepted;      /* a job of these clients */
    unsigned done_most; /* in any THROTTLE_WORK_NS */
    unsigned flood_refusals, flood_calls;
    uint64_t count; /* the ring has the newest ones */
    struct throttle_job jobs[THROTTLE_JOBS_MAX];
};

/* An operation id may come back as a UUID. */
static uint64_t
throttle_hash(const char *name)
{
    uint64_t hash = 0;

    for (; *name != '\0'; name++)
        if (*name != '-')
            hash = hash * 131 + (unsigned)tolower((unsigned char)*name);
    return hash;
}

/* A job's effect may come before its acceptance. */
static void
throttle_record(struct throttle *t, const char *name, bool started)
{
    const struct throttle_job now = {throttle_hash(name), started,
                                     clock_now_ns(t->clock)};
    unsigned waiting = 0, done = 0;
    bool known = false;

    pthread_mutex_lock(&t->lock);
    for (size_t i = 0; i < MIN(t->count, THROTTLE_JOBS_MAX); i++) {
        struct throttle_job *job = &t->jobs[i];

        known |= job->hash == now.hash;
        if (job->hash == now.hash && !job->started)
            *job = now;
        if (job->started)
            done += now.time_ns - job->time_ns < THROTTLE_WORK_NS;
        else
            waiting += now.time_ns - job->time_ns < THROTTLE_FORGET_NS;
    }
    if (!known)
        t->jobs[t->count++ % THROTTLE_JOBS_MAX] = now;
    t->waiting = waiting;
    t->allowed = THROTTLE_FEW_JOBS + done;
    t->done_most = MAX(t->done_most, done);
    t->accepted |= !started;
    if (started && ++t->flood_calls == FLOOD_CALLS_MAX)
        t->flood_left = 0;
    pthread_mutex_unlock(&t->lock);
}

static bool
throttle_see_effect(void *ctx, const struct downstream_call *call)
{
    if (call->fields.job != NULL)
        throttle_record(ctx, call->fields.job, true);
    return false;
}

struct throttle *
throttle_new(struct downstream *service, const json_t *system_params,
             struct clock *clock)
{
    struct throttle *t;

    if (service == NULL)
        return NULL;
    t = xcalloc(1, sizeof(*t));
    t->service = service;
    t->promises = downstream_promises_of(system_params);
    t->watch =
        (struct downstream_watch){.holds = throttle_see_effect, .ctx = t};
    t->clock = clock;
    t->allowed = THROTTLE_FEW_JOBS;
    pthread_mutex_init(&t->lock, NULL);
    downstream_watch(service, &t->watch);
    return t;
}

void
throttle_free(struct throttle *t)
{
    if (t == NULL)
        return;
    downstream_unwatch(t->service, &t->watch);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

void
throttle_set_flood(struct throttle *t, bool on)
{
    unsigned periods;

    if (t == NULL)
        return;
    periods = t->promises.every_ns > 0 ? 1 : FLOOD_PERIODS;
    pthread_mutex_lock(&t->lock);
    t->flood_left =
        on && t->accepted ? MIN(periods * t->done_most, FLOOD_JOBS_MAX) : 0;
    t->flood_refusals = t->flood_calls = 0;
    pthread_mutex_unlock(&t->lock);
}

bool
throttle_floods(const struct throttle *t)
{
    return t != NULL && t->flood_left > 0;
}

static void
throttle_follow_flood(struct throttle *t, const struct attempt_result *r,
                      bool accepted)
{
    pthread_mutex_lock(&t->lock);
    t->flood_refusals = accepted ? 0 : t->flood_refusals + 1;
    if (r->kind == EVENT_UNKNOWN ||
        t->flood_refusals == FLOOD_REFUSALS_IN_A_ROW)
        t->flood_left = 0;
    else if (accepted && t->flood_left > 0)
        t->flood_left--;
    pthread_mutex_unlock(&t->lock);
}

void
throttle_observe(struct throttle *t, const struct operation *op,
                 const struct attempt_result *r)
{
    const char *field =
        t == NULL ? NULL : downstream_job_field(&t->promises, op->function);
    char text[ID128_TEXT_SIZE];
    const char *name;
    bool accepted;

    if (field == NULL)
        return;
    accepted = r->kind == EVENT_OK && response_wrote(NULL, &r->fields);
    throttle_follow_flood(t, r, accepted);
    if (!accepted)
        return;
    name = downstream_job_name(&op->args, op->id, field, text)
               ?: downstream_job_name(&r->fields, op->id, field, text);
    if (name != NULL)
        throttle_record(t, name, false);
}

bool
throttle_has_backlog(const struct throttle *t)
{
    return t != NULL && t->waiting > THROTTLE_FEW_JOBS;
}

double
throttle_rate(const struct throttle *t, double rate)
{
    double excess = t == NULL ? 0 : (double)t->waiting / t->allowed;
    double slowdown = MIN(excess * excess * excess, THROTTLE_SLOWDOWN_MAX);

    return excess <= 1 || rate <= THROTTLE_RATE_MIN
               ? rate
               : MAX(rate / slowdown, THROTTLE_RATE_MIN);
}
