/* SPDX-License-Identifier: Apache-2.0 */
/*
 * data-rollback: the targets lose all that they write while the fault is
 * active, as when an operator restores a backup.
 *
 * Happy path: the inject pauses all services on all targets, copies the data
 * directory and resumes them. The heal kills them all, puts the copies in place
 * and starts them. No target starts before the last one is restored, so none
 * can catch up from another.
 *
 * Failure modes: the directory of the copy exists from before the pause, so a
 * heal or an undo after a failed inject restarts the paused services.
 */
#include "config.h"

#include <signal.h>

#include "base/signals.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"
#include "systems/program/program.h"

#define BACKUP_COPY_TIMEOUT_NS (120 * NS_PER_S)
#define BACKUP_POLL_NS (20 * NS_PER_MS)

struct backup_fault {
    struct daemon_fault daemon; /* first: daemon.h needs that */
    int64_t age_ns, copied_ns;
};

/* $1 is the data directory. Logs are often preallocated: the copy has holes
 * instead, where the node has GNU cp. */
static const struct guest_script
    backup_mark = {"ordeal-backup-mark",
                   "rm -rf \"$1.backup\" && mkdir \"$1.backup\""},
    backup_copy = {"ordeal-backup-copy",
                   "cd \"$1.backup\" || exit 1\n"
                   "/bin/cp -a --sparse=always \"$1\" part 2>/dev/null ||\n"
                   "{ rm -rf part && cp -a \"$1\" part; } && mv part whole"},
    backup_marked = {"ordeal-backup-marked", "test -d \"$1.backup\""},
    backup_copied = {"ordeal-backup-copied", "test -d \"$1.backup/whole\""},
    backup_restore = {"ordeal-backup-restore",
                      "if [ -d \"$1.backup/whole\" ]; then\n"
                      "rm -rf \"$1\" && mv \"$1.backup/whole\" \"$1\" || "
                      "exit 1\nfi\nrm -rf \"$1.backup\" && " GUEST_SYNC};

/* One step on each of a set of nodes: a script, or a signal. */
struct backup_step {
    const struct fault_world *world;
    const struct guest_script *script;
    int signo;
    bool *ret_true; /* by node; NULL: the script must succeed */
};

static int
backup_run_node(void *ctx, unsigned node, struct error *err)
{
    const struct backup_step *step = ctx;
    const struct system_data *data = step->world->system->data;
    const char *const args[] = {data == NULL ? PROGRAM_DATA : data->dir, NULL};
    CLEANUP(exec_result_release) struct exec_result result;

    exec_result_init(&result);
    if (guest_script_for(&step->world->remotes[node], step->script, args,
                         BACKUP_COPY_TIMEOUT_NS, &result, err) < 0)
        return -1;
    if (step->ret_true != NULL)
        step->ret_true[node] = result.status == 0;
    else if (result.status != 0)
        return error_set(err, ERROR_ENVIRONMENT, "node '%s': %.200s",
                         step->world->cluster->nodes[node].name,
                         buf_text(&result.err));
    return 0;
}

static int
backup_run(const struct fault_world *w, node_set nodes,
           const struct guest_script *script, struct error *err)
{
    return fanout(nodes, backup_run_node,
                  &(struct backup_step){.world = w, .script = script}, err);
}

/* *ret gets the nodes on which the script succeeds. */
static int
backup_test(const struct fault_world *w, node_set nodes,
            const struct guest_script *script, node_set *ret, struct error *err)
{
    bool is[NODE_COUNT_MAX] = {false};

    if (fanout(nodes, backup_run_node, &(struct backup_step){w, script, 0, is},
               err) < 0)
        return -1;
    *ret = 0;
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        *ret |= (node_set)is[i] << i;
    return 0;
}

/* A service that does not run needs no signal. */
static int
backup_signal_node(void *ctx, unsigned node, struct error *err)
{
    const struct backup_step *step = ctx;
    const struct fault_world *w = step->world;
    struct daemon list[SYSTEM_SERVICES_MAX];
    unsigned count = daemon_list(w, node, SERVICE_SET_ALL, list);

    for (struct daemon *d = list; d < list + count; d++) {
        struct error why = {0};

        if (w->system->process->signal(&d->n, step->signo, &why) < 0 &&
            !daemon_is_gone(d)) {
            *err = why;
            return -1;
        }
        if (step->signo == SIGKILL &&
            !signals_poll(w->clock,
                          clock_now_ns(w->clock) + FAULT_HEAL_TIMEOUT_NS,
                          BACKUP_POLL_NS, daemon_is_gone, d))
            return error_set(err, ERROR_TRANSIENT, "'%s' does not end",
                             d->label);
    }
    return 0;
}

static int
backup_signal(const struct fault_world *w, node_set nodes, int signo,
              struct error *err)
{
    return fanout(nodes, backup_signal_node,
                  &(struct backup_step){.world = w, .signo = signo}, err);
}

static int
backup_setup(struct fault *f, struct error *err)
{
    struct backup_fault *b = f->state;

    (void)err;
    b->daemon.whole_node = true;
    b->age_ns = parameter_duration_ns(f, "age");
    return 0;
}

static bool
backup_available(const struct fault_world *w)
{
    return w->provider != NULL && daemon_available(w);
}

static int
backup_inject(struct fault *f, struct error *err)
{
    if (daemon_remember(f, err) < 0 ||
        backup_run(f->world, f->targets, &backup_mark, err) < 0 ||
        backup_signal(f->world, f->targets, SIGSTOP, err) < 0 ||
        backup_run(f->world, f->targets, &backup_copy, err) < 0)
        return -1;
    ((struct backup_fault *)f->state)->copied_ns =
        clock_now_ns(f->world->clock);
    return backup_signal(f->world, f->targets, SIGCONT, err);
}

static int
backup_undo(const struct fault_world *w, const json_t *record, node_set nodes,
            struct error *err)
{
    node_set marked;

    if (backup_test(w, nodes, &backup_marked, &marked, err) < 0 ||
        backup_signal(w, marked, SIGKILL, err) < 0 ||
        backup_run(w, marked, &backup_restore, err) < 0)
        return -1;
    return daemon_restart(w, nodes, err);
}

/* A slow copy may have used up the fault's duration. */
static int
backup_heal(struct fault *f, struct error *err)
{
    const struct backup_fault *b = f->state;

    if (b->copied_ns != 0)
        f->world->clock->sleep_until_ns(f->world->clock,
                                        b->copied_ns + b->age_ns);
    return backup_undo(f->world, NULL, f->targets, err);
}

static int
backup_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
             struct error *err)
{
    bool effect = phase == FAULT_EFFECT;
    node_set copies;

    if (backup_test(f->world, f->targets,
                    effect ? &backup_copied : &backup_marked, &copies, err) < 0)
        return -1;
    json_object_set_new(f->evidence, "backups",
                        json_integer(__builtin_popcount(copies)));
    *ret = effect && copies == f->targets ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return effect || copies != 0 ? 0 : daemon_prove_up(f, ret, err);
}

static const struct fault_parameter backup_parameters[] = {
    {"age", PARAMETER_DURATION, .max = 120, .fallback = "0s",
     .help = "The least age of the copy that the heal restores."},
    {0},
};

const struct fault_ops fault_data_rollback_ops = {
    .name = "data-rollback",
    .description = "the heal restores a backup taken at the injection",
    .hides = FAULT_HIDES_SERVICE,
    .takes = FAULT_TAKES_PROCESS | FAULT_TAKES_FILES,
    .needs = FAULT_NEEDS_PROCESS,
    .takes_nodes_down = true,
    .breaks_durability = true,
    .on_data_disk = true,
    .state_size = sizeof(struct backup_fault),
    .parameters = backup_parameters,
    .setup = backup_setup,
    .available = backup_available,
    .inject = backup_inject,
    .prove = backup_prove,
    .heal = backup_heal,
    .undo = backup_undo,
};
