/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps status.json fresh while the nodes are up: once a second each node is
 * asked who it is, and what clients got so far is counted.  Who watches a run
 * reads that file and asks nothing.
 */
#include "config.h"

#include <assert.h>
#include <stdatomic.h>

#include "harness/run/run-internal.h"
#include "nemesis/node/fanout.h"

#define LIVE_INTERVAL_NS NS_PER_S
#define LIVE_ASK_NS (NS_PER_S / 2)
#define LIVE_POLL_NS (100 * NS_PER_MS)

struct run_live {
    struct run *r;
    pthread_t thread;
    _Atomic bool stopping;
    json_t *nodes[NODE_COUNT_MAX]; /* of one look */
};

static int
live_ask(void *ctx, unsigned i, struct error *err)
{
    static const char *const roles[] = {"unreachable", "primary", "backup",
                                        "other"};
    struct run_live *live = ctx;
    const struct cluster *c = &live->r->site.provider.cluster;
    struct system_status status = {0};
    struct error ignored = {0};

    (void)err;
    if (system_ask(live->r->system, c, i, LIVE_ASK_NS, &status, &ignored) < 0)
        status.role = ROLE_UNKNOWN;
    live->nodes[i] =
        json_pack("{s:s, s:s, s:I, s:I}", "node", c->nodes[i].name, "role",
                  roles[status.role], "term", (json_int_t)status.term, "commit",
                  (json_int_t)status.commit_index);
    return 0;
}

static void
live_look(struct run_live *live)
{
    struct run *r = live->r;
    unsigned count = r->site.provider.cluster.node_count;
    json_t *nodes = json_array(), *old;
    struct error ignored = {0};

    if (r->system->status != NULL) {
        fanout(((node_set)1 << count) - 1, live_ask, live, &ignored);
        for (unsigned i = 0; i < count; i++)
            json_array_append_new(nodes, live->nodes[i]);
    }
    pthread_mutex_lock(&r->lock);
    old = r->seen_nodes;
    r->seen_nodes = nodes;
    pthread_mutex_unlock(&r->lock);
    json_decref(old);
    run_write_status(r, "running");
}

static void *
live_main(void *arg)
{
    struct run_live *live = arg;
    struct clock *clock = live->r->clock;
    int64_t due = 0;

    while (!atomic_load(&live->stopping)) {
        if (clock_now_ns(clock) >= due) {
            due = clock_now_ns(clock) + LIVE_INTERVAL_NS;
            live_look(live);
        }
        clock_sleep_ns(clock, LIVE_POLL_NS);
    }
    return NULL;
}

void
run_live_start(struct run *r)
{
    struct run_live *live;

    if (r->live != NULL)
        return;
    live = xcalloc(1, sizeof(*live));
    live->r = r;
    if (pthread_create(&live->thread, NULL, live_main, live) != 0)
        assert(!"cannot start a thread");
    r->live = live;
}

void
run_live_stop(struct run *r)
{
    struct run_live *live = TAKE(r->live);

    if (live == NULL)
        return;
    atomic_store(&live->stopping, true);
    pthread_join(live->thread, NULL);
    free(live);
}
