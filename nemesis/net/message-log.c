/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <pthread.h>
#include <sys/param.h>

#include "base/arena.h"
#include "devices/fabric/switch.h"
#include "nemesis/net/message-log.h"

#define MESSAGE_KEPT 256   /* of one node */
#define MESSAGE_SIZES 2048 /* larger ones are counted together */
/* An older message says nothing about the moment of a crash. */
#define MESSAGE_LAST_NS (100 * NS_PER_MS)
#define MESSAGE_LAST_MAX 8 /* of one node */

struct message {
    int64_t ns;
    uint32_t bytes;
    bool sent;
};

struct message_node {
    struct message last[MESSAGE_KEPT]; /* a ring */
    uint64_t total;
    uint32_t counts[2][MESSAGE_SIZES]; /* received, sent */
};

struct message_log {
    struct switch_watcher watcher;
    const struct fault_world *world;
    bool watching;
    pthread_mutex_t lock;
    struct message_node nodes[];
};

static void
message_add(struct message_node *n, struct message m)
{
    n->last[n->total++ % MESSAGE_KEPT] = m;
    n->counts[m.sent][MIN(m.bytes, MESSAGE_SIZES - 1)]++;
}

static bool
message_log_see(struct switch_watcher *watcher, const struct switch_data *d)
{
    struct message_log *log = (struct message_log *)watcher;
    uint32_t bytes = d->burst_after - d->burst_before;
    int64_t now_ns;

    if (MAX(d->from, d->to) >= log->world->cluster->node_count)
        return false;
    now_ns = clock_now_ns(log->world->clock);
    pthread_mutex_lock(&log->lock);
    message_add(&log->nodes[d->from], (struct message){now_ns, bytes, true});
    message_add(&log->nodes[d->to], (struct message){now_ns, bytes, false});
    pthread_mutex_unlock(&log->lock);
    return false;
}

struct message_log *
message_log_start(const struct fault_world *w)
{
    struct message_log *log;

    if (w->fabric == NULL)
        return NULL;
    log =
        xcalloc(1, sizeof(*log) + w->cluster->node_count * sizeof(*log->nodes));
    log->watcher.data = message_log_see;
    log->world = w;
    log->watching = true;
    pthread_mutex_init(&log->lock, NULL);
    switch_watch(w->fabric, &log->watcher);
    return log;
}

void
message_log_stop(struct message_log *log)
{
    if (log == NULL || !log->watching)
        return;
    switch_unwatch(log->world->fabric, &log->watcher);
    log->watching = false;
}

void
message_log_free(struct message_log *log)
{
    if (log != NULL)
        pthread_mutex_destroy(&log->lock);
    free(log);
}

static json_int_t
message_count_alike(const struct message_node *n, const struct message *m)
{
    json_int_t count = 0;

    for (uint32_t bytes = 1; bytes < MESSAGE_SIZES; bytes++)
        if (message_is_about(bytes, MIN(m->bytes, MESSAGE_SIZES - 1)))
            count += n->counts[m->sent][bytes];
    return count;
}

/* What a node sent while it was being crashed counts, but not what was sent to
 * it. */
static void
message_list_last(json_t *list, const struct message_node *n, const char *name,
                  int64_t crash_ns)
{
    const struct message *listed[MESSAGE_LAST_MAX];
    size_t count = 0;

    for (uint64_t age = 1; age <= MIN(n->total, MESSAGE_KEPT); age++) {
        const struct message *m = &n->last[(n->total - age) % MESSAGE_KEPT];
        bool skip = !m->sent && m->ns > crash_ns;

        if (count == MESSAGE_LAST_MAX || crash_ns - m->ns > MESSAGE_LAST_NS)
            break;
        for (size_t i = 0; i < count; i++)
            skip |= listed[i]->sent == m->sent &&
                    message_is_about(m->bytes, listed[i]->bytes);
        if (skip)
            continue;
        listed[count++] = m;
        json_array_append_new(
            list, json_pack("{s:s, s:s, s:I, s:I, s:I}", "node", name, "side",
                            m->sent ? "sender" : "receiver", "bytes",
                            (json_int_t)m->bytes, "ago_us",
                            (json_int_t)(MAX(crash_ns - m->ns, 0) / NS_PER_US),
                            "count", message_count_alike(n, m)));
    }
}

json_t *
message_log_last(struct message_log *log, node_set nodes, int64_t crash_ns)
{
    json_auto_t *list = json_array();

    if (log == NULL)
        return NULL;
    pthread_mutex_lock(&log->lock);
    for (unsigned i = 0; i < log->world->cluster->node_count; i++)
        if (node_set_has(nodes, i))
            message_list_last(list, &log->nodes[i],
                              log->world->cluster->nodes[i].name, crash_ns);
    pthread_mutex_unlock(&log->lock);
    return json_array_size(list) == 0 ? NULL : TAKE(list);
}
