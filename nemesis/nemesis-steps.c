/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps of one fault:
 *
 *   begin (journal, inject, prove) -> renew* -> conclude (prove) -> heal
 * (prove)
 *
 * Failure modes, by step:
 *  - the journal cannot be written: nothing is injected any more;
 *  - inject fails: it may have worked half; healed at once, never claimed;
 *  - a proof cannot be taken: inconclusive;
 *  - heal fails or is not proven: stays under way and is tried again.
 */
#include "config.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/signals.h"
#include "nemesis/nemesis-internal.h"

/* A duration counts from the effect, but a slower inject uses up part of it.  A
 * slower proof is not repeated when the heal is due already. */
#define STEP_SLOW_NS (250 * NS_PER_MS)
/* Leaves time for two rounds of probes between all nodes. */
#define STEP_THOROUGH_NS (8 * NS_PER_S)

static bool
step_is_independent(const struct fault_ops *ops)
{
    return ops->independent || (ops->nodes & NODE_SWITCHED) != 0;
}

static void
step_count(struct nemesis *n, const struct nemesis_active *a, unsigned *counter)
{
    if (!a->entry->ops->control)
        nemesis_count(n, counter);
}

int
nemesis_call(struct nemesis *n, struct nemesis_active *a,
             int (*call)(struct fault *f, struct error *err), struct error *err)
{
    int result;

    a->changing = call != fault_renew && !a->entry->ops->control;
    if (a->changing) {
        nemesis_await_operator(n);
        n->changes++;
    }
    if (call == fault_heal && a->injected && a->entry->ops->breaks_durability)
        interlock_note_damage(n->world.cluster, a->fault.targets);
    pthread_mutex_unlock(&n->state);
    result = call(&a->fault, err);
    pthread_mutex_lock(&n->state);
    a->changing = false;
    return result;
}

static enum proof
step_prove(struct nemesis *n, struct nemesis_active *a, enum fault_phase phase,
           int64_t due_ns)
{
    enum proof proof;

    a->fault.due_ns = due_ns;
    pthread_mutex_unlock(&n->state);
    proof = fault_prove(&a->fault, phase);
    pthread_mutex_lock(&n->state);
    return proof;
}

enum proof
nemesis_prove(struct nemesis *n, struct nemesis_active *a,
              enum fault_stage stage, int64_t due_ns)
{
    int64_t now_ns;

    a->last = step_prove(n, a, FAULT_EFFECT, due_ns);
    now_ns = nemesis_now_ns(n);
    if (a->last != PROOF_CONFIRMED) {
        a->proven_since_ns = 0;
    } else if (a->proven_since_ns == 0) {
        a->proven_since_ns = now_ns;
    } else if (a->ending || a->interrupted) {
        a->proven_ns += now_ns - a->proven_since_ns;
        a->proven_since_ns = 0;
    }
    nemesis_step(n, a, stage, proof_result(a->last), NULL);
    return a->last;
}

/* ---- the beginning of a fault ---- */

static unsigned
step_free_instance(const struct nemesis *n, const struct fault_ops *ops)
{
    uint64_t used = 0;

    for (unsigned i = 0; i < n->active_count; i++)
        if (n->active[i]->entry->ops == ops)
            used |= UINT64_C(1) << n->active[i]->fault.instance;
    return (unsigned)__builtin_ctzll(~used);
}

static void
step_init_fault(struct nemesis *n, struct nemesis_active *a, node_set targets)
{
    const struct plan *plan = n->options.plan;
    const struct plan_entry *e = a->entry;
    struct rng rng = rng_fork(&n->rng, "fault", e->id);
    bool planned = plan->entry_count > 0;

    fault_init(&a->fault, e->ops, &n->world, e->params);
    a->fault.targets = targets;
    a->fault.lease_ns = NEMESIS_LEASE_NS;
    a->fault.seed = rng_u64(&rng);
    a->fault.instance = step_free_instance(n, e->ops);
    a->fault.no_timer = planned && fault_nodes_end_with_driver(&n->world);
    a->fault.only_chance = e->essential && e->on == NULL;
    a->fault.quick =
        planned && (plan->concurrent_max > 1 || n->chain_count > 0 ||
                    e->duration_ns < STEP_THOROUGH_NS);
}

struct nemesis_active *
nemesis_admit(struct nemesis *n, struct nemesis_pending *p, node_set targets,
              bool primary)
{
    struct nemesis_active *a = xcalloc(1, sizeof(*a));
    struct error err = {0};

    assert(n->active_count < NEMESIS_ACTIVE_MAX);
    *a = (struct nemesis_active){.entry = p->entry,
                                 .primary = primary,
                                 .effect = PROOF_INCONCLUSIVE,
                                 .heal = PROOF_INCONCLUSIVE,
                                 .start_ns = p->due_ns,
                                 .due_ns = INT64_MAX,
                                 .renew_ns = INT64_MAX};
    step_init_fault(n, a, targets);
    nemesis_name_parts(n, a);
    if (fault_setup(&a->fault, &err) < 0) {
        fault_release(&a->fault);
        free(a);
        nemesis_let_go(n, &p->hold, false);
        nemesis_skip(n, p->entry, err.text);
        return NULL;
    }
    a->hold = TAKE(p->hold);
    if (a->hold != NULL)
        memcpy(a->held_at, a->hold->function, sizeof(a->held_at));
    a->undo = fault_undo_record(&a->fault);
    node_set_from_json(n->world.cluster, json_object_get(a->undo, "nodes"),
                       &a->hosts, &err);
    a->hosts |= a->entry->ops->exclusive ? ~(node_set)0 : targets;
    /* A power cut at a crash point must not wait for the action that it holds.
     */
    if ((a->entry->ops->nodes & NODE_SWITCHED) || a->entry->ops->control ||
        (n->walk != NULL && (a->entry->ops->needs & FAULT_NEEDS_ACTIONS)))
        a->hosts = 0;
    pthread_mutex_lock(&n->lock);
    n->active[n->active_count++] = a;
    pthread_mutex_unlock(&n->lock);
    nemesis_wake(n);
    return a;
}

static void
step_give_up(struct nemesis *n, struct nemesis_active *a, const char *reason)
{
    nemesis_let_go(n, &a->hold, false);
    nemesis_skip(n, a->entry, reason);
    a->gone = true;
}

static void
step_skip(struct nemesis *n, struct nemesis_active *a)
{
    step_give_up(n, a, "the window is over");
}

void
nemesis_start_lease(struct nemesis *n, struct nemesis_active *a)
{
    if (fault_has_lease(&a->fault))
        a->renew_ns = nemesis_now_ns(n) + NEMESIS_RENEW_NS;
}

/* Whether the fault has ended the process whose call is held. */
static bool
step_killed_caller(const struct nemesis *n, const struct nemesis_active *a,
                   unsigned node)
{
    return a->injected && (a->entry->ops->hides & FAULT_HOLDS_DAEMON) &&
           (a->fault.targets >> node & 1) &&
           (system_select(system_at(n->world.system, node),
                          plan_service(a->entry)) &
            1);
}

static void
step_inject(struct nemesis *n, struct nemesis_active *a)
{
    const struct fault_ops *ops = a->entry->ops;
    struct trigger_call call = {.node = 0};
    struct nemesis_lap lap;
    struct error err = {0};
    bool lasts = a->hold != NULL &&
                 a->hold->call.wait->source->holds_until_healed &&
                 ops->takes_nodes_down &&
                 node_set_has(a->fault.targets, a->hold->call.node);

    if ((ops->takes & FAULT_TAKES_PROCESS) && !ops->signals &&
        !(lasts && ops->adopts_thread))
        nemesis_let_go(n, &a->hold, false);
    a->keeps_hold = lasts;
    if (a->hold != NULL) {
        call = a->hold->call;
        a->fault.held = &call;
    }
    nemesis_await_until(n, a);
    a->fault.missed_primary =
        view_lacks_primary(n->world.view, a->fault.targets);
    a->inject_ns = nemesis_now_ns(n);
    lap = nemesis_begin_lap(n);
    a->injected = nemesis_call(n, a, fault_inject, &err) == 0;
    a->starved = nemesis_was_starved(n, lap);
    a->primary &= !a->fault.missed_primary;
    a->fault.held = NULL;
    if (!a->injected || !lasts)
        nemesis_let_go(n, &a->hold, step_killed_caller(n, a, call.node));
    if (ops->hides & (FAULT_HIDES_SERVICE | FAULT_HIDES_GUEST))
        view_forget(n->world.view, a->fault.targets);
    if (a->injected)
        step_count(n, a, &n->summary.injected);
    else
        log_warning("nemesis", "fault %" PRIu64 " was not injected: %s",
                    a->entry->id, err.text);
    nemesis_step(n, a, FAULT_STAGE_INJECTED, FAULT_RESULT_NONE,
                 a->injected ? NULL : err.text);
}

/* Sets when the fault ends; its effect began at 'from_ns'. */
static void
step_set_due(struct nemesis *n, struct nemesis_active *a, int64_t from_ns)
{
    if (!a->injected)
        a->due_ns = from_ns;
    else if (n->options.plan->entry_count > 0 && !a->entry->to_end)
        a->due_ns = nemesis_min(nemesis_min(a->due_ns, nemesis_last_heal_ns(n)),
                                from_ns + a->entry->duration_ns);
}

/* The undo goes to disk; only then a fault is under way. */
static void
step_begin(struct nemesis *n, struct nemesis_active *a)
{
    struct error err = {0};
    int64_t begun_ns, took_ns;
    int result;

    pthread_mutex_unlock(&n->state);
    result =
        a->entry->ops->control
            ? 0
            : journal_begin(n->options.journal, a->entry->id, a->undo, &err);
    pthread_mutex_lock(&n->state);
    if (result < 0) {
        nemesis_flag(n, &n->summary.journal_failed, &err);
        step_give_up(n, a, err.text);
        return;
    }
    fault_journalled(&a->fault);
    a->begun = true;
    nemesis_show(n);
    nemesis_aim_broken(n, a);
    nemesis_step(n, a, FAULT_STAGE_JOURNALLED, FAULT_RESULT_NONE, NULL);
    begun_ns = nemesis_now_ns(n);
    step_inject(n, a);
    step_set_due(n, a, nemesis_min(nemesis_now_ns(n), begun_ns + STEP_SLOW_NS));
    if (!a->injected)
        return;
    nemesis_start_lease(n, a);
    begun_ns = nemesis_now_ns(n);
    a->effect =
        nemesis_prove(n, a, FAULT_STAGE_PROVED, a->forced ? 0 : a->due_ns);
    took_ns = nemesis_now_ns(n) - begun_ns;
    a->settled = a->effect == PROOF_CONFIRMED && took_ns > STEP_SLOW_NS &&
                 nemesis_now_ns(n) >= a->due_ns;
    /* A quick proof that waited for evidence need not wait again. */
    if (!a->fault.quick || !step_is_independent(a->entry->ops))
        a->lead_ns = nemesis_min(took_ns, a->entry->duration_ns / 2);
}

/* ---- leases ---- */

/* A guest that heals by itself says that we were too late. */
static void
step_note_self_healed(struct nemesis *n, struct nemesis_active *a)
{
    bool any = false;

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        any |= a->fault.self_healed[i];
    if (!any || a->self_healed)
        return;
    a->self_healed = true;
    nemesis_count(n, &n->summary.self_healed);
    if (!a->ending)
        a->effect = proof_merge(a->effect, PROOF_MISMATCH);
    nemesis_step(n, a, FAULT_STAGE_SELF_HEALED, FAULT_RESULT_NONE, NULL);
}

/* A renewal that fails is tried again long before the lease is over. */
static void
step_renew(struct nemesis *n, struct nemesis_active *a)
{
    struct error err = {0};

    a->renewing = true;
    if (nemesis_call(n, a, fault_renew, &err) < 0) {
        log_debug("nemesis", "fault %" PRIu64 ": %s, continuing", a->entry->id,
                  err.text);
        a->renew_ns = nemesis_now_ns(n) + NEMESIS_RENEW_NS / 4;
    } else {
        nemesis_start_lease(n, a);
    }
    a->renewing = false;
    step_note_self_healed(n, a);
}

/* ---- the end of a fault ---- */

static void
step_conclude(struct nemesis *n, struct nemesis_active *a)
{
    a->ending = true;
    if (!a->injected)
        a->last = PROOF_INCONCLUSIVE;
    else if (a->settled)
        nemesis_step(n, a, FAULT_STAGE_PROVED_BEFORE_HEAL,
                     proof_result(a->last), NULL);
    else
        nemesis_prove(n, a, FAULT_STAGE_PROVED_BEFORE_HEAL,
                      a->forced ? 0 : a->due_ns);
    a->effect = proof_merge(a->effect, a->last);
    nemesis_mark(n, a->entry, a, proof_name(a->effect),
                 json_get_string(a->fault.evidence, "error"));
    switch (a->effect) {
    case PROOF_CONFIRMED:
        step_count(n, a, &n->summary.confirmed);
        if (a->primary)
            nemesis_count(n, &n->summary.primary_hits);
        break;
    case PROOF_MISMATCH:
        nemesis_count(n, &n->summary.mismatch);
        break;
    case PROOF_INCONCLUSIVE:
        nemesis_count(n, &n->summary.inconclusive);
        break;
    }
    nemesis_show(n);
}

static bool
step_heal_and_prove(struct nemesis *n, struct nemesis_active *a)
{
    struct error err = {0};
    int result = nemesis_call(n, a, fault_heal, &err);

    nemesis_let_go(n, &a->hold, false);
    if (result < 0) {
        a->heal = PROOF_MISMATCH;
        if (a->unhealed[0] == '\0' || !signals_overdue())
            snprintf(a->unhealed, sizeof(a->unhealed), "%.300s", err.text);
        nemesis_step(n, a, FAULT_STAGE_HEALED, FAULT_RESULT_NONE, err.text);
        return false;
    }
    a->healed = true;
    /* Disarmed: whatever comes now is no lease. */
    a->renew_ns = INT64_MAX;
    if (a->entry->ops->takes_nodes_down && a->injected)
        n->returned = a->fault.targets;
    view_refresh(n->world.view, a->fault.targets);
    nemesis_step(n, a, FAULT_STAGE_HEALED, FAULT_RESULT_NONE, NULL);
    step_note_self_healed(n, a);
    nemesis_wake(n);
    a->heal = step_prove(n, a, FAULT_HEALED, INT64_MAX);
    nemesis_step(n, a, FAULT_STAGE_PROVED_HEALED, proof_result(a->heal), NULL);
    snprintf(a->unhealed, sizeof(a->unhealed), "%.300s",
             json_get_text(a->fault.evidence, "error"));
    a->healed = a->heal == PROOF_CONFIRMED;
    return a->healed;
}

static void
step_heal(struct nemesis *n, struct nemesis_active *a)
{
    struct error err = {0};
    int result;

    if (a->heal_ns == 0) {
        a->heal_ns = nemesis_now_ns(n);
        nemesis_pace_heal(n, a);
        nemesis_wake(n);
    }
    if (!step_heal_and_prove(n, a)) {
        a->forced = false;
        a->due_ns = atomic_load(&n->armed)
                        ? nemesis_now_ns(n) + NEMESIS_HEAL_RETRY_NS
                        : INT64_MAX;
        return;
    }
    pthread_mutex_unlock(&n->state);
    result = a->entry->ops->control
                 ? 0
                 : journal_done(n->options.journal, a->entry->id, &err);
    pthread_mutex_lock(&n->state);
    /* Recovery will undo it once more, which is harmless. */
    if (result < 0)
        nemesis_flag(n, &n->summary.journal_failed, &err);
    nemesis_pace_measure(n, a);
    nemesis_aim_mended(n, a);
    nemesis_restart_after(n, a);
    a->gone = true;
    nemesis_show(n);
}

/* ---- which step is next ---- */

/* A renewal touches only its own timer, so only a reboot conflicts with it. */
static bool
step_conflicts(const struct nemesis_active *a, const struct nemesis_active *b,
               bool renewal)
{
    const struct fault_ops *x = a->entry->ops, *y = b->entry->ops;

    return !b->gone && (a->hosts & b->hosts) != 0 &&
           (x->reboots || y->reboots ||
            (!renewal && !step_is_independent(x) && !step_is_independent(y)));
}

/* Whether a step that is due must wait for another fault on its nodes.  That
 * one's proof is then asked to end. */
static bool
step_is_blocked(struct nemesis *n, const struct nemesis_active *a, bool renews)
{
    bool blocked = false, later = false;

    for (unsigned i = 0; i < n->active_count; i++) {
        struct nemesis_active *b = n->active[i];

        later |= b == a;
        if (b == a || !step_conflicts(a, b, renews || b->renewing))
            continue;
        if (b->busy && !a->forced)
            b->fault.due_ns = 0;
        /* What came on top of another fault is undone before it. */
        blocked |= b->busy || (later && a->forced && b->forced);
    }
    return blocked;
}

static nemesis_step_fn *
step_choose(struct nemesis *n, const struct nemesis_active *a, int64_t *ret_ns)
{
    bool held = nemesis_reboot_holds(n, a);
    bool over = a->forced || a->due_ns <= nemesis_now_ns(n);

    *ret_ns = 0;
    if (!a->begun && (a->forced || atomic_load(&n->stopping)))
        return step_skip;
    if (!a->begun)
        return step_begin;
    if (a->injected && !a->ending && held && !a->interrupted)
        return nemesis_reboot_before;
    if (!a->ending && !held && a->interrupted && !(a->settled && over))
        return nemesis_reboot_after;
    if (!a->forced)
        *ret_ns = held || a->due_ns == INT64_MAX
                      ? INT64_MAX
                      : a->due_ns - (a->ending ? 0 : a->lead_ns);
    if (a->renew_ns < *ret_ns) {
        *ret_ns = a->renew_ns;
        return step_renew;
    }
    return a->ending ? step_heal : step_conclude;
}

nemesis_step_fn *
nemesis_next_step(struct nemesis *n, struct nemesis_active *a, int64_t *ret_ns)
{
    nemesis_step_fn *step = a->gone ? NULL : step_choose(n, a, ret_ns);

    if (step == NULL || step == step_skip || *ret_ns > nemesis_now_ns(n))
        return step;
    if (step_is_blocked(n, a, step == step_renew) ||
        (step == step_begin && nemesis_reboot_waits(n, a)))
        return NULL;
    return step;
}
