/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A store is a daemon with ports that clients do not call: that of a role, or a
 * further service. Other daemons depend on it.
 *
 * Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_STORES_H
#define ORDEAL_SYSTEMS_STORES_H

#include "systems/system.h"

/* Returns a new list with a map of "node" and "service" for each. */
json_t *system_list_stores(const struct system *s, unsigned node_count);

#endif
