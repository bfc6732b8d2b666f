/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "harness/run/aimed.h"
#include "harness/suites/rows/long-outages.h"
#include "nemesis/fault/fault.h"

static bool
outages_allow(const struct subject *s, const char *family, json_t *entry)
{
    const char *class = fault_class(json_get_text(entry, "fault"));

    return subject_untested(s, family, class) == NULL &&
           subject_check_entry(s, entry, &(struct error){0}) == 0;
}

/* Returns whether it has added the entry. */
static bool
outages_add(json_t *all, const struct subject *s, const char *family,
            json_t *entry, const char *victim)
{
    const char *fault = json_get_text(entry, "fault");
    CLEANUP_FREE char *name =
        xasprintf("outage-%s-%s", victim,
                  fault_has(fault, FAULT_PAUSES)       ? "paused"
                  : fault_has(fault, FAULT_PARTITIONS) ? "isolated"
                                                       : "killed");

    return outages_allow(s, family, entry) &&
           json_object_set(all, name, entry) == 0;
}

json_t *
long_outages_of_stores(const struct subject *s, const char *family)
{
    static const char *const faults[] = {"pause", "kill"};
    json_t *all = json_object(), *entry;
    size_t i;

    for (size_t k = 0; k < ARRAY_LEN(faults); k++) {
        json_auto_t *model = json_pack("{s:s}", "fault", faults[k]);
        json_auto_t *entries =
            aimed_at_stores(s->system, model, fault_class(faults[k]));

        json_array_foreach (entries, i, entry)
            outages_add(all, s, family, entry,
                        json_get_string(entry, FAULT_SERVICE)
                            ?: strrchr(json_get_text(entry, "target"), ' ') +
                                   1);
    }
    return all;
}

/* Adds the first fault that the nodes can have. An isolated node still gets
 * requests, and must answer them without its peers. 'group' may be NULL. */
static void
outages_add_peer(json_t *all, const struct subject *s, const char *family,
                 const struct system *part, const char *group)
{
    static const char *const faults[] = {"partition", "pause", "kill"};
    const char *node = part->status != NULL ? "primary" : "one";

    for (size_t k = 0; k < ARRAY_LEN(faults); k++) {
        json_auto_t *entry =
            json_pack("{s:s, s:o}", "fault", faults[k], "target",
                      group == NULL ? json_string(node)
                                    : json_sprintf("one of %s", group));
        CLEANUP_FREE char *victim =
            group == NULL ? xstrdup(node) : xasprintf("one-%s", group);

        if (system_tolerates(part, fault_class(faults[k])) &&
            outages_add(all, s, family, entry, victim))
            return;
    }
}

json_t *
long_outages_of_peers(const struct subject *s, const char *family)
{
    const struct layout *l = &s->system->layout;
    json_t *all = json_object();
    node_set seen = 0;

    if (l->role_count == 0 && subject_node_count(s) > 1)
        outages_add_peer(all, s, family, s->system, NULL);
    for (unsigned i = 0; i < l->role_count; i++) {
        const struct role *r = &l->roles[i];
        node_set group = layout_named(l, r->group);

        if (r->helper || (r->nodes & seen) != 0 || node_set_count(group) < 2)
            continue;
        seen |= group;
        outages_add_peer(all, s, family, &s->system->parts[i], r->group);
    }
    return all;
}

/* A power cut would cost machines a boot. */
json_t *
long_outages_final_crash(const struct subject *s, const char *family)
{
    json_auto_t *cut = json_pack("{s:s, s:s, s:s}", "fault", "power-cut",
                                 "target", "all", "policy", "drop");
    json_auto_t *kill =
        json_pack("{s:s, s:s}", "fault", "kill", "target", "all");

    if ((s->provider->traits & NODE_MACHINE) == 0 &&
        outages_allow(s, family, cut))
        return TAKE(cut);
    return outages_allow(s, family, kill) ? TAKE(kill) : NULL;
}
