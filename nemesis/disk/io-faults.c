/* SPDX-License-Identifier: Apache-2.0 */
/*
 * io-error and io-delay: file operations of local nodes fail or wait. Each is a
 * rule on the node's board (devices/datafs/board.h).
 *
 * Happy path: the rule counts the calls that it hit, which proves the effect.
 * The heal removes it. After an I/O error it also restarts the daemon, as an
 * operator would: a system may stop or turn read-only at such an error.
 *
 * Failure modes: a rule that hit no call is inconclusive. The rules end with
 * the nodes, so there is nothing to undo.
 */
#include "config.h"

#include <errno.h>
#include <signal.h>

#include "base/json-get.h"
#include "base/signals.h"
#include "nemesis/fault/file-calls.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"

#define IO_POLL_NS (5 * NS_PER_MS)
#define IO_HIT_TIMEOUT_NS (1 * NS_PER_S)
#define IO_COUNT_MAX 1000000

/* Removing a name or shrinking a file needs no disk space. */
#define IO_NEEDS_SPACE                                                         \
    (FILE_OPERATIONS_ALL &                                                     \
     ~(1u << FILE_UNLINK | 1u << FILE_RMDIR | 1u << FILE_TRUNCATE))

static const char *const io_error_names[] = {"EIO", "ENOSPC", "EDQUOT", "EROFS",
                                             NULL};
static const struct {
    int code;
    unsigned operations; /* for which a kernel returns it */
} io_errors[] = {{EIO, FILE_OPERATIONS_ALL},
                 {ENOSPC, IO_NEEDS_SPACE},
                 {EDQUOT, IO_NEEDS_SPACE},
                 {EROFS, FILE_OPERATIONS_ALL}};

struct io_fault {
    struct daemon_fault daemon;
    struct board_rule rule;
    bool restart;
    struct {
        bool active; /* the rule is in 'slot' */
        bool failed; /* a call did, and the daemon is not back yet */
        int slot;
    } nodes[NODE_COUNT_MAX];
};

/* ---- parameters ---- */

static int
io_setup(struct fault *f, enum board_action action, struct error *err)
{
    struct io_fault *s = f->state;

    if (file_calls_parse(f->params, &s->rule.match, err) < 0)
        return -1;
    s->daemon.whole_node = true;
    s->rule.action = action;
    s->rule.match.limit = parameter_whole(f, "count");
    return 0;
}

static int
io_error_setup(struct fault *f, struct error *err)
{
    struct io_fault *s = f->state;
    unsigned error = parameter_word(f, "error");

    if (io_setup(f, BOARD_FAIL, err) < 0)
        return -1;
    s->restart = parameter_flag(f, "restart");
    s->rule.code = io_errors[error].code;
    s->rule.match.operations &= io_errors[error].operations;
    if (s->rule.match.operations == 0)
        return error_key(err, "error",
                         "error: this operation never fails with %s; use EIO",
                         io_error_names[error]);
    return 0;
}

static int
io_delay_setup(struct fault *f, struct error *err)
{
    struct io_fault *s = f->state;

    s->rule.delay_ns = parameter_duration_ns(f, "delay");
    return io_setup(f, BOARD_DELAY, err);
}

static bool
io_available(const struct fault_world *w)
{
    return file_calls_available(w) && daemon_available(w);
}

/* ---- inject ---- */

static struct board *
io_board(const struct fault *f, unsigned node, struct error *err)
{
    return board_open(f->world->cluster->nodes[node].endpoint.directory, err);
}

/* Returns the held call that is all that the fault hits on this node, or 0. */
static uint64_t
io_held_call(const struct fault *f, unsigned node)
{
    if (f->held == NULL || f->held->node != node ||
        json_object_get(f->params, "file") != NULL ||
        json_object_get(f->params, "operation") != NULL)
        return 0;
    /* A log line's write can wait, but it is no call of the system's to fail.
     */
    return f->held->wait->source == &trigger_source_file ||
                   f->ops == &fault_io_delay_ops
               ? f->held->call
               : 0;
}

static int
io_inject(struct fault *f, struct error *err)
{
    struct io_fault *s = f->state;

    for (unsigned i = 0; i < f->world->cluster->node_count; i++) {
        CLEANUP(board_close_p) struct board *b = NULL;
        struct board_rule rule = s->rule;

        if (!(f->targets >> i & 1) || s->nodes[i].active)
            continue;
        rule.match.held = io_held_call(f, i);
        /* A call that is done cannot fail any more, so the next one does. */
        if (rule.match.held != 0 && rule.action == BOARD_FAIL &&
            json_get_is(f->held->wait->spec, "when", "after")) {
            rule.match.held = 0;
            rule.match.limit = rule.match.limit == 0 ? 1 : rule.match.limit;
        }
        b = io_board(f, i, err);
        if (b == NULL || (s->nodes[i].slot = board_add_rule(b, &rule, err)) < 0)
            return -1;
        s->nodes[i].active = true;
    }
    return 0;
}

/* ---- proofs ---- */

static int
io_look(struct fault *f, unsigned node, enum proof *ret, struct error *err)
{
    const struct io_fault *s = f->state;
    CLEANUP(board_close_p) struct board *b = io_board(f, node, err);
    struct board_rule rule = {.action = BOARD_NONE};

    if (b == NULL)
        return -1;
    if (s->nodes[node].active)
        rule = board_get_rule(b, s->nodes[node].slot);
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name,
                        json_pack("{s:I, s:s}", "calls", (json_int_t)rule.hits,
                                  "last", rule.call));
    *ret = rule.action != s->rule.action ? PROOF_MISMATCH
           : rule.hits > 0               ? PROOF_CONFIRMED
                                         : PROOF_INCONCLUSIVE;
    return 0;
}

static int
io_look_each(struct fault *f, enum proof *ret, struct error *err)
{
    return fault_look_each(f, io_look, ret, err);
}

static int
io_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
         struct error *err)
{
    if (phase == FAULT_HEALED)
        return daemon_prove_up(f, ret, err);
    return fault_prove_in_time(f, IO_HIT_TIMEOUT_NS, IO_POLL_NS, io_look_each,
                               ret, err);
}

/* ---- heal ---- */

static int
io_kill(const struct fault_world *w, unsigned node, struct error *err)
{
    struct daemon list[SYSTEM_SERVICES_MAX];
    unsigned count = daemon_list(w, node, SERVICE_SET_ALL, list);

    for (struct daemon *d = list; d < list + count; d++) {
        struct error ended = {0}; /* it may have stopped by itself */

        w->system->process->signal(&d->n, SIGKILL, &ended);
        if (!signals_poll(w->clock,
                          clock_now_ns(w->clock) + FAULT_EXEC_TIMEOUT_NS,
                          IO_POLL_NS, daemon_is_gone, d))
            return error_set(err, ERROR_ENVIRONMENT,
                             "node '%s': the daemon does not end", d->label);
    }
    return 0;
}

static int
io_heal_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    struct io_fault *s = f->state;
    CLEANUP(board_close_p) struct board *b = io_board(f, node, err);

    if (b == NULL)
        return -1;
    if (s->nodes[node].active)
        s->nodes[node].failed |=
            board_remove_rule(b, s->nodes[node].slot).hits > 0 &&
            s->rule.action == BOARD_FAIL;
    s->nodes[node].active = false;
    if (!s->nodes[node].failed ||
        (others_hide(f, FAULT_HOLDS_DAEMON) >> node & 1))
        return 0;
    if (s->restart && io_kill(f->world, node, err) < 0)
        return -1;
    f->restarted[node] = true;
    if (daemon_bring_back(f, 1u << node, err) < 0)
        return -1;
    s->nodes[node].failed = false;
    return 0;
}

static int
io_heal(struct fault *f, struct error *err)
{
    return fanout(f->targets, io_heal_node, f, err);
}

static const struct fault_parameter io_error_parameters[] = {
    {"error", PARAMETER_WORD, .words = io_error_names, .fallback = "EIO",
     .help = "The error of the calls."},
    {"file", PARAMETER_TEXT,
     .help = "A glob for the path below /data, or for its last components."},
    {"operation", PARAMETER_OWN, .words = file_operation_names,
     .help =
         "One or a list of the file operations that it hits. By default all."},
    {"count", PARAMETER_WHOLE, .min = 1, .max = IO_COUNT_MAX,
     .help = "How many calls it hits at most."},
    {"restart", PARAMETER_FLAG, .fallback = "true",
     .help = "false: the heal leaves a daemon alone that still runs."},
    {0},
};

const struct fault_ops fault_io_error_ops = {
    .name = "io-error",
    .description = "file operations fail with an error of the kernel",
    .hides = FAULT_HIDES_SERVICE | FAULT_HIDES_DISK,
    .takes = FAULT_TAKES_PROCESS,
    .signals = true,
    .needs = FAULT_NEEDS_PROCESS,
    .nodes = NODE_FILES,
    .takes_nodes_down = true,
    .may_exit = FAULT_EXIT_WRITE_FAILED | FAULT_EXIT_ANY,
    .parameters = io_error_parameters,
    .state_size = sizeof(struct io_fault),
    .setup = io_error_setup,
    .available = io_available,
    .inject = io_inject,
    .prove = io_prove,
    .heal = io_heal,
};

static const struct fault_parameter io_delay_parameters[] = {
    {"delay", PARAMETER_DURATION, .min = 0.001, .max = 60,
     .help = "How long a call waits. By default until the heal."},
    {"file", PARAMETER_TEXT,
     .help = "A glob for the path below /data, or for its last components."},
    {"operation", PARAMETER_OWN, .words = file_operation_names,
     .help =
         "One or a list of the file operations that it hits. By default all."},
    {"count", PARAMETER_WHOLE, .min = 1, .max = IO_COUNT_MAX,
     .help = "How many calls it hits at most."},
    {0},
};

const struct fault_ops fault_io_delay_ops = {
    .name = "io-delay",
    .description = "file operations wait",
    .hides = FAULT_HIDES_SERVICE | FAULT_HIDES_DISK,
    .needs = FAULT_NEEDS_PROCESS,
    .nodes = NODE_FILES,
    .takes_nodes_down = true,
    .parameters = io_delay_parameters,
    .state_size = sizeof(struct io_fault),
    .setup = io_delay_setup,
    .available = io_available,
    .inject = io_inject,
    .prove = io_prove,
    .heal = io_heal,
};
