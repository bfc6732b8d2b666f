/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Slots that the system chooses: an address, a port, a worker's number.  Each
 * client keeps a few for a while, and gives them back.
 *
 * The audit frees them all, compares the system's listing if it has one, and
 * allocates as many slots as the pool is known to have. If the pool has run
 * out before, it also frees the slots that an indeterminate free has left
 * taken, and allocates until it is refused.
 *
 * Each indeterminate allocation excuses one missing slot, and so hides a slow
 * leak. If there are any, the audit first allocates and frees without faults,
 * until a leak that has struck once would have outgrown them. It then also asks
 * for the slots that they excuse.
 *
 * If nothing tells the pool's size, the audit tries: it allocates until each
 * slot that it has seen is back, or until the pool is full. It then frees a few
 * slots, and must get as many again.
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
/* The audit looks for the end of a pool until it holds so many slots. One that
 * has never reused a slot may have no end. */
#define SLOTS_SEARCH_MAX 10000
#define SLOTS_SEARCH_UNIQUE_MAX 1000
/* A full pool may also answer with errors. */
#define SLOTS_ERRORS_MAX 3
/* The audit cycles slots for no longer than this, once it has freed as many as
 * the load did, or SLOTS_CYCLES_MIN. */
#define SLOTS_CYCLE_NS (5 * NS_PER_S)
#define SLOTS_CYCLES_MIN 1000

/* In the order of time. */
enum slots_stage {
    STAGE_EMPTY,
    STAGE_RECLAIM,
    STAGE_CYCLE,
    STAGE_LIST,
    STAGE_FILL,
    STAGE_DRAIN,
    STAGE_SEARCH,
    STAGE_RETURN,
    STAGE_REFILL,
};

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
    json_t *open;     /* its keys are the ids of indeterminate allocations */
    int64_t peak;     /* the most slots that were certainly held at once */
    json_t *seen;     /* its keys are all slots that were ever granted */
    bool reuses;      /* one was granted twice */
    int64_t refusals; /* of allocations */
    bool ran_out;     /* there was one before the audit */
    int64_t frees;    /* that were accepted before the audit */
    bool refused;     /* the last one was, or it had an error */
    /* Maps each slot whose free is indeterminate to 'refusals' at that time. */
    json_t *unfreed;
    unsigned errors;        /* of the last allocations */
    enum slots_stage stage; /* of the audit */
    bool balanced;          /* a listing in it had no slot too many */
    int64_t left;           /* the steps of STAGE_DRAIN or STAGE_RETURN */
    int64_t cycle_steps, cycle_began_ns;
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
    w->seen = json_object();
    w->unfreed = json_object();
    if (w->pool_size == 0)
        w->plain.base.unset_param = "pool_size";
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

static void
slots_make_free(struct slots_workload *w, unsigned client, struct value slot,
                struct arena *a, struct workload_step *ret)
{
    CLEANUP_FREE char *key = slots_key(&slot);
    char id[ID128_TEXT_SIZE];

    plain_mutation(&w->plain, client, "free", ret);
    fields_set(a, &ret->op.args, "value", slot);
    id128_format(ret->op.id, id);
    json_object_set_new(w->taken, key, json_string(id));
}

/* Frees the oldest one. Returns false if there is none, or no such request. */
static bool
slots_leave(struct workload *base, unsigned client, struct arena *a,
            struct workload_step *ret)
{
    struct slots_workload *w = (struct slots_workload *)base;
    struct slots_client *c = &w->clients[client];

    if (c->count == 0 || workload_omits(base, "free"))
        return false;
    slots_make_free(w, client, c->held[c->first].value, a, ret);
    c->freeing = ret->op.id;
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

/* Returns how many slots short of 'size' the clients certainly are. */
static int64_t
slots_missing(const struct slots_workload *w, int64_t size)
{
    return size - (int64_t)json_object_size(w->taken) -
           (int64_t)json_object_size(w->open);
}

/* Frees a slot of any client. Returns how many they had, or 0 without a step.
 */
static int64_t
slots_give_back(struct slots_workload *w, struct workload_audit *audit,
                struct arena *a, struct workload_step *ret)
{
    int64_t held = 0;

    for (unsigned i = 0; i < w->plain.client_count; i++) {
        held += w->clients[i].count;
        if (w->clients[i].count > 0)
            audit->client = i;
    }
    return slots_leave(&w->plain.base, audit->client, a, ret) ? held : 0;
}

/* Frees a slot again if the pool has been full since, and has no spare names:
 * the slot is still taken. Returns how many may be left, or 0 without a step.
 */
static int64_t
slots_reclaim(struct slots_workload *w, const struct workload_audit *audit,
              struct arena *a, struct workload_step *ret)
{
    const char *key;
    json_t *refusals;
    void *next;

    if ((int64_t)json_object_size(w->seen) > MAX(w->peak, w->pool_size))
        return 0;
    json_object_foreach_safe(w->unfreed, next, key, refusals)
    {
        json_auto_t *json = json_loads(key, JSON_DECODE_ANY, NULL);
        bool taken =
            w->refusals > json_integer_value(refusals) + w->plain.client_count;
        struct error ignored = {0};
        struct value slot;

        json_object_del(w->unfreed, key);
        if (taken && json != NULL &&
            value_from_json(a, json, &slot, &ignored) == 0) {
            slots_make_free(w, audit->client, slot, a, ret);
            return (int64_t)json_object_size(w->unfreed) + 1;
        }
    }
    return 0;
}

/* Allocates a slot, or frees it again. Returns how many steps may be left, or 0
 * without a step. */
static int64_t
slots_cycle(struct slots_workload *w, struct workload_audit *audit,
            struct arena *a, struct workload_step *ret)
{
    int64_t excuses = (int64_t)json_object_size(w->open);
    int64_t left = MIN(2 * excuses * w->frees, SLOTS_POOL_MAX) - w->cycle_steps;

    if (w->cycle_steps == 0)
        w->cycle_began_ns = audit->now_ns;
    else if (w->refused)
        return 0;
    if (!w->reuses || left <= 0 ||
        (w->cycle_steps >= 2 * MIN(w->frees, SLOTS_CYCLES_MIN) &&
         audit->now_ns - w->cycle_began_ns >= SLOTS_CYCLE_NS))
        return 0;
    if (slots_give_back(w, audit, a, ret) == 0)
        plain_mutation(&w->plain, audit->client, "allocate", ret);
    return SLOTS_POOL_MAX - w->cycle_steps++;
}

/* Indeterminate operations could explain the loss of fewer slots than it
 * returns. */
static void
slots_end_search(struct slots_workload *w, struct workload_audit *audit)
{
    const char *key;
    json_t *freeing;
    int64_t held = 0;

    json_object_foreach (w->taken, key, freeing)
        held += json_is_null(freeing);
    w->peak = MAX(w->peak, held);
    w->left = 1 - slots_missing(w, held);
    w->stage = STAGE_RETURN;
    if (w->reuses && w->refusals > 0) {
        audit->slots_seen = (int64_t)json_object_size(w->seen);
        audit->slots_held = w->peak;
    }
}

/* Makes the next step, and returns how far the stage is from its end. Returns 0
 * if the stage has ended instead. */
static int64_t
slots_audit_stage(struct slots_workload *w, struct workload_audit *audit,
                  struct arena *a, struct workload_step *ret)
{
    int64_t size = MAX(MAX(w->peak, w->pool_size), audit->slots_seen), left;
    bool doubts;

    switch (w->stage) {
    case STAGE_EMPTY:
        return slots_give_back(w, audit, a, ret);
    case STAGE_RECLAIM:
        return slots_reclaim(w, audit, a, ret);
    case STAGE_CYCLE:
        return slots_cycle(w, audit, a, ret);
    case STAGE_DRAIN:
        doubts = w->ran_out || (w->reuses && json_object_size(w->open) > 0);
        left = doubts && !w->refused ? w->left-- : 0;
        break;
    case STAGE_LIST:
        plain_read("read", a, ret);
        return w->listing && !w->balanced;
    case STAGE_RETURN:
        left = w->left--;
        return left > 0 && slots_give_back(w, audit, a, ret) > 0 ? left : 0;
    case STAGE_SEARCH:
        left = SLOTS_POOL_MAX - (int64_t)json_object_size(w->taken);
        break;
    default:
        /* However full the pool may be, it is asked once. */
        left = MAX(slots_missing(w, size), w->refills++ == 0);
        w->left =
            (int64_t)(json_object_size(w->seen) + json_object_size(w->open));
    }
    if (left > 0)
        plain_mutation(&w->plain, audit->client, "allocate", ret);
    return left;
}

/* Returns whether a slot is missing, and the search is within its limit. */
static bool
slots_searches(const struct slots_workload *w)
{
    return slots_missing(w, (int64_t)json_object_size(w->seen)) > 0 &&
           json_object_size(w->taken) <=
               (w->reuses ? SLOTS_SEARCH_MAX : SLOTS_SEARCH_UNIQUE_MAX);
}

static bool
slots_audit(struct workload *base, struct workload_audit *audit,
            struct arena *a, struct workload_step *ret)
{
    struct slots_workload *w = (struct slots_workload *)base;
    int64_t left;

    audit->pool_size = w->pool_size;
    for (;; w->stage++) {
        if (w->stage == STAGE_SEARCH && !slots_searches(w))
            return false;
        if (w->stage == STAGE_SEARCH &&
            (w->refusals > 0 || w->errors >= SLOTS_ERRORS_MAX))
            slots_end_search(w, audit);
        if ((left = slots_audit_stage(w, audit, a, ret)) > 0)
            break;
        /* A pool that ran out before has shown its size. */
        if (w->stage == STAGE_SEARCH || w->stage == STAGE_REFILL ||
            (w->stage == STAGE_DRAIN &&
             (w->pool_size > 0 || w->listing || w->ran_out)))
            return false;
    }
    audit->remaining = (STAGE_REFILL - w->stage) * 2 * SLOTS_POOL_MAX + left;
    return true;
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
    json_object_del(w->unfreed, key);
    w->reuses |= json_object_get(w->seen, key) != NULL;
    json_object_set_new(w->seen, key, json_null());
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
    if (strcmp(op->function, "allocate") == 0) {
        w->errors = r->kind == EVENT_OK ? 0 : w->errors + 1;
        w->refused = value == NULL || value->type == VALUE_NULL;
    }
    if (!op->mutation) {
        if (w->stage == STAGE_LIST && r->kind == EVENT_OK)
            slots_record_listing(w, value);
    } else if (strcmp(op->function, "free") == 0) {
        CLEANUP_FREE char *key = slots_key(fields_get(&op->args, "value"));

        if (plain_accepted(r) && json_get_is(w->taken, key, id)) {
            json_object_del(w->taken, key);
            json_object_del(w->unfreed, key);
            w->frees += w->stage == STAGE_EMPTY;
        } else if (r->kind == EVENT_UNKNOWN && w->stage == STAGE_EMPTY &&
                   json_get_is(w->taken, key, id)) {
            json_object_set_new(w->unfreed, key, json_integer(w->refusals));
        }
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
        w->ran_out |= w->refused && w->stage == STAGE_EMPTY;
        if (w->refused)
            w->refusals++;
        else
            slots_record_grant(w, c, value);
    }
}

static void
slots_free(struct workload *base)
{
    struct slots_workload *w = (struct slots_workload *)base;

    json_decref(w->taken);
    json_decref(w->open);
    json_decref(w->seen);
    json_decref(w->unfreed);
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
