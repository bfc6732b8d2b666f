/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/cleanup.h"
#include "harness/load/backlog.h"

/* Larger amounts are not tracked, and larger remainders are not analysed. */
#define BACKLOG_AMOUNT_MAX INT32_MAX
#define BACKLOG_REMAINDER_MAX 65536

struct backlog_object {
    /* By operation and value: whether it is acknowledged, or indeterminate. */
    struct map writes;
    struct map shown;  /* a set's last read, or all deliveries of a queue */
    struct map takers; /* by dequeue: whether it is answered */
    int64_t sum;       /* a counter's last read */
    bool read;
};

enum backlog_kind
backlog_kind_of(const char *model)
{
    static const struct {
        const char *prefix;
        enum backlog_kind kind;
    } kinds[] = {{"counter", BACKLOG_SUM},
                 {"pn-counter", BACKLOG_SUM},
                 {"set-full", BACKLOG_SET},
                 {"total-queue", BACKLOG_QUEUE}};

    for (size_t i = 0; model != NULL && i < ARRAY_LEN(kinds); i++)
        if (strncmp(model, kinds[i].prefix, strlen(kinds[i].prefix)) == 0)
            return kinds[i].kind;
    return BACKLOG_NONE;
}

void
backlog_release(struct backlog *b)
{
    for (uint32_t i = 0; i < b->keys.count; i++) {
        map_release(&b->objects[i].writes);
        map_release(&b->objects[i].shown);
        map_release(&b->objects[i].takers);
    }
    map_release(&b->keys);
    free(b->objects);
}

static struct backlog_object *
backlog_find(struct backlog *b, const struct operation *op)
{
    uint32_t count = b->keys.count;
    uint32_t at = map_intern(
        &b->keys, map_key((uint64_t)fields_number(&op->args, "key")));

    if (at == count) {
        ARRAY_GROW(b->objects, count, b->cap, 8);
        b->objects[at] = (struct backlog_object){0};
    }
    return &b->objects[at];
}

static void
backlog_mark(struct map *m, struct id128 key, bool answered)
{
    uint32_t *known = map_put(m, key);

    *known = answered || *known == true;
}

static void
backlog_show(struct backlog_object *o, const struct value *v)
{
    if (v->type == VALUE_INT)
        map_intern(&o->shown, map_key((uint64_t)v->integer));
    for (size_t i = 0; v->type == VALUE_LIST && i < v->list.count; i++)
        backlog_show(o, &v->list.items[i]);
}

void
backlog_observe(struct backlog *b, const struct operation *op,
                const struct attempt_result *r)
{
    const struct value *key = fields_get(&op->args, "key");
    const struct value *result = fields_get(&r->fields, "value");
    struct backlog_object *o;
    int64_t value;

    if (r->kind == EVENT_FAIL || (key != NULL && key->type != VALUE_INT))
        return;
    o = backlog_find(b, op);
    if (op->mutation && fields_int(&op->args, "value", &value)) {
        backlog_mark(&o->writes, (struct id128){op->id.lo, (uint64_t)value},
                     r->kind == EVENT_OK);
        return;
    }
    if (op->mutation)
        backlog_mark(&o->takers, op->id, r->kind == EVENT_OK);
    if (r->kind != EVENT_OK)
        return;
    o->read = true;
    o->sum = fields_number(&r->fields, "value");
    if (b->kind != BACKLOG_QUEUE) {
        map_release(&o->shown);
        o->shown = (struct map){0};
    }
    if (result != NULL)
        backlog_show(o, result);
}

/* Each indeterminate dequeue may have taken a message. */
static int64_t
backlog_missing_elements(const struct backlog_object *o)
{
    int64_t missing = 0;

    for (uint32_t i = 0; i < o->writes.count; i++)
        missing +=
            o->writes.values[i] &&
            map_get(&o->shown, map_key(o->writes.keys[i].lo)) == MAP_NONE;
    for (uint32_t i = 0; i < o->takers.count; i++)
        missing -= !o->takers.values[i];
    return MAX(missing, 0);
}

/* Returns whether some of the indeterminate additions make up the remainder. */
static bool
backlog_adds_up(const struct map *writes, int64_t remainder)
{
    CLEANUP_FREE bool *sums = xcalloc((size_t)remainder + 1, sizeof(*sums));

    sums[0] = true;
    for (uint32_t i = 0; i < writes->count; i++) {
        int64_t amount = (int64_t)writes->keys[i].lo;

        for (int64_t n = remainder; !writes->values[i] && n >= amount; n--)
            sums[n] |= sums[n - amount];
    }
    return sums[remainder];
}

/* An indeterminate addition can hide an acknowledged one that is missing. No
 * wait lowers a counter that only grows. */
static int64_t
backlog_missing_amount(const struct backlog_object *o)
{
    int64_t low = 0, high = 0, sum = o->sum;
    bool grows = true;

    for (uint32_t i = 0; i < o->writes.count; i++) {
        int64_t amount = (int64_t)o->writes.keys[i].lo;

        if (amount > BACKLOG_AMOUNT_MAX || amount < -BACKLOG_AMOUNT_MAX)
            return 0;
        low += o->writes.values[i] ? amount : MIN(amount, 0);
        high += o->writes.values[i] ? amount : MAX(amount, 0);
        grows &= amount >= 0;
    }
    if (sum < low)
        return low - MAX(sum, low - BACKLOG_AMOUNT_MAX);
    if (sum > high)
        return grows ? 0 : MIN(sum, high + BACKLOG_AMOUNT_MAX) - high;
    return grows && sum - low <= BACKLOG_REMAINDER_MAX &&
           !backlog_adds_up(&o->writes, sum - low);
}

int64_t
backlog_size(const struct backlog *b)
{
    int64_t size = 0;

    for (uint32_t i = 0; i < b->keys.count; i++)
        if (b->objects[i].read)
            size += b->kind == BACKLOG_SUM
                        ? backlog_missing_amount(&b->objects[i])
                        : backlog_missing_elements(&b->objects[i]);
    return size;
}
