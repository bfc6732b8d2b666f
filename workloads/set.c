/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sets to which unique numbers are added, and which are read whole: whatever
 * was acknowledged, or once seen, must be in every later read.
 */
#include "config.h"

#include "workloads/plain.h"

enum set_action { SET_ADD, SET_READ };
static const char *const set_actions[] = {"add", "read"};
static const int set_weights[] = {85, 15};

static struct workload *
set_new(const json_t *params, uint64_t seed, unsigned client_count,
        struct error *err)
{
    struct plain *p = xcalloc(1, sizeof(*p));
    const struct plain_words words = {set_actions, set_weights,
                                      ARRAY_LEN(set_weights), NULL, 0};

    p->keys = 2;
    p->read_action = "read";
    p->key_writes = 500;
    if (plain_begin(p, &workload_set_ops, &words, params, seed, client_count,
                    err) == 0)
        return &p->base;
    free(p);
    return NULL;
}

static void
set_add(struct plain *p, unsigned client, int64_t key, int64_t number,
        struct arena *a, struct workload_step *ret)
{
    plain_mutation(p, client, "add", ret);
    fields_set_int(a, &ret->op.args, "key", key);
    fields_set_int(a, &ret->op.args, "value", plain_value(p, client));
}

static void
set_next(struct workload *base, unsigned client, struct arena *a,
         struct workload_step *ret)
{
    struct plain *p = (struct plain *)base;
    int64_t key, number;

    if (plain_action(p, client) == SET_READ) {
        plain_read_key(plain_key(p, client), a, ret);
        return;
    }
    key = plain_key_to_write(p, client, &number);
    set_add(p, client, key, number, a, ret);
}

static const struct fill_ops set_fill = {
    .objects_per_key = 100, .write = set_add, .read = plain_read_key};

static const char *const set_checkers[] = {"set-full", NULL};

const struct workload_ops workload_set_ops = {
    .name = "set",
    .description = "sets of unique numbers, added to and read whole; none is "
                   "lost",
    .capability = "set",
    .model = "set-full",
    .key_read = "read",
    .fill = &set_fill,
    .checkers = set_checkers,
    .new_ = set_new,
    .setup = plain_no_setup,
    .next = set_next,
    .done = plain_done,
    .sweep = plain_sweep_read,
    .free = plain_free,
};
