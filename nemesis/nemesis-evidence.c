/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The events of the trigger "evidence", with which a plan spends no time on
 * nothing. Both come at most once between two steps of faults.
 *
 * "effect": the only active fault has done what it can. A crash of all nodes
 * has at once. Otherwise each shard that was hit must have a primary outside
 * the fault, and have served. If that is the old primary, the targets must have
 * missed as many operations as in the whole fault at the scenario's rate. A
 * part of the duration always stays, for the timers of the targets. Without a
 * status no failover shows, so the event does not come.
 *
 * "recovery": no fault is active, the system serves again, and there is time
 * for a short fault before the next planned one. It does not come after a slow
 * restart, because each further one would extend the window.
 */
#include "config.h"

#include <sys/param.h>

#include "nemesis/fault/registry.h"
#include "nemesis/nemesis-internal.h"

constexpr int64_t EVIDENCE_POLL_NS = 50 * NS_PER_MS;
/* Clients get this long after a failover, and after a heal. */
constexpr int64_t EVIDENCE_SERVE_NS = 300 * NS_PER_MS;
constexpr int64_t EVIDENCE_ROOM_NS = 1500 * NS_PER_MS;
/* One part of the duration stays. */
constexpr int64_t EVIDENCE_PARTS = 2;
constexpr int64_t EVIDENCE_PARTS_OF_CRASH = 4;
/* A look reads the whole history, and gets at most this part of the time. */
constexpr int64_t EVIDENCE_LOOK_PARTS = 4;

static int64_t
evidence_announce(struct nemesis *n, const char *name)
{
    n->evidence.look_ns = INT64_MAX;
    nemesis_note_event(
        n, &(struct trigger_event){.source = &trigger_source_evidence,
                                   .name = name});
    return 0;
}

static bool
evidence_stops_all(const struct nemesis *n, const struct nemesis_active *a)
{
    node_set all =
        layout_targets(&n->world.system->layout, n->world.cluster->node_count);

    return (a->entry->ops->hides & FAULT_HOLDS_DAEMON) != 0 &&
           (all & ~a->fault.targets) == 0;
}

static bool
evidence_has_other_primaries(struct nemesis *n, node_set targets)
{
    struct target_view view;

    if (!view_polls(n->world.view))
        view_look(n->world.view);
    view_get(n->world.view, &view);
    for (node_set left = targets; left != 0; left &= left - 1)
        if ((view.primaries & view.shards[node_set_at(left, 0)] & ~targets) ==
            0)
            return false;
    return true;
}

static int64_t
evidence_await_effect(struct nemesis *n, const struct nemesis_active *a)
{
    const struct nemesis_options *o = &n->options;
    struct nemesis_evidence *e = &n->evidence;
    int64_t now_ns = nemesis_now_ns(n), duration_ns = a->entry->duration_ns;
    bool stops_all = evidence_stops_all(n, a);
    int64_t least_ns =
        duration_ns / (stops_all ? EVIDENCE_PARTS_OF_CRASH : EVIDENCE_PARTS);

    if (a->busy || a->ending || a->effect != PROOF_CONFIRMED ||
        a->entry->until == NULL || !a->entry->ops->takes_nodes_down ||
        (!stops_all && n->world.system->status == NULL))
        return INT64_MAX;
    if (!stops_all && !evidence_has_other_primaries(n, a->fault.targets)) {
        e->since_ns = 0;
        return now_ns + EVIDENCE_POLL_NS;
    }
    if (e->since_ns == 0) {
        e->since_ns = now_ns;
        o->has_served(o->recovering_ctx, true, 0);
    }
    if (now_ns < a->inject_ns + least_ns || !o->may_hurry(o->recovering_ctx))
        return now_ns + EVIDENCE_POLL_NS;
    if (stops_all ||
        (now_ns >= e->since_ns + EVIDENCE_SERVE_NS &&
         o->has_served(o->recovering_ctx, false, a->primary ? 0 : duration_ns)))
        return evidence_announce(n, TRIGGER_EFFECT);
    return now_ns + EVIDENCE_POLL_NS;
}

static bool
evidence_has_room(const struct nemesis *n)
{
    return MIN(nemesis_next_fault_ns(n), nemesis_last_heal_ns(n)) -
               nemesis_now_ns(n) >=
           EVIDENCE_ROOM_NS;
}

static int64_t
evidence_await_recovery(struct nemesis *n)
{
    const struct nemesis_options *o = &n->options;
    struct nemesis_evidence *e = &n->evidence;
    int64_t now_ns = nemesis_now_ns(n);

    if (n->changes == 0 || n->pending_count > 0 ||
        n->summary.slow_restart_ns > 0 || !evidence_has_room(n) ||
        !nemesis_triggers_await(n, &trigger_source_evidence))
        return INT64_MAX;
    if (e->since_ns == 0) {
        e->since_ns = now_ns;
        o->has_served(o->recovering_ctx, true, 0);
        return e->look_ns = now_ns + EVIDENCE_SERVE_NS;
    }
    if (o->may_hurry(o->recovering_ctx) &&
        o->has_served(o->recovering_ctx, false, 0) &&
        nemesis_has_recovered(n) && evidence_has_room(n))
        return evidence_announce(n, TRIGGER_RECOVERY);
    return e->look_ns = nemesis_now_ns(n) + EVIDENCE_POLL_NS +
                        EVIDENCE_LOOK_PARTS * (nemesis_now_ns(n) - now_ns);
}

int64_t
nemesis_evidence_tick(struct nemesis *n)
{
    const struct nemesis_active *active = NULL;
    unsigned count = 0;

    if (n->options.has_served == NULL || n->start_ns == NEMESIS_NOT_OPEN_NS ||
        !nemesis_listens(n, &trigger_source_evidence))
        return INT64_MAX;
    if (n->evidence.changes != n->changes)
        n->evidence = (struct nemesis_evidence){.changes = n->changes};
    if (nemesis_now_ns(n) < n->evidence.look_ns)
        return n->evidence.look_ns;
    for (unsigned i = 0; i < n->active_count; i++) {
        if (!n->active[i]->gone) {
            active = n->active[i];
            count++;
        }
    }
    if (count > 1)
        return INT64_MAX;
    return count == 0 ? evidence_await_recovery(n)
                      : evidence_await_effect(n, active);
}
