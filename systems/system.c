/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "systems/system.h"

int
system_check(const struct system *s, struct error *err)
{
    return s->ops->check(s, err);
}

const struct service *
system_service(const struct system *s, const char *name)
{
    for (unsigned i = 0; i < s->service_count; i++)
        if (strcmp(s->services[i].name, name) == 0)
            return &s->services[i];
    return NULL;
}

/* The parameter "capabilities" may name fewer than the system has. */
bool
system_serves(const struct system *s, const char *capability)
{
    const json_t *list = json_object_get(s->params, "capabilities");
    bool listed = !json_is_array(list);
    size_t i;
    json_t *name;

    json_array_foreach ((json_t *)list, i, name)
        listed = listed || (json_is_string(name) &&
                            strcmp(json_string_value(name), capability) == 0);
    for (const char *const *c = s->capabilities; *c != NULL; c++)
        if (strcmp(*c, capability) == 0)
            return listed;
    return false;
}

json_t *
system_limits(const struct system *s, const char *capability)
{
    return s->ops->limits == NULL ? NULL
                                  : s->ops->limits(s->params, capability);
}

int
system_reset(const struct system *s, const struct cluster *c, struct error *err)
{
    return s->ops->reset == NULL ? 0 : s->ops->reset(c, err);
}

int
system_install(const struct system_node *n, const struct system_options *o,
               struct error *err)
{
    return n->system->ops->install(n, o, err);
}

int
system_start(const struct system_node *n, struct error *err)
{
    return n->system->ops->start(n, err);
}

int
system_stop(const struct system_node *n, int64_t timeout_ns, struct error *err)
{
    return n->system->ops->stop(n, timeout_ns, err);
}

int
system_collect(const struct system_node *n, const char *dir, struct error *err)
{
    return n->system->ops->collect(n, dir, err);
}

bool
system_ready(const struct system *s, const struct cluster *c,
             int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX])
{
    return s->ops->ready(s, c, timeout_ns, missing);
}

struct client *
system_client_new(const struct system *s, const struct cluster *c,
                  const char *capability, uint64_t client_id, struct error *err)
{
    return s->ops->client_new(s, c, capability, client_id, err);
}

int
system_ask(const struct system *s, const struct cluster *c, unsigned node,
           int64_t timeout_ns, struct system_status *ret, struct error *err)
{
    if (s->status != NULL)
        return s->status->ask(s, c, node, system_patience_ns(c, timeout_ns),
                              ret, err);
    *ret = (struct system_status){.role = ROLE_OTHER};
    return 0;
}
