/* SPDX-License-Identifier: Apache-2.0 */
/*
 * command: whatever a person can do to a node in its shell.  Three commands say
 * how it is done, how it is seen, and how it is undone; they go to the shell as
 * they are, and nothing else does.
 *
 * Happy path: 'proof' ends with 1.  Arm the guest's timer with the heal, run
 * 'act'; 'proof' ends with 0.  Run 'heal'; 'proof' ends with 1.
 *
 * Failure modes: a proof that ends in any other way could not tell, and 'act'
 * does not run before it can.  'heal' may run again, and without an 'act'.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/params.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/fault/target.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"

#define COMMAND_TEXT_MAX 8192
#define COMMAND_OUTPUT_MAX 4096
#define COMMAND_EFFECT_NS (2 * NS_PER_S)
#define COMMAND_POLL_NS (200 * NS_PER_MS)
#define COMMAND_TIMER "command"

/* $2 is the heal.  One that fails is tried again by who recovers. */
static const char command_timer[] =
    GUEST_TIMER_WAIT "sh -c \"$2\" </dev/null && exit 3\nexit 1\n";

struct command_fault {
    const char *act, *proof, *heal; /* of the params */
    int64_t timeout_ns;
    bool acted; /* or tried to */
};

/* ---- parameters ---- */

/* YAML and KEY=VALUE take the command 'true' for a truth value. */
static int
command_text(const json_t *params, const char *key, const char **ret,
             struct error *err)
{
    const json_t *value = json_object_get(params, key);

    if (json_is_boolean(value))
        *ret = json_is_true(value) ? "true" : "false";
    else if (params_string(params, key, ret, err) < 0)
        return -1;
    if (*ret == NULL || **ret == '\0')
        return error_key(err, key, "%s: a command is needed", key);
    if (strlen(*ret) > COMMAND_TEXT_MAX)
        return error_key(err, key, "%s: longer than %d bytes", key,
                         COMMAND_TEXT_MAX);
    return 0;
}

static int
command_read(const struct fault *f, struct command_fault *ret,
             struct error *err)
{
    *ret = (struct command_fault){.timeout_ns =
                                      parameter_duration_ns(f, "timeout")};
    if (command_text(f->params, "act", &ret->act, err) < 0 ||
        command_text(f->params, "proof", &ret->proof, err) < 0)
        return -1;
    return command_text(f->params, "heal", &ret->heal, err);
}

static int
command_setup(struct fault *f, struct error *err)
{
    return command_read(f, f->state, err);
}

/* ---- on a node ---- */

static int
command_run(const struct fault_world *w, unsigned node, const char *text,
            int64_t timeout_ns, struct exec_result *ret, struct error *err)
{
    const struct exec_options options = {.timeout_ns = timeout_ns,
                                         .output_max = COMMAND_OUTPUT_MAX};
    const char *const argv[] = {"sh", "-c", text, NULL};

    return remote_exec(&w->remotes[node], argv, &options, ret, err);
}

/* The first line of what it said, at most 200 bytes. */
static int
command_said(const struct exec_result *result)
{
    size_t len = strcspn(buf_text(&result->err), "\n");

    return len < 200 ? (int)len : 200;
}

/* The same, which must end with 0. */
static int
command_do(const struct fault_world *w, unsigned node, const char *what,
           const char *text, int64_t timeout_ns, struct error *err)
{
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (command_run(w, node, text, timeout_ns, &result, err) < 0)
        return error_wrap(err, "%s", what);
    if (result.status != 0)
        return error_set(err, ERROR_ENVIRONMENT, "%s: %s: exit %d: %.*s",
                         w->cluster->nodes[node].name, what, result.status,
                         command_said(&result), buf_text(&result.err));
    return 0;
}

/* What the proof says, which must be yes or no. */
static int
command_ask(struct fault *f, unsigned node, bool *ret, struct error *err)
{
    const struct command_fault *c = f->state;
    const char *name = f->world->cluster->nodes[node].name;
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (command_run(f->world, node, c->proof, c->timeout_ns, &result, err) < 0)
        return error_wrap_key(err, "proof");
    json_object_set_new(f->evidence, name,
                        json_pack("{s:i, s:s%}", "status", result.status,
                                  "output", buf_text(&result.out),
                                  strnlen(buf_text(&result.out), 200)));
    if (result.status != 0 && result.status != 1)
        return error_set(err, ERROR_ENVIRONMENT,
                         "%s: proof: exit %d, which is neither 0 (it is so) "
                         "nor 1 (it is not): %.*s",
                         name, result.status, command_said(&result),
                         buf_text(&result.err));
    *ret = result.status == 0;
    return 0;
}

/* One that cannot tell would never prove the heal. */
static int
command_check_proof(struct fault *f, struct error *err)
{
    for (unsigned i = 0; i < f->world->cluster->node_count; i++) {
        bool is_so = false;

        if (!(f->targets >> i & 1))
            continue;
        if (command_ask(f, i, &is_so, err) < 0)
            return -1;
        if (is_so)
            return error_set(err, ERROR_CONFIG,
                             "%s: proof: it ends with 0 before 'act' was run",
                             f->world->cluster->nodes[i].name);
    }
    return 0;
}

static int
command_act_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    const struct command_fault *c = f->state;
    const char *const args[] = {c->heal, NULL};
    /* Nothing renews the lease while 'act' runs. */
    int64_t more_ns = c->timeout_ns - FAULT_EXEC_TIMEOUT_NS;
    int64_t lease_ns = f->lease_ns + (more_ns > 0 ? more_ns : 0);
    bool armed;

    if (!f->no_timer &&
        guest_timer_arm(&f->world->remotes[node], COMMAND_TIMER, command_timer,
                        args, lease_ns, &armed, err) < 0)
        return -1;
    return command_do(f->world, node, "act", c->act, c->timeout_ns, err);
}

static int
command_inject(struct fault *f, struct error *err)
{
    if (command_check_proof(f, err) < 0)
        return -1;
    ((struct command_fault *)f->state)->acted = true;
    return fanout(f->targets, command_act_node, f, err);
}

static int
command_renew(struct fault *f, struct error *err)
{
    return guest_timers_renew(f, f->targets, COMMAND_TIMER, err);
}

/* ---- healing ---- */

struct command_heal {
    const struct fault_world *world;
    const struct command_fault *command;
    bool *self_healed; /* by node; NULL: nobody asks */
    bool no_timer;
};

static int
command_heal_node(void *ctx, unsigned node, struct error *err)
{
    const struct command_heal *h = ctx;
    const struct command_fault *c = h->command;
    bool fired = false;

    if (command_do(h->world, node, "heal", c->heal, c->timeout_ns, err) < 0 ||
        (!h->no_timer && guest_timer_disarm(&h->world->remotes[node],
                                            COMMAND_TIMER, &fired, err) < 0))
        return -1;
    if (h->self_healed != NULL)
        h->self_healed[node] |= fired;
    return 0;
}

static int
command_heal(struct fault *f, struct error *err)
{
    struct command_heal h = {f->world, f->state, f->self_healed, f->no_timer};

    if (!h.command->acted && !f->from_record)
        return 0;
    return fanout(f->targets, command_heal_node, &h, err);
}

static int
command_undo(const struct fault_world *w, const json_t *record, node_set nodes,
             struct error *err)
{
    const struct fault f = {.ops = &fault_command_ops,
                            .params = json_object_get(record, "params")};
    struct command_fault c;
    struct command_heal h = {.world = w, .command = &c};

    if (parameter_check_all(&f, err) < 0 || command_read(&f, &c, err) < 0)
        return -1;
    return fanout(nodes, command_heal_node, &h, err);
}

/* ---- proofs ---- */

static int
command_look(struct fault *f, unsigned node, bool want, enum proof *ret,
             struct error *err)
{
    bool is_so = false;

    if (command_ask(f, node, &is_so, err) < 0)
        return -1;
    *ret = is_so == want ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return 0;
}

static int
command_look_acts(struct fault *f, unsigned node, enum proof *ret,
                  struct error *err)
{
    return command_look(f, node, true, ret, err);
}

static int
command_look_healed(struct fault *f, unsigned node, enum proof *ret,
                    struct error *err)
{
    return command_look(f, node, false, ret, err);
}

static int
command_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
              struct error *err)
{
    const struct command_fault *c = f->state;

    if (phase == FAULT_EFFECT)
        return fault_prove_each(f, COMMAND_EFFECT_NS, COMMAND_POLL_NS,
                                command_look_acts, ret, err);
    if (!c->acted && !f->from_record) {
        *ret = PROOF_CONFIRMED;
        return 0;
    }
    return fault_prove_each(f, FAULT_HEAL_TIMEOUT_NS, COMMAND_POLL_NS,
                            command_look_healed, ret, err);
}

static const struct fault_parameter command_parameters[] = {
    {"act", PARAMETER_OWN, .required = true,
     .help = "The shell command that injects the fault."},
    {"proof", PARAMETER_OWN, .required = true,
     .help = "A command that exits with 0 while the fault is active, and else "
             "with 1."},
    {"heal", PARAMETER_OWN, .required = true,
     .help = "An idempotent command that heals it. If the driver dies, a timer "
             "on the node runs it."},
    {"timeout", PARAMETER_DURATION, .min = 1, .max = 120, .fallback = "10s",
     .help = "The time limit of each command."},
    {0},
};

const struct fault_ops fault_command_ops = {
    .name = "command",
    .description = "commands of your own on the targets: act, proof, heal",
    /* Nobody but its author knows what it does. */
    .hides = FAULT_HIDES_SERVICE | FAULT_HIDES_NETWORK | FAULT_HIDES_DISK |
             FAULT_HIDES_ROOM | FAULT_HIDES_PACE,
    .takes_nodes_down = true,
    .parameters = command_parameters,
    .state_size = sizeof(struct command_fault),
    .setup = command_setup,
    .inject = command_inject,
    .renew = command_renew,
    .prove = command_prove,
    .heal = command_heal,
    .undo = command_undo,
};
