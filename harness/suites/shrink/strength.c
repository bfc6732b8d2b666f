/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Workloads differ in their parameters. Each change is proposed to the
 * workload, and is kept if the workload accepts it.
 */
#include "config.h"

#include "base/json-get.h"
#include "harness/run/aimed.h"
#include "harness/scenario/scenario.h"
#include "harness/suites/shrink/settings.h"
#include "harness/suites/shrink/strength.h"
#include "workloads/catalog.h"

/* It outlasts most servers' own timeouts, and is below 'give_up_ms'. */
#define STRENGTH_PATIENT_MS 10000
/* Writes weigh 50 to 100 in most mixes. */
#define STRENGTH_READ_WEIGHT 5

/* In the order of the bits. */
static const struct {
    const char *name, *text;
} strengths[] = {
    {"patient", "patient clients"},
    {"impatient", "impatient clients"},
    {"writes", "more writes"},
    {"silence", "silence after the last fault"},
    {"others", "the other workloads"},
    {"longer", "longer faults"},
    {"repeats", "repeated faults"},
    {"burst", "the fault in quick succession"},
    {"early_ack", "the fault at each early acknowledgement"},
    {"full_load", "full load"},
};

struct strength_finder {
    const struct scenario *scenario;
    const struct system *system;
    json_t *found;
};

/* Takes the patch. */
static void
strength_add(struct strength_finder *f, enum strength which, json_t *patch)
{
    json_auto_t *named =
        json_pack("{s:o}", strengths[__builtin_ctz(which)].name, patch);

    json_object_update_recursive(f->found, named);
}

static struct workload *
strength_new_workload(const struct strength_finder *f, const json_t *params)
{
    return workload_new(f->system, f->scenario->workload, params, 0,
                        (unsigned)f->scenario->client_count,
                        &(struct error){0});
}

/* Takes the value. */
static void
strength_propose(struct strength_finder *f, enum strength which,
                 const char *key, json_t *value)
{
    json_auto_t *change = json_pack("{s:o}", key, value);
    json_auto_t *params = json_deep_copy(f->scenario->workload_params);
    struct workload *w;

    json_object_update_recursive(params, change);
    w = strength_new_workload(f, params);
    if (w == NULL)
        return;
    w->ops->free(w);
    strength_add(f, which, json_pack("{s:O}", "workload", change));
}

/* Impatience leaves the timeout of the final checks alone: a shorter one could
 * make a healthy system seem unavailable. */
static void
strength_find_timeouts(struct strength_finder *f, const struct workload *w)
{
    if (w->attempt_timeout_ns < STRENGTH_PATIENT_MS * NS_PER_MS)
        strength_propose(f, STRENGTH_PATIENT, "attempt_timeout_ms",
                         json_integer(STRENGTH_PATIENT_MS));
    if (w->impatient_percent > 0)
        strength_propose(f, STRENGTH_PATIENT, "impatient_percent",
                         json_integer(0));
    if (w->impatient_percent < 100)
        strength_propose(f, STRENGTH_IMPATIENT, "impatient_percent",
                         json_integer(100));
    if (w->impatient_timeout_ms >= 200)
        strength_propose(f, STRENGTH_IMPATIENT, "impatient_timeout_ms",
                         json_integer(w->impatient_timeout_ms / 2));
}

static void
strength_find_writes(struct strength_finder *f, const struct workload *w)
{
    static const char *const reads[] = {"read", "reads", "get", "poll"};
    const json_t *mix =
        json_object_get(f->scenario->workload_params, "weights");

    for (size_t i = 0; i < ARRAY_LEN(reads); i++)
        if (mix == NULL || json_get_int(mix, reads[i]) > STRENGTH_READ_WEIGHT)
            strength_propose(
                f, STRENGTH_WRITES, "weights",
                json_pack("{s:i}", reads[i], STRENGTH_READ_WEIGHT));
    /* A compare-and-set is a write that can observe an anomaly too. */
    if (json_get_int(mix, "cas") > 0 &&
        json_get_int(mix, "cas") < json_get_int(mix, "write"))
        strength_propose(
            f, STRENGTH_WRITES, "weights",
            json_pack("{s:O}", "cas", json_object_get(mix, "write")));
    if (w->reader_percent > 0)
        strength_propose(f, STRENGTH_WRITES, "reader_percent", json_integer(0));
    if (f->scenario->rate <= 0)
        return;
    strength_add(
        f, STRENGTH_WRITES,
        json_pack("{s:{s:f}}", "workload", "rate", 2 * f->scenario->rate));
    strength_add(f, STRENGTH_FULL_LOAD,
                 json_pack("{s:{s:i}}", "workload", "rate", 0));
}

/* A longer fault or a silent client may let a lock expire, as the system
 * intends. Beyond the budget, further damage may destroy the last copy. */
static void
strength_find_all(struct strength_finder *f, const struct workload *w,
                  const struct plan *plan)
{
    bool has_faults = plan_fault_count(plan) > 0;

    strength_find_writes(f, w);
    if (!plan->beyond_budget)
        strength_add(f, STRENGTH_REPEATS, json_object());
    if (w->holds_locks)
        return;
    strength_find_timeouts(f, w);
    if (has_faults && !f->scenario->quorum_liveness)
        strength_add(f, STRENGTH_SILENCE, json_object());
    if (has_faults && !plan->beyond_budget)
        strength_add(f, STRENGTH_LONGER, json_object());
}

json_t *
strengths_find(const json_t *scenario, const struct plan *plan, json_t *others)
{
    struct error ignored = {0}; /* the first run reports it */
    CLEANUP(scenario_free_p)
    struct scenario *s = scenario_from_json(NULL, scenario, &ignored);
    struct system *system =
        s == NULL ? NULL : system_new(s->system, s->system_params, &ignored);
    struct strength_finder f = {s, system, json_object()};
    struct workload *w =
        system == NULL ? NULL : strength_new_workload(&f, s->workload_params);

    if (others != NULL)
        strength_add(&f, STRENGTH_OTHERS, json_incref(others));
    if (w != NULL) {
        strength_find_all(&f, w, plan);
        w->ops->free(w);
    }
    system_free(system);
    return f.found;
}

json_t *
strengths_early_acks(const json_t *scenario)
{
    static const char *const classes[] = {"crash", "power"};
    CLEANUP(system_free_p) struct system *system = settings_system(scenario);
    json_t *triggers = json_object();

    for (size_t i = 0; system != NULL && i < ARRAY_LEN(classes); i++) {
        json_auto_t *entries = aimed_early_acks(system, classes[i]);
        const json_t *first = json_array_get(entries, 0);

        json_object_set(triggers, json_get_text(first, "fault"),
                        json_object_get(first, "on"));
    }
    return triggers;
}

unsigned
strengths_mask(const json_t *found)
{
    unsigned mask = 0;

    for (size_t i = 0; i < ARRAY_LEN(strengths); i++)
        if (json_object_get(found, strengths[i].name) != NULL)
            mask |= 1u << i;
    return mask;
}

void
strengths_apply(const json_t *found, unsigned mask, json_t *scenario)
{
    json_auto_t *patches = json_deep_copy(found);

    for (size_t i = 0; i < ARRAY_LEN(strengths); i++)
        if (mask & 1u << i)
            json_object_update_recursive(
                scenario, json_object_get(patches, strengths[i].name));
}

void
strengths_describe(unsigned mask, struct buf *out)
{
    for (size_t i = 0; i < ARRAY_LEN(strengths); i++)
        if (mask & 1u << i)
            buf_printf(out, ", %s", strengths[i].text);
}
