/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A path is a list of steps at fixed times, one after the other. So each waits
 * until the nodes of the one before serve again, as an operator would.
 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "base/params.h"
#include "base/program/downstream.h"
#include "base/text/quantity.h"
#include "harness/run/directed/steps.h"
#include "harness/run/directed/upgrades.h"
#include "harness/run/walk.h"
#include "harness/scenario/more-workloads.h"
#include "nemesis/plan/schedule.h"
#include "systems/knobs.h"
#include "systems/release.h"
#include "workloads/catalog.h"

#define UPGRADES_DELETED_KEYS 4
#define UPGRADES_FILL_NS (3 * NS_PER_S)
#define UPGRADES_FILL_ROUND_NS (2 * NS_PER_S)
#define UPGRADES_ACTION_NS (300 * NS_PER_MS)
#define UPGRADES_DOWN_NS (100 * NS_PER_MS)
#define UPGRADES_CRASHES_MIN 12
#define UPGRADES_CRASHES_ROUND 8
#define UPGRADES_DRAIN_NS (300 * NS_PER_MS)
#define UPGRADES_QUEUE_NS (2 * NS_PER_S)
#define UPGRADES_CUT_LABEL "idle-power-cut"
#define UPGRADES_LAST_LABEL "last-step"

struct steps {
    const struct upgrade_spec *spec;
    const struct subject *subject;
    json_t *entries;
    int64_t at_ns;     /* of the next step */
    int64_t hold_ns;   /* a fault of this length causes a failover */
    int64_t settle_ns; /* from a heal to the next step */
    int64_t idle_ns;   /* how long the clients send nothing */
    unsigned order[NODE_COUNT_MAX], node_count; /* of the nodes to upgrade */
    json_t *faults;                             /* for mixed versions */
    size_t next_fault;
    bool overlaps; /* a step lasts into the next one */
};

const char *
upgrades_name(enum upgrade_path path)
{
    static const char *const names[] = {
        [UPGRADE_FULL_STOP] = "full-stop-upgrade",
        [UPGRADE_ROLLING] = "rolling-upgrade",
        [UPGRADE_INTERRUPTED] = "interrupted-upgrade",
        [UPGRADE_POWER_CUT] = "power-cut-upgrade",
        [UPGRADE_ROLLBACK] = "rollback",
        [UPGRADE_OTHER_BINARY] = "all-nodes-upgrade"};

    return names[path];
}

const char *
upgrades_class(enum upgrade_path path)
{
    return path == UPGRADE_ROLLBACK ? RELEASE_CLASS_ROLLBACK
                                    : RELEASE_CLASS_UPGRADE;
}

bool
upgrades_have_name(const char *word)
{
    for (enum upgrade_path path = 0; path < UPGRADE_PATH_COUNT; path++)
        if (string_is(word, upgrades_name(path)) ||
            string_is(word, upgrades_class(path)))
            return true;
    return false;
}

static bool
upgrades_can_mix(const struct subject *s)
{
    return release_promises(s->system).rolling &&
           node_set_count(
               release_nodes(s->system, (unsigned)s->target.node_count)) > 1;
}

/* A system that does not survive crashes may keep its data only in memory. */
static bool
upgrades_can_stop(const struct subject *s)
{
    return system_tolerates(s->system, "crash") || !upgrades_can_mix(s);
}

bool
upgrades_allow(const struct subject *s, enum upgrade_path path)
{
    enum release_rollback rollback = release_promises(s->system).rollback;

    if (s->system->releases == NULL)
        return path == UPGRADE_OTHER_BINARY && subject_node_count(s) > 1 &&
               subject_untested(s, "", RELEASE_CLASS_UPGRADE) == NULL;
    if (path == UPGRADE_ROLLBACK)
        return rollback == ROLLBACK_ALWAYS ||
               (rollback == ROLLBACK_MIXED && upgrades_can_mix(s));
    if (path == UPGRADE_POWER_CUT)
        return system_tolerates(s->system, "crash") &&
               subject_obstacle(s, "power") == NULL;
    return (path == UPGRADE_FULL_STOP && upgrades_can_stop(s)) ||
           (path == UPGRADE_ROLLING && upgrades_can_mix(s)) ||
           (path == UPGRADE_INTERRUPTED &&
            system_tolerates(s->system, "crash"));
}

/* ---- steps ---- */

static json_t *
steps_entry_at(const char *fault, unsigned node)
{
    return json_pack("{s:s, s:o}", "fault", fault, "target",
                     json_sprintf("n%u", node + 1));
}

static json_t *
steps_entry_at_all(const char *fault)
{
    return json_pack("{s:s, s:s}", "fault", fault, "target", "all");
}

/* Takes the entry, and returns it. One that has a duration keeps it. */
static json_t *
steps_add(struct steps *s, json_t *entry, int64_t duration_ns, int64_t rest_ns)
{
    params_duration(entry, "duration", &duration_ns, &(struct error){0});
    json_object_set_new(entry, "at", quantity_of_ns(s->at_ns));
    json_object_set_new(entry, "duration", quantity_of_ns(duration_ns));
    json_array_append_new(s->entries, entry);
    s->at_ns += duration_ns + rest_ns;
    return entry;
}

static json_t *
steps_add_restart(struct steps *s, json_t *entry)
{
    return steps_add(s, entry, UPGRADES_DOWN_NS, s->settle_ns);
}

/* A hunt scales a time by a factor from 1/4 to 2. */
static int64_t
steps_vary(const struct steps *s, int64_t ns)
{
    return s->spec->rng == NULL
               ? ns
               : ns / 4 * (1 + (int64_t)rng_below(s->spec->rng, 8));
}

/* Takes the entry. An action may exist in only one of the releases. */
static void
steps_add_action(struct steps *s, const char *name, json_t *entry)
{
    json_object_set_new(entry, "name", json_string(name));
    json_object_set_new(entry, "optional", json_true());
    if (subject_check_entry(s->subject, entry, &(struct error){0}) == 0)
        steps_add(s, json_incref(entry), NS_PER_MS, UPGRADES_ACTION_NS);
    json_decref(entry);
}

/* Writes, actions and more writes leave a snapshot and a log on each node. */
static void
steps_fill(struct steps *s)
{
    json_auto_t *actions = system_actions(s->subject->system);
    const char *name;
    json_t *action;

    s->at_ns += UPGRADES_FILL_NS +
                steps_vary(s, s->spec->rounds * UPGRADES_FILL_ROUND_NS);
    json_object_foreach (actions, name, action) {
        const char *target = json_get_string_or(action, "target", "one");

        if (json_array_has(json_object_get(action, "except"), s->spec->family))
            continue;
        if (strcmp(target, "one") != 0)
            steps_add_action(
                s, name,
                json_pack("{s:s, s:s}", "fault", "action", "target", target));
        else
            for (unsigned i = 0; i < s->node_count; i++)
                steps_add_action(s, name,
                                 steps_entry_at("action", s->order[i]));
    }
    if (json_object_size(actions) > 0)
        s->at_ns += s->settle_ns;
}

/* Returns the entries of a class that this trial may have, or NULL. */
static json_t *
steps_class(const struct steps *s, const char *name)
{
    const struct subject_class *class = DICT_GET(s->subject->classes, name);

    return class->preset->alone || class->lack != NULL ||
                   subject_untested(s->subject, s->spec->family, name) != NULL
               ? NULL
               : class->faults;
}

static bool
steps_allow(const struct steps *s, const json_t *entry)
{
    return subject_may_choose(s->subject, s->spec->family,
                              json_get_text(entry, "fault"));
}

/* Lists the first fault of each class, then the second, and so on. */
static void
steps_list_faults(struct steps *s)
{
    for (size_t rank = 0; rank <= json_array_size(s->faults); rank++)
        FOR_EACH (class, s->subject->classes)
            json_array_append(
                s->faults, json_array_get(steps_class(s, class->name), rank));
}

/* The node is the only one of its role with its release. After an outage, it
 * must catch up from the other release. The further faults let either lead. */
static void
steps_harm_mixed(struct steps *s, unsigned node)
{
    size_t count = json_array_size(s->faults);
    const struct system *part = system_at(s->subject->system, node);

    if (system_tolerates(part, "crash") && steps_class(s, "crash") != NULL)
        steps_add(s, steps_entry_at("kill", node), s->hold_ns, s->settle_ns);
    for (unsigned i = 0; count > 0 && i < 1 + 2 * s->spec->rounds; i++) {
        size_t at = s->spec->rng != NULL ? rng_below(s->spec->rng, count)
                                         : s->next_fault++ % count;
        json_t *entry = json_deep_copy(json_array_get(s->faults, at));

        if (steps_allow(s, entry))
            steps_add(s, json_incref(entry), steps_vary(s, s->hold_ns),
                      s->settle_ns);
        json_object_set_new(entry, "optional", json_true());
        json_decref(entry);
    }
}

/* Returns whether the nodes at this place of the order and the next one have
 * the same role. */
static bool
steps_role_goes_on(const struct steps *s, unsigned place)
{
    return place + 1 < s->node_count &&
           system_at(s->subject->system, s->order[place]) ==
               system_at(s->subject->system, s->order[place + 1]);
}

/* Faults come after the first node of each role, and before its last. */
static void
steps_roll_with_faults(struct steps *s)
{
    for (unsigned i = 0; i < s->node_count; i++) {
        steps_add_restart(s, steps_entry_at("release-upgrade", s->order[i]));
        if (i + 1 < s->node_count && (i == 0 || !steps_role_goes_on(s, i - 1)))
            steps_harm_mixed(s, s->order[i]);
        if (steps_role_goes_on(s, i) && !steps_role_goes_on(s, i + 1))
            steps_harm_mixed(s, s->order[i + 1]);
    }
}

/* Gives the fault to the first nodes of the order, one by one. */
static void
steps_roll(struct steps *s, const char *fault, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        steps_add_restart(s, steps_entry_at(fault, s->order[i]));
}

static void
steps_switch_all(struct steps *s, const char *fault)
{
    if (upgrades_can_stop(s->subject))
        steps_add_restart(s, steps_entry_at_all(fault));
    else
        steps_roll(s, fault, s->node_count);
}

static void
steps_roll_back(struct steps *s)
{
    if (upgrades_can_mix(s->subject)) {
        steps_roll(s, "release-upgrade", s->node_count - 1);
        steps_fill(s);
        for (unsigned i = s->node_count - 1; i-- > 0;)
            steps_add_restart(s,
                              steps_entry_at("release-rollback", s->order[i]));
    }
    if (release_promises(s->subject->system).rollback == ROLLBACK_ALWAYS) {
        steps_switch_all(s, "release-upgrade");
        steps_fill(s);
        steps_switch_all(s, "release-rollback");
        s->at_ns += UPGRADES_FILL_NS;
    }
    steps_switch_all(s, "release-upgrade");
}

/* Returns a power cut of all nodes that this trial may have, or NULL. */
static const json_t *
steps_find_cut(const struct steps *s)
{
    const json_t *cut =
        json_array_find(steps_class(s, "power"), "target", "all");

    return cut != NULL && steps_allow(s, cut) ? cut : NULL;
}

/* The power cut loses the new writes if it undoes the migration. */
static void
steps_interrupt(struct steps *s)
{
    unsigned crashes =
        UPGRADES_CRASHES_MIN + s->spec->rounds * UPGRADES_CRASHES_ROUND;
    const json_t *cut = steps_find_cut(s);

    if (s->spec->rng != NULL)
        crashes = 1 + (unsigned)rng_below(s->spec->rng, 2 * crashes);
    json_object_set_new(
        steps_add_restart(s, steps_entry_at_all("release-upgrade")), "crashes",
        json_integer(crashes));
    if (cut != NULL)
        steps_add_restart(s, json_deep_copy(cut));
}

/* The power fails before the kernel or a new write flushes a migration that
 * lacks an fsync. Kills would hide that bug: a repeated migration truncates its
 * file, which ext4 then flushes on close. A second cut tests new writes. */
static void
steps_cut_idle(struct steps *s, const json_t *cut)
{
    int64_t begin_ns = s->at_ns;

    json_array_append_new(
        s->entries, json_pack("{s:s, s:s, s:o, s:{s:s}}", "fault", "load",
                              "rate", "none", "at", quantity_of_ns(s->at_ns),
                              "until", "fault", UPGRADES_CUT_LABEL));
    s->at_ns += UPGRADES_DRAIN_NS;
    steps_add_restart(s, steps_entry_at_all("release-upgrade"));
    s->idle_ns = s->at_ns - begin_ns;
    json_object_set_new(steps_add_restart(s, json_deep_copy(cut)), "label",
                        json_string(UPGRADES_CUT_LABEL));
    steps_add_restart(s, json_deep_copy(cut));
}

static void
steps_switch_binary(struct steps *s)
{
    json_t *entry = steps_entry_at_all("upgrade");
    int64_t switch_ns = s->settle_ns;

    if (!system_tolerates(s->subject->system, "crash")) {
        json_object_set_new(entry, "step", json_string("4s"));
        switch_ns = subject_node_count(s->subject) * (switch_ns + 4 * NS_PER_S);
    }
    steps_add(s, entry, switch_ns + s->hold_ns, switch_ns);
}

/* The candidate must read what it has made of the old data. */
static void
steps_restart(struct steps *s)
{
    if (system_tolerates(s->subject->system, "crash"))
        json_object_set_new(steps_add_restart(s, steps_entry_at_all("stop")),
                            "timeout", json_string("60s"));
}

/* Roles keep their order. */
static void
steps_order_nodes(struct steps *s)
{
    const struct system *system = s->subject->system;
    unsigned count = (unsigned)s->subject->target.node_count, role_begin = 0;
    node_set nodes = release_nodes(system, count) ?: node_set_all(count);

    s->node_count = node_set_count(nodes);
    for (unsigned i = 0; i < s->node_count; i++) {
        unsigned node = node_set_at(nodes, i), at = i;

        if (system_at(system, node) != system_at(system, s->order[role_begin]))
            role_begin = i;
        if (s->spec->rng != NULL)
            at -= (unsigned)rng_below(s->spec->rng, i - role_begin + 1);
        s->order[i] = s->order[at];
        s->order[at] = node;
    }
}

/* A fast queue is empty, so held calls leave jobs for the candidate. They end
 * soon after the stop begins, because a graceful one waits for them. */
static void
steps_queue_jobs(struct steps *s)
{
    struct downstream_promises p =
        downstream_promises_of(s->subject->system->params);
    json_auto_t *entry =
        json_pack("{s:s, s:s, s:i, s:b}", "fault", "downstream-slow", "target",
                  "all", "rate", 1, "optional", true);

    if (!workload_has_effects(s->subject->system, s->spec->family) ||
        p.promise == DOWNSTREAM_AT_MOST_ONCE ||
        steps_class(s, "downstream") == NULL)
        return;
    steps_add(s, json_incref(entry), UPGRADES_QUEUE_NS + NS_PER_S, -NS_PER_S);
    s->idle_ns += UPGRADES_QUEUE_NS;
    s->overlaps = true;
}

static void
steps_follow_path(struct steps *s)
{
    enum upgrade_path path = s->spec->path;

    steps_fill(s);
    if (path == UPGRADE_OTHER_BINARY) {
        steps_switch_binary(s);
        return;
    }
    if (path == UPGRADE_FULL_STOP)
        steps_queue_jobs(s);
    if (path == UPGRADE_ROLLING)
        steps_roll_with_faults(s);
    else if (path == UPGRADE_INTERRUPTED)
        steps_interrupt(s);
    else if (path == UPGRADE_POWER_CUT && steps_find_cut(s) != NULL)
        steps_cut_idle(s, steps_find_cut(s));
    else if (path == UPGRADE_ROLLBACK)
        steps_roll_back(s);
    else
        steps_switch_all(s, "release-upgrade");
    steps_restart(s);
}

/* ---- the scenario ---- */

/* Other keys are soon written again, which hides a lost tombstone. */
static void
upgrades_keep_deleted(const struct system *system, json_t *workload)
{
    const struct workload_ops *ops =
        workload_stock(system->params, json_get_text(workload, "name"));

    if (system->deletes &&
        (ops == &workload_register_ops || ops == &workload_kv_ops))
        json_object_set_new(workload, "deleted_keys",
                            json_integer(UPGRADES_DELETED_KEYS));
}

void
upgrades_plan(const struct upgrade_spec *spec, json_t *scenario)
{
    const struct calibration *c = spec->calibration;
    json_auto_t *entries = json_array(), *faults = json_array();
    struct steps s = {.spec = spec,
                      .subject = spec->subject,
                      .entries = entries,
                      .faults = faults,
                      .hold_ns = calibration_hold_ns(c),
                      .settle_ns = c->scale_ns +
                                   calibration_node_restart_ns(c) + NS_PER_S};
    int64_t window_ns;

    steps_order_nodes(&s);
    steps_list_faults(&s);
    steps_follow_path(&s);
    json_object_set_new(json_array_get(entries, json_array_size(entries) - 1),
                        "label", json_string(UPGRADES_LAST_LABEL));
    json_array_append_new(
        entries,
        json_pack("{s:s, s:b, s:s, s:{s:s, s:s, s:o}}", "fault", "end-window",
                  "optional", true, "duration", "1ms", "on", "fault",
                  UPGRADES_LAST_LABEL, "step", "proved_healed", "after",
                  quantity_of_ns(s.hold_ns)));
    window_ns = s.at_ns * 3 / 2 + PLAN_HEAL_RESERVE_NS;
    json_object_update_new(
        scenario,
        json_pack("{s:o, s:b, s:{s:I}, s:{s:s, s:{s:s}, s:O}}", "window",
                  quantity_format((window_ns / NS_PER_S + 1) * NS_PER_S,
                                  QUANTITY_SHORT),
                  "await_restarts", true, "evidence", "window_operations",
                  (json_int_t)subject_window_operations(
                      spec->subject, spec->family, s.at_ns - s.idle_ns),
                  "nemesis", "start_after", "0s", "budget", "nodes_down", "all",
                  "faults", entries));
    if (s.overlaps)
        json_object_set_new(json_object_get(scenario, "nemesis"),
                            "max_concurrent", json_integer(2));
    /* The actions and faults suit one workload. */
    json_object_del(scenario, MORE_WORKLOADS_KEY);
    walk_adapt_workload(json_object_get(scenario, "workload"));
    upgrades_keep_deleted(spec->subject->system,
                          json_object_get(scenario, "workload"));
    if (spec->rng == NULL &&
        (spec->path == UPGRADE_FULL_STOP || spec->path == UPGRADE_ROLLING))
        sketch_lower_thresholds(scenario, spec->subject);
}

/* ---- the trial ---- */

static const char *
upgrades_why_not(const struct directed_context *c)
{
    return c->subject->system->releases == NULL &&
                   !upgrades_allow(c->subject, UPGRADE_OTHER_BINARY)
               ? "the system has no 'previous' release"
               : NULL;
}

static void
upgrades_variants(const struct directed_context *c,
                  struct directed_variants *all)
{
    for (enum upgrade_path path = 0; path < UPGRADE_PATH_COUNT; path++)
        if (upgrades_allow(c->subject, path))
            directed_add_variant(
                c, all,
                (struct directed_variant){.name = upgrades_name(path),
                                          .class = upgrades_class(path),
                                          .index = path});
}

static bool
upgrades_plan_variant(struct directed_plan *p)
{
    const struct directed_context *c = p->context;

    upgrades_plan(
        &(struct upgrade_spec){.subject = c->subject,
                               .calibration = c->kinds->calibration,
                               .family = c->workload,
                               .path = (enum upgrade_path)p->variant->index,
                               .rounds = c->rounds},
        p->scenario);
    return true;
}

const struct directed_trial directed_upgrade = {
    .name = "upgrade",
    .description = "the candidate takes over the previous release's data",
    .traits = DIRECTED_BASIC | DIRECTED_EACH_WORKLOAD | DIRECTED_MIXED_IN,
    .why_not = upgrades_why_not,
    .variants = upgrades_variants,
    .plan = upgrades_plan_variant,
};
