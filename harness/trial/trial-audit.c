/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The audit of a pool: after the last heal, the clients give back what they
 * hold, and ask for all that must then be free. A refused step is repeated, by
 * each client and at each node, for the recovery time: a pool may reclaim
 * lazily. The note "audit" ends it, for the checker pool_leak. A lock that is
 * not granted again gets the note "outage" instead.
 */
#include "config.h"

#include <sys/param.h>

#include "base/activity.h"
#include "base/faults/fault-traits.h"
#include "base/signals.h"
#include "deployment/note.h"
#include "harness/trial/trial-internal.h"

#define AUDIT_PAUSE_NS (50 * NS_PER_MS)
/* For one step to find a node that serves. */
#define AUDIT_STEP_NS (2 * NS_PER_S)
/* So many indeterminate steps in a row end the audit of a large pool. */
#define AUDIT_UNKNOWN_MAX 20

static bool
audit_clocks_moved(const struct plan *p)
{
    for (size_t i = 0; i < p->entry_count; i++)
        if (!p->entries[i].ops->control &&
            fault_has(p->entries[i].ops->name, FAULT_MAY_MOVE_CLOCKS))
            return true;
    return false;
}

static void
audit_conclude(struct trial *t, const struct workload_audit *audit,
               bool stalled, const struct patience *wait)
{
    struct note note = {.name = t->workload->holds_locks ? "outage" : "audit"};

    if (t->workload->holds_locks && !stalled)
        return;
    note_int(&note, "waited_ns",
             clock_now_ns(clock_monotonic()) - wait->began_ns);
    patience_note(wait, &note);
    note_bool(&note, "stalled", stalled);
    if (audit->pool_size > 0)
        note_int(&note, "pool_size", audit->pool_size);
    if (audit->slots_seen > 0) {
        note_int(&note, "slots_seen", audit->slots_seen);
        note_int(&note, "slots_held", audit->slots_held);
    }
    if (t->workload->holds_locks) {
        note_text(&note, "function", "acquire");
        note_int(&note, "key", audit->lock);
    }
    note_record(&note, t->records.history);
}

static struct patience
audit_patience(struct trial *t, const struct workload_audit *audit)
{
    return patience_for_recovery(t, trial_recovery_ns(t) + audit->expiry_ns,
                                 "what was free was granted again");
}

/* A rest that is longer than a step may wait reaches into the grace period. */
static struct patience
audit_rest(struct trial *t, struct workload_audit *audit)
{
    struct patience rest = audit_patience(t, audit);

    rest.length_ns = MIN(rest.length_ns, audit->rest_ns);
    rest.grace_ns = audit->rest_ns - rest.length_ns;
    while (!signals_hurry() && !patience_is_over(&rest))
        clock_sleep_ns(clock_monotonic(), AUDIT_PAUSE_NS);
    audit->rest_ns = 0;
    return rest;
}

int
trial_audit_pool(struct trial *t, struct error *err)
{
    struct workload *w = t->workload;
    struct clock *clock = clock_monotonic();
    struct workload_audit audit = {
        .clocks_moved = audit_clocks_moved(&t->first->plan),
        .recovery_ns = trial_recovery_ns(t) + patience_grace_ns(t)};
    struct rng rng;
    CLEANUP(arena_release) struct arena a = {0};
    int64_t least = INT64_MAX;
    struct patience wait = patience_begin(t, 0), rest = wait;
    unsigned node = 0, repeats = 0, unknown = 0;
    bool stalled = false;

    if (w->ops->audit == NULL || !t->ending.all_serve || t->ending.troubled ||
        t->spec.manual || t->spec.scenario->tamper != NULL)
        return 0;
    ACTIVITY("asking for all that must be free");

    rng_init(&rng, t->spec.seed);
    while (!signals_hurry() && !stalled) {
        struct workload_step step;
        struct load_request request = {.step = &step, .node = node};
        struct load_answer answer;

        arena_reset(&a);
        audit.client =
            (unsigned)rng_below(&rng, t->spec.scenario->client_count);
        audit.now_ns = clock_now_ns(clock);
        if (!w->ops->audit(w, &audit, &a, &step))
            break;
        if (audit.rest_ns > 0)
            rest = audit_rest(t, &audit);
        if (audit.remaining < least) {
            least = audit.remaining;
            patience_met(&wait);
            wait = audit_patience(t, &audit);
            repeats = 0;
        } else if (repeats++ > 0) {
            wait.length_ns = trial_recovery_ns(t) + audit.expiry_ns;
            stalled = patience_is_over(&wait);
            if (stalled)
                break;
            clock_sleep_ns(clock, MAX(AUDIT_PAUSE_NS, step.pause_ns));
            request.node++;
        }
        request.client = audit.client;
        request.until_ns = clock_now_ns(clock) + AUDIT_STEP_NS;
        if (load_send(t->load, &request, &answer, err) < 0)
            return -1;
        node = answer.node;
        unknown = answer.result.kind == EVENT_UNKNOWN ? unknown + 1 : 0;
        stalled = unknown >= AUDIT_UNKNOWN_MAX && !w->holds_locks;
    }
    stalled |= audit.gives_up;
    if (!stalled)
        patience_met(rest.late ? &rest : &wait);
    if (!signals_hurry())
        audit_conclude(t, &audit, stalled, audit.gives_up ? &rest : &wait);
    return 0;
}
