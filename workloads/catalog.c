/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/collections.h"
#include "base/program/downstream.h"
#include "base/program/remembers.h"
#include "systems/functions.h"
#include "systems/leases.h"
#include "systems/program/padding.h"
#include "systems/program/protocol.h"
#include "systems/program/requests.h"
#include "workloads/api.h"
#include "workloads/catalog.h"
#include "workloads/jobs.h"
#include "workloads/own/own.h"
#include "workloads/plain.h"

const struct workload_ops *
workload_stock(const json_t *system_params, const char *name)
{
    const struct workload_ops *stock = workload_find(name);
    const json_t *own = own_declaration(system_params, name);
    bool replaced = own_has_functions(own) || own_is_command(own);

    return stock != NULL && stock->yields_name && replaced ? NULL : stock;
}

const json_t *
workload_own(const struct system *s, const char *name)
{
    return workload_stock(s->params, name) == NULL
               ? own_declaration(s->params, name)
               : NULL;
}

const char *
workload_first_own(const struct system *s)
{
    const char *name, *command = NULL;
    json_t *one;

    json_object_foreach (json_object_get(s->params, OWN_KEY), name, one) {
        if (own_has_functions(one))
            return name;
        if (own_is_command(one) && command == NULL)
            command = name;
    }
    return command;
}

static void
catalog_add_own(const struct system *s, bool commands, json_t *all)
{
    const char *name;
    json_t *one;

    json_object_foreach (json_object_get(s->params, OWN_KEY), name, one) {
        if (workload_own(s, name) != NULL && own_is_command(one) == commands)
            json_object_set_new(all, name, json_string(own_description(one)));
    }
}

bool
workload_is_on_request(const struct system *s, const char *name)
{
    return workload_stock(s->params, name) == &workload_api_ops &&
           api_is_described(s);
}

json_t *
workloads_of(const struct system *s)
{
    json_t *all = json_object();

    for (const struct workload_ops *const *w = workload_registry; *w != NULL;
         w++)
        if (system_serves(s, (*w)->capability) &&
            workload_own(s, (*w)->name) == NULL)
            json_object_set_new(all, (*w)->name,
                                json_string((*w)->description));
    catalog_add_own(s, false, all);
    catalog_add_own(s, true, all);
    return all;
}

/* A scenario's parameters override the system's, and those override what
 * follows from its HTTP requests. */
static struct workload *
catalog_stock_new(const struct workload_ops *stock, const struct own_spec *spec,
                  struct error *err)
{
    const struct system *s = spec->system;
    const json_t *requests =
        json_get_path(s->params, "protocol", "requests", stock->capability);
    json_auto_t *declared = json_deep_copy(
        json_object_get(own_declaration(s->params, stock->name), "params"));
    json_auto_t *all = requests != NULL && stock->infer_params != NULL
                           ? stock->infer_params(requests)
                           : json_object();
    struct workload *w;

    json_object_update_recursive(all, declared);
    json_object_update_recursive(all, (json_t *)spec->params);
    if (json_get_int(all, PADDING_KEY) > s->value_bytes_max) {
        error_key(
            err, PADDING_KEY,
            "'" PADDING_KEY
            "' is above the 'value_bytes_max' of system '%s', which is %lld",
            s->name, (long long)s->value_bytes_max);
        return NULL;
    }
    w = stock->new_(all, spec->seed, spec->client_count, err);
    if (w == NULL)
        return NULL;
    w->keys_stated = json_object_get(declared, "keys") != NULL ||
                     json_object_get(spec->params, "keys") != NULL;
    w->system_params = s->params;
    if (stock->chooses_ttl != NULL && stock->chooses_ttl(w) &&
        json_object_get(all, "ttl_ms") == NULL)
        w->unset_params[0] = "ttl_ms";
    return w;
}

void
workload_adapt_preset(const struct system *s, json_t *preset)
{
    json_auto_t *declared = json_deep_copy(json_object_get(
        own_declaration(s->params, json_get_text(preset, "name")), "params"));

    json_object_update_existing(preset, declared);
}

struct workload *
workload_new(const struct system *s, const char *name, const json_t *params,
             uint64_t seed, unsigned client_count, struct error *err)
{
    const struct workload_ops *stock = workload_stock(s->params, name);
    const json_t *declaration = own_declaration(s->params, name);
    const struct own_spec spec = {s, name, params, seed, client_count};
    struct workload *w = NULL;

    if (stock == &workload_jobs_ops && workload_submitter(s, name) == NULL)
        error_set(err, ERROR_CONFIG,
                  "the workload 'jobs' needs %s in system.yaml "
                  "(docs/JOBS.md)",
                  downstream_promises_of(s->params).declared
                      ? "submit.job or submit.value under 'downstream: from'"
                      : "the key 'downstream'");
    else if (stock != NULL)
        w = catalog_stock_new(stock, &spec, err);
    else if (declaration == NULL)
        error_set(err, ERROR_CONFIG, "system '%s' has no workload '%s'",
                  s->name, name);
    else if (own_is_command(declaration))
        w = own_command_new(&spec, err);
    else if (json_object_get(declaration, "generator") != NULL)
        w = generated_new(&spec, err);
    else
        w = declared_new(&spec, err);
    if (w != NULL)
        w->system_params = s->params;
    return w;
}

const char *
workload_capability(const struct system *s, const char *name)
{
    const struct workload_ops *stock = workload_stock(s->params, name);

    return stock == NULL ? name : stock->capability;
}

const char *
workload_submitter(const struct system *s, const char *name)
{
    const struct downstream_promises p = downstream_promises_of(s->params);
    const json_t *own = workload_own(s, name);
    json_t *functions = own != NULL
                            ? json_object_get(own, "operations")
                            : functions_of(workload_capability(s, name));
    const char *function;
    json_t *unused;

    json_object_foreach (functions, function, unused)
        if (downstream_job_field(&p, function) != NULL)
            return function;
    return NULL;
}

bool
workload_has_effects(const struct system *s, const char *name)
{
    json_auto_t *all = workloads_of(s);
    const char *other;
    json_t *unused;

    if (!downstream_promises_of(s->params).declared)
        return false;
    if (workload_submitter(s, name) != NULL ||
        json_object_get(workload_own(s, name), "generator") != NULL)
        return true;
    json_object_foreach (all, other, unused)
        if (workload_submitter(s, other) != NULL)
            return false;
    return true;
}

bool
workload_has_own_endpoints(const struct system *s, const char *name)
{
    return protocol_name(s->params) == NULL ||
           requests_declared(s->params) != NULL ||
           workload_own(s, name) != NULL;
}

/* Ordeal's own clients give each stock workload its own table or prefix. With
 * declared requests, the user chooses. */
static bool
catalog_is_kept_apart(const struct system *s, const char *name)
{
    return s->promises.independent_workloads ||
           !workload_has_own_endpoints(s, name);
}

/* Returns the first key of the workload's own range, or -1 if it has none. All
 * but 'register' take ever new keys, so no system can have a fixed set of them,
 * unless its description says so. */
static int64_t
catalog_first_key(const struct system *s, const char *name)
{
    static const char *const ranged[] = {"register", "kv", "set", "counter",
                                         "append",   "rw", "log"};
    static constexpr int64_t range = 100'000'000;
    bool fixed = json_get_path(own_declaration(s->params, name), "params",
                               "keys") != NULL;

    for (size_t i = 0; i < ARRAY_LEN(ranged); i++)
        if (string_is(name, ranged[i]) && workload_own(s, name) == NULL &&
            (i == 0 || !fixed))
            return (int64_t)i * range;
    return -1;
}

void
workload_begin_sharing(const struct system *s, struct workload *w)
{
    w->shares_system = true;
    if (!catalog_is_kept_apart(s, w->ops->name) &&
        catalog_first_key(s, w->ops->name) > 0)
        plain_move_keys(w, catalog_first_key(s, w->ops->name));
}

int
workload_check_sharing(const struct system *s, const char *name,
                       struct error *err)
{
    const struct remembers *retries = s->promises.retries;
    const char *why;

    if (s->one_capability || s->memory_new != NULL)
        why = "the system is started for one workload";
    else if (own_is_command(workload_own(s, name)))
        why = "a test command may change any data";
    else if (workload_stock(s->params, name) == &workload_api_ops)
        why = "its comparisons need a system that rests";
    else if (workload_has_effects(s, name))
        why = "a downstream call does not say which workload caused it";
    else if (retries != NULL && retries->requests > 0)
        why = "the requests of other workloads would use up the deduplication "
              "window ('requests' in 'remembers')";
    else if (!catalog_is_kept_apart(s, name) && catalog_first_key(s, name) < 0)
        why = "other workloads may use the same objects; if each has its own "
              "data, "
              "add independent_workloads to 'promises' in system.yaml";
    else
        return 0;
    return error_set(err, ERROR_CONFIG, "'%s' cannot share a run: %s", name,
                     why);
}

bool
workload_can_burst(const struct system *s, const char *name)
{
    const json_t *own = workload_own(s, name);
    struct workload *w;
    bool can;

    if (own != NULL) /* making it could start its generator */
        return !own_is_command(own);
    w = workload_new(s, name, NULL, 0, 1, &(struct error){0});
    can = w != NULL && w->can_burst;
    if (w != NULL)
        w->ops->free(w);
    return can;
}

bool
workload_omits(const struct workload *w, const char *function)
{
    for (unsigned i = 0; i < w->unsupported_count; i++)
        if (string_is(w->unsupported[i], function))
            return true;
    return requests_omit(w->system_params, w->ops->capability, function);
}

void
workload_note_support(struct workload *w, const struct operation *op,
                      const struct attempt_result *r)
{
    const char *name;
    json_t *function;

    if (r->kind != EVENT_FAIL || !string_is(r->error, WORKLOAD_UNSUPPORTED) ||
        w->own != NULL || workload_omits(w, op->function))
        return;
    json_object_foreach (functions_of(w->ops->capability), name, function)
        if (string_is(name, op->function) &&
            json_object_get(function, "optional") != NULL &&
            w->unsupported_count < ARRAY_LEN(w->unsupported))
            w->unsupported[w->unsupported_count++] = name;
}

bool
workload_has_grants(const struct system *s, const char *name)
{
    const char *function;
    json_t *one;

    json_object_foreach (functions_of(workload_capability(s, name)), function,
                         one)
        if (json_object_get(one, "grant") != NULL &&
            workload_own(s, name) == NULL)
            return true;
    return false;
}

/* Slots with fencing tokens still show whether those rise. */
void
workload_settle_clock(const struct system *s, const char *name, json_t *row)
{
    struct workload *w;

    if (leases_clock_skew_ns(s->params) == INT64_MAX) {
        json_object_del(json_object_get(row, "exempt"), "clock");
        return;
    }
    w = workload_has_grants(s, name)
            ? workload_new(s, name, NULL, 0, 1, &(struct error){0})
            : NULL;
    if (w == NULL)
        return;
    if (w->ops->needs_clocks != NULL && w->ops->needs_clocks(w) &&
        !(w->picks && string_is(s->promises.tokens, "fencing")))
        json_object_set_new(
            row, "exempt",
            json_pack("{s:s}", "clock",
                      "a TTL depends on the clock, unless '" LEASES_SKEW_KEY
                      "' is unlimited"));
    w->ops->free(w);
}

bool
workload_can_drain(const struct system *s, const char *name)
{
    struct workload *w =
        workload_has_grants(s, name)
            ? workload_new(s, name, NULL, 0, 1, &(struct error){0})
            : NULL;
    bool can = w != NULL && w->ops->drain != NULL &&
               !(workload_omits(w, "free") && workload_omits(w, "release"));

    if (w != NULL)
        w->ops->free(w);
    return can;
}
