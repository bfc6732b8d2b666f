/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Watches that stay open, through elections, restarts, partitions and
 * compactions.
 *
 *   write n   puts n, and in the same revision an entry of the key's log:
 *             wKEY/n has n, or -n if the key was absent
 *   write -n  deletes the key if it has n, and writes nothing else
 *   watch     a linearizable read lists the key and its log; then the key's
 *             watch is read until it has delivered the last change
 *
 * The response is every value that the watch has delivered, so an event that
 * was skipped, repeated or reordered shows in all later responses. A watch that
 * ends or falls silent is resumed after its last revision at the attempt's
 * node, as etcd's own client does. If etcd cancels it as compacted, the log
 * replaces the events that are gone, and nothing else.
 *
 * With 'ahead', a second watch opens at a future revision. The first one
 * supplies the events before that revision, and the second one all others.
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
    uint64_t revision;  /* of the last event; at most, for a logged delete */
    uint64_t next;      /* where it resumes; 0: at the key's first put */
    uint64_t compacted; /* not 0: it was canceled by this compaction */
    uint64_t future;    /* not 0: where the second watch starts */
    struct http *future_http;
    struct http_reply future_reply;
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
    http_free(w->future_http);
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
        *w = (struct watch){
            .key = key, .http = http_new(), .future_http = http_new()};
    }
    w->used = ++(*c->watches)->uses;
    return w;
}

static bool
watch_add(struct watch *w, int64_t number, uint64_t revision)
{
    if (w->count == VALUE_LIST_MAX)
        return false;
    ARRAY_GROW(w->items, w->count, w->capacity, 64);
    w->items[w->count++] = (struct value){.type = VALUE_INT, .integer = number};
    w->revision = revision;
    w->next = revision + 1;
    return true;
}

/* The number of the last event; 0: there is none. */
static int64_t
watch_last(const struct watch *w)
{
    return w->count == 0 ? 0 : w->items[w->count - 1].integer;
}

enum watch_line { WATCH_TAKEN, WATCH_ENDED, WATCH_FUTURE_REACHED };

/* A line that is not understood ends the watch. */
static enum watch_line
watch_take_line(struct arena *a, struct watch *w, const char *text, size_t len)
{
    json_auto_t *line = json_loadb(text, len, 0, NULL);
    const json_t *result = json_object_get(line, "result"), *event;
    size_t i;

    w->compacted = etcd_number(result, "compact_revision");
    if (result == NULL || json_get_bool(result, "canceled") || w->compacted > 0)
        return WATCH_ENDED;
    json_array_foreach (json_object_get(result, "events"), i, event) {
        const json_t *kv = json_object_get(event, "kv");
        uint64_t revision = etcd_number(kv, "mod_revision");
        int64_t number = -imaxabs(watch_last(w));

        if (w->future > 0 && revision >= w->future)
            return WATCH_FUTURE_REACHED;
        if ((!json_get_is(event, "type", "DELETE") &&
             !etcd_decode(a, json_get_string(kv, "value"), &number)) ||
            !watch_add(w, number, revision))
            return WATCH_ENDED;
    }
    return WATCH_TAKEN;
}

static bool
watch_take_lines(struct arena *a, struct watch *w, const struct http_reply *r)
{
    const char *end;

    while ((end = memchr(r->body + w->taken, '\n', r->body_len - w->taken)) !=
           NULL) {
        const char *text = r->body + w->taken;
        enum watch_line line =
            watch_take_line(a, w, text, (size_t)(end - text));

        w->taken += (size_t)(end - text) + 1;
        if (line == WATCH_ENDED)
            return false;
        if (line == WATCH_FUTURE_REACHED) {
            http_free(w->http);
            w->http = w->future_http;
            w->future_http = http_new();
            w->future = w->taken = 0;
            r = &w->future_reply;
        }
    }
    return true;
}

static void
watch_open(struct etcd_call *c, struct http *http, int64_t key, uint64_t first,
           struct http_reply *ret)
{
    json_auto_t *body = json_pack("{s:{s:o, s:o}}", "create_request", "key",
                                  etcd_text("w", key), "start_revision",
                                  json_sprintf("%" PRIu64, first));
    CLEANUP_FREE char *text = json_dumps(body, JSON_COMPACT);
    struct http_request request = etcd_http_request(c, "/v3/watch", text);

    request.stream = true;
    request.body_max = WATCH_BYTES_MAX;
    http_call(http, &request, ret);
}

static bool
watch_is_entry(struct arena *a, const json_t *kv)
{
    const char *name = etcd_plain(a, json_get_string(kv, "key"));

    return name != NULL && strchr(name, '/') != NULL;
}

/* A key and its log, as one linearizable read found them. */
struct watch_listing {
    const json_t *kvs; /* oldest first */
    uint64_t revision; /* of the read */
    uint64_t put;      /* of the last put */
    bool deleted;      /* at some revision after that put */
};

/*
 * Takes from the log what a compaction has removed, up to the first put after
 * which a watch may start. That can be the compacted revision itself.
 */
static void
watch_relist(struct arena *a, struct watch *w, const struct watch_listing *l)
{
    uint64_t compacted = w->compacted;
    const json_t *kv;
    size_t i;

    w->compacted = w->future = 0;
    json_array_foreach (l->kvs, i, kv) {
        uint64_t revision = etcd_number(kv, "mod_revision");
        int64_t number;

        if (revision <= w->revision || !watch_is_entry(a, kv) ||
            !etcd_decode(a, json_get_string(kv, "value"), &number))
            continue;
        if (number < 0 && watch_last(w) > 0)
            watch_add(w, -watch_last(w), w->revision + 1);
        watch_add(w, imaxabs(number), revision);
        if (w->next >= compacted)
            return;
    }
    if (w->revision > l->put)
        return;
    if (l->deleted)
        watch_add(w, -watch_last(w), l->put + 1);
    w->next = l->revision + 1;
}

/* Reads the watch up to the last change of 'l'; returns NULL or an error. */
static const char *
watch_catch_up(struct etcd_call *c, struct watch *w,
               const struct watch_listing *l)
{
    bool opened = false;

    if (w->next == 0)
        w->next = etcd_number(json_array_get(l->kvs, 0), "create_revision");
    while (w->revision < l->put + l->deleted) {
        int64_t now_ns = clock_now_ns(clock_monotonic());
        struct http_reply reply;

        if (w->behind_since_ns == 0)
            w->behind_since_ns = now_ns;
        if (!opened &&
            (!w->open || now_ns - w->behind_since_ns > WATCH_SILENCE_NS)) {
            watch_open(c, w->http, w->key, w->next, &reply);
            w->taken = w->compacted = 0;
            w->behind_since_ns = clock_now_ns(clock_monotonic());
            w->open = false;
            opened = true;
        } else {
            http_continue(w->http, c->deadline_ns - now_ns, &reply);
        }
        if (reply.outcome == HTTP_TIMEOUT)
            return "timeout";
        w->open = reply.outcome == HTTP_ANSWERED && reply.status == 200 &&
                  watch_take_lines(c->arena, w, &reply);
        if (w->compacted > w->next) {
            watch_relist(c->arena, w, l);
            opened = false;
        }
        if (!w->open && opened)
            return "watch_ended";
    }
    w->behind_since_ns = 0;
    return NULL;
}

static void
watch_open_future(struct etcd_call *c, struct watch *w, uint64_t first)
{
    if (w->future > 0 || first < w->next)
        return;
    watch_open(c, w->future_http, w->key, first, &w->future_reply);
    if (w->future_reply.outcome == HTTP_ANSWERED &&
        w->future_reply.status == 200)
        w->future = first;
}

static void
watch_read(struct etcd_call *c, const struct value *asked, int64_t key,
           int64_t ahead)
{
    /* The range ends at wKEY0, because '0' follows '/'. */
    CLEANUP_FREE char *end = xasprintf("w%" PRId64 "0", key);
    json_auto_t *json =
        etcd_post(c, "/v3/kv/range",
                  json_pack("{s:o, s:o, s:s, s:s}", "key", etcd_text("w", key),
                            "range_end", etcd_base64(end), "sort_target", "MOD",
                            "sort_order", "ASCEND"));
    struct watch_listing l = {.kvs = json_object_get(json, "kvs"),
                              .deleted = true};
    struct value *answer, one = *asked;
    const json_t *kv;
    size_t at;

    l.revision = json == NULL ? 0 : etcd_answered(json, c->ret);
    if (l.revision == 0)
        return;
    json_array_foreach (l.kvs, at, kv) {
        l.put = etcd_number(kv, "mod_revision");
        l.deleted &= watch_is_entry(c->arena, kv);
    }
    if (l.put > 0) {
        struct watch *w = watch_find(c, key);
        struct value *items;

        c->ret->error = watch_catch_up(c, w, &l);
        if (c->ret->error != NULL) {
            c->ret->kind = EVENT_UNKNOWN;
            return;
        }
        if (ahead > 0)
            watch_open_future(c, w, l.revision + (uint64_t)ahead);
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
    fields_set_int(c->arena, &c->ret->fields, "applied", (int64_t)l.revision);
}

static json_t *
watch_puts(int64_t key, int64_t number, int64_t logged)
{
    CLEANUP_FREE char *log = xasprintf("w%" PRId64 "/", key);

    return json_pack("[{s:{s:o, s:o}}, {s:{s:o, s:o}}]", "request_put", "key",
                     etcd_text("w", key), "value", etcd_text("", number),
                     "request_put", "key", etcd_text(log, number), "value",
                     etcd_text("", logged));
}

static void
watch_put(struct etcd_call *c, int64_t key, int64_t number)
{
    json_auto_t *json =
        etcd_post(c, "/v3/kv/txn",
                  json_pack("{s:[o], s:o, s:o}", "compare",
                            etcd_unchanged(etcd_text("w", key), 0), "success",
                            watch_puts(key, number, -number), "failure",
                            watch_puts(key, number, number)));

    etcd_record(c, json, true);
}

static void
watch_delete(struct etcd_call *c, int64_t key, int64_t number)
{
    etcd_commit(c,
                json_pack("[{s:o, s:s, s:s, s:o}]", "key", etcd_text("w", key),
                          "target", "VALUE", "result", "EQUAL", "value",
                          etcd_text("", number)),
                json_pack("[{s:{s:o}}]", "request_delete_range", "key",
                          etcd_text("w", key)));
    c->ret->again = false; /* a value that was overwritten does not return */
}

void
etcd_invoke_watch(struct etcd_call *c, const struct operation *op)
{
    const struct value *operations = fields_get(&op->args, "value");
    int64_t key = 0, number = 0, ahead = 0;

    if (operations->list.count == 0 ||
        !etcd_micro_operation(&operations->list.items[0], &key, &number))
        return;
    fields_int(&op->args, "ahead", &ahead);
    if (number > 0)
        watch_put(c, key, number);
    else if (number < 0)
        watch_delete(c, key, -number);
    else
        watch_read(c, &operations->list.items[0], key, ahead);
}
