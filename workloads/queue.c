/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Queues: what was put in must come out, once, in any order.  A sweep drains
 * them, so that at the end nothing can still be inside.
 */
#include "config.h"

#include "workloads/plain.h"

enum queue_action { QUEUE_ENQUEUE, QUEUE_DEQUEUE };
static const char *const queue_actions[] = {"enqueue", "dequeue"};
static const int queue_weights[] = {55, 45};

static struct workload *
queue_new(const json_t *params, uint64_t seed, unsigned client_count,
          struct error *err)
{
    struct plain *p = xcalloc(1, sizeof(*p));
    const struct plain_words words = {queue_actions, queue_weights,
                                      ARRAY_LEN(queue_weights), NULL, 0};

    p->keys = 1;
    if (plain_begin(p, &workload_queue_ops, &words, params, seed, client_count,
                    err) == 0)
        return &p->base;
    free(p);
    return NULL;
}

static void
queue_next(struct workload *base, unsigned client, struct arena *a,
           struct workload_step *ret)
{
    struct plain *p = (struct plain *)base;
    bool puts = plain_action(p, client) == QUEUE_ENQUEUE;

    plain_mutation(p, client, puts ? "enqueue" : "dequeue", ret);
    fields_set_int(a, &ret->op.args, "key", plain_key(p, client));
    if (puts)
        fields_set_int(a, &ret->op.args, "value", plain_value(p, client));
}

static bool
queue_sweep(struct workload *base, unsigned *cursor, struct arena *a,
            struct workload_step *ret)
{
    int64_t key;

    if (!plain_sweep_key((struct plain *)base, cursor, &key))
        return false;
    plain_read("drain", a, ret);
    fields_set_int(a, &ret->op.args, "key", key);
    return true;
}

static const char *const queue_checkers[] = {"total-queue", NULL};

const struct workload_ops workload_queue_ops = {
    .name = "queue",
    .description = "queues; each enqueued message is dequeued once",
    .capability = "queue",
    .model = "total-queue",
    .model_at_least_once = "total-queue:at-least-once",
    .checkers = queue_checkers,
    .new_ = queue_new,
    .setup = plain_no_setup,
    .next = queue_next,
    .done = plain_done,
    .sweep = queue_sweep,
    .free = plain_free,
};
