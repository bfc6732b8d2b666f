/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two operations that were acknowledged at one log position cannot both be in
 * the log. The one of the lower term is lost, or in one term the earlier one.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/diagnosis/inquiry.h"
#include "base/array.h"

struct slot {
    struct id128 operation;
    uint64_t term;
    uint32_t attempt;
};

static void
positions_collide(struct inquiry *q, struct slot *old, struct slot new,
                  uint64_t index, struct losses *ret)
{
    bool old_wins = old->term > new.term;
    uint32_t lost = old_wins ? new.attempt : old->attempt;
    const struct recall_attempt *a = &q->recall->attempts[lost];

    if (!old_wins)
        *old = new;
    /* Without a fault the positions are more likely wrong than the log. */
    if (!a->wrote ||
        blame_active(q, NULL, INT64_MIN,
                     q->recall->attempts[new.attempt].end_ns) == NULL)
        return;
    ARRAY_GROW(ret->items, ret->count, ret->cap, 64);
    ret->items[ret->count++] = (struct loss){
        .write = lost,
        .seen = MAP_NONE,
        .missed = old->attempt,
        .rival = MAP_NONE,
        .what = arena_printf(&q->arena, "a %s at position %" PRIu64,
                             q->recall->functions.names[a->function], index),
        .symptom = "acknowledged another operation at that position",
    };
}

void
losses_by_position(struct inquiry *q, struct losses *ret)
{
    struct error ignored = {0};
    struct history_reader *reader = history_reader_open(q->history, &ignored);
    CLEANUP(map_release) struct map open = {0}, indexes = {0};
    CLEANUP_FREE struct slot *slots =
        xcalloc(q->recall->count + 1, sizeof(*slots));
    uint32_t count = 0;
    struct event e;

    ret->by_position = true;
    while (reader != NULL && history_next(reader, &e, &ignored) > 0 &&
           e.index < q->recall->event_count) {
        struct slot new = {e.operation, e.position.term,
                           map_get(&open, map_key(e.process))};
        uint32_t known = indexes.count, at;

        if (e.kind == EVENT_INVOKE && count < q->recall->count)
            *map_put(&open, map_key(e.process)) = count++;
        if (e.kind != EVENT_OK || !e.position.known ||
            new.attempt == MAP_NONE || known == q->recall->count ||
            fields_flag(&e.fields, "cached"))
            continue;
        at = map_intern(&indexes, map_key(e.position.index));
        if (at == known)
            slots[at] = new;
        else if (!id128_equal(slots[at].operation, new.operation))
            positions_collide(q, &slots[at], new, e.position.index, ret);
    }
    history_reader_free(reader);
}
