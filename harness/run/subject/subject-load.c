/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/faults/fault-traits.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/paths.h"
#include "base/program/downstream.h"
#include "base/yaml.h"
#include "harness/run/call-faults.h"
#include "harness/run/parts.h"
#include "harness/run/slips.h"
#include "harness/run/subject/subject.h"
#include "nemesis/fault/registry.h"
#include "nemesis/plan/plan-machines.h"
#include "nodes/machine.h"
#include "systems/knobs.h"
#include "systems/leases.h"
#include "systems/program/requests.h"
#include "systems/release.h"
#include "workloads/catalog.h"

static json_t *
subject_table(const char *name, struct error *err)
{
    CLEANUP_FREE char *relative = xasprintf("scenarios/%s.yaml", name);
    CLEANUP_FREE char *path = paths_data(relative);

    return path_exists(path) ? yaml_load_file(path, err) : json_object();
}

/* ---- workloads ---- */

static bool
subject_serves(const struct subject *s, const struct workload_ops *ops)
{
    CLEANUP_FREE char *named = xasprintf(",%s,", s->target.workloads ?: "");
    CLEANUP_FREE char *name = xasprintf(",%s,", ops->name);

    return system_serves(s->system, ops->capability) ||
           (strstr(named, name) != NULL &&
            workload_is_on_request(s->system, ops->name));
}

/* A family that configures its own system suits no other. */
static int
subject_add_family(struct subject *s, const struct workload_ops *ops,
                   const json_t *row, struct error *err)
{
    CLEANUP_FREE char *name = xasprintf("families/%s", ops->name);
    json_auto_t *file = subject_table(name, err);
    json_t *system = json_object_get(file, "system"), *family;

    if (file == NULL)
        return -1;
    if (!subject_serves(s, ops) ||
        (json_is_object(system) &&
         !json_get_is(system, "name", s->system->name)))
        return 0;
    family = json_pack("{s:s, s:{s:s, s:i}}", "promise", ops->description,
                       "workload", "name", ops->name, "rate", 40);
    if (json_is_object(json_object_get(file, "workload")))
        json_object_set(family, "workload", json_object_get(file, "workload"));
    if (json_is_object(system))
        json_object_set(family, "system", system);
    json_object_update(family, (json_t *)row);
    workload_settle_clock(s->system, ops->name, family);
    workload_adapt_preset(s->system, json_object_get(family, "workload"));
    return json_object_set_new(s->families, ops->name, family);
}

/* A test command has no canary: its failures are its own evidence. */
static void
subject_add_own(struct subject *s, const char *name, json_t *promise)
{
    const json_t *own = workload_own(s->system, name);
    const char *submitter = workload_submitter(s->system, name);
    json_auto_t *canary = json_incref(json_object_get(own, "canary"));
    json_t *family = json_pack("{s:O, s:{s:s, s:i}}", "promise", promise,
                               "workload", "name", name, "rate", 40);
    bool unchecked =
        json_object_get(own, "checker") == NULL && own_model(own) == NULL;

    if (canary == NULL && unchecked && submitter != NULL)
        canary =
            json_pack("{s:s, s:s}", "function", submitter, "how", "refuse");
    if (json_is_object(canary))
        json_object_set_new(family, "canary",
                            json_pack("{s:s+, s:O}", "does", "tampered with ",
                                      json_get_text(canary, "function"),
                                      "tamper", canary));
    else if (canary != NULL || unchecked)
        json_object_set_new(family, "canary", json_false());
    json_object_set_new(s->families, name, family);
}

static int
subject_find_families(struct subject *s, struct error *err)
{
    json_auto_t *table = subject_table("derived/workloads", err);
    json_auto_t *served = workloads_of(s->system);
    const char *name;
    json_t *row;

    if (table == NULL)
        return -1;
    for (size_t i = 0; workload_registry[i] != NULL; i++)
        if (json_object_get(table, workload_registry[i]->name) == NULL)
            json_object_set_new(table, workload_registry[i]->name,
                                json_object());
    json_object_foreach (table, name, row) {
        const struct workload_ops *ops =
            workload_stock(s->system->params, name);

        if (ops != NULL && subject_add_family(s, ops, row, err) < 0)
            return -1;
    }
    json_object_foreach (served, name, row) {
        if (workload_own(s->system, name) != NULL)
            subject_add_own(s, name, row);
    }
    if (json_object_size(s->families) == 0)
        return error_set(err, ERROR_CONFIG,
                         "the 'capabilities' of system '%s' name no workload "
                         "(docs/WORKLOADS.md)",
                         s->system->name);
    return 0;
}

/* ---- faults ---- */

unsigned
subject_node_count(const struct subject *s)
{
    return node_set_count(
        layout_targets(&s->system->layout, (unsigned)s->target.node_count));
}

static bool
subject_shares_disks(const struct subject *s)
{
    struct provider p;
    bool shares;

    if (provider_open(&p, s->provider, clock_monotonic(), s->provider_params,
                      &(struct error){0}) < 0)
        return false;
    shares = machine_can(&p, MACHINE_SHARE_DISK);
    provider_close(&p);
    return shares;
}

/* A paused machine's clocks may stop, which breaks a correct lease. */
bool
subject_may_choose(const struct subject *s, const char *family,
                   const char *fault)
{
    const struct fault_ops *ops = fault_find(fault);

    if (fault_has(fault, FAULT_MAY_MOVE_CLOCKS) &&
        (!system_tolerates(s->system, "clock") ||
         (family != NULL &&
          json_get_path(s->families, family, "exempt", "clock") != NULL)))
        return false;
    if (fault_has(fault, FAULT_MAY_MOVE_CLOCKS) && family != NULL &&
        !string_is(fault_class(fault), "clock") &&
        leases_clock_skew_ns(s->system->params) > 0 &&
        json_is_true(json_get_path(s->families, family, "timed")))
        return false;
    return ops != &fault_vm_migrate_ops || subject_shares_disks(s);
}

int
subject_check_entry(const struct subject *s, json_t *entry, struct error *err)
{
    CLEANUP(plan_release) struct plan plan = {0};
    struct error lack = {0};

    if (plan_probe(s->system, entry, (unsigned)s->target.node_count, &plan,
                   err) < 0)
        return -1;
    /* What the host lacks matters only if nothing else is in the way. */
    if (plan_check_provider(&plan, s->provider, &lack) < 0 &&
        lack.kind != ERROR_ENVIRONMENT) {
        *err = lack;
        return -1;
    }
    if (plan_check_system(&plan, s->system, err) < 0 ||
        plan_check_machines(&plan, s->system, s->provider, s->provider_params,
                            err) < 0)
        return -1;
    if (!subject_may_choose(s, NULL, json_get_text(entry, "fault")))
        return error_set(err, ERROR_CONFIG, "only a scenario can ask for '%s'",
                         json_get_text(entry, "fault"));
    *err = lack;
    return lack.kind == ERROR_NONE ? 0 : -1;
}

/* Without a list, a system tolerates all classes and has declared none. */
static bool
subject_declares(const struct subject *s, const char *class)
{
    const json_t *params = s->system->params;
    bool named =
        json_array_has(json_object_get(params, SUBJECT_TOLERATES), class);
    const char *name;
    json_t *role;

    json_object_foreach (json_object_get(params, ROLES_KEY), name, role)
        named |=
            json_array_has(json_object_get(role, SUBJECT_TOLERATES), class);
    return named && system_tolerates(s->system, class);
}

/* Returns whether the system could have the entry on any provider. */
static bool
subject_suits_entry(const struct subject *s, json_t *entry)
{
    CLEANUP(plan_release) struct plan plan = {0};
    struct error ignored = {0};

    return plan_probe(s->system, entry, (unsigned)s->target.node_count, &plan,
                      &ignored) == 0 &&
           plan_check_system(&plan, s->system, &ignored) == 0;
}

static bool
subject_has_turn(const struct subject *s, const char *class,
                 const struct preset_turn *turn)
{
    return turn->gate == PRESET_ALWAYS ||
           (turn->gate == PRESET_IF_DECLARED && subject_declares(s, class)) ||
           (turn->gate == PRESET_IF_RELAYED &&
            (s->provider->traits & NODE_RELAYED) != 0);
}

/* Puts the turn's entry first in the class, if some host can inject it. */
static int
subject_prepend_turn(const struct subject *s, struct subject_class *class,
                     const struct preset_turn *turn, struct error *err)
{
    json_auto_t *entry = json_deep_copy(turn->entry);

    if (subject_node_count(s) < turn->min_nodes)
        return error_set(err, ERROR_CONFIG, "it needs at least %d nodes",
                         (int)turn->min_nodes);
    class->applies = class->applies || subject_suits_entry(s, entry);
    if (subject_check_entry(s, entry, err) < 0) {
        if (err->kind != ERROR_ENVIRONMENT ||
            !system_tolerates(s->system, class->name))
            return -1;
        string_set(&class->lack, err->text);
    }
    return json_array_insert(class->faults, 0, entry);
}

/* The first turn that needs neither a primary nor more nodes gives the reason
 * for an empty class. */
static void
subject_add_class(struct subject *s, const struct preset_class *preset)
{
    struct subject_class *class = DICT_PUT(s->classes, preset->name);
    struct error why = {0};

    class->preset = preset;
    class->faults = json_array();
    for (size_t i = preset->turns.count; i-- > 0;) {
        const struct preset_turn *turn = preset->turns.items[i];
        struct error err = {0};

        if (subject_has_turn(s, class->name, turn) &&
            subject_prepend_turn(s, class, turn, &err) < 0 &&
            (why.kind == ERROR_NONE ||
             (!json_get_is(turn->entry, "target", "primary") &&
              subject_node_count(s) >= turn->min_nodes)))
            why = err;
    }
    if (!system_tolerates(s->system, class->name)) {
        json_array_clear(class->faults);
        class->untested =
            xstrdup("'" SUBJECT_TOLERATES "' of the system does not list it");
    } else if (json_array_size(class->faults) == 0) {
        class->untested = preset->hint == NULL
                              ? xstrdup(why.text)
                              : xasprintf("%s; %s", why.text, preset->hint);
    }
}

/* A fault that meets no call could not be proven. */
static void
subject_exempt_from_calls(struct subject *s)
{
    const char *name;
    json_t *family;

    json_object_foreach (s->families, name, family) {
        json_auto_t *exempt = json_pack("{s:s}", CALL_FAULTS_CLASS,
                                        "the workload submits no jobs");

        json_object_update(exempt, json_object_get(family, "exempt"));
        if (!workload_has_effects(s->system, name))
            json_object_set(family, "exempt", exempt);
    }
}

/* Some classes need a feature of the system, or else are not even listed. */
static bool
subject_lists_class(const struct subject *s, const char *class)
{
    if (string_is(class, RELEASE_CLASS_ROLLBACK))
        return s->system->releases != NULL || subject_declares(s, class);
    if (string_is(class, CALL_FAULTS_CLASS))
        return downstream_promises_of(s->system->params).declared ||
               subject_declares(s, class);
    return !string_is(class, SYSTEM_CLASS_ADDRESS) ||
           system_tolerates(s->system, class);
}

static int
subject_find_faults(struct subject *s, struct error *err)
{
    const struct presets *presets = presets_get(err);

    if (presets == NULL)
        return -1;
    if (downstream_promises_of(s->system->params).declared)
        subject_exempt_from_calls(s);
    FOR_EACH (class, presets->classes)
        if (subject_lists_class(s, class->name))
            subject_add_class(s, class);
    return 0;
}

const char *
subject_obstacle(const struct subject *s, const char *class)
{
    const struct subject_class *own = DICT_GET(s->classes, class);

    return own == NULL ? NULL : own->untested ?: own->lack;
}

bool
subject_promises(const struct subject *s, const char *family, const char *class)
{
    const struct subject_class *own = DICT_GET(s->classes, class);

    if (own == NULL || !system_tolerates(s->system, class) ||
        json_get_path(s->families, family, "exempt", class) != NULL ||
        (s->target.node_count == 1 && own->preset->between_nodes))
        return false;
    return subject_declares(s, class) || own->untested == NULL ||
           (own->applies && !own->preset->optional);
}

json_t *
subject_filter_entries(const struct subject *s, json_t *entries)
{
    for (size_t i = json_array_size(entries); i-- > 0;)
        if (subject_check_entry(s, json_array_get(entries, i),
                                &(struct error){0}) < 0)
            json_array_remove(entries, i);
    return entries;
}

/* ---- the whole ---- */

/* Notes the functions that each promise goes without. If slips refuse only some
 * workloads, the others can run. */
static int
subject_check_requests(struct subject *s, const struct scenario *probe,
                       struct error *err)
{
    bool usable = false;
    const char *name;
    json_t *family;

    json_object_foreach (s->families, name, family) {
        CLEANUP_FREE char *note =
            requests_list_omitted(s->system->params, name);
        struct error slip = {0};

        if (slips_check(probe, name, &slip) == 0)
            usable = true;
        else
            json_object_set_new(family, "slip", json_string(slip.text));
        if (note != NULL)
            json_object_set_new(family, "omits", json_string(note));
    }
    return usable ? 0 : slips_check(probe, probe->workload, err);
}

static int
subject_resolve(struct subject *s, struct scenario *probe, struct error *err)
{
    if (parts_check_system_name(s->target.system, err) < 0 ||
        target_apply(&s->target, probe, err) < 0)
        return -1;
    s->provider = provider_need(probe->provider, err);
    if (s->provider == NULL)
        return -1;
    s->target.provider = s->provider->name;
    s->provider_params = json_incref(probe->provider_params);
    s->target.node_count = probe->node_count;
    s->system = system_new(probe->system, probe->system_params, err);
    if (s->system == NULL || system_check(s->system, err) < 0 ||
        parts_check_own(s->system, err) < 0 ||
        subject_find_families(s, err) < 0)
        return -1;
    free(probe->workload);
    probe->workload = xstrdup(subject_first_family(s));
    return parts_check(probe, err) < 0 ||
                   subject_check_requests(s, probe, err) < 0
               ? -1
               : subject_find_faults(s, err);
}

int
subject_open(struct subject *s, const struct target *target, struct error *err)
{
    json_auto_t *root = json_pack("{s:s, s:s}", "id", "x", "workload", "x");
    CLEANUP(scenario_free_p)
    struct scenario *probe = scenario_from_json("--system", root, err);

    *s = (struct subject){.target = *target, .families = json_object()};
    return probe == NULL ? -1 : subject_resolve(s, probe, err);
}

void
subject_release(struct subject *s)
{
    system_free(s->system);
    json_decref(s->families);
    FOR_EACH (class, s->classes) {
        json_decref(class->faults);
        free(class->untested);
        free(class->lack);
    }
    dict_release(&s->classes.dict);
    json_decref(s->knobs);
    json_decref(s->provider_params);
    *s = (struct subject){0};
}

const char *
subject_first_family(const struct subject *s)
{
    return json_object_iter_key(json_object_iter(s->families));
}

bool
subject_is_command(const struct subject *s, const char *family)
{
    return own_is_command(workload_own(s->system, family));
}

int64_t
subject_window_operations(const struct subject *s, const char *family,
                          int64_t window_ns)
{
    return subject_is_command(s, family) ? 0 : 1 + window_ns / NS_PER_S / 2;
}

bool
subject_has_canary(const struct subject *s, const char *family)
{
    return !json_is_false(json_get_path(s->families, family, "canary"));
}

const char *
subject_untested(const struct subject *s, const char *family, const char *class)
{
    const struct subject_class *own = DICT_GET(s->classes, class);

    return own != NULL && own->untested != NULL
               ? own->untested
               : json_string_value(
                     json_get_path(s->families, family, "exempt", class));
}

json_t *
subject_scenario(const struct subject *s, const char *family, const char *id)
{
    const json_t *own = json_get_path(s->families, family, "system");
    json_t *system =
        own == NULL ? json_string(s->target.system) : json_deep_copy(own);

    if (own == NULL)
        system = knobs_apply(system, s->knobs);
    system = knobs_apply(system, s->target.knobs);
    return json_pack(
        "{s:s, s:o, s:s, s:I, s:o, s:o*}", "id", id, "system", system,
        "provider", s->target.provider, "nodes",
        (json_int_t)s->target.node_count, "workload",
        json_deep_copy(json_get_path(s->families, family, "workload")),
        "backpressure",
        workload_has_effects(s->system, family) ? json_true() : NULL);
}

json_t *
subject_varied_knobs(const struct subject *s)
{
    json_auto_t *timeouts = system_short_timeouts(s->system);
    json_t *knobs = system_knobs(s->system), *value;
    const char *name;

    json_object_foreach (timeouts, name, value)
        json_object_del(knobs, name);
    return knobs;
}
