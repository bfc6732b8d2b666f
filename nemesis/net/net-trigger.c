/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The triggers "net: connection", "net: transfer" and "net: message", between
 * nodes. The switch pauses the link at the frame that fires, so a fault is
 * active before that frame arrives.
 *
 * A connection counts at its first data. Refused attempts and the probes of
 * proofs carry none.
 */
#include "config.h"

#include <stdio.h>

#include "base/arena.h"
#include "base/params.h"
#include "devices/fabric/switch.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/source.h"
#include "nemesis/net/message-log.h"

#define NET_TRANSFER_BYTES 65536

enum net_kind { NET_CONNECTION, NET_TRANSFER, NET_MESSAGE };
static const char *const net_kinds[] = {"connection", "transfer", "message",
                                        NULL};

struct net_trigger {
    struct switch_watcher watcher;
    struct trigger_wait *wait;
    unsigned kind, sender;
    double bytes, port; /* 0: any */
    bool done;
};

static int
net_trigger_read(const json_t *spec, struct net_trigger *t, struct error *err)
{
    static const char *const sides[] = {"receiver", "sender", NULL};

    *t = (struct net_trigger){0};
    if (params_choice(spec, "net", net_kinds, &t->kind, err) < 0 ||
        params_choice(spec, "side", sides, &t->sender, err) < 0 ||
        params_number(spec, "bytes", 1, 1 << 30, &t->bytes, err) < 0 ||
        params_number(spec, "port", 1, UINT16_MAX, &t->port, err) < 0)
        return -1;
    if (t->kind == NET_CONNECTION && t->bytes != 0)
        return error_set(err, ERROR_CONFIG,
                         "bytes needs 'net: transfer' or 'net: message'");
    if (t->kind == NET_TRANSFER && t->bytes == 0)
        t->bytes = NET_TRANSFER_BYTES;
    return 0;
}

static int
net_trigger_check(const json_t *spec, struct error *err)
{
    struct net_trigger ignored;

    return net_trigger_read(spec, &ignored, err);
}

static int
net_trigger_check_provider(const json_t *spec, const struct provider_ops *p,
                           struct error *err)
{
    if ((p->traits & NODE_SWITCHED) != 0)
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "a trigger with 'net' needs Ordeal's switch, which "
                     "provider '%s' does not use",
                     p->name);
}

static bool
net_trigger_matches(const struct net_trigger *t, const struct switch_data *d)
{
    if (t->kind == NET_CONNECTION)
        return d->first;
    if (t->kind == NET_TRANSFER)
        return d->burst_before < t->bytes && d->burst_after >= t->bytes;
    return t->bytes == 0 || message_is_about(d->burst_after - d->burst_before,
                                             (uint32_t)t->bytes);
}

static bool
net_trigger_see(struct switch_watcher *watcher, const struct switch_data *d)
{
    struct net_trigger *t = (struct net_trigger *)watcher;
    const struct cluster *c = t->wait->world->cluster;
    char cause[2 * NODE_NAME_MAX + 64];
    enum trigger_answer answer;

    if (t->done || d->from >= c->node_count || d->to >= c->node_count ||
        (t->port != 0 && d->port != t->port) || !net_trigger_matches(t, d))
        return false;
    snprintf(cause, sizeof(cause), "%s from %s to %s, port %u",
             net_kinds[t->kind], c->nodes[d->from].name, c->nodes[d->to].name,
             d->port);
    answer = trigger_fire(t->wait, t->sender ? d->from : d->to, cause, 0);
    t->done = answer == TRIGGER_DONE;
    return answer == TRIGGER_HOLD;
}

static int
net_trigger_arm(struct trigger_wait *w, struct error *err)
{
    CLEANUP_FREE struct net_trigger *t = xcalloc(1, sizeof(*t));

    if (w->world->fabric == NULL)
        return error_key(err, "net", "'net' needs nodes on Ordeal's switch");
    if (net_trigger_read(w->spec, t, err) < 0)
        return -1;
    t->watcher.data = net_trigger_see;
    t->wait = w;
    w->state = TAKE(t);
    switch_watch(w->world->fabric, w->state);
    return 0;
}

static void
net_trigger_release(struct trigger_wait *w, unsigned node, uint64_t call,
                    bool killed)
{
    switch_resume(w->world->fabric);
}

static void
net_trigger_disarm(struct trigger_wait *w)
{
    switch_unwatch(w->world->fabric, w->state);
    free(TAKE(w->state));
}

const struct trigger_source trigger_source_net = {
    .keys = FAULT_KEYS("net", "bytes", "port", "side"),
    .check = net_trigger_check,
    .check_provider = net_trigger_check_provider,
    .arm = net_trigger_arm,
    .release = net_trigger_release,
    .disarm = net_trigger_disarm,
};
