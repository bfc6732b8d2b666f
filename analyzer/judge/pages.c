/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/calls/access.h"
#include "analyzer/checkers/report.h"
#include "analyzer/judge/pages.h"
#include "analyzer/table/disturbances.h"
#include "base/json-get.h"

/* An unusual page size needs so many additions to full sets as evidence. */
#define PAGES_OVERFLOWS_MIN 3

struct paged_set {
    bool was_read;
    uint32_t last_read, length; /* a call, and the length that it returned */
    uint32_t full_since;        /* the event of the first full read, or 0 */
    uint32_t added;             /* acknowledged before the last read */
    uint32_t overflows;         /* those of them that began after it was full */
};

struct paged_sets {
    struct paged_set *items;
    struct map by_key;
    uint32_t count;
    bool shrank; /* a set that had been full, which no page explains */
};

static struct paged_set *
pages_set(struct paged_sets *all, uint32_t key)
{
    uint32_t *at = map_put(&all->by_key, map_key(key));

    if (*at == MAP_NONE)
        *at = all->count++;
    return &all->items[*at];
}

static bool
pages_is_read(const struct calls *c, uint32_t call)
{
    enum access_kind kind = access_first(c, call).kind;

    return c->complete[call] != CALL_OPEN &&
           (kind == ACCESS_READ || kind == ACCESS_LATE_READ);
}

static void
pages_measure(struct paged_sets *all, const struct calls *c, uint32_t size)
{
    for (uint32_t i = 0; i < c->count; i++) {
        struct paged_set *s = pages_set(all, c->key[i]);

        if (!pages_is_read(c, i))
            continue;
        s->was_read = true;
        s->last_read = i;
        s->length = access_first(c, i).count;
        all->shrank |= s->length < size && s->full_since != 0 &&
                       call_begin_event(c, i) > s->full_since;
        if (s->length == size && s->full_since == 0)
            s->full_since = call_end_event(c, i);
    }
    for (uint32_t i = 0; i < c->count; i++) {
        struct paged_set *s = pages_set(all, c->key[i]);

        if (access_first(c, i).kind != ACCESS_ADD || !s->was_read ||
            c->complete[i] >= c->invoke[s->last_read])
            continue;
        s->added++;
        s->overflows +=
            s->full_since != 0 && call_begin_event(c, i) > s->full_since;
    }
}

/* A fault can stop a set at any length, as when a worker never reconnects. So
 * an unusual size counts only if a set reached it before the first fault. */
static bool
pages_explain(const struct paged_sets *all, uint32_t size, uint32_t first_fault)
{
    bool usual = size % 10 == 0 || size == 15 || size == 25;
    uint32_t overflows = 0;

    for (const struct paged_set *s = all->items; s < all->items + all->count;
         s++) {
        if (s->length < MIN(s->added, size))
            return false;
        if (usual || s->full_since < first_fault)
            overflows += s->overflows;
    }
    return overflows >= (usual ? 1 : PAGES_OVERFLOWS_MIN);
}

uint32_t
pages_find_size(const struct table *t, const struct calls *c)
{
    struct paged_sets all = {0};
    uint32_t size = 0;

    if (c == NULL || !json_get_bool(t->meta, "may_be_paged") ||
        access_shape(c) != SHAPE_SET)
        return 0;
    for (uint32_t i = 0; i < c->count; i++)
        if (pages_is_read(c, i))
            size = MAX(size, access_first(c, i).count);
    all.items = xcalloc(c->count, sizeof(*all.items));
    pages_measure(&all, c, size);
    if ((all.shrank && !json_get_bool(t->meta, "stale_reads")) ||
        !pages_explain(&all, size, disturbances_first_fault(t).event))
        size = 0;
    free(all.items);
    map_release(&all.by_key);
    return size;
}

static bool
pages_can_cause(const struct checker_result *entry, const char *anomaly)
{
    static const enum anomaly missing[] = {FOUND_LOST, FOUND_STALE_READ,
                                           FOUND_MISSING_ELEMENT,
                                           FOUND_EFFECT_MISSING};

    (void)entry;
    for (size_t i = 0; i < ARRAY_LEN(missing); i++)
        if (string_is(anomaly, anomaly_info(missing[i])->id))
            return true;
    return false;
}

void
pages_review(struct workload_result *result, uint32_t size)
{
    CLEANUP_FREE char *reason = NULL;

    if (size == 0)
        return;
    reason = xasprintf("reads lack elements, but the list stopped growing at "
                       "%u items, as a first page does; declare 'next', or "
                       "'next: false' if the list is whole",
                       size);
    FOR_EACH (entry, result->checkers)
        report_withdraw(result, entry, pages_can_cause, reason);
}
