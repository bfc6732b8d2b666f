/* SPDX-License-Identifier: Apache-2.0 */
/* Trials for what allocators and leases promise of tokens and clocks. */
#include "config.h"

#include "harness/run/directed/steps.h"
#include "harness/run/key-advice.h"
#include "systems/leases.h"
#include "workloads/catalog.h"

/* Clients need so long to give everything back. */
#define LEASES_DRAIN_MS 2500
#define LEASES_REUSE_MS 3000
/* Without a limit, a step that outlasts any TTL that a run can test. */
#define LEASES_STEP_NS (600 * NS_PER_S)
/* Longer than the default TTL, so that leases end while the clock is wrong. */
#define LEASES_SKEW_DURATION "5s"

/* ---- a restart of an empty pool ---- */

static const char *
empty_restart_why_not(const struct directed_context *c)
{
    const struct system *s = c->subject->system;

    return key_advice_has_fencing(s, c->workload) &&
                   workload_can_drain(s, c->workload)
               ? NULL
               : "the workload holds nothing with fencing tokens";
}

/* An action, such as a snapshot, may drop the last trace of the old tokens. */
static bool
empty_restart_plan(struct directed_plan *p)
{
    const struct kinds *k = p->context->kinds;
    int64_t from_ms, reserve_ms = PLAN_HEAL_RESERVE_NS / NS_PER_MS;
    json_t *crash;

    /* A late holder of a lease would sleep through the silence. */
    if (string_is(workload_capability(p->context->subject->system,
                                      p->context->workload),
                  "lease"))
        json_object_set_new(sketch_workload(p->scenario), "late_percent",
                            json_integer(0));
    directed_wait(p, LEASES_REUSE_MS);
    from_ms = sketch_window_ms(p->scenario) - reserve_ms;
    directed_wait(p, LEASES_DRAIN_MS);
    FOR_EACH (name, k->enabled)
        if (string_is(kinds_get(k, name)->class, KINDS_ACTION_CLASS))
            directed_append(p, name, json_object());
    if (!directed_append_blackout(p))
        return false;
    crash = json_array_get(sketch_faults(p->scenario),
                           json_array_size(sketch_faults(p->scenario)) - 1);
    json_object_set_new(crash, "label", json_string("restart"));
    directed_wait(p, LEASES_REUSE_MS);
    return kinds_add_fault(
        k, p->scenario, "silence",
        json_pack("{s:o, s:o, s:{s:s, s:s}}", "at", sketch_duration(from_ms),
                  "duration",
                  sketch_duration(sketch_window_ms(p->scenario) - reserve_ms -
                                  from_ms - LEASES_REUSE_MS),
                  "until", "fault", "restart", "step", "proved_healed"),
        p->rng);
}

const struct directed_trial directed_empty_restart = {
    .name = "empty-restart",
    .description = "a crash of all nodes while a pool with tokens is empty",
    .traits = DIRECTED_BASIC | DIRECTED_EACH_WORKLOAD,
    .why_not = empty_restart_why_not,
    .plan = empty_restart_plan,
};

/* ---- clocks, as far as the system promises to bear ---- */

static const char *
skewed_leases_why_not(const struct directed_context *c)
{
    const struct system *s = c->subject->system;

    if (leases_clock_skew_ns(s->params) == 0)
        return "the system has no '" LEASES_SKEW_KEY "'";
    return workload_has_grants(s, c->workload) ? NULL
                                               : "the workload has no leases";
}

/* Steps in both directions would add up to more than the limit. */
static void
skewed_leases_variants(const struct directed_context *c,
                       struct directed_variants *all)
{
    static const char *const names[] = {"clock-ahead", "clock-behind"};

    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (kinds_get(c->kinds, "clock") != NULL)
            directed_add_variant(c, all,
                                 (struct directed_variant){.name = names[i],
                                                           .class = "clock",
                                                           .index = i});
        else
            strings_add(&all->barred, names[i]);
}

/* A clock that was behind jumps ahead at its heal. */
static bool
skewed_leases_plan(struct directed_plan *p)
{
    const struct directed_context *c = p->context;
    int64_t ns = leases_clock_skew_ns(c->subject->system->params);
    json_int_t ms = (ns == INT64_MAX ? LEASES_STEP_NS : ns) / NS_PER_MS;
    json_t *entry = json_pack(
        "{s:s, s:s, s:I, s:s}", "fault", "clock-bump", "target",
        c->subject->system->status != NULL ? "primary" : "all", "step",
        p->variant->index == 0 ? ms : -ms, "duration", LEASES_SKEW_DURATION);

    if (!kinds_is_possible(c->kinds, entry))
        json_object_set_new(entry, "target", json_string("all"));
    json_object_set_new(p->scenario, "nemesis",
                        json_pack("{s:{s:s}, s:s, s:s, s:[o]}", "budget",
                                  "nodes_down", "all", "start_after", "4s",
                                  "interval", "8s", "faults", entry));
    sketch_set_window(p->scenario, 22000 + PLAN_HEAL_RESERVE_NS / NS_PER_MS);
    strings_add(&p->kinds, "clock");
    p->proofs = 1;
    return kinds_check(c->kinds, p->scenario, &(struct error){0}) == 0;
}

const struct directed_trial directed_skewed_leases = {
    .name = "skewed-leases",
    .description = "clocks that step as far as leases must bear",
    .traits = DIRECTED_BASIC | DIRECTED_EACH_WORKLOAD,
    .why_not = skewed_leases_why_not,
    .variants = skewed_leases_variants,
    .plan = skewed_leases_plan,
};
