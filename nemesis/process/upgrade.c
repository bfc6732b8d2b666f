/* SPDX-License-Identifier: Apache-2.0 */
/*
 * upgrade: the targets run another program of the same system, on the data of
 * their own one, until the heal brings that back.  On some nodes it makes a
 * cluster of mixed versions; with a 'step', a rolling upgrade and downgrade.
 *
 * Happy path: note the file that the process runs, stop it, choose the other
 * program, start; another file runs, and serves.
 *
 * Failure modes: a program that does not start on the data of the other, or
 * serves no more, is a mismatch, and what it ends with is judged as every exit.
 */
#include "config.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "base/signals.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"

#define UPGRADE_STOP_NS (20 * NS_PER_S)
#define UPGRADE_POLL_NS (200 * NS_PER_MS)
#define UPGRADE_FILE_MAX 256

struct upgrade_state {
    struct daemon_fault daemon; /* first: the functions of daemon.h want it */
    char before[NODE_COUNT_MAX][UPGRADE_FILE_MAX];
    int64_t step_ns; /* between two nodes; 0: all at once */
};

static int
upgrade_setup(struct fault *f, struct error *err)
{
    struct upgrade_state *s = f->state;

    (void)err;
    s->step_ns = parameter_duration_ns(f, "step");
    return 0;
}

static bool
upgrade_available(const struct fault_world *w)
{
    return daemon_available(w) && w->system->choose_program != NULL;
}

/* The file that the daemon runs; "" when none runs. */
static int
upgrade_look(const struct fault_world *w, unsigned node,
             char ret[static UPGRADE_FILE_MAX], struct error *err)
{
    struct system_node n = world_node(w, node);
    struct exec_options options = {.timeout_ns = FAULT_EXEC_TIMEOUT_NS};
    CLEANUP(exec_result_release) struct exec_result result;
    struct process_id now = {0};
    const char *script = w->system->which_program;
    char path[64], pid[16];
    const char *const by_link[] = {"readlink", path, NULL};
    const char *const by_script[] = {"sh", "-c", script, "sh", pid, NULL};

    exec_result_init(&result);
    ret[0] = '\0';
    if (w->system->process->look(&n, &now, err) < 0)
        return -1;
    if (now.pid == 0)
        return 0;
    snprintf(path, sizeof(path), "/proc/%d/exe", (int)now.pid);
    snprintf(pid, sizeof(pid), "%d", (int)now.pid);
    if (remote_exec(n.remote, script == NULL ? by_link : by_script, &options,
                    &result, err) < 0)
        return -1;
    snprintf(ret, UPGRADE_FILE_MAX, "%.*s",
             (int)strcspn(buf_text(&result.out), "\n"), buf_text(&result.out));
    return 0;
}

/* Where the daemon is down, only the next start is changed. */
static int
upgrade_choose(const struct fault_world *w, unsigned node, bool other,
               bool start, struct error *err)
{
    struct system_node n = world_node(w, node);
    service_set set = system_select(n.system, NULL);

    if (system_stop_set(&n, set, UPGRADE_STOP_NS, err) < 0 ||
        w->system->choose_program(&n, other, err) < 0)
        return -1;
    return start ? system_start(&n, err) : 0;
}

static bool
upgrade_all_serve(void *ctx)
{
    const struct fault_world *w = ((struct fault *)ctx)->world;
    char missing[SYSTEM_MISSING_MAX];

    return system_ready(
        w->system, w->cluster,
        system_patience_ns(w->cluster, TARGET_STATUS_TIMEOUT_NS), missing);
}

/* Does it on all targets, whatever fails.  A node that does not serve again
 * delays the next one, and is left to the proof. */
static int
upgrade_each(struct fault *f,
             int (*act)(void *ctx, unsigned node, struct error *err),
             struct error *err)
{
    const struct upgrade_state *s = f->state;
    struct clock *clock = f->world->clock;
    int result = 0;

    if (s->step_ns == 0)
        return fanout(f->targets, act, f, err);
    for (node_set left = f->targets; left != 0; left &= left - 1) {
        if (left != f->targets) {
            signals_poll(clock, clock_now_ns(clock) + FAULT_HEAL_TIMEOUT_NS,
                         UPGRADE_POLL_NS, upgrade_all_serve, f);
            signals_sleep_ns(clock, s->step_ns);
        }
        if (act(f, (unsigned)__builtin_ctz(left), err) < 0)
            result = -1;
    }
    return result;
}

static int
upgrade_inject_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    struct upgrade_state *s = f->state;

    if (upgrade_look(f->world, node, s->before[node], err) < 0)
        return -1;
    s->daemon.acted[node] = SERVICE_SET_ALL;
    return upgrade_choose(f->world, node, true, true, err);
}

static int
upgrade_inject(struct fault *f, struct error *err)
{
    if (daemon_remember(f, err) < 0)
        return -1;
    return upgrade_each(f, upgrade_inject_node, err);
}

static int
upgrade_look_node(struct fault *f, unsigned node, enum proof *ret,
                  struct error *err)
{
    const struct upgrade_state *s = f->state;
    const struct cluster *c = f->world->cluster;
    struct system_status status = {.role = ROLE_UNKNOWN};
    struct error ignored = {0};
    char now[UPGRADE_FILE_MAX];
    bool serves;

    if (upgrade_look(f->world, node, now, err) < 0)
        return -1;
    serves = system_ask(f->world->system, c, node, TARGET_STATUS_TIMEOUT_NS,
                        &status, &ignored) == 0 &&
             status.role != ROLE_UNKNOWN;
    json_object_set_new(f->evidence, c->nodes[node].name,
                        json_pack("{s:s, s:s, s:b}", "program_before",
                                  s->before[node], "program", now, "serves",
                                  serves));
    *ret = serves && now[0] != '\0' && strcmp(now, s->before[node]) != 0
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

/* Its own program runs again, wherever one runs. */
static int
upgrade_look_back(struct fault *f, unsigned node, enum proof *ret,
                  struct error *err)
{
    const struct upgrade_state *s = f->state;
    char now[UPGRADE_FILE_MAX];

    if (upgrade_look(f->world, node, now, err) < 0)
        return -1;
    *ret = f->from_record || now[0] == '\0' || strcmp(now, s->before[node]) == 0
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

static int
upgrade_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
              struct error *err)
{
    enum proof up = PROOF_INCONCLUSIVE;

    if (phase == FAULT_EFFECT)
        return fault_prove_each(f, FAULT_HEAL_TIMEOUT_NS, UPGRADE_POLL_NS,
                                upgrade_look_node, ret, err);
    if (fault_prove_each(f, FAULT_HEAL_TIMEOUT_NS, UPGRADE_POLL_NS,
                         upgrade_look_back, ret, err) < 0 ||
        daemon_prove_up(f, &up, err) < 0)
        return -1;
    *ret = proof_merge(*ret, up);
    return 0;
}

/* Once is enough: each time more would be one more restart. */
static int
upgrade_heal_node(void *ctx, unsigned node, struct error *err)
{
    const struct fault *f = ctx;
    const struct upgrade_state *s = f->state;
    struct system_node n = world_node(f->world, node);
    bool held = others_hide(f, FAULT_HOLDS_DAEMON) >> node & 1;
    char now[UPGRADE_FILE_MAX];

    if (upgrade_look(f->world, node, now, err) < 0)
        return -1;
    if (now[0] != '\0' && strcmp(now, s->before[node]) == 0)
        return f->world->system->choose_program(&n, false, err);
    return upgrade_choose(f->world, node, false, !held, err);
}

static int
upgrade_heal(struct fault *f, struct error *err)
{
    return upgrade_each(f, upgrade_heal_node, err);
}

static int
upgrade_undo_node(void *ctx, unsigned node, struct error *err)
{
    return upgrade_choose(ctx, node, false, true, err);
}

static int
upgrade_undo(const struct fault_world *w, const json_t *record, node_set nodes,
             struct error *err)
{
    return fanout(nodes, upgrade_undo_node, (void *)w, err);
}

static const struct fault_parameter upgrade_parameters[] = {
    {"step", PARAMETER_DURATION, .max = 10,
     .help = "The targets switch one by one, this long apart."},
    {0},
};

const struct fault_ops fault_upgrade_ops = {
    .name = "upgrade",
    .description = "another version of the system runs on the same data",
    .takes = FAULT_TAKES_PROCESS,
    .needs = FAULT_NEEDS_PROCESS | FAULT_NEEDS_OTHER_PROGRAM,
    .parameters = upgrade_parameters,
    .state_size = sizeof(struct upgrade_state),
    .setup = upgrade_setup,
    .available = upgrade_available,
    .inject = upgrade_inject,
    .prove = upgrade_prove,
    .heal = upgrade_heal,
    .undo = upgrade_undo,
};
