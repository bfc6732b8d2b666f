/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Watches that stay open, through elections, restarts and partitions.
 *
 *   write  a put
 *   watch  a linearizable read finds the key's last revision; then the key's
 *          watch is read until it has delivered that revision
 *
 * The response is every value that the watch has delivered, so an event that
 * was skipped, repeated or reordered shows in all later responses. A watch that
 * ends or falls silent is resumed after its last revision at the attempt's
 * node, as etcd's own client does.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/json-get.h"
#include "systems/etcd/client.h"

/* Of one client; the watch that was read longest ago is closed. */
#define WATCH_COUNT_MAX 8
#define WATCH_SILENCE_NS (5 * NS_PER_S)
#define WATCH_BYTES_MAX (1u << 20)

struct watch {
    int64_t key;
    uint64_t used; /* 0: free */
    struct http *http;
    bool open;
    size_t taken;            /* bytes of the stream */
    int64_t behind_since_ns; /* 0: it delivered all that was asked for */
    uint64_t revision;       /* of the last event */
    struct value *items;
    size_t count, capacity;
};

struct etcd_watches {
    struct watch watches[WATCH_COUNT_MAX];
    uint64_t uses;
};

static void
watch_release(struct watch *w)
{
    http_free(w->http);
    free(w->items);
}

void
etcd_watches_free(struct etcd_watches *all)
{
    for (unsigned i = 0; all != NULL && i < WATCH_COUNT_MAX; i++)
        watch_release(&all->watches[i]);
    free(all);
}

static struct watch *
watch_find(struct etcd_call *c, int64_t key)
{
    struct watch *w;

    if (*c->watches == NULL)
        *c->watches = xcalloc(1, sizeof(**c->watches));
    w = (*c->watches)->watches;
    for (unsigned i = 0; i < WATCH_COUNT_MAX; i++) {
        struct watch *each = &(*c->watches)->watches[i];

        if (each->used != 0 && each->key == key) {
            w = each;
            break;
        }
        if (each->used < w->used)
            w = each;
    }
    if (w->used == 0 || w->key != key) {
        watch_release(w);
        *w = (struct watch){.key = key, .http = http_new()};
    }
    w->used = ++(*c->watches)->uses;
    return w;
}

/* Returns false for a line that ends the watch, or is not understood. */
static bool
watch_take_line(struct arena *a, struct watch *w, const char *text, size_t len)
{
    json_auto_t *line = json_loadb(text, len, 0, NULL);
    const json_t *result = json_object_get(line, "result"), *event;
    size_t i;

    if (result == NULL || json_get_bool(result, "canceled"))
        return false;
    json_array_foreach (json_object_get(result, "events"), i, event) {
        const json_t *kv = json_object_get(event, "kv");
        struct value item = {.type = VALUE_INT};

        if (w->count == VALUE_LIST_MAX ||
            !etcd_decode(a, json_get_string(kv, "value"), &item.integer))
            return false;
        ARRAY_GROW(w->items, w->count, w->capacity, 64);
        w->items[w->count++] = item;
        w->revision = etcd_number(kv, "mod_revision");
    }
    return true;
}

static bool
watch_take_lines(struct arena *a, struct watch *w, const struct http_reply *r)
{
    const char *end;

    while ((end = memchr(r->body + w->taken, '\n', r->body_len - w->taken)) !=
           NULL) {
        const char *text = r->body + w->taken;

        w->taken += (size_t)(end - text) + 1;
        if (!watch_take_line(a, w, text, (size_t)(end - text)))
            return false;
    }
    return true;
}

static void
watch_open(struct etcd_call *c, struct watch *w, uint64_t first,
           struct http_reply *ret)
{
    json_auto_t *body = json_pack(
        "{s:{s:o, s:o}}", "create_request", "key", etcd_text("w", w->key),
        "start_revision",
        json_sprintf("%" PRIu64, w->count > 0 ? w->revision + 1 : first));
    CLEANUP_FREE char *text = json_dumps(body, JSON_COMPACT);
    struct http_request request = etcd_http_request(c, "/v3/watch", text);

    request.stream = true;
    request.body_max = WATCH_BYTES_MAX;
    http_call(w->http, &request, ret);
    w->taken = 0;
    w->behind_since_ns = clock_now_ns(clock_monotonic());
}

/* Reads the watch up to the last revision of 'kv'; returns NULL or an error. */
static const char *
watch_catch_up(struct etcd_call *c, struct watch *w, const json_t *kv)
{
    bool opened = false;

    while (w->revision < etcd_number(kv, "mod_revision")) {
        int64_t now_ns = clock_now_ns(clock_monotonic());
        struct http_reply reply;

        if (w->behind_since_ns == 0)
            w->behind_since_ns = now_ns;
        if (!opened &&
            (!w->open || now_ns - w->behind_since_ns > WATCH_SILENCE_NS)) {
            watch_open(c, w, etcd_number(kv, "create_revision"), &reply);
            w->open = false;
            opened = true;
        } else {
            http_continue(w->http, c->deadline_ns - now_ns, &reply);
        }
        if (reply.outcome == HTTP_TIMEOUT)
            return "timeout";
        w->open = reply.outcome == HTTP_ANSWERED && reply.status == 200 &&
                  watch_take_lines(c->arena, w, &reply);
        if (!w->open && opened)
            return "watch_ended";
    }
    w->behind_since_ns = 0;
    return NULL;
}

static void
watch_read(struct etcd_call *c, const struct value *asked, int64_t key)
{
    json_auto_t *json = etcd_post(
        c, "/v3/kv/range", json_pack("{s:o}", "key", etcd_text("w", key)));
    const json_t *kv = json_array_get(json_object_get(json, "kvs"), 0);
    uint64_t revision = json == NULL ? 0 : etcd_answered(json, c->ret);
    struct value *answer, one = *asked;

    if (revision == 0)
        return;
    if (kv != NULL) {
        struct watch *w = watch_find(c, key);
        struct value *items;

        c->ret->error = watch_catch_up(c, w, kv);
        if (c->ret->error != NULL) {
            c->ret->kind = EVENT_UNKNOWN;
            return;
        }
        items = arena_alloc(c->arena, (w->count + 3) * sizeof(*items));
        answer = items + w->count;
        for (size_t i = 0; i < w->count; i++)
            items[i] = w->items[i];
        answer[0] = asked->list.items[0];
        answer[1] = asked->list.items[1];
        answer[2] = (struct value){.type = VALUE_LIST,
                                   .list = {.items = items, .count = w->count}};
        one.list.items = answer;
    }
    fields_set_list(c->arena, &c->ret->fields, "value", &one, 1);
    fields_set_int(c->arena, &c->ret->fields, "applied", (int64_t)revision);
}

void
etcd_invoke_watch(struct etcd_call *c, const struct operation *op)
{
    const struct value *operations = fields_get(&op->args, "value");
    int64_t key = 0, number = 0;

    if (operations->list.count == 0 ||
        !etcd_micro_operation(&operations->list.items[0], &key, &number))
        return;
    if (number != 0)
        etcd_put(c, etcd_text("w", key), number);
    else
        watch_read(c, &operations->list.items[0], key);
}
