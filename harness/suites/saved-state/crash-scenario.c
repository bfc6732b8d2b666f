/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns a state into a scenario: the faults before its crashes, and a held
 * trigger for each crash. The first one waits for the last of those faults, and
 * each later one for the one before. Other crashes of a walk are left out,
 * since they disturb the episode.
 *
 * The first crash is required, so a run that never reaches it does not pass.
 */
#include "config.h"

#include <sys/param.h>

#include "artifacts/bundle.h"
#include "base/json-get.h"
#include "base/text/quantity.h"
#include "harness/scenario/readable.h"
#include "harness/scenario/scenario.h"
#include "harness/scenario/system-path.h"
#include "harness/suites/saved-state/saved-internal.h"
#include "harness/suites/shrink/happened.h"
#include "harness/suites/shrink/smaller.h"
#include "harness/suites/shrink/state.h"

#define RERUN_ATTEMPTS 3
#define RERUN_DOWN_NS (100 * NS_PER_MS)
#define RERUN_RECOVERY_NS (4 * NS_PER_S)

static const char *const rerun_labels[CRASH_DEPTH_MAX] = {
    "first-crash", "second-crash", "third-crash"};

/* The event from which a crash is timed. */
struct rerun_anchor {
    const char *label, *step; /* NULL: the start of the window */
    bool on_node;
    int64_t time_ns;
};

/* An episode that goes on after a crash of the walk needs that whole walk. */
static bool
rerun_needs_walk(const struct plan *plan)
{
    for (size_t i = 0; i < plan->entry_count; i++)
        if (json_object_get(plan->entries[i].on, "crashes") != NULL)
            return true;
    return false;
}

/* Prefers the last fault on the crashing node, unless that was long over. */
static const struct saved_fault *
rerun_choose_fault(const struct saved *s, int64_t before_ns)
{
    const struct saved_fault *best = NULL;

    FOR_EACH (f, s->faults) {
        if (f->ran->id < 1 || (size_t)f->ran->id > s->plan.entry_count ||
            f->ran->proved_ns == 0 || f->ran->injected_ns.value > before_ns ||
            smaller_at_crash_point(&s->plan.entries[f->ran->id - 1]))
            continue;
        if (best == NULL || node_set_has(f->nodes, s->story.node) ||
            !node_set_has(best->nodes, s->story.node) ||
            best->ran->proved_healed_ns < faults_began_ns(f->ran))
            best = f;
    }
    return best;
}

/* A recovery begins before its heal is recorded, hence the earlier step. */
static struct rerun_anchor
rerun_label_anchor(struct saved *s, int64_t window_ns)
{
    const struct crash_operation *op = saved_last_operation(s->story.crashes);
    int64_t before_ns = MIN(s->episode_ns, op == NULL ? 0 : op->time_ns);
    const struct saved_fault *f = rerun_choose_fault(s, before_ns);
    struct plan_entry *all = s->plan.entries, *own;
    bool healing;

    if (f == NULL || rerun_needs_walk(&s->plan))
        return (struct rerun_anchor){.time_ns = window_ns};
    own = &all[f->ran->id - 1];
    for (struct plan_entry *e = all; e < all + s->plan.entry_count; e++)
        if (e->label[0] == '\0' &&
            (e == own || (e->trigger != 0 && e->trigger == own->trigger)))
            snprintf(e->label, sizeof(e->label), "prelude");
    healing = f->ran->proved_before_heal_ns != 0 &&
              f->ran->proved_before_heal_ns <= before_ns;
    return (struct rerun_anchor){
        own->label,
        fault_stage_names[healing ? FAULT_STAGE_PROVED_BEFORE_HEAL
                                  : FAULT_STAGE_INJECTED],
        node_set_has(f->nodes, s->story.node),
        healing ? f->ran->proved_before_heal_ns : f->ran->injected_ns.value};
}

static void
rerun_append(struct plan *plan, const struct plan_entry *e, unsigned times)
{
    for (unsigned i = 0; i < times; i++) {
        struct plan_entry *copy = smaller_append(plan, e);

        copy->until_ns = plan->window_ns;
        if (smaller_in_episode(copy))
            json_object_set_new(copy->on, "repeats", json_integer(times));
    }
}

/* Episodes end by events, so they keep their patience. The steps of the last
 * one follow its first entry, and are repeated. */
static struct plan
rerun_keep_episodes(const struct saved *s, const struct happened_run *run,
                    size_t last)
{
    struct plan plan = smaller_empty(&s->plan);
    const struct plan_entry *all = s->plan.entries;

    for (size_t i = 0; i < s->plan.entry_count; i++) {
        int64_t begun_ns = run->entries[i + 1].begun_ns;

        if (begun_ns != 0 && begun_ns <= s->episode_ns &&
            (i == 0 || all[i].trigger != all[i - 1].trigger))
            rerun_append(&plan, &all[i],
                         all[i].trigger >= all[last].trigger ? RERUN_ATTEMPTS
                                                             : 1);
    }
    return plan;
}

/* Returns the faults before the crashes. */
static struct plan
rerun_keep_prelude(const struct saved *s, struct happened_run *run,
                   bool *ret_episodes)
{
    CLEANUP(happened_release) struct happened h = {0};
    size_t last = SIZE_MAX;

    for (size_t i = 0; i < s->plan.entry_count; i++) {
        int64_t *begun_ns = &run->entries[i + 1].begun_ns;

        if (smaller_at_crash_point(&s->plan.entries[i]) ||
            *begun_ns > s->episode_ns)
            *begun_ns = 0;
        if (*begun_ns != 0 && smaller_in_episode(&s->plan.entries[i]))
            last = i;
    }
    *ret_episodes = last != SIZE_MAX;
    if (*ret_episodes && rerun_needs_walk(&s->plan))
        return smaller_copy(&s->plan);
    if (*ret_episodes)
        return rerun_keep_episodes(s, run, last);
    run->anomaly_ns = s->episode_ns;
    h = happened_of(run, &s->plan);
    h.plan.window_ns += s->story.crash_count * RERUN_RECOVERY_NS;
    return smaller_copy(&h.plan);
}

/* Returns the first link of a crash's chain, or NULL if it needs none. */
static json_t *
rerun_first_link(const struct rerun_anchor *anchor, int64_t delay_ns)
{
    json_t *after = delay_ns < NS_PER_MS ? NULL : quantity_of_ns(delay_ns);

    if (anchor->label != NULL)
        return json_pack("{s:s, s:s, s:o*}", "fault", anchor->label, "step",
                         anchor->step, "after", after);
    return json_pack("{s:s, s:o}", "event", "ok", "after", after);
}

/* A chain that misses its operation goes on waiting on that node. So each
 * repeat of the fault that it follows gets a chain of its own. */
static void
rerun_append_crash(struct plan *plan, struct plan_entry *e, unsigned times)
{
    json_t *first = json_array_get(e->on, 0);
    unsigned repeats = 0;

    for (size_t i = 0; i < plan->entry_count; i++)
        repeats += json_get_is(first, "fault", plan->entries[i].label);
    rerun_append(plan, e, repeats < times ? times : 1);
    for (unsigned nth = 2; repeats >= times && nth <= times; nth++) {
        json_object_set_new(first, "nth", json_integer(nth));
        e->trigger++;
        rerun_append(plan, e, 1);
    }
}

static int
rerun_add_crash(struct saved *s, unsigned index,
                const struct rerun_anchor *anchor, unsigned times,
                struct plan *plan, struct error *err)
{
    const struct crash *c = &s->story.crashes[index];
    json_auto_t *links = NULL;
    json_auto_t *params =
        json_pack("{s:s*, s:o*}", "policy",
                  c->policy == CUT_KEEP ? NULL : cut_policy_name(c->policy),
                  "percent", c->names_only ? json_integer(0) : NULL);
    struct plan_entry e = {
        .ops = fault_find(c->policy == CUT_KEEP ? "kill" : "power-cut"),
        .params = params,
        .duration_ns = RERUN_DOWN_NS,
        .trigger = (unsigned)s->plan.entry_count + index * RERUN_ATTEMPTS + 1};
    struct saved_aim aim;
    json_t *first;

    if (saved_aim_crash(s, index, anchor->time_ns, &aim, err) < 0)
        return -1;
    e.on = links = aim.links;
    first = json_array_get(links, 0);
    if (anchor->label == NULL)
        json_object_del(first, "node");
    else if (!anchor->on_node)
        json_object_set_new(first, "node", json_string("others"));
    /* Nodes of another role may have files of the same names. */
    if (!anchor->on_node && s->recording->system->parts != NULL)
        json_object_set_new(first, "node",
                            json_sprintf("n%u", s->story.node + 1));
    for (size_t i = 0; index == 0 && c->at_ns < s->recording->first_ns &&
                       anchor->label == NULL && i < json_array_size(links);
         i++)
        json_object_set_new(json_array_get(links, i), "during",
                            json_string("first-start"));
    json_array_insert_new(links, 0, rerun_first_link(anchor, aim.delay_ns));
    snprintf(e.label, sizeof(e.label), "%s", rerun_labels[index]);
    snprintf(e.target, sizeof(e.target), "%s",
             index == 0 && s->story.all_nodes ? "all" : "event");
    rerun_append_crash(plan, &e, times);
    return 0;
}

/* Makes the first entry with that label required. */
static bool
rerun_require(json_t *value, const char *label)
{
    const char *key;
    json_t *item;
    size_t i;

    if (json_get_is(value, "label", label))
        return json_object_set(value, "optional", json_false()) == 0;
    json_array_foreach (value, i, item)
        if (rerun_require(item, label))
            return true;
    json_object_foreach (value, key, item)
        if (rerun_require(item, label))
            return true;
    return false;
}

static int
rerun_save(struct saved *s, const struct plan *plan, unsigned phases,
           struct error *err)
{
    const struct recording *r = s->recording;
    CLEANUP(manifest_release)
    struct manifest manifest = manifest_load(r->bundle);
    json_auto_t *scenario = NULL;
    json_auto_t *base = shrink_bundle_scenario(r->bundle, &manifest, err);
    const struct search_case c = {
        .repeats = phases,
        .clients = (unsigned)strtoul(
            manifest_option(&manifest, "clients") ?: "1", NULL, 10)};
    CLEANUP(buf_release) struct buf story = {.max = SAVED_TEXT_BYTES_MAX};
    CLEANUP(buf_release) struct buf text = {.max = SAVED_TEXT_BYTES_MAX};
    CLEANUP(plan_release) struct plan built = {0};
    json_t *schedule;

    if (base == NULL)
        return -1;
    scenario = smaller_scenario(base, plan, &c);
    schedule = json_object_get(scenario, "nemesis");
    json_object_del(scenario, "skip_crash_points");
    json_object_set_new(scenario, "provider", json_string(r->provider->name));
    json_object_set_new(scenario, "disk_model",
                        json_string(DISK_MODEL_NAMES[r->scenario->disk_model]));
    rerun_require(schedule, rerun_labels[0]);
    if (plan_build_for(r->system, schedule, 1, plan->window_ns * phases,
                       r->node_count, &built, err) < 0)
        return -1;
    system_paths_make_portable(
        json_object_get(scenario, "system"),
        arena_printf(&s->arena, "%s/" STATE_SCENARIO, s->dir), true);
    saved_summarize(s, &story);
    buf_puts(&story, "\n" SAVED_SCENARIO_ADVICE);
    readable_scenario(scenario,
                      s->failure.symptom == SAVED_EXIT ? "failed start"
                                                       : "bad recovery",
                      buf_text(&story), &text);
    return saved_write(s, STATE_SCENARIO, &text, 0644, err);
}

/* No file operation stands for a response that overtakes a held call. */
static bool
rerun_needs_early_ack(const struct saved *s)
{
    FOR_EACH (f, s->faults)
        if (f->at_early_ack && !s->is_swept && saved_needs_client(s))
            return true;
    return false;
}

int
saved_write_scenario(struct saved *s, struct error *err)
{
    CLEANUP(happened_run_release)
    struct happened_run run =
        happened_run_load(s->recording->bundle, s->plan.entry_count, NULL);
    struct rerun_anchor anchor = rerun_label_anchor(s, run.window_ns);
    const struct crash *crashes = s->story.crashes;
    bool episodes;
    CLEANUP(plan_release)
    struct plan plan = rerun_keep_prelude(s, &run, &episodes);

    if (s->plan.node_count == 0)
        return error_set(err, ERROR_CONFIG, "the run has no plan");
    if (rerun_needs_early_ack(s))
        return rerun_save(s, &s->plan, 1, err);
    plan.concurrent_max = PLAN_CONCURRENT_MAX;
    plan.nodes_down_max = plan_target_count(&plan);
    for (unsigned i = 0; i < s->story.crash_count; i++) {
        /* The log of a recovery has its own clock. */
        if (i > 0)
            anchor = (struct rerun_anchor){
                rerun_labels[i - 1], fault_stage_names[FAULT_STAGE_PROVED],
                true,
                string_is(crashes[i].log, crashes[i - 1].log)
                    ? crashes[i - 1].at_ns + 1
                    : 0};
        if (rerun_add_crash(s, i, &anchor, episodes ? RERUN_ATTEMPTS : 1, &plan,
                            err) < 0)
            return -1;
    }
    return rerun_save(s, &plan, episodes ? 1 : RERUN_ATTEMPTS, err);
}
