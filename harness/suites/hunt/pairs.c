/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the values of a setting. pairs.h has the policy. */
#include "config.h"

#include <math.h>
#include <string.h>

#include "harness/suites/hunt/pairs.h"

/* An untried pair has a need of 1. */
#define PAIRS_NEED_EARLIER 0.2
#define PAIRS_NEED_COVERED 0.02

bool
setting_has(const struct setting *set, const struct pair_value *v)
{
    FOR_EACH (own, *set)
        if (own == v)
            return true;
    return false;
}

void
setting_add(struct setting *set, struct pair_value *v)
{
    if (v != NULL && !setting_has(set, v))
        LIST_ADD(*set, v);
}

struct pair_value *
setting_get(const struct setting *set, enum pair_dimension dimension)
{
    FOR_EACH (v, *set)
        if (v->dimension == dimension)
            return v;
    return NULL;
}

size_t
setting_count(const struct setting *set, enum pair_dimension dimension)
{
    size_t count = 0;

    FOR_EACH (v, *set)
        count += v->dimension == dimension;
    return count;
}

void
setting_release(struct setting *set)
{
    list_release(&set->list);
}

static uint8_t *
pairs_try_counter(const struct swarm *s, const struct pair_value *a,
                  const struct pair_value *b)
{
    return &s->pair_tries[a->index * s->pairs->values.count + b->index];
}

unsigned
pairs_tries(const struct swarm *s, const struct pair_value *a,
            const struct pair_value *b)
{
    return *pairs_try_counter(s, a, b);
}

void
pairs_count_try(const struct swarm *s, const struct setting *set)
{
    FOR_EACH (a, *set)
        FOR_EACH (b, *set)
            if (pairs_tries(s, a, b) < UINT8_MAX)
                ++*pairs_try_counter(s, a, b);
}

double
pairs_need(const struct swarm *s, const struct pair_value *a,
           const struct pair_value *b)
{
    if (!pair_is_possible(a, b))
        return 0;
    if (pair_get(a, b) == PAIR_COVERED)
        return PAIRS_NEED_COVERED;
    return (pair_get(a, b) == PAIR_EARLIER ? PAIRS_NEED_EARLIER : 1) /
           pow(1 + pairs_tries(s, a, b), 2);
}

double
pairs_damping(const struct swarm *s, const struct pair_value *v)
{
    CLEANUP_FREE char *kind = xasprintf("kind %s", v->value);

    return swarm_damping(s, v->dimension == PAIR_FAULT ? kind : v->name);
}

/* The absence of faults has pairs only with workloads, and excludes nothing. */
static bool
pairs_exclude(const struct pair_value *own, const struct pair_value *v)
{
    if (own->dimension == v->dimension && v->dimension != PAIR_KNOB)
        return own == v;
    return !pair_is_possible(own, v) &&
           !(own->dimension == PAIR_FAULT &&
             strcmp(own->value, PAIR_NO_FAULT) == 0);
}

bool
pairs_fit(const struct swarm *s, const struct setting *set,
          const struct pair_value *v)
{
    if (v->weight <= 0 ||
        (v->dimension == PAIR_FAULT &&
         !strings_have(&s->kinds.enabled, v->value)) ||
        (v->dimension == PAIR_NODES && counts_get(s->sizes, v->value) == 0 &&
         v != pairs_size(s, s->subject->target.node_count)))
        return false;
    FOR_EACH (own, *set)
        if (pairs_exclude(own, v))
            return false;
    return true;
}

static double
pairs_score(const struct swarm *s, const struct setting *set,
            const struct pair_value *v, struct rng *rng)
{
    double need = set->count == 0;

    FOR_EACH (own, *set)
        need += pairs_need(s, own, v);
    return need * v->weight / (double)(1 + v->choices) / v->cost *
           pairs_damping(s, v) * (1 + rng_unit(rng));
}

struct pair_value *
pairs_choose(const struct swarm *s, struct setting *set,
             enum pair_dimension dimension, pairs_filter *filter,
             struct rng *rng)
{
    struct pair_value *best = NULL;
    double best_score = -1;

    FOR_EACH (v, s->pairs->values) {
        double score;

        if (v->dimension != dimension || !pairs_fit(s, set, v) ||
            (filter != NULL && !filter(s, set, v)))
            continue;
        score = pairs_score(s, set, v, rng);
        if (score > best_score) {
            best = v;
            best_score = score;
        }
    }
    /* A further workload of a trial has not had its turn. */
    if (best != NULL &&
        (dimension != PAIR_WORKLOAD || setting_get(set, dimension) == NULL))
        best->choices++;
    setting_add(set, best);
    return best;
}
