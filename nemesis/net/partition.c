/* SPDX-License-Identifier: Apache-2.0 */
/*
 * partition: packets between nodes are dropped by nftables in the guests, in
 * one table of the run's own ("inet ordeal_RUN"), on the cluster interface.
 * Partitions that overlap have a table and a timer each ("ordeal_RUN_2").
 * One that needs no timer has the same rules and counters in the driver's
 * switch instead, which costs no program in a node.
 *
 *   shape     cut
 *   isolate   each target from every other node, both directions
 *   halves    the targets from the rest, both directions
 *   one_way   the rest from the targets (direction "in": what goes to the
 *             targets is dropped; "out": what comes from them)
 *   one, minority, majority, majorities-ring, bridge, isolate-primary, one-way,
 *   random    of all nodes, drawn from the seed
 * (devices/fabric/shape.h)
 *
 * A pair that is cut in both directions has one owner, which drops what it
 * sends and what it receives; the owners are the smaller side, so that one
 * isolated node is cut by one atomic nft transaction.  Each rule counts what it
 * drops.  one_way also counts, without dropping, what arrives in the open
 * direction.
 *
 * Happy path: arm the guests' timers, load the rules, see every pair that is
 * cut fail and every other pair connect, see every counter rise meanwhile; heal
 * by deleting the table, see it absent and every pair connect.  A quick
 * fault is proven by the table and its counters alone.
 *
 * Failure modes: a target set that cuts nothing fails the inject; a node that
 * was rebooted has lost its rules: a mismatch in the proof before the heal.
 */
#include "config.h"

#include <arpa/inet.h>
#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "devices/fabric/shape.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/target.h"
#include "nemesis/net/net-fault.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"
#include "nemesis/node/probe.h"

#define PARTITION_TABLE_MAX 96
#define PARTITION_RULES_MAX (2 * NODE_COUNT_MAX * NODE_COUNT_MAX)
#define PARTITION_POLL_NS (200 * NS_PER_MS)
#define PARTITION_TIMER_MAX 24
#define PARTITION_GRACE_NS (100 * NS_PER_MS) /* a usual heartbeat interval */

/* $2 the table.  Adding it first makes the deletion succeed always. */
static const char partition_timer[] = GUEST_TIMER_WAIT
    "nft add table inet \"$2\" && nft delete table inet \"$2\" && exit 3\n"
    "exit 1\n";

/* Those after the first three are shape.h's, which says what they cut. */
enum partition_shape {
    PARTITION_ISOLATE,
    PARTITION_HALVES,
    PARTITION_ONE_WAY,
    PARTITION_DRAWN,
};
enum partition_direction { DIRECTION_IN, DIRECTION_OUT };

static const char *const partition_shapes[] = {
    "isolate",         "halves",   "one_way",         "one",
    "minority",        "majority", "majorities-ring", "bridge",
    "isolate-primary", "one-way",  "random",          NULL};
static const char *const partition_directions[] = {"in", "out", NULL};

/* Counts, and mostly drops, what goes between 'node' and 'peer'. */
struct partition_rule {
    unsigned node, peer;
    bool input; /* from the peer; else to the peer */
    bool drop;
    int64_t packets_before, packets_after; /* -1: no such rule */
};

struct partition {
    unsigned shape, direction;
    node_set peers; /* only what lies between targets and these */
    enum shape_direction drawn_direction;
    struct link_set links; /* of a drawn shape, once it is drawn */
    char table[PARTITION_TABLE_MAX], timer[PARTITION_TIMER_MAX];
    struct partition_rule rules[PARTITION_RULES_MAX];
    unsigned rule_count;
    struct probe_stirring stirring;
    bool hit;               /* a quick proof saw a dropped packet */
    unsigned switch_ids[2]; /* of the rules that count and that drop; or 0 */
};

static bool
partition_is_switched(const struct fault *f)
{
    return f->world->fabric != NULL && f->no_timer;
}

/* ---- what to cut ---- */

static int
partition_setup(struct fault *f, struct error *err)
{
    struct partition *p = f->state;

    *p = (struct partition){.shape = parameter_word(f, "shape"),
                            .direction = parameter_word(f, "direction"),
                            .peers = ~(node_set)0};
    if (target_peers(f->params, &p->peers, err) < 0)
        return -1;
    if (p->shape >= PARTITION_DRAWN &&
        json_object_get(f->params, "peers") != NULL)
        return error_key(err, "peers", "peers: shape %s has none",
                         partition_shapes[p->shape]);
    if (json_object_get(f->params, "direction") == NULL)
        p->drawn_direction = SHAPE_FROM_SEED;
    else
        p->drawn_direction =
            p->direction == DIRECTION_IN ? SHAPE_IN : SHAPE_OUT;
    if (p->shape != PARTITION_ONE_WAY &&
        strcmp(partition_shapes[p->shape], "one-way") != 0 &&
        json_object_get(f->params, "direction") != NULL)
        return error_key(err, "direction",
                         "direction: only the shape one_way takes it");
    return 0;
}

static void
partition_timer_name(unsigned instance, char ret[static PARTITION_TIMER_MAX])
{
    snprintf(ret, PARTITION_TIMER_MAX,
             instance == 0 ? "partition" : "partition-%u", instance + 1);
}

/* Run ids are [a-z0-9-]; whatever else there is becomes '_' as well. */
static void
partition_table(const struct fault *f, char ret[static PARTITION_TABLE_MAX])
{
    snprintf(ret, PARTITION_TABLE_MAX,
             f->instance == 0 ? "ordeal_%s" : "ordeal_%s_%u",
             f->world->cluster->run_id, f->instance + 1);
    for (char *p = ret; *p != '\0'; p++)
        if (!islower((unsigned char)*p) && !isdigit((unsigned char)*p))
            *p = '_';
}

static void
partition_add(struct partition *p, unsigned node, unsigned peer, bool input,
              bool drop)
{
    assert(p->rule_count < PARTITION_RULES_MAX);
    p->rules[p->rule_count++] = (struct partition_rule){
        .node = node, .peer = peer, .input = input, .drop = drop};
}

/* Which of a pair drops: a target, or the other side when that is smaller. */
static unsigned
partition_owner(const struct fault *f, unsigned a, unsigned b)
{
    node_set owners = f->targets;

    if (node_set_count(owners) * 2 > f->world->cluster->node_count &&
        (owners >> a & 1) != (owners >> b & 1))
        owners = ~owners;
    return owners >> a & 1 ? a : b;
}

static void
partition_plan_pair(const struct fault *f, struct partition *p, unsigned a,
                    unsigned b)
{
    bool target_a = f->targets >> a & 1, target_b = f->targets >> b & 1;
    unsigned target = target_a ? a : b, peer = target_a ? b : a, owner;

    if (!node_set_has(layout_targets(&f->world->system->layout,
                                     f->world->cluster->node_count),
                      peer))
        return;
    if (!((target_a && (p->peers >> b & 1)) ||
          (target_b && (p->peers >> a & 1))))
        return;
    if (p->shape != PARTITION_ISOLATE && target_a && target_b)
        return;
    if (p->shape != PARTITION_ONE_WAY) {
        owner = partition_owner(f, a, b);
        peer = owner == a ? b : a;
        partition_add(p, owner, peer, true, true);
        partition_add(p, owner, peer, false, true);
        return;
    }
    if (p->direction == DIRECTION_IN) {
        partition_add(p, target, peer, true, true);
        partition_add(p, peer, target, true, false);
    } else {
        partition_add(p, target, peer, false, true);
        partition_add(p, target, peer, true, false);
    }
}

/* A pair of a drawn shape: cut in both directions, in one, or not at all. */
static void
partition_plan_links(struct partition *p, unsigned a, unsigned b)
{
    bool ab = link_set_has(&p->links, a, b), ba = link_set_has(&p->links, b, a);
    unsigned to = ab ? b : a, from = ab ? a : b;
    /* The one that is cut off from more: few nodes get rules. */
    bool a_owns = __builtin_popcountll(p->links.to[a]) >=
                  __builtin_popcountll(p->links.to[b]);
    unsigned owner = a_owns ? a : b, peer = a_owns ? b : a;

    if (ab && ba) {
        partition_add(p, owner, peer, true, true);
        partition_add(p, owner, peer, false, true);
    } else if (ab || ba) {
        partition_add(p, to, from, true, true);
        partition_add(p, from, to, true, false);
    }
}

/* The links of a drawn shape; nothing to do for the others. */
static int
partition_draw(struct fault *f, struct error *err)
{
    struct partition *p = f->state;
    struct shape_input in = {.seed = f->seed, .direction = p->drawn_direction};
    enum shape shape;

    if (p->shape < PARTITION_DRAWN)
        return 0;
    if (!shape_find(partition_shapes[p->shape], &shape))
        return error_set(err, ERROR_BUG, "unknown shape '%s'",
                         partition_shapes[p->shape]);
    return net_draw_shape(f, shape, in, &p->links, err);
}

/* Pure: the rules follow from targets, parameters and what was drawn. */
static void
partition_plan(const struct fault *f)
{
    struct partition *p = f->state;
    unsigned count = f->world->cluster->node_count;

    p->rule_count = 0;
    partition_table(f, p->table);
    partition_timer_name(f->instance, p->timer);
    for (unsigned a = 0; a < count; a++)
        for (unsigned b = a + 1; b < count; b++)
            if (p->shape >= PARTITION_DRAWN)
                partition_plan_links(p, a, b);
            else
                partition_plan_pair(f, p, a, b);
}

/* The nodes that get rules. */
static node_set
partition_nodes(const struct partition *p, bool drops_only)
{
    node_set s = 0;

    for (unsigned i = 0; i < p->rule_count; i++)
        if (p->rules[i].drop || !drops_only)
            s |= UINT32_C(1) << p->rules[i].node;
    return s;
}

/* Where the table may be: who heals need not know what was drawn. */
static node_set
partition_undo_nodes(const struct fault *f)
{
    const struct partition *p = f->state;

    return p->shape >= PARTITION_DRAWN
               ? node_set_all(f->world->cluster->node_count)
               : partition_nodes(p, false);
}

/* Whether packets from 'from' to 'to' are dropped. */
static bool
partition_drops(const struct fault *f, unsigned from, unsigned to)
{
    const struct partition *p = f->state;

    for (unsigned i = 0; i < p->rule_count; i++) {
        const struct partition_rule *r = &p->rules[i];

        if (r->drop && (r->input ? r->peer == from && r->node == to
                                 : r->node == from && r->peer == to))
            return true;
    }
    return false;
}

static json_t *
partition_undo_record(const struct fault *f)
{
    struct partition *p = f->state;

    partition_plan(f);
    return json_pack(
        "{s:s, s:o, s:s}", "fault", "partition", "nodes",
        node_set_to_json(f->world->cluster, partition_undo_nodes(f)), "table",
        p->table);
}

static bool
partition_available(const struct fault_world *w)
{
    static const char *const argv[] = {"nft", "list", "tables", NULL};

    return w->system->peer_port != 0 &&
           ((w->fabric != NULL && fault_nodes_end_with_driver(w)) ||
            guest_each_runs(w, argv));
}

/* ---- rules in the switch ---- */

static void
partition_switch_remove(const struct fault *f)
{
    struct partition *p = f->state;

    for (size_t i = 0; i < ARRAY_LEN(p->switch_ids); i++)
        if (p->switch_ids[i] != 0)
            switch_rule_remove(f->world->fabric, p->switch_ids[i],
                               SWITCH_CLEAR);
}

static int
partition_switch_add(struct fault *f, bool drop, struct error *err)
{
    struct partition *p = f->state;
    struct link_set links = {{0}};
    bool any = false;

    for (unsigned i = 0; i < p->rule_count; i++) {
        const struct partition_rule *r = &p->rules[i];

        if (r->drop != drop)
            continue;
        link_set_add(&links, r->input ? r->peer : r->node,
                     r->input ? r->node : r->peer);
        any = true;
    }
    return !any ? 0
                : switch_rule_add(f->world->fabric, &links,
                                  &(struct link_rule){.drop = drop},
                                  &p->switch_ids[drop], err);
}

/* Returns -1 if the switch does not have the rule. */
static int64_t
partition_switch_packets(const struct fault *f, const struct partition_rule *r)
{
    unsigned id = ((const struct partition *)f->state)->switch_ids[r->drop];
    struct link_rule_stats stats;

    return id != 0 && switch_rule_stats(f->world->fabric, id,
                                        r->input ? r->peer : r->node,
                                        r->input ? r->node : r->peer, &stats)
               ? (int64_t)stats.matched
               : -1;
}

/* ---- loading and deleting the table ---- */

/* How a rule is called in the table and in the evidence. */
static void
partition_rule_name(const struct partition_rule *r, char *ret, size_t size)
{
    snprintf(ret, size, "%s %s n%u", r->drop ? "drop" : "count",
             r->input ? "from" : "to", r->peer + 1);
}

/* Everything in the text is checked here: nothing is quoted by nft. */
static int
partition_rule_text(const struct fault *f, const struct partition_rule *r,
                    struct buf *text, struct error *err)
{
    const struct partition *p = f->state;
    const struct node *node = &f->world->cluster->nodes[r->node];
    const char *address = node_address(&f->world->cluster->nodes[r->peer]);
    const char *interface = node->cluster_interface, *family = NULL;
    unsigned char binary[sizeof(struct in6_addr)];
    char name[32];

    if (inet_pton(AF_INET, address, binary) == 1)
        family = "ip";
    else if (inet_pton(AF_INET6, address, binary) == 1)
        family = "ip6";
    if (family == NULL || interface[0] == '\0' ||
        interface[strspn(interface, "abcdefghijklmnopqrstuvwxyz0123456789")] !=
            '\0')
        return error_set(err, ERROR_BUG,
                         "invalid peer address '%s' on interface '%s'", address,
                         interface);
    partition_rule_name(r, name, sizeof(name));
    buf_printf(text,
               "add rule inet %s %s %s \"%s\" %s %s %s counter%s "
               "comment \"%s\"\n",
               p->table, r->input ? "input" : "output",
               r->input ? "iifname" : "oifname", interface, family,
               r->input ? "saddr" : "daddr", address, r->drop ? " drop" : "",
               name);
    return 0;
}

/* Runs 'nft -f -' with the text: one transaction, all or nothing. */
static int
partition_nft(struct remote *r, const char *text, struct error *err)
{
    static const char *const argv[] = {"nft", "-f", "-", NULL};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (guest_exec(r, argv, text, &result, err) < 0)
        return -1;
    if (result.status != 0)
        return error_set(err, ERROR_ENVIRONMENT,
                         "node '%s': nft: exit %d: %.160s", r->endpoint.node,
                         result.status, buf_text(&result.err));
    return 0;
}

static int
partition_load(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    const struct partition *p = f->state;
    CLEANUP(buf_release) struct buf text = {.max = 65536};

    /* Adding makes deleting succeed: whatever was there is replaced. */
    buf_printf(&text,
               "add table inet %s\ndelete table inet %s\nadd table inet %s\n"
               "add chain inet %s input { type filter hook input priority "
               "-300 ; policy accept ; }\n"
               "add chain inet %s output { type filter hook output priority "
               "-300 ; policy accept ; }\n",
               p->table, p->table, p->table, p->table, p->table);
    for (unsigned i = 0; i < p->rule_count; i++)
        if (p->rules[i].node == node &&
            partition_rule_text(f, &p->rules[i], &text, err) < 0)
            return -1;
    return partition_nft(&f->world->remotes[node], buf_text(&text), err);
}

static int
partition_arm(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    const struct partition *p = f->state;
    const char *const args[] = {p->table, NULL};
    bool armed;

    return guest_timer_arm(&f->world->remotes[node], p->timer, partition_timer,
                           args, f->lease_ns, &armed, err);
}

/* What to delete, and where to look for the nodes. */
struct partition_undo {
    const struct fault_world *world;
    const char *table, *timer; /* timer NULL: none was armed */
    bool *self_healed;         /* by node; NULL: nobody asks */
};

static int
partition_unload_node(void *ctx, unsigned node, struct error *err)
{
    const struct partition_undo *u = ctx;
    struct remote *r = &u->world->remotes[node];
    char text[2 * PARTITION_TABLE_MAX + 64];
    bool fired;

    snprintf(text, sizeof(text), "add table inet %s\ndelete table inet %s\n",
             u->table, u->table);
    if (partition_nft(r, text, err) < 0)
        return -1;
    if (u->timer == NULL)
        return 0;
    if (guest_timer_disarm(r, u->timer, &fired, err) < 0)
        return -1;
    if (u->self_healed != NULL)
        u->self_healed[node] |= fired;
    return 0;
}

static int
partition_renew(struct fault *f, struct error *err)
{
    const struct partition *p = f->state;

    if (partition_is_switched(f))
        return 0;
    return guest_timers_renew(f, partition_nodes(p, false), p->timer, err);
}

static int
partition_inject(struct fault *f, struct error *err)
{
    struct partition *p = f->state;
    node_set all, drops;

    if (partition_draw(f, err) < 0)
        return -1;
    partition_plan(f);
    all = partition_nodes(p, false);
    drops = partition_nodes(p, true);
    if (drops == 0)
        return error_set(err, ERROR_CONFIG,
                         "shape %s with 'target: all' cuts nothing",
                         partition_shapes[p->shape]);
    /* Those that only count come first: they are to see the cut begin. */
    if (partition_is_switched(f)) {
        partition_switch_remove(f);
        return partition_switch_add(f, false, err) < 0
                   ? -1
                   : partition_switch_add(f, true, err);
    }
    if ((!f->no_timer && fanout(all, partition_arm, f, err) < 0) ||
        fanout(all & ~drops, partition_load, f, err) < 0)
        return -1;
    return fanout(drops, partition_load, f, err);
}

static int
partition_heal(struct fault *f, struct error *err)
{
    struct partition *p = f->state;
    struct partition_undo undo = {.world = f->world,
                                  .table = p->table,
                                  .timer = f->no_timer ? NULL : p->timer,
                                  .self_healed = f->self_healed};

    partition_plan(f);
    if (partition_is_switched(f)) {
        partition_switch_remove(f);
        return 0;
    }
    return fanout(partition_undo_nodes(f), partition_unload_node, &undo, err);
}

static int
partition_undo(const struct fault_world *w, const json_t *record,
               node_set nodes, struct error *err)
{
    const char *table = json_get_string(record, "table");
    char timer[PARTITION_TIMER_MAX];
    struct partition_undo undo = {.world = w, .table = table, .timer = timer};

    partition_timer_name((unsigned)json_get_int(record, "instance"), timer);
    if (table == NULL || strncmp(table, "ordeal_", 7) != 0 ||
        strlen(table) >= PARTITION_TABLE_MAX ||
        table[strspn(table, "abcdefghijklmnopqrstuvwxyz0123456789_")] != '\0')
        return error_set(err, ERROR_ENVIRONMENT,
                         "undo record without a table 'ordeal_...'");
    return fanout(nodes, partition_unload_node, &undo, err);
}

/* ---- proofs ---- */

static json_t *
partition_nft_json(struct remote *r, const char *const argv[],
                   struct error *err)
{
    CLEANUP(exec_result_release) struct exec_result result;
    json_t *json;

    exec_result_init(&result);
    if (guest_exec(r, argv, NULL, &result, err) < 0)
        return NULL;
    if (result.status == 1 &&
        strstr(buf_text(&result.err), "No such file") != NULL)
        return json_object(); /* no such table */
    json = json_loads(buf_text(&result.out), 0, NULL);
    if (result.status != 0 ||
        !json_is_array(json_object_get(json, "nftables"))) {
        json_decref(json);
        error_set(err, ERROR_ENVIRONMENT,
                  "node '%s': nft -j: exit %d, unexpected output",
                  r->endpoint.node, result.status);
        return NULL;
    }
    return json;
}

/* Packets of the rule named so; -1: there is no such rule. */
static int64_t
partition_packets(const json_t *listing, const char *name)
{
    json_t *item, *expression;
    size_t i, j;

    json_array_foreach (json_object_get(listing, "nftables"), i, item) {
        const json_t *rule = json_object_get(item, "rule");

        if (!json_get_is(rule, "comment", name))
            continue;
        json_array_foreach (json_object_get(rule, "expr"), j, expression) {
            const json_t *counter = json_object_get(expression, "counter");

            if (counter != NULL)
                return json_get_int(counter, "packets");
        }
    }
    return -1;
}

/* Reads the counters of a node's rules; -1 packets: the rule is not there. */
static int
partition_count_node(struct fault *f, unsigned node, bool after,
                     struct error *err)
{
    struct partition *p = f->state;
    const char *const argv[] = {"nft",  "-j",     "list", "table",
                                "inet", p->table, NULL};
    bool switched = partition_is_switched(f);
    json_t *listing =
        switched ? NULL
                 : partition_nft_json(&f->world->remotes[node], argv, err);

    if (!switched && listing == NULL)
        return -1;
    for (unsigned i = 0; i < p->rule_count; i++) {
        struct partition_rule *r = &p->rules[i];
        char name[32];

        if (r->node != node)
            continue;
        partition_rule_name(r, name, sizeof(name));
        *(after ? &r->packets_after : &r->packets_before) =
            switched ? partition_switch_packets(f, r)
                     : partition_packets(listing, name);
    }
    json_decref(listing);
    return 0;
}

static int
partition_count_before(void *ctx, unsigned node, struct error *err)
{
    return partition_count_node(ctx, node, false, err);
}

static int
partition_count_after(void *ctx, unsigned node, struct error *err)
{
    return partition_count_node(ctx, node, true, err);
}

/* Each rule must have seen packets between the two readings.  For a quick
 * fault all must be there, and one must have dropped a packet. */
static enum proof
partition_judge_counters(struct fault *f)
{
    struct partition *p = f->state;
    enum proof proof = PROOF_CONFIRMED;
    json_t *counters = json_object();

    for (unsigned i = 0; i < p->rule_count; i++) {
        const struct partition_rule *r = &p->rules[i];
        char rule[32], name[48];

        partition_rule_name(r, rule, sizeof(rule));
        snprintf(name, sizeof(name), "n%u %s", r->node + 1, rule);
        json_object_set_new(counters, name,
                            json_pack("[I, I]", (json_int_t)r->packets_before,
                                      (json_int_t)r->packets_after));
        p->hit |= r->drop && r->packets_after > 0;
        if (f->quick ? r->packets_after < 0
                     : r->packets_before < 0 ||
                           r->packets_after <= r->packets_before)
            proof = PROOF_MISMATCH;
    }
    json_object_set_new(f->evidence, "packets", counters);
    return p->hit ? proof : proof_merge(proof, PROOF_INCONCLUSIVE);
}

/* Reading a node's counters costs more than making traffic, so that comes
 * first. */
static int
partition_look_at_counters(struct fault *f, enum proof *ret, struct error *err)
{
    struct partition *p = f->state;
    bool switched = partition_is_switched(f);

    if (!p->hit && !switched)
        probe_stir(f, &p->stirring);
    if (fanout(partition_nodes(p, false), partition_count_after, f, err) < 0)
        return -1;
    *ret = partition_judge_counters(f);
    if (!p->hit && switched)
        probe_stir(f, &p->stirring);
    return 0;
}

static int
partition_prove_effect(struct fault *f, enum proof *ret, struct error *err)
{
    node_set nodes = partition_nodes(f->state, false);
    enum proof probes = PROOF_INCONCLUSIVE;
    int64_t now_ns = clock_now_ns(f->world->clock);

    /* The system's own traffic gets the first third of a short fault. */
    if (partition_is_switched(f))
        ((struct partition *)f->state)->stirring.next_ns =
            now_ns + MIN(PARTITION_GRACE_NS, (f->due_ns - now_ns) / 3);
    if (f->quick)
        return fault_prove_in_time(f, PROBE_HIT_TIMEOUT_NS,
                                   partition_is_switched(f) ? PROBE_HIT_POLL_NS
                                                            : PARTITION_POLL_NS,
                                   partition_look_at_counters, ret, err);
    if (fanout(nodes, partition_count_before, f, err) < 0 ||
        probe_prove_cut(f, partition_drops, &probes, err) < 0 ||
        fanout(nodes, partition_count_after, f, err) < 0)
        return -1;
    *ret = proof_merge(probes, partition_judge_counters(f));
    return 0;
}

struct partition_search {
    const struct fault *fault;
    bool present[NODE_COUNT_MAX];
};

/* Whether the node has the table. */
static int
partition_search_node(void *ctx, unsigned node, struct error *err)
{
    static const char *const argv[] = {"nft", "-j", "list", "tables", NULL};
    struct partition_search *search = ctx;
    const struct partition *p = search->fault->state;
    json_t *listing, *item;
    size_t i;

    if (partition_is_switched(search->fault)) {
        for (i = 0; i < p->rule_count; i++)
            search->present[node] |=
                p->rules[i].node == node &&
                partition_switch_packets(search->fault, &p->rules[i]) >= 0;
        return 0;
    }
    listing =
        partition_nft_json(&search->fault->world->remotes[node], argv, err);
    if (listing == NULL)
        return -1;
    json_array_foreach (json_object_get(listing, "nftables"), i, item) {
        const char *name =
            json_get_string(json_object_get(item, "table"), "name");

        search->present[node] |= name != NULL && strcmp(name, p->table) == 0;
    }
    json_decref(listing);
    return 0;
}

static int
partition_table_present(struct fault *f, bool *ret, struct error *err)
{
    struct partition_search search = {.fault = f};
    node_set nodes = partition_undo_nodes(f) | (f->quick ? 0 : probe_nodes(f));

    if (fanout(nodes, partition_search_node, &search, err) < 0)
        return -1;
    *ret = false;
    for (unsigned node = 0; node < NODE_COUNT_MAX; node++)
        *ret |= search.present[node];
    return 0;
}

static int
partition_look_healed(struct fault *f, enum proof *ret, struct error *err)
{
    bool present;

    if (partition_table_present(f, &present, err) < 0)
        return -1;
    json_object_set_new(f->evidence, "rules_present", json_boolean(present));
    json_object_set_new(f->evidence, "network_gone",
                        json_boolean(f->world->network_gone));
    if (f->world->network_gone || f->quick) {
        *ret = present ? PROOF_MISMATCH : PROOF_CONFIRMED;
        return 0;
    }
    if (probe_look_open(f, ret, err) < 0)
        return -1;
    if (present)
        *ret = PROOF_MISMATCH;
    return 0;
}

static int
partition_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
                struct error *err)
{
    if (phase == FAULT_EFFECT)
        return partition_prove_effect(f, ret, err);
    return fault_prove_until(f, FAULT_HEAL_TIMEOUT_NS, PARTITION_POLL_NS,
                             partition_look_healed, ret, err);
}

static const struct fault_parameter partition_parameters[] = {
    {"shape", PARAMETER_WORD, .words = partition_shapes, .fallback = "isolate",
     .help = "'isolate' cuts off each target, 'halves' the targets as a group, "
             "and 'one_way' one direction. The seed draws the others for "
             "'target: all'."},
    {"direction", PARAMETER_WORD, .words = partition_directions,
     .fallback = "in",
     .help = "With 'one_way': what the targets no longer receive, or send."},
    PARAMETER_PEERS,
    {0},
};

const struct fault_ops fault_partition_ops = {
    .name = "partition",
    .description = "packets between nodes are dropped, by shape",
    .hides = FAULT_HIDES_NETWORK,
    .takes_nodes_down = true,
    .cuts_nodes_apart = true,
    .independent = true,
    .parameters = partition_parameters,
    .state_size = sizeof(struct partition),
    .setup = partition_setup,
    .available = partition_available,
    .undo_record = partition_undo_record,
    .inject = partition_inject,
    .renew = partition_renew,
    .prove = partition_prove,
    .heal = partition_heal,
    .touches = partition_drops,
    .undo = partition_undo,
};
