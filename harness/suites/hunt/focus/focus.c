/* SPDX-License-Identifier: Apache-2.0 */
/* Which sort of focused trial comes next. */
#include "config.h"

#include <math.h>

#include "base/log.h"
#include "harness/suites/hunt/focus/sorts.h"
#include "harness/suites/hunt/sources/source.h"

#define FOCUS_WALK_WEIGHT 3 /* it has many points to visit */
#define FOCUS_OPTIONAL_WEIGHT 2

/* Returns the key of the trial's count in hunt.json. */
static const char *
focus_key(const struct directed_trial *trial)
{
    if (trial == &directed_knob_change)
        return "knobs that change at a restart";
    return trial == &directed_large_values ? "the largest values" : trial->name;
}

static struct focus_turn
focus_turn_of(struct hunt *h, const struct focus_sort *sort, unsigned number,
              int64_t left_ms)
{
    return (struct focus_turn){.hunt = h,
                               .swarm = &h->swarm,
                               .rng = &h->rng,
                               .sort = sort,
                               .number = number,
                               .left_ms = left_ms};
}

static struct draft *
focus_draw_checked(struct focus_turn *t)
{
    CLEANUP_DRAFT struct draft *draft = t->sort->draw(t);

    if (draft == NULL || json_array_size(draft_faults(draft)) == 0 ||
        draft_window_ms(draft) > t->left_ms ||
        kinds_check(&t->swarm->kinds, draft->scenario, &(struct error){0}) < 0)
        return NULL;
    draft->source = t->sort->name;
    return TAKE(draft);
}

/* ---- the opening ---- */

/* Adds each variant that is not extra. A report names the trial until it has
 * had a verdict. */
static void
focus_add_openers(struct hunt *h, struct focus_sort *sort, unsigned *dealt)
{
    const struct directed_context c =
        directed_context_of(&h->swarm.kinds, sort->families.items[0]);
    CLEANUP(directed_variants_release) struct directed_variants all = {0};
    const struct part *part = &h->state.part;
    int64_t done = counts_get(&h->state.focused, focus_key(sort->trial));

    directed_offer(sort->trial, &c, &all);
    for (unsigned i = 0; i < all.count; i++) {
        struct focus_turn turn = focus_turn_of(h, sort, i, INT64_MAX);
        CLEANUP_DRAFT struct draft *draft = NULL;

        turn.opens = true;
        if (all.items[i]->extra || (draft = focus_draw_checked(&turn)) == NULL)
            continue;
        counts_add(&h->state.focused, focus_key(sort->trial), 0);
        sort->turns++;
        /* Parts divide the opening, and a resumed hunt goes on with it. */
        if ((part->count == 0 ||
             (int)(*dealt)++ % part->count == part->index - 1) &&
            done-- <= 0)
            *LIST_NEW(h->focus.opening) =
                (struct focus_opener){sort, i, turn.cost_ns};
    }
}

/* Removes the cheapest one, and returns its draft if it fits. */
static struct draft *
focus_next_opener(struct hunt *h, int64_t left_ms)
{
    struct focus_opener **all = h->focus.opening.items;
    struct focus_turn turn;
    size_t best = 0;

    for (size_t i = 1; i < h->focus.opening.count; i++)
        if (all[i]->cost_ns < all[best]->cost_ns)
            best = i;
    turn = focus_turn_of(h, all[best]->sort, all[best]->variant, left_ms);
    turn.opens = true;
    free(list_remove(&h->focus.opening.list, best));
    return focus_draw_checked(&turn);
}

/* ---- the sorts ---- */

static struct focus_sort *
focus_add_sort(struct focus *f, const char *name, focus_draw *draw,
               double weight)
{
    struct focus_sort *sort = DICT_PUT(f->sorts, name);

    sort->draw = draw;
    sort->weight = weight;
    return sort;
}

static void
focus_add_sorts(struct hunt *h, void *state)
{
    unsigned dealt = 0;

    if (h->state.options.strategy == HUNT_SWARM)
        return;
    /* Short hunts in a row begin with different checks. */
    h->focus.first_optional = (unsigned)h->catalogue.trials;
    FOR_EACH (trial, directed_table) {
        struct strings families = {0};
        struct focus_sort *sort;

        if ((trial->traits & DIRECTED_MIXED_IN) == 0)
            families =
                directed_workloads(trial, &h->swarm.kinds, &h->swarm.families);
        if (families.count == 0)
            continue;
        sort = focus_add_sort(&h->focus, trial->name, focus_draw_directed,
                              trial->weight);
        sort->trial = trial;
        sort->families = families;
        focus_add_openers(h, sort, &dealt);
    }
    focus_add_sort(&h->focus, "focused-walk", focus_draw_walk,
                   FOCUS_WALK_WEIGHT);
    focus_add_sort(&h->focus, "optional", focus_draw_optional,
                   FOCUS_OPTIONAL_WEIGHT);
}

static void
focus_release(struct hunt *h, void *state)
{
    struct focus *f = &h->focus;

    FOR_EACH (opener, f->opening)
        free(opener);
    list_release(&f->opening.list);
    FOR_EACH (sort, f->sorts)
        strings_release(&sort->families);
    dict_release(&f->sorts.dict);
}

static void
focus_tick(struct hunt *h, void *state)
{
    for (size_t i = 0; i < LANES_MAX; i++) {
        const struct draft *draft = hunt_draft_of(&h->pool.lanes[i]);

        if (draft != NULL && draft->origin == &source_focus)
            DICT_GET(h->focus.sorts, draft->source)->time++;
    }
}

/* Returns the sort that is furthest behind and not among 'tried', or NULL. The
 * parts of a hunt begin with different ones. */
static struct focus_sort *
focus_choose(const struct hunt *h, const struct strings *tried)
{
    size_t first =
        h->state.part.count > 0 ? (size_t)h->state.part.index - 1 : 0;
    struct focus_sort *best = NULL;
    double least = INFINITY;

    for (size_t i = first; i < first + h->focus.sorts.count; i++) {
        struct focus_sort *sort =
            h->focus.sorts.items[i % h->focus.sorts.count];
        double had = sort->weight > 0
                         ? (sort->time + sort->turns) / sort->weight
                         : INFINITY;

        if (had < least && !strings_have(tried, sort->name)) {
            least = had;
            best = sort;
        }
    }
    return best;
}

static struct draft *
focus_next(struct hunt *h, void *state, const struct source_turn *offer)
{
    int64_t left_ms = offer->window_max_ms;
    CLEANUP(strings_release) struct strings tried = {0};
    struct draft *draft = NULL;
    struct focus_sort *sort;

    if (left_ms < HUNT_EPISODE_MIN_MS || hunt_awaits_single_node(h))
        return NULL;
    while (draft == NULL && h->focus.opening.count > 0)
        draft = focus_next_opener(h, left_ms);
    while (draft == NULL && (sort = focus_choose(h, &tried)) != NULL) {
        struct focus_turn turn = focus_turn_of(h, sort, sort->turns++, left_ms);

        strings_append(&tried, sort->name);
        draft = focus_draw_checked(&turn);
    }
    return draft;
}

struct draft *
focus_draw_mixed_in(struct hunt *h, const struct directed_trial *trial,
                    unsigned number, int64_t round_ns)
{
    CLEANUP(strings_release)
    struct strings families =
        directed_workloads(trial, &h->swarm.kinds, &h->swarm.families);
    const struct focus_sort sort = {.trial = trial, .families = families};
    struct focus_turn turn = focus_turn_of(h, &sort, number, INT64_MAX);

    turn.round_ns = round_ns;
    return families.count == 0 ? NULL : focus_draw_directed(&turn);
}

/* Nodes may forbid ptrace, which only an attempt shows. */
static void
focus_count_stalls(struct hunt *h, const struct ledger_trial *t)
{
    static const char name[] = "thread-stall";
    struct strings *kinds = &h->swarm.kinds.enabled;

    for (size_t i = 0; i < t->fault_count; i++)
        if (string_is(t->faults[i].kind, name) && t->faults[i].confirmed > 0)
            return;
    if (t->status >= STATUS_INFRA || ledger_trial_violates(t) ||
        counts_get(&h->state.faults, name) > 0 ||
        kinds_listed(h->swarm.options->nemesis, name))
        return;
    for (size_t i = kinds->count; i-- > 0;) {
        if (!string_is(kinds->items[i], name))
            continue;
        free(list_remove(&kinds->list, i));
        log_warning("hunt", "no thread could be stalled, which needs ptrace; "
                            "continuing without thread-stall");
    }
}

static void
focus_ended(struct hunt *h, void *state, const struct ledger_trial *t,
            const struct draft *draft)
{
    const struct directed_trial *trial = directed_find(t->source);
    bool decided = t->status == STATUS_PASSED || t->status == STATUS_VIOLATION;

    if (t->state != LEDGER_FINISHED)
        return;
    if (t->option != NULL)
        focus_count_optional(h, t, draft);
    if (t->option != NULL || draft == NULL)
        return;
    if (draft->origin == &source_api && draft_node_count(draft) == 1)
        h->focus.needs_peers |= !decided;
    if (draft->origin != &source_focus)
        return;
    if (trial != NULL)
        counts_add(&h->state.focused, focus_key(trial), decided);
    if (trial == &directed_stalled_threads) {
        focus_count_stalls(h, t);
        return;
    }
    h->focus.unfired += t->fault_count == 0;
    if (draft_node_count(draft) == 1)
        h->focus.needs_peers |= !decided;
}

static void
focus_join(struct hunt *all, void *state, const struct source_part *p)
{
    counts_add_all(&all->state.optional, &p->state->optional);
    counts_add_all(&all->state.focused, &p->state->focused);
}

const struct source source_focus = {
    .name = "focus",
    .next = focus_next,
    .ended = focus_ended,
    .join = focus_join,
    .begin = focus_add_sorts,
    .tick = focus_tick,
    .release = focus_release,
};
