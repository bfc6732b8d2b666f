/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks that a user can ask for, but has not. Many systems do not promise what
 * they test, so the ledger keeps their findings as suspects
 * (harness/suites/ledger/suspects.h), and the search learns nothing from them.
 */
#include "config.h"

#include <sys/param.h>

#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "harness/run/directed/steps.h"
#include "harness/suites/hunt/focus/sorts.h"
#include "harness/suites/ledger/suspects.h"

/* Their share stays small even if the system can have no other focused trial.
 */
#define OPTIONAL_TRIALS_APART 15

/* Begins a plan on the draft. The search learns nothing from its kinds. */
static struct directed_plan
optional_plan(const struct focus_turn *t, const struct directed_context *c,
              struct draft *draft)
{
    struct directed_plan p = {
        .context = c, .scenario = draft->scenario, .rng = t->rng};

    directed_begin(&p);
    return p;
}

/* Small thresholds and actions make the system create and rename files. */
static struct draft *
optional_draw_posix(struct focus_turn *t)
{
    const struct directed_context c =
        directed_context_of(&t->swarm->kinds, NULL);
    CLEANUP(directed_plan_release) struct directed_plan p = {0};
    struct draft *draft;

    if (!t->swarm->can_walk || t->swarm->options->extra.disk_model != NULL)
        return NULL;
    draft = focus_begin(
        t, (struct focus_wish){.single = true,
                               .family = focus_lasting_family(t->swarm),
                               .kind = "power-cut",
                               .flags = SWARM_DEFAULTS});
    if (draft == NULL)
        return NULL;
    json_object_set_new(draft->scenario, "disk_model", json_string("posix"));
    if (t->number % 2 == 0)
        sketch_shrink_knobs(draft->scenario, t->swarm->subject, 0);
    p = optional_plan(t, &c, draft);
    directed_append_action(&p);
    directed_append_blackout(&p);
    return draft;
}

/* The daemon may exit at the error, so the system must survive crashes. */
static struct draft *
optional_draw_disk_errors(struct focus_turn *t)
{
    struct kinds wider = t->swarm->kinds;
    const char *kind = t->swarm->can_walk ? "io-error" : "disk-error";
    const struct directed_context c = directed_context_of(&wider, NULL);
    CLEANUP(directed_plan_release) struct directed_plan p = {0};
    struct draft *draft;

    if (kinds_get(&t->swarm->kinds, "io-error") != NULL ||
        kinds_get(&t->swarm->kinds, "disk-error") != NULL)
        return NULL;
    draft = focus_begin(
        t, (struct focus_wish){.single = t->number % 2 == 0,
                               .family = focus_lasting_family(t->swarm),
                               .kind = "kill",
                               .flags = SWARM_DEFAULTS});
    if (draft == NULL)
        return NULL;
    wider.enabled = (struct strings){0};
    strings_add_all(&wider.enabled, &t->swarm->kinds.enabled);
    strings_append(&wider.enabled, kind);
    p = optional_plan(t, &c, draft);
    if (directed_append(&p, kind, json_pack("{s:s}", "duration", "500ms")))
        directed_append_blackout(&p);
    strings_release(&wider.enabled);
    return draft;
}

static struct draft *
optional_draw_liveness(struct focus_turn *t)
{
    static const char *const kinds[] = {"one-way", "isolate", "pause", "kill"};
    const struct swarm *s = t->swarm;
    const struct system *system = s->subject->system;
    const struct directed_context c = directed_context_of(&s->kinds, NULL);
    CLEANUP(directed_plan_release) struct directed_plan p = {0};
    const char *target =
        strings_have(&s->kinds.targets, "primary") ? "primary" : "one";

    /* A role may have no replica, and an operator waits for a silent primary.
     */
    if (s->options->extra.liveness != NULL ||
        s->subject->target.node_count < 3 || s->calibration.failover_ns == 0 ||
        system->parts != NULL || system->keeper != NULL ||
        json_is_false(json_object_get(system->params, "failover")))
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        const char *kind = kinds[(t->number + i) % ARRAY_LEN(kinds)];
        struct draft *draft =
            focus_begin(t, (struct focus_wish){.family = s->families.items[0],
                                               .kind = kind,
                                               .flags = SWARM_DEFAULTS});

        if (draft == NULL)
            continue;
        json_object_set_new(draft->scenario, "liveness", json_string("quorum"));
        p = optional_plan(t, &c, draft);
        directed_append(
            &p, kind,
            json_pack("{s:s, s:s}", "target", target, "duration", "1s"));
        return draft;
    }
    return NULL;
}

static struct draft *
optional_draw_first_start(struct focus_turn *t)
{
    struct walk_spec spec;
    struct draft *draft;

    if (!t->hunt->records_disks || t->swarm->first_start ||
        kinds_strongest_crash(&t->swarm->kinds) == NULL)
        return NULL;
    draft = focus_begin(
        t, (struct focus_wish){.single = t->number % 2 == 0,
                               .family = t->swarm->families.items[0],
                               .flags = SWARM_DEFAULTS});
    spec = hunt_walk_spec(t->hunt, draft);
    spec.points = WALK_FIRST_START ": ";
    spec.round = t->number;
    /* No window limits these crashes, so each turn allows a few more. */
    spec.limit = MIN(4 * (t->number + 1), spec.limit);
    draft_set_window(draft, HUNT_EPISODE_MIN_MS);
    draft_set_schedule(
        draft, walk_schedule(&spec, WALK_FIRST_START, &(struct error){0}));
    return draft;
}

static const struct optional_check {
    const char *option;
    focus_draw *draw;
} optional_checks[] = {
    {"--disk-model posix", optional_draw_posix},
    {"--nemesis disk-errors", optional_draw_disk_errors},
    {OPTIONAL_LIVENESS, optional_draw_liveness},
    {"--nemesis " WALK_FIRST_START, optional_draw_first_start},
};

static int64_t
optional_count(const struct ledger *l)
{
    int64_t count = 0;

    for (size_t i = 0; i < l->count; i++)
        count += l->trials[i]->purpose == PURPOSE_OPTIONAL;
    return count;
}

/* A user who has narrowed the faults gets no others. */
struct draft *
focus_draw_optional(struct focus_turn *t)
{
    const char *asked = t->swarm->options->nemesis;

    if ((asked != NULL && !kinds_listed(asked, KINDS_DEFAULT)) ||
        optional_count(&t->hunt->pool.ledger) * OPTIONAL_TRIALS_APART >
            t->hunt->state.trial_count)
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(optional_checks); i++) {
        unsigned number = t->hunt->focus.optional_turns++;
        const struct optional_check *check =
            &optional_checks[(t->hunt->focus.first_optional + number) %
                             ARRAY_LEN(optional_checks)];
        struct focus_turn turn = *t;
        struct draft *draft;

        turn.number = number / ARRAY_LEN(optional_checks);
        if ((draft = check->draw(&turn)) != NULL) {
            draft->option = check->option;
            return draft;
        }
    }
    return NULL;
}

/* The bug may not need the option. swarm_adopt() leaves out the disk model and
 * the liveness, and the faults of the other checks are removed here. */
static void
optional_repeat_without(struct hunt *h, const struct draft *draft)
{
    CLEANUP_DRAFT struct draft *plain = draft_copy(draft);
    json_t *faults = draft_faults(plain);

    counts_release(&plain->features);
    for (size_t i = json_array_size(faults); i-- > 0;) {
        const json_t *entry = json_array_get(faults, i);

        if (json_object_get(entry, "on") != NULL ||
            fault_has(json_get_text(entry, "fault"), FAULT_MAY_FAIL_WRITES))
            json_array_remove(faults, i);
    }
    if (json_array_size(faults) > 0 && h->swarm.options->extra.liveness == NULL)
        LIST_ADD(h->retries, TAKE(plain));
}

void
focus_count_optional(struct hunt *h, const struct ledger_trial *t,
                     const struct draft *draft)
{
    if (t->status == STATUS_PASSED || t->status == STATUS_VIOLATION)
        counts_add(&h->state.optional, t->option, 1);
    if (draft != NULL && t->suspect_count > 0)
        optional_repeat_without(h, draft);
}
