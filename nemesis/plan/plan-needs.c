/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether system and provider have what the faults of a plan need of them: told
 * before anything starts.  What else nodes must be able to do,
 * fault_ops.available() tells once they exist.
 */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "base/program/downstream.h"
#include "nemesis/fault/registry.h"
#include "nemesis/plan/fault-names.h"
#include "nemesis/plan/schedule.h"
#include "systems/knobs.h"
#include "systems/release.h"

static const struct {
    enum fault_need need;
    const char *what;
} plan_needs[] = {
    {FAULT_NEEDS_PROCESS, "one process on each node that can be signalled"},
    {FAULT_NEEDS_CRASH_POINTS, "crash points"},
    {FAULT_NEEDS_DATA, "known data files ('data')"},
    {FAULT_NEEDS_MEMBERS, "commands that change its 'members'"},
    {FAULT_NEEDS_OTHER_PROGRAM, "the parameter '" SYSTEM_OTHER_PROGRAM "'"},
    {FAULT_NEEDS_ACTIONS, "'" ACTIONS_KEY "'"},
    {FAULT_NEEDS_DOWNSTREAM, "a '" DOWNSTREAM_KEY "' service"},
    {FAULT_NEEDS_NAMES, "the host names that a system.yaml gives its nodes"},
    {FAULT_NEEDS_PREVIOUS, "a '" RELEASE_KEY "' release"},
    {FAULT_NEEDS_ROLLBACK, "the promise 'rollback' under '" RELEASE_KEY "'"},
};

static bool
plan_system_has(const struct system *s, enum fault_need need)
{
    switch (need) {
    case FAULT_NEEDS_PROCESS:
        return s->process != NULL;
    case FAULT_NEEDS_CRASH_POINTS:
        return s->crash != NULL;
    case FAULT_NEEDS_DATA:
        return s->data != NULL;
    case FAULT_NEEDS_MEMBERS:
        return s->members != NULL;
    case FAULT_NEEDS_NAMES:
        return s->addresses != NULL;
    case FAULT_NEEDS_ACTIONS:
        return s->act != NULL;
    case FAULT_NEEDS_DOWNSTREAM:
        return downstream_promises_of(s->params).declared;
    case FAULT_NEEDS_PREVIOUS:
        return s->releases != NULL;
    case FAULT_NEEDS_ROLLBACK:
        return release_promises(s).rollback != ROLLBACK_NEVER;
    case FAULT_NEEDS_OTHER_PROGRAM:
        return s->choose_program != NULL &&
               (s->params == NULL || s->parts != NULL ||
                json_object_get(s->params, SYSTEM_OTHER_PROGRAM) != NULL);
    }
    return false;
}

const char *
plan_service(const struct plan_entry *e)
{
    return json_get_string(e->params, FAULT_SERVICE);
}

static bool
plan_part_has(const struct plan_entry *e, const struct system *part)
{
    json_auto_t *actions =
        e->ops == &fault_action_ops ? system_actions(part) : NULL;

    for (size_t n = 0; n < ARRAY_LEN(plan_needs); n++)
        if ((e->ops->needs & plan_needs[n].need) != 0 &&
            !plan_system_has(part, plan_needs[n].need))
            return false;
    return !part->role->helper &&
           (part->status != NULL || !target_needs_roles(e->spec.kind)) &&
           (actions == NULL ||
            json_object_get(actions, json_get_text(e->params, "name")) != NULL);
}

/* A role with its own "tolerates" is spared the other classes, unless the
 * target names it. */
static bool
plan_spares(const struct plan_entry *e, const struct system *s,
            const struct role *r)
{
    json_t *list = json_get_path(s->params, ROLES_KEY, r->name, "tolerates");
    json_t *class;
    size_t i;

    if (e->ops == &fault_action_ops || e->ops->control ||
        (e->ops->needs & FAULT_NEEDS_PREVIOUS) != 0 ||
        (e->spec.nodes & r->nodes) != 0 ||
        (e->spec.scope != layout_targets(&s->layout, s->layout.node_count) &&
         (e->spec.scope & r->nodes) != 0))
        return false;
    if (list == NULL) /* only another role may have declared the class */
        return (e->ops->nodes & NODE_MOVES) != 0 &&
               system_tolerates(s, SYSTEM_CLASS_ADDRESS) &&
               !system_tolerates(system_at(s, node_set_at(r->nodes, 0)),
                                 SYSTEM_CLASS_ADDRESS);
    json_array_foreach (list, i, class) {
        if (fault_names_include(json_string_value(class), e->ops->name))
            return false;
    }
    return true;
}

node_set
plan_hosts(const struct plan_entry *e, const struct system *s)
{
    node_set hosts = 0;

    for (unsigned i = 0; i < s->layout.role_count; i++) {
        const struct system *part = &s->parts[i];

        if (plan_part_has(e, part) && !plan_spares(e, s, part->role))
            hosts |= part->role->nodes &
                     system_service_nodes(part,
                                          system_select(part, plan_service(e)));
    }
    return hosts;
}

static int
plan_check_process(const struct plan_entry *e, const struct system *s,
                   struct error *err)
{
    const struct service *service = system_service(s, plan_service(e));

    if (service == NULL || service->process == NULL ||
        e->ops == &fault_kill_ops || e->ops == &fault_pause_ops)
        return 0;
    return error_key(err, e->ops->name,
                     "fault '%s': service '%s' is a process of the main "
                     "service; only 'kill' and 'pause' can hit it alone",
                     e->ops->name, service->name);
}

/* Whether the roles leave the target any node. */
static int
plan_check_hosts(const struct plan_entry *e, const struct system *s,
                 struct error *err)
{
    CLEANUP(buf_release) struct buf names = {.max = ERROR_TEXT_MAX / 2};
    unsigned count = s->layout.node_count;
    node_set hosts = plan_hosts(e, s);
    struct target_spec spec = e->spec;

    for (unsigned i = 0; i < s->layout.role_count; i++) {
        if (plan_service(e) != NULL &&
            plan_check_process(e, &s->parts[i], err) < 0)
            return -1;
        if ((hosts & s->layout.roles[i].nodes) != 0)
            buf_printf(&names, "%s%s", names.len == 0 ? "" : ", ",
                       s->layout.roles[i].name);
    }
    spec.scope = hosts & target_scope(&spec, count);
    if (spec.scope != 0 && (spec.nodes & ~hosts) == 0 &&
        target_count_max(&spec, count, count) > 0)
        return 0;
    for (unsigned i = 0; i < s->layout.role_count; i++)
        if (plan_part_has(e, &s->parts[i]) &&
            plan_spares(e, s, s->parts[i].role))
            return error_key(err, e->ops->name,
                             "fault '%s': target '%s' needs the role %s, whose "
                             "'tolerates' spares it",
                             e->ops->name, e->target, s->parts[i].name);
    return error_key(
        err, e->ops->name,
        "fault '%s': target '%s' means no node that has %s%.40s%s%s (%s%s)",
        e->ops->name, e->target,
        plan_service(e) != NULL ? "the service '" : "what the fault needs",
        plan_service(e) != NULL ? plan_service(e) : "",
        plan_service(e) != NULL ? "'" : "",
        target_needs_roles(spec.kind) ? " and 'status: true'" : "",
        hosts == 0 ? "no role has" : "roles that have: ", buf_text(&names));
}

int
plan_check_service(const struct plan_entry *e, const struct system *s,
                   struct error *err)
{
    const char *word = plan_service(e);
    CLEANUP(buf_release) struct buf names = {.max = ERROR_TEXT_MAX};
    service_set set = system_select(s, word);
    node_set absent = e->spec.nodes & ~system_service_nodes(s, set);

    if (s->parts != NULL)
        return plan_check_hosts(e, s, err);
    if (word == NULL)
        return 0;
    for (unsigned i = 0; i < s->service_count; i++)
        buf_printf(&names, "%s, ", s->services[i].name);
    if (set == 0)
        return error_key(err, e->ops->name,
                         "fault '%s': system '%s' has no service '%.40s' "
                         "(there are: %s" SERVICE_MAIN ", " SERVICE_ALL ")",
                         e->ops->name, s->name, word, buf_text(&names));
    if (plan_check_process(e, s, err) < 0)
        return -1;
    if (e->spec.kind == TARGET_NODES && absent != 0)
        return error_key(err, e->ops->name,
                         "fault '%s': service '%s' does not run on n%d",
                         e->ops->name, word, __builtin_ctz(absent) + 1);
    return 0;
}

int
plan_check_clock(const struct plan_entry *e,
                 const struct provider_ops *provider, struct error *err)
{
    const char *word = plan_service(e);

    if ((e->ops->takes & FAULT_TAKES_CLOCK) == 0 ||
        (provider->traits & NODE_KERNEL) == 0 || word == NULL ||
        strcmp(word, SERVICE_ALL) == 0)
        return 0;
    return error_key(err, e->ops->name,
                     "fault '%s': all services of a machine share one clock; "
                     "leave out 'service', or use local nodes",
                     e->ops->name);
}

static int
plan_check_action(const struct plan_entry *e, const struct system *s,
                  struct error *err)
{
    const char *wanted = json_get_text(e->params, "name"), *name;
    CLEANUP(buf_release) struct buf names = {.max = ERROR_TEXT_MAX};
    json_auto_t *actions = system_actions(s);
    json_t *action;

    if (json_object_get(actions, wanted) != NULL)
        return 0;
    json_object_foreach (actions, name, action)
        buf_printf(&names, "%s%s", names.len == 0 ? "" : ", ", name);
    return error_key(err, wanted,
                     "system '%s' has no action '%.64s' (there are: %s)",
                     s->name, wanted, buf_text(&names));
}

static int
plan_check_link(const struct trigger_link *l, const struct system *s,
                const struct provider_ops *provider, struct error *err)
{
    const struct trigger_source *source = l->source;

    if (provider != NULL)
        return source->check_provider == NULL
                   ? 0
                   : source->check_provider(l->spec, provider, err);
    if (s->status == NULL &&
        (l->where == TRIGGER_AT_PRIMARY || l->where == TRIGGER_AT_BACKUPS))
        return error_set(err, ERROR_CONFIG,
                         "a trigger has 'node: %s', but system '%s' does not "
                         "report roles",
                         json_get_text(l->spec, "node"), s->name);
    return source->check_system == NULL ? 0
                                        : source->check_system(l->spec, s, err);
}

/* Checks the entry's triggers against the system or the provider. All entries
 * of one trigger share them. */
static int
plan_check_triggers(const struct plan *p, const struct plan_entry *e,
                    const struct system *s, const struct provider_ops *provider,
                    struct error *err)
{
    if (e > p->entries && e[-1].on == e->on && e[-1].until == e->until)
        return 0;
    for (int until = 0; until < 2; until++) {
        const struct trigger t = trigger_of(until ? e->until : e->on);

        for (unsigned i = 0; i < t.count; i++)
            if (plan_check_link(&t.links[i], s, provider, err) < 0)
                return -1;
    }
    return 0;
}

/* A member that stays must remove the target. */
static int
plan_check_members(const struct plan *p, const struct plan_entry *e,
                   const struct system *s, struct error *err)
{
    node_set hosts =
        s->parts == NULL ? node_set_all(p->node_count) : plan_hosts(e, s);
    struct target_spec spec = e->spec;
    bool all;

    if ((e->ops->needs & FAULT_NEEDS_MEMBERS) == 0)
        return 0;
    spec.scope = spec.kind == TARGET_NODES
                     ? spec.nodes
                     : hosts & target_scope(&spec, p->node_count);
    all =
        target_count_max(&spec, p->node_count, 1) >= node_set_count(spec.scope);
    for (unsigned i = 0; i < p->node_count; i++) {
        node_set leaving = all ? spec.scope : (node_set)1 << i;

        if (node_set_has(spec.scope, i) &&
            (layout_group(&s->layout, p->node_count, i) & ~leaving) != 0)
            return 0;
    }
    return error_key(err, e->ops->name,
                     "fault '%s' of '%s' leaves no member that could remove "
                     "the target: aim it at fewer nodes, or use more",
                     e->ops->name, e->target);
}

static int
plan_check_swap(const struct plan *p, const struct plan_entry *e,
                const struct system *s, struct error *err)
{
    struct target_spec spec = e->spec;

    if (e->ops != &fault_address_change_ops ||
        !json_get_bool(e->params, "swap"))
        return 0;
    if (s->parts != NULL)
        spec.scope = plan_hosts(e, s) & target_scope(&spec, p->node_count);
    if (target_count_max(&spec, p->node_count, 1) > 1)
        return 0;
    return error_key(
        err, e->ops->name,
        "fault '%s': 'swap' needs two or more nodes, but the target is '%s'",
        e->ops->name, e->target);
}

/* A change of release rewrites the same commands. */
static int
plan_check_knobs(const struct plan *p, const struct plan_entry *e,
                 const struct system *s, struct error *err)
{
    json_t *knobs = json_object_get(e->params, KNOBS_KEY);

    if (knobs == NULL)
        return 0;
    for (size_t i = 0; i < p->entry_count; i++)
        if ((p->entries[i].ops->needs & FAULT_NEEDS_PREVIOUS) != 0)
            return error_key(
                err, KNOBS_KEY,
                "fault '%s' cannot change knobs in a run with '%s'",
                e->ops->name, p->entries[i].ops->name);
    return knobs_check_change(s, knobs, err);
}

int
plan_check_system(const struct plan *p, const struct system *s,
                  struct error *err)
{
    for (size_t i = 0; i < p->entry_count; i++) {
        const struct plan_entry *e = &p->entries[i];

        for (size_t n = 0; n < ARRAY_LEN(plan_needs); n++)
            if ((e->ops->needs & plan_needs[n].need) != 0 &&
                !plan_system_has(s, plan_needs[n].need))
                return error_key(err, e->ops->name,
                                 "fault '%s' needs %s, which system '%s' does "
                                 "not have",
                                 e->ops->name, plan_needs[n].what, s->name);
        if (e->ops == &fault_action_ops && plan_check_action(e, s, err) < 0)
            return -1;
        if (target_needs_roles(e->spec.kind) && s->status == NULL)
            return error_key(err, e->ops->name,
                             "fault '%s' targets '%s', but system '%s' does "
                             "not report its primary: aim it at 'one', "
                             "as nemeses do whose names begin with 'node-'",
                             e->ops->name, e->target, s->name);
        if (e->spec.shards != SHARDS_ALL && s->status == NULL)
            return error_key(err, e->ops->name,
                             "fault '%s' targets '%s', but shards need "
                             "'status: true' in system '%s'",
                             e->ops->name, e->target, s->name);
        if (plan_check_service(e, s, err) < 0 ||
            plan_check_members(p, e, s, err) < 0 ||
            plan_check_swap(p, e, s, err) < 0 ||
            plan_check_knobs(p, e, s, err) < 0 ||
            plan_check_triggers(p, e, s, NULL, err) < 0)
            return -1;
    }
    return 0;
}

int
plan_check_provider(const struct plan *p, const struct provider_ops *provider,
                    struct error *err)
{
    for (size_t i = 0; i < p->entry_count; i++)
        if (fault_check_provider(p->entries[i].ops, p->entries[i].params,
                                 provider, err) < 0 ||
            plan_check_clock(&p->entries[i], provider, err) < 0 ||
            plan_check_triggers(p, &p->entries[i], NULL, provider, err) < 0)
            return -1;
    return 0;
}
