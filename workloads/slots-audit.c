/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The audit of a pool of slots.
 *
 * It frees all slots, compares the system's listing if it has one, and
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
 *
 * With a TTL, the audit's own grants would expire and be granted again. So it
 * cannot wait long for a refused slot. It frees all, rests, and begins another
 * round. Rests grow, and a refusal after one of the whole recovery time is
 * final.
 */
#include "config.h"

#include <sys/param.h>

#include "base/program/wrote.h"
#include "workloads/slots.h"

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

/* A round accepts refusals for one part of the TTL in so many. */
#define SLOTS_ROUND_PARTS 4
#define SLOTS_REST_GROWTH 3

void
slots_book_init(struct slots_book *w, const struct slots_moves *moves)
{
    w->moves = moves;
    w->taken = json_object();
    w->open = json_object();
    w->seen = json_object();
    w->unfreed = json_object();
    if (w->pool_size == 0)
        w->plain.base.unset_params[0] = "pool_size";
}

void
slots_book_release(struct slots_book *w)
{
    json_decref(w->taken);
    json_decref(w->open);
    json_decref(w->seen);
    json_decref(w->unfreed);
}

char *
slots_key(const struct value *slot)
{
    json_auto_t *json = value_to_json(slot);

    return json_dumps(json, JSON_ENCODE_ANY) ?: xstrdup("");
}

void
slots_make_free(struct slots_book *w, unsigned client, struct value slot,
                struct arena *a, struct workload_step *ret)
{
    CLEANUP_FREE char *key = slots_key(&slot);
    char id[ID128_TEXT_SIZE];

    plain_mutation(&w->plain, client, "free", ret);
    fields_set(a, &ret->op.args, "value", slot);
    id128_format(ret->op.id, id);
    json_object_set_new(w->taken, key, json_string(id));
}

void
slots_book_take(struct slots_book *w, const char *key)
{
    json_object_set_new(w->taken, key, json_null());
    json_object_del(w->unfreed, key);
    w->reuses |= json_object_get(w->seen, key) != NULL;
    json_object_set_new(w->seen, key, json_null());
}

static void
slots_record_listing(struct slots_book *w, const struct value *slots)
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

bool
slots_book_record(struct slots_book *w, const struct operation *op,
                  const struct attempt_result *r)
{
    char id[ID128_TEXT_SIZE];

    if (!op->mutation) {
        if (w->stage == STAGE_LIST && r->kind == EVENT_OK)
            slots_record_listing(w, fields_get(&r->fields, "value"));
        return false;
    }
    w->errors = r->kind == EVENT_OK ? 0 : w->errors + 1;
    w->refused = r->kind != EVENT_OK || !response_wrote("allocate", &r->fields);
    id128_format(op->id, id);
    for (int64_t i = 0; i < MAX(fields_number(&op->args, "count"), 1); i++) {
        CLEANUP_FREE char *key = xasprintf("%s/%lld", id, (long long)i);

        if (r->kind == EVENT_UNKNOWN)
            json_object_set_new(w->open, key, json_true());
        else if (r->kind == EVENT_OK)
            json_object_del(w->open, key);
    }
    if (r->kind == EVENT_OK && w->refused) {
        w->ran_out |= w->stage == STAGE_EMPTY;
        w->refusals++;
    }
    return !w->refused;
}

/* ---- the audit ---- */

/* Returns how many slots short of 'size' the clients certainly are. */
static int64_t
slots_missing(const struct slots_book *w, int64_t size)
{
    return size - (int64_t)json_object_size(w->taken) -
           (int64_t)json_object_size(w->open);
}

static int64_t
slots_size(const struct slots_book *w, const struct workload_audit *audit)
{
    return MAX(MAX(w->peak, w->pool_size), audit->slots_seen);
}

/* Frees a slot again if the pool has been full since, and has no spare names:
 * the slot is still taken. Returns how many may be left, or 0 without a step.
 */
static int64_t
slots_reclaim(struct slots_book *w, const struct workload_audit *audit,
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
slots_cycle(struct slots_book *w, struct workload_audit *audit, struct arena *a,
            struct workload_step *ret)
{
    int64_t excuses = (int64_t)json_object_size(w->open);
    int64_t left = MIN(2 * excuses * w->frees, SLOTS_POOL_MAX) - w->cycle_steps;

    if (w->cycle_steps == 0)
        w->cycle_began_ns = audit->now_ns;
    else if (w->refused)
        return 0;
    if (!w->reuses || left <= 0 || w->rounds > 0 ||
        (w->cycle_steps >= 2 * MIN(w->frees, SLOTS_CYCLES_MIN) &&
         audit->now_ns - w->cycle_began_ns >= SLOTS_CYCLE_NS))
        return 0;
    if (w->moves->give_back(w, audit, a, ret) == 0)
        w->moves->allocate(w, audit->client, a, ret);
    return SLOTS_POOL_MAX - w->cycle_steps++;
}

/* Indeterminate operations could explain the loss of fewer slots than it
 * returns. */
static void
slots_end_search(struct slots_book *w, struct workload_audit *audit)
{
    const char *key;
    json_t *freeing;
    int64_t held = 0;

    json_object_foreach (w->taken, key, freeing)
        held += json_is_null(freeing) || json_integer_value(freeing) > 0;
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
slots_audit_stage(struct slots_book *w, struct workload_audit *audit,
                  struct arena *a, struct workload_step *ret)
{
    int64_t size = slots_size(w, audit), left;
    bool doubts;

    switch (w->stage) {
    case STAGE_EMPTY:
        return w->moves->give_back(w, audit, a, ret);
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
        return w->listing && !w->balanced &&
               !workload_omits(&w->plain.base, "read");
    case STAGE_RETURN:
        left = w->left--;
        return left > 0 && w->moves->give_back(w, audit, a, ret) > 0 ? left : 0;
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
        w->moves->allocate(w, audit->client, a, ret);
    return left;
}

/* Returns whether a slot is missing, and the search is within its limit. */
static bool
slots_searches(const struct slots_book *w)
{
    return slots_missing(w, (int64_t)json_object_size(w->seen)) > 0 &&
           json_object_size(w->taken) <=
               (w->reuses ? SLOTS_SEARCH_MAX : SLOTS_SEARCH_UNIQUE_MAX);
}

/* Returns false if the audit ends: the pool has refused for good, or its slots
 * cannot all be held within their TTL. */
static bool
slots_follow_round(struct slots_book *w, struct workload_audit *audit)
{
    int64_t full_ns = audit->recovery_ns + w->ttl_ns;
    int64_t lasted_ns = w->round_ns == 0 ? 0 : audit->now_ns - w->round_ns;

    audit->expiry_ns = w->ttl_ns;
    if (w->stage >= STAGE_FILL && !w->refused && w->round_ns == 0)
        w->round_ns = audit->now_ns;
    if (audit->slots_seen > 0 && lasted_ns < w->ttl_ns / 2)
        audit->slots_held =
            MAX(audit->slots_held, (int64_t)json_object_size(w->taken));
    if (!w->refused)
        return lasted_ns < w->ttl_ns / 2 || w->stage == STAGE_RETURN;
    if ((w->stage != STAGE_FILL && w->stage != STAGE_REFILL) ||
        slots_missing(w, slots_size(w, audit)) <= 0 ||
        lasted_ns <= w->ttl_ns / SLOTS_ROUND_PARTS)
        return true;
    audit->gives_up = w->rest_ns == full_ns;
    w->rest_ns = MIN(w->rest_ns * SLOTS_REST_GROWTH, full_ns);
    w->rest_due = true;
    w->round_ns = 0;
    w->rounds++;
    w->stage = STAGE_EMPTY;
    return !audit->gives_up;
}

/* Returns whether the audit ends with this stage. A pool that ran out before
 * has shown its size, unless its slots expire unseen. */
static bool
slots_is_last_stage(const struct slots_book *w)
{
    return w->stage == STAGE_SEARCH || w->stage == STAGE_REFILL ||
           (w->stage == STAGE_FILL && w->rounds > 0) ||
           (w->stage == STAGE_DRAIN &&
            (w->pool_size > 0 || w->listing || (w->ran_out && w->ttl_ns == 0)));
}

bool
slots_audit(struct workload *base, struct workload_audit *audit,
            struct arena *a, struct workload_step *ret)
{
    struct slots_book *w = (struct slots_book *)base;
    int64_t left;

    audit->pool_size = w->pool_size;
    if (w->ttl_ns > 0 && !slots_follow_round(w, audit))
        return false;
    for (;; w->stage++) {
        if (w->stage == STAGE_SEARCH && !slots_searches(w))
            return false;
        if (w->stage == STAGE_SEARCH &&
            (w->refusals > 0 || w->errors >= SLOTS_ERRORS_MAX))
            slots_end_search(w, audit);
        if ((left = slots_audit_stage(w, audit, a, ret)) > 0)
            break;
        if (slots_is_last_stage(w))
            return false;
    }
    if (w->rest_due && w->stage >= STAGE_LIST) {
        audit->rest_ns = w->rest_ns;
        w->rest_due = false;
    }
    audit->remaining =
        ((int64_t)STAGE_REFILL - w->stage - w->rounds * (STAGE_REFILL + 1)) *
            2 * SLOTS_POOL_MAX +
        left;
    return true;
}
