/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/result-service.h"
#include "base/json-get.h"
#include "base/params.h"
#include "harness/run/hurry.h"
#include "nemesis/fault/registry.h"
#include "nemesis/plan/trigger.h"
#include "workloads/catalog.h"

constexpr int64_t HURRY_FILLER_PERIOD_NS = 1200 * NS_PER_MS;
constexpr int64_t HURRY_FILLERS_MAX = 400;

/* Clients cannot see when a TTL has run out, or when an operator is done. A
 * limit for outages assumes that all replicas are ready. */
bool
hurry_suits(const struct system *s, const char *workload, const json_t *family)
{
    return !own_is_command(workload_own(s, workload)) &&
           !workload_has_effects(s, workload) && s->keeper == NULL &&
           json_object_get(s->params, OUTAGE_LIMIT) == NULL &&
           !json_get_bool(family, "timed");
}

static bool
hurry_takes_nodes_down(const json_t *entry)
{
    const struct fault_ops *ops = fault_find(json_get_text(entry, "fault"));

    return ops != NULL && ops->takes_nodes_down &&
           json_object_get(entry, "on") == NULL;
}

void
hurry_end_at_effect(json_t *faults, int64_t usual_ns)
{
    json_t *entry;
    size_t i;

    json_array_foreach (faults, i, entry) {
        int64_t duration_ns = 0;

        params_duration(entry, "duration", &duration_ns, &(struct error){0});
        if (hurry_takes_nodes_down(entry) && duration_ns == usual_ns &&
            json_object_get(entry, "until") == NULL)
            json_object_set_new(
                entry, "until",
                json_pack("{s:s}", TRIGGER_EVIDENCE, TRIGGER_EFFECT));
    }
}

/* A crash lasts until its restart is done. */
static const char *
hurry_filler_duration(const json_t *entry)
{
    const struct fault_ops *ops = fault_find(json_get_text(entry, "fault"));

    return (ops->hides & FAULT_HOLDS_DAEMON) != 0 ? "100ms" : "500ms";
}

/* A graceful stop may take as long as it likes, so it fits no gap. */
void
hurry_fill_gaps(json_t *faults, int64_t length_ns)
{
    json_auto_t *fillers = json_array();
    json_int_t count, limit;
    json_t *entry;
    size_t i;

    json_array_foreach (faults, i, entry)
        if (hurry_takes_nodes_down(entry) &&
            !json_get_is(entry, "fault", fault_stop_ops.name))
            json_array_append_new(fillers, json_deep_copy(entry));
    count = (json_int_t)json_array_size(fillers);
    limit = howmany(MIN(length_ns / HURRY_FILLER_PERIOD_NS, HURRY_FILLERS_MAX),
                    MAX(count, 1));
    json_array_foreach (fillers, i, entry) {
        json_object_del(entry, "until");
        json_object_del(entry, "weight");
        json_object_update_new(
            entry,
            json_pack("{s:s, s:s, s:b, s:{s:s, s:I, s:I, s:I}}", "duration",
                      hurry_filler_duration(entry), "wait", "200ms", "optional",
                      true, "on", TRIGGER_EVIDENCE, TRIGGER_RECOVERY, "nth",
                      (json_int_t)i + 1, "every", count, "limit", limit));
    }
    json_array_extend(faults, fillers);
}
