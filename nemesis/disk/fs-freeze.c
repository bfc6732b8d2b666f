/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fs-freeze: the data file system is frozen, as for a snapshot: writes wait,
 * and nothing fails.  Held in the guest by ordeal-harm, which thaws it when its
 * lease is over.
 *
 * Happy path: freeze, and see a write wait; thaw, and see one succeed.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/json-get.h"
#include "nemesis/fault/others.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/daemon.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/held.h"

#define FREEZE_PATH_MAX 256
#define FREEZE_POLL_NS (200 * NS_PER_MS)

static bool
freeze_available(const struct fault_world *w)
{
    return held_available(w) && w->system->data != NULL;
}

/* The directory above the system's own: the same file system. */
static void
freeze_dir(const struct fault_world *w, char ret[static FREEZE_PATH_MAX])
{
    const char *dir = w->system->data->dir, *slash = strrchr(dir, '/');

    snprintf(ret, FREEZE_PATH_MAX, "%.*s", (int)(slash - dir), dir);
}

static int
freeze_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    char dir[FREEZE_PATH_MAX];
    const char *const args[] = {dir, NULL};

    freeze_dir(f->world, dir);
    return held_start(f, node, "freeze", args, err);
}

static int
freeze_inject(struct fault *f, struct error *err)
{
    return fanout(f->targets, freeze_node, f, err);
}

static int
freeze_heal(struct fault *f, struct error *err)
{
    return held_stop(f, f->targets, err);
}

/* ---- proofs ---- */

static int
freeze_look(struct fault *f, unsigned node, bool frozen, enum proof *ret,
            struct error *err)
{
    char dir[FREEZE_PATH_MAX];
    const char *const words[] = {"probe-write", dir, NULL};
    bool acts = !frozen, waits;
    const char *write;
    json_t *answer;

    freeze_dir(f->world, dir);
    if (held_acts(f, node, &acts, err) < 0)
        return -1;
    answer = held_call(f->world, node, words, err);
    if (answer == NULL)
        return -1;
    write = json_get_string(answer, "write");
    waits = write != NULL && strcmp(write, "waits") == 0;
    /* Also one that fails, where another fault lets it. */
    if (!frozen &&
        (others_hide(f, FAULT_HIDES_DISK | FAULT_HIDES_ROOM) >> node & 1))
        waits = false;
    json_object_set_new(f->evidence, f->world->cluster->nodes[node].name,
                        answer);
    *ret = acts == frozen && waits == frozen ? PROOF_CONFIRMED : PROOF_MISMATCH;
    return 0;
}

static int
freeze_look_frozen(struct fault *f, unsigned node, enum proof *ret,
                   struct error *err)
{
    return freeze_look(f, node, true, ret, err);
}

static int
freeze_look_thawed(struct fault *f, unsigned node, enum proof *ret,
                   struct error *err)
{
    return freeze_look(f, node, false, ret, err);
}

static int
freeze_prove(struct fault *f, enum fault_phase phase, enum proof *ret,
             struct error *err)
{
    if (phase == FAULT_EFFECT)
        return fault_look_each(f, freeze_look_frozen, ret, err);
    return fault_prove_each(f, FAULT_HEAL_TIMEOUT_NS, FREEZE_POLL_NS,
                            freeze_look_thawed, ret, err);
}

const struct fault_ops fault_fs_freeze_ops = {
    .name = "fs-freeze",
    .description = "the data file system is frozen: writes wait",
    .hides = FAULT_HIDES_SERVICE | FAULT_HIDES_DISK,
    /* A fault that changes files would wait until the lease is over. */
    .takes = FAULT_TAKES_FILES,
    .needs = FAULT_NEEDS_DATA,
    .takes_nodes_down = true,
    .nodes = NODE_KERNEL,
    .available = freeze_available,
    .inject = freeze_inject,
    .renew = held_renew,
    .prove = freeze_prove,
    .heal = freeze_heal,
    .undo = held_undo,
};
