/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the boots of machines mean for a row of a gate: how its faults are
 * spaced, and by how much its run outlasts its window. Nothing here changes a
 * row if the time of a boot is 0, as on local nodes.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_REBOOTS_H
#define ORDEAL_HARNESS_GATE_REBOOTS_H

#include "harness/run/subject/subject.h"

/* Of faults that come in turn. */
struct reboots_pace {
    int64_t period_ns;
    int64_t service_ns;  /* of each period, before its fault */
    int64_t round_count; /* of faults that differ */
    bool reboots;        /* one of them needs a boot that takes time */
};

/*
 * Gives each boot in a round of 'faults' so much time without one. If all need
 * a boot, the period has room for both. Otherwise the others are appended to
 * the list until they fill that time, and the period stays.
 */
struct reboots_pace reboots_space(json_t *faults, int64_t period_ns,
                                  int64_t boot_ns, int64_t service_ns);

/* Returns how long a run of the scenario waits for boots beyond its window. */
int64_t reboots_delay_ns(const struct subject *s, const json_t *scenario,
                         int64_t window_ns, int64_t boot_ns);

#endif
