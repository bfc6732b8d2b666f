/* SPDX-License-Identifier: Apache-2.0 */
/* Everything of a draft but its faults: size, workloads, clients and knobs. */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "harness/scenario/more-workloads.h"
#include "harness/suites/hunt/swarm-internal.h"
#include "workloads/catalog.h"

/* Users mostly run the usual size. The pairs choose that of other trials. */
#define SWARM_USUAL_SIZE_SHARE 0.7
/* A workload stays out of shared trials once about half of its own failed. */
#define SWARM_SHARED_DAMPING_MIN 0.2
/* The workloads of a trial divide so many clients. Each has a connection, and
 * servers limit those. */
#define SWARM_SHARED_CLIENTS 48
/* With fewer, no client stands by to contend for a lock after a restart. */
#define SWARM_LOCK_CLIENTS_MIN 6

/* ---- workloads ---- */

/* Load can hide a bug, and it costs trials: most rates are low. */
static void
swarm_draw_rate(const struct swarm *s, json_t *workload, bool heavy,
                struct rng *rng)
{
    double share = heavy ? template_between(rng, 0.18, 0.5)
                         : template_between(rng, 0.05, 0.18);

    sketch_set_rate(workload, s->subject, share * s->calibration.throughput);
}

static json_t *
swarm_draw_workload(const struct swarm *s, const char *family,
                    const struct setting *set, unsigned flags, struct rng *rng)
{
    json_t *workload =
        json_deep_copy(json_get_path(s->subject->families, family, "workload"));
    const struct pair_value *habit = setting_get(set, PAIR_CLIENTS);

    swarm_draw_rate(s, workload, (flags & SWARM_HEAVY) != 0, rng);
    if ((flags & SWARM_DEFAULTS) != 0)
        return workload;
    if ((flags & SWARM_EPISODES) != 0) {
        template_vary_workload(&s->kinds, workload, s->tables.walk_workload, 1,
                               rng);
        walk_adapt_workload(workload);
    } else {
        template_vary_workload(&s->kinds, workload, s->tables.workload, 0.5,
                               rng);
    }
    template_vary_workload(
        &s->kinds, workload,
        json_get_path(s->subject->families, family, "varied"), 0.5, rng);
    if (habit != NULL)
        template_change_workload(
            &s->kinds, workload,
            json_object_get(s->tables.habits, habit->value), rng);
    return workload;
}

/* Leaves the workload its share of a trial with 'count' of them. */
static void
swarm_divide_load(const struct swarm *s, json_t *workload, int64_t count)
{
    int64_t clients =
        json_get_int(workload, "clients") ?: SCENARIO_CLIENTS_DEFAULT;
    int64_t rate = json_get_int(workload, "rate");
    int64_t share = SWARM_SHARED_CLIENTS / count;
    struct workload *w = template_new_workload(&s->kinds, workload);

    if (w != NULL && w->holds_locks)
        share = MAX(share, SWARM_LOCK_CLIENTS_MIN);
    if (w != NULL)
        w->ops->free(w);
    json_object_set_new(workload, "clients", json_integer(MIN(clients, share)));
    json_object_set_new(
        workload, "rate",
        json_integer(MAX(rate / count, (int64_t)SKETCH_RATE_MIN)));
}

static void
swarm_draw_workloads(const struct swarm *s, struct draft *draft,
                     const struct setting *set, unsigned flags, struct rng *rng)
{
    size_t count = setting_count(set, PAIR_WORKLOAD);
    json_auto_t *more = json_array();

    FOR_EACH (v, *set) {
        json_t *workload;

        if (v->dimension != PAIR_WORKLOAD)
            continue;
        workload = swarm_draw_workload(s, v->value, set, flags, rng);
        if (count > 1)
            swarm_divide_load(s, workload, (int64_t)count);
        if (string_is(v->value, draft->family)) {
            json_object_set_new(draft->scenario, "workload", workload);
        } else {
            json_array_append_new(more, workload);
            draft_add_feature(draft, "workload", v->value);
        }
    }
    if (count > 1)
        json_object_set(draft->scenario, MORE_WORKLOADS_KEY, more);
}

/* ---- the setting ---- */

/* A workload that keeps failing would hide what the others show. */
static bool
swarm_can_share(const struct swarm *s, const struct setting *set,
                const struct pair_value *v)
{
    return strings_have(&s->sharing, v->value) &&
           strings_have(&s->sharing, setting_get(set, PAIR_WORKLOAD)->value) &&
           setting_count(set, PAIR_WORKLOAD) < s->workload_count_max &&
           pairs_damping(s, v) >= SWARM_SHARED_DAMPING_MIN;
}

static bool
swarm_has_spare_node(const struct swarm *s, const struct setting *set,
                     const struct pair_value *size)
{
    (void)s;
    (void)set;
    return strtol(size->value, NULL, 10) >= 3;
}

void
swarm_choose_size(const struct swarm *s, struct setting *set, unsigned flags,
                  struct rng *rng)
{
    if (setting_get(set, PAIR_NODES) != NULL)
        return;
    if ((flags & SWARM_DEFAULTS) != 0 ||
        rng_chance(rng, SWARM_USUAL_SIZE_SHARE) ||
        pairs_choose(s, set, PAIR_NODES,
                     (flags & SWARM_QUORUM) != 0 ? swarm_has_spare_node : NULL,
                     rng) == NULL)
        setting_add(set, pairs_size(s, s->subject->target.node_count));
}

/* The habit need only fit the first workload. */
static void
swarm_complete_setting(const struct swarm *s, struct setting *set,
                       unsigned flags, struct rng *rng)
{
    struct pair_value *habit = NULL;

    swarm_choose_size(s, set, flags, rng);
    if (setting_get(set, PAIR_WORKLOAD) == NULL &&
        pairs_choose(s, set, PAIR_WORKLOAD, NULL, rng) == NULL)
        swarm_add_first_workload(s, set);
    if ((flags & SWARM_DEFAULTS) == 0 &&
        setting_get(set, PAIR_CLIENTS) == NULL &&
        pairs_choose(s, set, PAIR_CLIENTS, NULL, rng) != NULL)
        habit = list_remove(&set->list, set->count - 1);
    while ((flags & SWARM_SHARED) != 0 &&
           pairs_choose(s, set, PAIR_WORKLOAD, swarm_can_share, rng) != NULL)
        continue;
    setting_add(set, habit);
    while ((flags & SWARM_DEFAULTS) == 0 &&
           pairs_choose(s, set, PAIR_KNOB, NULL, rng) != NULL)
        continue;
}

void
swarm_add_first_workload(const struct swarm *s, struct setting *set)
{
    setting_add(set,
                pair_table_find(s->pairs, PAIR_WORKLOAD, s->families.items[0]));
}

struct draft *
swarm_draw_setting(const struct swarm *s, struct setting *set, unsigned flags,
                   struct rng *rng)
{
    struct draft *draft;

    swarm_complete_setting(s, set, flags, rng);
    draft = swarm_empty_draft(
        s, setting_get(set, PAIR_WORKLOAD)->value,
        (unsigned)strtoul(setting_get(set, PAIR_NODES)->value, NULL, 10));
    swarm_draw_workloads(s, draft, set, flags, rng);
    swarm_set_knobs(s, draft, set);
    if ((flags & (SWARM_DEFAULTS | SWARM_EPISODES)) == 0 &&
        (s->subject->provider->traits & NODE_SWITCHED) != 0 &&
        rng_chance(rng, 0.33))
        json_object_set_new(draft->scenario, "links",
                            template_fill(&s->kinds, s->tables.links, rng));
    sketch_start_schedule(draft->scenario,
                          template_time_ms(&s->kinds, rng, 0.5, 1));
    return draft;
}

void
swarm_record_sharing(struct swarm *s, const struct draft *draft, bool decided)
{
    json_auto_t *workloads = draft_workloads(draft);
    size_t count = json_array_size(workloads);

    if (count < 2)
        return;
    s->shared_failures = decided ? 0 : s->shared_failures + 1;
    if (decided)
        s->workload_count_max =
            MIN(2 * s->workload_count_max, SWARM_WORKLOADS_MAX);
    else if (s->shared_failures > 1)
        s->workload_count_max = MAX(count / 2, 2);
}
