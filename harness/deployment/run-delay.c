/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <dirent.h>
#include <sched.h>
#include <stdio.h>
#include <sys/resource.h>

#include "base/cleanup.h"
#include "base/clock.h"
#include "harness/deployment/run-delay.h"

/* Nine JVMs with their clients have fewer. */
#define DELAY_THREADS_MAX 4096
#define DELAY_DEPTH_MAX 32

struct delay_walk {
    const struct map *before;
    struct map now;
    int own_nice;
    uint32_t longest_ms;
};

static FILE *
delay_open(int pid, int tid, const char *name)
{
    char path[64];

    snprintf(path, sizeof(path), "/proc/%d/task/%d/%s", pid, tid, name);
    return fopen(path, "re");
}

/* A thread that lowered its own priority is meant to wait. */
static bool
delay_is_background(const struct delay_walk *w, int tid)
{
    return getpriority(PRIO_PROCESS, (id_t)tid) > w->own_nice ||
           sched_getscheduler(tid) == SCHED_IDLE;
}

static void
delay_read_thread(struct delay_walk *w, int pid, int tid)
{
    FILE *f = delay_open(pid, tid, "schedstat");
    uint32_t before = map_get(w->before, map_key((uint64_t)tid)), ms;
    long long ns = 0;
    bool known = f != NULL && fscanf(f, "%*s %lld", &ns) == 1;

    if (f != NULL)
        fclose(f);
    if (!known)
        return;
    ms = (uint32_t)(ns / NS_PER_MS % MAP_NONE);
    *map_put(&w->now, map_key((uint64_t)tid)) = ms;
    if (before < ms && ms - before > w->longest_ms &&
        !delay_is_background(w, tid))
        w->longest_ms = ms - before;
}

static void
delay_read_process(struct delay_walk *w, int pid, unsigned depth)
{
    struct dirent *entry;
    char path[32];
    DIR *tasks;

    snprintf(path, sizeof(path), "/proc/%d/task", pid);
    tasks = depth < DELAY_DEPTH_MAX ? opendir(path) : NULL;
    if (tasks == NULL)
        return;
    while (w->now.count < DELAY_THREADS_MAX &&
           (entry = readdir(tasks)) != NULL) {
        int tid = (int)strtol(entry->d_name, NULL, 10), child;
        FILE *children;

        if (tid == 0)
            continue;
        delay_read_thread(w, pid, tid);
        children = delay_open(pid, tid, "children");
        if (children == NULL)
            continue;
        while (fscanf(children, "%d", &child) == 1)
            delay_read_process(w, child, depth + 1);
        fclose(children);
    }
    closedir(tasks);
}

void
run_delay_release(struct run_delay *d)
{
    map_release(&d->waited_ms);
    *d = (struct run_delay){0};
}

int64_t
run_delay_longest_ns(struct run_delay *d)
{
    struct delay_walk w = {.before = &d->waited_ms,
                           .own_nice = getpriority(PRIO_PROCESS, 0)};

    delay_read_process(&w, getpid(), 0);
    run_delay_release(d);
    d->waited_ms = w.now;
    return w.longest_ms * NS_PER_MS;
}
