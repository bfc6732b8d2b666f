/* SPDX-License-Identifier: Apache-2.0 */
/*
 * loopback-bench HISTORY CLIENTS SECONDS PORT...: the register workload against
 * etcd members on 127.0.0.1, with the clients of a run. Prints the number of
 * answered attempts. bench-driver compares it with a run on local nodes.
 */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>

#include "harness/load/load.h"
#include "nodes/forwards.h"
#include "systems/etcd/etcd.h"

static int
bench_load(struct load_options *o, int64_t window_ns, struct error *err)
{
    struct load *load = load_new(o, err);
    struct load_stats stats;
    bool done =
        load != NULL &&
        load_setup(load, clock_now_ns(o->clock) + 30 * NS_PER_S, err) == 0 &&
        load_start(load, clock_now_ns(o->clock) + window_ns, err) == 0 &&
        load_join(load, err) == 0;

    if (done) {
        load_stats(load, &stats);
        printf("%llu\n", (unsigned long long)stats.attempts[EVENT_OK]);
    }
    load_free(load);
    return done ? 0 : -1;
}

int
main(int argc, char **argv)
{
    struct cluster cluster = {0};
    struct load_options o = {.system = &system_etcd,
                             .cluster = &cluster,
                             .clock = clock_monotonic()};
    json_auto_t *empty = json_object();
    struct error err = {0};
    struct forwards ports;

    if (argc < 5 || argc > 4 + NODE_COUNT_MAX)
        return 64;
    snprintf(cluster.runtime_dir, sizeof(cluster.runtime_dir), "%s.clients",
             argv[1]);
    forwards_init(&ports, true);
    cluster.dialer = &ports.dialer;
    for (int i = 4; i < argc; i++) {
        unsigned node = cluster.node_count++;

        snprintf(cluster.nodes[node].name, NODE_NAME_MAX, "n%u", node + 1);
        forwards_add(&ports, node, ETCD_CLIENT_PORT,
                     (uint16_t)strtol(argv[i], NULL, 10));
    }
    o.client_count = (unsigned)strtol(argv[2], NULL, 10);
    o.workload = workload_register_ops.new_(empty, 1, o.client_count, &err);
    o.history = history_writer_open(argv[1], empty, o.clock, &err);
    if (o.history != NULL &&
        bench_load(&o, strtol(argv[3], NULL, 10) * NS_PER_S, &err) == 0 &&
        history_seal(o.history, &err) == 0)
        return 0;
    fprintf(stderr, "loopback-bench: %s\n", err.text);
    return 1;
}
