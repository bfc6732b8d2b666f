/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "base/host/host-load.h"
#include "base/own-processes.h"
#include "deployment/host-watch.h"
#include "deployment/run-delay.h"

#define WATCH_TICK_NS (100 * NS_PER_MS)
#define WATCH_TICKS 10
/* After so many samples, only each tenth of a calm host is recorded. */
#define WATCH_DENSE_SAMPLES 600
/* An emulator uses up the slack that timeouts have on real hardware. */
#define WATCH_STARVED_RUNNABLE_EMULATED 3.0
#define WATCH_MEMORY_LOW_MIB 64
#define WATCH_REASON_MAX 160

struct host_watch {
    struct host_meter meter;
    struct run_delay delay;
    double runnable_max;
    bool strict; /* the host never counts as starved */
    void (*record)(void *ctx, struct note *n);
    host_watch_fail_fn *fail;
    void *ctx;
    _Atomic int64_t lost_ns;
    _Atomic int64_t due_ns; /* the end of the current sample */
    atomic_bool stopping;
    pthread_t thread;
};

struct watch_sample {
    struct host_load load;
    int64_t late_ns;   /* this thread woke late, in all */
    int64_t stall_ns;  /* and at most at once */
    int64_t waited_ns; /* for a CPU: the longest of the run's threads */
    double own;        /* runnable tasks per CPU that are the system's */
};

static long long
watch_percent(double share)
{
    return (long long)(100 * MIN(share, 1.0) + 0.5);
}

/* Writes why the host was starved, or "". With idle CPUs, only a standstill or
 * a lack of memory counts. */
static void
watch_explain(const struct host_watch *w, const struct watch_sample *s,
              char ret[static WATCH_REASON_MAX])
{
    const struct host_load *l = &s->load;
    double span = (double)MAX(l->span_ns, NS_PER_S);
    /* Subtracts the system's own load. Both counts are approximate. */
    bool by_others = s->own < w->runnable_max / 2 ||
                     l->runnable - s->own >= MAX(w->runnable_max, s->own / 2);
    bool busy = host_load_busy(l);
    int64_t stall_ns = busy ? s->late_ns : s->stall_ns;

    ret[0] = '\0';
    if (w->strict)
        return;
    if (l->suspended_ns > 0)
        snprintf(ret, WATCH_REASON_MAX, "it was suspended for %.0f s",
                 (double)l->suspended_ns / 1e9);
    else if (by_others && busy && l->runnable >= w->runnable_max)
        snprintf(ret, WATCH_REASON_MAX, "%.0f runnable tasks per CPU",
                 l->runnable);
    else if (by_others &&
             (double)s->waited_ns / span >= 1 - 1 / w->runnable_max)
        snprintf(ret, WATCH_REASON_MAX,
                 "a thread of the run waited for a CPU %lld %% of the time",
                 watch_percent((double)s->waited_ns / span));
    else if (by_others && (double)stall_ns / span >= HOST_STARVED_SHARE)
        snprintf(ret, WATCH_REASON_MAX, "the driver was frozen for %.1f s",
                 (double)stall_ns / 1e9);
    else if (busy && l->withheld >= HOST_STARVED_SHARE)
        snprintf(ret, WATCH_REASON_MAX,
                 "%lld %% of the CPU time was stolen or throttled",
                 watch_percent(l->withheld));
    else if (l->memory_pressure >= HOST_STARVED_SHARE ||
             (l->memory_available_bytes != HOST_UNKNOWN &&
              l->memory_available_bytes >> 20 < WATCH_MEMORY_LOW_MIB))
        snprintf(ret, WATCH_REASON_MAX,
                 "memory pressure, with %lld MiB available",
                 (long long)(l->memory_available_bytes >> 20));
}

/*
 * Returns the share of a sample in which the system waited for a CPU. Whatever
 * wakes one of its threads, as a call on /data does, may have waited as long in
 * one of Ordeal's. But no chain of threads gets less than its part of the run
 * queue, unless one of them shows that.
 */
static double
watch_queued_share(const struct host_watch *w, const struct watch_sample *s,
                   bool starved)
{
    const struct run_delay *d = &w->delay;
    double span = (double)MAX(s->load.span_ns, 1);
    double longest = (double)s->waited_ns / span;
    double fair = 1 - 1 / MAX(s->load.runnable, 1.0);
    double chain = 2 * (double)d->system_waited_ns / span + d->system_new;

    /* The threads of machines and of other hosts are not known. */
    if (d->system_ns == 0 && (d->system_threads == 0 || s->waited_ns == 0))
        return starved ? MAX(longest, fair) : longest;
    return MIN(chain, MAX(longest, fair));
}

/* Returns the time that the host has withheld. The system's threads would have
 * waited for each other on any host. */
static int64_t
watch_lost_ns(const struct host_watch *w, const struct watch_sample *s,
              bool starved)
{
    const struct host_load *l = &s->load;
    double share = 1 - (1 - watch_queued_share(w, s, starved)) * MAX(s->own, 1);

    if (w->strict || !(starved || host_load_busy(l)))
        return 0;
    share = MAX(MAX(share, l->withheld), MAX(l->memory_pressure, 0));
    return MIN(
        MAX((int64_t)(share * (double)l->span_ns), starved ? s->late_ns : 0),
        l->span_ns);
}

/* A figure that is unknown, or a count that is 0, is left out. */
static void
watch_put(struct note *n, const char *key, bool known, int64_t value)
{
    if (known)
        note_int(n, key, value);
}

static void
watch_record(struct host_watch *w, const struct watch_sample *s, bool calm_too)
{
    const struct host_load *l = &s->load;
    struct note n = {.name = "host"};
    char starved[WATCH_REASON_MAX];
    int64_t lost_ms;

    watch_explain(w, s, starved);
    lost_ms = watch_lost_ns(w, s, starved[0] != '\0') / NS_PER_MS;
    w->lost_ns += lost_ms * NS_PER_MS;
    if (!calm_too && starved[0] == '\0' && lost_ms == 0 && !host_load_full(l) &&
        l->oom_kills == 0)
        return;
    note_int(&n, "span_ms", (l->span_ns + l->suspended_ns) / NS_PER_MS);
    watch_put(&n, "busy_percent", l->idle >= 0, watch_percent(1 - l->idle));
    watch_put(&n, "runnable_percent", l->runnable >= 0,
              (int64_t)(100 * l->runnable));
    watch_put(&n, "system_percent", s->own > 0, (int64_t)(100 * s->own));
    watch_put(&n, "delay_ms", true, MAX(s->waited_ns, s->late_ns) / NS_PER_MS);
    watch_put(&n, "lost_ms", lost_ms > 0 || starved[0] != '\0', lost_ms);
    watch_put(&n, "memory_mib", l->memory_available_bytes >= 0,
              l->memory_available_bytes >> 20);
    watch_put(&n, "disk_mib", l->disk_free_bytes >= 0,
              l->disk_free_bytes >> 20);
    watch_put(&n, "oom_kills", l->oom_kills > 0, l->oom_kills);
    if (starved[0] != '\0')
        note_text(&n, "starved", starved);
    if (host_load_full(l))
        note_bool(&n, "full", true);
    w->record(w->ctx, &n);
}

static bool
watch_is_full(const char *dir)
{
    struct statvfs fs;

    return statvfs(dir, &fs) == 0 && fs.f_blocks > 0 &&
           fs.f_bavail * fs.f_frsize < (uint64_t)HOST_FULL_BYTES;
}

static void
watch_pass_failure(struct host_watch *w)
{
    struct own_failure failure;

    if (own_failure_take(&failure))
        w->fail(w->ctx, &failure);
}

/* A disk can be full for less than a second, so that ends a sample early. */
static struct watch_sample
watch_measure(struct host_watch *w, bool was_full)
{
    struct clock *clock = clock_monotonic();
    struct watch_sample s = {.late_ns = 0};
    int64_t end_ns = clock_now_ns(clock) + WATCH_TICKS * WATCH_TICK_NS;

    w->due_ns = end_ns;
    do {
        int64_t due_ns = clock_now_ns(clock) + WATCH_TICK_NS, late_ns;

        clock->sleep_until_ns(clock, due_ns);
        late_ns = clock_now_ns(clock) - due_ns;
        s.late_ns += late_ns;
        s.stall_ns = MAX(s.stall_ns, late_ns);
        host_meter_tick(&w->meter);
        own_processes_look();
        watch_pass_failure(w);
    } while (clock_now_ns(clock) < end_ns && !atomic_load(&w->stopping) &&
             (was_full || !watch_is_full(w->meter.dir)));
    s.load = host_meter_read(&w->meter);
    if (host_load_busy(&s.load)) /* it costs a read for each thread */
        s.waited_ns = run_delay_longest_ns(&w->delay);
    else
        run_delay_release(&w->delay);
    if (s.load.span_ns > 0 && s.load.cpus > 0)
        s.own = ((double)w->delay.system_ns / (double)s.load.span_ns +
                 w->delay.system_new) /
                s.load.cpus;
    return s;
}

static void *
watch_main(void *arg)
{
    struct host_watch *w = arg;
    bool full = false;

    for (uint64_t count = 0; !atomic_load(&w->stopping); count++) {
        struct watch_sample s = watch_measure(w, full);

        full = host_load_full(&s.load);
        watch_record(w, &s, count < WATCH_DENSE_SAMPLES || count % 10 == 0);
    }
    return NULL;
}

struct host_watch *
host_watch_start(const char *dir, bool emulated,
                 void (*record)(void *ctx, struct note *n),
                 host_watch_fail_fn *fail, void *ctx)
{
    struct host_watch *w = xcalloc(1, sizeof(*w));
    const char *strict = getenv("ORDEAL_IGNORE_STARVATION");

    host_meter_init(&w->meter, dir, "");
    w->runnable_max =
        emulated ? WATCH_STARVED_RUNNABLE_EMULATED : HOST_STARVED_RUNNABLE;
    w->strict = strict != NULL && strcmp(strict, "1") == 0;
    w->record = record;
    w->fail = fail;
    w->ctx = ctx;
    w->due_ns = INT64_MAX;
    /* A reset has replaced a process that failed before this trial. */
    own_processes_look();
    own_failure_take(&(struct own_failure){0});
    if (pthread_create(&w->thread, NULL, watch_main, w) != 0)
        assert(!"cannot start a thread");
    return w;
}

/* After a stall, other threads may run before the one that measures it. */
int64_t
host_watch_lost_ns(struct host_watch *w)
{
    int64_t overdue_ns;

    if (w == NULL || w->strict)
        return 0;
    overdue_ns = clock_now_ns(clock_monotonic()) - w->due_ns;
    return w->lost_ns +
           (overdue_ns > WATCH_TICKS * WATCH_TICK_NS ? overdue_ns : 0);
}

void
host_watch_stop(struct host_watch *w)
{
    if (w == NULL)
        return;
    atomic_store(&w->stopping, true);
    pthread_join(w->thread, NULL);
    own_processes_settle();
    watch_pass_failure(w);
    run_delay_release(&w->delay);
    free(w);
}
