/* SPDX-License-Identifier: Apache-2.0 */
/* The key "workloads" of a system, checked before anything starts. */
#include "config.h"

#include "base/keys/keys.h"
#include "workloads/catalog.h"
#include "workloads/own/own.h"

static int
check_stock(const struct system *s, const struct workload_ops *stock,
            const json_t *one, struct error *err)
{
    struct workload *w;

    if (own_has_functions(one) || own_is_command(one))
        return error_set(err, ERROR_CONFIG,
                         "'%s' is a stock workload, which takes only a "
                         "checker and params; give yours another name",
                         stock->name);
    if (keys_check(one, AT_STOCK_WORKLOAD, err) < 0)
        return -1;
    if (json_object_get(one, "checker") == NULL &&
        json_object_get(one, "params") == NULL)
        return error_key(err, "params", "'params' or 'checker' is missing");
    if ((w = workload_new(s, stock->name, NULL, 0, 1, err)) == NULL)
        return -1;
    w->ops->free(w);
    return system_serves(s, stock->capability)
               ? 0
               : error_set(err, ERROR_CONFIG,
                           "the capabilities of the system lack '%s'",
                           stock->capability);
}

/* Parameters and operations are checked by making the workload. */
static int
check_functions(const struct system *s, const char *name, const json_t *one,
                struct error *err)
{
    struct workload *w;

    if (json_object_get(s->params, "client") == NULL)
        return error_set(err, ERROR_CONFIG,
                         "own operations need a system with a client program; "
                         "%s takes only a checker or a command",
                         s->name);
    w = workload_new(s, name, NULL, 0, 1, err);
    if (w == NULL)
        return -1;
    w->ops->free(w);
    if (json_object_get(one, "checker") == NULL &&
        json_object_get(one, "model") == NULL)
        return error_set(err, ERROR_CONFIG,
                         "it needs a checker or a model; with model: none "
                         "only crashes and outages are found");
    return 0;
}

static int
check_one(const struct system *s, const char *name, const json_t *one,
          struct error *err)
{
    const struct workload_ops *stock = workload_stock(s->params, name);
    bool generates = json_object_get(one, "generator") != NULL;
    bool declares = json_object_get(one, "operations") != NULL;
    size_t len = strlen(name);

    if (len == 0 || len > OWN_NAME_MAX ||
        strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-") != len)
        return error_set(err, ERROR_CONFIG,
                         "a name has at most %d small letters, digits, _ and -",
                         OWN_NAME_MAX);
    if (stock != NULL && json_is_object(one))
        return check_stock(s, stock, one, err);
    if (json_is_object(one) && generates + declares + own_is_command(one) < 2 &&
        keys_check(one, key_nested_place(key_row(AT_TOP, OWN_KEY), one), err) <
            0)
        return -1;
    if (generates + declares + own_is_command(one) != 1)
        return error_set(err, ERROR_CONFIG,
                         "it must be a map with exactly one of operations, "
                         "generator and command");
    return own_is_command(one) ? own_command_check(s, one, err)
                               : check_functions(s, name, one, err);
}

int
workloads_check(const struct system *s, struct error *err)
{
    json_t *all = json_object_get(s->params, OWN_KEY), *one;
    const char *name;

    if (keys_check_one(s->params, AT_TOP, OWN_KEY, err) < 0)
        return -1;
    json_object_foreach (all, name, one) {
        size_t len = strlen(name);

        if (check_one(s, name, one, err) == 0)
            continue;
        if (err->path_size > 0 &&
            json_get_path(one, "params", err->path) != NULL)
            error_at(err, "params");
        error_at(err, name);
        /* Errors in parameters begin with the workload's name. */
        if (strncmp(err->text, name, len) != 0 || err->text[len] != ':')
            error_wrap(err, "%.40s", name);
        return error_wrap_key(err, OWN_KEY);
    }
    return 0;
}
