/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A mix is a swarm test: it enables a random part of one or two families, so
 * that rare operations are frequent in some mix. It opens with the operations
 * that create what the others need. Its observers are the reads of its
 * families, and of those objects.
 */
#include "config.h"

#include <sys/param.h>

#include "base/arena.h"
#include "systems/api/draw.h"

constexpr size_t MIX_MUTATIONS_MAX = 24;
constexpr size_t MIX_READS_MAX = 48;
constexpr size_t MIX_NEEDED_READS_MAX = 8;
constexpr size_t MIX_CREATORS_MAX = 6;
constexpr unsigned MIX_NEEDS_DEPTH_MAX = 4;
constexpr double MIX_READ_SHARE = 0.1;
/* An object should live long enough to be changed. */
constexpr unsigned MIX_WEIGHT = 10;
constexpr unsigned MIX_CREATE_WEIGHT = 6;
constexpr unsigned MIX_DELETE_WEIGHT = 2;
/* Until a deleted object is created again, most calls fail. */
constexpr double MIX_RECREATE_SHARE = 0.75;

/* The reads share this many observers, within these limits for each. */
constexpr size_t MIX_OBSERVERS = 48;
constexpr size_t MIX_PER_READ_MIN = 2;
constexpr size_t MIX_PER_READ_MAX = 16;
constexpr unsigned MIX_TRIES_MAX = 200;

/* Each creator opens a mix this often. Its options may be invalid together, so
 * its second call has none. */
constexpr unsigned MIX_OPENING_CALLS = 3;

struct mix_list {
    const struct grammar_operation *at[MIX_READS_MAX];
    size_t count;
};

struct api_mix {
    struct draw_setting setting;
    char *prefix;
    struct mix_list creators, mutations, reads;
};

static bool
mix_has(const struct mix_list *list, const struct grammar_operation *op)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->at[i] == op)
            return true;
    return false;
}

/* Keeps a uniform sample of those that it has seen. */
static void
mix_sample(struct mix_list *list, size_t max, size_t *seen, struct rng *r,
           const struct grammar_operation *op)
{
    size_t at = list->count < max ? list->count++ : rng_below(r, *seen + 1);

    ++*seen;
    if (at < max)
        list->at[at] = op;
}

static bool
mix_covers(const struct api_mix *mix, const struct grammar_operation *op)
{
    bool found = strcmp(op->is.family, API_ANY_FAMILY) == 0;

    for (size_t i = 0; i < mix->setting.family_count; i++)
        found |= strcmp(mix->setting.families[i], op->is.family) == 0;
    return found && op->is.left_out == NULL;
}

/* A family is chosen as often as it has mutations. */
static void
mix_choose_families(struct api_mix *mix, struct rng *r)
{
    struct draw_setting *s = &mix->setting;
    size_t wanted = rng_chance(r, 0.7) ? 1 : DRAW_FAMILIES_MAX;
    size_t seen = 0;
    struct mix_list chosen = {0};

    for (size_t i = 0; i < s->api->count; i++) {
        const struct grammar_operation *op = &s->api->operations[i];

        if (op->is.left_out == NULL && op->is.mutation &&
            strcmp(op->is.family, API_ANY_FAMILY) != 0)
            mix_sample(&chosen, wanted, &seen, r, op);
    }
    for (size_t i = 0; i < chosen.count; i++)
        if (i == 0 || strcmp(chosen.at[i]->is.family, s->families[0]) != 0)
            s->families[s->family_count++] = chosen.at[i]->is.family;
}

static void mix_add_creator(struct api_mix *mix, struct rng *r,
                            const struct grammar_operation *op, unsigned depth);

/* Of a few creators, the one with the shortest name needs the least. */
static const struct grammar_operation *
mix_choose_creator(const struct api *api, struct rng *r, const json_t *indexes)
{
    const struct grammar_operation *best = NULL;

    for (unsigned i = 0; i < 4; i++) {
        const struct grammar_operation *op =
            &api->operations[json_integer_value(json_array_get(
                indexes, rng_below(r, json_array_size(indexes))))];

        best = best == NULL || strlen(op->is.name) < strlen(best->is.name)
                   ? op
                   : best;
    }
    return best;
}

/* Adds a creator for each object that the operation names. */
static void
mix_add_needs(struct api_mix *mix, struct rng *r,
              const struct grammar_operation *op, unsigned depth)
{
    const struct api *api = mix->setting.api;
    json_auto_t *call = draw_call(
        &mix->setting, &(struct draw_order){.op = op, .is_tame = true});
    json_t *link;
    size_t i;

    json_array_foreach (json_object_get(call, "links"), i, link) {
        const char *noun = json_get_text(link, "noun");
        const json_t *all = json_object_get(api->creators, noun);
        bool is_known = all == NULL;

        for (size_t k = 0; k < mix->creators.count; k++)
            is_known |= strcmp(mix->creators.at[k]->noun, noun) == 0;
        if (!is_known)
            mix_add_creator(mix, r, mix_choose_creator(api, r, all), depth + 1);
    }
}

static void
mix_add_creator(struct api_mix *mix, struct rng *r,
                const struct grammar_operation *op, unsigned depth)
{
    if (depth > MIX_NEEDS_DEPTH_MAX ||
        mix->creators.count == MIX_CREATORS_MAX || mix_has(&mix->creators, op))
        return;
    mix_add_needs(mix, r, op, depth);
    if (mix->creators.count < MIX_CREATORS_MAX && !mix_has(&mix->creators, op))
        mix->creators.at[mix->creators.count++] = op;
}

static void
mix_choose_mutations(struct api_mix *mix, struct rng *r)
{
    static const double shares[] = {0.35, 0.5, 0.7, 1};
    const struct api *api = mix->setting.api;
    double share = shares[rng_below(r, ARRAY_LEN(shares))];
    struct mix_list creators = {0}, spare = {0};
    size_t seen = 0, seen_creators = 0, seen_spare = 0;

    for (size_t i = 0; i < api->count; i++) {
        const struct grammar_operation *op = &api->operations[i];
        bool is_guest = strcmp(op->is.family, API_ANY_FAMILY) == 0;

        if (!op->is.mutation || !mix_covers(mix, op))
            continue;
        mix_sample(&spare, 2, &seen_spare, r, op);
        if (op->creates)
            mix_sample(&creators, MIX_CREATORS_MAX, &seen_creators, r, op);
        /* A heavy operation makes the state on which the others act. */
        if (rng_chance(r, is_guest ? share / 3 : share) || op->weight > 2)
            mix_sample(&mix->mutations, MIX_MUTATIONS_MAX, &seen, r, op);
    }
    if (mix->mutations.count < spare.count)
        mix->mutations = spare;
    for (size_t i = 0; i < mix->mutations.count; i++)
        mix_add_needs(mix, r, mix->mutations.at[i], 0);
    for (size_t i = 0; i < creators.count; i++)
        mix_add_creator(mix, r, creators.at[i], 0);
}

/* Of the objects that it only needs, it has a few reads. */
static void
mix_choose_reads(struct api_mix *mix, struct rng *r)
{
    const struct api *api = mix->setting.api;
    size_t seen = 0, seen_needed = 0;
    struct mix_list needed = {0};

    for (size_t i = 0; i < api->count; i++) {
        const struct grammar_operation *op = &api->operations[i];
        bool is_needed = false;

        if (op->is.mutation || op->is.left_out != NULL)
            continue;
        for (size_t k = 0; api->families_are_guessed && k < mix->creators.count;
             k++)
            is_needed |= strcmp(mix->creators.at[k]->noun,
                                op->last_noun ?: op->noun) == 0;
        if (mix_covers(mix, op))
            mix_sample(&mix->reads, MIX_READS_MAX - MIX_NEEDED_READS_MAX, &seen,
                       r, op);
        else if (is_needed)
            mix_sample(&needed, MIX_NEEDED_READS_MAX, &seen_needed, r, op);
    }
    for (size_t i = 0; i < needed.count; i++)
        mix->reads.at[mix->reads.count++] = needed.at[i];
}

struct api_mix *
api_mix_new(const struct api *api, uint64_t seed, const char *prefix)
{
    struct api_mix *mix = xcalloc(1, sizeof(*mix));
    struct rng r;

    mix->prefix = xstrdup(prefix);
    mix->setting =
        (struct draw_setting){.api = api, .seed = seed, .prefix = mix->prefix};
    rng_init(&r, seed);
    r = rng_fork(&r, "mix", 0);
    mix_choose_families(mix, &r);
    mix_choose_mutations(mix, &r);
    mix_choose_reads(mix, &r);
    return mix;
}

void
api_mix_free(struct api_mix *mix)
{
    if (mix != NULL)
        free(mix->prefix);
    free(mix);
}

static unsigned
mix_weight(const struct grammar_operation *op)
{
    return op->weight > 0 ? op->weight * MIX_WEIGHT
           : op->deletes  ? MIX_DELETE_WEIGHT
           : op->creates  ? MIX_CREATE_WEIGHT
                          : MIX_WEIGHT;
}

static const struct grammar_operation *
mix_pick(const struct api_mix *mix, unsigned n, struct rng *r)
{
    const struct grammar_operation *op = NULL;
    const struct mix_list *list;
    uint64_t total = 0;

    rng_init(r, mix->setting.seed);
    *r = rng_fork(r, "call", n);
    list = mix->reads.count > 0 && rng_chance(r, MIX_READ_SHARE)
               ? &mix->reads
               : &mix->mutations;
    for (size_t i = 0; i < list->count; i++)
        if (rng_below(r, total += mix_weight(list->at[i])) <
            mix_weight(list->at[i]))
            op = list->at[i];
    return op;
}

json_t *
api_draw(const struct api_mix *mix, unsigned n)
{
    size_t opening = MIX_OPENING_CALLS * mix->creators.count;
    struct draw_order order = {.n = (int)n};
    struct rng r;

    if (n < opening) {
        order.op = mix->creators.at[n / MIX_OPENING_CALLS];
        order.is_tame = order.is_bare = n % MIX_OPENING_CALLS != 0;
        order.index = n % MIX_OPENING_CALLS == 2; /* the second name */
        return draw_call(&mix->setting, &order);
    }
    order.op = mix_pick(mix, n, &r);
    /* The calls after a delete create its object, and then what needs that. */
    for (unsigned back = 1; back <= mix->creators.count && n >= opening + back;
         back++) {
        const struct grammar_operation *before = mix_pick(mix, n - back, &r);
        size_t at = 0;

        if (!before->deletes || !rng_chance(&r, MIX_RECREATE_SHARE))
            continue;
        while (at < mix->creators.count &&
               strcmp(mix->creators.at[at]->noun, before->noun) != 0 &&
               strcmp(before->is.family, API_ANY_FAMILY) != 0)
            at++;
        if (at + back <= mix->creators.count) {
            order.op = mix->creators.at[at + back - 1];
            order.is_tame = true;
            break;
        }
    }
    return draw_call(&mix->setting, &order);
}

/* ---- observers ---- */

/* Takes the call, and returns whether its request is new. */
static bool
mix_observe(struct api_memory *m, json_t *call, json_t *all)
{
    json_auto_t *bound = api_bind(m, call);

    json_decref(call);
    for (size_t i = 0; i < json_array_size(all); i++)
        if (json_equal(json_object_get(json_array_get(all, i), "request"),
                       json_object_get(bound, "request")))
            return false;
    return json_array_size(all) < API_MIX_READS_MAX &&
           json_array_append(all, bound) == 0;
}

json_t *
api_observers(const struct api_mix *mix, struct api_memory *m)
{
    size_t each = MAX(MIX_PER_READ_MIN,
                      MIN(MIX_PER_READ_MAX,
                          MIX_OBSERVERS / MAX(mix->reads.count, (size_t)1)));
    json_t *all = json_array(), *call;

    /* Each read first names every object, and then tries its options. */
    for (size_t i = 0; i < mix->reads.count; i++) {
        struct draw_order order = {
            .op = mix->reads.at[i], .is_bare = true, .enumerates = true};
        size_t wanted = each * MAX(order.op->weight, 1u), count = 0;

        for (; count < wanted && order.index < MIX_TRIES_MAX; order.index++) {
            order.n = -1 - (int)(2 * MIX_TRIES_MAX * i + order.index);
            if ((call = draw_call(&mix->setting, &order)) == NULL)
                break;
            count += mix_observe(m, call, all);
        }
    }
    for (size_t i = 0; i < mix->reads.count; i++) {
        struct draw_order order = {.op = mix->reads.at[i]};

        for (size_t k = 0; k < (each + 2) / 4; k++) {
            order.n = -1 - (int)(MIX_TRIES_MAX * (2 * i + 1) + k);
            mix_observe(m, draw_call(&mix->setting, &order), all);
        }
    }
    return all;
}
