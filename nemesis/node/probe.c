/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: a script on each node starts one connect per peer, all at once,
 * and prints one line for each; all nodes at once as well, so that a whole
 * matrix takes about a second; then all hosts of clients at once, another.
 *
 * Failure modes: a line that is missing or not understood leaves PROBE_UNKNOWN.
 */
#include "config.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/arena.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/target.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"
#include "nemesis/node/probe.h"

#define PROBE_TIMEOUT_NS NS_PER_S /* nc's -w 1 below, and that of clients */
#define PROBE_TRIES_MAX 3

/* $1 the port for addresses that bring none: "10.77.0.101/7100". */
static const struct guest_script probe_script = {
    .name = "ordeal-probe",
    .text = "port=$1; shift\n"
            "for a; do {\n"
            "    p=$port; case $a in */*) p=${a#*/};; esac; a=${a%/*}\n"
            "    if m=$(" GUEST_BUSYBOX " nc -w 1 \"$a\" \"$p\""
            " -e " GUEST_BUSYBOX " true 2>&1 </dev/null); then m=open; fi\n"
            "    echo \"$a $m\"\n"
            "} & done\n"
            "wait\n",
};

unsigned
probe_station_count(const struct cluster *c)
{
    return c->node_count + c->client_host_count;
}

bool
probe_is_pair(const struct cluster *c, unsigned from, unsigned to)
{
    return from != to && (from < c->node_count || to < c->node_count);
}

void
probe_pair_name(const struct cluster *c, unsigned from, unsigned to,
                char ret[static PROBE_PAIR_NAME_MAX])
{
    char a[STATION_NAME_MAX], b[STATION_NAME_MAX];

    station_name(from, c->node_count, a);
    station_name(to, c->node_count, b);
    snprintf(ret, PROBE_PAIR_NAME_MAX, "%s>%s", a, b);
}

const char *
probe_address(const struct cluster *c, unsigned station)
{
    return station < c->node_count
               ? node_address(&c->nodes[station])
               : c->client_addresses[station - c->node_count];
}

const char *
probe_name(enum probe_result result)
{
    switch (result) {
    case PROBE_UNKNOWN:
        return "unknown";
    case PROBE_OPEN:
        return "open";
    case PROBE_CUT:
        return "cut";
    }
    return "?";
}

struct probe_round {
    const struct fault_world *world;
    uint16_t peer_port, client_port;
    struct probe_matrix matrix;
};

static uint16_t
probe_client_port(const struct fault_world *w)
{
    return w->system->port_count > 0 ? w->system->ports[0]
                                     : w->system->peer_port;
}

uint16_t
probe_target_port(const struct fault *f, bool peer)
{
    const struct system *s = f->world->system;

    for (node_set left = f->targets; left != 0; left &= left - 1) {
        const struct role *r = layout_role(&s->layout, node_set_at(left, 0));

        if (r != NULL && (peer ? r->peer_port : r->port) != 0)
            return peer ? r->peer_port : r->port;
    }
    return peer ? s->peer_port : probe_client_port(f->world);
}

static void
probe_hand_on(const struct cluster *c, unsigned from, const char *line,
              probe_take take, void *ctx)
{
    for (unsigned to = 0; to < probe_station_count(c); to++) {
        const char *address = probe_address(c, to);
        size_t len = strlen(address);

        if (strncmp(line, address, len) == 0 && line[len] == ' ')
            take(ctx, from, to, line + len + 1);
    }
}

int
probe_ask(const struct fault_world *w, unsigned from,
          const struct guest_script *script, const char *const args[],
          int64_t timeout_ns, probe_take take, void *ctx, struct error *err)
{
    CLEANUP(exec_result_release) struct exec_result result;
    char *save = NULL;

    exec_result_init(&result);
    if (guest_script_for(&w->remotes[from], script, args, timeout_ns, &result,
                         err) < 0)
        return -1;
    if (result.out.len == 0)
        return 0;
    for (char *line = strtok_r(result.out.data, "\n", &save); line != NULL;
         line = strtok_r(NULL, "\n", &save))
        probe_hand_on(w->cluster, from, line, take, ctx);
    return 0;
}

/* "10.77.0.12 open", "10.77.0.12 nc: timed out" */
static void
probe_take_connect(void *ctx, unsigned from, unsigned to, const char *text)
{
    struct probe_round *p = ctx;

    if (strcmp(text, "open") == 0 || strstr(text, "Connection refused") != NULL)
        p->matrix.result[from][to] = PROBE_OPEN;
    else if (strstr(text, "timed out") != NULL)
        p->matrix.result[from][to] = PROBE_CUT;
}

static int
probe_from(void *ctx, unsigned from, struct error *err)
{
    struct probe_round *p = ctx;
    const struct cluster *c = p->world->cluster;
    const char *args[STATION_COUNT_MAX + 2];
    char clients[CLIENT_HOST_COUNT_MAX][80], port[8];
    size_t n = 0;

    snprintf(port, sizeof(port), "%" PRIu16, p->peer_port);
    args[n++] = port;
    for (unsigned to = 0; to < c->node_count; to++)
        if (to != from)
            args[n++] = node_address(&c->nodes[to]);
    for (unsigned i = 0; i < c->client_host_count; i++) {
        snprintf(clients[i], sizeof(clients[i]), "%s/%" PRIu16,
                 c->client_addresses[i], p->client_port);
        args[n++] = clients[i];
    }
    args[n] = NULL;
    return probe_ask(p->world, from, &probe_script, args, FAULT_EXEC_TIMEOUT_NS,
                     probe_take_connect, p, err);
}

/* ---- from hosts of clients ---- */

struct probe_dial {
    struct probe_round *round;
    unsigned to;
};

/* A refusal came back over the same links as a connection would. */
static int
probe_dial(void *ctx, unsigned host, struct error *err)
{
    const struct probe_dial *p = ctx;
    const struct fault_world *w = p->round->world;
    struct dial_answer answer;

    if (dial(w->cluster->dialer, p->to, p->round->client_port, (int)host,
             PROBE_TIMEOUT_NS, &answer, err) < 0)
        return -1;
    if (answer.outcome == DIAL_CONNECTED)
        close(answer.fd);
    p->round->matrix.result[w->cluster->node_count + host][p->to] =
        answer.outcome == DIAL_SILENT ? PROBE_CUT : PROBE_OPEN;
    return 0;
}

/* From all hosts of clients at once. */
static int
probe_to(void *ctx, unsigned to, struct error *err)
{
    struct probe_round *p = ctx;
    struct probe_dial dials = {p, to};

    return fanout(node_set_all(p->world->cluster->client_host_count),
                  probe_dial, &dials, err);
}

/* ---- all of it ---- */

bool
probe_is_hidden(const struct fault *f, unsigned from, unsigned to)
{
    node_set hidden = others_hide(f, FAULT_HIDES_NETWORK);

    return node_set_has(hidden, from) || node_set_has(hidden, to);
}

node_set
probe_nodes(const struct fault *f)
{
    return node_set_all(f->world->cluster->node_count) &
           ~others_hide(f, FAULT_HIDES_GUEST);
}

int
probe_pairs_from(const struct fault *f, node_set nodes,
                 struct probe_matrix *ret, struct error *err)
{
    struct probe_round round = {.world = f->world,
                                .peer_port = probe_target_port(f, true),
                                .client_port = probe_target_port(f, false)};

    if (fanout(nodes, probe_from, &round, err) < 0 ||
        fanout(nodes, probe_to, &round, err) < 0)
        return -1;
    *ret = round.matrix;
    return 0;
}

int
probe_pairs(const struct fault *f, struct probe_matrix *ret, struct error *err)
{
    return probe_pairs_from(f, probe_nodes(f), ret, err);
}

enum proof
probe_judge(struct fault *f, const struct probe_matrix *m, probe_drops drops)
{
    const struct cluster *c = f->world->cluster;
    unsigned count = probe_station_count(c);
    enum proof proof = PROOF_CONFIRMED;
    json_t *probes = json_object();

    for (unsigned from = 0; from < count; from++)
        for (unsigned to = 0; to < count; to++) {
            bool cut =
                drops != NULL && (drops(f, from, to) || drops(f, to, from));
            enum probe_result r = m->result[from][to];
            char pair[PROBE_PAIR_NAME_MAX];

            if (!probe_is_pair(c, from, to))
                continue;
            probe_pair_name(c, from, to, pair);
            json_object_set_new(probes, pair, json_string(probe_name(r)));
            if (r != PROBE_OPEN && probe_is_hidden(f, from, to))
                continue;
            if (r == PROBE_UNKNOWN)
                proof = proof_merge(proof, PROOF_INCONCLUSIVE);
            else if ((r == PROBE_CUT) != cut)
                proof = proof_merge(proof, PROOF_MISMATCH);
        }
    json_object_set_new(f->evidence, "probes", probes);
    return proof;
}

int
probe_look_open(struct fault *f, enum proof *ret, struct error *err)
{
    struct probe_matrix matrix;

    if (probe_pairs(f, &matrix, err) < 0)
        return -1;
    *ret = probe_judge(f, &matrix, NULL);
    return 0;
}

int
probe_prove_cut(struct fault *f, probe_drops drops, enum proof *ret,
                struct error *err)
{
    struct probe_matrix matrix = {0}, again;
    unsigned count = probe_station_count(f->world->cluster);

    for (int try = 0; try < PROBE_TRIES_MAX; try++) {
        if (probe_pairs(f, &again, err) < 0)
            return -1;
        for (unsigned from = 0; from < count; from++)
            for (unsigned to = 0; to < count; to++)
                if (matrix.result[from][to] != PROBE_OPEN)
                    matrix.result[from][to] = again.result[from][to];
        *ret = probe_judge(f, &matrix, drops);
        if (*ret == PROOF_CONFIRMED)
            break;
    }
    return 0;
}

/* ---- traffic for counters ---- */

/* The arguments are those of probe_script. */
static const struct guest_script probe_stir_script = {
    .name = "ordeal-stir",
    .text = "port=$1; shift\n"
            "for a; do\n"
            "    p=$port; case $a in */*) p=${a#*/};; esac\n"
            "    " GUEST_BUSYBOX " nc -w 1 \"${a%/*}\" \"$p\" -e " GUEST_BUSYBOX
            " true </dev/null >/dev/null 2>&1 &\n"
            "done\n",
};

/* Returns false if the fault touches no link of that node. */
static bool
probe_stir_from(struct fault *f, unsigned from)
{
    const struct cluster *c = f->world->cluster;
    CLEANUP(exec_result_release) struct exec_result result;
    CLEANUP(arena_release) struct arena a = {0};
    const char *args[STATION_COUNT_MAX + 2] = {
        arena_printf(&a, "%" PRIu16, probe_target_port(f, true))};
    struct error ignored = {0}; /* the counters will show no hit */
    size_t count = 1;

    exec_result_init(&result);
    for (unsigned to = 0; to < probe_station_count(c); to++)
        if (to != from &&
            (f->ops->touches(f, from, to) || f->ops->touches(f, to, from)))
            args[count++] =
                to < c->node_count
                    ? probe_address(c, to)
                    : arena_printf(&a, "%s/%" PRIu16, probe_address(c, to),
                                   probe_target_port(f, false));
    if (count > 1)
        guest_script(&f->world->remotes[from], &probe_stir_script, args,
                     &result, &ignored);
    return count > 1;
}

void
probe_stir(struct fault *f, struct probe_stirring *s)
{
    unsigned count = f->world->cluster->node_count;
    unsigned first = (unsigned)__builtin_ctz(f->targets) + s->count;
    node_set nodes = probe_nodes(f);

    if (clock_now_ns(f->world->clock) < s->next_ns)
        return;
    for (unsigned i = first; i < first + count; i++)
        if ((nodes >> i % count & 1) && probe_stir_from(f, i % count))
            break;
    s->next_ns = clock_now_ns(f->world->clock) +
                 (PROBE_HIT_POLL_NS << (s->count < 5 ? s->count : 5));
    s->count++;
}
