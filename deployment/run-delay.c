/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <dirent.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "base/cleanup.h"
#include "base/clock.h"
#include "base/host/proc-stat.h"
#include "deployment/run-delay.h"

/* Nine JVMs with their clients have fewer. */
#define DELAY_THREADS_MAX 4096
#define DELAY_DEPTH_MAX 32

struct delay_walk {
    const struct run_delay *before;
    struct run_delay now;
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

/* Returns the milliseconds since the last call; 0 for a new thread. */
static uint32_t
delay_step(const struct map *before, struct map *now, int tid, long long ns)
{
    uint32_t old = map_get(before, map_key((uint64_t)tid));
    uint32_t ms = (uint32_t)(ns / NS_PER_MS % MAP_NONE);

    *map_put(now, map_key((uint64_t)tid)) = ms;
    return old < ms ? ms - old : 0;
}

static bool
delay_is_runnable(int pid, int tid)
{
    struct proc_stat s;
    char path[64];

    snprintf(path, sizeof(path), "/proc/%d/task/%d", pid, tid);
    return proc_stat_read_at(AT_FDCWD, path, &s) && s.state == 'R';
}

static void
delay_read_thread(struct delay_walk *w, int pid, int tid, bool of_system)
{
    FILE *f = delay_open(pid, tid, "schedstat");
    long long ran_ns = 0, waited_ns = 0;
    bool known = f != NULL && fscanf(f, "%lld %lld", &ran_ns, &waited_ns) == 2;
    uint32_t ran_ms, waited_ms;

    if (f != NULL)
        fclose(f);
    if (!known)
        return;
    if (of_system &&
        map_get(&w->before->ran_ms, map_key((uint64_t)tid)) == MAP_NONE)
        w->now.system_new += delay_is_runnable(pid, tid);
    ran_ms = delay_step(&w->before->ran_ms, &w->now.ran_ms, tid, ran_ns);
    waited_ms =
        delay_step(&w->before->waited_ms, &w->now.waited_ms, tid, waited_ns);
    if (of_system) {
        w->now.system_ns += ((int64_t)ran_ms + waited_ms) * NS_PER_MS;
        w->now.system_waited_ns += waited_ms * NS_PER_MS;
        w->now.system_threads++;
    }
    if (waited_ms > w->longest_ms && !delay_is_background(w, tid))
        w->longest_ms = waited_ms;
}

/* Services descend from their shim (vm-images/README.md). */
static bool
delay_is_shim(int pid)
{
    FILE *f = delay_open(pid, pid, "comm");
    char name[32] = "";

    if (f == NULL)
        return false;
    (void)!fgets(name, sizeof(name), f);
    fclose(f);
    return strcmp(name, "ordeal-shim\n") == 0;
}

static void
delay_read_process(struct delay_walk *w, int pid, unsigned depth,
                   bool of_system)
{
    struct dirent *entry;
    char path[32];
    DIR *tasks;

    snprintf(path, sizeof(path), "/proc/%d/task", pid);
    tasks = depth < DELAY_DEPTH_MAX ? opendir(path) : NULL;
    if (tasks == NULL)
        return;
    of_system = of_system || delay_is_shim(pid);
    while (w->now.waited_ms.count < DELAY_THREADS_MAX &&
           (entry = readdir(tasks)) != NULL) {
        int tid = (int)strtol(entry->d_name, NULL, 10), child;
        FILE *children;

        if (tid == 0)
            continue;
        delay_read_thread(w, pid, tid, of_system);
        children = delay_open(pid, tid, "children");
        if (children == NULL)
            continue;
        while (fscanf(children, "%d", &child) == 1)
            delay_read_process(w, child, depth + 1, of_system);
        fclose(children);
    }
    closedir(tasks);
}

void
run_delay_release(struct run_delay *d)
{
    map_release(&d->waited_ms);
    map_release(&d->ran_ms);
    *d = (struct run_delay){0};
}

int64_t
run_delay_longest_ns(struct run_delay *d)
{
    struct delay_walk w = {.before = d,
                           .own_nice = getpriority(PRIO_PROCESS, 0)};

    delay_read_process(&w, getpid(), 0, false);
    run_delay_release(d);
    *d = w.now;
    return w.longest_ms * NS_PER_MS;
}
