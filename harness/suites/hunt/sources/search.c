/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The search: swarms, listed sequences, moves, aimed faults and pairs, in a
 * fixed order. Its swarm and its catalogue learn from the trials of all
 * sources.
 */
#include "config.h"

#include "harness/suites/hunt/sources/source.h"

/* Trials that are drawn blind before the catalogue is used. */
constexpr int64_t SEARCH_BLIND_TRIALS = 2;

enum search_sort : uint8_t {
    SORT_INDEPENDENT = SWARM_INDEPENDENT,
    SORT_LISTED = SWARM_LISTED,
    SORT_COMPOSED = SWARM_COMPOSED,
    SORT_AIMED,
    SORT_PAIR,
};

/* The first are mostly listed sequences, so that each gets an early try. */
static const enum search_sort search_first[] = {
    SORT_LISTED, SORT_LISTED, SORT_LISTED,      SORT_AIMED,
    SORT_LISTED, SORT_LISTED, SORT_INDEPENDENT, SORT_LISTED,
};

/* Then it repeats this cycle. A fixed order gives each sort its share even in a
 * short hunt. */
static const enum search_sort search_cycle[] = {
    SORT_LISTED,   SORT_INDEPENDENT, SORT_LISTED,      SORT_COMPOSED,
    SORT_AIMED,    SORT_LISTED,      SORT_INDEPENDENT, SORT_AIMED,
    SORT_COMPOSED, SORT_LISTED,      SORT_AIMED,       SORT_PAIR,
};

bool
hunt_has_first_searches(const struct hunt *h)
{
    return h->searches < ARRAY_LEN(search_first);
}

static enum search_sort
search_advance(struct hunt *h)
{
    unsigned count = h->searches++;

    if (h->state.options.strategy == HUNT_SWARM)
        return SORT_INDEPENDENT;
    return count < ARRAY_LEN(search_first)
               ? search_first[count]
               : search_cycle[count % ARRAY_LEN(search_cycle)];
}

static struct draft *
search_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    const char *const names[] = {[SORT_INDEPENDENT] = "swarm",
                                 [SORT_LISTED] = directed_sequences.name,
                                 [SORT_COMPOSED] = "composed",
                                 [SORT_AIMED] = "aimed",
                                 [SORT_PAIR] = source_pairs.name};
    enum search_sort sort = search_advance(h);
    struct draft *draft = NULL;

    if (sort == SORT_AIMED && h->catalogue.trials >= SEARCH_BLIND_TRIALS)
        draft = catalogue_aim(&h->catalogue, &h->swarm, &h->rng);
    if (sort == SORT_PAIR)
        draft = hunt_next_pair(h, turn->window_max_ms);
    if (draft == NULL) {
        sort = sort >= SORT_AIMED ? SORT_INDEPENDENT : sort;
        draft = swarm_draw(&h->swarm, (enum swarm_sort)sort, &h->rng,
                           &h->pool.failure);
    }
    if (draft != NULL)
        draft->source = names[sort];
    return draft;
}

static bool
search_learn(struct hunt *h, void *state, const struct hunt_trial *t)
{
    bool failed = t->status == STATUS_VIOLATION;

    if (t->draft == NULL)
        return false;
    h->state.aimed_faults +=
        catalogue_count_hits(&h->catalogue, t->draft, &t->bundle);
    swarm_record_sharing(&h->swarm, t->draft,
                         t->status == STATUS_PASSED || failed);
    if (!hunt_trial_has_tested(t))
        return false;
    swarm_record_knobs(&h->swarm, t->draft, &h->state.knobs);
    swarm_record(&h->swarm, t->draft, failed);
    /* The plan of a new finding would lead aimed trials to it again. That of an
     * upgrade would aim them at the previous release. */
    return !failed && !draft_changes_release(t->draft) &&
           catalogue_learn(&h->catalogue, t->draft, &t->bundle, &h->rng) > 0;
}

static void
search_join(struct hunt *all, void *state, const struct source_part *p)
{
    FOR_EACH (knob, p->state->knobs)
        counts_add_all(&DICT_PUT(all->state.knobs, knob->name)->by_value,
                       &knob->by_value);
    if (p->catalogue != NULL)
        catalogue_join(&all->catalogue, p->catalogue, p->dir);
}

const struct source source_search = {
    .name = "search",
    .next = search_next,
    .learn = search_learn,
    .join = search_join,
};
