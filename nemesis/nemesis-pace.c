/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures restarts, and spaces faults by them. With 'await_restarts', the rest
 * of the plan and the end of the window move back while a slow restart lasts,
 * just far enough that the node serves for a moment before the next fault.
 * A control that began after that restart was due, such as a silence, gets its
 * whole duration afterwards.
 *
 * A fault also waits for a stall that the last one has left behind, until the
 * clients are served and the workers call again, or the recovery time is over.
 * Otherwise it could revive a stuck system, or restart a slow recovery. Only a
 * fault that is planned to follow a heal at once does not wait.
 * A trigger cannot wait once it has fired. In a system with workers, those on
 * requests therefore do not listen from each heal until the stall is over.
 * After a step of an upgrade it waits for any stall, as an operator would: the
 * next step would replace the broken node.
 *
 * With 'has_evidence', a gap between faults also ends early, and so does the
 * window after the last one. Part of each gap stays, because replicas catch up
 * unseen, and the plan has scaled its gaps to the system. A plan with other
 * triggers than "evidence" keeps its times.
 *
 * Failure modes: after a restart that exceeds the system's recovery time, the
 * plan waits for none. The checkers decide about that node. A VM also gets
 * the time that its provider allows for a boot. The time that a busy host
 * withholds extends each wait.
 */
#include "config.h"

#include <sys/param.h>

#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "nemesis/fault/registry.h"
#include "nemesis/nemesis-internal.h"
#include "nemesis/node/boot.h"

#define PACE_SERVE_NS (2 * NS_PER_S)
#define PACE_POLL_NS (200 * NS_PER_MS)
/* A shorter gap has no room for requests, and then for a look at them. */
#define PACE_GAP_MIN_NS (2 * PACE_POLL_NS)
/* A look at the service reads the whole history. Routine ones get at most this
 * part of the time. */
#define PACE_LOOK_PARTS 20
#define PACE_GAP_PARTS 4 /* one of them stays */
#define PACE_EVIDENCE_POLL_NS (50 * NS_PER_MS)

static bool
pace_is_restart(const struct nemesis_active *a)
{
    return a->heal_ns != 0 && a->injected &&
           (a->entry->ops->hides & FAULT_HOLDS_DAEMON) != 0;
}

static bool
pace_reboots_machine(const struct nemesis_active *a)
{
    return boot_is_needed_by(a->entry->ops) &&
           (a->entry->ops->nodes & NODE_MACHINE) != 0;
}

static void
pace_note_duration(struct nemesis *n, int64_t took_ns)
{
    pthread_mutex_lock(&n->lock);
    if (took_ns >= NEMESIS_SLOW_RESTART_NS)
        n->summary.slow_restart_ns = MAX(n->summary.slow_restart_ns, took_ns);
    pthread_mutex_unlock(&n->lock);
}

static bool
pace_awaits_service(const struct nemesis *n)
{
    return n->start_ns != NEMESIS_NOT_OPEN_NS &&
           n->options.is_recovering != NULL &&
           n->options.await_restarts_ns != 0;
}

void
nemesis_pace_heal(struct nemesis *n, const struct nemesis_active *a)
{
    if (n->options.has_workers && pace_awaits_service(n) &&
        !a->entry->ops->control && nemesis_listens(n, &trigger_source_event) &&
        nemesis_triggers_wait(n))
        atomic_store(&n->awaits_workers, true);
}

void
nemesis_pace_measure(struct nemesis *n, const struct nemesis_active *a)
{
    if (!a->entry->ops->control) {
        n->heal_due_ns = MIN(a->heal_ns, a->start_ns + a->entry->duration_ns);
        n->healed_ns = nemesis_now_ns(n);
    }
    if (!pace_is_restart(a))
        return;
    pace_note_duration(n, nemesis_now_ns(n) - a->heal_ns);
    n->restarting = a->fault.targets & ~a->fault.exited;
    n->restarting_machine = pace_reboots_machine(a);
    n->restarting_since_ns = a->heal_ns;
    n->has_stepped |= fault_has(a->entry->ops->name, FAULT_CHANGES_BUILD) &&
                      fault_has(a->entry->ops->name, FAULT_STOPS);
    n->restarting_due_ns = a->start_ns;
}

/* Whether the heal is overdue because the operator is restarting nodes. */
static bool
pace_awaits_operator(const struct nemesis *n, const struct nemesis_active *a)
{
    return a->heal_ns != 0 && a->changing &&
           interlock_is_taken(n->world.cluster);
}

/* Follows the active faults. Returns whether one's heal is restarting nodes. A
 * node that another fault takes down no longer counts as restarting. */
static bool
pace_follow_faults(struct nemesis *n)
{
    bool healing = false;

    for (unsigned i = 0; i < n->active_count; i++) {
        const struct nemesis_active *a = n->active[i];

        if (a->gone)
            continue;
        /* After a reset, the guest boots during the injection. */
        if (pace_is_restart(a) || pace_awaits_operator(n, a) ||
            (pace_reboots_machine(a) && !a->injected)) {
            n->restarting_since_ns = a->heal_ns ?: a->start_ns;
            n->restarting_due_ns = a->start_ns;
            n->restarting_machine = pace_reboots_machine(a);
            healing = true;
        } else if (a->entry->ops->takes_nodes_down) {
            n->restarting &= ~a->fault.targets;
        }
    }
    return healing;
}

/* A rejoin after the last heal is a restart too. */
static void
pace_follow_operator(struct nemesis *n)
{
    node_set fenced = interlock_fenced(n->world.cluster);

    if (fenced == 0)
        return;
    for (unsigned i = 0; i < n->active_count; i++)
        if (!n->active[i]->gone)
            return;
    if (n->restarting == 0)
        n->restarting_since_ns = n->restarting_due_ns = nemesis_now_ns(n);
    n->restarting |= fenced;
}

/* The proof of a heal gives up on a silent daemon, and without 'status' it
 * needs only a process. This asks whether the nodes respond. */
static bool
pace_nodes_respond(struct nemesis *n)
{
    const struct system *system = n->world.system;
    node_set nodes = n->restarting;
    char missing[SYSTEM_MISSING_MAX];
    struct target_view view;
    bool listen;

    view_get(n->world.view, &view);
    if ((view.silent & nodes) != 0 && view_polls(n->world.view))
        return false;
    /* A probe may delay a trigger, so it needs more reason than a remark. */
    if (system->ops->serves == NULL ||
        (n->options.await_restarts_ns == 0 &&
         (n->chain_count > 0 || n->options.plan->concurrent_max > 1)))
        return true;
    pthread_mutex_unlock(&n->state);
    listen = system_nodes_serve(system, n->world.cluster, nodes, SYSTEM_LISTENS,
                                TARGET_STATUS_TIMEOUT_NS, missing);
    pthread_mutex_lock(&n->state);
    return listen;
}

int64_t
nemesis_next_fault_ns(const struct nemesis *n)
{
    const struct plan *plan = n->options.plan;
    int64_t now_ns = nemesis_now_ns(n), next_ns = INT64_MAX;

    for (unsigned i = 0; i < n->pending_count; i++)
        if (n->pending[i].entry->on == NULL)
            next_ns = MIN(next_ns, n->pending[i].due_ns);
    for (size_t i = 0; i < plan->entry_count; i++) {
        int64_t at_ns = n->start_ns + plan->entries[i].at_ns;

        if (plan->entries[i].on == NULL ? i >= n->next : at_ns > now_ns)
            next_ns = MIN(next_ns, at_ns);
    }
    return next_ns;
}

static bool
pace_holds_control(const struct nemesis *n, const struct nemesis_active *a)
{
    return a->entry->ops->control && a->injected && !a->ending && !a->busy &&
           a->due_ns != INT64_MAX && a->start_ns > n->restarting_due_ns;
}

static void
pace_delay(struct nemesis *n, int64_t delay_ns)
{
    for (unsigned i = 0; i < n->active_count; i++) {
        if (!pace_holds_control(n, n->active[i]))
            continue;
        n->active[i]->start_ns += delay_ns;
        n->active[i]->due_ns += delay_ns;
    }
    for (unsigned i = 0; i < n->pending_count; i++)
        if (n->pending[i].entry->on == NULL)
            n->pending[i].due_ns += delay_ns;
    pthread_mutex_lock(&n->lock);
    n->start_ns += delay_ns;
    n->summary.postponed_ns += delay_ns;
    pthread_mutex_unlock(&n->lock);
}

/* Moves the plan back, so that its next fault is at least 'ahead_ns' away. */
static void
pace_postpone(struct nemesis *n, int64_t ahead_ns)
{
    int64_t now_ns = nemesis_now_ns(n);
    int64_t delay_ns = MAX(now_ns + ahead_ns - nemesis_next_fault_ns(n), 0);

    for (unsigned i = 0; i < n->active_count; i++)
        if (pace_holds_control(n, n->active[i]))
            delay_ns = MAX(delay_ns, now_ns - n->active[i]->start_ns);
    pace_delay(n, delay_ns);
}

/* Returns the most starts that the heal of an active fault may need. */
static int64_t
pace_count_starts(const struct nemesis *n)
{
    int64_t crashes = 0;

    for (unsigned i = 0; i < n->active_count; i++)
        crashes =
            MAX(crashes, json_get_int(n->active[i]->entry->params, "crashes"));
    return 1 + crashes;
}

struct nemesis_lap
nemesis_begin_lap(const struct nemesis *n)
{
    return (struct nemesis_lap){
        .at_ns = nemesis_now_ns(n),
        .lost_ns = n->options.lost_ns == NULL
                       ? 0
                       : n->options.lost_ns(n->options.recovering_ctx)};
}

bool
nemesis_was_starved(const struct nemesis *n, struct nemesis_lap since)
{
    const struct nemesis_lap now = nemesis_begin_lap(n);
    int64_t took_ns = now.at_ns - since.at_ns;

    /* The host is measured once a second. */
    return took_ns >= NS_PER_S && now.lost_ns - since.lost_ns >= took_ns / 2;
}

/* Returns the time that the host has withheld during the current restart. */
static int64_t
pace_follow_host(struct nemesis *n)
{
    if (n->lost_since_ns != n->restarting_since_ns) {
        n->lost_since_ns = n->restarting_since_ns;
        n->lost_before_ns = n->lost_ns;
    }
    n->lost_ns = nemesis_begin_lap(n).lost_ns;
    return MIN(MAX(n->lost_ns - n->lost_before_ns, 0), n->options.extension_ns);
}

static int64_t
pace_await_restart(struct nemesis *n)
{
    bool healing = pace_follow_faults(n);
    int64_t since_ns, took_ns, lost_ns;

    pace_follow_operator(n);
    lost_ns = pace_follow_host(n);
    since_ns = n->restarting_since_ns;
    if (!n->parallel || n->start_ns == NEMESIS_NOT_OPEN_NS ||
        (!healing && n->restarting == 0))
        return INT64_MAX;
    took_ns = nemesis_now_ns(n) - since_ns;
    if (took_ns < NEMESIS_SLOW_RESTART_NS)
        return since_ns + NEMESIS_SLOW_RESTART_NS;
    if (!healing && pace_nodes_respond(n)) {
        if (n->restarting_since_ns == since_ns) /* no other began meanwhile */
            n->restarting = 0;
        return INT64_MAX;
    }
    pace_note_duration(n, took_ns);
    if (n->options.await_restarts_ns == 0 ||
        took_ns - lost_ns >
            n->options.await_restarts_ns * pace_count_starts(n) +
                (n->restarting_machine ? boot_timeout_ns(&n->world) : 0))
        n->options.await_restarts_ns = 0;
    else
        pace_postpone(n, PACE_SERVE_NS);
    return nemesis_now_ns(n) + PACE_POLL_NS;
}

static bool
pace_is_recovering(struct nemesis *n, bool at_once)
{
    int64_t began_ns = nemesis_now_ns(n);
    bool recovering;

    pthread_mutex_unlock(&n->state);
    recovering = n->options.is_recovering(n->options.recovering_ctx, at_once);
    pthread_mutex_lock(&n->state);
    n->look_ns = began_ns + PACE_LOOK_PARTS * (nemesis_now_ns(n) - began_ns);
    return recovering;
}

/* The look before the next planned fault is due all the same. */
bool
nemesis_has_recovered(struct nemesis *n)
{
    int64_t look_ns = n->look_ns;
    bool recovered =
        (n->restarting == 0 || pace_nodes_respond(n)) &&
        (n->options.is_recovering == NULL || !pace_is_recovering(n, true));

    n->look_ns = look_ns;
    if (recovered)
        n->restarting = 0;
    return recovered;
}

/* No stall shows while another fault is active. */
static int64_t
pace_await_workers(struct nemesis *n)
{
    int64_t now_ns = nemesis_now_ns(n), due_ns;
    bool calm = pace_awaits_service(n);

    if (!atomic_load(&n->awaits_workers))
        return INT64_MAX;
    for (unsigned i = 0; i < n->active_count; i++) {
        if (!n->active[i]->gone && n->active[i]->heal_ns != 0)
            return INT64_MAX;
        calm &= n->active[i]->gone;
    }
    due_ns = MAX(n->healed_ns + PACE_POLL_NS, n->workers_look_ns);
    if (calm && now_ns < due_ns)
        return due_ns;
    if (!calm || !pace_is_recovering(n, n->has_stepped)) {
        atomic_store(&n->awaits_workers, false);
        return INT64_MAX;
    }
    n->workers_look_ns = MIN(MAX(n->look_ns, nemesis_now_ns(n) + PACE_POLL_NS),
                             nemesis_now_ns(n) + PACE_SERVE_NS);
    pace_delay(n, n->workers_look_ns - now_ns);
    return n->workers_look_ns;
}

static int64_t
pace_await_service(struct nemesis *n)
{
    int64_t now_ns = nemesis_now_ns(n), next_ns;

    if (!pace_awaits_service(n))
        return INT64_MAX;
    for (unsigned i = 0; i < n->active_count; i++)
        if (!n->active[i]->gone)
            return INT64_MAX;
    next_ns = nemesis_next_fault_ns(n);
    if (next_ns == INT64_MAX || next_ns == n->served_for_ns)
        return INT64_MAX;
    if (now_ns < next_ns - PACE_POLL_NS)
        return next_ns - PACE_POLL_NS;
    if (n->has_stepped || n->recovering ||
        (now_ns >= n->look_ns && next_ns - n->heal_due_ns >= PACE_GAP_MIN_NS)) {
        /* A late heal has used up the gap. */
        if (now_ns < n->healed_ns + PACE_POLL_NS) {
            pace_postpone(n, n->healed_ns + PACE_GAP_MIN_NS - now_ns);
            return n->healed_ns + PACE_POLL_NS;
        }
        n->recovering = pace_is_recovering(n, n->has_stepped);
    }
    if (n->recovering) {
        pace_postpone(n, PACE_SERVE_NS);
        return nemesis_now_ns(n) + PACE_SERVE_NS - PACE_POLL_NS;
    }
    n->served_for_ns = next_ns;
    return INT64_MAX;
}

static bool
pace_is_calm(const struct nemesis *n)
{
    for (unsigned i = 0; i < n->active_count; i++)
        if (!n->active[i]->gone)
            return false;
    return n->changes > 0 && n->pending_count == 0;
}

static bool
pace_has_evidence(struct nemesis *n, bool first)
{
    bool has;

    pthread_mutex_unlock(&n->state);
    has = n->options.has_evidence(n->options.recovering_ctx, first);
    pthread_mutex_lock(&n->state);
    return has;
}

/* Returns when the next fault is due, or else when the window ends. */
static int64_t
pace_gap_end_ns(const struct nemesis *n)
{
    return MIN(nemesis_next_fault_ns(n),
               n->start_ns + n->options.plan->window_ns);
}

static int64_t
pace_advance(struct nemesis *n)
{
    int64_t now_ns = nemesis_now_ns(n), gain_ns;

    if (n->options.has_evidence == NULL || nemesis_has_events(n) ||
        !pace_is_calm(n))
        return INT64_MAX;
    if (n->calm_changes != n->changes) {
        n->calm_changes = n->changes;
        n->calm_look_ns =
            now_ns + (pace_gap_end_ns(n) - now_ns) / PACE_GAP_PARTS;
        pace_has_evidence(n, true);
    }
    if (now_ns < n->calm_look_ns)
        return n->calm_look_ns;
    if (!pace_has_evidence(n, false) ||
        (n->restarting != 0 && !pace_nodes_respond(n))) {
        n->calm_look_ns = nemesis_now_ns(n) + PACE_EVIDENCE_POLL_NS +
                          PACE_GAP_PARTS * (nemesis_now_ns(n) - now_ns);
        return n->calm_look_ns;
    }
    gain_ns = MAX(pace_gap_end_ns(n) - nemesis_now_ns(n), 0);
    pthread_mutex_lock(&n->lock);
    n->start_ns -= gain_ns;
    n->summary.advanced_ns += gain_ns;
    pthread_mutex_unlock(&n->lock);
    n->restarting = 0;
    n->calm_look_ns = INT64_MAX;
    n->served_for_ns = pace_gap_end_ns(n);
    return 0;
}

static void
pace_show(struct nemesis *n)
{
    int64_t changed_ns = n->healed_ns, next_ns = nemesis_next_fault_ns(n);

    for (unsigned i = 0; i < n->active_count; i++)
        if (!n->active[i]->entry->ops->control)
            changed_ns = MAX(changed_ns, MAX(n->active[i]->inject_ns,
                                             n->active[i]->heal_ns));
    pthread_mutex_lock(&n->lock);
    n->summary.changed_ns = changed_ns;
    n->summary.next_ns = next_ns;
    pthread_mutex_unlock(&n->lock);
}

int64_t
nemesis_pace(struct nemesis *n)
{
    int64_t next_ns = pace_await_restart(n);

    pace_show(n);
    next_ns = nemesis_min(next_ns, nemesis_evidence_tick(n));
    next_ns = nemesis_min(next_ns, pace_advance(n));
    next_ns = nemesis_min(next_ns, pace_await_workers(n));
    return nemesis_min(next_ns, pace_await_service(n));
}
