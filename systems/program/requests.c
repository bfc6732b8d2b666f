/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/buf.h"
#include "base/json-get.h"
#include "systems/functions.h"
#include "systems/own.h"
#include "systems/program/protocol.h"
#include "systems/program/requests.h"

json_t *
requests_declared(const json_t *params)
{
    return json_get_path(params, PROTOCOL_KEY, "requests");
}

bool
requests_omit(const json_t *params, const char *workload, const char *function)
{
    const json_t *all = requests_declared(params);

    if (json_is_false(json_get_path(params, PROTOCOL_KEY, "cas")))
        return strcmp(function, "cas") == 0;
    return all != NULL && json_get_path(all, workload, function) == NULL;
}

/* Returns NULL if only a generator knows them. */
static json_t *
requests_functions(const json_t *params, const char *workload)
{
    const json_t *own = own_declaration(params, workload);

    return own_has_functions(own) ? json_object_get(own, "operations")
                                  : functions_of(workload);
}

char *
requests_list_omitted(const json_t *params, const char *workload)
{
    struct buf names = {.max = ERROR_TEXT_MAX};
    json_t *all = requests_functions(params, workload), *function;
    const char *name,
        *why = requests_declared(params) != NULL
                   ? "not tested, because no request is declared: "
                   : "not tested, because it is turned off: ";

    json_object_foreach (all, name, function) {
        if (requests_omit(params, workload, name) &&
            !json_get_is(function, "optional", "extra"))
            buf_printf(&names, "%s'%s'", names.len == 0 ? why : ", ", name);
    }
    return names.len == 0 ? NULL : buf_take(&names);
}

bool
requests_mention(const json_t *json, const char *name)
{
    CLEANUP_FREE char *text = json_dumps(json, JSON_COMPACT);
    size_t len = strlen(name);

    for (const char *c = text; c != NULL && (c = strchr(c, '{')) != NULL; c++) {
        if (c[1] == '{')
            c++;
        else if (strncmp(c + 1, name, len) == 0 &&
                 (c[len + 1] == '}' || c[len + 1] == '|'))
            return true;
    }
    return false;
}

const json_t *
requests_effect(const json_t *declared)
{
    const json_t *step = declared;

    for (size_t i = 0; i < json_array_size(declared); i++) {
        step = json_array_get(declared, i);
        if (json_get_bool(step, "effect"))
            break;
    }
    return step;
}

bool
requests_have_result(const json_t *declared, const char *field)
{
    bool found = json_get_path(declared, "result", field) != NULL;

    for (size_t i = 0; i < json_array_size(declared); i++)
        found |= requests_have_result(json_array_get(declared, i), field);
    return found;
}

bool
requests_set_up_each(const json_t *params, const char *argument)
{
    const json_t *setup = json_get_path(params, PROTOCOL_KEY, "setup");
    bool found = json_get_is(setup, "each", argument);

    for (size_t i = 0; i < json_array_size(setup); i++)
        found |= json_get_is(json_array_get(setup, i), "each", argument);
    return found;
}

/* The retry of a write by version would read what it wrote itself. */
static bool
requests_can_retry(const json_t *params, const json_t *requests,
                   const json_t *function, const json_t *request)
{
    const json_t *read =
        json_object_get(requests, "read") ?: json_object_get(requests, "get");

    if (json_object_get(read, "version") != NULL &&
        json_get_path(function, "args", "version") == NULL &&
        requests_mention(request, "version"))
        return false;
    return requests_mention(request, "operation") ||
           requests_mention(json_get_path(params, PROTOCOL_KEY, "headers"),
                            "operation");
}

/* Returns whether the map has a field such as Idempotency-Key: '{operation}'.
 */
static bool
requests_has_key(const json_t *map)
{
    const char *name;
    json_t *value;

    json_object_foreach ((json_t *)map, name, value) {
        json_auto_t *one = json_pack("[O]", value);

        if (strcasestr(name, "idempoten") != NULL &&
            requests_mention(one, "operation"))
            return true;
    }
    return false;
}

static bool
requests_sends_key(const json_t *params, const json_t *request)
{
    static const char *const parts[] = {"headers", "query", "json", "form"};

    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        if (requests_has_key(json_object_get(request, parts[i])))
            return true;
    return requests_has_key(json_get_path(params, PROTOCOL_KEY, "headers"));
}

void
requests_limit_retries(json_t *params)
{
    json_t *remembers = json_object_get(params, "remembers");
    json_t *requests, *request;
    json_auto_t *retried = json_array();
    const char *workload, *name;
    bool implied =
        remembers == NULL &&
        !json_array_has(json_object_get(params, "promises"), "remembers");
    bool limited = false;

    json_object_foreach (requests_declared(params), workload, requests) {
        json_object_foreach (requests, name, request) {
            const json_t *function =
                json_object_get(requests_functions(params, workload), name);

            if (json_get_bool(function, "reads") ||
                json_is_false(json_object_get(function, "mutation")))
                continue;
            if (requests_can_retry(params, requests, function,
                                   requests_effect(request)) &&
                (!implied ||
                 requests_sends_key(params, requests_effect(request))))
                json_array_append_new(retried,
                                      json_sprintf("%s.%s", workload, name));
            else
                limited = true;
        }
    }
    if (implied ? json_array_size(retried) == 0
                : !limited || json_object_get(remembers, "functions") != NULL)
        return;
    if (remembers == NULL)
        json_object_set_new(params, "remembers",
                            json_pack("{s:O}", "functions", retried));
    else if (json_is_object(remembers))
        json_object_set(remembers, "functions", retried);
}
