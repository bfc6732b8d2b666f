/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/params.h"
#include "base/program/any-json.h"
#include "workloads/catalog.h"
#include "workloads/own/own.h"

#define OWN_PAUSE_MS_MAX 600000

const char *
own_description(const json_t *declaration)
{
    return json_get_string_or(declaration, "description",
                              own_is_command(declaration)
                                  ? "the test command passes"
                                  : "the system's own operations and checks");
}

const char *
own_directory(const struct own *o)
{
    return json_get_string_or(o->base.own, "directory",
                              json_get_string(o->system_params, "directory"));
}

void
own_init(struct own *o, const struct own_spec *spec,
         const struct workload_ops *ops)
{
    static const char *const none[] = {NULL};
    const json_t *declaration =
        own_declaration(spec->system->params, spec->name);
    const char *model = own_model(declaration);

    snprintf(o->name, sizeof(o->name), "%s", spec->name);
    o->system_params = json_incref(spec->system->params);
    o->ops = *ops;
    o->ops.name = o->ops.capability = o->name;
    o->ops.description = own_description(declaration);
    o->ops.model = model == NULL ? "none" : model;
    o->ops.transactions = json_get_is(declaration, "model", "list-append") ||
                          json_get_is(declaration, "model", "rw-register");
    o->ops.checkers = none;
    o->base.ops = &o->ops;
    o->base.own = declaration;
    o->base.can_burst = !own_is_command(declaration);
    o->client_count = spec->client_count;
    o->params = json_object();
    json_object_update(o->params, json_object_get(declaration, "params"));
    json_object_update(o->params, (json_t *)spec->params);
    for (unsigned i = 0; i < spec->client_count; i++)
        o->rng[i] = generator_stream(spec->seed, "client", i);
}

void
own_release(struct own *o)
{
    json_decref(o->system_params);
    json_decref(o->params);
    json_decref(o->setup);
    json_decref(o->final);
    free(o->base.broken);
}

bool
own_knows_param(const char *key)
{
    static const char *const keys[] = {"stay",
                                       "sticky_percent",
                                       "attempt_timeout_ms",
                                       "give_up_ms",
                                       "duplicate_percent",
                                       "impatient_percent",
                                       "impatient_timeout_ms"};

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        if (strcmp(key, keys[i]) == 0)
            return true;
    return false;
}

int
own_take_params(struct own *o, struct generator_mix *mix, bool readers,
                struct error *err)
{
    int64_t stay = 0, attempt_ms = 0, give_up_ms = 0;
    const struct generator_param known[] = {
        {"stay", 0, 1, &stay},
        {"sticky_percent", 0, 100, &o->base.sticky_percent},
        {"attempt_timeout_ms", 1, 600000, &attempt_ms},
        {"give_up_ms", 1, 600000, &give_up_ms},
        {"duplicate_percent", 0, 100, &o->base.duplicate_percent},
        GENERATOR_IMPATIENT_PARAMS(&o->base),
        GENERATOR_READER_PARAM(&o->base),
    };

    o->base.duplicate_percent = WORKLOAD_DUPLICATE_PERCENT;
    o->base.checks_duplicates =
        json_object_get(o->params, "duplicate_percent") != NULL;
    if (generator_params(o->name, o->params, known, ARRAY_LEN(known) - !readers,
                         mix, mix != NULL, err) < 0)
        return -1;
    o->base.stay = stay != 0;
    o->base.attempt_timeout_ns = attempt_ms * NS_PER_MS;
    o->base.give_up_ns = give_up_ms * NS_PER_MS;
    return 0;
}

void
own_break(struct own *o, const char *fmt, ...)
{
    char *text = xcalloc(1, 2 * ERROR_TEXT_MAX), *none = NULL;
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, 2 * ERROR_TEXT_MAX, fmt, ap);
    va_end(ap);
    if (!atomic_compare_exchange_strong(&o->base.broken, &none, text))
        free(text);
}

/* ---- operations ---- */

int
own_check_call(const char *function, const json_t *args, struct error *err)
{
    static const char *const taken[] = {"client", "mutation"};
    size_t len = strlen(function);

    if (len == 0 || len > OWN_NAME_MAX ||
        strspn(function, "abcdefghijklmnopqrstuvwxyz"
                         "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") != len)
        return error_set(err, ERROR_CONFIG,
                         "the name of a function has 1 to %d letters, digits, "
                         "_ and -, unlike '%.60s'",
                         OWN_NAME_MAX, function);
    if (strcmp(function, "status") == 0)
        return error_set(err, ERROR_CONFIG,
                         "the function 'status' is reserved; use another name");
    if (args != NULL &&
        (!json_is_object(args) || json_object_size(args) > ANY_JSON_KEYS_MAX))
        return error_key(err, "args",
                         "'args' must be a map of at most %d arguments",
                         ANY_JSON_KEYS_MAX);
    for (size_t i = 0; i < ARRAY_LEN(taken); i++)
        if (json_object_get(args, taken[i]) != NULL)
            return error_set(err, ERROR_CONFIG,
                             "the argument '%s' is reserved; use another name",
                             taken[i]);
    return 0;
}

static int
own_operation(const json_t *json, struct rng *rng, struct arena *a,
              struct operation *ret, struct error *err)
{
    static const char *const keys[] = {"function", "args", "mutation",
                                       "pause_ms", NULL};
    const json_t *mutation = json_object_get(json, "mutation");
    const json_t *args = json_object_get(json, "args");
    const char *function = json_get_string(json, "function");

    if (json_is_object(json) && params_check_keys(json, keys, err) < 0)
        return -1;
    if (function == NULL)
        return error_set(err, ERROR_CONFIG,
                         "an operation is an object with the key 'function'");
    if (mutation != NULL && !json_is_boolean(mutation))
        return error_key(err, "mutation", "'mutation' must be true or false");
    if (own_check_call(function, args, err) < 0)
        return -1;
    if (any_json_to_fields(a, args, &ret->args, err) < 0)
        return error_wrap_key(err, "args");
    ret->function = arena_strdup(a, function);
    ret->mutation = !json_is_false(mutation);
    ret->id = ret->mutation ? generator_fresh_id(rng) : (struct id128){0};
    return 0;
}

bool
own_step(struct own *o, unsigned client, const json_t *operation,
         struct arena *a, struct workload_step *ret)
{
    struct rng *rng = &o->rng[client];
    struct error err = {0};
    unsigned pause_ms = 0;

    *ret = (struct workload_step){.op.function = "", .route = ROUTE_PRIMARY};
    if (own_operation(operation, rng, a, &ret->op, &err) < 0 ||
        params_whole(operation, "pause_ms", 0, OWN_PAUSE_MS_MAX, &pause_ms,
                     &err) < 0) {
        CLEANUP_FREE char *text = json_dumps(
            operation, JSON_COMPACT | JSON_ENCODE_ANY | JSON_ENSURE_ASCII);

        own_break(o, "invalid operation %.200s: %s", text == NULL ? "" : text,
                  err.text);
        return false;
    }
    ret->pause_ns = pause_ms * NS_PER_MS;
    if (ret->op.mutation)
        rng_below(rng, 100); /* keeps the operations of stored seeds */
    return true;
}

bool
own_setup_step(struct own *o, struct arena *a, struct workload_step *ret)
{
    const json_t *operation = json_array_get(o->setup, o->set_up);

    o->set_up += operation != NULL;
    return operation != NULL && own_step(o, 0, operation, a, ret);
}

bool
own_final_step(struct own *o, unsigned *cursor, struct arena *a,
               struct workload_step *ret)
{
    json_t *operation = json_array_get(o->final, *cursor);

    if (operation == NULL)
        return false;
    (*cursor)++;
    if (json_get_bool(operation, "mutation")) {
        own_break(o, "the final read '%.40s' is a mutation",
                  json_get_text(operation, "function"));
        return false;
    }
    json_object_set_new(operation, "mutation", json_false());
    return own_step(o, 0, operation, a, ret);
}

int
workload_own_operation(const json_t *declaration, const char *function,
                       const json_t *args, struct rng *rng, struct arena *a,
                       struct operation *ret, struct error *err)
{
    const json_t *one = json_get_path(declaration, "operations", function);
    json_auto_t *json =
        json_pack("{s:s, s:O*, s:O*}", "function", function, "args", args,
                  "mutation", json_object_get(one, "mutation"));

    if (one == NULL)
        return error_set(err, ERROR_CONFIG,
                         "the workload has no '%s' among its 'operations'",
                         function);
    return own_operation(json, rng, a, ret, err);
}
