/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <stdarg.h>
#include <stdio.h>

#include "analyzer/opportunities/opportunities.h"
#include "base/json-get.h"

struct opportunities *
opportunities_new(const struct table *t)
{
    struct opportunities *o = xcalloc(1, sizeof(*o));

    o->table = t;
    o->risks.bypass = TABLE_NONE;
    if (t == NULL)
        return o;
    risks_init(&o->risks, t);
    opportunities_find_upgrade(o);
    if (json_array_size(json_object_get(t->meta, "nodes")) < 2)
        return o;
    o->nodes = xcalloc(t->event_count + 1ul, sizeof(*o->nodes));
    for (uint32_t i = 0; i < t->answer_count; i++)
        o->nodes[t->answers[i].event] = (uint8_t)t->answers[i].node;
    return o;
}

void
opportunities_free_p(struct opportunities **o)
{
    if (*o == NULL)
        return;
    for (enum property p = 0; p < PROPERTY_COUNT; p++) {
        free((*o)->of[p].reason);
        bug_triggers_release(&(*o)->of[p].triggers);
    }
    risks_release(&(*o)->risks);
    free((*o)->nodes);
    free((*o)->inconclusive);
    free(*o);
}

struct property_count *
opportunities_list(struct opportunities *o, enum property p, bool promised)
{
    o->of[p].listed = true;
    o->of[p].promised |= promised;
    return &o->of[p];
}

void
opportunities_explain(struct opportunities *o, enum property p,
                      const char *remedy, const char *fmt, ...)
{
    va_list args;

    free(o->of[p].reason);
    va_start(args, fmt);
    if (vasprintf(&o->of[p].reason, fmt, args) < 0)
        arena_out_of_memory(0);
    va_end(args);
    o->of[p].remedy = remedy;
}

void
opportunities_discard(struct opportunities *o, enum property p)
{
    o->of[p].total = o->of[p].without_fault = 0;
    o->of[p].obligations = (struct obligations){0};
    memset(o->of[p].by_fault, 0, sizeof(o->of[p].by_fault));
}

static void
opportunities_increment(struct property_count *n, uint64_t faults)
{
    n->total++;
    n->without_fault += faults == 0;
    for (; faults != 0; faults &= faults - 1)
        n->by_fault[__builtin_ctzll(faults)]++;
}

void
opportunities_add(struct opportunities *o, enum property p, uint32_t from,
                  uint32_t to)
{
    uint64_t faults = risks_between(&o->risks, from, to, true);

    /* A restart puts only a lock at risk that spans it: scan_survivors(). */
    if (p == PROPERTY_MUTUAL_EXCLUSION)
        faults &= ~o->risks.restart_names;
    opportunities_increment(&o->of[p], faults);
}

void
opportunities_add_under(struct opportunities *o, enum property p,
                        uint64_t faults)
{
    opportunities_increment(&o->of[p], faults);
}

void
opportunities_add_run(struct opportunities *o, enum property p)
{
    opportunities_increment(&o->of[p], 0);
    for (uint32_t i = 0; i < o->risks.count; i++)
        opportunities_increment(&o->of[p], o->risks.items[i].name);
}

/* Without a fault, old state is found only soon after a write, and in a cluster
 * only on another node. */
bool
opportunities_add_read(struct opportunities *o, uint32_t acknowledged,
                       uint32_t began, uint32_t ended)
{
    struct property_count *n = &o->of[PROPERTY_STALE_READ];
    uint64_t faults = risks_between(&o->risks, acknowledged, ended, true);

    if (faults != 0 || o->table == NULL ||
        (risks_is_recent(o->table, acknowledged, began) &&
         (o->nodes == NULL || o->nodes[acknowledged] != o->nodes[ended]))) {
        opportunities_increment(n, faults);
        return true;
    }
    if (n->reason == NULL)
        opportunities_explain(
            o, PROPERTY_STALE_READ,
            o->nodes == NULL ? "raise the rate"
                             : "partition or pause the primary",
            "no write was read across a fault, or within 2 s%s",
            o->nodes == NULL ? "" : " on another node");
    return false;
}

void
opportunities_add_write(struct opportunities *o, uint32_t acknowledged,
                        uint32_t read)
{
    uint64_t crash = risks_crash_between(&o->risks, acknowledged, read);

    opportunities_increment(
        &o->of[PROPERTY_LOST_WRITE],
        risks_between(&o->risks, acknowledged, read, false));
    if (crash != 0)
        opportunities_increment(&o->of[PROPERTY_DURABILITY], crash);
    opportunities_add_old_write(o, acknowledged, read);
}

bool
opportunities_have_rivals(const struct opportunities *o)
{
    return o->table == NULL || json_get_int(o->table->meta, "clients") != 1;
}
