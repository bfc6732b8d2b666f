/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A burst looks for races that need no fault. A few writers, the racers, work
 * in rounds: they wait for each other, and are released at the same instant.
 * The workload then aims their steps at few objects. Other clients go on at
 * their usual rate, so a burst does not make a history harder to check.
 *
 * A round begins when the last one has ended, so the system sets the rate. If
 * it shows strain, rounds have half as many racers, and then grow by one.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LOAD_BURST_H
#define ORDEAL_HARNESS_LOAD_BURST_H

#include <stdatomic.h>
#include <stdint.h>

struct delivery;
struct load_client;

/* Starts zeroed. The load's lock guards what is not atomic. */
struct burst {
    atomic_bool on, strained;
    /* Racers draw tickets, and a round releases the oldest ones. */
    uint64_t tickets;
    _Atomic uint64_t released, rounds;
    _Atomic int64_t write_at_ns; /* struct client */
    unsigned width;              /* of the last round, in racers */
    int64_t began_ns;            /* the last round */
};

bool burst_includes(const struct load_client *c);

/* Returns the number of the client's round, or 0 if the burst ended first. */
uint64_t burst_await_round(struct load_client *c);

/* Call it with the result of each attempt. */
void burst_observe(const struct delivery *p, int64_t took_ns);

#endif
