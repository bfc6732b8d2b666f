/* SPDX-License-Identifier: Apache-2.0 */
/* Opportunities of writes that no later write hides: elements, amounts and
 * messages. */
#include "config.h"

#include "analyzer/opportunities/scan.h"
#include "base/array.h"

/* What is known of one key. A missing call is SCAN_NONE. */
struct growth {
    uint32_t last_read;
    /* A recent addition that was acknowledged, and the next one to be. */
    struct addition {
        uint32_t call, value;
    } settled, pending;
};

struct growths {
    struct map keys;
    struct growth *items;
    uint32_t cap;
};

static struct growth *
growths_find(struct growths *all, uint32_t key)
{
    uint32_t count = all->keys.count, at = map_intern(&all->keys, map_key(key));

    if (at >= count) {
        ARRAY_GROW(all->items, count, all->cap, 64);
        all->items[at] =
            (struct growth){SCAN_NONE, {SCAN_NONE, 0}, {SCAN_NONE, 0}};
    }
    return &all->items[at];
}

static void
growth_access(struct growth *g, struct scan *s, uint32_t call,
              const struct access *a)
{
    const struct calls *c = s->calls;

    if (g->pending.call != SCAN_NONE &&
        c->complete[g->pending.call] < c->invoke[call]) {
        g->settled = g->pending;
        g->pending.call = SCAN_NONE;
    }
    if (a->kind == ACCESS_ADD &&
        (g->pending.call == SCAN_NONE ||
         c->complete[call] < c->complete[g->pending.call]))
        g->pending = (struct addition){call, a->value};
    if (a->kind != ACCESS_READ || g->settled.call == SCAN_NONE ||
        (s->out->inconclusive != NULL && s->out->inconclusive[call]))
        return;
    g->last_read = call;
    scan_count(s,
               (struct opportunity){PROPERTY_STALE_READ, call, g->settled.call,
                                    a->key, g->settled.value, VALUE_ABSENT});
}

void
scan_additions(struct scan *s)
{
    const struct calls *c = s->calls;
    struct growths all = {0};
    struct access a;

    for (uint32_t call = 0; call < s->end; call++)
        for (uint32_t at = 0; scan_next(s, call, &at, &a);)
            growth_access(growths_find(&all, a.key), s, call, &a);
    for (uint32_t call = 0; call < s->end; call++)
        for (uint32_t at = 0; scan_next(s, call, &at, &a);) {
            uint32_t read = a.kind == ACCESS_ADD
                                ? growths_find(&all, a.key)->last_read
                                : SCAN_NONE;

            if (read != SCAN_NONE && c->complete[call] < c->invoke[read])
                scan_count(s,
                           (struct opportunity){PROPERTY_LOST_WRITE, read, call,
                                                a.key, a.value, VALUE_ABSENT});
        }
    map_release(&all.keys);
    free(all.items);
}

/* Goes backwards, so that a message meets its last delivery. A dequeue can be
 * told to be stale only before the first indeterminate one. */
void
scan_messages(struct scan *s)
{
    const struct calls *c = s->calls;
    CLEANUP_FREE struct delivery {
        uint32_t key, value, call; /* call 0: none */
    } *cells = xcalloc(SCAN_CELLS, sizeof(*cells));
    uint32_t certain_until = CALL_OPEN;
    struct access a;

    for (uint32_t call = c->count; s->fresh && call-- > 0;)
        if (c->complete[call] == CALL_OPEN &&
            access_first(c, call).kind != ACCESS_ADD)
            certain_until = c->invoke[call];
    for (uint32_t call = s->end; call-- > 0;)
        for (uint32_t at = 0; scan_next(s, call, &at, &a);) {
            struct delivery *d = &cells[scan_cell(a.key, a.value)];
            bool same = d->call != 0 && d->key == a.key && d->value == a.value;
            struct opportunity one = {
                PROPERTY_LOST_WRITE, d->call, call, a.key, a.value,
                VALUE_ABSENT};

            if (a.kind == ACCESS_READ && !same)
                *d = (struct delivery){a.key, a.value, call};
            if (a.kind != ACCESS_ADD || !same ||
                c->complete[call] >= c->invoke[d->call])
                continue;
            d->call = 0;
            scan_count(s, one);
            one.property = PROPERTY_STALE_READ;
            if (access_is_dequeue(c, one.call) &&
                c->complete[one.call] < certain_until)
                scan_count(s, one);
        }
}
