/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "harness/base/file.h"
#include "systems/allocdb/allocdb.h"
#include "systems/etcd/etcd.h"
#include "systems/program/program.h"
#include "systems/system.h"

static const struct system *const systems[] = {
    &system_replica,
    &system_custom,
    &system_etcd,
    &system_allocdb,
};

const struct system *
system_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(systems); i++)
        if (strcmp(systems[i]->name, name) == 0)
            return systems[i];
    return NULL;
}

struct system *
system_new(const char *name, const json_t *params, struct error *err)
{
    const struct system *builtin = system_find(name);
    bool described = json_object_get(params, "client") != NULL;
    struct system *s;

    if (builtin == NULL && !described) {
        error_set(err, ERROR_CONFIG, "no system '%s'%s", name,
                  path_exists(name)
                      ? "; that of a directory here begins with ./"
                      : "");
        return NULL;
    }
    s = xcalloc(1, sizeof(*s));
    if (!described)
        *s = *builtin;
    s->params = params == NULL ? json_object() : json_deep_copy(params);
    if (described)
        program_describe(s, name);
    else if (json_object_get(params, "binary") != NULL)
        s->packages = NULL; /* the user's program replaces the package */
    return s;
}

void
system_free(struct system *s)
{
    if (s == NULL)
        return;
    json_decref(s->params);
    arena_release(&s->arena);
    free(s);
}
