/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Placing the faults of a schedule, track by track in order of time.
 *
 * Happy path: what has a moment of its own is placed first; then the track
 * that wants to go first draws its next fault (an entry and its duration) and
 * places it at the first moment at or after the wanted one at which overlap
 * and budgets allow it, and steps on by its interval.  Fault i of a track draws
 * from its own fork of the seed, so that a longer window only adds faults at
 * the end.  Faults that wait for an event have no moment; they are numbered
 * with those that begin when their waiting begins.
 *
 * Failure modes: faults with moments of their own that do not go together are
 * ERROR_CONFIG.
 */
#include "config.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/compare.h"
#include "base/params.h"
#include "nemesis/fault/registry.h"
#include "nemesis/plan/budget.h"
#include "nemesis/plan/schedule-internal.h"

static int64_t
round_ms(double ns)
{
    return (int64_t)(ns / (double)NS_PER_MS) * NS_PER_MS;
}

/* ---- what holds of every fault ---- */

unsigned
plan_limit(const struct plan *p, const struct fault_ops *ops)
{
    unsigned limit = p->node_count;

    if (ops->takes_nodes_down && p->nodes_down_max < limit)
        limit = p->nodes_down_max;
    if (ops->breaks_durability && p->durability_max < limit)
        limit = p->durability_max;
    return limit;
}

bool
plan_awaits_end(const struct plan_entry *e)
{
    return e->until != NULL &&
           json_object_get(e->until, TRIGGER_EVIDENCE) == NULL;
}

unsigned
plan_fault_count(const struct plan *p)
{
    unsigned count = 0;

    for (size_t i = 0; i < p->entry_count; i++)
        count += !p->entries[i].ops->control;
    return count;
}

static unsigned
entry_count_max(const struct plan *p, const struct plan_entry *e)
{
    return target_count_max(&e->spec, p->node_count, plan_limit(p, e->ops));
}

int
plan_check_layout(const struct plan *p, struct error *err)
{
    if (p->layout.role_count > 0 && p->layout.node_count != p->node_count)
        return error_set(err, ERROR_CONFIG, "the roles have %u nodes, not %u",
                         p->layout.node_count, p->node_count);
    return plan_target_count(p) > 0
               ? 0
               : error_set(err, ERROR_CONFIG, "every role is a helper");
}

int
plan_check_fit(const struct plan *p, const struct plan_entry *e,
               struct error *err)
{
    unsigned count = entry_count_max(p, e), limit = plan_limit(p, e->ops);

    if (e->ops->control && strcmp(e->target, "one") != 0 &&
        e->spec.kind != TARGET_EVENT)
        return error_key(err, "target",
                         "'%s' acts on the whole run, and takes no target",
                         e->ops->name);
    if (target_needs_event(e->spec.kind) && e->on == NULL)
        return error_key(err, "target",
                         "target '%s' is for faults with 'on' only", e->target);
    if (count == 0)
        return error_key(err, "target", "target '%s' means no node of %u%s",
                         e->target,
                         node_set_count(target_scope(&e->spec, p->node_count)),
                         limit == 0 ? " in this budget" : "");
    if (e->ops->takes_nodes_down && count > p->nodes_down_max)
        return error_key(err, "target",
                         "%s of '%s' takes %u of %u nodes down, the budget "
                         "nodes_down is %u",
                         e->ops->name, e->target, count, p->node_count,
                         p->nodes_down_max);
    if (e->ops->breaks_durability && count > p->durability_max)
        return error_key(err, "target",
                         "%s of '%s' breaks the durable state of %u of %u "
                         "nodes; the budget 'durability' allows %u",
                         e->ops->name, e->target, count, p->node_count,
                         p->durability_max);
    return budget_check_entry(p, e, err);
}

int
plan_check_share(const json_t *share_nodes, struct error *err)
{
    size_t i, j;
    json_t *group, *name;

    if (!json_is_array(share_nodes))
        return error_key(err, "share_nodes",
                         "share_nodes: not a list of lists of faults");
    json_array_foreach ((json_t *)share_nodes, i, group) {
        if (!json_is_array(group) || json_array_size(group) < 2)
            return error_key(err, "share_nodes",
                             "share_nodes[%zu]: not a list of faults", i);
        json_array_foreach (group, j, name) {
            const char *text = json_string_value(name);

            if (text == NULL || fault_find(text) == NULL)
                return error_key(err, "share_nodes",
                                 "share_nodes[%zu]: there is no fault '%.64s'",
                                 i, text == NULL ? "" : text);
        }
    }
    return 0;
}

static unsigned
list_count(const json_t *list, const char *word)
{
    unsigned count = 0;
    size_t i;
    json_t *item;

    json_array_foreach ((json_t *)list, i, item)
        count += strcmp(json_string_value(item), word) == 0;
    return count;
}

/* Two rules of the switch are independent, even if they are of one kind. */
bool
plan_may_share(const struct plan *p, const struct fault_ops *a,
               const struct fault_ops *b)
{
    size_t i;
    json_t *group;

    if (a->control || b->control ||
        ((a->needs | b->needs) & FAULT_NEEDS_DOWNSTREAM) != 0)
        return a != b;
    if ((a == b && !(a->nodes & NODE_SWITCHED)) || (a->takes & b->takes) != 0)
        return false;
    json_array_foreach (p->share_nodes, i, group) {
        if (list_count(group, a->name) > (a == b) &&
            list_count(group, b->name) > 0)
            return true;
    }
    return false;
}

static struct plan_entry *
planner_append(struct planner *p, const struct plan_entry *e)
{
    struct plan *plan = &p->plan;
    struct plan_entry *slot;

    plan->entries =
        xrealloc(plan->entries, (plan->entry_count + 1) * sizeof(*slot));
    slot = &plan->entries[plan->entry_count++];
    *slot = *e;
    slot->params = json_deep_copy(e->params);
    json_incref(slot->on);
    json_incref(slot->until);
    return slot;
}

static int64_t
entry_draw_duration(const struct schedule_entry *e, struct rng *rng)
{
    double range = (double)(e->duration_max_ns - e->duration_min_ns);

    return round_ms((double)e->duration_min_ns + range * rng_unit(rng));
}

/* Sets the times of a fault in a block that ends at 'until_ns'.  Returns false
 * if it does not fit into that block. */
static bool
planner_set_times(const struct plan *plan, struct plan_entry *e, int64_t at_ns,
                  int64_t duration_ns, int64_t until_ns)
{
    e->at_ns = at_ns;
    e->duration_ns = duration_ns;
    if (e->to_end)
        e->duration_ns = round_ms((double)(plan->window_ns - at_ns));
    else if (plan_awaits_end(e) && at_ns + duration_ns > until_ns)
        e->duration_ns = round_ms((double)(until_ns - at_ns));
    return at_ns + NS_PER_MS <= until_ns &&
           (e->to_end || at_ns + e->duration_ns <= until_ns);
}

/* Records that a fault from 'at_ns' on does not fit before 'until_ns'. */
static void
planner_note_unfit(struct plan *plan, const struct plan_entry *e, int64_t at_ns,
                   int64_t duration_ns, int64_t until_ns)
{
    bool in_phase = until_ns < plan->window_ns - PLAN_HEAL_RESERVE_NS;
    int64_t end_ns =
        at_ns + (e->to_end || plan_awaits_end(e) ? NS_PER_MS : duration_ns);

    if (plan->unfit[0] != '\0')
        return;
    snprintf(plan->unfit, sizeof(plan->unfit),
             "the fault '%s %.64s' at %g s is left out: it needs a %s %g s",
             e->ops->name, e->target, (double)at_ns / 1e9,
             in_phase ? "phase that lasts until" : "window of at least",
             (double)(end_ns + (in_phase ? 0 : PLAN_HEAL_RESERVE_NS)) / 1e9);
}

/* Returns true, and records why, if the plan has no place left for 'e'. */
static bool
planner_overflows(struct plan *plan, const struct plan_entry *e)
{
    int64_t end_ns = 0;

    if (plan->entry_count < FAULT_PLAN_MAX)
        return false;
    if (plan->overflow[0] != '\0')
        return true;
    if (e->on != NULL) {
        snprintf(plan->overflow, sizeof(plan->overflow),
                 "a plan has at most %d faults, so '%s %.64s' cannot fire as "
                 "often as its 'limit' allows; lower the limits or shorten the "
                 "window",
                 FAULT_PLAN_MAX, e->ops->name, e->target);
        return true;
    }
    for (size_t i = 0; i < plan->entry_count; i++)
        if (plan->entries[i].at_ns <= e->at_ns &&
            plan->entries[i].at_ns > end_ns)
            end_ns = plan->entries[i].at_ns;
    snprintf(plan->overflow, sizeof(plan->overflow),
             "a plan has at most %d faults, so the schedule ends at %" PRId64
             " s of a window of %" PRId64 " s; use a shorter window with "
             "--trials, or a longer interval",
             FAULT_PLAN_MAX, (int64_t)(end_ns / NS_PER_S),
             (int64_t)(plan->window_ns / NS_PER_S));
    return true;
}

/* ---- faults with moments of their own ---- */

static int
planner_place_at(struct planner *p, const struct schedule_entry *e,
                 struct rng *rng, int64_t until_ns, struct error *err)
{
    struct plan_entry want = e->fault;
    const struct plan_entry *rival;

    if (!planner_set_times(&p->plan, &want, round_ms((double)e->at_ns),
                           entry_draw_duration(e, rng), until_ns)) {
        if (want.required)
            planner_note_unfit(&p->plan, &want, want.at_ns, want.duration_ns,
                               until_ns);
        return 0;
    }
    if (plan_check_overlap(&p->plan, p->plan.entry_count, &want, &rival, err) <
        0)
        return error_wrap(err, "%s at %g s", want.ops->name,
                          (double)e->at_ns / (double)NS_PER_S);
    planner_append(p, &want);
    return 0;
}

static int
planner_place_all_at(struct planner *p, struct error *err)
{
    for (size_t i = 0; i < p->track_count; i++) {
        const struct track *t = &p->tracks[i];

        for (size_t k = 0; t->kind == TRACK_AT && k < t->count; k++) {
            struct rng rng = rng_fork(&p->root, "plan-at", t->first + k);

            if (planner_place_at(p, &p->entries[t->first + k], &rng,
                                 t->until_ns, err) < 0)
                return -1;
        }
    }
    return 0;
}

/* ---- faults that wait for an event ---- */

static void
planner_add_triggers(struct planner *p)
{
    for (size_t i = 0; i < p->track_count; i++) {
        const struct track *t = &p->tracks[i];

        for (size_t k = 0; t->kind == TRACK_ON && k < t->count; k++) {
            const struct schedule_entry *e = &p->entries[t->first + k];
            struct rng rng = rng_fork(&p->root, "plan-on", t->first + k);
            unsigned limit = trigger_of(e->fault.on).limit;

            if (e->at_ns >= t->until_ns) {
                if (e->fault.required)
                    planner_note_unfit(&p->plan, &e->fault, e->at_ns, NS_PER_MS,
                                       t->until_ns);
                continue;
            }
            p->plan.trigger_count++;
            for (uint32_t shot = 0;
                 shot < limit && !planner_overflows(&p->plan, &e->fault);
                 shot++) {
                struct plan_entry *slot = planner_append(p, &e->fault);

                slot->at_ns = e->at_ns;
                slot->until_ns = t->until_ns;
                slot->duration_ns = entry_draw_duration(e, &rng);
                if (slot->to_end)
                    slot->duration_ns = PLAN_HEAL_RESERVE_NS;
                slot->trigger = p->plan.trigger_count;
            }
        }
    }
}

/* ---- tracks ---- */

static double
track_owed(const struct track *t)
{
    double sum = 0;

    for (size_t i = 0; i < t->count; i++)
        sum += t->owed[i] > 0 ? t->owed[i] : 0;
    return sum;
}

/*
 * Draws as cards are dealt: each entry is owed its weight (the least one's
 * being 1), who is owed more comes with better odds, and when all have had
 * theirs the next round begins.  So a short window meets what a long one
 * meets, where independent draws may leave the heaviest entry out.
 */
static const struct schedule_entry *
track_pick(const struct planner *p, struct track *t, struct rng *rng)
{
    const struct schedule_entry *entries = &p->entries[t->first];
    double least = entries[0].weight, point;
    size_t picked = 0;

    for (size_t i = 1; i < t->count; i++)
        least = entries[i].weight < least ? entries[i].weight : least;
    if (track_owed(t) < 0.5) {
        for (size_t i = 0; i < t->count; i++)
            t->owed[i] += entries[i].weight / least;
    }
    point = rng_unit(rng) * track_owed(t);
    for (size_t i = 0; i < t->count && point >= 0; i++) {
        if (t->owed[i] <= 0)
            continue;
        point -= t->owed[i];
        picked = i;
    }
    t->owed[picked] -= 1;
    return &entries[picked];
}

/* A new round: who comes when (Fisher and Yates). */
static void
track_shuffle(struct track *t, struct rng *rng)
{
    for (size_t i = 0; i < t->count; i++)
        t->order[i] = (unsigned)i;
    for (size_t i = t->count; t->drawn_order && i > 1; i--) {
        size_t j = (size_t)rng_below(rng, i);
        unsigned swap = t->order[i - 1];

        t->order[i - 1] = t->order[j];
        t->order[j] = swap;
    }
}

/* The fault that the track wants to place next. */
static void
track_draw(struct planner *p, struct track *t)
{
    size_t place = t->taken % t->count;
    char label[32] = "plan";

    if (t != p->tracks)
        snprintf(label, sizeof(label), "plan-track-%zu",
                 (size_t)(t - p->tracks));
    t->rng = rng_fork(&p->root, label, t->taken);
    t->entry = &p->entries[t->first + place];
    if (t->kind == TRACK_MIX)
        t->entry = track_pick(p, t, &t->rng);
    if (t->kind == TRACK_ROUND) {
        if (place == 0)
            track_shuffle(t, &t->rng);
        t->entry = &p->entries[t->first + t->order[place]];
    }
    t->duration_ns = entry_draw_duration(t->entry, &t->rng);
}

/* When the next one wants to begin, now that one began at 'at'. */
static void
track_step(struct track *t, int64_t at_ns)
{
    int64_t interval = round_ms((double)t->interval_ns *
                                (1 + t->jitter * (2 * rng_unit(&t->rng) - 1)));

    if (t->kind == TRACK_ROUND && t->taken % t->count == 0)
        t->round_ns = at_ns;
    t->taken++;
    t->entry = NULL;
    t->next_ns = at_ns + interval;
    if (t->kind == TRACK_ROUND && t->taken % t->count != 0)
        t->next_ns = at_ns + t->step_ns;
    else if (t->kind == TRACK_ROUND && t->round_ns + interval > at_ns)
        t->next_ns = t->round_ns + interval;
}

/* Returns the first moment at which a fault that overlaps 'e' ends. */
static int64_t
planner_next_end_ns(const struct plan *plan, const struct plan_entry *e)
{
    int64_t next_ns = INT64_MAX;

    for (size_t i = 0; i < plan->entry_count; i++) {
        int64_t end_ns = plan_end_ns(&plan->entries[i]);

        if (end_ns > e->at_ns && plan->entries[i].at_ns < plan_end_ns(e) &&
            end_ns < next_ns)
            next_ns = end_ns;
    }
    return next_ns;
}

/* Places the track's next fault, or learns when to try again. */
static void
track_place(struct planner *p, struct track *t)
{
    const struct plan_entry *rival = NULL;
    struct plan_entry want;
    struct error ignored;

    if (t->entry == NULL)
        track_draw(p, t);
    want = t->entry->fault;
    if (!planner_set_times(&p->plan, &want, t->next_ns, t->duration_ns,
                           t->until_ns)) {
        /* Each track ends like this. It is early if the track has no fault, or
         * if this one would not even fit at the track's start. */
        if (t->taken == 0)
            planner_note_unfit(&p->plan, &want, t->next_ns, t->duration_ns,
                               t->until_ns);
        else if (!planner_set_times(&p->plan, &want, t->from_ns,
                                    t->entry->duration_min_ns, t->until_ns))
            planner_note_unfit(&p->plan, &want, t->from_ns,
                               t->entry->duration_min_ns, t->until_ns);
        t->next_ns = INT64_MAX;
    } else if (plan_check_overlap(&p->plan, p->plan.entry_count, &want, &rival,
                                  &ignored) < 0 ||
               rival != NULL) {
        t->next_ns = planner_next_end_ns(&p->plan, &want);
    } else if (!planner_overflows(&p->plan, &want)) {
        planner_append(p, &want);
        track_step(t, want.at_ns);
    }
}

/* The track that wants to go first; NULL: all are through. */
static struct track *
planner_first(struct planner *p)
{
    struct track *first = NULL;

    for (size_t i = 0; i < p->track_count; i++) {
        struct track *t = &p->tracks[i];

        if (t->kind != TRACK_AT && t->kind != TRACK_ON && t->count > 0 &&
            t->next_ns < INT64_MAX &&
            (first == NULL || t->next_ns < first->next_ns))
            first = t;
    }
    return first;
}

COMPARATOR(plan_entry_compare, struct plan_entry, ASC(at_ns) || ASC(id));

static void
planner_number(struct plan *plan)
{
    for (size_t i = 0; i < plan->entry_count; i++)
        plan->entries[i].id = i + 1;
    if (plan->entry_count > 0)
        qsort(plan->entries, plan->entry_count, sizeof(*plan->entries),
              plan_entry_compare);
    for (size_t i = 0; i < plan->entry_count; i++)
        plan->entries[i].id = i + 1;
}

static void
planner_release(struct planner *p)
{
    for (size_t i = 0; i < p->entry_count; i++)
        plan_entry_release(&p->entries[i].fault);
    free(p->entries);
    free(p->tracks);
    plan_release(&p->plan);
}

int
plan_build_for(const struct system *s, const json_t *schedule, uint64_t seed,
               int64_t window_ns, unsigned node_count, struct plan *ret,
               struct error *err)
{
    CLEANUP(planner_release) struct planner p = {0};
    struct track *t;

    assert(node_count >= 1 && node_count <= NODE_COUNT_MAX);
    p.plan.seed = seed;
    p.plan.window_ns = window_ns;
    p.plan.node_count = node_count;
    p.plan.concurrent_max = 1;
    if (s != NULL)
        p.plan.layout = s->layout;
    if (plan_check_layout(&p.plan, err) < 0)
        return -1;
    if (schedule != NULL && schedule_read(&p, schedule, err) < 0)
        return error_wrap(err, "schedule");
    rng_init(&p.root, seed);
    if (planner_place_all_at(&p, err) < 0)
        return error_wrap(err, "schedule");
    while (p.plan.overflow[0] == '\0' && (t = planner_first(&p)) != NULL)
        track_place(&p, t);
    planner_add_triggers(&p);
    planner_number(&p.plan);
    *ret = p.plan;
    p.plan = (struct plan){0};
    return 0;
}

void
plan_release(struct plan *p)
{
    for (size_t i = 0; i < p->entry_count; i++)
        plan_entry_release(&p->entries[i]);
    free(p->entries);
    json_decref(p->share_nodes);
    json_decref(p->part_budgets);
    *p = (struct plan){0};
}
