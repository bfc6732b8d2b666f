/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logs as Kafka has them: a send gets an offset, and a poll returns messages
 * from an offset on. Most polls go on where their client was; the others begin
 * anew, and so show what a fault took.
 */
#include "config.h"

#include "workloads/plain.h"

#define LOG_PLACES 16 /* the keys for which a client remembers its offset */

struct log_workload {
    struct plain plain;
    struct log_place {
        int64_t key, offset;
    } places[CLIENT_COUNT_MAX][LOG_PLACES];
};

enum log_action { LOG_SEND, LOG_POLL, LOG_REWIND };
static const char *const log_actions[] = {"send", "poll", "rewind"};
static const int log_weights[] = {60, 36, 4};

static struct workload *
log_new(const json_t *params, uint64_t seed, unsigned client_count,
        struct error *err)
{
    struct log_workload *w = xcalloc(1, sizeof(*w));
    const struct plain_words words = {log_actions, log_weights,
                                      ARRAY_LEN(log_weights), NULL, 0};

    w->plain.keys = 4;
    w->plain.read_action = "poll";
    w->plain.key_writes = 200;
    if (plain_begin(&w->plain, &workload_log_ops, &words, params, seed,
                    client_count, err) == 0)
        return &w->plain.base;
    free(w);
    return NULL;
}

static void
log_poll(int64_t key, int64_t offset, struct arena *a,
         struct workload_step *ret)
{
    plain_read("poll", a, ret);
    fields_set_int(a, &ret->op.args, "key", key);
    fields_set_int(a, &ret->op.args, "offset", offset);
}

static void
log_send(struct plain *p, unsigned client, int64_t key, int64_t number,
         struct arena *a, struct workload_step *ret)
{
    plain_mutation(p, client, "send", ret);
    fields_set_int(a, &ret->op.args, "key", key);
    fields_set_int(a, &ret->op.args, "value", plain_value(p, client));
}

static void
log_rewind(int64_t key, struct arena *a, struct workload_step *ret)
{
    log_poll(key, 0, a, ret);
}

static void
log_next(struct workload *base, unsigned client, struct arena *a,
         struct workload_step *ret)
{
    struct log_workload *w = (struct log_workload *)base;
    unsigned action = plain_action(&w->plain, client);
    const struct log_place *place;
    int64_t key, number;

    if (action == LOG_SEND) {
        key = plain_key_to_write(&w->plain, client, &number);
        log_send(&w->plain, client, key, number, a, ret);
        return;
    }
    key = plain_key(&w->plain, client);
    place = &w->places[client][key % LOG_PLACES];
    log_poll(key, action == LOG_POLL && place->key == key ? place->offset : 0,
             a, ret);
}

static void
log_done(struct workload *base, unsigned client, const struct operation *op,
         const struct attempt_result *r)
{
    struct log_workload *w = (struct log_workload *)base;
    const struct value *all = fields_get(&r->fields, "value"), *last;
    int64_t key = fields_number(&op->args, "key");

    if (client >= CLIENT_COUNT_MAX || op->mutation || r->kind != EVENT_OK ||
        all == NULL || all->type != VALUE_LIST || all->list.count == 0)
        return;
    last = &all->list.items[all->list.count - 1];
    if (last->type == VALUE_LIST && last->list.count == 2 &&
        last->list.items[0].type == VALUE_INT &&
        last->list.items[0].integer < INT64_MAX)
        w->places[client][key % LOG_PLACES] =
            (struct log_place){key, last->list.items[0].integer + 1};
}

static bool
log_sweep(struct workload *base, unsigned *cursor, struct arena *a,
          struct workload_step *ret)
{
    int64_t key;

    if (!plain_sweep_key((struct plain *)base, cursor, &key))
        return false;
    log_poll(key, 0, a, ret);
    fields_set_bool(a, &ret->op.args, "final-read", true);
    return true;
}

static const struct fill_ops log_fill = {
    .objects_per_key = 200, .write = log_send, .read = log_rewind};

static const char *const log_checkers[] = {"kafka", NULL};

const struct workload_ops workload_log_ops = {
    .name = "log",
    .description = "logs with offsets, as Kafka's; no message is lost, moved "
                   "or skipped",
    .capability = "log",
    .model = "kafka",
    .fill = &log_fill,
    .checkers = log_checkers,
    .new_ = log_new,
    .setup = plain_no_setup,
    .next = log_next,
    .done = log_done,
    .sweep = log_sweep,
    .free = plain_free,
};
