/* SPDX-License-Identifier: Apache-2.0 */
/* Counters that are incremented one at a time and read all at once. */
#include "config.h"

#include "workloads/plain.h"

enum monotonic_action { MONOTONIC_INC, MONOTONIC_READ };
static const char *const monotonic_actions[] = {"inc", "read"};
static const int monotonic_weights[] = {50, 50};

static struct workload *
monotonic_new(const json_t *params, uint64_t seed, unsigned client_count,
              struct error *err)
{
    struct plain *p = xcalloc(1, sizeof(*p));
    const struct plain_words words = {monotonic_actions, monotonic_weights,
                                      ARRAY_LEN(monotonic_weights), NULL, 0};

    p->keys = 8;
    p->read_action = "read";
    if (plain_begin(p, &workload_monotonic_ops, &words, params, seed,
                    client_count, err) == 0)
        return &p->base;
    free(p);
    return NULL;
}

static void
monotonic_read(const struct plain *p, struct arena *a,
               struct workload_step *ret)
{
    plain_read("read", a, ret);
    fields_set_int(a, &ret->op.args, "counters", p->keys);
}

/* Not "key": a history is checked key by key, and reads span all counters. */
static void
monotonic_next(struct workload *base, unsigned client, struct arena *a,
               struct workload_step *ret)
{
    struct plain *p = (struct plain *)base;

    if (plain_action(p, client) == MONOTONIC_READ) {
        monotonic_read(p, a, ret);
        return;
    }
    plain_mutation(p, client, "inc", ret);
    fields_set_int(a, &ret->op.args, "counter", plain_key(p, client));
}

static bool
monotonic_sweep(struct workload *w, unsigned *cursor, struct arena *a,
                struct workload_step *ret)
{
    monotonic_read((struct plain *)w, a, ret);
    return (*cursor)++ == 0;
}

static const char *const monotonic_checkers[] = {"monotonic", NULL};

const struct workload_ops workload_monotonic_ops = {
    .name = "monotonic",
    .description = "counters that only grow; no read sees one go back",
    .capability = "monotonic",
    .model = "monotonic",
    .checkers = monotonic_checkers,
    .new_ = monotonic_new,
    .setup = plain_no_setup,
    .next = monotonic_next,
    .done = plain_done,
    .sweep = monotonic_sweep,
    .free = plain_free,
};
