/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "harness/suites/rows/reboots.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/boot.h"
#include "nemesis/plan/schedule.h"

struct reboots_pace
reboots_space(json_t *faults, int64_t period_ns, int64_t boot_ns,
              int64_t service_ns)
{
    struct reboots_pace pace = {.period_ns = period_ns,
                                .round_count =
                                    (int64_t)json_array_size(faults)};
    json_auto_t *others = json_array();
    int64_t owed_ns = 0;
    json_t *entry;
    size_t i;

    json_array_foreach (faults, i, entry) {
        if (boot_is_needed_by(fault_find(json_get_text(entry, "fault")))) {
            owed_ns += service_ns;
            pace.reboots = boot_ns > 0;
        } else {
            owed_ns -= period_ns;
            json_array_append(others, entry);
        }
    }
    if (json_array_size(others) == 0) {
        pace.service_ns = roundup(service_ns, NS_PER_S);
        pace.period_ns += roundup(boot_ns, NS_PER_S) + pace.service_ns;
        return pace;
    }
    for (i = 0; owed_ns > 0 && json_array_size(faults) < SCHEDULE_LIST_MAX;
         owed_ns -= period_ns)
        json_array_append_new(
            faults, json_deep_copy(
                        json_array_get(others, i++ % json_array_size(others))));
    return pace;
}

/* Returns when the plan goes on after the entry, or the window ends. */
static int64_t
reboots_next_ns(const struct plan *p, const struct plan_entry *e)
{
    for (const struct plan_entry *next = e + 1;
         next < p->entries + p->entry_count; next++)
        if (next->at_ns > e->at_ns + e->duration_ns)
            return next->at_ns;
    return p->window_ns;
}

/* With 'await_restarts', a run postpones what a boot overlaps. Otherwise it
 * waits only for the last one. A fault with a trigger may come at any moment.
 */
int64_t
reboots_delay_ns(const struct subject *s, const json_t *scenario,
                 int64_t window_ns, int64_t boot_ns)
{
    bool awaits = json_get_bool(scenario, "await_restarts");
    CLEANUP(plan_release) struct plan p = {0};
    int64_t delay_ns = 0;

    if (boot_ns == 0 ||
        plan_build_for(s->system, json_object_get(scenario, "nemesis"), 0,
                       window_ns, (unsigned)s->target.node_count, &p,
                       &(struct error){0}) < 0)
        return 0;
    for (size_t i = 0; i < p.entry_count; i++) {
        const struct plan_entry *e = &p.entries[i];
        int64_t next_ns = awaits ? reboots_next_ns(&p, e) : window_ns;
        int64_t gap_ns =
            e->on != NULL ? 0 : MAX(next_ns - e->at_ns - e->duration_ns, 0);
        int64_t ns = boot_is_needed_by(e->ops) ? MAX(boot_ns - gap_ns, 0) : 0;

        delay_ns = awaits ? delay_ns + ns : MAX(delay_ns, ns);
    }
    return delay_ns;
}
