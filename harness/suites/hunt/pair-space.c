/* SPDX-License-Identifier: Apache-2.0 */
/* The values and possible pairs of a hunt, and those that a trial had. */
#include "config.h"

#include <inttypes.h>
#include <limits.h>
#include <math.h>
#include <string.h>

#include "base/json-get.h"
#include "harness/scenario/more-workloads.h"
#include "harness/suites/hunt/swarm-internal.h"

/* An episode of so many operations costs one more short trial. */
#define SPACE_OPERATIONS_PER_COST 1000.0
/* An episode with a follow-up runs once for each kind of crash. */
#define SPACE_FOLLOW_UP_COST 5

/* ---- from the entries of a scenario to values ---- */

/* Counts the template's parameters that the fault has, less those that it
 * lacks. Words must also be equal. */
static int
space_count_matches(const json_t *template, const json_t *params)
{
    const char *key;
    json_t *values;
    int count = 0;

    json_object_foreach ((json_t *)template, key, values) {
        const char *own = json_get_text(params, key);
        bool matches =
            json_is_string(json_array_get(values, 0) ?: values)
                ? json_string_is(values, own) || json_array_has(values, own)
                : json_object_get(params, key) != NULL;

        if (!kinds_listed("fault,target,duration", key))
            count += matches ? 1 : -1;
    }
    return count;
}

/* Returns the hunt's kind that describes the fault best, or NULL. */
static const struct kind *
space_kind_of(const struct swarm *s, const char *fault, const json_t *params)
{
    const struct kind *best = NULL;
    int most = INT_MIN;

    FOR_EACH (kind, s->kinds.all) {
        for (size_t i = 0; i == 0 || i < json_array_size(kind->entry); i++) {
            const json_t *one = json_array_get(kind->entry, i) ?: kind->entry;

            if (string_is(json_get_string(one, "fault"), fault) &&
                space_count_matches(one, params) > most) {
                most = space_count_matches(one, params);
                best = kind;
            }
        }
    }
    return best;
}

static void
space_add_fault(const struct swarm *s, struct setting *set, const char *fault,
                const json_t *params)
{
    const struct kind *kind = space_kind_of(s, fault, params);

    if (kind != NULL)
        setting_add(set, pair_table_find(s->pairs, PAIR_FAULT, kind->name));
}

/* Each parameter must lie within the habit's values. A share must also amount
 * to a client. */
static bool
space_has_habit(const json_t *workload, const json_t *habit)
{
    int64_t clients =
        json_get_int(workload, "clients") ?: SCENARIO_CLIENTS_DEFAULT;
    const char *key;
    json_t *values;

    json_object_foreach ((json_t *)habit, key, values) {
        const json_t *low = json_array_get(values, 0);
        const json_t *high =
            json_array_get(values, json_array_size(values) - 1);
        int64_t own = json_get_int(workload, key);

        if (json_object_get(workload, key) == NULL ||
            own < json_integer_value(low) || own > json_integer_value(high) ||
            (strstr(key, "_percent") != NULL && own > 0 && own * clients < 100))
            return false;
    }
    return true;
}

static void
space_add_workload(const struct swarm *s, struct setting *set,
                   const json_t *workload)
{
    const char *name;
    json_t *habit;

    setting_add(set, pair_table_find(s->pairs, PAIR_WORKLOAD,
                                     json_get_string(workload, "name")));
    json_object_foreach (s->tables.habits, name, habit)
        if (space_has_habit(workload, habit))
            setting_add(set, pair_table_find(s->pairs, PAIR_CLIENTS, name));
}

struct pair_value *
pairs_size(const struct swarm *s, uint64_t node_count)
{
    CLEANUP_FREE char *text = xasprintf("%" PRIu64, node_count);

    return pair_table_find(s->pairs, PAIR_NODES, text);
}

static struct setting
space_size_and_knobs(const struct swarm *s, const struct draft *draft)
{
    json_auto_t *knobs = subject_varied_knobs(s->subject);
    struct setting set = {0};
    const char *name;
    json_t *values;

    setting_add(&set, pairs_size(s, draft_node_count(draft)));
    json_object_foreach (knobs, name, values) {
        CLEANUP_FREE char *text =
            swarm_knob_text(name, json_object_get(draft_knobs(draft), name)
                                      ?: json_array_get(values, 0));

        setting_add(&set, pair_table_find(s->pairs, PAIR_KNOB, text));
    }
    return set;
}

struct setting
pairs_planned(const struct swarm *s, const struct draft *draft)
{
    json_auto_t *workloads = draft_workloads(draft);
    struct setting set = space_size_and_knobs(s, draft);
    json_t *item;
    size_t i;

    json_array_foreach (workloads, i, item)
        space_add_workload(s, &set, item);
    json_array_foreach (draft_faults(draft), i, item) {
        const char *episode =
            json_string_value(json_get_path(item, "on", "episode"));

        space_add_fault(s, &set, json_get_string(item, "fault"), item);
        setting_add(&set, pair_table_find(s->pairs, PAIR_EPISODE, episode));
    }
    if (json_array_size(draft_faults(draft)) == 0)
        setting_add(&set, pair_table_find(s->pairs, PAIR_FAULT, PAIR_NO_FAULT));
    return set;
}

/* Adds the episodes that have finished, and the faults that took effect after
 * the clients had started. */
static void
space_add_events(const struct swarm *s, struct setting *set,
                 const struct trial_bundle *b)
{
    FOR_EACH (episode, b->episodes)
        if (string_is(episode->text, "finished"))
            setting_add(set,
                        pair_table_find(s->pairs, PAIR_EPISODE, episode->name));
    FOR_EACH (f, b->manifest.faults)
        if (f->effect == FAULT_RESULT_CONFIRMED &&
            f->injected_ns.value >= b->window->start_ns)
            space_add_fault(s, set, f->fault, f->params);
    if (b->manifest.faults.count == 0)
        setting_add(set, pair_table_find(s->pairs, PAIR_FAULT, PAIR_NO_FAULT));
}

/* In a trial with several episodes, a fault has met only one of them. */
static void
space_cover_setting(const struct setting *set, size_t episode_count)
{
    FOR_EACH (a, *set)
        FOR_EACH (b, *set)
            if (a->dimension <= b->dimension &&
                (episode_count == 1 || a->dimension != PAIR_EPISODE ||
                 b->dimension != PAIR_FAULT))
                pair_cover(a, b);
}

/* A workload that shares a trial may stay idle, or undecided beside the
 * violation of another. */
static bool
space_was_tested(const struct trial_bundle *b, const char *name)
{
    FOR_EACH (w, b->manifest.workloads)
        if (string_is(w->name, name))
            return w->window_operations > 0 &&
                   !string_is(w->verdict, "unknown");
    return b->manifest.workloads.count == 0;
}

void
pairs_cover(const struct swarm *s, const struct draft *draft,
            const struct trial_bundle *b)
{
    json_auto_t *workloads = draft_workloads(draft);
    json_t *workload;
    size_t i;

    json_array_foreach (workloads, i, workload) {
        CLEANUP(setting_release) struct setting set = {0};

        if (b->window == NULL ||
            !space_was_tested(b, json_get_text(workload, "name")))
            continue;
        set = space_size_and_knobs(s, draft);
        space_add_workload(s, &set, workload);
        space_add_events(s, &set, b);
        space_cover_setting(&set, b->episodes.count);
    }
}

/* ---- the possible pairs ---- */

static bool
space_fault_allows(const struct swarm *s, const struct kind *kind,
                   const struct pair_value *v)
{
    if (v->dimension == PAIR_NODES)
        return kind->min_nodes <= strtol(v->value, NULL, 10);
    return v->dimension != PAIR_WORKLOAD ||
           kinds_suit_workload(&s->kinds, v->value, kind);
}

static bool
space_episode_allows(const struct swarm *s, const struct episode *episode,
                     const struct pair_value *v)
{
    bool alone = episode->follow_up; /* no further fault may join it */
    json_t *step;
    size_t i;

    if (v->dimension == PAIR_WORKLOAD && s->families.count > 1 &&
        json_is_false(
            json_get_path(s->subject->families, v->value, "episodes")))
        return false;
    json_array_foreach (episode->steps, i, step) {
        const struct kind *kind =
            space_kind_of(s, json_get_string(step, "fault"), step);

        if (kind != NULL && !space_fault_allows(s, kind, v))
            return false;
        alone |= kind != NULL && kind->alone;
    }
    if (v->dimension == PAIR_NODES) {
        int64_t count = node_set_count(
            layout_targets(&s->subject->system->layout,
                           (unsigned)strtoul(v->value, NULL, 10)));

        return count >= episode->min_nodes &&
               count <= (episode->max_nodes ?: count);
    }
    return v->dimension != PAIR_FAULT ||
           (!alone && !kinds_get(&s->kinds, v->value)->alone);
}

static bool
space_workload_allows(const struct swarm *s, const char *family,
                      const char *habit)
{
    json_auto_t *workload =
        json_deep_copy(json_get_path(s->subject->families, family, "workload"));
    struct rng rng;

    rng_init(&rng, 1);
    return template_change_workload(
        &s->kinds, workload, json_object_get(s->tables.habits, habit), &rng);
}

/* The dimension of 'a' must not come after that of 'b'. */
static bool
space_allows(const struct swarm *s, const struct episodes *episodes,
             const struct pair_value *a, const struct pair_value *b)
{
    if (a->weight <= 0 || b->weight <= 0)
        return false;
    if (a->dimension == b->dimension)
        return a->dimension == PAIR_KNOB &&
               strncmp(a->value, b->value, strcspn(a->value, "=") + 1) != 0;
    if ((a->dimension == PAIR_FAULT && string_is(a->value, PAIR_NO_FAULT)) ||
        (b->dimension == PAIR_FAULT && string_is(b->value, PAIR_NO_FAULT)))
        return b->dimension == PAIR_WORKLOAD;
    if (a->dimension == PAIR_EPISODE)
        return space_episode_allows(s, DICT_GET(*episodes, a->value), b);
    if (a->dimension == PAIR_FAULT)
        return space_fault_allows(s, kinds_get(&s->kinds, a->value), b);
    if (b->dimension == PAIR_FAULT)
        return space_fault_allows(s, kinds_get(&s->kinds, b->value), a);
    return a->dimension != PAIR_WORKLOAD || b->dimension != PAIR_CLIENTS ||
           space_workload_allows(s, a->value, b->value);
}

/* ---- the values ---- */

static struct pair_value *
space_define(struct swarm *s, enum pair_dimension dimension, const char *value,
             double weight)
{
    struct pair_value *v = pair_table_put(s->pairs, dimension, value);

    v->place = 0;
    FOR_EACH (other, s->pairs->values)
        v->place +=
            other != v && other->dimension == dimension && other->weight > 0;
    v->weight = fmax(weight, 1);
    v->cost = 1;
    return v;
}

static bool
space_episode_has_workload(const struct swarm *s, const struct episode *e)
{
    FOR_EACH (family, s->families) {
        const struct pair_value v = {.dimension = PAIR_WORKLOAD,
                                     .value = family};

        if (space_episode_allows(s, e, &v))
            return true;
    }
    return false;
}

static void
space_define_episodes(struct swarm *s, struct episodes *episodes)
{
    const struct walk_spec spec = {
        .system = s->subject->system,
        .node_count = (unsigned)s->subject->target.node_count,
        .workload = "",
        .failover_ns = NS_PER_S,
        .kinds = s->whole_walk ? NULL : &s->kinds.enabled,
        .every_episode = true};

    episodes_load(episodes, &spec);
    FOR_EACH (e, *episodes)
        if (!e->opt_in && space_episode_has_workload(s, e))
            space_define(s, PAIR_EPISODE, e->name, 1)->cost =
                (e->follow_up ? SPACE_FOLLOW_UP_COST : 1) +
                (double)e->length / SPACE_OPERATIONS_PER_COST;
}

static void
space_define_sizes(struct swarm *s)
{
    uint64_t usual = s->subject->target.node_count;
    CLEANUP_FREE char *text = xasprintf("%" PRIu64, usual);

    space_define(s, PAIR_NODES, text, 1);
    FOR_EACH (size, s->tables.sizes)
        if (swarm_allows_size(s, size))
            space_define(s, PAIR_NODES, size, 1)->cost =
                fmax(1, strtod(size, NULL) / (double)usual);
}

static bool
space_fault_has_size(const struct swarm *s, const struct kind *kind)
{
    FOR_EACH (v, s->pairs->values)
        if (v->dimension == PAIR_NODES && v->weight > 0 &&
            space_fault_allows(s, kind, v))
            return true;
    return false;
}

static void
space_define_values(struct swarm *s)
{
    json_auto_t *knobs = subject_varied_knobs(s->subject);
    json_t *values, *value;
    const char *name;
    size_t i;

    space_define_sizes(s);
    FOR_EACH (kind, s->kinds.enabled)
        if (space_fault_has_size(s, kinds_get(&s->kinds, kind)))
            space_define(s, PAIR_FAULT, kind,
                         kinds_get(&s->kinds, kind)->weight);
    space_define(s, PAIR_FAULT, PAIR_NO_FAULT, 1);
    FOR_EACH (family, s->families)
        space_define(s, PAIR_WORKLOAD, family,
                     DICT_GET(s->tables.families, family)->weight);
    json_object_foreach (s->tables.habits, name, value)
        FOR_EACH (family, s->families)
            if (space_workload_allows(s, family, name))
                space_define(s, PAIR_CLIENTS, name, 1);
    json_object_foreach (knobs, name, values) {
        json_array_foreach (values, i, value) {
            CLEANUP_FREE char *text = swarm_knob_text(name, value);

            if (json_array_size(values) > 1)
                space_define(s, PAIR_KNOB, text, 1);
        }
    }
}

void
pairs_attach(struct swarm *s, struct pair_table *table,
             const struct counts *sizes, bool with_episodes)
{
    CLEANUP(episodes_release) struct episodes episodes = {0};

    s->pairs = table;
    s->sizes = sizes;
    if (with_episodes)
        space_define_episodes(s, &episodes);
    space_define_values(s);
    FOR_EACH (a, table->values)
        FOR_EACH (b, table->values)
            if (a->dimension <= b->dimension)
                pair_set_possible(a, b, space_allows(s, &episodes, a, b));
    s->pair_tries = xcalloc(table->values.count, table->values.count);
}
