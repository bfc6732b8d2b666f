/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slots that the system chooses: an address, a port, a worker's number.  Each
 * client keeps a few for a while, and gives them back.
 */
#include "config.h"

#include <string.h>

#include "workloads/plain.h"

#define SLOTS_HELD_MAX 16

/* What one client has, the oldest first. */
struct slots_client {
    struct slot {
        struct value value; /* a number, or the text */
        char text[64];
    } held[SLOTS_HELD_MAX];
    unsigned first, count;
};

struct slots_workload {
    struct plain plain;
    int64_t held_max;
    struct slots_client clients[CLIENT_COUNT_MAX];
};

enum slots_action { SLOTS_ALLOCATE, SLOTS_FREE };
static const char *const slots_actions[] = {"allocate", "free"};
static const int slots_weights[] = {55, 45};

static struct workload *
slots_new(const json_t *params, uint64_t seed, unsigned client_count,
          struct error *err)
{
    struct slots_workload *w = xcalloc(1, sizeof(*w));
    const struct generator_param own[] = {
        {"held_max", 1, SLOTS_HELD_MAX, &w->held_max},
    };
    const struct plain_words words = {slots_actions, slots_weights,
                                      ARRAY_LEN(slots_weights), own,
                                      ARRAY_LEN(own)};

    w->plain.keys = 1;
    w->held_max = 4;
    if (plain_begin(&w->plain, &workload_slots_ops, &words, params, seed,
                    client_count, err) == 0)
        return &w->plain.base;
    free(w);
    return NULL;
}

/* The oldest one; false: there is none. */
static bool
slots_leave(struct workload *base, unsigned client, struct arena *a,
            struct workload_step *ret)
{
    struct slots_workload *w = (struct slots_workload *)base;
    const struct slots_client *c = &w->clients[client];

    if (c->count == 0)
        return false;
    plain_mutation(&w->plain, client, "free", ret);
    fields_set(a, &ret->op.args, "value", c->held[c->first].value);
    return true;
}

static void
slots_next(struct workload *base, unsigned client, struct arena *a,
           struct workload_step *ret)
{
    struct slots_workload *w = (struct slots_workload *)base;
    bool frees = plain_action(&w->plain, client) == SLOTS_FREE ||
                 w->clients[client].count == w->held_max;

    if (!frees || !slots_leave(base, client, a, ret))
        plain_mutation(&w->plain, client, "allocate", ret);
}

/* One with a name longer than any is kept for good. */
static void
slots_keep(struct slots_client *c, const struct value *value)
{
    struct slot *s = &c->held[(c->first + c->count) % SLOTS_HELD_MAX];

    if (value == NULL || value->type == VALUE_NULL)
        return; /* none is free */
    s->value = *value;
    if (value->type == VALUE_STRING) {
        if (value->string.len >= sizeof(s->text))
            return;
        memcpy(s->text, value->string.text, value->string.len);
        s->text[value->string.len] = '\0';
        s->value.string.text = s->text;
    }
    c->count++;
}

static void
slots_done(struct workload *base, unsigned client, const struct operation *op,
           const struct attempt_result *r)
{
    struct slots_workload *w = (struct slots_workload *)base;
    struct slots_client *c = &w->clients[client];

    if (strcmp(op->function, "allocate") == 0) {
        if (r->kind == EVENT_OK && c->count < SLOTS_HELD_MAX)
            slots_keep(c, fields_get(&r->fields, "value"));
    } else if (c->count > 0 && (r->kind != EVENT_FAIL || !r->again)) {
        c->first = (c->first + 1) % SLOTS_HELD_MAX;
        c->count--;
    }
}

static const char *const slots_checkers[] = {"linearizable", NULL};

const struct workload_ops workload_slots_ops = {
    .name = "slots",
    .description = "slots that the system allocates and clients free; none is "
                   "allocated twice",
    .capability = "slots",
    .model = "slots",
    .checkers = slots_checkers,
    .new_ = slots_new,
    .setup = plain_no_setup,
    .next = slots_next,
    .leave = slots_leave,
    .done = slots_done,
    .free = plain_free,
};
