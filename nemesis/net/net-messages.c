/* SPDX-License-Identifier: Apache-2.0 */
/*
 * net-hold, net-reset, net-drop-next, net-drop-response: rules of the switch
 * that act on the system's own messages and connections.
 *
 * A probe would use up a counted drop, and has no part in the connections that
 * are hit. So the effect is proven by the rule's counters, and a reset on the
 * switch by the kernels' answers to it. A rule that met no traffic is
 * inconclusive. The rule ends with the driver, so there is nothing to undo.
 */
#include "config.h"

#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/target.h"
#include "nemesis/net/net-fault.h"

#define MESSAGES_WAIT_NS (5 * NS_PER_S)
#define MESSAGES_POLL_NS (50 * NS_PER_MS)
#define MESSAGES_COUNT_MAX 1000000

static const char *const messages_connections[] = {"all", "open", NULL};
static const char *const messages_frames[] = {"all", "data", NULL};
static const char *const messages_ends[] = {"reset", "silence", NULL};

static int
messages_setup_hold(struct fault *f, struct error *err)
{
    struct net_fault *n = f->state;

    if (parameter_word(f, "frames") == 1)
        n->rule.content = LINK_DATA;
    n->rule.stall = true;
    /* Inject sets the time. */
    n->rule.opened_before_ns = parameter_word(f, "connections");
    return net_read_links(f, n, err);
}

static int
messages_setup_reset(struct fault *f, struct error *err)
{
    struct net_fault *n = f->state;

    n->rule.reset_open = true;
    return net_read_links(f, n, err);
}

static int
messages_setup_next(struct fault *f, struct error *err)
{
    struct net_fault *n = f->state;

    n->rule.drop = true;
    n->rule.content = LINK_DATA;
    n->rule.hits_max = parameter_whole(f, "count");
    return net_read_links(f, n, err);
}

static int
messages_setup_response(struct fault *f, struct error *err)
{
    struct net_fault *n = f->state;
    bool by_chance = parameter_is_given(f, "loss");

    n->direction = NET_OUT;
    n->rule.content = LINK_RESPONSE;
    n->rule.loss = by_chance ? parameter_number(f, "loss") : 1;
    n->rule.hits_max = parameter_whole(f, "count") ?: !by_chance;
    n->rule.sever =
        parameter_word(f, "then") == 1 ? LINK_SEVER_SILENCE : LINK_SEVER_RESET;
    return net_read_links(f, n, err);
}

static bool
messages_response_spares_nodes(const json_t *params)
{
    return json_object_get(params, "links") == NULL || net_spares_nodes(params);
}

static int
messages_inject(struct fault *f, struct error *err)
{
    struct net_fault *n = f->state;

    if (net_choose_links(f, n, err) < 0)
        return -1;
    n->rule.seed = f->seed;
    if (n->rule.opened_before_ns != 0)
        n->rule.opened_before_ns = clock_now_ns(clock_monotonic());
    return net_rule_add(f, n, err);
}

static int
messages_check_effect(struct fault *f, enum proof *ret, struct error *err)
{
    const struct net_fault *n = f->state;
    unsigned count = net_link_end_count(f->world->cluster);
    uint64_t hits = 0, reset = 0, reset_ends = 0;
    json_t *links = json_object();
    bool present = true;

    for (unsigned from = 0; from < count; from++)
        for (unsigned to = 0; to < count; to++) {
            struct link_rule_stats s = {0};
            char name[PROBE_PAIR_NAME_MAX];

            if (!link_set_has(&n->links, from, to))
                continue;
            present &= net_rule_stats(f, from, to, &s);
            hits += s.hit;
            reset += s.reset;
            reset_ends += s.reset_ends;
            probe_pair_name(f->world->cluster, from, to, name);
            json_object_set_new(
                links, name,
                json_pack("[I, I]", (json_int_t)s.matched, (json_int_t)s.hit));
        }
    json_object_update_new(
        f->evidence, json_pack("{s:o, s:I, s:I}", "frames_matched_hit", links,
                               "connections_reset", (json_int_t)reset,
                               "ends_closed", (json_int_t)reset_ends));
    *ret = !present                ? PROOF_MISMATCH
           : hits + reset_ends > 0 ? PROOF_CONFIRMED
                                   : PROOF_INCONCLUSIVE;
    return 0;
}

static int
messages_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
               struct error *err)
{
    bool present = net_rule_present(f, f->state);

    json_object_set_new(f->evidence, "rule_present", json_boolean(present));
    if (phase == FAULT_EFFECT && present)
        return fault_prove_in_time(f, MESSAGES_WAIT_NS, MESSAGES_POLL_NS,
                                   messages_check_effect, ret, err);
    *ret = phase == FAULT_HEALED && !present ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return 0;
}

#define MESSAGES_OPS                                                           \
    .state_size = sizeof(struct net_fault), .hides = FAULT_HIDES_NETWORK,      \
    .nodes = NODE_SWITCHED, .available = net_available,                        \
    .inject = messages_inject, .prove = messages_prove, .heal = net_heal,      \
    .touches = net_drops

static const struct fault_parameter messages_hold_parameters[] = {
    NET_PARAMETER_LINKS("nodes"),
    NET_PARAMETER_DIRECTION,
    PARAMETER_PEERS,
    {"connections", PARAMETER_WORD, .words = messages_connections,
     .fallback = "all",
     .help = "'open' holds only those that were open before. A link holds up "
             "to 16,384 frames."},
    {"frames", PARAMETER_WORD, .words = messages_frames, .fallback = "all",
     .help = "'data' lets bare ACKs pass."},
    {0},
};

const struct fault_ops fault_net_hold_ops = {
    .name = "net-hold",
    .description = "the switch holds frames, and delivers them at the heal",
    .takes_nodes_down = true,
    .parameters = messages_hold_parameters,
    .setup = messages_setup_hold,
    MESSAGES_OPS,
};

static const struct fault_parameter messages_reset_parameters[] = {
    NET_PARAMETER_LINKS("nodes"),
    PARAMETER_PEERS,
    {0},
};

const struct fault_ops fault_net_reset_ops = {
    .name = "net-reset",
    .description = "the switch resets the open TCP connections",
    .parameters = messages_reset_parameters,
    .setup = messages_setup_reset,
    .spares_nodes = net_spares_nodes,
    MESSAGES_OPS,
};

static const struct fault_parameter messages_next_parameters[] = {
    NET_PARAMETER_LINKS("nodes"),
    NET_PARAMETER_DIRECTION,
    PARAMETER_PEERS,
    {"count", PARAMETER_WHOLE, .min = 1, .max = MESSAGES_COUNT_MAX,
     .fallback = "1", .help = "The frames that each link drops."},
    {0},
};

const struct fault_ops fault_net_drop_next_ops = {
    .name = "net-drop-next",
    .description = "the switch drops the next frames that carry data",
    .parameters = messages_next_parameters,
    .setup = messages_setup_next,
    MESSAGES_OPS,
};

static const struct fault_parameter messages_response_parameters[] = {
    NET_PARAMETER_LINKS("clients"),
    PARAMETER_PEERS,
    {"count", PARAMETER_WHOLE, .min = 1, .max = MESSAGES_COUNT_MAX,
     .help = "The responses that each link drops. Without 'loss', the default "
             "is one."},
    {"loss", PARAMETER_NUMBER, .min = 0.01, .max = 1,
     .help = "The share of responses that it drops."},
    {"then", PARAMETER_WORD, .words = messages_ends, .fallback = "reset",
     .help = "The connection ends, or the client times out."},
    {0},
};

const struct fault_ops fault_net_drop_response_ops = {
    .name = "net-drop-response",
    .description = "the switch drops the response to a request that arrived",
    .parameters = messages_response_parameters,
    .setup = messages_setup_response,
    .spares_nodes = messages_response_spares_nodes,
    MESSAGES_OPS,
};
