/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/schema.h"
#include "harness/run/directed/sequences.h"
#include "harness/run/directed/steps.h"
#include "nemesis/fault/target.h"

#define SEQUENCE_START_MS 2000
#define SEQUENCE_ROOM_MS 3600000 /* holds any sequence while it is added */

#define SCHEMA_OF struct fault_sequence
static const struct schema sequence_schema =
    SCHEMA(MEMBER(length), MEMBER(restarts), MEMBER(tries), MEMBER(min_nodes),
           MEMBER(last), MEMBER(steps));
#undef SCHEMA_OF

#define SCHEMA_OF struct fault_sequences
static const struct schema sequences_schema =
    SCHEMA(MEMBER_ROWS(sequence_schema));
#undef SCHEMA_OF

void
sequences_load(struct fault_sequences *all, const struct kinds *k)
{
    schema_load(&sequences_schema, json_object_get(k->table, "sequences"), all);
}

void
sequences_release(struct fault_sequences *all)
{
    schema_release(&sequences_schema, all);
}

/* Draws one of the step's kinds that is enabled; NULL if none. A class
 * stands for its kinds. */
static const char *
sequence_draw_kind(const struct kinds *k, const json_t *step, struct rng *rng)
{
    const char *chosen = NULL;
    unsigned count = 0;
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(step, "kinds"), i, item) {
        const char *name = json_string_value(item);

        if (kinds_get(k, name) != NULL) {
            if (rng_below(rng, ++count) == 0)
                chosen = name;
            continue;
        }
        FOR_EACH (kind, k->enabled)
            if (string_is(kinds_get(k, kind)->class, name) &&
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
sequence_fill_step(const struct kinds *k, const json_t *step, int64_t at_ms,
                   json_t **ret_until, struct rng *rng)
{
    json_t *keys = template_fill(k, step, rng),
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
    if (target != NULL && !strings_have(&k->targets, target) &&
        target_parse(target, 0, &spec, &ignored) == 0 &&
        !target_needs_event(spec.kind))
        json_object_set_new(keys, "target", json_string("one"));
    json_object_del(keys, "kinds");
    json_object_del(keys, "min_nodes");
    json_object_del(keys, "then");
    json_object_del(keys, "until");
    return keys;
}

struct strings
sequence_add(const struct kinds *k, json_t *scenario, const json_t *steps,
             int64_t at_ms, struct rng *rng)
{
    json_t *faults = sketch_faults(scenario);
    json_auto_t *ends = json_array(); /* of the entries that were added */
    size_t first = json_array_size(faults), i;
    struct strings kinds = {0};
    json_t *step, *until;

    json_array_foreach (steps, i, step) {
        const char *kind = sequence_draw_kind(k, step, rng);

        if (kind == NULL ||
            json_get_int(step, "min_nodes") > sketch_node_count(scenario))
            continue;
        if (kinds_add_fault(k, scenario, kind,
                            sequence_fill_step(k, step, at_ms, &until, rng),
                            rng)) {
            json_array_append(ends, until == NULL ? json_null() : until);
            strings_append(&kinds, kind);
        }
        json_decref(until);
    }
    /* An 'until' may name a later step. */
    json_array_foreach (ends, i, until) {
        json_t *entry = json_array_get(faults, first + i);
        struct error ignored = {0};

        if (!json_is_null(until) &&
            json_object_set(entry, "until", until) == 0 &&
            kinds_check(k, scenario, &ignored) < 0)
            json_object_del(entry, "until");
    }
    return kinds;
}

int64_t
sequence_length_ms(const struct fault_sequence *s, const struct kinds *k,
                   struct rng *rng)
{
    return template_time_ms(k, rng, s->length, s->length) +
           s->restarts * calibration_node_restart_ns(k->calibration) /
               NS_PER_MS;
}

/* ---- the trial ---- */

static const char *
sequences_why_not(const struct directed_context *c)
{
    return subject_node_count(c->subject) < 2 ? "it needs at least 2 nodes"
                                              : NULL;
}

static void
sequences_variants(const struct directed_context *c,
                   struct directed_variants *all)
{
    const char *name;
    json_t *unused;

    json_object_foreach (json_object_get(c->kinds->table, "sequences"), name,
                         unused)
        directed_add_variant(c, all,
                             (struct directed_variant){.name = name,
                                                       .class = "combined",
                                                       .extra = true});
}

/* Without one of its steps, a sequence would not test what its name says. */
static bool
sequences_plan(struct directed_plan *p)
{
    const struct kinds *k = p->context->kinds;
    CLEANUP(sequences_release) struct fault_sequences all = {0};
    int64_t at_ms = SEQUENCE_START_MS;
    const struct fault_sequence *s;

    sequences_load(&all, k);
    s = DICT_GET(all, p->variant->name);
    if (s == NULL || s->min_nodes > subject_node_count(k->subject))
        return false;
    sketch_set_window(p->scenario, SEQUENCE_ROOM_MS);
    for (int64_t i = 0; i < MAX(s->tries, 1); i++) {
        CLEANUP(strings_release)
        struct strings kinds =
            sequence_add(k, p->scenario, s->steps, at_ms, p->rng);

        if (kinds.count < json_array_size(s->steps))
            return false;
        strings_add_all(&p->kinds, &kinds);
        at_ms += sequence_length_ms(s, k, p->rng);
    }
    sketch_set_window(p->scenario, at_ms + PLAN_HEAL_RESERVE_NS / NS_PER_MS);
    json_object_set_new(p->scenario, "await_restarts", json_true());
    p->proofs = 1;
    return true;
}

const struct directed_trial directed_sequences = {
    .name = "sequences",
    .description = "known orders of faults that break replication protocols",
    .traits = DIRECTED_MIXED_IN | DIRECTED_ANY_SYSTEM,
    .clients = "sequence_workload",
    .why_not = sequences_why_not,
    .variants = sequences_variants,
    .plan = sequences_plan,
};
