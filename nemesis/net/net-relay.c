/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a rule lies: on the switch, or else in the relay between clients and
 * nodes (devices/fabric/relay.h), whose only links are those of one
 * host of clients.
 */
#include "config.h"

#include <unistd.h>

#include "base/json-get.h"
#include "devices/fabric/relay.h"
#include "nemesis/net/net-fault.h"

/* Longer than the relay's first retransmission timeout. */
#define NET_RELAY_CUT_NS (300 * NS_PER_MS)
#define NET_RELAY_OPEN_NS (2 * NS_PER_S)

bool
net_spares_nodes(const json_t *params)
{
    return json_get_is(params, "links", "clients");
}

unsigned
net_link_end_count(const struct cluster *c)
{
    return probe_station_count(c) + (c->relay != NULL);
}

int
net_rule_add(const struct fault *f, struct net_fault *n, struct error *err)
{
    struct relay *relay = f->world->cluster->relay;

    return relay != NULL
               ? relay_rule_add(relay, &n->links, &n->rule, &n->id, err)
               : switch_rule_add(f->world->fabric, &n->links, &n->rule, &n->id,
                                 err);
}

void
net_rule_remove(const struct fault *f, const struct net_fault *n)
{
    struct relay *relay = f->world->cluster->relay;

    if (relay != NULL)
        relay_rule_remove(relay, n->id);
    else
        switch_rule_remove(f->world->fabric, n->id,
                           n->waiting == 1 ? SWITCH_PURGE : SWITCH_CLEAR);
}

bool
net_rule_stats(const struct fault *f, unsigned from, unsigned to,
               struct link_rule_stats *ret)
{
    const struct net_fault *n = f->state;
    struct relay *relay = f->world->cluster->relay;

    return relay != NULL
               ? relay_rule_stats(relay, n->id, from, to, ret)
               : switch_rule_stats(f->world->fabric, n->id, from, to, ret);
}

static int
net_relay_dial(const struct fault *f, unsigned node, int from,
               int64_t timeout_ns, bool *ret_answers, struct error *err)
{
    struct dial_answer answer;

    if (dial(f->world->cluster->dialer, node, probe_target_port(f, false), from,
             timeout_ns, &answer, err) < 0)
        return -1;
    if (answer.outcome == DIAL_CONNECTED)
        close(answer.fd);
    *ret_answers = answer.outcome != DIAL_SILENT;
    return 0;
}

/* A node that is silent to the driver too says nothing about a heal. */
int
net_relay_probe(struct fault *f, enum proof *ret, struct error *err)
{
    const struct cluster *c = f->world->cluster;
    bool cut = f->phase == FAULT_EFFECT;
    int64_t timeout_ns =
        cut ? NET_RELAY_CUT_NS : NET_RELAY_OPEN_NS + c->dialer->detour_ns;
    json_auto_t *probes = json_object();
    enum proof proof = PROOF_CONFIRMED;

    for (unsigned node = 0; node < c->node_count; node++) {
        char pair[PROBE_PAIR_NAME_MAX];
        bool open, up = false;

        if (!net_drops(f, node, c->node_count) &&
            !net_drops(f, c->node_count, node))
            continue;
        if (net_relay_dial(f, node, cluster_client_host(c, 0), timeout_ns,
                           &open, err) < 0 ||
            (!cut && !open && !probe_is_hidden(f, node, node) &&
             net_relay_dial(f, node, DIAL_FROM_DRIVER, timeout_ns, &up, err) <
                 0))
            return -1;
        probe_pair_name(c, c->node_count, node, pair);
        json_object_set_new(
            probes, pair,
            json_string(probe_name(open ? PROBE_OPEN : PROBE_CUT)));
        if (cut ? open : up)
            proof = PROOF_MISMATCH;
    }
    json_object_set(f->evidence, "probes", probes);
    *ret = proof;
    return 0;
}
