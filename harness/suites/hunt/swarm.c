/* SPDX-License-Identifier: Apache-2.0 */
/* The draw of one trial. */
#include "config.h"

#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "base/json-get.h"
#include "harness/suites/hunt/swarm-internal.h"
#include "harness/suites/ledger/exposure.h"
#include "nemesis/plan/schedule.h"

#define SWARM_UPGRADE_KNOB_MAX 10000 /* no trial reaches a larger threshold */
#define SWARM_TRIES 50
#define SWARM_BLOWS_MAX 4
#define SWARM_ACTIVE_MIN_MS 3000
#define SWARM_ACTIVE_MAX_MS 150000
/* Holds any sequence while it is added. */
#define SWARM_SEQUENCES_MAX_MS 3600000
#define SWARM_CONTROL_MAX_MS 20000
#define SWARM_RESERVE_MS (PLAN_HEAL_RESERVE_NS / NS_PER_MS)
/* In a trial that takes its kinds in turn, each workload has time for a write
 * before the first fault. */
#define SWARM_WARM_UP_MS 1500

/* ---- values ---- */

const char *
swarm_pick(const struct strings *names, struct rng *rng)
{
    return names->items[rng_below(rng, names->count)];
}

/* ---- features ---- */

static void
yields_add(struct yields *y, const char *name, bool fruitful)
{
    struct yield *row = DICT_PUT(*y, name);

    row->trials++;
    row->fruitful += fruitful;
}

static struct yield
yields_get(const struct yields *y, const char *name)
{
    const struct yield *row = DICT_GET(*y, name);

    if (row == NULL)
        return (struct yield){0};
    return *row;
}

void
swarm_record(struct swarm *s, const struct draft *draft, bool found)
{
    FOR_EACH (feature, draft->features) {
        bool bystander = draft->failed_workload != NULL &&
                         strncmp(feature->name, "workload ", 9) == 0 &&
                         strcmp(feature->name + 9, draft->failed_workload) != 0;

        yields_add(&s->features, feature->name, found && !bystander);
    }
}

double
swarm_damping(const struct swarm *s, const char *feature)
{
    struct yield y = yields_get(&s->features, feature);
    double clean = 1 - (double)y.fruitful / (double)(y.trials + 1);

    return fmax(pow(clean, 3), 0.02);
}

double
swarm_trials(const struct swarm *s, const char *feature)
{
    return (double)(yields_get(&s->features, feature).trials +
                    counts_get(&s->running, feature));
}

void
swarm_enter(const struct swarm *s, struct swarm_lottery *l, const char *name,
            double weight, struct rng *rng)
{
    CLEANUP_FREE char *feature = xasprintf("%s %s", l->sort, name);

    weight = fmax(weight, 1) * swarm_damping(s, feature);
    l->sum += weight;
    if (rng_chance(rng, weight / l->sum))
        l->winner = name;
}

/* ---- faults ---- */

bool
swarm_add_fault(const struct swarm *s, struct draft *draft, const char *name,
                json_t *keys, struct rng *rng)
{
    if (!kinds_add_fault(&s->kinds, draft->scenario, name, keys, rng))
        return false;
    draft_add_feature(draft, "kind", name);
    return true;
}

/* What one trial's faults have in common. */
struct swarm_style {
    struct swarm_blow {
        const char *kind, *target;
    } blows[SWARM_BLOWS_MAX];
    unsigned blow_count;
    enum { SWARM_APART, SWARM_BACK_TO_BACK, SWARM_OVERLAP } pace;
    double shortest, longest; /* durations, in failover times */
    double follow_share;      /* of faults, followed by one on the same node */
    bool alone;               /* no fault may overlap another */
    double until_share;       /* of faults, ended by the next election */
};

/* Mostly one of the kind's own targets, if the system has it. */
static const char *
swarm_draw_target(const struct swarm *s, const struct kind *kind,
                  struct rng *rng)
{
    const char *wanted = kind->targets.count > 0 && rng_chance(rng, 0.7)
                             ? swarm_pick(&kind->targets, rng)
                             : NULL;

    return strings_have(&s->kinds.targets, wanted)
               ? wanted
               : swarm_pick(&s->kinds.targets, rng);
}

static const struct kind *
swarm_draw_kind(const struct swarm *s, struct rng *rng)
{
    struct swarm_lottery lottery = {.sort = "kind"};

    FOR_EACH (name, s->kinds.enabled)
        swarm_enter(s, &lottery, name, kinds_get(&s->kinds, name)->weight, rng);
    return kinds_get(&s->kinds, lottery.winner);
}

static struct swarm_blow
swarm_draw_blow(const struct swarm_style *style, struct rng *rng)
{
    return style->blows[rng_below(rng, style->blow_count)];
}

/* The pairs have chosen the first kind, unless it is NULL. */
static void
swarm_draw_style(const struct swarm *s, struct swarm_style *style,
                 const struct pair_value *first, struct rng *rng)
{
    unsigned wanted = 1 + (unsigned)rng_below(rng, SWARM_BLOWS_MAX);
    double typical = template_between(rng, 0.3, 4);
    bool narrow = rng_chance(rng, 0.6);

    *style = (struct swarm_style){.pace = (unsigned)rng_below(rng, 3),
                                  .shortest = narrow ? typical / 2 : 0.05,
                                  .longest = narrow ? typical * 2 : 5};
    style->follow_share = rng_chance(rng, 0.5) ? 0.6 : 0;
    style->until_share = rng_chance(rng, 0.3) ? 0.7 : 0;
    while (style->blow_count < wanted && !style->alone) {
        const struct kind *kind = first != NULL && style->blow_count == 0
                                      ? kinds_get(&s->kinds, first->value)
                                      : swarm_draw_kind(s, rng);

        if (kind->alone) {
            style->blow_count = 0;
            style->pace = SWARM_APART;
            style->alone = true;
            style->follow_share = 0;
        }
        style->blows[style->blow_count++] =
            (struct swarm_blow){kind->name, swarm_draw_target(s, kind, rng)};
    }
}

/* A second fault on the node of the first, during it or right after it. */
static void
swarm_add_follower(const struct swarm *s, struct draft *draft,
                   const struct swarm_style *style, json_t *first,
                   const char *first_kind, struct rng *rng)
{
    const char *kind = swarm_draw_blow(style, rng).kind;
    const char *step = strcmp(kind, first_kind) != 0 && rng_chance(rng, 0.7)
                           ? "injected"
                           : "healed";
    int64_t after_ms = template_time_ms(&s->kinds, rng, 0.005, 1);
    int64_t duration_ms =
        template_time_ms(&s->kinds, rng, style->shortest, style->longest);
    json_auto_t *name = json_sprintf("f%" PRIu64, rng_below(rng, 100000));

    json_object_set(first, "label", name);
    if (!swarm_add_fault(
            s, draft, kind,
            json_pack("{s:s, s:o, s:{s:O, s:s, s:o}}", "target", "event",
                      "duration", sketch_duration(duration_ms), "on", "fault",
                      name, "step", step, "after", sketch_duration(after_ms)),
            rng))
        json_object_del(first, "label");
}

/* Returns the expected duration of the fault. */
static int64_t
swarm_add_timed(const struct swarm *s, struct draft *draft,
                const struct swarm_style *style, int64_t at_ms, int64_t left_ms,
                struct rng *rng)
{
    json_t *faults = draft_faults(draft);
    struct swarm_blow blow = swarm_draw_blow(style, rng);
    bool until = strcmp(blow.target, "primary") == 0 &&
                 rng_chance(rng, style->until_share);
    int64_t ms = until ? template_time_ms(&s->kinds, rng, 1, 1.5)
                       : template_time_ms(&s->kinds, rng, style->shortest,
                                          style->longest);
    int64_t limit_ms = until ? 2 * ms : ms;
    json_t *keys = json_pack(
        "{s:s, s:o, s:o, s:o*}", "target", blow.target, "at",
        sketch_duration(at_ms), "duration",
        sketch_duration(limit_ms < left_ms ? limit_ms : left_ms), "until",
        until ? json_pack("{s:s}", "status", "primary") : NULL);

    if (swarm_add_fault(s, draft, blow.kind, keys, rng) &&
        rng_chance(rng, style->follow_share))
        swarm_add_follower(s, draft, style,
                           json_array_get(faults, json_array_size(faults) - 1),
                           blow.kind, rng);
    return ms;
}

/* Each fault then waits until the previous heal is proven. Overlapping changes
 * of membership can leave no quorum, which no system promises to survive. */
static void
swarm_forbid_overlap(json_t *schedule)
{
    json_array_clear(json_object_get(schedule, "faults"));
    json_object_set_new(schedule, "max_concurrent", json_integer(1));
    json_object_del(schedule, "wait");
    json_object_del(schedule, "budget");
}

static void
swarm_add_faults(const struct swarm *s, struct draft *draft,
                 const struct pair_value *first, int64_t end_ms,
                 struct rng *rng)
{
    int64_t at_ms = template_time_ms(&s->kinds, rng, 0.2, 1.5);
    struct swarm_style style;

    swarm_draw_style(s, &style, first, rng);
    if (style.alone)
        swarm_forbid_overlap(draft_schedule(draft));
    for (unsigned i = 0; i < SWARM_DRAWN_MAX && at_ms < end_ms; i++) {
        int64_t ms =
            swarm_add_timed(s, draft, &style, at_ms, end_ms - at_ms, rng);

        at_ms += style.pace == SWARM_OVERLAP
                     ? template_time_ms(&s->kinds, rng, 0.3, 2.5)
                 : style.pace == SWARM_APART
                     ? ms + template_time_ms(&s->kinds, rng, 1, 3)
                     : ms + template_time_ms(&s->kinds, rng, 0.05, 1);
    }
}

/* ---- the rest of a trial ---- */

static int64_t
swarm_draw_active_ms(const struct swarm *s, double low, double high,
                     struct rng *rng)
{
    int64_t ms = template_time_ms(&s->kinds, rng, low, high) +
                 calibration_restart_ns(&s->calibration) / NS_PER_MS;

    return ms < SWARM_ACTIVE_MIN_MS   ? SWARM_ACTIVE_MIN_MS
           : ms > SWARM_ACTIVE_MAX_MS ? SWARM_ACTIVE_MAX_MS
                                      : ms;
}

static void
swarm_set_window(struct draft *draft, int64_t active_ms)
{
    draft_set_window(draft, active_ms + SWARM_RESERVE_MS);
}

static struct draft *
swarm_draw_independent(const struct swarm *s, struct rng *rng)
{
    CLEANUP(setting_release) struct setting set = {0};
    int64_t active_ms = swarm_draw_active_ms(s, 5, 12, rng);
    bool calm = s->kinds.enabled.count == 0;
    const struct pair_value *first;
    struct draft *draft;

    swarm_choose_size(s, &set, 0, rng);
    first = pairs_choose(s, &set, PAIR_FAULT, NULL, rng);
    draft = swarm_draw_setting(
        s, &set, calm || rng_chance(rng, 0.2) ? SWARM_HEAVY : 0, rng);
    swarm_set_window(draft, active_ms);
    if (!calm && rng_chance(rng, 0.2)) {
        json_t *keys = template_fill(&s->kinds, s->tables.slow_links, rng);

        json_object_set_new(keys, "duration", sketch_duration(active_ms));
        swarm_add_fault(s, draft, "delay", keys, rng);
    }
    if (!calm)
        swarm_add_faults(s, draft, first, active_ms, rng);
    if (!calm && rng_chance(rng, 0.25)) {
        json_t *keys = template_fill(&s->kinds, s->tables.load_changes, rng);

        swarm_add_fault(s, draft, rng_chance(rng, 0.5) ? "silence" : "burst",
                        keys, rng);
    }
    return draft;
}

static struct draft *
swarm_draw_sequential(const struct swarm *s, bool composed, struct rng *rng)
{
    CLEANUP(setting_release) struct setting set = {0};
    struct draft *draft;
    /* The sequences should outlast what a trial costs without them. */
    int64_t active_ms = swarm_draw_active_ms(s, 5, 16, rng) +
                        s->calibration.overhead_ns / NS_PER_MS;

    if (!composed && sequences_want_usual_size(s))
        setting_add(&set, pairs_size(s, s->subject->target.node_count));
    draft = swarm_draw_setting(
        s, &set, SWARM_QUORUM | (rng_chance(rng, 0.15) ? SWARM_HEAVY : 0), rng);
    template_vary_workload(&s->kinds, draft_workload(draft),
                           s->tables.sequence_workload, 0.8, rng);
    swarm_set_window(draft, SWARM_SEQUENCES_MAX_MS);
    swarm_set_window(draft, sequences_add(s, draft, active_ms, composed, rng));
    return draft;
}

/* Returns the time until the cluster has probably recovered from the fault. Its
 * target is one that exists whatever has happened before. */
static int64_t
swarm_add_in_turn(const struct swarm *s, struct draft *draft,
                  const struct kind *kind, int64_t at_ms, struct rng *rng)
{
    const char *target = kind->targets.count > 0 && draft_node_count(draft) > 1
                             ? swarm_pick(&kind->targets, rng)
                             : NULL;
    int64_t ms = template_time_ms(&s->kinds, rng, 0.3, 2.5);

    if (!swarm_add_fault(
            s, draft, kind->name,
            json_pack("{s:s, s:o, s:o}", "target",
                      strings_have(&s->kinds.targets, target) ? target : "one",
                      "at", sketch_duration(at_ms), "duration",
                      sketch_duration(ms)),
            rng))
        return 0;
    return ms + template_time_ms(&s->kinds, rng, 1, 2) +
           calibration_node_restart_ns(&s->calibration) / NS_PER_MS;
}

struct draft *
swarm_draw_in_turn(const struct swarm *s, struct setting *set, unsigned flags,
                   struct rng *rng)
{
    const struct pair_value *first = setting_get(set, PAIR_FAULT);
    int64_t at_ms = SWARM_WARM_UP_MS;
    struct draft *draft;

    if (first == NULL)
        return NULL;
    draft = swarm_draw_setting(s, set, flags, rng);
    swarm_set_window(draft, SWARM_SEQUENCES_MAX_MS);
    if (kinds_get(&s->kinds, first->value)->alone)
        swarm_forbid_overlap(draft_schedule(draft));
    FOR_EACH (v, *set)
        if (v->dimension == PAIR_FAULT)
            at_ms += swarm_add_in_turn(s, draft, kinds_get(&s->kinds, v->value),
                                       at_ms, rng);
    swarm_set_window(draft, at_ms);
    return draft;
}

struct draft *
swarm_draw_walk(const struct swarm *s, bool drawn, struct rng *rng)
{
    CLEANUP(setting_release) struct setting set = {0};
    struct draft *draft;

    if (drawn)
        return swarm_draw_setting(s, &set, 0, rng);
    swarm_add_first_workload(s, &set);
    draft = swarm_draw_setting(s, &set, SWARM_DEFAULTS, rng);
    template_vary_workload(&s->kinds, draft_workload(draft),
                           s->tables.walk_workload, 1, rng);
    return draft;
}

static struct draft *
swarm_draw_calm(const struct swarm *s, struct setting *set, unsigned flags,
                struct rng *rng)
{
    struct draft *draft = swarm_draw_setting(s, set, flags | SWARM_HEAVY, rng);
    int64_t ms = swarm_draw_active_ms(s, 5, 5, rng);

    swarm_set_window(draft,
                     ms < SWARM_CONTROL_MAX_MS ? ms : SWARM_CONTROL_MAX_MS);
    return draft;
}

struct draft *
swarm_draw_control(const struct swarm *s, const char *family, struct rng *rng)
{
    CLEANUP(setting_release) struct setting set = {0};

    setting_add(&set, pair_table_find(s->pairs, PAIR_FAULT, PAIR_NO_FAULT));
    setting_add(&set, pair_table_find(s->pairs, PAIR_WORKLOAD, family));
    return swarm_draw_calm(
        s, &set, family == NULL ? 0 : SWARM_DEFAULTS | SWARM_SHARED, rng);
}

struct draft *
swarm_draw_blackout(const struct swarm *s, bool shared, struct rng *rng)
{
    const struct kind *kind = kinds_strongest_crash(&s->kinds);
    CLEANUP(setting_release) struct setting set = {0};
    CLEANUP_DRAFT struct draft *draft = NULL;
    int64_t at_ms = SWARM_ACTIVE_MIN_MS * 2 / 3;

    swarm_add_first_workload(s, &set);
    setting_add(&set, pair_table_find(s->pairs, PAIR_FAULT, kind->name));
    draft = swarm_draw_calm(s, &set,
                            SWARM_DEFAULTS | (shared ? SWARM_SHARED : 0), rng);
    if (!swarm_add_fault(
            s, draft, kind->name,
            json_pack("{s:s, s:o, s:s, s:s*}", "target", "all", "at",
                      sketch_duration(at_ms), "duration", "10ms", "policy",
                      string_is(kind->class, CLASS_POWER) ? "drop" : NULL),
            rng))
        return NULL;
    return TAKE(draft);
}

struct draft *
swarm_draw_promise(const struct swarm *s, const struct promise *p, size_t turn,
                   struct rng *rng)
{
    CLEANUP(strings_release) struct strings kinds = {0};

    FOR_EACH (name, s->kinds.enabled)
        if (p->kinds.count > 0
                ? strings_have(&p->kinds, name)
                : p->class == NULL ||
                      string_is(kinds_get(&s->kinds, name)->class, p->class))
            strings_append(&kinds, name);
    for (size_t i = 0; i < kinds.count * s->families.count; i++) {
        const char *name = kinds.items[(turn + i) % kinds.count];
        const char *family = p->workload ?: s->families.items[i / kinds.count];
        const struct kind *kind = kinds_get(&s->kinds, name);
        CLEANUP(setting_release) struct setting set = {0};
        CLEANUP_DRAFT struct draft *draft = NULL;

        if (!kinds_suit_workload(&s->kinds, family, kind))
            continue;
        setting_add(&set, pair_table_find(s->pairs, PAIR_WORKLOAD, family));
        setting_add(&set, pair_table_find(s->pairs, PAIR_FAULT, name));
        draft = swarm_draw_in_turn(s, &set, SWARM_DEFAULTS, rng);
        if (draft != NULL && json_array_size(draft_faults(draft)) > 0)
            return TAKE(draft);
    }
    return p->class == NULL ? swarm_draw_control(s, p->workload, rng) : NULL;
}

struct draft *
swarm_draw_upgrade(const struct swarm *s, enum upgrade_path path, bool drawn,
                   struct rng *rng)
{
    CLEANUP(setting_release) struct setting set = {0};
    struct draft *draft;

    if (!drawn)
        swarm_add_first_workload(s, &set);
    draft = swarm_draw_setting(s, &set, SWARM_DEFAULTS, rng);
    sketch_shrink_knobs(draft->scenario, s->subject,
                        drawn ? template_between(rng, 1, SWARM_UPGRADE_KNOB_MAX)
                              : 0);
    upgrades_plan(&(struct upgrade_spec){.subject = s->subject,
                                         .calibration = &s->calibration,
                                         .family = draft->family,
                                         .path = path,
                                         .rounds = drawn,
                                         .rng = rng},
                  draft->scenario);
    draft_add_feature(draft, "path", upgrades_name(path));
    return draft;
}

struct draft *
swarm_draw(const struct swarm *s, enum swarm_sort sort, struct rng *rng,
           struct error *err)
{
    struct error why = {0};

    for (unsigned i = 0; i < SWARM_TRIES; i++) {
        CLEANUP_DRAFT struct draft *draft =
            sort == SWARM_INDEPENDENT
                ? swarm_draw_independent(s, rng)
                : swarm_draw_sequential(s, sort == SWARM_COMPOSED, rng);

        why = (struct error){0};
        /* Perhaps no sequence has the kinds of this hunt, or the size has none
         * of the drawn targets. */
        if (json_array_size(draft_faults(draft)) == 0 &&
            (sort != SWARM_INDEPENDENT ||
             (s->kinds.enabled.count > 0 && i < SWARM_TRIES / 2)))
            sort = SWARM_INDEPENDENT;
        else if (kinds_check(&s->kinds, draft->scenario, &why) == 0)
            return TAKE(draft);
    }
    error_set(err, ERROR_CONFIG, "no trial can be planned: %s", why.text);
    return NULL;
}
