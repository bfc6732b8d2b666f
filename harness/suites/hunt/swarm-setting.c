/* SPDX-License-Identifier: Apache-2.0 */
/* Everything of a draft but its faults: size, workloads, clients and knobs. */
#include "config.h"

#include <math.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "harness/scenario/more-workloads.h"
#include "harness/suites/hunt/swarm-internal.h"
#include "nemesis/plan/schedule.h"
#include "workloads/catalog.h"

#define SWARM_RATE_MIN 10.0
#define SWARM_RATE_MAX 2000.0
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

/* Returns NULL if it refuses these parameters. */
static struct workload *
swarm_new_workload(const struct swarm *s, const json_t *workload)
{
    json_auto_t *params = json_copy((json_t *)workload);

    json_object_del(params, "name");
    json_object_del(params, "clients");
    json_object_del(params, "rate");
    return workload_new(s->subject->system, json_get_text(workload, "name"),
                        params, 0, SCENARIO_CLIENTS_DEFAULT,
                        &(struct error){0});
}

static bool
swarm_workload_takes(const struct swarm *s, const json_t *workload)
{
    struct workload *w = swarm_new_workload(s, workload);

    if (w != NULL)
        w->ops->free(w);
    return w != NULL;
}

bool
swarm_change_workload(const struct swarm *s, json_t *workload,
                      const json_t *template, struct rng *rng)
{
    json_auto_t *change = swarm_fill(s, template, rng);
    json_auto_t *changed = json_copy(workload);

    return json_object_update(changed, change) == 0 &&
           swarm_workload_takes(s, changed) &&
           json_object_update(workload, change) == 0;
}

void
swarm_vary_workload(const struct swarm *s, json_t *workload,
                    const json_t *changes, double chance, struct rng *rng)
{
    json_t *template;
    size_t i;

    json_array_foreach (changes, i, template)
        if (rng_chance(rng, chance))
            swarm_change_workload(s, workload, template, rng);
}

/* Load can hide a bug, and it costs trials: most rates are low. */
static void
swarm_draw_rate(const struct swarm *s, json_t *workload, bool heavy,
                struct rng *rng)
{
    double share =
        heavy ? swarm_between(rng, 0.18, 0.5) : swarm_between(rng, 0.05, 0.18);
    double own_max = json_number_value(json_get_path(
        s->subject->families, json_get_text(workload, "name"), "rate_max"));
    double rate = fmin(fmax(share * s->calibration.throughput, SWARM_RATE_MIN),
                       own_max > 0 ? own_max : SWARM_RATE_MAX);

    if (json_object_get(workload, "rate") != NULL)
        json_object_set_new(workload, "rate", json_integer((json_int_t)rate));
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
        swarm_vary_workload(s, workload, s->tables.walk_workload, 1, rng);
        walk_adapt_workload(workload);
    } else {
        swarm_vary_workload(s, workload, s->tables.workload, 0.5, rng);
    }
    if (habit != NULL)
        swarm_change_workload(
            s, workload, json_object_get(s->tables.habits, habit->value), rng);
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
    struct workload *w = swarm_new_workload(s, workload);

    if (w != NULL && w->holds_locks)
        share = MAX(share, SWARM_LOCK_CLIENTS_MIN);
    if (w != NULL)
        w->ops->free(w);
    json_object_set_new(workload, "clients", json_integer(MIN(clients, share)));
    json_object_set_new(
        workload, "rate",
        json_integer(MAX(rate / count, (int64_t)SWARM_RATE_MIN)));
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

static void
swarm_start_schedule(const struct swarm *s, struct draft *draft,
                     struct rng *rng)
{
    draft_set_schedule(
        draft,
        json_pack("{s:s, s:i, s:{s:s}, s:b, s:o, s:[]}", "start_after", "0s",
                  "max_concurrent", PLAN_CONCURRENT_MAX, "budget", "nodes_down",
                  "all", "optional", 1, "wait",
                  draft_duration(swarm_time_ms(s, rng, 0.5, 1)), "faults"));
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
                            swarm_fill(s, s->tables.links, rng));
    swarm_start_schedule(s, draft, rng);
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
