/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a fault's moment comes, or an event starts it.  It is pending
 * until its targets can be had, and then becomes active.
 *
 * Failure modes: what cannot begin in time is skipped with the reason.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "base/log.h"
#include "nemesis/nemesis-internal.h"

/* Between two looks at the nodes for a fault that waits: by the scheduler
 * itself, and by the threads of the view. */
#define DUE_TRY_NS (200 * NS_PER_MS)
#define DUE_REFRESH_NS (40 * NS_PER_MS)
/* The view is refreshed this long before a fault is due. */
#define DUE_AHEAD_NS (20 * NS_PER_MS)
#define DUE_OVERDUE_POLL_NS (5 * NS_PER_MS)

int64_t
nemesis_last_heal_ns(const struct nemesis *n)
{
    return n->start_ns + n->options.plan->window_ns - PLAN_HEAL_RESERVE_NS;
}

/* The next entry with a moment of its own. */
static const struct plan_entry *
due_next_timed(struct nemesis *n)
{
    const struct plan *plan = n->options.plan;

    while (n->next < plan->entry_count && plan->entries[n->next].on != NULL)
        n->next++;
    return n->next < plan->entry_count ? &plan->entries[n->next] : NULL;
}

static void
due_remove(struct nemesis_pending *list, unsigned *count, unsigned index)
{
    memmove(list + index, list + index + 1, (--*count - index) * sizeof(*list));
}

static bool
due_take_shot(struct nemesis *n, struct nemesis_pending *ret)
{
    bool found;

    pthread_mutex_lock(&n->lock);
    found = n->shot_count > 0;
    if (found) {
        *ret = n->shots[0];
        due_remove(n->shots, &n->shot_count, 0);
    }
    pthread_mutex_unlock(&n->lock);
    if (found)
        nemesis_record(n, &(struct nemesis_step){.entry = ret->entry,
                                                 .stage = FAULT_STAGE_TRIGGERED,
                                                 .cause = ret->cause});
    return found;
}

/* Moves what is due into pending; returns when the next timed fault is. */
static int64_t
due_collect(struct nemesis *n)
{
    int64_t ahead_ns = view_polls(n->world.view) ? DUE_AHEAD_NS : 0;
    const struct plan_entry *e;

    while (n->pending_count < NEMESIS_PENDING_MAX &&
           due_take_shot(n, &n->pending[n->pending_count]))
        n->pending_count++;
    while (n->pending_count < NEMESIS_PENDING_MAX &&
           (e = due_next_timed(n)) != NULL) {
        int64_t due_ns = n->start_ns + e->at_ns;

        if (due_ns - ahead_ns > nemesis_now_ns(n))
            return due_ns - ahead_ns;
        n->pending[n->pending_count++] =
            (struct nemesis_pending){.entry = e, .due_ns = due_ns};
        n->next++;
    }
    return INT64_MAX;
}

/* In a plan of one fault after the other, each waits until the system has
 * recovered from the previous one. */
static bool
due_is_patient(const struct nemesis *n, const struct plan_entry *e)
{
    return n->options.plan->concurrent_max == 1 && e->on == NULL &&
           !e->has_wait;
}

static bool
due_has_slot(const struct nemesis *n, const struct plan_entry *e)
{
    unsigned used =
        due_is_patient(n, e) && interlock_fenced(n->world.cluster) != 0;

    for (unsigned i = 0; i < n->active_count; i++)
        used += !n->active[i]->entry->ops->control &&
                (!n->active[i]->healed || due_is_patient(n, e));
    return (e->ops->control || used < n->options.plan->concurrent_max) &&
           n->active_count < NEMESIS_ACTIVE_MAX;
}

/* Returns whether the view is recent enough to aim by; sets p->try_ns. */
static bool
due_look(struct nemesis *n, struct nemesis_pending *p, int64_t now_ns)
{
    struct view *view = n->world.view;

    if (!view_polls(view)) {
        if (!n->parallel && now_ns < p->try_ns)
            return false;
        p->try_ns = now_ns + DUE_TRY_NS;
        view_look(view);
        return true;
    }
    if (p->asked_ns == 0 && now_ns >= p->try_ns) {
        p->asked_ns = now_ns;
        view_refresh(view, ~(node_set)0);
    }
    if (p->asked_ns != 0 && view_is_fresh(view, p->asked_ns)) {
        p->asked_ns = 0;
        p->try_ns = now_ns + DUE_REFRESH_NS;
    }
    if (p->asked_ns == 0)
        return true;
    p->try_ns = now_ns + DUE_OVERDUE_POLL_NS;
    return !target_needs_roles(p->entry->spec.kind) && view_is_fresh(view, 0);
}

/* Returns when a fault that cannot start is skipped. */
static int64_t
due_limit_ns(const struct nemesis *n, struct nemesis_pending *p, bool has_slot,
             int64_t now_ns)
{
    const struct plan_entry *e = p->entry;
    int64_t limit_ns =
        p->due_ns + (e->has_wait ? e->wait_ns : NEMESIS_TARGET_WAIT_NS);
    bool blocked =
        !has_slot || (e->on == NULL && interlock_fenced(n->world.cluster) != 0);

    if (p->hold != NULL)
        return nemesis_min(limit_ns, p->hold->until_ns);
    if (e->has_wait)
        return limit_ns;
    for (unsigned i = 0; i < n->active_count; i++)
        blocked |= n->active[i]->ending && n->active[i]->busy;
    /* The view needs a moment to show what the last heal brought back. */
    if (blocked || p->blocked_ns == INT64_MAX)
        p->blocked_ns = blocked ? INT64_MAX : now_ns;
    if (blocked)
        return INT64_MAX;
    return limit_ns > p->blocked_ns + DUE_TRY_NS ? limit_ns
                                                 : p->blocked_ns + DUE_TRY_NS;
}

static void
due_skip(struct nemesis *n, struct nemesis_pending *p, const char *reason)
{
    nemesis_let_go(n, &p->hold, false);
    nemesis_skip(n, p->entry, reason);
}

/* A fenced node has no daemon, so only its links can be hit. */
static bool
due_awaits_operator(const struct nemesis *n, const struct plan_entry *e,
                    node_set targets)
{
    node_set fenced = interlock_fenced(n->world.cluster);

    if (e->ops->control)
        return false;
    return interlock_is_taken(n->world.cluster) ||
           (e->ops->touches == NULL && (targets & fenced) != 0);
}

/* Returns when to try it again; 0: it is active or skipped. */
static int64_t
due_try(struct nemesis *n, struct nemesis_pending *p)
{
    const struct plan_entry *e = p->entry;
    int64_t now_ns = nemesis_now_ns(n), limit_ns;
    const char *reason = "max_concurrent faults are active";
    bool has_slot = due_has_slot(n, e), primary = false;
    node_set targets = 0;

    if (now_ns < p->due_ns - DUE_AHEAD_NS)
        return p->due_ns - DUE_AHEAD_NS;
    if (now_ns < p->due_ns) {
        if (view_polls(n->world.view))
            due_look(n, p, now_ns);
        return p->due_ns;
    }
    if (nemesis_last_heal_ns(n) - now_ns <
        (e->to_end || plan_awaits_end(e) ? 0 : e->duration_ns / 2)) {
        due_skip(n, p, "too little of the window is left");
        return 0;
    }
    if (p->hold == NULL && due_awaits_operator(n, e, 0)) {
        p->blocked_ns = INT64_MAX;
        return now_ns + NEMESIS_OPERATOR_POLL_NS;
    }
    if (has_slot && !due_look(n, p, now_ns))
        return p->try_ns;
    if (has_slot)
        reason = nemesis_aim(n, p, !due_is_patient(n, e), &targets, &primary);
    if (reason == NULL && due_awaits_operator(n, e, targets))
        reason = "the operator has fenced a node that it needs";
    if (reason == NULL) {
        nemesis_admit(n, p, targets, primary);
        return 0;
    }
    limit_ns = due_limit_ns(n, p, has_slot, now_ns);
    if (now_ns < limit_ns)
        return has_slot ? nemesis_min(p->try_ns, limit_ns) : limit_ns;
    due_skip(n, p, reason);
    return 0;
}

int64_t
nemesis_due(struct nemesis *n)
{
    int64_t next_ns = due_collect(n);
    bool in_line = false;

    for (unsigned i = 0; i < n->pending_count; i++) {
        struct nemesis_pending *p = &n->pending[i];
        bool timed = p->entry->on == NULL;
        int64_t again_ns;

        /* Timed faults keep their order while one waits for the view. */
        if (timed && in_line)
            continue;
        again_ns = due_try(n, p);
        if (again_ns == 0) {
            due_remove(n->pending, &n->pending_count, i);
            return 0;
        }
        in_line |= timed && p->asked_ns != 0 && again_ns == p->try_ns &&
                   target_needs_roles(p->entry->spec.kind);
        next_ns = nemesis_min(next_ns, again_ns);
    }
    return next_ns;
}

bool
nemesis_due_is_done(struct nemesis *n)
{
    return n->pending_count == 0 && due_next_timed(n) == NULL &&
           !nemesis_triggers_wait(n) && n->walk == NULL;
}

void
nemesis_skip_rest(struct nemesis *n)
{
    const char *over = nemesis_now_ns(n) < nemesis_last_heal_ns(n)
                           ? "stopped"
                           : "the window is over";
    struct nemesis_pending shot;
    const struct plan_entry *e;

    pthread_mutex_lock(&n->lock);
    atomic_store(&n->armed, false);
    pthread_mutex_unlock(&n->lock);
    for (unsigned i = 0; i < n->pending_count; i++)
        due_skip(n, &n->pending[i], over);
    n->pending_count = 0;
    while (due_take_shot(n, &shot))
        due_skip(n, &shot, over);
    for (; (e = due_next_timed(n)) != NULL; n->next++)
        nemesis_skip(n, e, over);
    for (unsigned i = 0; i < n->trigger_count; i++) {
        struct nemesis_trigger *t = &n->triggers[i];

        for (; t->fired < t->entry_count && !nemesis_walk_is_spare(n, t);
             t->fired++)
            nemesis_skip(n, &n->options.plan->entries[t->entries[t->fired]],
                         "its event did not come");
    }
    if (n->shots_lost > 0)
        log_warning("nemesis",
                    "%" PRIu64 " events came faster than faults can start, and "
                    "set off none, continuing",
                    n->shots_lost);
}
