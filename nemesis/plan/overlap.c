/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Whether a fault fits beside the faults that overlap it in time.  Only faults
 * with a fixed start count, and one with "until" counts only at its start: the
 * nemesis checks the rest when they are due.
 */
#include "config.h"

#include "nemesis/plan/schedule.h"

/* Nodes of several faults: the named ones, and how many more are drawn. */
struct tally {
    node_set named;
    unsigned drawn;
};

/* The faults that are active at one moment. */
struct overlap {
    unsigned count;
    struct tally down, broken;
    /* Those that may not share a node with the new fault; those of its kind. */
    struct tally rivals, kin;
    const struct plan_entry *rival;
    const struct plan_entry *obstacle; /* rules the new fault out everywhere */
};

static void
tally_add(struct tally *t, const struct plan *p, const struct plan_entry *e,
          unsigned subset_limit)
{
    if (e->spec.kind == TARGET_NODES)
        t->named |= e->spec.nodes;
    else
        t->drawn += target_count_max(&e->spec, p->node_count, subset_limit);
}

static unsigned
tally_count(const struct tally *t, const struct plan *p)
{
    unsigned count = node_set_count(t->named) + t->drawn;

    return count < plan_target_count(p) ? count : plan_target_count(p);
}

/* Whether 'e' cannot have nodes that are apart from these. */
static bool
tally_excludes(struct tally t, const struct plan *p, const struct plan_entry *e)
{
    node_set named = t.named;

    tally_add(&t, p, e, 1);
    return (e->spec.nodes & named) != 0 ||
           node_set_count(t.named) + t.drawn > plan_target_count(p);
}

static void
overlap_add(struct overlap *o, const struct plan *p, const struct plan_entry *e)
{
    o->count += !e->ops->control;
    if (e->ops->takes_nodes_down)
        tally_add(&o->down, p, e, plan_limit(p, e->ops));
    if (e->ops->breaks_durability)
        tally_add(&o->broken, p, e, plan_limit(p, e->ops));
}

int64_t
plan_end_ns(const struct plan_entry *e)
{
    return e->at_ns + (plan_awaits_end(e) ? NS_PER_MS : e->duration_ns);
}

static struct overlap
overlap_at(const struct plan *p, size_t count, const struct plan_entry *e,
           int64_t at_ns)
{
    struct overlap o = {.count = 0};

    overlap_add(&o, p, e);
    for (size_t i = 0; i < count; i++) {
        const struct plan_entry *x = &p->entries[i];

        if (x->on != NULL || x->at_ns > at_ns || plan_end_ns(x) <= at_ns)
            continue;
        overlap_add(&o, p, x);
        if (!fault_may_overlap(x->ops, e->ops))
            o.obstacle = x;
        if (plan_may_share(p, x->ops, e->ops))
            continue;
        if (x->ops == e->ops && x->ops->exclusive)
            o.kin.drawn = p->node_count;
        else if (x->ops == e->ops)
            tally_add(&o.kin, p, x, 1);
        tally_add(&o.rivals, p, x, 1);
        if (o.rival == NULL && tally_excludes(o.rivals, p, e))
            o.rival = x;
    }
    return o;
}

static int
overlap_check(const struct plan *p, const struct plan_entry *e,
              const struct overlap *o, struct error *err)
{
    if (o->obstacle != NULL)
        return error_set(
            err, ERROR_CONFIG,
            "it cannot overlap the fault '%s', even on other nodes",
            o->obstacle->ops->name);
    if (tally_excludes(o->kin, p, e))
        return error_set(err, ERROR_CONFIG,
                         "it overlaps another fault of its kind on the same "
                         "nodes");
    if (o->count > p->concurrent_max)
        return error_set(err, ERROR_CONFIG,
                         "it overlaps other faults: %u at once, and "
                         "max_concurrent is %u",
                         o->count, p->concurrent_max);
    if (tally_count(&o->down, p) > p->nodes_down_max)
        return error_set(err, ERROR_CONFIG,
                         "it overlaps other faults: %u nodes are down at "
                         "once, the budget is %u",
                         tally_count(&o->down, p), p->nodes_down_max);
    if (tally_count(&o->broken, p) > p->durability_max)
        return error_set(err, ERROR_CONFIG,
                         "it overlaps other faults: the durable state of %u "
                         "nodes is broken at once, the budget is %u",
                         tally_count(&o->broken, p), p->durability_max);
    return 0;
}

int
plan_check_overlap(const struct plan *p, size_t count,
                   const struct plan_entry *e,
                   const struct plan_entry **ret_rival, struct error *err)
{
    const struct plan_entry *rival = NULL;

    /* The overlap grows only where a fault starts. */
    for (size_t i = 0; i <= count; i++) {
        const struct plan_entry *x = i < count ? &p->entries[i] : e;
        struct overlap o;

        if (x != e && (x->on != NULL || x->at_ns <= e->at_ns ||
                       x->at_ns >= plan_end_ns(e)))
            continue;
        o = overlap_at(p, count, e, x->at_ns);
        if (overlap_check(p, e, &o, err) < 0)
            return -1;
        if (o.rival != NULL)
            rival = o.rival;
    }
    *ret_rival = rival;
    return 0;
}
