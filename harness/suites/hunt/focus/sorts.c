/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the setting of a focused trial, and has it planned. */
#include "config.h"

#include "base/json-get.h"
#include "harness/suites/hunt/focus/sorts.h"

/* A hunt comes back to each trial, so one gets a part of its usual time. */
#define FOCUS_SHARERS 2
#define FOCUS_SINGLE_CHANCE 0.4 /* after the opening */

struct draft *
focus_begin(const struct focus_turn *t, struct focus_wish wish)
{
    const struct swarm *s = t->swarm;
    struct pair_value *one = pairs_size(s, 1);
    struct pair_value *family =
        pair_table_find(s->pairs, PAIR_WORKLOAD, wish.family);
    CLEANUP(setting_release) struct setting set = {0};
    CLEANUP_DRAFT struct draft *draft = NULL;
    bool single = wish.single && !t->hunt->focus.needs_peers && one != NULL &&
                  pairs_fit(s, &set, one);

    if (wish.kind != NULL && kinds_get(&s->kinds, wish.kind) == NULL)
        return NULL;
    setting_add(&set,
                single ? one : pairs_size(s, s->subject->target.node_count));
    setting_add(&set, pair_table_find(s->pairs, PAIR_FAULT, wish.kind));
    if (family != NULL && pairs_fit(s, &set, family))
        setting_add(&set, family);
    draft = swarm_draw_setting(s, &set, wish.flags, t->rng);
    if (wish.kind != NULL && !kinds_suit(&s->kinds, draft->scenario,
                                         kinds_get(&s->kinds, wish.kind)))
        return NULL;
    /* No fault of these trials stays on a minority. */
    json_object_del(draft->scenario, "liveness");
    return TAKE(draft);
}

const char *
focus_lasting_family(const struct swarm *s)
{
    FOR_EACH (family, s->families)
        if (json_is_true(
                json_get_path(s->subject->families, family, "lasting")))
            return family;
    return s->families.items[0];
}

static struct draft *
focus_begin_directed(const struct focus_turn *t, const char *family,
                     const char *kind)
{
    unsigned traits = t->sort->trial->traits;
    bool defaults = t->opens || (traits & DIRECTED_OWN_KNOBS) != 0;

    return focus_begin(
        t, (struct focus_wish){
               .single = (traits & DIRECTED_SINGLE) != 0 &&
                         (t->opens || rng_chance(t->rng, FOCUS_SINGLE_CHANCE)),
               .family = family,
               .kind = kind,
               .flags = (defaults ? SWARM_DEFAULTS : SWARM_EPISODES) |
                        ((traits & DIRECTED_SHARED) != 0 ? SWARM_SHARED : 0)});
}

/* The variants take turns. */
struct draft *
focus_draw_directed(struct focus_turn *t)
{
    const struct directed_trial *trial = t->sort->trial;
    const struct strings *families = &t->sort->families;
    struct directed_context c = directed_context_of(
        &t->swarm->kinds,
        t->opens ? families->items[0] : swarm_pick(families, t->rng));
    CLEANUP(directed_variants_release) struct directed_variants all = {0};
    CLEANUP(directed_plan_release)
    struct directed_plan p = {.context = &c, .turn = t->number, .rng = t->rng};
    CLEANUP_DRAFT struct draft *draft = NULL;

    c.sharers = FOCUS_SHARERS;
    c.round_ns = t->round_ns;
    if (directed_offer(trial, &c, &all) != NULL)
        return NULL;
    /* The opening leaves such a trial out, so its first round is its own. */
    t->opens |=
        (trial->traits & DIRECTED_MIXED_IN) != 0 && t->number < all.count;
    p.variant = all.items[t->number % all.count];
    draft = focus_begin_directed(t, c.workload, p.variant->kind);
    if (draft == NULL || !string_is(draft->family, c.workload))
        return NULL;
    p.scenario = draft->scenario;
    directed_adapt_load(trial, &p);
    if (!directed_plan(trial, &p))
        return NULL;
    if (p.elastic)
        draft_set_window(draft, MIN(draft_window_ms(draft), t->left_ms));
    else if (p.cost_ns / NS_PER_MS > t->left_ms)
        return NULL;
    draft_add_kinds(draft, &p.kinds);
    draft->of_walk = p.episodic;
    t->cost_ns = p.cost_ns;
    return TAKE(draft);
}

struct draft *
focus_draw_walk(struct focus_turn *t)
{
    const struct swarm *s = t->swarm;

    for (unsigned i = 0; i < 2 && s->can_walk; i++) {
        CLEANUP_DRAFT struct draft *draft = focus_begin(
            t, (struct focus_wish){.single = i == 0,
                                   .family = focus_lasting_family(s),
                                   .flags = SWARM_DEFAULTS});

        template_vary_workload(&s->kinds, draft_workload(draft),
                               s->tables.walk_workload, 1, t->rng);
        if (hunt_walk_plan_focused(t->hunt, draft, t->left_ms))
            return TAKE(draft);
    }
    return NULL;
}
