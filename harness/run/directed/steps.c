/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/params.h"
#include "harness/run/directed/steps.h"

#define STEPS_RESERVE_MS (PLAN_HEAL_RESERVE_NS / NS_PER_MS)
/* Clients write for so long before each fault. */
#define STEPS_WRITES_MS 1500

void
directed_begin(struct directed_plan *p)
{
    sketch_start_schedule(p->scenario,
                          p->context->kinds->calibration->scale_ns / NS_PER_MS);
    sketch_set_window(p->scenario, STEPS_WRITES_MS + STEPS_RESERVE_MS);
}

void
directed_wait(struct directed_plan *p, int64_t ms)
{
    sketch_set_window(p->scenario, sketch_window_ms(p->scenario) + ms);
}

bool
directed_append(struct directed_plan *p, const char *kind, json_t *keys)
{
    const struct kinds *k = p->context->kinds;
    int64_t window_ms = sketch_window_ms(p->scenario), ns = 0;

    json_object_update_missing_new(
        keys, json_pack("{s:o, s:s}", "at",
                        sketch_duration(window_ms - STEPS_RESERVE_MS),
                        "duration", "10ms"));
    params_duration(keys, "duration", &ns, &(struct error){0});
    ns += calibration_node_restart_ns(k->calibration);
    if (sketch_node_count(p->scenario) > 1)
        ns += k->calibration->scale_ns;
    /* Each fault waits until the previous heal is proven. */
    json_object_set_new(sketch_schedule(p->scenario), "max_concurrent",
                        json_integer(1));
    json_object_del(sketch_schedule(p->scenario), "wait");
    directed_wait(p, STEPS_WRITES_MS + ns / NS_PER_MS);
    if (!kinds_add_fault(k, p->scenario, kind, keys, p->rng)) {
        sketch_set_window(p->scenario, window_ms);
        return false;
    }
    json_object_set_new(p->scenario, "await_restarts", json_true());
    strings_add(&p->kinds, kind);
    /* No other fault stands in for an action, and a change of load has no
     * proof. */
    p->proofs += strings_have(&k->enabled, kind) &&
                 !string_is(kinds_get(k, kind)->class, KINDS_ACTION_CLASS);
    return true;
}

bool
directed_append_blackout(struct directed_plan *p)
{
    const struct kind *kind = kinds_strongest_crash(p->context->kinds);

    return kind != NULL && directed_append(p, kind->name,
                                           json_pack("{s:s, s:s}", "target",
                                                     "all", "policy", "drop"));
}

void
directed_append_action(struct directed_plan *p)
{
    const struct kinds *k = p->context->kinds;
    const char *chosen = NULL;
    unsigned count = 0;

    FOR_EACH (name, k->enabled)
        if (string_is(kinds_get(k, name)->class, KINDS_ACTION_CLASS) &&
            kinds_suit(k, p->scenario, kinds_get(k, name)) &&
            rng_below(p->rng, ++count) == 0)
            chosen = name;
    if (chosen != NULL)
        directed_append(p, chosen, json_pack("{s:b}", "optional", false));
}

int64_t
directed_periods_ns(const struct directed_context *c, int64_t count)
{
    return count * c->period_ns + PLAN_HEAL_RESERVE_NS;
}

bool
directed_aim(struct directed_plan *p, json_t *entries, int64_t window_ns)
{
    subject_filter_entries(p->context->subject, entries);
    json_object_set_new(p->scenario, "nemesis",
                        json_pack("{s:{s:s}, s:s, s:o}", "budget", "nodes_down",
                                  "all", "start_after", "0s", "faults",
                                  entries));
    sketch_set_window(p->scenario, window_ns / NS_PER_MS);
    p->elastic = true;
    return json_array_size(entries) > 0;
}

void
directed_require(struct directed_plan *p, int64_t operations_max)
{
    const struct directed_context *c = p->context;
    json_int_t operations =
        subject_is_command(c->subject, c->workload)
            ? 1
            : MIN(operations_max, sketch_window_ms(p->scenario) / 2000);

    json_object_set_new(p->scenario, "evidence",
                        json_pack("{s:I, s:I}", "operations", operations,
                                  "faults", (json_int_t)p->proofs));
}

const char *
directed_needs_operations(const struct directed_context *c)
{
    return subject_is_command(c->subject, c->workload)
               ? "a test command shows no single operations"
               : NULL;
}
