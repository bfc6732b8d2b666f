/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "base/text/quantity.h"
#include "base/yaml.h"
#include "harness/run/adhoc.h"
#include "harness/run/parts.h"
#include "harness/run/subject/subject.h"
#include "harness/scenario/scenario-compose.h"
#include "harness/scenario/system-path.h"
#include "nemesis/plan/schedule.h"
#include "workloads/catalog.h"

#define ADHOC_WINDOW_NS (60 * NS_PER_S)
#define ADHOC_WALK_WINDOW_NS (1800 * NS_PER_S) /* it ends when it is done */
#define ADHOC_RATE 40
/* One operation in so long is the least evidence for a pass. */
#define ADHOC_OPERATION_NS (2 * NS_PER_S)
#define ADHOC_ID_MAX 100

static const char *
adhoc_first_workload(const struct system *system)
{
    for (const char *const *c = system->capabilities; *c != NULL; c++)
        for (size_t i = 0; workload_registry[i] != NULL; i++)
            if (strcmp(workload_registry[i]->capability, *c) == 0)
                return workload_registry[i]->name;
    return workload_first_own(system); /* parts_system() saw to one */
}

/* Returns the system that the workload's family is made for, with parameters.
 */
static json_t *
adhoc_family_system(const json_t *family)
{
    json_t *system = json_object_get(family, "system");

    return json_is_object(system)
               ? json_deep_copy(system)
               : json_pack("{s:s}", "name",
                           json_get_string_or(family, "system",
                                              SCENARIO_SYSTEM_DEFAULT));
}

/* A path is pinned, so that the bundle's scenario runs from anywhere. */
static json_t *
adhoc_system(const char *name, const json_t *family)
{
    json_t *system = adhoc_family_system(family);
    const char *argument;

    if (name != NULL && !json_get_is(system, "name", name)) {
        json_object_clear(system);
        json_object_set_new(system, "name", system_path_pinned(name));
    }
    argument = system_crash_argument(json_get_text(system, "name"));
    if (argument != NULL && json_object_size(system) == 1)
        json_object_set_new(system, "arguments", json_pack("[s]", argument));
    return system;
}

/* A family that expects a finding is tuned to a bug of its own system. Other
 * systems, and workloads without a family, get the parameters of their gates,
 * if there are any. */
static json_t *
adhoc_params(const char *workload, const char *system, const json_t *family)
{
    struct error reported_by_gates = {0};
    json_auto_t *general = NULL;

    if (family == NULL ||
        (system != NULL && json_object_get(family, "expect") != NULL &&
         !json_get_is(family, "system", system)))
        general = yaml_load_data(ADHOC_WORKLOADS, &reported_by_gates);
    return json_incref(json_get_path(general, workload, "workload")
                           ?: json_object_get(family, "workload"));
}

/* Returns a scenario without faults; a family supplies tuned parameters. */
static json_t *
adhoc_root(const char *workload, const char *system, int64_t window_ns)
{
    struct error none = {0};
    json_auto_t *family = scenario_family(workload, &none);
    json_auto_t *params = adhoc_params(workload, system, family);

    return json_pack("{s:s, s:o, s:o, s:o, s:{s:I}}", "id", "adhoc", "system",
                     adhoc_system(system, family), "workload",
                     params != NULL ? json_incref(params)
                                    : json_pack("{s:s, s:i}", "name", workload,
                                                "rate", ADHOC_RATE),
                     "window", quantity_of_ns(window_ns), "evidence",
                     "operations",
                     (json_int_t)(1 + window_ns / ADHOC_OPERATION_NS));
}

/* Loads the object, for a look at its system, provider and node count. */
static struct system *
adhoc_resolve(const json_t *root, const struct target *t, struct scenario **ret,
              struct error *err)
{
    struct target rest = *t;
    struct scenario *s = *ret = scenario_from_json(NULL, root, err);

    rest.system = NULL;
    if (s == NULL || target_apply(&rest, s, err) < 0)
        return NULL;
    return parts_system(s, err);
}

/* Returns whether a planned fault needs nodes that the provider cannot make. */
static bool
adhoc_needs_more(const json_t *root, const struct scenario *s,
                 const struct system *system,
                 const struct provider_ops *provider)
{
    CLEANUP(plan_release) struct plan plan = {0};
    struct error reported_later = {0};
    unsigned traits = 0;

    plan_build_for(system, json_object_get(root, "nemesis"), 0, s->window_ns,
                   (unsigned)s->node_count, &plan, &reported_later);
    for (size_t i = 0; i < plan.entry_count; i++)
        traits |= plan.entries[i].ops->nodes;
    return (traits & ~provider->traits) != 0;
}

static int
adhoc_complete(json_t *root, json_t *untested, const struct adhoc *a,
               const struct target *t, struct error *err)
{
    const struct provider_ops *provider =
        provider_need(t->provider == NULL ? TARGET_LOCAL : t->provider, err);
    CLEANUP(scenario_free_p) struct scenario *s = NULL;
    CLEANUP(system_free_p) struct system *system = NULL;

    if (provider == NULL || (system = adhoc_resolve(root, t, &s, err)) == NULL)
        return -1;
    json_object_set_new(root, "id",
                        json_sprintf("%s-%s", s->system, a->workload));
    workload_adapt_preset(system, json_object_get(root, "workload"));
    json_object_set_new(root, SCENARIO_ADAPTIVE_KEY, json_true());
    if (workload_has_effects(system, a->workload))
        json_object_set_new(root, "backpressure", json_true());
    /* One run of a test command may take the whole window. */
    if (own_is_command(workload_own(system, a->workload)))
        json_object_set_new(json_object_get(root, "evidence"), "operations",
                            json_integer(1));
    json_object_set_new(root, "nodes", json_integer((json_int_t)s->node_count));
    if (adhoc_add_nemesis(root, a, system, provider, (unsigned)s->node_count,
                          untested, err) < 0)
        return error_wrap(err, "--nemesis");
    json_object_set_new(
        root, "id",
        json_sprintf("%.*s", ADHOC_ID_MAX, json_get_string(root, "id")));
    json_object_set_new(
        root, "provider",
        json_string(t->provider == NULL &&
                            adhoc_needs_more(root, s, system, provider)
                        ? PROVIDER_DEFAULT
                        : provider->name));
    return 0;
}

/* Returns the workload's name, checked, or the default. The caller frees. */
static char *
adhoc_workload(const char *name, const struct target *t, struct error *err)
{
    struct error unknown = {0};
    json_auto_t *root = adhoc_root("", t->system, ADHOC_WINDOW_NS);
    CLEANUP(scenario_free_p) struct scenario *s = NULL;
    CLEANUP(system_free_p) struct system *system = NULL;

    if (name != NULL && parts_check_workload_name(name, &unknown) == 0)
        return xstrdup(name);
    system = adhoc_resolve(root, t, &s, err);
    if (system == NULL ||
        (name != NULL && parts_check_served(system, name, err) < 0))
        return NULL;
    return xstrdup(name != NULL ? name : adhoc_first_workload(system));
}

struct scenario *
adhoc_scenario(const struct adhoc *given, const struct target *t,
               struct error *err)
{
    struct adhoc a = *given;
    CLEANUP_FREE char *workload = adhoc_workload(a.workload, t, err);
    json_auto_t *root = NULL, *untested = json_array();
    struct scenario *s;

    if (a.window_ns == 0)
        a.window_ns = adhoc_walks(&a) ? ADHOC_WALK_WINDOW_NS : ADHOC_WINDOW_NS;
    if (workload == NULL)
        return NULL;
    a.workload = workload;
    a.window_may_grow = given->window_ns == 0 && !adhoc_walks(&a);
    if (adhoc_trial(given, t, untested, &root, err) < 0)
        return NULL;
    if (root == NULL) {
        root = adhoc_root(a.workload, t->system, a.window_ns);
        if (!adhoc_walks(&a))
            json_object_set_new(root, "await_restarts", json_true());
        if (adhoc_complete(root, untested, &a, t, err) < 0)
            return NULL;
    }
    s = scenario_from_json(NULL, root, err);
    if (s == NULL)
        return NULL;
    s->standard_faults = a.nemesis == NULL;
    if (json_array_size(untested) > 0)
        s->untested_faults = TAKE(untested);
    return s;
}

/* ---- the scope ---- */

static int
adhoc_open_subject(struct subject *subject, const struct scenario *s,
                   struct target t, struct error *err)
{
    t.system = t.system ?: s->system;
    t.provider = s->provider;
    t.workloads = s->workload;
    t.node_count = s->node_count;
    return subject_open(subject, &t, err);
}

static bool
adhoc_plans_class(json_t *schedule, const char *class)
{
    const char *key, *fault = json_get_string(schedule, "fault");
    bool found = false;
    json_t *inner;
    size_t i;

    if (fault != NULL)
        return string_is(fault_class(fault), class);
    json_object_foreach (schedule, key, inner)
        found |= adhoc_plans_class(inner, class);
    json_array_foreach (schedule, i, inner)
        found |= adhoc_plans_class(inner, class);
    return found;
}

int
adhoc_scope(const struct scenario *s, const struct target *t, bool brief,
            struct scope *ret, struct error *err)
{
    CLEANUP(subject_release) struct subject subject = {0};
    CLEANUP(strings_release) struct strings workloads = {0};
    CLEANUP(scope_release) struct scope all = {0};

    if (brief && s->untested_faults == NULL)
        return 0;
    if (adhoc_open_subject(&subject, s, *t, err) < 0)
        return -1;
    strings_append(&workloads, s->workload);
    scope_add(&all, &subject, &workloads);
    FOR_EACH (p, all) {
        const json_t *lack =
            json_array_find(s->untested_faults, "class", p->class ?: "");

        if (lack != NULL)
            scope_put(ret, NULL, p->class,
                      p->obstacle ?: json_get_text(lack, "reason"));
        else if (!brief && adhoc_plans_class(s->schedule, p->class))
            scope_put(ret, NULL, p->class, NULL);
    }
    scope_require_main_kinds(ret, &subject, NULL);
    return 0;
}

int
adhoc_add_workloads(const struct scenario *s, const struct target *t,
                    struct strings *workloads, struct error *err)
{
    CLEANUP(subject_release) struct subject subject = {0};
    CLEANUP(scope_release) struct scope all = {0};

    if (adhoc_open_subject(&subject, s, *t, err) < 0)
        return -1;
    scope_add(&all, &subject, NULL);
    FOR_EACH (p, all)
        if (p->workload != NULL)
            strings_add(workloads, p->workload);
    return 0;
}
