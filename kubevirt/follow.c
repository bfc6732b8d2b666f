/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Machines move without being asked: a host is emptied, a cluster balances its
 * load.  From create to destroy a thread watches where the pods of the run's
 * machines are, and tells guests that do not know it, or could not be told.
 *
 * Failure modes: a watch that fails is begun again; a guest that does not
 * answer is tried again a moment later.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/log.h"
#include "kubevirt/kubevirt.h"

#define FOLLOW_WATCH_NS (300 * NS_PER_S)
#define FOLLOW_TELL_NS (15 * NS_PER_S)
#define FOLLOW_AGAIN_NS (2 * NS_PER_S)

static int
follow_on_event(void *ctx, enum kube_event event, const json_t *instance,
                struct error *err)
{
    struct kubevirt *k = ctx;
    const char *address;
    int node;

    (void)err;
    if (event != KUBE_EVENT_OBJECT || !instances_serves(instance))
        return 0;
    node = instances_node(k, instance);
    address = instances_address(instance);
    if (node >= 0 && instances_moved(k, (unsigned)node, address))
        instances_note_address(k, (unsigned)node, address);
    return 0;
}

/* About once a second. */
static bool
follow_tick(void *ctx)
{
    struct kubevirt *k = ctx;
    struct clock *clock = clock_monotonic();

    for (unsigned i = 0; i < k->cluster->node_count; i++) {
        struct error err;

        if (!atomic_load(&k->unfollow) &&
            wire_join(k, 1u << i, clock_now_ns(clock) + FOLLOW_TELL_NS, &err) <
                0)
            log_debug("provider", "%s, continuing", err.text);
    }
    return atomic_load(&k->unfollow);
}

static void *
follow_run(void *arg)
{
    struct kubevirt *k = arg;
    CLEANUP_FREE char *path = object_path(OBJECT_INSTANCES, k->space, NULL);
    CLEANUP_FREE char *selector = instances_selector(k);
    struct clock *clock = clock_monotonic();

    while (!atomic_load(&k->unfollow)) {
        const struct kube_watch watch = {.path = path,
                                         .selector = selector,
                                         .deadline_ns = clock_now_ns(clock) +
                                                        FOLLOW_WATCH_NS,
                                         .on_event = follow_on_event,
                                         .given_up = follow_tick,
                                         .ctx = k};
        struct error err;

        if (kube_watch(k->kube, &watch, &err) >= 0 || atomic_load(&k->unfollow))
            continue;
        log_debug("provider", "watching machines: %s, again", err.text);
        clock_sleep_ns(clock, FOLLOW_AGAIN_NS);
    }
    return NULL;
}

void
follow_start(struct kubevirt *k)
{
    atomic_store(&k->unfollow, false);
    k->follows = pthread_create(&k->follower, NULL, follow_run, k) == 0;
}

void
follow_stop(struct kubevirt *k)
{
    if (!k->follows)
        return;
    atomic_store(&k->unfollow, true);
    pthread_join(k->follower, NULL);
    k->follows = false;
}
