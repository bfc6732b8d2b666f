/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slots that the system chooses: an address, a port, a worker's number.  Each
 * client keeps a few for a while, and gives them back.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "workloads/grant.h"
#include "workloads/slots.h"

#define SLOTS_HELD_MAX 16
/* One step in so many is a listing. */
#define SLOTS_LISTING_SHARE 16

/* What one client has: the results of its grants, the oldest first. */
struct slots_client {
    json_t *held;
    struct id128 freeing; /* the free of the oldest; zero: none */
};

struct slots_workload {
    struct slots_book book;
    uint64_t steps;
    struct slots_client clients[CLIENT_COUNT_MAX];
};

enum slots_action { SLOTS_ALLOCATE, SLOTS_FREE };
static const char *const slots_actions[] = {"allocate", "free"};
static const int slots_weights[] = {55, 45};

static const struct slots_moves slots_moves;

static struct workload *
slots_new(const json_t *params, uint64_t seed, unsigned client_count,
          struct error *err)
{
    if (held_is_wanted(params))
        return held_new(params, seed, client_count, err);
    struct slots_workload *w = xcalloc(1, sizeof(*w));
    struct slots_book *b = &w->book;
    const struct generator_param own[] = {
        {"held_max", 1, SLOTS_HELD_MAX, &b->held_max},
        {"pool_size", 0, SLOTS_POOL_MAX, &b->pool_size},
        {"listing", 0, 1, &b->listing},
    };
    const struct plain_words words = {slots_actions, slots_weights,
                                      ARRAY_LEN(slots_weights), own,
                                      ARRAY_LEN(own)};

    b->plain.keys = 1;
    b->held_max = 4;
    if (plain_begin(&b->plain, &workload_slots_ops, &words, params, seed,
                    client_count, err) < 0) {
        free(w);
        return NULL;
    }
    slots_book_init(b, &slots_moves);
    for (unsigned i = 0; i < client_count; i++)
        w->clients[i].held = json_array();
    return &b->plain.base;
}

static json_t *
slots_infer_params(const json_t *requests)
{
    json_t *params = json_pack("{s:i}", "listing",
                               json_object_get(requests, "read") != NULL);

    held_infer_params(requests, params);
    return params;
}

/* Frees the oldest one. Returns false if there is none, or no such request. */
static bool
slots_leave(struct workload *base, unsigned client, struct arena *a,
            struct workload_step *ret)
{
    struct slots_workload *w = (struct slots_workload *)base;
    struct slots_client *c = &w->clients[client];
    const json_t *grant = json_array_get(c->held, 0);
    struct value slot;

    if (grant == NULL || workload_omits(base, "free") ||
        value_from_json(a, json_object_get(grant, "value"), &slot,
                        &(struct error){0}) < 0)
        return false;
    slots_make_free(&w->book, client, slot, a, ret);
    grant_carry(grant, a, &ret->op.args);
    c->freeing = ret->op.id;
    return true;
}

static void
slots_allocate(struct slots_book *b, unsigned client, struct arena *a,
               struct workload_step *ret)
{
    plain_mutation(&b->plain, client, "allocate", ret);
}

static void
slots_next(struct workload *base, unsigned client, struct arena *a,
           struct workload_step *ret)
{
    struct slots_workload *w = (struct slots_workload *)base;
    bool frees =
        plain_action(&w->book.plain, client) == SLOTS_FREE ||
        (int64_t)json_array_size(w->clients[client].held) == w->book.held_max;

    if (w->book.listing && ++w->steps % SLOTS_LISTING_SHARE == 0 &&
        !workload_omits(base, "read"))
        plain_read("read", a, ret);
    else if (!frees || !slots_leave(base, client, a, ret))
        slots_allocate(&w->book, client, a, ret);
}

static int64_t
slots_give_back(struct slots_book *b, struct workload_audit *audit,
                struct arena *a, struct workload_step *ret)
{
    struct slots_workload *w = (struct slots_workload *)b;
    int64_t held = 0;

    for (unsigned i = 0; i < b->plain.client_count; i++) {
        held += (int64_t)json_array_size(w->clients[i].held);
        if (json_array_size(w->clients[i].held) > 0)
            audit->client = i;
    }
    return slots_leave(&b->plain.base, audit->client, a, ret) ? held : 0;
}

static void
slots_record_grant(struct slots_workload *w, struct slots_client *c,
                   const struct fields *result)
{
    CLEANUP_FREE char *key = slots_key(fields_get(result, "value"));
    struct slots_book *b = &w->book;
    int64_t held = 0;

    slots_book_take(b, key);
    if (json_array_size(c->held) < SLOTS_HELD_MAX)
        json_array_append_new(c->held, fields_to_json(result));
    for (unsigned i = 0; i < b->plain.client_count; i++)
        held += (int64_t)json_array_size(w->clients[i].held) -
                !id128_is_zero(w->clients[i].freeing);
    b->peak = MAX(b->peak, MIN(held, (int64_t)json_object_size(b->taken)));
}

static void
slots_record_free(struct slots_book *b, struct slots_client *c,
                  const struct operation *op, const struct attempt_result *r)
{
    CLEANUP_FREE char *key = slots_key(fields_get(&op->args, "value"));
    char id[ID128_TEXT_SIZE];

    id128_format(op->id, id);
    if (plain_accepted(r) && json_get_is(b->taken, key, id)) {
        json_object_del(b->taken, key);
        json_object_del(b->unfreed, key);
        b->frees += b->stage == STAGE_EMPTY;
    } else if (r->kind == EVENT_UNKNOWN && b->stage == STAGE_EMPTY &&
               json_get_is(b->taken, key, id) && op->args.count == 1) {
        json_object_set_new(b->unfreed, key, json_integer(b->refusals));
    }
    if (!id128_equal(c->freeing, op->id) || (r->kind == EVENT_FAIL && r->again))
        return;
    c->freeing = (struct id128){0, 0};
    json_array_remove(c->held, 0);
}

static void
slots_done(struct workload *base, unsigned client, const struct operation *op,
           const struct attempt_result *r)
{
    struct slots_workload *w = (struct slots_workload *)base;

    if (strcmp(op->function, "free") == 0)
        slots_record_free(&w->book, &w->clients[client], op, r);
    else if (slots_book_record(&w->book, op, r))
        slots_record_grant(w, &w->clients[client], &r->fields);
}

static void
slots_free(struct workload *base)
{
    struct slots_workload *w = (struct slots_workload *)base;

    for (unsigned i = 0; i < w->book.plain.client_count; i++)
        json_decref(w->clients[i].held);
    slots_book_release(&w->book);
    free(w);
}

static const struct slots_moves slots_moves = {slots_allocate, slots_give_back};

static const char *const slots_checkers[] = {"linearizable", NULL};

const struct workload_ops workload_slots_ops = {
    .name = "slots",
    .description = "slots that the system allocates and clients free; no "
                   "double allocation",
    .capability = "slots",
    .model = "slots",
    .checkers = slots_checkers,
    .infer_params = slots_infer_params,
    .new_ = slots_new,
    .setup = plain_no_setup,
    .next = slots_next,
    .leave = slots_leave,
    .done = slots_done,
    .audit = slots_audit,
    .free = slots_free,
};
