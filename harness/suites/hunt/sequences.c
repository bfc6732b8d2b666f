/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Fault sequences: the orders of faults that replication protocols must
 * survive, and that independent draws rarely produce. The table is
 * scenarios/derived/sequences.yaml.
 */
#include "config.h"

#include <math.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "harness/suites/hunt/swarm-internal.h"
#include "nemesis/fault/target.h"

#define SEQUENCE_STEPS_MAX 4
#define SEQUENCE_LAST_SHARE 0.6

/* Returns the sequence that ran least often, counting those in 'used'. */
static const struct fault_sequence *
sequence_next(const struct swarm *s, const struct draft *draft,
              const struct counts *used, bool last, struct rng *rng)
{
    const struct fault_sequence *best = NULL;
    double best_cost = INFINITY;

    FOR_EACH (sequence, s->tables.sequences) {
        CLEANUP_FREE char *feature = xasprintf("sequence %s", sequence->name);
        double uses = (double)counts_get(used, sequence->name) + rng_unit(rng);
        double cost =
            (swarm_trials(s, feature) + uses) / swarm_damping(s, feature);

        if (cost < best_cost && sequence->last == last &&
            sequence->min_nodes <= draft_node_count(draft)) {
            best = sequence;
            best_cost = cost;
        }
    }
    return best;
}

/* Most sequences leave a bare quorum of three nodes. On more nodes, their first
 * turn would be wasted. */
bool
sequences_want_usual_size(const struct swarm *s)
{
    FOR_EACH (sequence, s->tables.sequences) {
        CLEANUP_FREE char *feature = xasprintf("sequence %s", sequence->name);

        if (MAX(sequence->min_nodes, 3) <=
                (int64_t)s->subject->target.node_count &&
            swarm_trials(s, feature) < 1)
            return true;
    }
    return false;
}

/* Draws one of the step's kinds that this hunt may use; NULL if none. A class
 * stands for its kinds. */
static const char *
sequence_draw_kind(const struct swarm *s, const json_t *step, struct rng *rng)
{
    const char *chosen = NULL;
    unsigned count = 0;
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(step, "kinds"), i, item) {
        const char *name = json_string_value(item);

        if (kinds_get(&s->kinds, name) != NULL) {
            if (rng_below(rng, ++count) == 0)
                chosen = name;
            continue;
        }
        FOR_EACH (kind, s->kinds.enabled)
            if (string_is(kinds_get(&s->kinds, kind)->class, name) &&
                rng_below(rng, ++count) == 0)
                chosen = kind;
    }
    return chosen;
}

/* Labels are local to one use of a sequence, which starts at 'at_ms'. */
static void
sequence_rename(json_t *object, const char *key, int64_t at_ms)
{
    if (json_get_string(object, key) != NULL)
        json_object_set_new(object, key,
                            json_sprintf("%s-%lld", json_get_text(object, key),
                                         (long long)at_ms));
}

/* Returns the schedule's keys for a step; its 'until' goes to *ret_until. */
static json_t *
sequence_fill_step(const struct swarm *s, const json_t *step, int64_t at_ms,
                   json_t **ret_until, struct rng *rng)
{
    json_t *keys = template_fill(&s->kinds, step, rng),
           *on = json_object_get(keys, "on");
    const char *target = json_get_string(keys, "target");
    struct error ignored = {0};
    struct target_spec spec;

    sequence_rename(keys, "label", at_ms);
    sequence_rename(on, "fault", at_ms);
    sequence_rename(json_object_get(keys, "until"), "fault", at_ms);
    *ret_until = json_incref(json_object_get(keys, "until"));
    if (on == NULL)
        json_object_set_new(keys, "at", sketch_duration(at_ms));
    else if (json_object_get(keys, "then") != NULL)
        json_object_set_new(
            keys, "on", json_pack("[O, O]", on, json_object_get(keys, "then")));
    if (target != NULL && !strings_have(&s->kinds.targets, target) &&
        target_parse(target, 0, &spec, &ignored) == 0 &&
        !target_needs_event(spec.kind))
        json_object_set_new(keys, "target", json_string("one"));
    json_object_del(keys, "kinds");
    json_object_del(keys, "min_nodes");
    json_object_del(keys, "then");
    json_object_del(keys, "until");
    return keys;
}

bool
sequence_add(const struct swarm *s, struct draft *draft, const json_t *steps,
             int64_t at_ms, struct rng *rng)
{
    json_t *faults = draft_faults(draft);
    json_auto_t *ends = json_array(); /* of the entries that were added */
    size_t first = json_array_size(faults), i;
    json_t *step, *until;

    json_array_foreach (steps, i, step) {
        const char *kind = sequence_draw_kind(s, step, rng);

        if (kind == NULL ||
            json_get_int(step, "min_nodes") > draft_node_count(draft))
            continue;
        if (swarm_add_fault(s, draft, kind,
                            sequence_fill_step(s, step, at_ms, &until, rng),
                            rng))
            json_array_append(ends, until == NULL ? json_null() : until);
        json_decref(until);
    }
    /* An 'until' may name a later step. */
    json_array_foreach (ends, i, until) {
        json_t *entry = json_array_get(faults, first + i);
        struct error ignored = {0};

        if (!json_is_null(until) &&
            json_object_set(entry, "until", until) == 0 &&
            kinds_check(&s->kinds, draft->scenario, &ignored) < 0)
            json_object_del(entry, "until");
    }
    return json_array_size(ends) > 0;
}

/* Adds the sequence whose turn it is, and returns its length. */
static int64_t
sequence_add_next(const struct swarm *s, struct draft *draft,
                  struct counts *used, bool last, int64_t at_ms,
                  struct rng *rng)
{
    const struct fault_sequence *next =
        sequence_next(s, draft, used, last, rng);
    int64_t ms = 0;

    if (next == NULL)
        return 0;
    /* One that is impossible here has had its turn, too. */
    counts_add(used, next->name, 1);
    draft_add_feature(draft, "sequence", next->name);
    for (int64_t i = 0; i < MAX(next->tries, 1); i++)
        if (sequence_add(s, draft, next->steps, at_ms + ms, rng))
            ms += template_time_ms(&s->kinds, rng, next->length, next->length) +
                  next->restarts *
                      calibration_node_restart_ns(&s->calibration) / NS_PER_MS;
    return ms;
}

int64_t
sequences_add(const struct swarm *s, struct draft *draft, int64_t active_ms,
              bool composed, struct rng *rng)
{
    json_t *faults = draft_faults(draft);
    size_t count = s->tables.sequences.count;
    int64_t at_ms = template_time_ms(&s->kinds, rng, 0.5, 1.5);
    CLEANUP(counts_release) struct counts used = {0};

    while (count-- > 0 && at_ms < active_ms &&
           json_array_size(faults) + 2 * SEQUENCE_STEPS_MAX <= SWARM_DRAWN_MAX)
        at_ms += composed
                     ? moves_add(s, draft, at_ms, rng)
                     : sequence_add_next(s, draft, &used, false, at_ms, rng);
    if (rng_chance(rng, SEQUENCE_LAST_SHARE))
        at_ms += sequence_add_next(s, draft, &used, true, at_ms, rng);
    return at_ms;
}
