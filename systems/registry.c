/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "base/text/redact.h"
#include "systems/allocdb/allocdb.h"
#include "systems/databases.h"
#include "systems/etcd/etcd.h"
#include "systems/program/environment.h"
#include "systems/program/program.h"
#include "systems/program/protocol.h"
#include "systems/registry.h"
#include "systems/release.h"

const struct system_entry system_registry[] = {
    {&system_replica, "Ordeal's reference replica, with bugs to plant (--bug)"},
    {&system_custom, "a daemon of yours that has the reference replica's API"},
    {&system_etcd, "etcd, from Debian's package"},
    {&system_allocdb, "AllocDB; needs a file that names its program"},
    {NULL, NULL},
};

const struct system *
system_find(const char *name)
{
    for (const struct system_entry *e = system_registry; e->system != NULL; e++)
        if (strcmp(e->system->name, name) == 0)
            return e->system;
    return NULL;
}

struct system *
system_new(const char *name, const json_t *params, struct error *err)
{
    const struct system *builtin = system_find(name);
    bool described = json_object_get(params, "client") != NULL;
    struct system *s;

    if (builtin == NULL && !described) {
        error_set(err, ERROR_CONFIG, "no system '%s'", name);
        return NULL;
    }
    redact_keep(name);
    environment_hide(params);
    s = xcalloc(1, sizeof(*s));
    if (!described)
        *s = *builtin;
    if (json_object_get(params, RELEASE_KEY) == NULL)
        s->releases = NULL;
    s->params = params == NULL ? json_object() : json_deep_copy(params);
    if (described) {
        databases_add_defaults(s->params);
        protocol_add_defaults(s->params);
        program_describe(s, name);
        if (json_get_is(params, "client", ALLOCDB_CLIENT))
            allocdb_lend_client(s);
    } else if (json_object_get(params, "binary") != NULL) {
        s->packages = NULL; /* the user's program replaces the package */
    }
    return s;
}

void
system_free(struct system *s)
{
    if (s == NULL)
        return;
    for (unsigned i = 0; s->parts != NULL && i < s->layout.role_count; i++) {
        json_decref(s->parts[i].params);
        arena_release(&s->parts[i].arena);
    }
    free(s->parts);
    json_decref(s->params);
    arena_release(&s->arena);
    free(s);
}

bool
system_is_reference(const char *name)
{
    const struct system *s = system_find(name);

    return s != NULL && s->promises.reference;
}

const char *
system_crash_argument(const char *name)
{
    const struct system *s = system_find(name);

    return s == NULL || s->crash == NULL ? NULL : s->crash->argument;
}
