/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/arena.h"
#include "base/compare.h"
#include "devices/datafs/ranges.h"

/* The first that ends at 'start' or later. */
static unsigned
ranges_find(const struct ranges *r, int64_t start)
{
    return LOWER_BOUND(r->count, i, r->list[i].end < start);
}

/* Replaces 'gone' ranges at 'at' by one. */
static void
ranges_replace(struct ranges *r, unsigned at, unsigned gone, struct range new)
{
    if (gone == 0 && r->count == r->room) {
        r->room = r->room == 0 ? 4 : 2 * r->room;
        r->list = xrealloc(r->list, r->room * sizeof(*r->list));
    }
    memmove(r->list + at + 1, r->list + at + gone,
            (r->count - at - gone) * sizeof(*r->list));
    r->list[at] = new;
    r->count += 1 - gone;
}

static void
ranges_join(struct ranges *r, int64_t start, int64_t end, bool exact)
{
    struct range new = {start, end};
    unsigned at = ranges_find(r, start), gone = 0;

    assert(start < end);
    while (at + gone < r->count && r->list[at + gone].start <= end)
        gone++;
    if (gone == 0 && !exact && r->count >= RANGES_MAX) {
        at -= at == r->count ? 1 : 0;
        gone = 1;
    }
    if (gone > 0) {
        const struct range *first = &r->list[at], *last = first + gone - 1;

        new.start = first->start < start ? first->start : start;
        new.end = last->end > end ? last->end : end;
    }
    ranges_replace(r, at, gone, new);
}

void
ranges_add(struct ranges *r, int64_t start, int64_t end)
{
    ranges_join(r, start, end, false);
}

void
ranges_add_exact(struct ranges *r, struct range new)
{
    ranges_join(r, new.start, new.end, true);
}

struct range
ranges_next(const struct ranges *r, int64_t at)
{
    unsigned next = ranges_find(r, at + 1);

    return next < r->count ? r->list[next]
                           : (struct range){INT64_MAX, INT64_MAX};
}

void
ranges_remove(struct ranges *r, struct range gone)
{
    unsigned at = ranges_find(r, gone.start), end = at;
    struct range before, after;

    while (end < r->count && r->list[end].start < gone.end)
        end++;
    if (end == at || gone.start >= gone.end)
        return;
    before = (struct range){r->list[at].start, gone.start};
    after = (struct range){gone.end, r->list[end - 1].end};
    memmove(r->list + at, r->list + end, (r->count - end) * sizeof(*r->list));
    r->count -= end - at;
    if (after.start < after.end)
        ranges_replace(r, at, 0, after);
    if (before.start < before.end)
        ranges_replace(r, at, 0, before);
}

int64_t
ranges_units(const struct ranges *r, int64_t unit_bytes)
{
    int64_t units = 0, last = -1;

    for (unsigned i = 0; i < r->count; i++) {
        int64_t first = r->list[i].start / unit_bytes;

        units += first != last;
        last = (r->list[i].end - 1) / unit_bytes;
        units += last - first;
    }
    return units;
}

void
ranges_clear(struct ranges *r)
{
    free(r->list);
    *r = (struct ranges){0};
}
