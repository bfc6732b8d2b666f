/* SPDX-License-Identifier: Apache-2.0 */
/* The meter on copies of /proc and /sys/fs/cgroup, and on this host. */
#include "config.h"

#include <libgen.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/host/host-load.h"
#include "tests/lib/tap.h"

static char root[] = "test-host-load.XXXXXX";

static void
put(const char *name, const char *text)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", root, name);
    CLEANUP_FREE char *dir = xstrdup(path);
    struct error err = {0};
    FILE *f;

    CHECK_OK(dir_make(dirname(dir), 0700, &err), &err);
    f = fopen(path, "w");
    CHECK(f != NULL);
    fputs(text, f);
    fclose(f);
}

/* Two CPUs with these cumulative ticks each, and 'tasks' beside the caller. */
static void
put_cpus(int user, int idle, int steal, int tasks)
{
    CLEANUP_FREE char *stat = xasprintf(
        "cpu  0\ncpu0 %d 0 0 %d 0 0 0 %d 0 0\ncpu1 %d 0 0 %d 0 0 0 %d 0 0\n",
        user, idle, steal, user, idle, steal);
    CLEANUP_FREE char *loadavg = xasprintf("0.1 0.1 0.1 %d/99 7\n", tasks + 1);

    put("proc/stat", stat);
    put("proc/loadavg", loadavg);
}

static void
test_without_sources(void)
{
    struct host_meter m;
    struct host_load l;

    host_meter_init(&m, NULL, root);
    l = host_meter_read(&m);
    CHECK(l.idle == HOST_UNKNOWN && l.runnable == HOST_UNKNOWN);
    CHECK(l.cpu_pressure == HOST_UNKNOWN);
    CHECK_INT(l.memory_available_bytes, HOST_UNKNOWN);
    CHECK(!host_load_starved(&l) && !host_load_full(&l));
}

static void
test_busy_is_not_starved(void)
{
    struct host_meter m;
    struct host_load l;

    put_cpus(0, 0, 0, 0);
    host_meter_init(&m, NULL, root);
    put_cpus(25, 75, 0, 1);
    l = host_meter_read(&m);
    CHECK(l.cpus == 2 && l.idle == 0.75 && l.runnable == 0.5);
    put_cpus(125, 75, 0, 6);
    l = host_meter_read(&m);
    CHECK(l.idle == 0 && l.runnable == 3 && !host_load_starved(&l));
    put_cpus(225, 75, 0, 20);
    l = host_meter_read(&m);
    CHECK(host_load_starved(&l));
    put_cpus(245, 75, 80, 1);
    l = host_meter_read(&m);
    CHECK(l.withheld == 0.8 && host_load_starved(&l));
    put_cpus(250, 115, 135, 1);
    l = host_meter_read(&m);
    CHECK(l.withheld == 0.55 && l.idle == 0.4 && !host_load_starved(&l));
}

static void
test_limits_of_a_container(void)
{
    struct host_meter m;
    struct host_load l;

    put_cpus(0, 0, 0, 0);
    put("proc/meminfo", "MemTotal: 1000 kB\nMemAvailable: 900 kB\n");
    put("proc/self/cgroup", "0::/pod/job\n");
    put("sys/fs/cgroup/pod/job/cpu.max", "max 100000\n");
    put("sys/fs/cgroup/pod/cpu.max", "50000 100000\n");
    put("sys/fs/cgroup/pod/cpu.stat",
        "usage_usec 0\nnr_periods 0\nnr_throttled 0\n");
    put("sys/fs/cgroup/memory.max", "5000\n");
    put("sys/fs/cgroup/memory.current", "4000\n");
    put("sys/fs/cgroup/memory.stat", "anon 1\ninactive_file 500\n");
    put("sys/fs/cgroup/memory.events", "oom 0\noom_kill 0\n");
    host_meter_init(&m, NULL, root);
    put_cpus(25, 75, 0, 1);
    put("sys/fs/cgroup/pod/cpu.stat",
        "usage_usec 900000000\nnr_periods 10\nnr_throttled 10\n");
    put("sys/fs/cgroup/memory.events", "oom 1\noom_kill 1\n");
    l = host_meter_read(&m);
    CHECK(l.cpus == 0.5 && l.idle == 0 && host_load_starved(&l));
    CHECK_INT(host_cpu_count(root), 1);
    CHECK_INT(l.memory_total_bytes, 5000);
    CHECK_INT(l.memory_available_bytes, 1500);
    CHECK_INT(l.oom_kills, 1);

    put("proc/self/cgroup", "3:cpuset:/\n2:cpu,cpuacct:/docker/1\n");
    put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "150000\n");
    put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
    host_meter_init(&m, NULL, root);
    CHECK(host_meter_read(&m).cpus == 1.5);
    CHECK_INT(host_cpu_count(root), 2);
}

/* Returns the load of a container with a tenth of a CPU, all of whose periods
 * were throttled. */
static struct host_load
throttled_load(const char *counters)
{
    CLEANUP_FREE char *stat =
        xasprintf("nr_periods 2\nnr_throttled 2\n%s", counters);
    struct host_meter m;

    put_cpus(0, 0, 0, 1);
    put("proc/self/cgroup", "0::/small\n");
    put("sys/fs/cgroup/small/cpu.max", "10000 100000\n");
    put("sys/fs/cgroup/small/cpu.stat",
        "nr_periods 0\nnr_throttled 0\nusage_usec 0\nthrottled_usec 0\n");
    host_meter_init(&m, NULL, root);
    m.last.at_ns -= 1000 * NS_PER_S;
    put_cpus(5, 95, 0, 1);
    put("sys/fs/cgroup/small/cpu.stat", stat);
    return host_meter_read(&m);
}

static void
test_a_quota_starves_only_what_waits_for_it(void)
{
    struct host_load l;

    l = throttled_load("usage_usec 20000\nthrottled_usec 180000\n");
    CHECK(l.idle > 0.9 && !host_load_starved(&l));
    l = throttled_load("usage_usec 200000000\nthrottled_usec 10000000\n");
    CHECK(l.idle == 0 && l.withheld < 0.1 && !host_load_starved(&l));
    l = throttled_load("usage_usec 200000000\nthrottled_usec 900000000\n");
    CHECK(host_load_starved(&l));
}

static void
test_this_host(void)
{
    struct host_meter m;
    struct host_load l;

    host_meter_init(&m, ".", "");
    l = host_meter_read(&m);
    CHECK(l.cpus > 0 && l.runnable >= 0 && l.disk_free_bytes > 0);
    CHECK(l.memory_available_bytes > 0);
    CHECK(l.memory_available_bytes <= l.memory_total_bytes);
}

int
main(void)
{
    struct error err = {0};

    if (mkdtemp(root) == NULL)
        return 1;
    RUN(test_without_sources);
    RUN(test_busy_is_not_starved);
    RUN(test_limits_of_a_container);
    RUN(test_a_quota_starves_only_what_waits_for_it);
    RUN(test_this_host);
    dir_remove(root, &err);
    return tap_done();
}
