/* SPDX-License-Identifier: Apache-2.0 */
/* Plans the directed trial that --nemesis names. */
#include "config.h"

#include <string.h>

#include "base/buf.h"
#include "base/json-get.h"
#include "harness/run/adhoc.h"
#include "harness/run/directed/table.h"
#include "harness/run/directed/upgrades.h"
#include "harness/run/subject/sketch.h"
#include "harness/scenario/scenario-compose.h"
#include "harness/scenario/system-path.h"
#include "nemesis/plan/fault-names.h"

struct adhoc_trial {
    json_t *system;
    struct subject subject;
    struct calibration calibration;
    struct kinds kinds;
    struct strings workloads;
    struct directed_context context;
    struct directed_variants variants;
    const struct directed_trial *trial;
};

static void
adhoc_trial_release(struct adhoc_trial *d)
{
    directed_variants_release(&d->variants);
    strings_release(&d->workloads);
    kinds_release(&d->kinds);
    subject_release(&d->subject);
    json_decref(d->system);
}

static int
adhoc_trial_open(struct adhoc_trial *d, const struct target *given,
                 struct error *err)
{
    struct target t = *given;

    /* The scenario of the bundle must run from anywhere. */
    d->system = system_path_pinned(t.system ?: SCENARIO_SYSTEM_DEFAULT);
    t.system = json_string_value(d->system);
    t.provider = t.provider ?: TARGET_LOCAL;
    if (subject_open(&d->subject, &t, err) < 0)
        return -1;
    d->calibration = calibration_assumed(&d->subject);
    return kinds_open(&d->kinds, &d->subject, &d->calibration, KINDS_DEFAULT,
                      err);
}

/* Lists the trial's variants for the workload, or with NULL for its best one.
 * Returns why there is none, or NULL. */
static const char *
adhoc_trial_offer(struct adhoc_trial *d, const struct directed_trial *trial,
                  const char *workload)
{
    directed_variants_release(&d->variants);
    strings_release(&d->workloads);
    d->trial = trial;
    d->workloads = directed_workloads(trial, &d->kinds, NULL);
    strings_append(&d->workloads, subject_first_family(&d->subject));
    d->context =
        directed_context_of(&d->kinds, workload ?: d->workloads.items[0]);
    if (json_object_get(d->subject.families, d->context.workload) == NULL)
        return "the system does not have this workload";
    return directed_offer(trial, &d->context, &d->variants);
}

/* Returns the scenario, or NULL. 'window_ns' is what the user wants, or 0. */
static json_t *
adhoc_trial_plan_rounds(const struct adhoc_trial *d,
                        const struct directed_variant *v, int64_t window_ns)
{
    const struct directed_context *c = &d->context;
    CLEANUP_FREE char *id =
        xasprintf("%s-%s-%s", d->subject.system->name, c->workload, v->name);
    json_auto_t *root = subject_scenario(&d->subject, c->workload, id);
    struct rng rng = directed_rng_of(id);
    CLEANUP(directed_plan_release)
    struct directed_plan p = {
        .context = c, .variant = v, .scenario = root, .rng = &rng};

    directed_adapt_load(d->trial, &p);
    if (!directed_plan(d->trial, &p))
        return NULL;
    if (window_ns > (p.elastic ? 0 : sketch_window_ms(root) * NS_PER_MS))
        sketch_set_window(root, window_ns / NS_PER_MS);
    json_object_set_new(root, "await_restarts", json_true());
    return TAKE(root);
}

/* Returns the most thorough form that fits the window, or else the briefest. */
static json_t *
adhoc_trial_plan(struct adhoc_trial *d, const struct directed_variant *v,
                 int64_t window_ns)
{
    for (unsigned rounds = window_ns == 0 ? 0 : DIRECTED_ROUNDS_MAX;;
         rounds--) {
        json_auto_t *root = NULL;

        d->context.rounds = rounds;
        root = adhoc_trial_plan_rounds(d, v, window_ns);
        if (rounds == 0 || root == NULL ||
            sketch_window_ms(root) * NS_PER_MS <= window_ns)
            return TAKE(root);
    }
}

/* Returns the variants that the nodes can have. */
static struct strings
adhoc_trial_list_possible(struct adhoc_trial *d)
{
    struct strings names = {0};

    FOR_EACH (v, d->variants) {
        json_auto_t *root = adhoc_trial_plan(d, v, 0);

        if (root != NULL)
            strings_append(&names, v->name);
    }
    return names;
}

/* Plans the variant with this name, or the first one of the trial with it. */
static json_t *
adhoc_trial_choose(struct adhoc_trial *d, const struct adhoc *a,
                   json_t *untested)
{
    CLEANUP(strings_release) struct strings names = {0};
    CLEANUP(buf_release) struct buf others = {.max = 4096};

    if (!string_is(a->nemesis, d->trial->name))
        return adhoc_trial_plan(d, DICT_GET(d->variants, a->nemesis),
                                a->window_ns);
    names = adhoc_trial_list_possible(d);
    for (size_t i = 1; i < names.count; i++)
        buf_printf(&others, "%s%s", i == 1 ? "" : ", ", names.items[i]);
    if (names.count > 1)
        json_array_append_new(
            untested,
            json_pack("{s:s+, s:s, s:s, s:s}", "fault", "the rest of ",
                      d->trial->name, "class", d->trial->name, "reason",
                      buf_text(&others), "remedy", "name each with --nemesis"));
    return names.count == 0
               ? NULL
               : adhoc_trial_plan(d, DICT_GET(d->variants, names.items[0]),
                                  a->window_ns);
}

/* Returns whether the word is a fault, a class or a shipped nemesis. */
static bool
adhoc_trial_is_shadowed(const char *given)
{
    CLEANUP_FREE char *word = fault_names_translate(given, FAULT_NAMES_RUN);
    json_auto_t *shipped = scenario_nemesis(word, &(struct error){0});

    return shipped != NULL || fault_names_resolve(word) != NULL;
}

/* Faults and shipped nemeses keep their names. But those that are named after
 * an upgrade cannot reach a previous release. */
int
adhoc_trial(const struct adhoc *a, const struct target *t, json_t *untested,
            json_t **ret, struct error *err)
{
    CLEANUP(adhoc_trial_release) struct adhoc_trial d = {0};
    struct target named = *t;
    bool shadowed;

    if (a->nemesis == NULL || strpbrk(a->nemesis, ",: ") != NULL ||
        adhoc_walks(a))
        return 0;
    shadowed = adhoc_trial_is_shadowed(a->nemesis);
    if (shadowed && !upgrades_have_name(a->nemesis))
        return 0;
    named.workloads = a->workload;
    if (adhoc_trial_open(&d, &named, err) < 0)
        return -1;
    if (shadowed && d.subject.system->releases == NULL)
        return 0;
    FOR_EACH (trial, directed_table) {
        const char *why = adhoc_trial_offer(&d, trial, a->workload);

        if (strings_have(&d.variants.barred, a->nemesis))
            why = DIRECTED_IMPOSSIBLE;
        else if (!string_is(trial->name, a->nemesis) &&
                 DICT_GET(d.variants, a->nemesis) == NULL)
            continue;
        if (why == NULL && (*ret = adhoc_trial_choose(&d, a, untested)) != NULL)
            return 0;
        return error_set(
            err, ERROR_CONFIG,
            "--nemesis: the directed trial '%s' does not apply: %s", a->nemesis,
            why ?: DIRECTED_IMPOSSIBLE);
    }
    return 0;
}

static json_t *
adhoc_trial_describe(struct adhoc_trial *d, const char *variant)
{
    json_auto_t *root = adhoc_trial_plan(d, DICT_GET(d->variants, variant), 0);
    CLEANUP_FREE char *knobs =
        json_dumps(sketch_knobs(root), JSON_REAL_PRECISION(15));
    bool whole = string_is(variant, d->trial->name);

    return json_sprintf("%s%s%s%s", whole ? "" : "a variant of ",
                        whole ? d->trial->description : d->trial->name,
                        knobs == NULL ? "" : "; sets ", knobs ?: "");
}

json_t *
adhoc_list_trials(const char *system)
{
    CLEANUP(adhoc_trial_release) struct adhoc_trial d = {0};
    bool opened = system != NULL &&
                  adhoc_trial_open(&d, &(struct target){.system = system},
                                   &(struct error){0}) == 0;
    json_t *all = json_object();

    FOR_EACH (trial, directed_table) {
        const char *why = opened ? adhoc_trial_offer(&d, trial, NULL) : NULL;
        CLEANUP(strings_release)
        struct strings names = adhoc_trial_list_possible(&d);

        json_object_set_new(
            all, trial->name,
            opened && names.count == 0
                ? json_sprintf("does not apply: %s", why ?: DIRECTED_IMPOSSIBLE)
                : json_string(trial->description));
        FOR_EACH (name, names)
            json_object_set_new(all, name, adhoc_trial_describe(&d, name));
    }
    return all;
}
