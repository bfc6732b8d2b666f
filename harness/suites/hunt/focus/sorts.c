/* SPDX-License-Identifier: Apache-2.0 */
/* The focused trials that test what the system promises. */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "harness/run/aimed.h"
#include "harness/suites/hunt/focus/sorts.h"
#include "systems/knobs.h"
#include "systems/program/padding.h"
#include "workloads/catalog.h"

#define EARLY_ACK_WINDOW_MS 7000 /* for about 25 holds */
/* Both calls are held with the knobs' last values, and with their defaults. */
#define EARLY_ACK_FIXED_TURNS 4
/* The largest value times the operations of a trial. About a twelfth of that is
 * written, which leaves disks, memory and timeouts a wide margin. */
#define LARGE_VOLUME 300000000
/* A machine has little memory and disk space, and may be emulated. */
#define LARGE_MACHINE_DIVISOR 16
#define LARGE_RATE_MIN 4
#define STALLS_MS 8000

/* ---- early acknowledgements ---- */

static void
focus_set_last_knobs(const struct swarm *s, struct draft *draft)
{
    json_auto_t *knobs = subject_varied_knobs(s->subject);
    const char *name;
    json_t *values;

    json_object_foreach (knobs, name, values)
        if (json_array_size(values) > 1)
            draft_set_knob(draft, name,
                           json_array_get(values, json_array_size(values) - 1));
}

/* Kills at held writes and power cuts at held fsyncs take turns. A write is
 * often acknowledged early only beside others, so the load is heavy. */
struct draft *
focus_draw_early_ack(const struct focus_turn *t)
{
    const struct swarm *s = t->swarm;
    bool fixed = t->number < EARLY_ACK_FIXED_TURNS;
    const struct kind *kind =
        t->number % 2 == 0 ? kinds_get(&s->kinds, "kill") : NULL;
    json_auto_t *entries = NULL;
    struct draft *draft;

    kind = kind ?: kinds_strongest_crash(&s->kinds);
    if (kind == NULL || !s->can_walk)
        return NULL;
    draft =
        focus_begin(t, (struct focus_wish){
                           .single = t->number < 2 || rng_chance(t->rng, 0.5),
                           .family = fixed ? focus_lasting_family(s) : NULL,
                           .kind = kind->name,
                           .flags = SWARM_HEAVY |
                                    (fixed ? SWARM_DEFAULTS : SWARM_EPISODES)});
    if (draft == NULL)
        return NULL;
    if (fixed)
        template_vary_workload(&s->kinds, draft_workload(draft),
                               s->tables.walk_workload, 1, t->rng);
    if (t->number == 0 || t->number == EARLY_ACK_FIXED_TURNS - 1)
        focus_set_last_knobs(s, draft);
    draft_set_window(draft, EARLY_ACK_WINDOW_MS);
    entries = aimed_early_acks(s->subject->system, kind->class);
    json_array_extend(draft_faults(draft), entries);
    draft_add_feature(draft, "kind", kind->name);
    return draft;
}

/* ---- the crash walk ---- */

struct draft *
focus_draw_walk(const struct focus_turn *t)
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

/* ---- restarts of an idle system ---- */

/* Each such episode gets one trial, since the walk and the sweeps come to them
 * last. It has peers, which may still be at work when the action returns. */
struct draft *
focus_draw_idle(const struct focus_turn *t)
{
    const struct swarm *s = t->swarm;
    CLEANUP(episodes_release) struct episodes all = {0};
    CLEANUP_DRAFT struct draft *draft = NULL;
    struct walk_spec spec;
    unsigned seen = 0;

    if (!t->hunt->records_disks)
        return NULL;
    draft = swarm_draw_walk(s, false, t->rng);
    spec = hunt_walk_spec(t->hunt, draft);
    spec.no_crashes = true;
    episodes_load(&all, &spec);
    FOR_EACH (e, all) {
        if (!e->idle || seen++ != t->number)
            continue;
        hunt_plan_episode(t->hunt, draft, &spec, e, true, t->left_ms);
        draft->of_walk = true;
        return TAKE(draft);
    }
    return NULL;
}

/* ---- long absences ---- */

static const struct episode *
focus_choose_absence(const struct episodes *all, unsigned turn)
{
    const struct episode *chosen = NULL;
    unsigned count = 0;

    FOR_EACH (e, *all)
        count += e->absence != NULL;
    for (size_t i = 0, seen = 0; i < all->count; i++)
        if (all->items[i]->absence != NULL && seen++ == turn % count)
            chosen = all->items[i];
    return chosen;
}

struct draft *
focus_draw_absence(const struct focus_turn *t)
{
    const struct swarm *s = t->swarm;
    const struct walk_spec spec = {
        .system = s->subject->system,
        .node_count = (unsigned)s->subject->target.node_count,
        .workload = "",
        .failover_ns = calibration_step_ns(&s->calibration),
        .kinds = &s->kinds.enabled,
        .no_crashes = true};
    CLEANUP(episodes_release) struct episodes all = {0};
    json_auto_t *workloads = NULL;
    const struct episode *episode;
    struct draft *draft;

    if (!t->hunt->records_disks || !episodes_load(&all, &spec) ||
        (episode = focus_choose_absence(&all, t->number)) == NULL)
        return NULL;
    draft = focus_begin(
        t, (struct focus_wish){.kind = episode->absence,
                               .flags = SWARM_SHARED | SWARM_DEFAULTS});
    if (draft == NULL)
        return NULL;
    workloads = draft_workloads(draft);
    for (size_t i = 0; i < json_array_size(workloads); i++)
        template_vary_workload(&s->kinds, json_array_get(workloads, i),
                               s->tables.absence_workload, 1, t->rng);
    hunt_plan_episode(t->hunt, draft, &spec, episode, true, t->left_ms);
    draft->of_walk = true;
    return draft;
}

/* ---- stalled threads ---- */

/* A race needs many stalls, and other threads that have work meanwhile. The
 * restart shows what it did to the files. */
struct draft *
focus_draw_stalls(const struct focus_turn *t)
{
    static const char *const longest[] = {"500ms", "50ms", "1s"};
    CLEANUP_DRAFT struct draft *draft = focus_begin(
        t, (struct focus_wish){.single = t->number % 2 == 1,
                               .kind = "thread-stall",
                               .flags = SWARM_HEAVY | SWARM_SHARED});

    if (draft == NULL ||
        !focus_append(t, draft, "thread-stall",
                      json_pack("{s:s, s:o, s:s}", "target", "all", "duration",
                                sketch_duration(STALLS_MS), "longest",
                                longest[t->number % ARRAY_LEN(longest)])))
        return NULL;
    draft_set_window(draft, draft_window_ms(draft) + STALLS_MS);
    focus_append_blackout(t, draft);
    return TAKE(draft);
}

/* ---- large values ---- */

/* Returns one of the workloads that can have them, in turn; or NULL. */
static const char *
focus_choose_padded(const struct focus_turn *t, const json_t *change)
{
    const struct swarm *s = t->swarm;
    CLEANUP(strings_release) struct strings names = {0};

    FOR_EACH (family, s->families) {
        json_auto_t *workload = json_pack("{s:s}", "name", family);

        if (workload_own(s->subject->system, family) == NULL &&
            template_change_workload(&s->kinds, workload, change, t->rng))
            strings_append(&names, family);
    }
    if (names.count == 0)
        return NULL;
    return DICT_GET(s->tables.families, names.items[t->number % names.count])
        ->name;
}

/* The values must come back from the log, from what maintenance makes of it,
 * and from a peer. Every third trial has the largest ones. */
struct draft *
focus_draw_large_values(const struct focus_turn *t)
{
    const struct swarm *s = t->swarm;
    int64_t divisor = (s->subject->provider->traits & NODE_MACHINE) != 0
                          ? LARGE_MACHINE_DIVISOR
                          : 1;
    int64_t max =
        MIN(s->subject->system->value_bytes_max, PADDING_BYTES_MAX / divisor);
    int64_t bytes = max >> 2 * (t->number % 3), rate;
    json_auto_t *change = json_pack("{s:I}", PADDING_KEY, (json_int_t)bytes);
    const char *family = bytes == 0 ? NULL : focus_choose_padded(t, change);
    struct draft *draft;
    json_t *workload;

    if (family == NULL)
        return NULL;
    draft = focus_begin(t, (struct focus_wish){.single = t->number % 4 == 0,
                                               .family = family,
                                               .flags = t->number == 0
                                                            ? SWARM_DEFAULTS
                                                            : SWARM_EPISODES});
    workload = draft_workload(draft);
    template_change_workload(&s->kinds, workload, change, t->rng);
    template_vary_workload(&s->kinds, workload, s->tables.large_workload, 1,
                           t->rng);
    if (draft_node_count(draft) > 1)
        focus_append(t, draft, "kill", json_pack("{s:s}", "duration", "1s"));
    focus_append_blackout(t, draft);
    focus_append_action(t, draft);
    if (!focus_append_blackout(t, draft))
        focus_append(t, draft, "pause", json_object());
    rate = LARGE_VOLUME / divisor / bytes * 1000 / draft_window_ms(draft);
    rate = MIN(rate, json_get_int(workload, "rate") ?: rate);
    json_object_set_new(workload, "rate",
                        json_integer(MAX(rate, LARGE_RATE_MIN)));
    return draft;
}

/* ---- knobs that change ---- */

/* Returns another value than the draft's for each knob, with this chance. */
static json_t *
focus_draw_change(const struct focus_turn *t, const struct draft *draft,
                  double chance)
{
    json_auto_t *knobs = subject_varied_knobs(t->swarm->subject);
    json_t *change = json_object(), *values;
    const char *name;

    json_object_foreach (knobs, name, values) {
        size_t count = json_array_size(values);
        json_t *other;

        if (count < 2 || !knob_is_changeable(t->swarm->subject->system, name) ||
            !rng_chance(t->rng, chance))
            continue;
        other = json_array_get(values, 1 + rng_below(t->rng, count - 1));
        if (json_equal(other, json_object_get(draft_knobs(draft), name)))
            other = json_array_get(values, 0);
        json_object_set(change, name, other);
    }
    return change;
}

/* The nodes restart with other values, and then with the first ones again. Each
 * setting thus reads the files of the other. */
struct draft *
focus_draw_knob_change(const struct focus_turn *t)
{
    const struct swarm *s = t->swarm;
    const char *kind =
        t->number % 2 == 1 && kinds_get(&s->kinds, "stop") != NULL ? "stop"
                                                                   : "kill";
    bool first = t->number == 0;
    CLEANUP_DRAFT struct draft *draft = NULL;
    json_auto_t *change = NULL;

    if (json_object_get(s->subject->system->params, CHANGEABLE_KEY) == NULL)
        return NULL;
    draft =
        focus_begin(t, (struct focus_wish){
                           .single = t->number % 3 == 0,
                           .kind = kind,
                           .flags = SWARM_SHARED |
                                    (first ? SWARM_DEFAULTS : SWARM_EPISODES)});
    if (draft == NULL)
        return NULL;
    walk_adapt_workload(draft_workload(draft));
    change = focus_draw_change(t, draft, first ? 1 : 0.6);
    if (json_object_size(change) == 0)
        return NULL;
    focus_append_action(t, draft);
    if (draft_node_count(draft) > 1)
        focus_append(t, draft, kind, json_pack("{s:O}", KNOBS_KEY, change));
    focus_append(t, draft, kind,
                 json_pack("{s:s, s:O}", "target", "all", KNOBS_KEY, change));
    focus_append_action(t, draft);
    focus_append(t, draft, kind,
                 json_pack("{s:s, s:{}}", "target", "all", KNOBS_KEY));
    return TAKE(draft);
}
