/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each key is written once, by a transaction of its own, and read with the
 * other keys of its group. Reads go to the newest groups, whose writes are
 * under way.
 */
#include "config.h"

#include "workloads/plain.h"

#define FORK_GROUP 3

enum fork_action { FORK_WRITE, FORK_READ };
static const char *const fork_actions[] = {"write", "read"};
static const int fork_weights[] = {35, 65};

static struct workload *
fork_new(const json_t *params, uint64_t seed, unsigned client_count,
         struct error *err)
{
    struct plain *p = xcalloc(1, sizeof(*p));
    const struct plain_words words = {fork_actions, fork_weights,
                                      ARRAY_LEN(fork_weights), NULL, 0};

    p->keys = 2; /* the groups that are read */
    p->read_action = "read";
    if (plain_begin(p, &workload_long_fork_ops, &words, params, seed,
                    client_count, err) < 0) {
        free(p);
        return NULL;
    }
    p->key_next = 0;
    p->base.vacuous = "no read saw any write";
    return &p->base;
}

static void
fork_read(int64_t group, struct arena *a, struct workload_step *ret)
{
    struct value *items = arena_alloc(a, FORK_GROUP * sizeof(*items));

    for (int i = 0; i < FORK_GROUP; i++)
        items[i] = plain_micro_operation(a, "w", group * FORK_GROUP + i, 0);
    plain_read("txn", a, ret);
    fields_set_list(a, &ret->op.args, "value", items, FORK_GROUP);
}

static void
fork_next(struct workload *base, unsigned client, struct arena *a,
          struct workload_step *ret)
{
    struct plain *p = (struct plain *)base;
    struct value write;

    if (plain_action(p, client) == FORK_READ) {
        int64_t group = p->key_next / FORK_GROUP - plain_key(p, client);

        fork_read(group < 0 ? 0 : group, a, ret);
        return;
    }
    write = plain_micro_operation(a, "w", p->key_next++, 1);
    plain_mutation(p, client, "txn", ret);
    fields_set_list(a, &ret->op.args, "value", &write, 1);
}

static void
fork_done(struct workload *w, unsigned client, const struct operation *op,
          const struct attempt_result *r)
{
    const struct value *steps = fields_get(&r->fields, "value");

    (void)client;
    if (op->mutation || r->kind != EVENT_OK || steps == NULL)
        return;
    for (size_t i = 0; steps->type == VALUE_LIST && i < steps->list.count; i++)
        if (steps->list.items[i].list.items[2].type != VALUE_NULL)
            w->vacuous = NULL;
}

/* A read may lag, so one of the newest group says all. */
static bool
fork_sweep(struct workload *base, unsigned *cursor, struct arena *a,
           struct workload_step *ret)
{
    fork_read(((struct plain *)base)->key_next / FORK_GROUP, a, ret);
    return (*cursor)++ == 0;
}

static const char *const fork_checkers[] = {"long-fork", NULL};

const struct workload_ops workload_long_fork_ops = {
    .name = "long_fork",
    .description = "single writes, and reads of several keys that agree on "
                   "their order",
    .capability = "long_fork",
    .model = "long-fork",
    .checkers = fork_checkers,
    .new_ = fork_new,
    .setup = plain_no_setup,
    .next = fork_next,
    .done = fork_done,
    .sweep = fork_sweep,
    .free = plain_free,
};
