/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the TTL of a service's holds, if the user has not set it and the
 * verdict depends on it. After the last heal, a client takes a resource and
 * never releases it, and others ask for it.
 *
 * A note "hold_time" says for how long they were refused, and whether the hold
 * then "expired". It is written each time that this has doubled, until the
 * verdict no longer needs more.
 */
#include "config.h"

#include "analyzer/analysis.h"
#include "analyzer/analyzer.h"
#include "analyzer/unset-keys.h"
#include "base/activity.h"
#include "base/signals.h"
#include "deployment/note.h"
#include "harness/trial/trial-internal.h"
#include "workloads/plain.h"

#define TTL_POLL_NS (100 * NS_PER_MS)
#define TTL_FIRST_LOOK_NS (2 * NS_PER_S)
#define TTL_WAIT_MAX_NS (180 * NS_PER_S)
/* For one step to find a node that serves. */
#define TTL_STEP_NS (2 * NS_PER_S)

struct ttl_probe {
    unsigned skipped;   /* resources that were taken */
    int64_t grants;     /* of the resource */
    int64_t granted_ns; /* when the first of them was acknowledged */
    int64_t held_ns;    /* from then until the last refused request */
    int64_t look_ns;    /* the 'held_ns' at which the verdict is asked for */
};

static bool
ttl_is_awaited(struct trial *t)
{
    const struct analyzer_options options = {.checkers =
                                                 t->workload->ops->checkers,
                                             .origin = ORIGIN_RUN,
                                             .growing = true,
                                             .jobs = 1};
    CLEANUP(analysis_free_p) struct analysis *analysis = NULL;
    struct error ignored = {0}; /* the end of the run reports it */

    return history_sync(t->records.history, &ignored) == 0 &&
           analyzer_run(t->records.history_path, &options, &analysis,
                        &ignored) == 0 &&
           unset_key_is_awaited(analysis->whole, t->workload->unset_params[0]);
}

static void
ttl_note(struct trial *t, const struct ttl_probe *p, bool expired)
{
    struct note note = {.name = HOLD_TIME_NOTE};
    size_t first = t->verdict.remark_count;

    note_int(&note, "held_ms", p->held_ns / NS_PER_MS);
    note_bool(&note, "expired", expired);
    note_record(&note, t->records.history);
    if (expired)
        trial_remark(t,
                     "a hold that nobody released expired after %.1f s. Set "
                     "the workload's 'ttl_ms' to test expiry too, or to 0 if "
                     "none may expire",
                     (double)p->held_ns / 1e9);
    trial_repeat_remarks(t, first);
}

/* Returns whether the measurement goes on after this response. */
static bool
ttl_observe(struct trial *t, struct ttl_probe *p, const struct operation *op,
            int64_t sent_ns, const struct attempt_result *r)
{
    if (r->kind != EVENT_OK) /* an indeterminate reserve may be a new hold */
        return r->kind == EVENT_FAIL;
    if (plain_accepted(r) && p->held_ns > 0) {
        ttl_note(t, p, true);
        return false;
    }
    if (plain_accepted(r)) {
        p->granted_ns = p->granted_ns ?: clock_now_ns(clock_monotonic());
        return ++p->grants <= (fields_number(&op->args, "stock") ?: 1);
    }
    if (p->grants == 0) {
        p->skipped++;
        return true;
    }
    p->held_ns = sent_ns - p->granted_ns;
    if (p->held_ns < p->look_ns) {
        clock_sleep_ns(clock_monotonic(), TTL_POLL_NS);
        return true;
    }
    p->look_ns *= 2;
    ttl_note(t, p, false);
    return ttl_is_awaited(t);
}

int
trial_measure_ttl(struct trial *t, struct error *err)
{
    struct workload *w = t->workload;
    struct clock *clock = clock_monotonic();
    struct ttl_probe p = {.look_ns = TTL_FIRST_LOOK_NS};
    CLEANUP(arena_release) struct arena a = {0};
    struct load_answer answer = {0};
    struct workload_step step;
    int64_t end_ns = clock_now_ns(clock) + TTL_WAIT_MAX_NS;

    if (w->ops->hold == NULL || w->unset_params[0] == NULL ||
        !t->ending.all_serve || t->ending.troubled || !ttl_is_awaited(t))
        return 0;
    ACTIVITY("measuring how long a hold lasts");

    while (!signals_hurry() && w->ops->hold(w, p.skipped, &a, &step)) {
        int64_t sent_ns = clock_now_ns(clock);
        const struct load_request request = {.step = &step,
                                             .node = answer.node,
                                             .until_ns = sent_ns + TTL_STEP_NS};

        if (load_send(t->load, &request, &answer, err) < 0)
            return -1;
        if (sent_ns > end_ns ||
            !ttl_observe(t, &p, &step.op, sent_ns, &answer.result))
            break;
        if (answer.result.kind == EVENT_FAIL)
            clock_sleep_ns(clock, TTL_POLL_NS);
        arena_reset(&a);
    }
    return 0;
}
