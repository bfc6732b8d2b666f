/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A trigger starts ("on") or ends ("until") a fault at an event.  It is one
 * JSON object, or a list of them that must fire one after the other:
 *
 *   {"log":"became leader", "after":"5ms", "limit":3}
 *   [{"fault":"kill", "step":"healed"}, {"status":"primary", "node":"event"}]
 *
 * One key of each object selects its source (nemesis/fault/source.h).
 *
 * Threads: pure.
 */
#ifndef ORDEAL_NEMESIS_PLAN_TRIGGER_H
#define ORDEAL_NEMESIS_PLAN_TRIGGER_H

#include "base/buf.h"
#include "nemesis/fault/source.h"

/* Faults that one trigger may start; each has a number in the plan. */
#define TRIGGER_LIMIT_MAX 1000
#define TRIGGER_CHAIN_MAX 8

/* The key "node". */
enum trigger_where {
    TRIGGER_ANYWHERE,
    TRIGGER_AT_NODES,
    TRIGGER_AT_PRIMARY,
    TRIGGER_AT_BACKUPS,
    TRIGGER_AT_EVENT,  /* the nodes of the previous event */
    TRIGGER_AT_OTHERS, /* all other nodes */
};

struct trigger_link {
    const struct trigger_source *source;
    const json_t *spec;
    enum trigger_where where;
    node_set nodes; /* TRIGGER_AT_NODES */
    int64_t after_ns, cooldown_ns;
    unsigned nth, every;
};

struct trigger {
    struct trigger_link links[TRIGGER_CHAIN_MAX];
    unsigned count; /* 0: there is no trigger */
    unsigned limit;
};

/* Checks a user's "on" or "until" ('key').  Returns a copy with the defaults
 * filled in; NULL and ERROR_CONFIG if it is invalid. */
json_t *trigger_read(const json_t *json, const char *key, unsigned node_count,
                     struct error *err);

/* Parses a result of trigger_read(), or NULL, and borrows it. */
struct trigger trigger_of(const json_t *json);

/* Returns the link of an "on" that has the limit. */
static inline json_t *
trigger_last_link(json_t *on)
{
    return json_is_array(on) ? json_array_get(on, json_array_size(on) - 1) : on;
}

/* Returns whether a link has "during: first-start". NULL is fine. */
bool trigger_awaits_first_start(const json_t *json);
/* Returns whether a link waits for an event of the source. NULL is fine. */
bool trigger_awaits(const json_t *json, const struct trigger_source *source);

/* Appends "5 ms after fault kill healed at n2". */
void trigger_describe(const json_t *json, struct buf *out);

#endif
