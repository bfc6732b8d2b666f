/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counters: what was added is there, once.  Of a system whose nodes agree only
 * after a while the last reads count alone.
 *
 * An indeterminate addition can hide a lost or repeated one on its key. So a
 * new key replaces one that has both kinds, and the others stay exact.
 */
#include "config.h"

#include "workloads/plain.h"

#define COUNTER_AMOUNT_MAX 5

enum counter_action { COUNTER_ADD, COUNTER_READ };
static const char *const counter_actions[] = {"add", "read"};
static const int counter_weights[] = {60, 40};

enum { COUNTER_ACKNOWLEDGED = 1 << 0, COUNTER_INDETERMINATE = 1 << 1 };

struct counter {
    struct plain plain;
    /* For each place of plain.key: the outcomes that this key has had. */
    struct {
        int64_t key;
        unsigned outcomes;
    } places[PLAIN_KEYS_MAX];
};

static struct workload *
counter_new(const json_t *params, uint64_t seed, unsigned client_count,
            struct error *err)
{
    struct plain *p = xcalloc(1, sizeof(struct counter));
    const struct plain_words words = {counter_actions, counter_weights,
                                      ARRAY_LEN(counter_weights), NULL, 0};

    p->keys = 3;
    p->read_action = "read";
    p->key_writes = 200;
    if (plain_begin(p, &workload_counter_ops, &words, params, seed,
                    client_count, err) == 0)
        return &p->base;
    free(p);
    return NULL;
}

static void
counter_add(struct plain *p, unsigned client, int64_t key, int64_t number,
            struct arena *a, struct workload_step *ret)
{
    plain_mutation(p, client, "add", ret);
    fields_set_int(a, &ret->op.args, "key", key);
    fields_set_int(
        a, &ret->op.args, "value",
        1 + (int64_t)rng_below(&p->clients[client].rng, COUNTER_AMOUNT_MAX));
}

static void
counter_next(struct workload *base, unsigned client, struct arena *a,
             struct workload_step *ret)
{
    struct plain *p = (struct plain *)base;
    int64_t key, number;

    if (plain_action(p, client) == COUNTER_READ) {
        plain_read_key(plain_key(p, client), a, ret);
        return;
    }
    key = plain_key_to_write(p, client, &number);
    counter_add(p, client, key, number, a, ret);
}

static void
counter_done(struct workload *w, unsigned client, const struct operation *op,
             const struct attempt_result *r)
{
    struct counter *c = (struct counter *)w;
    int64_t key = fields_number(&op->args, "key");

    (void)client;
    for (int64_t at = 0; at < c->plain.keys && op->mutation; at++) {
        if (c->plain.key[at] != key)
            continue;
        if (c->places[at].key != key)
            c->places[at].outcomes = 0;
        c->places[at].key = key;
        c->places[at].outcomes |= plain_accepted(r) ? COUNTER_ACKNOWLEDGED
                                  : r->kind == EVENT_UNKNOWN
                                      ? COUNTER_INDETERMINATE
                                      : 0;
        if (c->places[at].outcomes ==
            (COUNTER_ACKNOWLEDGED | COUNTER_INDETERMINATE))
            plain_replace_key(&c->plain, at);
    }
}

static bool
counter_sweep(struct workload *w, unsigned *cursor, struct arena *a,
              struct workload_step *ret)
{
    if (!plain_sweep_read(w, cursor, a, ret))
        return false;
    if (w->settled)
        fields_set_bool(a, &ret->op.args, "final-read", true);
    return true;
}

static const struct fill_ops counter_fill = {
    .objects_per_key = 1, .write = counter_add, .read = plain_read_key};

static const char *const counter_checkers[] = {"linearizable", NULL};

const struct workload_ops workload_counter_ops = {
    .name = "counter",
    .description = "counters that are added to and read; no addition is lost "
                   "or counted twice",
    .capability = "counter",
    .model = "counter",
    .model_eventual = "pn-counter",
    .key_read = "read",
    .fill = &counter_fill,
    .checkers = counter_checkers,
    .new_ = counter_new,
    .setup = plain_no_setup,
    .next = counter_next,
    .done = counter_done,
    .sweep = counter_sweep,
    .free = plain_free,
};
