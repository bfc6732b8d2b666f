/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In a container /proc describes the whole machine, and the cgroup's files
 * describe the container's limits. The tighter of the two counts.
 */
#include "config.h"

#include <inttypes.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>

#include "base/cleanup.h"
#include "base/clock.h"
#include "base/host/host-load.h"

#define HOST_CGROUPS "/sys/fs/cgroup"
#define HOST_TEXT_MAX 16384 /* /proc/vmstat has about 4 KiB */
/* A host with more idle time than this has no lasting run queue. */
#define HOST_SATURATED_IDLE 0.1

static FILE *
host_open(const struct host_meter *m, const char *dir, const char *name)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), "%s%s/%s", m->root, dir, name);
    return fopen(path, "re");
}

/* A file that cannot be read is empty. */
static const char *
host_text(const struct host_meter *m, const char *dir, const char *name,
          char ret[static HOST_TEXT_MAX])
{
    FILE *f = host_open(m, dir, name);

    ret[f == NULL ? 0 : fread(ret, 1, HOST_TEXT_MAX - 1, f)] = '\0';
    if (f != NULL)
        fclose(f);
    return ret;
}

/* Returns the number after the first 'key'. "max" and -1 are unknown. */
static int64_t
host_after(const char *text, const char *key)
{
    const char *at = text == NULL ? NULL : strstr(text, key);
    int64_t number;

    if (at == NULL || sscanf(at + strlen(key), "%" SCNd64, &number) != 1)
        return HOST_UNKNOWN;
    return MAX(number, HOST_UNKNOWN);
}

static int64_t
host_number(const struct host_meter *m, const char *dir, const char *name,
            const char *key)
{
    char text[HOST_TEXT_MAX];

    return host_after(host_text(m, dir, name, text), key);
}

/* ---- cgroups ---- */

/* Returns the CPUs that the quota of 'group' allows; 0 without a quota. */
static double
host_quota(const struct host_meter *m, const char *group)
{
    int64_t quota = host_number(m, group, "cpu.max", "");
    int64_t period = host_number(m, group, "cpu.max", " ");

    if (period == HOST_UNKNOWN) {
        quota = host_number(m, group, "cpu.cfs_quota_us", "");
        period = host_number(m, group, "cpu.cfs_period_us", "");
    }
    return quota > 0 && period > 0 ? (double)quota / (double)period : 0;
}

/* Returns the bytes that 'group' may use; 0 without a limit. */
static double
host_memory_limit(const struct host_meter *m, const char *group)
{
    int64_t limit = MAX(host_number(m, group, "memory.max", ""),
                        host_number(m, group, "memory.limit_in_bytes", ""));

    /* Version 1 writes "no limit" as a number near 2^63. */
    return limit > 0 && limit < INT64_MAX / 2 ? (double)limit : 0;
}

/*
 * Finds the cgroup with the tightest limit among that of this process and its
 * ancestors; "" if none has a limit. A container often has its own cgroup
 * mounted as the root, which is the last ancestor.
 */
static void
host_find_group(const struct host_meter *m, const char *controller,
                double (*limit)(const struct host_meter *, const char *),
                char ret[static 256])
{
    char text[HOST_TEXT_MAX], group[256], *rest = NULL;
    double tightest = 0;

    ret[0] = '\0';
    host_text(m, "/proc/self", "cgroup", text);
    for (char *line = strtok_r(text, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        char names[64] = "", path[160] = "";

        if (sscanf(line, "0::%159s", path) != 1 &&
            (sscanf(line, "%*d:%63[^:]:%159s", names, path) != 2 ||
             strstr(names, controller) == NULL))
            continue;
        snprintf(group, sizeof(group), HOST_CGROUPS "%s%s%s",
                 names[0] == '\0' ? "" : "/", names, path);
        while (strlen(group) >= strlen(HOST_CGROUPS)) {
            double found = limit(m, group);

            if (found > 0 && (tightest == 0 || found < tightest)) {
                tightest = found;
                memcpy(ret, group, sizeof(group));
            }
            *strrchr(group, '/') = '\0';
        }
    }
}

/* ---- counters ---- */

static void
host_count_cpus(const struct host_meter *m, struct host_counters *c)
{
    FILE *f = host_open(m, "/proc", "stat");
    cpu_set_t usable;
    bool all =
        m->root[0] != '\0' || sched_getaffinity(0, sizeof(usable), &usable) < 0;
    char line[256];

    while (f != NULL && fgets(line, sizeof(line), f) != NULL &&
           strncmp(line, "cpu", 3) == 0) {
        /* user, nice, system, idle, iowait, irq, softirq, steal */
        int64_t t[8], sum = 0;
        char *at = line + 3;
        size_t cpu;

        if (*at == ' ') /* the sum of all */
            continue;
        cpu = strtoul(at, &at, 10);
        for (size_t i = 0; i < ARRAY_LEN(t); i++)
            sum += t[i] = strtoll(at, &at, 10);
        if (all || CPU_ISSET(cpu, &usable)) {
            c->cpu_count++;
            c->ticks += sum;
            c->idle_ticks += t[3] + t[4];
            c->steal_ticks += t[7];
        } else {
            c->other_cpu_count++;
            c->other_ticks += sum;
            c->other_idle_ticks += t[3] + t[4];
        }
    }
    if (f != NULL)
        fclose(f);
    if (c->cpu_count == 0)
        c->cpu_count = all ? 1 : (unsigned)CPU_COUNT(&usable);
}

/* 'kind' is "some" or "full". */
static int64_t
host_pressure_us(const struct host_meter *m, const char *dir, const char *name,
                 const char *kind)
{
    char text[HOST_TEXT_MAX];

    return host_after(strstr(host_text(m, dir, name, text), kind), "total=");
}

static struct host_counters
host_count(const struct host_meter *m)
{
    const char *psi = "/proc/pressure", *memory = m->memory_group;
    struct host_counters c = {
        .at_ns = clock_now_ns(clock_monotonic()),
        .suspended_ns = clock_suspended_ns(),
        .oom_kills = HOST_UNKNOWN,
        .cpu_wait_us = host_pressure_us(m, psi, "cpu", "some"),
        .memory_wait_us = HOST_UNKNOWN,
        .io_wait_us = host_pressure_us(m, psi, "io", "full"),
    };
    char text[HOST_TEXT_MAX];

    host_count_cpus(m, &c);
    if (m->cpu_group[0] != '\0') {
        host_text(m, m->cpu_group, "cpu.stat", text);
        c.periods = host_after(text, "nr_periods ");
        c.throttled_periods = host_after(text, "nr_throttled ");
        c.throttled_ns = MAX(host_after(text, "throttled_usec ") * NS_PER_US,
                             host_after(text, "throttled_time "));
        c.used_ns = MAX(host_after(text, "usage_usec ") * NS_PER_US,
                        host_number(m, m->cpu_group, "cpuacct.usage", ""));
    }
    if (memory[0] != '\0') {
        c.oom_kills =
            MAX(host_number(m, memory, "memory.events", "\noom_kill "),
                host_number(m, memory, "memory.oom_control", "\noom_kill "));
        c.memory_wait_us =
            host_pressure_us(m, memory, "memory.pressure", "full");
    }
    if (c.oom_kills == HOST_UNKNOWN)
        c.oom_kills = host_number(m, "/proc", "vmstat", "\noom_kill ");
    if (c.memory_wait_us == HOST_UNKNOWN)
        c.memory_wait_us = host_pressure_us(m, psi, "memory", "full");
    return c;
}

unsigned
host_cpu_count(const char *root)
{
    struct host_meter m = {.root = root};
    double quota;

    host_count_cpus(&m, &m.last);
    host_find_group(&m, "cpu", host_quota, m.cpu_group);
    quota = m.cpu_group[0] == '\0' ? 0 : host_quota(&m, m.cpu_group);
    if (quota <= 0 || quota >= m.last.cpu_count)
        return m.last.cpu_count;
    return (unsigned)quota + (quota > (unsigned)quota);
}

/* ---- load ---- */

static double
host_share(int64_t part, int64_t whole)
{
    if (whole <= 0)
        return HOST_UNKNOWN;
    return MIN(MAX((double)part / (double)whole, 0.0), 1.0);
}

static double
host_pressure(int64_t before_us, int64_t after_us, int64_t span_ns)
{
    if (before_us == HOST_UNKNOWN || after_us == HOST_UNKNOWN)
        return HOST_UNKNOWN;
    return host_share((after_us - before_us) * NS_PER_US, span_ns);
}

/* A throttled period was usable for quota / CPUs of its length at least. That
 * bound is loose on a large host, so the time in the queue counts if known. */
static double
host_throttled(const struct host_counters *was, const struct host_counters *now,
               double quota)
{
    int64_t waited_ns = now->throttled_ns - was->throttled_ns;
    double most = host_share(now->throttled_periods - was->throttled_periods,
                             now->periods - was->periods) *
                  (1 - quota / now->cpu_count);

    if (now->throttled_ns < 0)
        return most;
    return MIN(most,
               host_share(waited_ns, waited_ns + now->used_ns - was->used_ns));
}

static void
host_read_cpu(const struct host_meter *m, const struct host_counters *now,
              struct host_load *l)
{
    const struct host_counters *was = &m->last;
    double quota = m->cpu_group[0] == '\0' ? 0 : host_quota(m, m->cpu_group);
    double other_idle =
        host_share(now->other_idle_ticks - was->other_idle_ticks,
                   now->other_ticks - was->other_ticks);
    int64_t ticks = now->ticks - was->ticks;

    l->cpus = now->cpu_count;
    l->idle = host_share(now->idle_ticks - was->idle_ticks, ticks);
    l->withheld = host_share(now->steal_ticks - was->steal_ticks, ticks);
    if (quota > 0 && quota < l->cpus) {
        double used = host_share(now->used_ns - was->used_ns,
                                 (int64_t)(quota * (double)l->span_ns));

        if (l->idle != HOST_UNKNOWN)
            l->idle = MIN(l->idle * l->cpus / quota, 1 - MAX(used, 0.0));
        l->withheld = MAX(l->withheld, host_throttled(was, now, quota));
        l->cpus = quota;
    }
    l->runnable = HOST_UNKNOWN;
    if (m->runnable_count > 0) {
        double tasks = (double)m->runnable_sum / (double)m->runnable_count;

        /* Tasks on CPUs outside the affinity do not compete. */
        tasks -= now->other_cpu_count * (1 - MAX(other_idle, 0.0));
        l->runnable = MAX(tasks, 0.0) / now->cpu_count;
    }
}

static void
host_read_memory(const struct host_meter *m, struct host_load *l)
{
    const char *group = m->memory_group;
    int64_t limit = group[0] == '\0' ? 0 : (int64_t)host_memory_limit(m, group);
    char text[HOST_TEXT_MAX];
    int64_t used;

    host_text(m, "/proc", "meminfo", text);
    l->memory_total_bytes =
        MAX(host_after(text, "MemTotal:") * 1024, HOST_UNKNOWN);
    l->memory_available_bytes =
        MAX(host_after(text, "MemAvailable:") * 1024, HOST_UNKNOWN);
    if (limit == 0 || limit >= l->memory_total_bytes)
        return;
    used = MAX(host_number(m, group, "memory.current", ""),
               host_number(m, group, "memory.usage_in_bytes", ""));
    /* The kernel reclaims the page cache before it kills. */
    host_text(m, group, "memory.stat", text);
    used -= MAX(host_after(text, "\ninactive_file "), 0) +
            MAX(host_after(text, "\nactive_file "), 0);
    l->memory_total_bytes = limit;
    l->memory_available_bytes =
        MIN(l->memory_available_bytes, MAX(limit - MAX(used, 0), 0));
}

void
host_meter_init(struct host_meter *m, const char *dir, const char *root)
{
    *m = (struct host_meter){.root = root, .dir = dir};
    host_find_group(m, "cpu", host_quota, m->cpu_group);
    host_find_group(m, "memory", host_memory_limit, m->memory_group);
    m->last = host_count(m);
}

void
host_meter_tick(struct host_meter *m)
{
    char text[HOST_TEXT_MAX];
    int runnable;

    /* "0.52 0.58 0.59 3/412 9001". The caller is one of the three. */
    if (sscanf(host_text(m, "/proc", "loadavg", text), "%*s %*s %*s %d/",
               &runnable) == 1) {
        m->runnable_sum += MAX(runnable - 1, 0);
        m->runnable_count++;
    }
}

struct host_load
host_meter_read(struct host_meter *m)
{
    const struct host_counters now = host_count(m), *was = &m->last;
    int64_t span_ns = now.at_ns - was->at_ns;
    int64_t suspended_ns = now.suspended_ns - was->suspended_ns;
    struct host_load l = {
        .span_ns = span_ns,
        .cpu_pressure =
            host_pressure(was->cpu_wait_us, now.cpu_wait_us, span_ns),
        .memory_pressure =
            host_pressure(was->memory_wait_us, now.memory_wait_us, span_ns),
        .io_pressure = host_pressure(was->io_wait_us, now.io_wait_us, span_ns),
        .oom_kills = MAX(now.oom_kills - was->oom_kills, 0),
        /* The two clocks that it comes from are read one after the other. */
        .suspended_ns = suspended_ns < NS_PER_S / 2 ? 0 : suspended_ns,
        .disk_free_bytes = HOST_UNKNOWN,
    };
    struct statvfs fs;

    host_meter_tick(m);
    host_read_cpu(m, &now, &l);
    host_read_memory(m, &l);
    if (m->dir != NULL && statvfs(m->dir, &fs) == 0 && fs.f_blocks > 0)
        l.disk_free_bytes = fs.f_files > 0 && fs.f_favail == 0
                                ? 0
                                : (int64_t)(fs.f_bavail * fs.f_frsize);
    m->last = now;
    m->runnable_sum = m->runnable_count = 0;
    return l;
}

bool
host_load_busy(const struct host_load *l)
{
    return l->idle < HOST_SATURATED_IDLE;
}

bool
host_load_starved(const struct host_load *l)
{
    return (host_load_busy(l) && (l->runnable >= HOST_STARVED_RUNNABLE ||
                                  l->withheld >= HOST_STARVED_SHARE)) ||
           l->memory_pressure >= HOST_STARVED_SHARE;
}

bool
host_load_full(const struct host_load *l)
{
    return l->disk_free_bytes != HOST_UNKNOWN &&
           l->disk_free_bytes < HOST_FULL_BYTES;
}
