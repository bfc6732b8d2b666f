/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "systems/stores.h"

json_t *
system_list_stores(const struct system *whole, unsigned node_count)
{
    json_t *all = json_array();

    for (unsigned node = 0; node < node_count; node++) {
        const struct system *s = system_at(whole, node);
        bool called = s->role == NULL || s->role->clients;

        for (unsigned i = called; i < s->service_count; i++)
            if (s->services[i].port_count > 0 &&
                service_runs_on(&s->services[i], node))
                json_array_append_new(
                    all, json_pack("{s:o, s:s}", "node",
                                   json_sprintf("n%u", node + 1), "service",
                                   s->services[i].name));
    }
    return all;
}
