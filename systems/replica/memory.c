/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The replica forgets an answer when logical time has gone on by its dedupe
 * window.  A retry may be on its way for long: the highest slot ever sent in a
 * tick bounds the time of its arrival from above, the highest slot known before
 * the first attempt bounds the time of the first execution from below.
 */
#include "config.h"

#include <stdatomic.h>
#include <string.h>

#include "systems/replica/replica.h"

/* A retry may linger on its way: 16 s at four slots a second.  At most a
 * quarter of the window. */
#define MEMORY_MARGIN_SLOTS 64

struct replica_memory {
    struct memory base;
    int64_t window_slots;
    /* Highest slot in any answer; highest slot sent in any tick. */
    _Atomic int64_t known, sent;
};

static struct replica_memory *
memory_of(struct memory *m)
{
    return (struct replica_memory *)m;
}

static void
memory_max(_Atomic int64_t *at, int64_t value)
{
    int64_t old = atomic_load(at);

    while (value > old && !atomic_compare_exchange_weak(at, &old, value))
        continue;
}

static int64_t
replica_memory_mark(struct memory *m)
{
    return atomic_load(&memory_of(m)->known);
}

static void
replica_memory_sending(struct memory *m, const struct operation *op)
{
    int64_t slot;

    if (strcmp(op->function, "tick") == 0 &&
        fields_int(&op->args, "slot", &slot))
        memory_max(&memory_of(m)->sent, slot);
}

static void
replica_memory_answered(struct memory *m, const struct attempt_result *r)
{
    int64_t slot;

    if (r->kind == EVENT_OK && fields_int(&r->fields, "slot", &slot))
        memory_max(&memory_of(m)->known, slot);
}

static bool
replica_memory_holds(struct memory *m, int64_t mark)
{
    const struct replica_memory *rm = memory_of(m);
    int64_t margin = rm->window_slots / 4 < MEMORY_MARGIN_SLOTS
                         ? rm->window_slots / 4
                         : MEMORY_MARGIN_SLOTS;

    return atomic_load(&rm->sent) - mark <= rm->window_slots - margin;
}

static bool
replica_memory_fades(struct memory *m, int64_t mark)
{
    const struct replica_memory *rm = memory_of(m);

    return atomic_load(&rm->sent) - mark > rm->window_slots / 2 &&
           replica_memory_holds(m, mark);
}

/* Records retire only as logical time goes on. */
static bool
replica_memory_make_room(struct memory *m, struct arena *a,
                         struct operation *ret)
{
    *ret = (struct operation){.function = "tick"};
    fields_set_int(a, &ret->args, "slot",
                   atomic_load(&memory_of(m)->known) + 1);
    return true;
}

static void
replica_memory_free(struct memory *m)
{
    free(memory_of(m));
}

static const struct memory_ops replica_memory_ops = {
    .mark = replica_memory_mark,
    .sending = replica_memory_sending,
    .answered = replica_memory_answered,
    .holds = replica_memory_holds,
    .fades = replica_memory_fades,
    .make_room = replica_memory_make_room,
    .free = replica_memory_free,
};

struct memory *
replica_memory_new(const json_t *limits)
{
    /* What docs/dev/FORMATS.md says of a system that says nothing. */
    int64_t slots[] = {256, 128};
    static const char *const keys[] = {"ttl_slots", "retry_slots"};
    struct replica_memory *rm = xcalloc(1, sizeof(*rm));

    for (unsigned i = 0; i < ARRAY_LEN(keys); i++) {
        const json_t *v = json_object_get(limits, keys[i]);

        if (json_is_integer(v) && json_integer_value(v) >= 0)
            slots[i] = json_integer_value(v);
    }
    rm->base.ops = &replica_memory_ops;
    rm->window_slots = slots[0] + slots[1] > 0 ? slots[0] + slots[1] : 1;
    return &rm->base;
}
