/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keys that are written and watched.  Whoever watches a key must be told of
 * each write to it, once and in order: a watcher's answer is the list of all
 * values so far, and must be one that appending them would have made.
 *
 * A delete of the value n is the write of -n, so each has a number of its own.
 * A future watch has the further argument 'ahead'. To a client that knows
 * neither, they are an ordinary write and an ordinary watch.
 */
#include "config.h"

#include "workloads/plain.h"

#define WATCH_AHEAD_MAX 16 /* revisions */

enum watch_action { WATCH_WRITE, WATCH_WATCH, WATCH_DELETE, WATCH_FUTURE };
static const char *const watch_actions[] = {"write", "watch", "delete",
                                            "future"};
static const int watch_weights[] = {75, 25, 0, 0};

struct watch_workload {
    struct plain plain;
    /* The write that was acknowledged last; 0: a delete has taken it. */
    int64_t key, number;
};

static struct workload *
watch_new(const json_t *params, uint64_t seed, unsigned client_count,
          struct error *err)
{
    struct plain *p = xcalloc(1, sizeof(struct watch_workload));
    const struct plain_words words = {watch_actions, watch_weights,
                                      ARRAY_LEN(watch_weights), NULL, 0};

    p->keys = 4;
    p->read_action = "watch";
    p->key_writes = 100;
    if (plain_begin(p, &workload_watch_ops, &words, params, seed, client_count,
                    err) == 0)
        return &p->base;
    free(p);
    return NULL;
}

static void
watch_look(int64_t key, struct arena *a, struct workload_step *ret)
{
    struct value one = plain_micro_operation(a, "append", key, 0);

    plain_read("watch", a, ret);
    fields_set_list(a, &ret->op.args, "value", &one, 1);
}

static void
watch_write(struct plain *p, unsigned client, int64_t key, int64_t number,
            struct arena *a, struct workload_step *ret)
{
    struct value one = plain_micro_operation(a, "append", key, number);

    plain_mutation(p, client, "write", ret);
    fields_set_list(a, &ret->op.args, "value", &one, 1);
}

/* A healthy system may refuse a delete, but not a put. */
static void
watch_probe(struct workload *base, struct arena *a, struct workload_step *ret)
{
    struct plain *p = (struct plain *)base;
    int64_t number, key = plain_key_to_write(p, 0, &number);

    watch_write(p, 0, key, number, a, ret);
}

static void
watch_next(struct workload *base, unsigned client, struct arena *a,
           struct workload_step *ret)
{
    struct watch_workload *w = (struct watch_workload *)base;
    struct plain *p = &w->plain;
    unsigned action = plain_action(p, client);
    int64_t number, key;

    if (action == WATCH_WATCH || action == WATCH_FUTURE) {
        watch_look(plain_key(p, client), a, ret);
        if (action == WATCH_FUTURE && base->deletes)
            fields_set_int(a, &ret->op.args, "ahead",
                           1 + (int64_t)rng_below(&p->clients[client].rng,
                                                  WATCH_AHEAD_MAX));
    } else if (action == WATCH_DELETE && w->number > 0) {
        watch_write(p, client, w->key, -w->number, a, ret);
        w->number = 0;
    } else {
        key = plain_key_to_write(p, client, &number);
        watch_write(p, client, key, number, a, ret);
    }
}

static void
watch_done(struct workload *base, unsigned client, const struct operation *op,
           const struct attempt_result *r)
{
    struct watch_workload *w = (struct watch_workload *)base;
    const struct value *all = fields_get(&op->args, "value"), *one;

    (void)client;
    if (!op->mutation || r->kind != EVENT_OK || all->list.count == 0)
        return;
    one = all->list.items[0].list.items;
    w->key = one[1].integer;
    w->number = one[2].integer;
}

static bool
watch_sweep(struct workload *base, unsigned *cursor, struct arena *a,
            struct workload_step *ret)
{
    int64_t key;

    if (!plain_sweep_key((struct plain *)base, cursor, &key))
        return false;
    watch_look(key, a, ret);
    return true;
}

static const char *const watch_checkers[] = {"list-append", NULL};

const struct workload_ops workload_watch_ops = {
    .name = "watch",
    .description = "keys that are written and watched; a watcher sees every "
                   "write, in order",
    .capability = "watch",
    .model = "list-append",
    .checkers = watch_checkers,
    .new_ = watch_new,
    .setup = plain_no_setup,
    .next = watch_next,
    .done = watch_done,
    .sweep = watch_sweep,
    .probe = watch_probe,
    .free = plain_free,
};
