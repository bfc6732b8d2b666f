/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A fault that reboots a node erases what others did inside it: so those are
 * proven a last time before the reboot, and again after it.  Between the two
 * nothing is claimed.
 *
 * Happy path: proven before; proven after, or injected anew and proven.  A heal
 * that had to start a daemon or a machine anew comes without a proof before it.
 * A fault whose time ran out during the reboot is only healed.
 *
 * Failure modes: one that cannot be had again is a mismatch and is healed at
 * once.
 */
#include "config.h"

#include <assert.h>

#include "nemesis/nemesis-internal.h"

static bool
reboot_erases(const struct nemesis_active *by, const struct nemesis_active *a)
{
    return by->entry->ops->reboots && !by->gone && !a->gone &&
           (by->fault.targets & a->hosts) != 0;
}

bool
nemesis_reboot_holds(const struct nemesis *n, const struct nemesis_active *a)
{
    for (unsigned i = n->active_count - 1; n->active[i] != a; i--)
        if (reboot_erases(n->active[i], a))
            return true;
    return false;
}

bool
nemesis_reboot_waits(const struct nemesis *n, const struct nemesis_active *by)
{
    for (unsigned i = 0; n->active[i] != by; i++) {
        const struct nemesis_active *a = n->active[i];

        if (reboot_erases(by, a) &&
            (!a->begun || (a->injected && !a->ending && !a->interrupted)))
            return true;
    }
    return false;
}

void
nemesis_reboot_before(struct nemesis *n, struct nemesis_active *a)
{
    a->interrupted = a->settled = true;
    nemesis_prove(n, a, FAULT_STAGE_PROVED_BEFORE_REBOOT, 0);
}

/* What is left of it elsewhere is undone first; the undo on disk is the same.
 */
static int
reboot_inject(struct nemesis *n, struct nemesis_active *a, struct error *err)
{
    struct fault old;
    struct error ignored = {0};
    bool ready;

    if (nemesis_call(n, a, fault_heal, err) < 0)
        return -1;
    old = a->fault;
    fault_init(&a->fault, old.ops, old.world, old.params);
    a->fault.targets = old.targets;
    a->fault.lease_ns = old.lease_ns;
    a->fault.no_timer = old.no_timer;
    a->fault.quick = old.quick;
    a->fault.instance = old.instance;
    a->fault.seed = old.seed;
    fault_release(&old);
    ready = fault_setup(&a->fault, &ignored) == 0;
    assert(ready); /* the same parameters, set up before */
    fault_journalled(&a->fault);
    return nemesis_call(n, a, fault_inject, err);
}

void
nemesis_reboot_after(struct nemesis *n, struct nemesis_active *a)
{
    struct error err = {0};

    a->interrupted = a->settled = false;
    if (nemesis_prove(n, a, FAULT_STAGE_PROVED_AFTER_REBOOT, 0) ==
            PROOF_CONFIRMED ||
        atomic_load(&n->stopping))
        return;
    if (reboot_inject(n, a, &err) < 0) {
        nemesis_step(n, a, FAULT_STAGE_REINJECTED, FAULT_RESULT_NONE, err.text);
        a->effect = proof_merge(a->effect, PROOF_MISMATCH);
        a->injected = false; /* there is nothing to prove before the heal */
        a->due_ns = nemesis_now_ns(n);
        return;
    }
    nemesis_start_lease(n, a);
    nemesis_step(n, a, FAULT_STAGE_REINJECTED, FAULT_RESULT_NONE, NULL);
    a->effect = proof_merge(a->effect,
                            nemesis_prove(n, a, FAULT_STAGE_PROVED, a->due_ns));
}

void
nemesis_restart_after(struct nemesis *n, const struct nemesis_active *by)
{
    node_set restarted = 0;

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        restarted |= (node_set)by->fault.restarted[i] << i;
    for (unsigned i = 0; i < n->active_count; i++) {
        struct nemesis_active *a = n->active[i];

        if (a == by || !a->injected || a->ending || a->interrupted ||
            !(a->hosts & restarted))
            continue;
        a->interrupted = true;
        a->proven_since_ns = 0; /* since when it was gone is not known */
    }
}
