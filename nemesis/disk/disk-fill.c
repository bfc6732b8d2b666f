/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk-fill: one file takes all room of the data file system, held in the guest
 * by ordeal-harm.
 *
 * Happy path: begin, write a probe file that does not fit; heal by removing the
 * file and starting the daemon if it ended, as one may that cannot write; write
 * the probe.
 *
 * Failure modes: a file system that gives room back meanwhile is filled again;
 * what is then still written is a mismatch.  So is a reserve that was not left:
 * that is measured once, for later the daemon may have used it.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "nemesis/disk/disk.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/parameter.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/held.h"

#define FILL_PATH_MAX 256
#define FILL_FILE_MAX (FILL_PATH_MAX + 16)
#define FILL_POLL_NS (200 * NS_PER_MS)
#define FILL_EFFECT_TIMEOUT_NS (10 * NS_PER_S)
/* What does not fit: more than a file system's rounding leaves. */
#define FILL_PROBE_KIB 256

struct fill {
    double reserve_kib;
    bool measured[NODE_COUNT_MAX]; /* as much as that could be written */
};

static int
fill_setup(struct fault *f, struct error *err)
{
    struct fill *s = f->state;

    (void)err;
    s->reserve_kib = parameter_number(f, "reserve");
    return 0;
}

static bool
fill_available(const struct fault_world *w)
{
    return held_available(w) && w->system->data != NULL && daemon_available(w);
}

/* The directory above the system's own: the same file system. */
static void
fill_dir(const struct fault_world *w, char ret[static FILL_PATH_MAX])
{
    const char *dir = w->system->data->dir, *slash = strrchr(dir, '/');

    snprintf(ret, FILL_PATH_MAX, "%.*s", (int)(slash - dir), dir);
}

static void
fill_path(const struct fault_world *w, char ret[static FILL_FILE_MAX])
{
    char dir[FILL_PATH_MAX];

    fill_dir(w, dir);
    snprintf(ret, FILL_FILE_MAX, "%s/.ordeal-fill", dir);
}

int
disk_fill_remove(const struct fault_world *w, unsigned node, struct error *err)
{
    char path[FILL_FILE_MAX];
    const char *const argv[] = {"rm", "-f", path, NULL};

    if (!fill_available(w))
        return 0;
    fill_path(w, path);
    return remote_run(&w->remotes[node], argv, err);
}

static int
fill_inject_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    char path[FILL_FILE_MAX], reserve[24];
    const char *const args[] = {path, reserve, NULL};

    fill_path(f->world, path);
    snprintf(reserve, sizeof(reserve), "%.0f",
             ((struct fill *)f->state)->reserve_kib);
    return held_start(f, node, "fill", args, err);
}

static int
fill_inject(struct fault *f, struct error *err)
{
    return fanout(f->targets, fill_inject_node, f, err);
}

/* After a reboot, no holder knows of the file. */
static int
fill_heal_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;

    if (held_stop(f, (node_set)1 << node, err) == 0 &&
        disk_fill_remove(f->world, node, err) == 0)
        return 0;
    return others_hide(f, FAULT_HOLDS_FILL) >> node & 1 ? 0 : -1;
}

static int
fill_heal(struct fault *f, struct error *err)
{
    if (fanout(f->targets, fill_heal_node, f, err) < 0)
        return -1;
    return daemon_bring_back(f, f->targets, err);
}

static int
fill_undo(const struct fault_world *w, const json_t *record, node_set nodes,
          struct error *err)
{
    if (held_undo(w, record, nodes, err) < 0)
        return -1;
    return daemon_undo_restart(w, record, nodes, err);
}

/* ---- proofs ---- */

/* Whether a file above the reserve can be written; its answer is evidence. */
static int
fill_probe(struct fault *f, unsigned node, bool *ret, struct error *err)
{
    char dir[FILL_PATH_MAX], bytes[24];
    const char *const words[] = {"probe-space", dir, bytes, NULL};
    json_t *answer;

    fill_dir(f->world, dir);
    snprintf(bytes, sizeof(bytes), "%.0f",
             (((struct fill *)f->state)->reserve_kib + FILL_PROBE_KIB) * 1024);
    answer = held_call(f->world, node, words, err);
    if (answer == NULL)
        return -1;
    *ret = json_get_bool(answer, "written");
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name,
                        answer);
    return 0;
}

static int
fill_look_full_node(struct fault *f, unsigned node, enum proof *ret,
                    struct error *err)
{
    struct fill *s = f->state;
    bool written = true, acts = false;
    const json_t *answer;
    const char *error;

    if (held_acts(f, node, &acts, err) < 0 ||
        fill_probe(f, node, &written, err) < 0)
        return -1;
    answer = json_object_get(f->evidence, f->world->cluster->nodes[node].name);
    error = json_get_string(answer, "error");
    /* Half: the probe's own blocks, and what the daemon wrote since. */
    s->measured[node] |=
        json_get_number(answer, "written_kib") >= s->reserve_kib / 2;
    *ret = acts && !written && error != NULL && strcmp(error, "ENOSPC") == 0 &&
                   s->measured[node]
               ? PROOF_CONFIRMED
               : PROOF_MISMATCH;
    return 0;
}

static int
fill_look_free_node(struct fault *f, unsigned node, enum proof *ret,
                    struct error *err)
{
    struct system_node n = world_node(f->world, node);
    struct system_status status = {.role = ROLE_UNKNOWN};
    struct process_id process = {0};
    struct error ignored = {0};
    /* Under such a fault, the probe may block or fail with EROFS. */
    bool written = others_hide(f, FAULT_HIDES_DISK) >> node & 1;
    bool acts = true, serves;

    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name,
                        json_object());
    if (held_acts(f, node, &acts, err) < 0 ||
        (!written && fill_probe(f, node, &written, err) < 0) ||
        f->world->system->process->look(&n, &process, err) < 0)
        return -1;
    if (system_ask(f->world->system, f->world->cluster, node,
                   TARGET_STATUS_TIMEOUT_NS, &status, &ignored) < 0)
        status.role = ROLE_UNKNOWN;
    json_object_set_new(
        json_object_get(f->evidence, f->world->cluster->nodes[node].name),
        "answers", json_boolean(status.role != ROLE_UNKNOWN));
    serves = (process.pid != 0 && status.role != ROLE_UNKNOWN) ||
             (others_hide(f, FAULT_HIDES_SERVICE) >> node & 1);
    *ret = !acts && written && serves ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return 0;
}

static int
fill_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
           struct error *err)
{
    if (phase == FAULT_EFFECT)
        return fault_prove_each(f, FILL_EFFECT_TIMEOUT_NS, FILL_POLL_NS,
                                fill_look_full_node, ret, err);
    return fault_prove_each(f, FAULT_HEAL_TIMEOUT_NS, FILL_POLL_NS,
                            fill_look_free_node, ret, err);
}

static const struct fault_parameter fill_parameters[] = {
    {"reserve", PARAMETER_NUMBER, .max = 1048576, .fallback = "0",
     .help = "The KiB that stay free."},
    {0},
};

const struct fault_ops fault_disk_fill_ops = {
    .name = "disk-fill",
    .description = "the data file system is full",
    .hides = FAULT_HIDES_SERVICE | FAULT_HIDES_ROOM | FAULT_HOLDS_FILL,
    .needs = FAULT_NEEDS_PROCESS | FAULT_NEEDS_DATA,
    .takes_nodes_down = true,
    .on_data_disk = true,
    .may_exit = FAULT_EXIT_WRITE_FAILED,
    .parameters = fill_parameters,
    .state_size = sizeof(struct fill),
    .setup = fill_setup,
    .nodes = NODE_KERNEL,
    .available = fill_available,
    .inject = fill_inject,
    .renew = held_renew,
    .prove = fill_prove,
    .heal = fill_heal,
    .undo = fill_undo,
};
