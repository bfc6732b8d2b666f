/* SPDX-License-Identifier: Apache-2.0 */
/*
 * net-drop, net-delay, net-loss, net-duplicate, net-corrupt, net-reorder,
 * net-rate: one rule on links of the switch through which the cluster network
 * goes, between nodes and to the hosts of clients.  Nothing is done in a guest,
 * so that nothing can be left there, and a node that reboots finds its links
 * as they were.
 *
 * Happy path: put the rule on the links; see the counters of each link rise
 * while the stations themselves see the effect: pairs that do not connect
 * (net-drop), bytes that come back changed (net-corrupt with good checksums),
 * or pings that take longer, are missing, come twice or are overtaken.  Heal by
 * taking the rule off; see it gone, and the stations see none of it any more.
 *
 * A quick fault is proven by the rule's counters alone. So is one in the relay,
 * which carries no pings; there a cut is also dialled.
 *
 * Failure modes: no traffic on a link of the rule is a mismatch, for then
 * nothing was harmed.  A node that cannot be asked makes the proof
 * inconclusive.  Links of clients where clients have none: the fault is
 * skipped.  The rule is in the driver's memory: it ends with the driver, as
 * does the switch, so that there is nothing to undo after its death.
 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/arena.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/target.h"
#include "nemesis/net/net-fault.h"

#define NET_POLL_NS (500 * NS_PER_MS)
#define NET_GRACE_NS (100 * NS_PER_MS) /* a usual heartbeat interval */
/* Another fault of the network may take all frames of a link before this one
 * sees them: looked at as often as that. */
#define NET_LOOKS_BESIDE_OTHERS 8

static int
net_setup(struct fault *f, struct error *err)
{
    struct net_fault *n = f->state;

    n->kind = f->ops->variant;
    return net_read(f, n, err);
}

/* Port i of the switch is station i. */
bool
net_available(const struct fault_world *w)
{
    return w->cluster->relay != NULL ||
           (w->fabric != NULL &&
            switch_port_count(w->fabric) >= probe_station_count(w->cluster) &&
            w->system->peer_port != 0);
}

static bool
net_is_quick(const struct fault *f)
{
    return f->quick || f->world->cluster->relay != NULL;
}

/* ---- the rule is put on, and taken off ---- */

/* Those whose proof is a comparison. */
static bool
net_is_slower(const struct net_fault *n)
{
    return n->kind == NET_DELAY || n->kind == NET_RATE;
}

static int
net_inject(struct fault *f, struct error *err)
{
    struct net_fault *n = f->state;

    assert(n->id == 0);
    if (net_choose_links(f, n, err) < 0)
        return -1;
    if (n->traffic != NET_ALL) {
        n->rule.match = LINK_MATCH_TCP;
        n->rule.port = probe_target_port(f, n->traffic == NET_PEER_PORT);
    }
    n->rule.seed = f->seed;
    if (net_is_slower(n) && !f->quick && net_measure_usual(f, err) < 0)
        return -1;
    return net_rule_add(f, n, err);
}

int
net_heal(struct fault *f, struct error *err)
{
    const struct net_fault *n = f->state;

    (void)err;
    if (n->id != 0)
        net_rule_remove(f, n);
    return 0;
}

/* ---- counters ---- */

/* What the rule is for. */
static uint64_t
net_hits(const struct net_fault *n, const struct link_rule_stats *s)
{
    switch (n->kind) {
    case NET_DROP:
        return s->dropped;
    case NET_DELAY:
        return s->delayed;
    case NET_LOSS:
        return s->lost;
    case NET_DUPLICATE:
        return s->duplicated;
    case NET_CORRUPT:
        return s->corrupted;
    case NET_REORDER:
        return s->held;
    case NET_RATE:
        return s->delayed + s->queue_full;
    }
    return 0;
}

static void
net_count_before(const struct fault *f, struct net_fault *n)
{
    unsigned count = net_link_end_count(f->world->cluster);

    memset(n->before, 0, sizeof(n->before));
    for (unsigned from = 0; from < count; from++)
        for (unsigned to = 0; to < count; to++)
            if (link_set_has(&n->links, from, to))
                net_rule_stats(f, from, to, &n->before[from][to]);
}

/*
 * Each link of the rule has matched frames since, and some were hit: every link
 * of a rule that hits each frame, and any of one that hits by chance.  Without
 * probes a link may be idle, so a quick fault needs only one hit.
 */
static enum proof
net_judge_counters(struct fault *f, struct net_fault *n)
{
    unsigned count = net_link_end_count(f->world->cluster);
    bool each = n->kind == NET_DROP || net_is_slower(n);
    enum proof proof = PROOF_CONFIRMED;
    json_t *links = json_object();
    uint64_t hits = 0;

    for (unsigned from = 0; from < count; from++)
        for (unsigned to = 0; to < count; to++) {
            const struct link_rule_stats *old = &n->before[from][to];
            struct link_rule_stats now = {0};
            char name[PROBE_PAIR_NAME_MAX];
            uint64_t matched, hit;

            if (!link_set_has(&n->links, from, to))
                continue;
            if (!net_rule_stats(f, from, to, &now))
                proof = PROOF_MISMATCH; /* healed behind our back */
            matched = now.matched - old->matched;
            hit = net_hits(n, &now) - net_hits(n, old);
            hits += hit;
            if (!net_is_quick(f) &&
                (now.matched <= old->matched || (each && hit == 0)))
                proof = PROOF_MISMATCH;
            probe_pair_name(f->world->cluster, from, to, name);
            json_object_set_new(
                links, name,
                json_pack("[I, I]", (json_int_t)matched, (json_int_t)hit));
        }
    json_object_set_new(f->evidence, "frames_matched_hit", links);
    if (hits > 0)
        return proof;
    return net_is_quick(f) ? proof_merge(proof, PROOF_INCONCLUSIVE)
                           : PROOF_MISMATCH;
}

bool
net_rule_present(const struct fault *f, const struct net_fault *n)
{
    unsigned count = net_link_end_count(f->world->cluster);
    struct link_rule_stats ignored;

    /* Each query is a round trip to the switch's thread. */
    for (unsigned from = 0; n->id != 0 && from < count; from++)
        for (unsigned to = 0; to < count; to++)
            if (link_set_has(&n->links, from, to) &&
                net_rule_stats(f, from, to, &ignored))
                return true;
    return false;
}

/* ---- proofs ---- */

bool
net_drops(const struct fault *f, unsigned from, unsigned to)
{
    return link_set_has(&((const struct net_fault *)f->state)->links, from, to);
}

/* What the stations see: by echoes, by connects, else by pings. */
static int
net_look(struct fault *f, enum proof *ret, struct error *err)
{
    struct net_fault *n = f->state;

    if (n->rule.fix_checksums) {
        if (net_echo_all(f, err) < 0)
            return -1;
        *ret = net_judge_echoes(f, false);
        return 0;
    }
    if (n->kind == NET_DROP && probe_prove_cut(f, net_drops, ret, err) < 0)
        return -1;
    if (n->kind == NET_DROP && n->traffic == NET_ALL)
        return 0;
    if (net_ping_all(f, false, err) < 0)
        return -1;
    *ret = n->kind == NET_DROP ? proof_merge(*ret, net_judge_rest(f))
                               : net_judge_pings(f, false);
    return 0;
}

static int
net_prove_effect(struct fault *f, enum proof *ret, struct error *err)
{
    struct net_fault *n = f->state;
    enum proof seen = PROOF_INCONCLUSIVE;
    unsigned looks =
        others_hide(f, FAULT_HIDES_NETWORK) == 0 ? 1 : NET_LOOKS_BESIDE_OTHERS;

    net_count_before(f, n);
    do {
        if (net_look(f, &seen, err) < 0)
            return -1;
        *ret = proof_merge(seen, net_judge_counters(f, n));
    } while (*ret == PROOF_MISMATCH && --looks > 0 && net_rule_present(f, n));
    return 0;
}

static int
net_look_healed(struct fault *f, enum proof *ret, struct error *err)
{
    struct net_fault *n = f->state;
    bool present = net_rule_present(f, n);
    struct probe_matrix matrix;

    json_object_set_new(f->evidence, "rule_present", json_boolean(present));
    if (n->kind == NET_DROP) {
        if (probe_pairs(f, &matrix, err) < 0)
            return -1;
        *ret = probe_judge(f, &matrix, NULL);
    } else if (n->rule.fix_checksums) {
        if (net_echo_all(f, err) < 0)
            return -1;
        *ret = net_judge_echoes(f, true);
    } else {
        if (net_ping_all(f, true, err) < 0)
            return -1;
        *ret = net_judge_pings(f, true);
    }
    if (present)
        *ret = PROOF_MISMATCH;
    return 0;
}

static int
net_look_at_counters(struct fault *f, enum proof *ret, struct error *err)
{
    struct net_fault *n = f->state;

    *ret = net_judge_counters(f, n);
    if (*ret == PROOF_INCONCLUSIVE && f->world->fabric != NULL &&
        clock_now_ns(f->world->clock) < f->due_ns)
        probe_stir(f, &n->stirring);
    return 0;
}

/* The system's own traffic gets the first third of a short fault. */
static int
net_prove_quickly(struct fault *f, enum fault_phase phase, enum proof *ret,
                  struct error *err)
{
    struct net_fault *n = f->state;
    int64_t now_ns = clock_now_ns(f->world->clock);
    int64_t grace_ns = (f->due_ns - now_ns) / 3;
    bool present = net_rule_present(f, n);

    json_object_set_new(f->evidence, "rule_present", json_boolean(present));
    if (phase == FAULT_HEALED || !present) {
        *ret = phase == FAULT_HEALED && !present ? PROOF_CONFIRMED
                                                 : PROOF_MISMATCH;
        return 0;
    }
    n->stirring.next_ns =
        now_ns + (grace_ns < NET_GRACE_NS ? grace_ns : NET_GRACE_NS);
    return fault_prove_in_time(f, PROBE_HIT_TIMEOUT_NS, PROBE_HIT_POLL_NS,
                               net_look_at_counters, ret, err);
}

static int
net_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
          struct error *err)
{
    const struct net_fault *n = f->state;
    enum proof dialled = PROOF_CONFIRMED;

    if (net_is_quick(f)) {
        if ((f->world->cluster->relay != NULL && n->kind == NET_DROP &&
             net_relay_probe(f, &dialled, err) < 0) ||
            net_prove_quickly(f, phase, ret, err) < 0)
            return -1;
        *ret = proof_merge(*ret, dialled);
        return 0;
    }
    if (phase == FAULT_EFFECT)
        return net_prove_effect(f, ret, err);
    return fault_prove_until(f, FAULT_HEAL_TIMEOUT_NS, NET_POLL_NS,
                             net_look_healed, ret, err);
}

/* ---- the faults ---- */

#define NET_OPS                                                                \
    .state_size = sizeof(struct net_fault), .setup = net_setup,                \
    .hides = FAULT_HIDES_NETWORK, .nodes = NODE_SWITCHED,                      \
    .available = net_available, .inject = net_inject, .prove = net_prove,      \
    .heal = net_heal, .touches = net_drops

const struct fault_ops fault_net_drop_ops = {
    .name = "net-drop",
    .description = "the switch drops traffic between nodes or to clients, or "
                   "that of one TCP port",
    .takes_nodes_down = true,
    .parameters = net_drop_parameters,
    .variant = NET_DROP,
    .spares_nodes = net_spares_nodes,
    NET_OPS,
};

const struct fault_ops fault_net_delay_ops = {
    .name = "net-delay",
    .description = "the switch delays traffic between nodes or to clients",

    .parameters = net_delay_parameters,
    .variant = NET_DELAY,
    NET_OPS,
};

const struct fault_ops fault_net_loss_ops = {
    .name = "net-loss",
    .description =
        "the switch loses a share of the traffic between nodes or to clients",

    .parameters = net_loss_parameters,
    .variant = NET_LOSS,
    .spares_nodes = net_spares_nodes,
    NET_OPS,
};

const struct fault_ops fault_net_duplicate_ops = {
    .name = "net-duplicate",
    .description = "the switch sends a share of frames twice",

    .parameters = net_duplicate_parameters,
    .variant = NET_DUPLICATE,
    NET_OPS,
};

const struct fault_ops fault_net_corrupt_ops = {
    .name = "net-corrupt",
    .description = "the switch flips a bit in a share of frames",

    .parameters = net_corrupt_parameters,
    .variant = NET_CORRUPT,
    NET_OPS,
};

const struct fault_ops fault_net_reorder_ops = {
    .name = "net-reorder",
    .description = "the switch holds a share of frames while others pass",

    .parameters = net_reorder_parameters,
    .variant = NET_REORDER,
    NET_OPS,
};

const struct fault_ops fault_net_rate_ops = {
    .name = "net-rate",
    .description = "the switch limits the bandwidth",

    .parameters = net_rate_parameters,
    .variant = NET_RATE,
    NET_OPS,
};
