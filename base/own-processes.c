/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A process stalls if two searches find it waiting, and it has not run between
 * them. So a throttle's short stops and a wait for a CPU are no stalls.
 */
#include "config.h"

#include <glob.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/cleanup.h"
#include "base/clock.h"
#include "base/host/proc-stat.h"
#include "base/own-processes.h"

#define OWN_LOOK_NS (200 * NS_PER_MS)
/* A search reads a file for each thread of Ordeal. */
#define OWN_SEARCH_NS NS_PER_S
#define OWN_STOPPED_NS NS_PER_S
/* A busy disk keeps a process in one call for seconds. */
#define OWN_BLOCKED_NS (10 * NS_PER_S)
#define OWN_DEPTH_MAX 32
#define OWN_WAITS_MAX 64
#define OWN_PREFIX "ordeal-"
#define OWN_SHIM "ordeal-shim"

struct own_process {
    pid_t pid;
    uint64_t start_ticks;
    enum own_life life;
    int64_t alive_ns;
    char name[96];
};

struct own_wait {
    pid_t pid;
    long long switches;
    int64_t fine_ns, seen_ns; /* the searches before and after it began */
};

struct own_search {
    int64_t at_ns;
    struct own_wait waits[OWN_WAITS_MAX];
    size_t count;
};

static pthread_mutex_t own_lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    struct own_process *added;
    size_t count, cap;
    struct own_search last;
    int64_t looked_ns;
    bool stops_allowed, failed;
    struct own_failure failure;
} own;

static int64_t
own_now_ns(void)
{
    return clock_now_ns(clock_monotonic());
}

static void
own_fail(int64_t since_ns, const char *name, const char *what)
{
    if (own.failed && own.failure.since_ns <= since_ns)
        return;
    own.failed = true;
    own.failure.since_ns = since_ns;
    snprintf(own.failure.text, sizeof(own.failure.text), "%s%s", name, what);
}

static struct own_process *
own_find(pid_t pid)
{
    for (size_t i = 0; i < own.count; i++)
        if (own.added[i].pid == pid)
            return &own.added[i];
    return nullptr;
}

/* ---- ends ---- */

/* A process closes its files before it has ended. */
static void
own_check_end(struct own_process *p)
{
    int64_t now_ns = own_now_ns();
    struct proc_stat s;

    if (p->life != OWN_NEEDED)
        return;
    if (!proc_stat_read(p->pid, &s) ? kill(p->pid, 0) < 0
                                    : s.start_ticks != p->start_ticks ||
                                          s.exiting || proc_stat_has_ended(&s))
        own_fail(p->alive_ns, p->name, " ended");
    else
        p->alive_ns = now_ns;
}

/* ---- stalls ---- */

/* Returns how often its main thread has begun to wait, or -1. */
static long long
own_count_switches(pid_t pid)
{
    char text[256];
    long long count = -1;
    FILE *status;

    snprintf(text, sizeof(text), "/proc/%d/status", (int)pid);
    if ((status = fopen(text, "re")) == nullptr)
        return -1;
    while (fgets(text, sizeof(text), status) != nullptr &&
           sscanf(text, "voluntary_ctxt_switches: %lld", &count) != 1)
        ;
    fclose(status);
    return count;
}

static void
own_check_stall(struct own_search *search, const struct proc_stat *s)
{
    const struct own_process *added = own_find(s->pid);
    bool stopped = s->state == 'T' || s->state == 't';
    struct own_wait wait = {s->pid, 0, own.last.at_ns, search->at_ns};

    /* Inside a node, a fault of its disk may block any process. */
    if (stopped ? own.stops_allowed : s->state != 'D' || added == nullptr)
        return;
    wait.switches = own_count_switches(s->pid);
    for (size_t i = 0; i < own.last.count; i++)
        if (own.last.waits[i].pid == s->pid &&
            own.last.waits[i].switches == wait.switches)
            wait = own.last.waits[i];
    if (search->at_ns - wait.seen_ns >=
        (stopped ? OWN_STOPPED_NS : OWN_BLOCKED_NS)) {
        own_fail(wait.fine_ns, added == nullptr ? s->name : added->name,
                 stopped ? " was stopped" : " hung in a system call");
        kill(s->pid, SIGCONT);
    } else if (search->count < OWN_WAITS_MAX) {
        search->waits[search->count++] = wait;
    }
}

static void own_search_below(struct own_search *search, pid_t parent, bool ours,
                             unsigned depth);

static void
own_search_child(struct own_search *search, pid_t pid, bool ours,
                 unsigned depth)
{
    const struct own_process *added = own_find(pid);
    struct proc_stat s;

    if (!proc_stat_read(pid, &s))
        return;
    if (added == nullptr &&
        (ours || strncmp(s.name, OWN_PREFIX, strlen(OWN_PREFIX)) == 0))
        own_check_stall(search, &s);
    if (depth < OWN_DEPTH_MAX && strcmp(s.name, OWN_SHIM) != 0)
        own_search_below(search, pid,
                         ours ||
                             (added != nullptr && added->life == OWN_REPLACED),
                         depth + 1);
}

static void
own_search_below(struct own_search *search, pid_t parent, bool ours,
                 unsigned depth)
{
    glob_t lists = {0};
    char pattern[64];

    snprintf(pattern, sizeof(pattern), "/proc/%d/task/*/children", (int)parent);
    glob(pattern, GLOB_NOSORT, nullptr, &lists);
    for (size_t i = 0; i < lists.gl_pathc; i++) {
        FILE *list = fopen(lists.gl_pathv[i], "re");

        if (list == nullptr)
            continue;
        for (int pid; fscanf(list, "%d", &pid) == 1;)
            own_search_child(search, pid, ours, depth);
        fclose(list);
    }
    globfree(&lists);
}

/* An added process need not be a descendant: libvirt daemonizes QEMU. */
static void
own_search(void)
{
    struct own_search search = {.at_ns = own_now_ns()};
    struct proc_stat s;

    for (size_t i = 0; i < own.count; i++)
        if (proc_stat_read(own.added[i].pid, &s) &&
            s.start_ticks == own.added[i].start_ticks)
            own_check_stall(&search, &s);
    own_search_below(&search, getpid(), false, 0);
    own.last = search;
}

/* Returns whether a process may be stalling. */
static bool
own_look(bool at_once)
{
    int64_t now_ns = own_now_ns();
    bool waits;

    pthread_mutex_lock(&own_lock);
    if (at_once || now_ns - own.looked_ns >= OWN_LOOK_NS) {
        own.looked_ns = now_ns;
        for (size_t i = 0; i < own.count; i++)
            own_check_end(&own.added[i]);
    }
    if (at_once || now_ns - own.last.at_ns >= OWN_SEARCH_NS)
        own_search();
    waits = own.last.count > 0;
    pthread_mutex_unlock(&own_lock);
    return waits;
}

/* ---- the interface ---- */

void
own_process_add(pid_t pid, enum own_life life, const char *fmt, ...)
{
    struct own_process p = {.pid = pid, .life = life, .alive_ns = own_now_ns()};
    va_list args;

    va_start(args, fmt);
    vsnprintf(p.name, sizeof(p.name), fmt, args);
    va_end(args);
    process_start_ticks(pid, &p.start_ticks);
    pthread_mutex_lock(&own_lock);
    ARRAY_GROW(own.added, own.count, own.cap, 16);
    own.added[own.count++] = p;
    pthread_mutex_unlock(&own_lock);
}

void
own_process_release(pid_t pid)
{
    struct own_process *p;

    pthread_mutex_lock(&own_lock);
    if ((p = own_find(pid)) != nullptr) {
        own_check_end(p);
        *p = own.added[--own.count];
    }
    pthread_mutex_unlock(&own_lock);
}

void
own_failure_report(const char *text)
{
    pthread_mutex_lock(&own_lock);
    own_fail(own_now_ns(), text, "");
    pthread_mutex_unlock(&own_lock);
}

void
own_processes_allow_stops(bool allowed)
{
    pthread_mutex_lock(&own_lock);
    own.stops_allowed = allowed;
    pthread_mutex_unlock(&own_lock);
}

void
own_processes_look(void)
{
    own_look(false);
}

void
own_processes_settle(void)
{
    int64_t deadline_ns = own_now_ns() + OWN_BLOCKED_NS + OWN_SEARCH_NS;

    while (own_look(true) && own_now_ns() < deadline_ns)
        clock_sleep_ns(clock_monotonic(), OWN_LOOK_NS);
}

bool
own_failure_take(struct own_failure *ret)
{
    bool failed;

    pthread_mutex_lock(&own_lock);
    failed = own.failed;
    if (failed)
        *ret = own.failure;
    own.failed = false;
    pthread_mutex_unlock(&own_lock);
    return failed;
}
