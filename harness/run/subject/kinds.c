/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/json-get.h"
#include "base/schema.h"
#include "harness/run/subject/sketch.h"
#include "harness/run/subject/template.h"
#include "nemesis/plan/plan-machines.h"

/* Enough draws to meet a possible variant of a kind. */
#define KINDS_PROBES 8
#define KINDS_FAULTS_MAX 40

const struct kind *
kinds_get(const struct kinds *k, const char *name)
{
    return strings_have(&k->enabled, name) ? DICT_GET(k->all, name)
                                           : DICT_GET(k->loads, name);
}

const struct kind *
kinds_strongest_crash(const struct kinds *k)
{
    return kinds_get(k, "power-cut") ?: kinds_get(k, "kill");
}

static int
kinds_check_schedule(const struct kinds *k, const json_t *schedule,
                     int64_t window_ns, unsigned node_count, struct error *err)
{
    CLEANUP(plan_release) struct plan plan = {0};

    if (plan_build_for(k->subject->system, schedule, 0, window_ns, node_count,
                       &plan, err) < 0 ||
        plan_check_provider(&plan, k->subject->provider, err) < 0 ||
        plan_check_machines(&plan, k->subject->system, k->subject->provider,
                            k->subject->provider_params, err) < 0)
        return -1;
    return plan_check_system(&plan, k->subject->system, err);
}

/* The long interval keeps the plan short. */
bool
kinds_is_possible(const struct kinds *k, const json_t *entry)
{
    json_auto_t *alone = json_deep_copy(entry);
    json_auto_t *schedule =
        json_pack("{s:s, s:{s:s}, s:[O]}", "interval", "20m", "budget",
                  "nodes_down", "all", "faults", alone);
    struct error ignored = {0};

    return kinds_check_schedule(k, schedule, 3600 * NS_PER_S,
                                (unsigned)k->subject->target.node_count,
                                &ignored) == 0;
}

bool
kinds_can_draw(const struct kinds *k, const json_t *template)
{
    bool possible = false;
    struct rng rng;

    rng_init(&rng, 1);
    for (unsigned i = 0; template != NULL && i < KINDS_PROBES && !possible;
         i++) {
        json_auto_t *entry = template_fill(k, template, &rng);

        possible = kinds_is_possible(k, entry);
    }
    return possible;
}

bool
kinds_can_trigger(const struct kinds *k, const json_t *on)
{
    json_auto_t *entry =
        json_pack("{s:s, s:o}", "fault", "null", "on", json_deep_copy(on));

    return kinds_is_possible(k, entry);
}

int
kinds_check(const struct kinds *k, const json_t *scenario, struct error *err)
{
    return kinds_check_schedule(k, sketch_schedule(scenario),
                                sketch_window_ms(scenario) * NS_PER_MS,
                                sketch_node_count(scenario), err);
}

bool
kinds_suit_workload(const struct kinds *k, const char *name,
                    const struct kind *kind)
{
    const json_t *family = json_object_get(k->subject->families, name);

    return family != NULL && !strings_have(&kind->except, name) &&
           json_get_path(family, "exempt", kind->class ?: "") == NULL;
}

bool
kinds_suit(const struct kinds *k, const json_t *scenario,
           const struct kind *kind)
{
    json_auto_t *workloads = sketch_workloads(scenario);
    json_t *workload;
    size_t i;

    if (kind == NULL || kind->min_nodes > sketch_node_count(scenario))
        return false;
    json_array_foreach (workloads, i, workload)
        if (!kinds_suit_workload(k, json_get_text(workload, "name"), kind))
            return false;
    return true;
}

/* Kinds may share a node, unless they would undo each other. */
static void
kinds_share_nodes(json_t *scenario)
{
    CLEANUP(strings_release) struct strings names = {0};
    json_t *entry;
    size_t i;

    json_array_foreach (sketch_faults(scenario), i, entry) {
        const char *name = json_get_text(entry, "fault");

        if (fault_find(name) != NULL)
            strings_add(&names, name);
    }
    if (names.count > 1)
        json_object_set_new(sketch_schedule(scenario), "share_nodes",
                            json_pack("[o]", strings_to_json(&names)));
}

bool
kinds_add_fault(const struct kinds *k, json_t *scenario, const char *name,
                json_t *keys, struct rng *rng)
{
    const struct kind *kind = kinds_get(k, name);
    json_t *faults = sketch_faults(scenario);
    json_auto_t *given = keys, *entry = NULL;
    struct error ignored = {0};

    if (!kinds_suit(k, scenario, kind) ||
        json_array_size(faults) >= KINDS_FAULTS_MAX)
        return false;
    entry = template_fill(k, kind->entry, rng);
    if (json_object_get(entry, "target") != NULL)
        json_object_del(given, "target");
    /* What stands in for a power cut cannot choose the surviving writes. */
    if (json_object_get(entry, "policy") == NULL)
        json_object_del(given, "policy");
    json_object_update(entry, given);
    json_array_append(faults, entry);
    if (kinds_check(k, scenario, &ignored) < 0) {
        json_array_remove(faults, json_array_size(faults) - 1);
        return false;
    }
    kinds_share_nodes(scenario);
    return true;
}
