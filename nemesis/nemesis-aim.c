/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The nodes that a fault gets when it is due, and the budgets.
 *
 * Failure modes: a fault that cannot have its targets now gets the reason.
 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "nemesis/fault/scope.h"
#include "nemesis/nemesis-internal.h"
#include "nemesis/plan/budget.h"

/* ---- durability ---- */

void
nemesis_aim_broken(struct nemesis *n, const struct nemesis_active *a)
{
    if (!a->entry->ops->breaks_durability)
        return;
    n->suspect |= a->fault.targets;
    n->healed &= ~a->fault.targets;
}

/* What is committed now must be there again before they count as whole. */
void
nemesis_aim_mended(struct nemesis *n, const struct nemesis_active *a)
{
    unsigned count = n->options.plan->node_count;
    struct target_view view;

    if (!a->entry->ops->breaks_durability)
        return;
    pthread_mutex_unlock(&n->state);
    target_look(&n->world, &view);
    pthread_mutex_lock(&n->state);
    for (unsigned i = 0; i < count; i++) {
        if (!node_set_has(a->fault.targets, i))
            continue;
        n->floor[i] = 0;
        for (unsigned k = 0; k < count; k++)
            if (node_set_has(view.shards[i], k) && view.commit[k] > n->floor[i])
                n->floor[i] = view.commit[k];
    }
    n->healed |= a->fault.targets;
}

/* Suspects that show all that was committed when they were healed. */
static void
aim_trust(struct nemesis *n, const struct target_view *view)
{
    for (unsigned i = 0; i < n->options.plan->node_count; i++) {
        node_set node = UINT32_C(1) << i;
        bool serves = ((view->backups | view->primaries) & node) != 0;

        if (!(n->suspect & n->healed & node) || !serves || n->floor[i] == 0 ||
            view->commit[i] < n->floor[i])
            continue;
        n->suspect &= ~node;
        n->healed &= ~node;
        log_debug("nemesis", "n%u has caught up to %" PRIu64, i + 1,
                  n->floor[i]);
    }
}

/* ---- targets ---- */

/* What the active faults leave to a new one. */
struct aim_room {
    node_set busy;    /* no target of this fault */
    node_set healing; /* the same, but only until a heal is proven */
    node_set down;    /* count as down */
    struct nemesis *nemesis;
    const struct fault_ops *ops;
    const struct target_view *view;
};

/* Whether the system has roles, or has reported shards. */
static bool
aim_has_parts(const struct aim_room *room)
{
    return room->nemesis->world.system->parts != NULL || room->view->named != 0;
}

static unsigned
aim_left(unsigned max, node_set used)
{
    return node_set_count(used) < max ? max - node_set_count(used) : 0;
}

/* Why these targets cannot be had; NULL: they can.  What is down or broken
 * already does not count twice. */
static const char *
aim_over_budget(const struct aim_room *room, node_set targets)
{
    struct nemesis *n = room->nemesis;
    const struct fault_ops *ops = room->ops;
    const struct plan *plan = n->options.plan;

    if (ops->takes_nodes_down &&
        node_set_count(targets | room->down) > plan->nodes_down_max)
        return "the budget of nodes down is used up";
    if (ops->breaks_durability &&
        node_set_count(targets & ~n->suspect) >
            aim_left(plan->durability_max, n->suspect))
        return "the budget of nodes whose durable state is broken, and not "
               "proven whole again, is used up";
    if (!aim_has_parts(room))
        return NULL;
    if ((ops->takes_nodes_down &&
         !budget_allows(plan, BUDGET_NODES_DOWN, room->view->shards, room->down,
                        targets, n->why)) ||
        (ops->breaks_durability &&
         !budget_allows(plan, BUDGET_DURABILITY, room->view->shards, n->suspect,
                        targets & ~n->suspect, n->why)))
        return n->why;
    return NULL;
}

static bool
aim_fits(const void *room, node_set targets)
{
    return aim_over_budget(room, targets) == NULL;
}

/* What keeps the targets from the fault. */
static const char *
aim_not_found(struct nemesis *n, const struct fault_ops *ops,
              const struct target_spec *spec, const struct target_view *view)
{
    node_set scope = target_scope(spec, n->options.plan->node_count);
    enum target_kind kind = spec->kind;

    for (unsigned i = 0; spec->shards == SHARDS_NAMED && i < NODE_COUNT_MAX;
         i++)
        if (strcmp(view->shard_names[i], spec->shard) != 0)
            scope &= ~((node_set)1 << i);
    if (scope == 0)
        return "no node reports that shard";
    if (kind == TARGET_EVENT && (spec->nodes & ~scope) != 0)
        return "it cannot hit the node of its event";
    if (n->options.world->system->status == NULL && target_needs_roles(kind))
        return "this system does not report its primary: aim at "
               "'one', or at nodes by name";
    if (kind == TARGET_PRIMARY && (view->primaries & scope) == 0)
        return "no node says that it is primary";
    if (kind >= TARGET_OTHERS && (scope & ~view->event) == 0)
        return "its event was on all nodes that it can hit";
    if (kind == TARGET_OTHER_PRIMARY &&
        (view->primaries & scope & ~view->event) == 0)
        return "no other node is primary";
    if (kind == TARGET_FORMER_PRIMARY && (view->former_primary & scope) == 0)
        return "the primary has not changed yet";
    if (kind == TARGET_LAST_RETURNED && view->last_returned == 0)
        return "no node has returned from an outage yet";
    for (unsigned i = 0; i < n->active_count; i++) {
        const struct plan_entry *e = n->active[i]->entry;

        if (plan_may_share(n->options.plan, e->ops, ops))
            continue;
        snprintf(n->why, sizeof(n->why),
                 "the nodes it needs are under fault %" PRIu64
                 " (%s), or do not answer",
                 e->id, e->ops->name);
        return n->why;
    }
    return "the nodes it needs do not answer";
}

/*
 * Nodes take turns at being the "one": of so many faults as there are nodes,
 * numbered in a row, each node has one.  It follows from the fault's number
 * alone, so that a plan with fewer faults strikes the same nodes.
 */
static node_set
aim_turn(const struct nemesis *n, uint64_t id, node_set nodes)
{
    unsigned node_count = node_set_count(nodes);
    uint64_t place = id + node_count - 1; /* ids begin with 1 */
    struct rng rng = rng_fork(&n->rng, "turns", place / node_count);
    unsigned turns[NODE_COUNT_MAX] = {0};

    for (unsigned i = 0; i < node_count; i++) {
        unsigned at = (unsigned)rng_below(&rng, i + 1);

        turns[i] = turns[at];
        turns[at] = i;
    }
    return UINT32_C(1) << node_set_at(nodes, turns[place % node_count]);
}

/* Leaves out the nodes on which the fault's service does not run.  False: no
 * node that the target can mean is left. */
static bool
aim_at_service(const struct nemesis *n, const struct plan_entry *e,
               struct target_spec *spec, struct target_view *view,
               struct aim_room *room)
{
    const struct system *s = n->options.world->system;
    node_set all = node_set_all(n->options.plan->node_count), hosts;

    if (s->parts != NULL) {
        spec->scope =
            plan_hosts(e, s) & target_scope(spec, s->layout.node_count);
        return spec->scope != 0;
    }
    if (plan_service(e) == NULL)
        return true;
    hosts = all & system_service_nodes(s, system_select(s, plan_service(e)));
    room->busy |= all & ~hosts;
    view->backups &= hosts;
    if (view->named != 0 || spec->shards != SHARDS_ALL) {
        spec->scope = hosts;
        return hosts != 0;
    }
    if (spec->kind == TARGET_ALL)
        *spec = (struct target_spec){.kind = TARGET_NODES, .nodes = hosts};
    if (spec->kind == TARGET_OTHERS)
        spec->scope = hosts;
    if (spec->kind == TARGET_PRIMARY)
        return view->primary < 0 || (hosts >> view->primary & 1) != 0;
    if (spec->kind == TARGET_MINORITY || spec->kind == TARGET_MAJORITY)
        return target_count_max(spec, node_set_count(all), 0) <=
               node_set_count(hosts);
    return (spec->nodes & ~hosts) == 0;
}

/* Returns the reason if another fault rules this one out on all nodes. */
static const char *
aim_survey(struct nemesis *n, const struct fault_ops *ops,
           struct aim_room *room)
{
    for (unsigned i = 0; i < n->active_count; i++) {
        const struct nemesis_active *a = n->active[i];

        if (a->entry->ops == ops && ops->exclusive) {
            snprintf(n->why, sizeof(n->why),
                     "fault %" PRIu64 ", another %s, is not healed yet",
                     a->entry->id, ops->name);
            return n->why;
        }
        if (!fault_may_overlap(a->entry->ops, ops)) {
            snprintf(n->why, sizeof(n->why),
                     "it cannot overlap fault %" PRIu64
                     " (%s), which is not healed yet",
                     a->entry->id, a->entry->ops->name);
            return n->why;
        }
        if (!plan_may_share(n->options.plan, a->entry->ops, ops))
            *(a->healed ? &room->healing : &room->busy) |= a->fault.targets;
        if (a->entry->ops->takes_nodes_down)
            room->down |= a->fault.targets;
    }
    return NULL;
}

/* The first fault of its kind goes to the groups that get operations. */
static node_set
aim_turn_of(const struct nemesis *n, const struct plan_entry *e, node_set scope)
{
    const struct plan *plan = n->options.plan;
    const struct layout *l = &n->options.world->system->layout;
    node_set turn = aim_turn(n, e->id, scope), serving = 0;

    if (plan->entry_count == 0) /* interactive faults have no plan */
        return turn;
    for (size_t i = 0; i < plan->entry_count; i++)
        if (plan->entries[i].id < e->id && plan->entries[i].ops == e->ops)
            return turn;
    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++)
        if (r->clients)
            serving |= layout_named(l, r->group) & scope;
    return serving == 0 || (turn & serving) != 0 ? turn
                                                 : aim_turn(n, e->id, serving);
}

static bool
aim_resolve(const struct aim_room *room, const struct plan_entry *e,
            struct target_spec spec, node_set exclude, node_set *ret)
{
    const struct nemesis *n = room->nemesis;
    const struct plan *plan = n->options.plan;
    struct rng rng = rng_fork(&n->rng, "target", e->id);
    struct scope_choice c = {
        .view = room->view,
        .node_count = plan->node_count,
        .exclude = exclude,
        .limit = plan->node_count,
        .turn = aim_turn_of(n, e, target_scope(&spec, plan->node_count)),
        .fits = aim_fits,
        .ctx = room,
        .rng = &rng};

    if (e->ops->takes_nodes_down)
        c.limit = aim_left(plan->nodes_down_max, room->down);
    if (e->ops->breaks_durability &&
        aim_left(plan->durability_max, n->suspect) < c.limit)
        c.limit = aim_left(plan->durability_max, n->suspect);
    if (aim_has_parts(room) || spec.shards != SHARDS_ALL)
        return scope_resolve(&spec, &c, ret);
    if (spec.kind == TARGET_ONE && (c.turn & exclude) == 0)
        spec = (struct target_spec){.kind = TARGET_NODES, .nodes = c.turn};
    return target_resolve(&spec, plan->node_count, room->view, exclude, c.limit,
                          &rng, ret);
}

static void
aim_hurry(struct nemesis *n, node_set nodes)
{
    for (unsigned i = 0; i < n->active_count; i++)
        if (n->active[i]->healed && (n->active[i]->fault.targets & nodes))
            n->active[i]->fault.due_ns = 0;
}

const char *
nemesis_aim(struct nemesis *n, const struct nemesis_pending *p, bool hurry,
            node_set *ret, bool *ret_primary)
{
    const struct plan_entry *e = p->entry;
    struct target_spec spec = e->spec;
    struct target_view view;
    struct aim_room room = {.nemesis = n, .ops = e->ops, .view = &view};
    const char *reason = aim_survey(n, e->ops, &room);
    node_set taken, silent;

    if (reason != NULL)
        return reason;
    if (e->ops->control) { /* it passes on the nodes of its event */
        *ret = p->event_nodes != 0 ? p->event_nodes : 1;
        return NULL;
    }
    if (target_needs_event(spec.kind) && p->event_nodes == 0)
        return "its event has no node";
    if (spec.kind == TARGET_EVENT)
        spec.nodes = p->event_nodes & -p->event_nodes;
    view_get(n->world.view, &view);
    view.last_returned = n->returned;
    view.event = p->event_nodes;
    aim_trust(n, &view);
    if (!aim_at_service(n, e, &spec, &view, &room))
        return "its service does not run on the nodes it needs";
    /* In the first start no node responds yet, and none is down. */
    silent = e->ops->takes_nodes_down && n->start_ns != NEMESIS_NOT_OPEN_NS
                 ? view.silent & layout_targets(&n->world.system->layout,
                                                n->options.plan->node_count)
                 : 0;
    room.down |= silent;
    taken = room.busy | room.healing;
    /* Nodes that serve come first; but one that recovers can be hit, too. */
    if ((aim_resolve(&room, e, spec, taken | silent, ret) &&
         (!aim_has_parts(&room) || aim_fits(&room, *ret))) ||
        aim_resolve(&room, e, spec, taken, ret)) {
        *ret_primary = (*ret & view.primaries) != 0;
        return aim_over_budget(&room, *ret);
    }
    if (hurry && aim_resolve(&room, e, spec, room.busy, ret) &&
        aim_fits(&room, *ret))
        aim_hurry(n, *ret);
    return aim_not_found(n, e->ops, &spec, &view);
}
