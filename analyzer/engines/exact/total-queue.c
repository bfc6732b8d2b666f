/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What goes in comes out, once.  Per value: how often it was surely put in, how
 * often perhaps, how often it came out.
 *
 *   unexpected  it came out and was never put in
 *   duplicated  it came out more often than it can have been put in
 *   lost        it was surely put in and did not come out, and there are more
 *               such than open dequeues, of which each may have taken one; an
 *               open drain may have taken any number.  What was put in after
 *               the last drain had begun may still be inside.  If the model
 *               was guessed (calls.guessed), a dequeue that found
 *               nothing is a drain, and without any all may be inside
 *
 * As Jepsen's total-queue, for histories that drain the queue at their end, but
 * for open calls, and for duplicates: Jepsen only counts them, as the model
 * total-queue:at-least-once allows them.
 */
#include "config.h"

#include <stdlib.h>

#include "analyzer/calls/functions.h"
#include "analyzer/engines/exact.h"
#include "analyzer/models/registry.h"

struct total_value {
    uint32_t value;
    uint32_t put, maybe, out; /* how often */
    uint32_t last;            /* a call that put it in; or took it out first */
};

struct total_queue {
    const struct problem *p;
    const struct calls *c;
    struct budget *b;
    struct decision *d;
    struct exact_index by_value;
    struct total_value *values;
    uint32_t count;
    uint64_t puts;
    uint32_t low, high;
    uint32_t drain; /* the last one with an answer; CALL_OPEN: none */
    uint64_t open;  /* dequeues */
    bool open_drain;
    bool repeats; /* what came out may come again */
    size_t bytes;
};

static bool
total_same(const void *arg, uint32_t item, uint64_t number)
{
    const struct total_queue *q = arg;

    return q->values[item].value == (uint32_t)number;
}

static struct total_value *
total_value(struct total_queue *q, uint32_t value)
{
    uint32_t *slot = exact_index_slot(&q->by_value, value, total_same, q);

    return slot == NULL || *slot == EXACT_NONE ? NULL : &q->values[*slot];
}

/* Whether it cannot be inside at the end. */
static bool
total_is_drained(const struct total_queue *q, uint32_t call)
{
    const struct calls *c = q->c;

    return c->complete[call] != CALL_OPEN &&
           (q->drain == CALL_OPEN || c->complete[call] < c->invoke[q->drain]);
}

static void
total_put(struct total_queue *q, uint32_t call)
{
    uint32_t value = q->c->a[call];
    uint32_t *slot = exact_index_slot(&q->by_value, value, total_same, q);

    if (*slot == EXACT_NONE) {
        *slot = q->count;
        q->values[q->count++] = (struct total_value){.value = value};
    }
    struct total_value *v = &q->values[*slot];
    if (total_is_drained(q, call)) {
        v->put++;
    } else {
        v->maybe++;
    }
    v->last = call;
}

/* All calls that are about a value. */
static void
total_core(const struct total_queue *q, uint32_t value, struct exact_list *core)
{
    const struct calls *c = q->c;

    for (uint32_t i = 0; i < q->p->count; i++) {
        uint32_t call = problem_call(q->p, i);
        bool about =
            c->function[call] == TOTAL_QUEUE_ENQUEUE
                ? c->a[call] == value
                : c->complete[call] != CALL_OPEN && c->result[call] == value;
        for (uint32_t k = 0; !about && c->function[call] == TOTAL_QUEUE_DRAIN &&
                             k < call_list_count(c, call);
             k++) {
            about = call_list(c, call)[k] == value;
        }
        if (about) {
            exact_list_add(core, call);
        }
    }
}

static void
total_take(struct total_queue *q, uint32_t call, uint32_t value)
{
    struct total_value *v = total_value(q, value);
    struct exact_list core = {0};
    struct decision *found;

    if (v == NULL) {
        exact_invalid(exact_found(q->d, FOUND_UNEXPECTED), &call, 1,
                      "unexpected: %s came out, but was never put in",
                      exact_value(q->c, value).text);
        return;
    }
    if (++v->out <= v->put + v->maybe || q->repeats ||
        (found = exact_found(q->d, FOUND_DUPLICATE_DELIVERY)) == NULL) {
        return;
    }
    total_core(q, value, &core);
    exact_invalid(found, core.items, core.count,
                  "duplicated: %s was put in %u times and came out %u times "
                  "(total-queue:at-least-once allows that)",
                  exact_value(q->c, value).text, v->put + v->maybe, v->out);
    exact_list_release(&core);
}

/* The values of an open drain may still be inside, but they were put in. Texts
 * of which none was put in describe an error. */
static void
total_check_partial(struct total_queue *q, uint32_t call)
{
    const uint32_t *values = call_list(q->c, call), *unexpected = NULL;
    uint32_t core[] = {call, EXACT_NONE};
    int64_t n;

    for (uint32_t k = call_list_count(q->c, call); k-- > 0;) {
        const struct total_value *v = total_value(q, values[k]);

        if (v == NULL)
            unexpected = &values[k];
        else
            core[1] = v->last;
    }
    if (unexpected != NULL &&
        (core[1] != EXACT_NONE || value_to_int(q->c, *unexpected, &n)))
        exact_invalid(exact_found(q->d, FOUND_UNEXPECTED), core,
                      core[1] == EXACT_NONE ? 1 : 2,
                      "unexpected: %s came out, but was never put in",
                      exact_value(q->c, *unexpected).text);
}

static bool
total_takes(struct total_queue *q)
{
    const struct calls *c = q->c;

    for (uint32_t i = 0; i < q->p->count; i++) {
        uint32_t call = problem_call(q->p, i);
        bool drain = c->function[call] == TOTAL_QUEUE_DRAIN;
        if (i % EXACT_POLL_CALLS == 0 && exact_expired(q->b, q->d)) {
            return false;
        }
        if (c->function[call] == TOTAL_QUEUE_ENQUEUE) {
            continue;
        }
        if (c->complete[call] == CALL_OPEN) {
            q->open += !drain;
            q->open_drain |=
                drain && (c->b[call] != CALL_ITEMIZED || q->drain == CALL_OPEN);
            if (drain)
                total_check_partial(q, call);
            continue;
        }
        if (!drain && c->result[call] != VALUE_NIL) {
            total_take(q, call, c->result[call]);
        }
        for (uint32_t k = 0; drain && k < call_list_count(c, call); k++) {
            total_take(q, call, call_list(c, call)[k]);
        }
    }
    return true;
}

static void
total_lost(struct total_queue *q)
{
    const struct total_value *first = NULL;
    struct exact_list core = {0};
    uint64_t lost = 0;

    for (uint32_t i = 0; i < q->count; i++) {
        const struct total_value *v = &q->values[i];
        if (v->put > v->out) {
            lost += v->put - v->out;
            first = first == NULL ? v : first;
            if (core.count <= q->open) {
                exact_list_add(&core, v->last);
            }
        }
    }
    bool full = q->c->guessed && q->drain == CALL_OPEN;
    if (lost <= q->open || q->open_drain || full) {
        exact_valid(q->d, NULL, 0);
    } else {
        if (lost == 1) {
            core.count = 0;
            total_core(q, first->value, &core);
        }
        if (q->drain != CALL_OPEN) {
            exact_list_add(&core, q->drain);
        }
        for (uint32_t i = 0; q->open > 0 && i < q->p->count; i++) {
            uint32_t call = problem_call(q->p, i);
            if (q->c->function[call] == TOTAL_QUEUE_DEQUEUE &&
                q->c->complete[call] == CALL_OPEN) {
                exact_list_add(&core, call);
            }
        }
        exact_invalid(exact_found(q->d, FOUND_LOST), core.items, core.count,
                      "lost: %s was put in and never came out%s",
                      exact_value(q->c, first->value).text,
                      lost == 1 ? "" : ", and it is not the only one");
    }
    exact_list_release(&core);
}

static void
total_queue_decide(const struct problem *p, struct budget *b,
                   struct decision *ret)
{
    struct total_queue q = {.p = p,
                            .c = p->calls,
                            .b = b,
                            .d = ret,
                            .low = UINT32_MAX,
                            .drain = CALL_OPEN,
                            .repeats = p->calls->model == &model_queue_repeats};

    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i), value = q.c->a[call];
        if (q.c->function[call] == TOTAL_QUEUE_ENQUEUE) {
            q.low = value < q.low ? value : q.low;
            q.high = value > q.high ? value : q.high;
            q.puts++;
        } else if (q.c->complete[call] != CALL_OPEN &&
                   (q.c->function[call] == TOTAL_QUEUE_DRAIN ||
                    (q.c->guessed && q.c->result[call] == VALUE_NIL))) {
            q.drain = call;
        }
    }
    q.bytes = (q.puts + 1) * sizeof(*q.values);
    if (!exact_take(b, q.bytes, ret)) {
        return;
    }
    q.values = xrealloc(NULL, q.bytes);
    if (exact_index_init(&q.by_value, q.low, q.high, q.puts, b, ret)) {
        for (uint32_t i = 0; i < p->count; i++) {
            uint32_t call = problem_call(p, i);
            if (q.c->function[call] == TOTAL_QUEUE_ENQUEUE) {
                total_put(&q, call);
            }
        }
        if (total_takes(&q)) {
            total_lost(&q);
        }
    }
    exact_index_release(&q.by_value, b);
    free(q.values);
    budget_give(b, q.bytes);
}

const struct engine_ops engine_total_queue = {
    .name = "total-queue",
    .description = "nothing lost, nothing twice, nothing made up",
    .decide = total_queue_decide,
};
