/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A call of a lock may have a value that does not say what it is: "a", 3,
 * {:id 3}.  It names the lock, or who asks for it; only the whole history
 * tells which.  Until then it stands in the call's 'b'.
 *
 * Values name locks if clients share them and change between them.  They also
 * do if different ones are often held at once, and one client holds two or
 * clients take turns with one.  Where that is seldom, they name the owners of
 * one lock.  What is left raises a doubt (unjudged.h).
 */
#include "config.h"

#include "analyzer/calls/decode.h"
#include "analyzer/formats/names.h"
#include "analyzer/formats/token.h"
#include "base/arena.h"
#include "base/map.h"

/* One in so many acquisitions is often. */
#define LOCK_OFTEN 4u
/* So long a text that one client has to itself was drawn, as a UUID is. */
#define LOCK_DRAWN_BYTES 32u

uint32_t
lock_name(struct calls *c, const struct record *invoke, const struct call *call)
{
    const struct tree *value = invoke->value;

    if (value->kind == TREE_MAP) {
        value = tree_get(value, "id");
    }
    return call->key != VALUE_ABSENT || tree_is_nil(value) ||
                   value->kind == TREE_BOOL
               ? VALUE_ABSENT
               : value_number(c, value);
}

static bool
lock_is_number(const struct calls *c, uint32_t value)
{
    int64_t n;

    return value_to_int(c, value, &n) ||
           token_of_value(c->values, value) > INT64_MAX;
}

/* A number is a name only if acquisitions and the other calls have one: else
 * it is a time to wait, or a token. */
static bool
lock_numbers_name(const struct calls *c)
{
    bool acquires = false;

    for (uint32_t i = 0; i < c->count; i++) {
        if (c->key[i] == VALUE_ABSENT && c->b[i] == VALUE_ABSENT) {
            return false;
        }
        acquires |= c->function[i] == LOCK_ACQUIRE;
    }
    return acquires;
}

/* Whether two calls with a name have the same in 'same', and differ in
 * 'other'. */
static bool
lock_any_differ(const struct calls *c, const uint32_t *names,
                const uint32_t *same, const uint32_t *other)
{
    struct map seen = {0};
    bool differ = false;

    for (uint32_t i = 0; i < c->count && !differ; i++) {
        if (names[i] != VALUE_ABSENT) {
            uint32_t *call = map_put(&seen, (struct id128){0, same[i]});

            differ = *call != MAP_NONE && other[*call] != other[i];
            *call = i;
        }
    }
    map_release(&seen);
    return differ;
}

/* Whether a process gives a name again after another one did.  A client that
 * keeps its own name as a new process does not. */
static bool
lock_takes_turns(const struct calls *c, const uint32_t *names)
{
    struct map seen = {0};
    bool turns = false;

    for (uint32_t i = 0; i < c->count && !turns; i++) {
        if (names[i] != VALUE_ABSENT) {
            struct id128 name = {0, names[i]};
            struct id128 given = {c->process[i] + 1ul, names[i]};
            uint32_t before = map_get(&seen, given);

            turns = before != MAP_NONE && before != map_get(&seen, name);
            *map_put(&seen, name) = i;
            *map_put(&seen, given) = i;
        }
    }
    map_release(&seen);
    return turns;
}

/* Acquisitions that were answered while the one before, with another name, was
 * not released. */
struct lock_overlaps {
    uint32_t count, acquisitions;
    uint32_t first; /* a call */
    bool own;       /* one client made both */
};

static struct lock_overlaps
lock_overlaps(const struct calls *c, const uint32_t *names)
{
    CLEANUP_FREE uint32_t *at = xcalloc(c->rank_count + 1ul, sizeof(*at));
    struct lock_overlaps o = {0};
    uint32_t held = 0; /* a call + 1, as in 'at' */

    for (uint32_t i = 0; i < c->count; i++) {
        if (c->function[i] == LOCK_RELEASE) {
            at[c->invoke[i]] = i + 1;
        } else if (c->function[i] == LOCK_ACQUIRE &&
                   c->complete[i] != CALL_OPEN) {
            at[c->complete[i]] = i + 1;
        }
    }
    for (uint32_t rank = 0; rank < c->rank_count; rank++) {
        uint32_t i = at[rank] - 1;

        if (at[rank] == 0 || names[i] == VALUE_ABSENT) {
            continue;
        }
        bool other = held != 0 && names[held - 1] != names[i];
        if (c->function[i] == LOCK_RELEASE) {
            held = other ? held : 0;
            continue;
        }
        o.first = o.count == 0 ? i : o.first;
        o.count += other;
        o.own |= other && c->process[held - 1] == c->process[i];
        o.acquisitions++;
        held = i + 1;
    }
    return o;
}

static bool
lock_may_be_named(const struct calls *c, uint32_t name)
{
    size_t len = 0;

    return !names_listed(c->reading.ignore, "value") &&
           (value_to_text(c, name, &len) == NULL || len < LOCK_DRAWN_BYTES);
}

/* Whether the names are those of locks. */
static bool
lock_names_locks(struct calls *c, const uint32_t *names)
{
    struct lock_overlaps o = lock_overlaps(c, names);
    bool often =
        o.count > 0 && (uint64_t)o.count * LOCK_OFTEN >= o.acquisitions;
    bool shared = lock_any_differ(c, names, names, c->process);

    if ((shared && lock_any_differ(c, names, c->process, names)) ||
        (often && (o.own || lock_takes_turns(c, names)))) {
        return true;
    }
    if (o.count > 0) {
        c->remark = "the values are taken for names of the owners of one lock; "
                    "{:lock NAME} would name a lock";
    }
    if (often && lock_may_be_named(c, names[o.first])) {
        unjudged_doubt(
            &c->unjudged, DOUBT_HISTORY, c->line[o.first],
            "the values may name several locks, or the owners of one: "
            "write {:lock NAME} for a lock; --ignore value for owners");
    }
    return false;
}

void
lock_names_settle(struct calls *c, bool tokens)
{
    CLEANUP_FREE uint32_t *names = xcalloc(c->count + 1ul, sizeof(*names));
    bool numbers = !tokens && lock_numbers_name(c), any = false;
    struct map last = {0};

    for (uint32_t i = 0; i < c->count; i++) {
        bool number = c->b[i] != VALUE_ABSENT && lock_is_number(c, c->b[i]);

        c->bare_names |= c->b[i] != VALUE_ABSENT && !(number && tokens);
        names[i] = number && !numbers ? VALUE_ABSENT : c->b[i];
        c->b[i] = number && tokens ? c->b[i] : VALUE_ABSENT;
        any |= names[i] != VALUE_ABSENT;
    }
    /* A call without a name is about what its client named last. */
    for (uint32_t i = 0; any && i < c->count; i++) {
        uint32_t *call = map_put(&last, (struct id128){0, c->process[i]});

        if (names[i] != VALUE_ABSENT) {
            *call = i;
        } else if (*call != MAP_NONE && c->key[i] == VALUE_ABSENT) {
            names[i] = names[*call];
        }
    }
    map_release(&last);
    if (!any || !lock_names_locks(c, names)) {
        return;
    }
    for (uint32_t i = 0; i < c->count; i++) {
        c->key[i] = names[i] == VALUE_ABSENT ? c->key[i] : names[i];
    }
}
