/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "base/buf.h"
#include "base/collections.h"
#include "base/json-get.h"
#include "base/program/downstream.h"
#include "base/program/remembers.h"
#include "base/yaml.h"
#include "harness/run/aimed.h"
#include "nemesis/fault/target.h"
#include "systems/functions.h"
#include "systems/program/requests.h"
#include "workloads/catalog.h"

constexpr int64_t AIMED_TICK_NS_MAX = 60 * NS_PER_S;

static void
aimed_append(json_t *entries, const char *section, const char *list)
{
    json_auto_t *table =
        yaml_load_data("scenarios/derived/aimed.yaml", &(struct error){0});

    json_array_extend(entries, json_get_path(table, section, list));
}

static node_set
aimed_first_group(const struct layout *l, node_set nodes)
{
    return layout_group(l, l->node_count, node_set_at(nodes, 0));
}

static bool
aimed_spans_groups(const struct layout *l, node_set nodes)
{
    return nodes != 0 && (nodes & ~aimed_first_group(l, nodes)) != 0;
}

/* A workload whose functions are not known here may be deduplicated. */
static bool
aimed_deduplicates(const struct system *s, const char *workload)
{
    const struct workload_ops *stock = workload_stock(s->params, workload);
    json_t *functions =
        stock != NULL
            ? functions_of(stock->capability)
            : json_object_get(workload_own(s, workload), "operations");
    const char *name;
    json_t *unused;

    if (s->promises.retries == NULL)
        return false;
    json_object_foreach (functions, name, unused)
        if (remembers_function(s->promises.retries, workload, name))
            return true;
    return json_object_size(functions) == 0;
}

/* An application may build one transaction from several commits. */
static bool
aimed_may_split(const struct system *s, const char *workload)
{
    const struct workload_ops *stock = workload_stock(s->params, workload);

    return stock != NULL &&
           (stock->transactions || string_is(stock->model, "bank")) &&
           (requests_declared(s->params) != NULL ||
            aimed_spans_groups(&s->layout, node_set_all(s->layout.node_count)));
}

json_t *
aimed_commit_kills(const struct system *s, const char *workload)
{
    const struct layout *l = &s->layout;
    bool worker = false, services = s->service_count > 1;
    json_t *kills = json_array();

    for (unsigned i = 0; i < l->role_count; i++) {
        worker |= l->roles[i].port == 0 && !l->roles[i].helper;
        services |= s->parts[i].service_count > 1;
    }
    if (!system_tolerates(s, "crash") ||
        (!worker && !aimed_deduplicates(s, workload) &&
         !aimed_may_split(s, workload)))
        return kills;
    aimed_append(kills, "commit_kills", "always");
    if (aimed_spans_groups(l, node_set_all(l->node_count)))
        aimed_append(kills, "commit_kills", "with_roles");
    if (services && system_tolerates(s, "power"))
        aimed_append(kills, "commit_kills", "with_services");
    return kills;
}

json_t *
aimed_early_acks(const struct system *s, const char *class)
{
    json_t *crashes = json_array();

    if (system_tolerates(s, class))
        aimed_append(crashes, "early_acks", class);
    return crashes;
}

/* Returns a target with one of the nodes from each of their groups. */
static json_t *
aimed_target(const struct layout *l, node_set nodes)
{
    CLEANUP(buf_release) struct buf list = {.max = TARGET_SPEC_MAX};
    const char *group = layout_role(l, node_set_at(nodes, 0))->group;

    if (layout_named(l, group) == nodes)
        return json_sprintf("one of %s", group);
    for (; nodes != 0; nodes &= ~aimed_first_group(l, nodes))
        buf_printf(&list, "%sn%u", list.len > 0 ? "," : "",
                   node_set_at(nodes, 0) + 1);
    return json_sprintf("[%s]", buf_text(&list));
}

json_t *
aimed_at_roles(const struct system *s, const json_t *model, const char *class,
               node_set reached, unsigned most)
{
    const struct layout *l = &s->layout;
    node_set left = layout_targets(l, l->node_count);
    node_set shares[NODE_COUNT_MAX] = {0};
    json_t *entries = json_array();

    if (!aimed_spans_groups(l, left) || most == 0)
        return entries;
    for (unsigned i = 0; i < l->role_count; i++)
        if (!system_tolerates(&s->parts[i], class))
            left &= ~l->roles[i].nodes;
    if (reached != 0 && !aimed_spans_groups(l, reached))
        left &= ~aimed_first_group(l, reached);
    for (unsigned i = 0; left != 0; left &= ~aimed_first_group(l, left))
        shares[i++ % most] |= left & aimed_first_group(l, left);
    for (unsigned i = 0; i < NODE_COUNT_MAX && shares[i] != 0; i++) {
        json_t *entry = json_deep_copy(model);

        json_object_set_new(entry, "target", aimed_target(l, shares[i]));
        json_array_append_new(entries, entry);
    }
    return entries;
}

/* Takes the keys. */
static void
aimed_append_copy(json_t *entries, const json_t *model, json_t *keys)
{
    json_t *entry = json_deep_copy(model) ?: json_object();

    json_object_update_new(entry, keys);
    json_array_append_new(entries, entry);
}

json_t *
aimed_at_stores(const struct system *s, const json_t *model, const char *class)
{
    const struct layout *l = &s->layout;
    node_set seen = l->role_count == 0 ? 0 : layout_clients(l, l->node_count);
    json_t *entries = json_array();

    for (unsigned i = 0; i < l->role_count; i++) {
        const struct role *r = &l->roles[i];

        if (r->helper || r->port == 0 || (r->nodes & seen) != 0 ||
            (class != NULL && !system_tolerates(&s->parts[i], class)))
            continue;
        seen |= layout_named(l, r->group);
        aimed_append_copy(entries, model,
                          json_pack("{s:s+}", "target", "all of ", r->group));
    }
    for (unsigned i = 1; l->role_count == 0 && i < s->service_count; i++)
        if (s->services[i].port_count > 0 &&
            (class == NULL || system_tolerates(s, class)))
            aimed_append_copy(entries, model,
                              json_pack("{s:s, s:s}", "target", "all",
                                        FAULT_SERVICE, s->services[i].name));
    return entries;
}

json_t *
aimed_at_callers(const struct system *s, const json_t *model)
{
    const struct layout *l = &s->layout;
    node_set all = layout_targets(l, l->node_count), callers = 0;
    json_t *entries = json_array();

    for (unsigned i = 0; i < l->role_count; i++)
        if (system_tolerates(&s->parts[i], "crash") &&
            (l->roles[i].port == 0 ||
             (l->roles[i].nodes & layout_clients(l, l->node_count)) != 0))
            callers |= l->roles[i].nodes & all;
    if (callers != 0 && callers != all)
        aimed_append_copy(
            entries, model,
            json_pack("{s:o}", "target", aimed_target(l, callers)));
    return entries;
}

int64_t
aimed_tick_step_ns(const struct system *s)
{
    int64_t every_ns = downstream_promises_of(s->params).every_ns;

    return every_ns <= 0 ? 0 : MIN(every_ns, AIMED_TICK_NS_MAX) + NS_PER_S;
}

node_set
aimed_primary_candidates(const struct system *s)
{
    node_set nodes = 0;

    for (unsigned i = 0; i < s->layout.role_count; i++)
        if (s->parts[i].status != NULL && !s->layout.roles[i].helper)
            nodes |= s->layout.roles[i].nodes;
    return nodes;
}
