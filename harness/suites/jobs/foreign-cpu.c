/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <dirent.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "base/cleanup.h"
#include "base/host/proc-stat.h"
#include "harness/suites/jobs/foreign-cpu.h"

#define FOREIGN_DEPTH_MAX 64

/* Kernel threads work for the lanes, too, and are left out. */
static void
foreign_read_process(long pid, struct map *parents, struct map *ticks)
{
    struct proc_stat s;

    if (pid <= 0 || !proc_stat_read((pid_t)pid, &s) || s.kernel_thread)
        return;
    *map_put(parents, map_key((uint64_t)pid)) = (uint32_t)s.parent;
    *map_put(ticks, map_key((uint64_t)pid)) =
        (uint32_t)(s.cpu_ticks % MAP_NONE);
}

static bool
foreign_is_descendant(const struct map *parents, uint32_t pid)
{
    for (unsigned i = 0; i < FOREIGN_DEPTH_MAX && pid != MAP_NONE; i++) {
        if (pid == (uint32_t)getpid())
            return true;
        pid = map_get(parents, map_key(pid));
    }
    return false;
}

/* Returns the share of the process's CPUs that this one may use too. */
static double
foreign_overlap(pid_t pid)
{
    cpu_set_t own, other;

    if (sched_getaffinity(0, sizeof(own), &own) < 0 ||
        sched_getaffinity(pid, sizeof(other), &other) < 0)
        return 0;
    CPU_AND(&own, &own, &other);
    return (double)CPU_COUNT(&own) / CPU_COUNT(&other);
}

void
foreign_cpu_read(struct foreign_cpu *f)
{
    CLEANUP(map_release) struct map parents = {0};
    CLEANUP(map_release) struct map before = f->ticks;
    DIR *proc = opendir("/proc");
    const struct dirent *entry;

    *f = (struct foreign_cpu){0};
    if (proc == NULL)
        return;
    while ((entry = readdir(proc)) != NULL)
        foreign_read_process(strtol(entry->d_name, NULL, 10), &parents,
                             &f->ticks);
    closedir(proc);
    for (uint32_t i = 0; i < f->ticks.count; i++) {
        uint32_t old = map_get(&before, f->ticks.keys[i]);
        pid_t pid = (pid_t)f->ticks.keys[i].lo;
        bool yields;

        if (old >= f->ticks.values[i] ||
            foreign_is_descendant(&parents, (uint32_t)pid))
            continue;
        yields = getpriority(PRIO_PROCESS, (id_t)pid) >
                     getpriority(PRIO_PROCESS, 0) ||
                 sched_getscheduler(pid) == SCHED_IDLE;
        *(yields ? &f->background_s : &f->competing_s) +=
            foreign_overlap(pid) * (f->ticks.values[i] - old) /
            (double)sysconf(_SC_CLK_TCK);
    }
}
