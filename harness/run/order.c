/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fcntl.h>
#include <stdlib.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/run/order.h"

char *
run_order_line(const struct run_order *o)
{
    json_auto_t *json = json_pack(
        "{s:s, s:s, s:s?, s:s?, s:s?, s:s?, s:s?, s:I, s:O*, s:I, s:b}",
        "scenario", o->scenario, "stem", o->stem, "seed", o->seed, "bug",
        o->bug, "output", o->output, "system", o->target.system, "provider",
        o->target.provider, "nodes", (json_int_t)o->target.node_count, "knobs",
        o->target.knobs, "window_ns", (json_int_t)o->window_ns,
        "end_on_violation", o->end_on_violation);

    return json_dumps(json, JSON_COMPACT);
}

json_t *
run_order_apply(const char *line, struct run_options *o)
{
    json_auto_t *order = json_loads(line, 0, NULL);

    o->scenario = line;
    if (json_get_string(order, "scenario") == NULL ||
        json_get_string(order, "stem") == NULL)
        return NULL;
    o->scenario = json_get_string(order, "scenario");
    o->seed_given = json_get_string(order, "seed") != NULL;
    o->seed = strtoull(json_get_text(order, "seed"), NULL, 10);
    o->bug = json_get_string(order, "bug");
    o->output = json_get_string(order, "output") ?: o->output;
    o->target.system = json_get_string(order, "system");
    o->target.node_count = (uint64_t)json_get_int(order, "nodes");
    o->target.knobs = json_object_get(order, "knobs");
    o->target.provider =
        json_get_string(order, "provider") ?: o->target.provider;
    o->window_ns = json_get_int(order, "window_ns");
    o->end_on_violation = json_get_bool(order, "end_on_violation");
    return TAKE(order);
}

char *
run_order_gate(const char *line, const json_t *order)
{
    const char *file = json_get_string_or(order, "stem", line);
    const char *slash = strrchr(file, '/');
    CLEANUP_FREE char *dir =
        xasprintf("%.*s", slash == NULL ? 0 : (int)(slash - file), file);
    CLEANUP_FREE char *state = xasprintf("%s/gate.json", dir);

    return slash != NULL && path_exists(state) ? TAKE(dir) : NULL;
}

int
run_order_open(const json_t *order, const char *ending)
{
    CLEANUP_FREE char *path =
        xasprintf("%s.%s", json_get_text(order, "stem"), ending);

    return open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
}
