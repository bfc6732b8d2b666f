/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <signal.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/signals.h"
#include "devices/datafs/board.h"
#include "nemesis/node/daemon.h"
#include "nemesis/process/start-crashes.h"

#define CRASHES_FIRST_DELAY_NS (20 * NS_PER_MS)
#define CRASHES_LOOK_NS (300 * NS_PER_MS)
#define CRASHES_START_NS (60 * NS_PER_S) /* or the recovery time */
#define CRASHES_GONE_POLL_NS (20 * NS_PER_MS)
/* A kill before an operation's second call leaves a half-written file. */
#define CRASHES_OCCURRENCES 2

struct crashes {
    const struct fault_world *world;
    unsigned node;
    json_t *moments;
    struct board *board; /* NULL: the node shows no file operations */
    int slots[CRASHES_OCCURRENCES];
    unsigned slot_count;
    int64_t delay_ns;
    /* A status query may outlast a held call, so another thread asks. */
    pthread_t prober;
    bool has_prober;
    atomic_bool over;
};

/* Also lets the held calls go on. */
static void
crashes_disarm(struct crashes *c)
{
    while (c->slot_count > 0)
        board_remove_rule(c->board, c->slots[--c->slot_count]);
}

static void
crashes_release(struct crashes *c)
{
    crashes_disarm(c);
    c->over = true;
    if (c->has_prober)
        pthread_join(c->prober, NULL);
    board_close(c->board);
}

/* A kill leaves the same files before and after an fsync. */
static int
crashes_arm(struct crashes *c, struct error *err)
{
    while (c->board != NULL && c->slot_count < CRASHES_OCCURRENCES) {
        const struct board_rule rule = {
            .action = BOARD_HOLD,
            .match = {.operations = ~(1u << FILE_FSYNC),
                      .phases = 1u << BOARD_FIRST_START | 1u << BOARD_RESTART,
                      .occurrence = c->slot_count + 1}};

        if ((c->slots[c->slot_count] = board_add_rule(c->board, &rule, err)) <
            0)
            return -1;
        c->slot_count++;
    }
    return 0;
}

static bool
crashes_node_serves(const struct crashes *c)
{
    const struct fault_world *w = c->world;
    char missing[SYSTEM_MISSING_MAX];

    if (w->system->ops->serves == NULL)
        return target_ask(w, c->node).role != ROLE_UNKNOWN;
    return system_nodes_serve(
        w->system, w->cluster, (node_set)1 << c->node, SYSTEM_SERVES,
        system_patience_ns(w->cluster, TARGET_STATUS_TIMEOUT_NS), missing);
}

static bool
crashes_daemon_exited(const struct crashes *c)
{
    const struct fault_world *w = c->world;

    return system_exited_nodes(w->system, w->cluster, w->remotes,
                               (node_set)1 << c->node) != 0;
}

static void *
crashes_probe(void *ctx)
{
    struct crashes *c = ctx;

    while (!c->over && !crashes_node_serves(c))
        clock_sleep_ns(c->world->clock, CRASHES_LOOK_NS);
    c->over = true;
    return NULL;
}

/* Returns whether a call is held that has had no kill. The others go on. */
static bool
crashes_hold_new_call(struct crashes *c)
{
    for (unsigned i = 0; i < c->slot_count; i++) {
        const struct board_rule rule = board_get_rule(c->board, c->slots[i]);
        CLEANUP_FREE char *name =
            xasprintf("%s%s", i == 0 ? "" : "second ", rule.call);

        if (rule.holding == 0)
            continue;
        if (!json_array_has(c->moments, name) &&
            json_array_append_new(c->moments, json_string(name)) == 0)
            return true;
        board_release(c->board, rule.holding);
    }
    return false;
}

static bool
crashes_await_call(struct crashes *c)
{
    struct clock *clock = c->world->clock;
    int64_t deadline_ns = clock_now_ns(clock) +
                          MAX(CRASHES_START_NS, c->world->system->recovery_ns);

    if (!c->has_prober)
        c->has_prober = pthread_create(&c->prober, NULL, crashes_probe, c) == 0;
    while (clock_now_ns(clock) < deadline_ns && !c->over && !signals_came()) {
        uint32_t seen = c->board->changes;

        if (crashes_hold_new_call(c))
            return true;
        board_wait(c->board, seen, CRASHES_LOOK_NS);
        if (seen == c->board->changes && crashes_daemon_exited(c))
            break;
    }
    return false;
}

static bool
crashes_await_delay(struct crashes *c)
{
    clock_sleep_ns(c->world->clock, c->delay_ns);
    if (c->delay_ns > FAULT_HEAL_TIMEOUT_NS / 2 || crashes_daemon_exited(c) ||
        (json_array_size(c->moments) > 0 && crashes_node_serves(c)))
        return false;
    json_array_append_new(
        c->moments,
        json_sprintf("after %lld ms", (long long)(c->delay_ns / NS_PER_MS)));
    c->delay_ns *= 2;
    return true;
}

static int
crashes_kill(struct crashes *c, struct error *err)
{
    struct clock *clock = c->world->clock;
    struct daemon list[SYSTEM_SERVICES_MAX];
    unsigned count = daemon_list(c->world, c->node, SERVICE_SET_ALL, list);

    /* It fails for a service that has exited. The wait below decides. */
    for (struct daemon *d = list; d < list + count; d++)
        d->n.system->process->signal(&d->n, SIGKILL, &(struct error){0});
    crashes_disarm(c);
    for (struct daemon *d = list; d < list + count; d++)
        if (!signals_poll(clock, clock_now_ns(clock) + FAULT_EXEC_TIMEOUT_NS,
                          CRASHES_GONE_POLL_NS, daemon_is_gone, d))
            return error_set(err, ERROR_ENVIRONMENT,
                             "node '%s': the daemon still runs after SIGKILL",
                             d->label);
    return 0;
}

int
start_crashes_run(const struct fault *f, unsigned node, unsigned count_max,
                  json_t *moments, struct error *err)
{
    struct error not_local = {0};
    CLEANUP(crashes_release)
    struct crashes c = {
        .world = f->world,
        .node = node,
        .moments = moments,
        .board = board_open(f->world->cluster->nodes[node].endpoint.directory,
                            &not_local),
        .delay_ns = CRASHES_FIRST_DELAY_NS};

    while (json_array_size(moments) < count_max && !signals_came()) {
        if (crashes_arm(&c, err) < 0 ||
            daemon_bring_back(f, (node_set)1 << node, err) < 0)
            return -1;
        if (!(c.board != NULL ? crashes_await_call(&c)
                              : crashes_await_delay(&c)))
            return 0;
        if (crashes_kill(&c, err) < 0)
            return -1;
    }
    return daemon_bring_back(f, (node_set)1 << node, err);
}
