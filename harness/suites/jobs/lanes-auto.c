/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A gate adds lanes while a quarter of the CPUs stays free. On local nodes it
 * expects other programs to go on as they are. A machine is another program, so
 * there it attributes all load to its lanes. Local rows differ in cost, so they
 * start one by one, and a full host stops that within a second. Greedy lanes
 * fill the CPUs, and average their use over several trials because it comes in
 * bursts.
 */
#include "config.h"

#include <math.h>
#include <string.h>

#include "base/clock.h"
#include "harness/suites/jobs/lanes-auto.h"

#define LANES_SETTLE_MIN_NS (3 * NS_PER_S)
/* Restarts and analyses come in bursts, for which the rest stays free. */
#define LANES_BUSY_TARGET 0.75
#define LANES_BUSY_MAX 0.92
/* Greedy lanes fill this share of the CPUs that other programs leave. */
#define LANES_GREEDY_TARGET 0.92
/* One heavy lane leaves gaps that a second one fills. */
#define LANES_ROUNDING 0.7
#define LANES_DECAY 0.7 /* from one interval to the next */
#define LANES_GROWTH 1.5
#define LANES_IO_PRESSURE_MAX 0.3
#define LANES_MEMORY_RESERVE_BYTES (INT64_C(512) << 20)
/* A lane's needs, before any was measured. */
#define LANES_ASSUMED_BYTES (INT64_C(2) << 30)
#define LANES_ASSUMED_CPUS 0.3
#define LANES_ASSUMED_MACHINE_CPUS 1.5 /* three emulated guests */
#define LANES_DISK_RESERVE_BYTES (INT64_C(2) << 30)
/* Runs on remote nodes cost this host too little to show a limit. */
#define LANES_PER_CPU_MAX 8
/* So many lanes for each CPU may start before the first has shown its load. */
#define LANES_STARTS_PER_CPU 1.5
#define LANES_PULSE_NS NS_PER_S

int
lanes_parse(const char *text, unsigned *ret, struct error *err)
{
    char *end;
    long count = strtol(text, &end, 10);

    if (strcmp(text, "auto") != 0 &&
        (*end != '\0' || count < 1 || count > LANES_MAX))
        return error_set(err, ERROR_CONFIG, "--lanes: from 1 to %d, or auto",
                         LANES_MAX);
    *ret = (unsigned)count;
    return 0;
}

void
lanes_auto_init(struct lanes_auto *l, const char *dir, int64_t settle_ns)
{
    *l = (struct lanes_auto){.settle_ns = settle_ns > LANES_SETTLE_MIN_NS
                                              ? settle_ns
                                              : LANES_SETTLE_MIN_NS,
                             .since_ns = clock_now_ns(clock_monotonic()),
                             .allowed = 1};
    host_meter_init(&l->meter, dir, "");
    l->idle_memory_bytes = host_meter_read(&l->meter).memory_available_bytes;
}

static bool
lanes_below(int64_t bytes, int64_t limit_bytes)
{
    return bytes != HOST_UNKNOWN && bytes < limit_bytes;
}

static bool
lanes_fit_memory(const struct lanes_auto *l, const struct host_load *load,
                 double running, double lanes)
{
    double used_bytes =
        (double)(l->idle_memory_bytes - load->memory_available_bytes);

    return !lanes_below(
        load->memory_available_bytes,
        LANES_MEMORY_RESERVE_BYTES +
            (int64_t)(1.5 * used_bytes / running * (lanes - running)));
}

/* Returns how many lanes like those that ran keep the CPUs below the target. */
static double
lanes_count_fitting(const struct lanes_auto *l, const struct host_load *load,
                    double running)
{
    double foreign = (l->foreign.competing_s + l->foreign.background_s) /
                     fmax((double)load->span_ns / 1e9, 0.1) / load->cpus;

    return running * (LANES_BUSY_TARGET - foreign) /
           fmax(1 - load->idle - foreign, 0.001);
}

unsigned
lanes_auto_first(unsigned cpus, int64_t memory_bytes)
{
    double lanes = fmin(LANES_BUSY_TARGET * cpus / LANES_ASSUMED_CPUS,
                        (double)memory_bytes / (double)LANES_ASSUMED_BYTES);

    return (unsigned)fmin(fmax(lanes, 1), LANES_MAX);
}

unsigned
lanes_auto_guess(void)
{
    struct lanes_auto l;

    lanes_auto_init(&l, NULL, 0);
    return lanes_auto_first(host_cpu_count(""), l.idle_memory_bytes);
}

void
lanes_auto_begin(struct lanes_auto *l, bool machines)
{
    unsigned cpus = host_cpu_count("");
    double cost =
        machines ? LANES_ASSUMED_MACHINE_CPUS / LANES_ASSUMED_CPUS : 1;

    l->local = !machines;
    l->allowed =
        lanes_auto_first((unsigned)(cpus / cost), l->idle_memory_bytes);
    l->spacing_ns =
        (int64_t)((double)l->settle_ns / (LANES_STARTS_PER_CPU * cpus));
    l->pulse_ns = l->since_ns;
    host_meter_init(&l->pulse, NULL, "");
}

bool
lanes_auto_admit(struct lanes_auto *l, unsigned running)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());

    if (running > 0 && (l->full || now_ns - l->admitted_ns < l->spacing_ns))
        return false;
    l->admitted_ns = now_ns;
    return true;
}

unsigned
lanes_auto_fill(struct lanes_auto *l, const struct host_load *load,
                double running)
{
    double span_s = (double)load->span_ns / 1e9, lanes;
    double competing = l->foreign.competing_s / span_s;
    double most = fmin(LANES_MAX, ceil(load->cpus * LANES_PER_CPU_MAX));
    double own = (1 - load->idle) * load->cpus - competing -
                 l->foreign.background_s / span_s;

    if (load->idle < 0 || running <= 0)
        return l->allowed;
    l->own_cpus = LANES_DECAY * l->own_cpus + fmax(own, 0.01);
    l->own_lanes = LANES_DECAY * l->own_lanes + running;
    lanes =
        floor(LANES_ROUNDING + LANES_GREEDY_TARGET * (load->cpus - competing) *
                                   l->own_lanes / l->own_cpus);
    l->limit = lanes > most                 ? "maximum"
               : competing > load->cpus / 4 ? "other programs"
                                            : "cpu";
    lanes =
        fmin(fmin(lanes, most), fmax(l->allowed, ceil(running * LANES_GROWTH)));
    if (host_load_starved(load))
        lanes = fmin(lanes, round(running) - 1);
    if (lanes > l->allowed &&
        (load->io_pressure > LANES_IO_PRESSURE_MAX ||
         lanes_below(load->disk_free_bytes, LANES_DISK_RESERVE_BYTES))) {
        lanes = l->allowed;
        l->limit = "disk";
    }
    for (; lanes > 1 && !lanes_fit_memory(l, load, running, lanes); lanes--)
        l->limit = "memory";
    return (unsigned)fmax(lanes, 1);
}

unsigned
lanes_auto_decide(const struct lanes_auto *l, const struct host_load *load,
                  double running)
{
    double busy = 1 - load->idle, lanes = running;

    if (load->idle < 0)
        return 1; /* nothing can be measured */
    if (busy > LANES_BUSY_MAX || host_load_starved(load) ||
        lanes_below(load->memory_available_bytes, LANES_MEMORY_RESERVE_BYTES))
        return l->allowed > 1 && running < l->allowed + 0.5 ? l->allowed - 1
                                                            : l->allowed;
    /* The host has kept further lanes from starting. */
    if (l->local && running >= 1 && running < l->allowed - 0.5 &&
        lanes_count_fitting(l, load, running) < running)
        return (unsigned)(running + 0.5);
    if (load->io_pressure > LANES_IO_PRESSURE_MAX ||
        lanes_below(load->disk_free_bytes, LANES_DISK_RESERVE_BYTES))
        return l->allowed;
    /* As many as fit, but at most twice as many. */
    while (lanes + 1 <= 2 * running + 0.5 && lanes + 0.5 < LANES_MAX &&
           lanes + 0.5 < load->cpus * LANES_PER_CPU_MAX &&
           lanes + 1 <= lanes_count_fitting(l, load, running) &&
           lanes_fit_memory(l, load, running, lanes + 1))
        lanes++;
    return lanes > running && lanes + 0.5 > l->allowed ? (unsigned)(lanes + 0.5)
                                                       : l->allowed;
}

void
lanes_auto_tick(struct lanes_auto *l, unsigned running)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());
    struct host_load load;
    double mean;

    if ((l->greedy || l->local) && l->foreign.ticks.count == 0)
        foreign_cpu_read(&l->foreign);
    host_meter_tick(&l->meter);
    l->running_sum += running;
    l->tick_count++;
    if (l->spacing_ns > 0 && now_ns - l->pulse_ns >= LANES_PULSE_NS) {
        load = host_meter_read(&l->pulse);
        l->full = 1 - load.idle > LANES_BUSY_MAX;
        l->pulse_ns = now_ns;
    }
    if (now_ns - l->since_ns < l->settle_ns)
        return;
    load = host_meter_read(&l->meter);
    mean = (double)l->running_sum / l->tick_count;
    if (l->greedy || l->local)
        foreign_cpu_read(&l->foreign);
    l->allowed = l->greedy ? lanes_auto_fill(l, &load, mean)
                           : lanes_auto_decide(l, &load, mean);
    l->since_ns = now_ns;
    l->running_sum = l->tick_count = 0;
}
