/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "systems/program/requests.h"
#include "workloads/catalog.h"
#include "workloads/own/own.h"

const json_t *
workload_own(const struct system *s, const char *name)
{
    return workload_find(name) == NULL ? own_declaration(s->params, name)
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
        if (workload_find(name) == NULL && own_is_command(one) == commands)
            json_object_set_new(all, name, json_string(own_description(one)));
    }
}

json_t *
workloads_of(const struct system *s)
{
    json_t *all = json_object();

    for (const struct workload_ops *const *w = workload_registry; *w != NULL;
         w++)
        if (system_serves(s, (*w)->capability))
            json_object_set_new(all, (*w)->name,
                                json_string((*w)->description));
    catalog_add_own(s, false, all);
    catalog_add_own(s, true, all);
    return all;
}

struct workload *
workload_new(const struct system *s, const char *name, const json_t *params,
             uint64_t seed, unsigned client_count, struct error *err)
{
    const struct workload_ops *stock = workload_find(name);
    const json_t *declaration = own_declaration(s->params, name);
    const struct own_spec spec = {s, name, params, seed, client_count};
    struct workload *w = NULL;

    if (stock != NULL)
        w = stock->new_(params, seed, client_count, err);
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

bool
workload_omits(const struct workload *w, const char *function)
{
    return requests_omit(w->system_params, w->ops->capability, function);
}
