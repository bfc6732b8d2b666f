/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The trigger "disk: flush". A node's platter performs each flush, and holds
 * its response. The guest's fsync has not returned then, so a crash falls
 * between a commit and its reply.
 *
 * Happy path: a thread for each node polls its platter for held flushes,
 * reports them to the nemesis, and lets them pass unless a fault starts.
 *
 * Failure modes: an injection may itself wait for the disk, so a flush passes
 * after TRIGGER_HOLD_MAX_NS in any case. A platter ends with the driver.
 */
#include "config.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>

#include "base/arena.h"
#include "base/faults/fault-timeline.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/params.h"
#include "base/signals.h"
#include "devices/platter/platter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/source.h"
#include "nodes/machine.h"

#define FLUSH_POLL_NS (5 * NS_PER_MS)
#define FLUSH_COMMAND_NS (30 * NS_PER_S)

struct flush_watch {
    struct trigger_wait *wait;
    unsigned node;
    const struct platter *platter; /* NULL: no thread runs */
    int64_t rule;
    int64_t passed;          /* the number of the last flush that may return */
    _Atomic int64_t holding; /* the one that waits for a fault, or 0 */
    atomic_bool stopping;
    pthread_t thread;
};

static int64_t
flush_deadline_ns(void)
{
    return clock_now_ns(clock_monotonic()) + FLUSH_COMMAND_NS;
}

static bool
flush_is_released(void *ctx)
{
    const struct flush_watch *f = ctx;

    return f->holding == 0 || f->stopping;
}

/* Returns once the flush may pass: whether the trigger wants further ones. */
static bool
flush_report(struct flush_watch *f, int64_t number)
{
    struct clock *clock = clock_monotonic();
    enum trigger_answer answer;

    f->holding = number;
    answer = trigger_fire(f->wait, f->node, "flush of the data disk",
                          (uint64_t)number);
    if (answer == TRIGGER_HOLD)
        signals_poll(clock, clock_now_ns(clock) + TRIGGER_HOLD_MAX_NS,
                     FLUSH_POLL_NS, flush_is_released, f);
    return answer != TRIGGER_DONE;
}

static void *
flush_watch(void *arg)
{
    struct flush_watch *f = arg;
    struct error err = {0};

    for (bool wanted = true; wanted && !f->stopping;) {
        json_auto_t *reply = platter_command(
            f->platter, flush_deadline_ns(), &err,
            "pass rule=%" PRId64 " flush=%" PRId64, f->rule, f->passed);

        if (reply == NULL)
            break;
        if (json_get_int(reply, "flush") > f->passed)
            wanted = flush_report(f, ++f->passed);
        else
            clock_sleep_ns(clock_monotonic(), FLUSH_POLL_NS);
    }
    json_decref(platter_command(f->platter, flush_deadline_ns(), &err,
                                "clear rule=%" PRId64, f->rule));
    if (err.kind != ERROR_NONE)
        log_warning("nemesis", "flushes of n%u: %s, continuing", f->node + 1,
                    err.text);
    return NULL;
}

static void
flush_disarm(struct trigger_wait *w)
{
    CLEANUP_FREE struct flush_watch *all = TAKE(w->state);

    for (unsigned i = 0; all != NULL && i < NODE_COUNT_MAX; i++) {
        all[i].stopping = true;
        if (all[i].platter != NULL)
            pthread_join(all[i].thread, NULL);
    }
}

static int
flush_arm(struct trigger_wait *w, struct error *err)
{
    struct provider *p = w->world->provider;
    struct flush_watch *all;

    if (!machine_can(p, MACHINE_PLATTER)) {
        log_warning("nemesis", "'disk: flush' never fires, because Ordeal does "
                               "not serve these disks, continuing");
        return 0;
    }
    w->state = all = xcalloc(NODE_COUNT_MAX, sizeof(*all));
    for (unsigned i = 0; i < w->world->cluster->node_count; i++) {
        json_auto_t *reply =
            platter_command(machine_platter(p, i), flush_deadline_ns(), err,
                            "hold owner=trigger");

        if (reply == NULL) {
            flush_disarm(w);
            return -1;
        }
        all[i] = (struct flush_watch){.wait = w,
                                      .node = i,
                                      .platter = machine_platter(p, i),
                                      .rule = json_get_int(reply, "rule"),
                                      .passed = json_get_int(reply, "flush")};
        if (pthread_create(&all[i].thread, NULL, flush_watch, &all[i]) != 0)
            assert(!"cannot start a thread");
    }
    return 0;
}

/* A late release must not let a later flush pass. */
static void
flush_release(struct trigger_wait *w, unsigned node, uint64_t call, bool killed)
{
    struct flush_watch *all = w->state;
    int64_t number = (int64_t)call;

    atomic_compare_exchange_strong(&all[node].holding, &number, 0);
}

static int
flush_check(const json_t *spec, struct error *err)
{
    static const char *const requests[] = {"flush", NULL};
    unsigned ignored = 0;

    return params_choice(spec, "disk", requests, &ignored, err);
}

static int
flush_check_provider(const json_t *spec, const struct provider_ops *p,
                     struct error *err)
{
    if (p->machine != NULL && p->machine->platter != NULL)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "a trigger with 'disk' needs Ordeal's disk server, which "
                     "provider '%s' does not use",
                     p->name);
}

const struct trigger_source trigger_source_disk = {
    .keys = FAULT_KEYS("disk"),
    .held_flag = FAULT_AT_HELD_CALL,
    .check = flush_check,
    .check_provider = flush_check_provider,
    .arm = flush_arm,
    .release = flush_release,
    .disarm = flush_disarm,
};
