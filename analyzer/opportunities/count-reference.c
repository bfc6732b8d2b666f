/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Opportunities in the responses of the reference API: leases, quotas, pools
 * and blocks. A refusal counts for the rule that a success would have broken.
 * Reads have versions or positions, so no later write hides a loss.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/opportunities/opportunities.h"
#include "base/json-get.h"

/* A resource, lease, bucket, pool or block. Event 0 stands for none. */
struct object {
    uint32_t changed, last_read; /* events */
    struct span resources;       /* of a lease */
    uint32_t member_read;        /* 1 + the resource that last showed it */
    bool revoked;
};

struct reference {
    struct opportunities *out;
    struct object *objects; /* by id */
    uint32_t last_lease;
    int64_t last_deadline;
    enum property tested[PROPERTY_COUNT]; /* those with 'tested_by' */
    unsigned tested_count;
};

/* Returns the first object that the operation is about, or NULL. */
static struct object *
reference_object(const struct reference *r, uint32_t op)
{
    const struct table *t = r->out->table;
    enum function f = t->operations.function[op];
    struct span ids = t->operations.resources[op];

    if (ids.count == 0 && t->operations.lease[op] != TABLE_NONE &&
        function_is_mutation(f))
        ids = r->objects[t->operations.lease[op]].resources;
    if (ids.count == 0 || f == FUNCTION_GET_HOLD ||
        (f >= FUNCTION_CONFIRM_HOLD && f <= FUNCTION_EXPIRE_HOLD))
        return NULL;
    return &r->objects[t->lists[ids.first]];
}

/* Returns whether the lease was last read through another resource. */
static bool
reference_read_member(struct reference *r, const struct answer *a,
                      const struct object *x)
{
    uint32_t member = (uint32_t)(x - r->objects) + 1, before;

    if (a->lease == TABLE_NONE)
        return false;
    before = r->objects[a->lease].member_read;
    r->objects[a->lease].member_read = member;
    return before != 0 && before != member;
}

static void
reference_read(struct reference *r, const struct answer *a, struct object *x)
{
    const struct operations *o = &r->out->table->operations;
    uint32_t began = o->invoke[a->operation];

    if (o->claim[a->operation] != CLAIM_LINEARIZABLE)
        return;
    x->last_read = MAX(x->last_read, began);
    if (x->changed != 0 && x->changed < began)
        opportunities_add_read(r->out, x->changed, began, a->event);
}

static void
reference_change(struct reference *r, const struct answer *a, struct object *x)
{
    const struct table *t = r->out->table;
    enum function f = t->operations.function[a->operation];

    x->changed = a->event;
    x->revoked = f == FUNCTION_REVOKE;
    if (function_is_reserve(f) && a->lease != TABLE_NONE) {
        r->objects[a->lease].resources = t->operations.resources[a->operation];
        r->last_lease = a->lease;
        r->last_deadline = answer_deadline(t, a);
    } else if (t->operations.lease[a->operation] == r->last_lease) {
        r->last_deadline = SLOT_NONE;
    }
}

static void
reference_respond(struct reference *r, const struct answer *a)
{
    const struct table *t = r->out->table;
    enum function f = t->operations.function[a->operation];
    uint32_t began = t->operations.invoke[a->operation];
    struct object *x = reference_object(r, a->operation);
    const struct response response = {
        .function = f,
        .answer = a,
        .revoked = x != NULL && x->revoked,
        .early_tick = f == FUNCTION_TICK &&
                      operation_amount(t, a->operation) < r->last_deadline,
        .other_member =
            x != NULL && function_is_read(f) && reference_read_member(r, a, x)};

    if (a->code == CODE_RESOURCE_BUSY && !response.revoked)
        opportunities_add(r->out, PROPERTY_DOUBLE_ALLOCATION, began, a->event);
    if (a->code == CODE_VALUE_MISMATCH)
        opportunities_add(r->out, PROPERTY_COMPARE_AND_SET, began, a->event);
    for (unsigned i = 0; i < r->tested_count; i++)
        if (property_info(r->tested[i])->tested_by(&response))
            opportunities_add(r->out, r->tested[i], began, a->event);
    if (x != NULL && function_is_read(f))
        reference_read(r, a, x);
    else if (x != NULL && a->code == CODE_OK)
        reference_change(r, a, x);
}

void
opportunities_count_reference(struct opportunities *o)
{
    const struct table *t = o->table;
    const struct operations *ops = &t->operations;
    CLEANUP_FREE struct object *objects =
        xcalloc(t->id_count + 1ul, sizeof(*objects));
    struct reference r = {.out = o,
                          .objects = objects,
                          .last_lease = TABLE_NONE,
                          .last_deadline = SLOT_NONE};
    bool blocks = strcmp(t->model, "block") == 0;
    bool leases = strcmp(t->model, "allocator") == 0;

    FOR_EACH_PROPERTY (p, PROPERTY_FRESH | PROPERTY_NO_LOSS)
        opportunities_list(o, p, p != PROPERTY_STALE_READ)->by_model =
            !blocks && !leases;
    for (enum property p = 0; p < PROPERTY_COUNT; p++)
        if (o->of[p].listed && property_info(p)->tested_by != NULL)
            r.tested[r.tested_count++] = p;
    if (blocks)
        opportunities_list(o, PROPERTY_COMPARE_AND_SET, false)->by_model = true;
    if (json_get_is(t->meta, "workload", "reservation_contention"))
        opportunities_list(o, PROPERTY_DOUBLE_ALLOCATION,
                           opportunities_have_rivals(o));
    for (uint32_t i = 0; i < t->answer_count; i++)
        if (ops->answer[t->answers[i].operation] == i)
            reference_respond(&r, &t->answers[i]);
    for (uint32_t op = 0; op < ops->count; op++) {
        const struct object *x = reference_object(&r, op);

        if (x != NULL && function_is_mutation(ops->function[op]) &&
            ops->end[op] < x->last_read &&
            t->answers[ops->answer[op]].code == CODE_OK)
            opportunities_add_write(o, ops->end[op], x->last_read);
    }
}
