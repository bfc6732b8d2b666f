/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slots that the system chooses: an address, a port, a worker's number.  Each
 * client keeps a few for a while, and gives them back.
 *
 * The audit frees them all, compares the system's listing if it has one, and
 * allocates as many slots as the pool is known to have.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "workloads/plain.h"

#define SLOTS_HELD_MAX 16
#define SLOTS_POOL_MAX 1000000
/* One step in so many is a listing. */
#define SLOTS_LISTING_SHARE 16

/* What one client has, the oldest first. */
struct slots_client {
    struct slot {
        struct value value; /* a number, or the text */
        char text[64];
    } held[SLOTS_HELD_MAX];
    unsigned first, count;
    struct id128 freeing; /* the free of the oldest; zero: none */
};

struct slots_workload {
    struct plain plain;
    int64_t held_max, pool_size, listing;
    uint64_t steps, refills;
    /* Maps each slot that may be taken to the id of its free, or to null. */
    json_t *taken;
    json_t *open;  /* its keys are the ids of indeterminate allocations */
    int64_t peak;  /* the most slots that were certainly held at once */
    bool emptied;  /* the audit has freed all */
    bool balanced; /* and a listing since had no slot too many */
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
        {"pool_size", 0, SLOTS_POOL_MAX, &w->pool_size},
        {"listing", 0, 1, &w->listing},
    };
    const struct plain_words words = {slots_actions, slots_weights,
                                      ARRAY_LEN(slots_weights), own,
                                      ARRAY_LEN(own)};

    w->plain.keys = 1;
    w->held_max = 4;
    if (plain_begin(&w->plain, &workload_slots_ops, &words, params, seed,
                    client_count, err) < 0) {
        free(w);
        return NULL;
    }
    w->taken = json_object();
    w->open = json_object();
    return &w->plain.base;
}

static json_t *
slots_infer_params(const json_t *requests)
{
    return json_pack("{s:i}", "listing",
                     json_object_get(requests, "read") != NULL);
}

/* Returns a slot's key in 'taken'. The caller frees. */
static char *
slots_key(const struct value *slot)
{
    json_auto_t *json = value_to_json(slot);

    return json_dumps(json, JSON_ENCODE_ANY) ?: xstrdup("");
}

/* Frees the oldest one. Returns false if there is none, or no such request. */
static bool
slots_leave(struct workload *base, unsigned client, struct arena *a,
            struct workload_step *ret)
{
    struct slots_workload *w = (struct slots_workload *)base;
    struct slots_client *c = &w->clients[client];
    CLEANUP_FREE char *key = NULL;
    char id[ID128_TEXT_SIZE];

    if (c->count == 0 || workload_omits(base, "free"))
        return false;
    plain_mutation(&w->plain, client, "free", ret);
    fields_set(a, &ret->op.args, "value", c->held[c->first].value);
    c->freeing = ret->op.id;
    key = slots_key(&c->held[c->first].value);
    id128_format(ret->op.id, id);
    json_object_set_new(w->taken, key, json_string(id));
    return true;
}

static void
slots_next(struct workload *base, unsigned client, struct arena *a,
           struct workload_step *ret)
{
    struct slots_workload *w = (struct slots_workload *)base;
    bool frees = plain_action(&w->plain, client) == SLOTS_FREE ||
                 w->clients[client].count == w->held_max;

    if (w->listing && ++w->steps % SLOTS_LISTING_SHARE == 0) {
        plain_read("read", a, ret);
    } else if (!frees || !slots_leave(base, client, a, ret)) {
        plain_mutation(&w->plain, client, "allocate", ret);
    }
}

static bool
slots_audit(struct workload *base, struct workload_audit *audit,
            struct arena *a, struct workload_step *ret)
{
    struct slots_workload *w = (struct slots_workload *)base;
    int64_t size = MAX(w->peak, w->pool_size);

    audit->pool_size = w->pool_size;
    audit->remaining = size + 1;
    for (unsigned i = 0; !w->emptied && i < w->plain.client_count; i++) {
        audit->remaining += w->clients[i].count;
        if (w->clients[i].count > 0)
            audit->client = i;
    }
    if (!w->emptied && slots_leave(base, audit->client, a, ret))
        return true;
    w->emptied = true;
    if (w->listing && !w->balanced) {
        plain_read("read", a, ret);
        return true;
    }
    audit->remaining = size - (int64_t)json_object_size(w->taken) -
                       (int64_t)json_object_size(w->open);
    plain_mutation(&w->plain, audit->client, "allocate", ret);
    /* However full the pool may be, it is asked once. */
    return w->refills++ == 0 || audit->remaining > 0;
}

/* One with a name longer than any is kept for good. */
static void
slots_keep(struct slots_client *c, const struct value *value)
{
    struct slot *s = &c->held[(c->first + c->count) % SLOTS_HELD_MAX];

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
slots_record_grant(struct slots_workload *w, struct slots_client *c,
                   const struct value *slot)
{
    CLEANUP_FREE char *key = slots_key(slot);
    int64_t held = 0;

    json_object_set_new(w->taken, key, json_null());
    if (c->count < SLOTS_HELD_MAX)
        slots_keep(c, slot);
    for (unsigned i = 0; i < w->plain.client_count; i++)
        held += w->clients[i].count - !id128_is_zero(w->clients[i].freeing);
    w->peak = MAX(w->peak, MIN(held, (int64_t)json_object_size(w->taken)));
}

static void
slots_record_listing(struct slots_workload *w, const struct value *slots)
{
    size_t unheld = 0;

    for (size_t i = 0;
         slots != NULL && slots->type == VALUE_LIST && i < slots->list.count;
         i++) {
        CLEANUP_FREE char *key = slots_key(&slots->list.items[i]);

        unheld += json_object_get(w->taken, key) == NULL;
    }
    w->balanced = unheld <= json_object_size(w->open);
}

static void
slots_done(struct workload *base, unsigned client, const struct operation *op,
           const struct attempt_result *r)
{
    struct slots_workload *w = (struct slots_workload *)base;
    struct slots_client *c = &w->clients[client];
    const struct value *value = fields_get(&r->fields, "value");
    char id[ID128_TEXT_SIZE];

    id128_format(op->id, id);
    if (!op->mutation) {
        if (w->emptied && r->kind == EVENT_OK)
            slots_record_listing(w, value);
    } else if (strcmp(op->function, "free") == 0) {
        CLEANUP_FREE char *key = slots_key(fields_get(&op->args, "value"));

        if (plain_accepted(r) && json_get_is(w->taken, key, id))
            json_object_del(w->taken, key);
        if (!id128_equal(c->freeing, op->id) ||
            (r->kind == EVENT_FAIL && r->again))
            return;
        c->freeing = (struct id128){0, 0};
        c->first = (c->first + 1) % SLOTS_HELD_MAX;
        c->count--;
    } else if (r->kind == EVENT_UNKNOWN) {
        json_object_set_new(w->open, id, json_true());
    } else if (r->kind == EVENT_OK) {
        json_object_del(w->open, id);
        if (value != NULL && value->type != VALUE_NULL)
            slots_record_grant(w, c, value);
    }
}

static void
slots_free(struct workload *base)
{
    struct slots_workload *w = (struct slots_workload *)base;

    json_decref(w->taken);
    json_decref(w->open);
    free(w);
}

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
