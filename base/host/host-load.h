/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the load of this host, or of the container that the process is in.
 * It reads a dozen small files of /proc and /sys/fs/cgroup (v1 or v2), needs no
 * privilege and never fails: a figure without a source is HOST_UNKNOWN.
 *
 *   host_meter_init -> (host_meter_tick* -> host_meter_read)*
 *
 * A host is *busy* when it has no idle time: programs wait milliseconds for a
 * CPU. It is *starved* when timeouts that hold on any sane host no longer do.
 *
 * Threads: one for each meter. A meter owns no resources.
 */
#ifndef ORDEAL_BASE_HOST_LOAD_H
#define ORDEAL_BASE_HOST_LOAD_H

#include <stdint.h>

#define HOST_UNKNOWN (-1)

/* Starved: a program that computes gets less than a sixth of a CPU. */
#define HOST_STARVED_RUNNABLE 6.0
/* Starved: this share of the time was lost to a hypervisor, a CPU quota or
 * paging. */
#define HOST_STARVED_SHARE 0.5
/* Full: a database cannot allocate its next WAL segment. */
#define HOST_FULL_BYTES (INT64_C(128) << 20)

/* The load over one interval. Shares are 0 to 1. */
struct host_load {
    int64_t span_ns;
    double cpus;     /* usable by this process: affinity and quota */
    double idle;     /* share of 'cpus' */
    double runnable; /* tasks that run or wait to, per CPU: mean of the ticks */
    double withheld; /* share of time stolen, or throttled by the CPU quota */
    /* PSI: share of time in which some task waited for a CPU, and in which all
     * tasks waited for memory or for I/O. */
    double cpu_pressure, memory_pressure, io_pressure;
    int64_t oom_kills; /* by the kernel, in this cgroup if it says so */
    int64_t suspended_ns;
    /* At the end of the interval. */
    int64_t memory_available_bytes, memory_total_bytes, disk_free_bytes;
};

/* Private: the kernel's cumulative counters. */
struct host_counters {
    int64_t at_ns, suspended_ns, oom_kills;
    int64_t ticks, idle_ticks, steal_ticks; /* of the CPUs in the affinity */
    int64_t other_ticks, other_idle_ticks;  /* of the other CPUs */
    /* Of the cgroup. */
    int64_t used_ns, periods, throttled_periods, throttled_ns;
    int64_t cpu_wait_us, memory_wait_us, io_wait_us;
    unsigned cpu_count, other_cpu_count;
};

struct host_meter {
    const char *root, *dir;
    char cpu_group[256], memory_group[256]; /* directories below 'root' */
    struct host_counters last;
    int64_t runnable_sum, runnable_count;
};

/* 'dir' is on the file system whose free space counts; NULL for none. 'root' is
 * "" but in tests, which supply proc/ and sys/ below it. Borrows both. */
void host_meter_init(struct host_meter *m, const char *dir, const char *root);

/* Samples the run queue (one small read). Optional: ten ticks a second make
 * 'runnable' a mean instead of a snapshot. */
void host_meter_tick(struct host_meter *m);

/* Returns the load since the last read, or since init. Intervals below 100 ms
 * are coarse, because the kernel counts CPU time in steps of 10 ms. */
struct host_load host_meter_read(struct host_meter *m);

/* Returns how many CPUs the affinity and the quota allow, rounded up. 'root' is
 * as for a meter. */
unsigned host_cpu_count(const char *root);

/* Whether it had no idle time to speak of. Only then can it lack CPU time. */
bool host_load_busy(const struct host_load *l);

/* Whether the host was starved of CPU or memory during the interval. */
bool host_load_starved(const struct host_load *l);

/* Whether the disk was full at the end of the interval. */
bool host_load_full(const struct host_load *l);

#endif
