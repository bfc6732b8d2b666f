/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: note boot id and daemon, let the fault act, ask again until the
 * guest answers with another boot id.
 *
 * Failure modes: a guest that does not come back within boot_timeout_ns() is an
 * error of the heal, which is tried again.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/signals.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/boot.h"
#include "nemesis/node/fanout.h"
#include "nemesis/node/guest.h"
#include "nodes/machine.h"

#define BOOT_POLL_NS (200 * NS_PER_MS)

bool
boot_is_needed_by(const struct fault_ops *ops)
{
    return ops->reboots || ops == &fault_vm_migrate_ops;
}

int
boot_id(const struct fault_world *w, unsigned node,
        char ret[static BOOT_ID_SIZE], struct error *err)
{
    struct guest_process init = {0};

    if (guest_process_look(&w->remotes[node], 1, &init, err) < 0)
        return -1;
    snprintf(ret, BOOT_ID_SIZE, "%s", init.boot_id);
    return 0;
}

struct boot_target {
    struct fault *fault;
    unsigned node;
};

static int
boot_remember_daemons(void *ctx, struct error *err)
{
    const struct boot_target *t = ctx;

    return daemon_remember_node(t->fault, t->node, err);
}

static int
boot_remember_node(void *ctx, unsigned node, struct error *err)
{
    struct fault *f = ctx;
    struct boot_fault *b = f->state;
    struct guest_process init = {0};

    if (guest_process_look_and(&f->world->remotes[node], 1, &init,
                               boot_remember_daemons,
                               &(struct boot_target){f, node}, err) < 0)
        return -1;
    snprintf(b->before[node], BOOT_ID_SIZE, "%s", init.boot_id);
    b->daemon.acted[node] = 0;
    for (unsigned i = 0; i < SYSTEM_SERVICES_MAX; i++) {
        struct process_id *id = &b->daemon.before[node][i];

        id->starts = 0; /* the next boot counts anew */
        b->daemon.acted[node] |= (service_set)(id->pid != 0) << i;
    }
    return 0;
}

int
boot_remember(struct fault *f, struct error *err)
{
    ((struct daemon_fault *)f->state)->whole_node = true;
    struct boot_fault *b = f->state;

    if (fanout(f->targets, boot_remember_node, f, err) == 0)
        return 0;
    /* Nothing is done then: no node has to come back as another. */
    memset(b->before, 0, sizeof(b->before));
    memset(b->daemon.acted, 0, sizeof(b->daemon.acted));
    return -1;
}

struct boot_look {
    const struct fault_world *world;
    unsigned node;
    const char *before;
    struct error err;
};

static bool
boot_is_another(void *ctx)
{
    struct boot_look *l = ctx;
    char now[BOOT_ID_SIZE];

    if (boot_id(l->world, l->node, now, &l->err) < 0)
        return false;
    error_set(&l->err, ERROR_TRANSIENT, "still in the same boot");
    return strcmp(now, l->before) != 0;
}

int64_t
boot_timeout_ns(const struct fault_world *w)
{
    const struct machine_ops *ops =
        w->provider == NULL ? NULL : w->provider->ops->machine;

    return ops == NULL || ops->boot_timeout_ns == NULL
               ? BOOT_TIMEOUT_NS
               : ops->boot_timeout_ns(w->provider);
}

int
boot_wait(const struct fault_world *w, unsigned node, const char *before,
          struct error *err)
{
    struct boot_look look = {.world = w, .node = node, .before = before};
    int64_t deadline_ns = clock_now_ns(w->clock) + boot_timeout_ns(w);

    /* A look has no time for a machine that is slow to let anyone in. */
    if (remote_await(&w->remotes[node], deadline_ns, NULL, NULL, &look.err) ==
            0 &&
        signals_poll(w->clock, deadline_ns, BOOT_POLL_NS, boot_is_another,
                     &look))
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "node '%s': does not come back: %.200s",
                     w->cluster->nodes[node].name, look.err.text);
}

/* ---- proofs ---- */

/* Adds the boot ids to what is known of each target. */
static int
boot_compare(struct fault *f, bool *ret_all_new, struct error *err)
{
    const struct boot_fault *b = f->state;

    *ret_all_new = true;
    for (unsigned i = 0; i < f->world->cluster->node_count; i++) {
        const char *name = f->world->cluster->nodes[i].name;
        char now[BOOT_ID_SIZE];
        json_t *of;

        if (!(f->targets >> i & 1))
            continue;
        if (boot_id(f->world, i, now, err) < 0)
            return -1;
        of = json_object_get(f->evidence, name);
        if (of == NULL) {
            of = json_object();
            json_object_set_new(f->evidence, name, of);
        }
        json_object_set_new(of, "boot_before", json_string(b->before[i]));
        json_object_set_new(of, "boot_now", json_string(now));
        if (strcmp(now, b->before[i]) == 0)
            *ret_all_new = false;
    }
    return 0;
}

int
boot_prove_restarted(struct fault *f, enum proof *ret, struct error *err)
{
    enum proof proof = PROOF_CONFIRMED;
    bool all_new;

    for (unsigned i = 0; i < f->world->cluster->node_count; i++) {
        struct system_node n = world_node(f->world, i);
        struct process_id now = {0};

        if (!(f->targets >> i & 1))
            continue;
        if (f->world->system->process->look(&n, &now, err) < 0)
            return -1;
        json_object_set_new(f->evidence, f->world->cluster->nodes[i].name,
                            json_pack("{s:i}", "pid_now", (int)now.pid));
        if (now.pid != 0)
            proof = PROOF_MISMATCH;
    }
    if (boot_compare(f, &all_new, err) < 0)
        return -1;
    *ret = all_new ? proof : PROOF_MISMATCH;
    return 0;
}

int
boot_prove_up(struct fault *f, enum proof *ret, struct error *err)
{
    enum proof proof = PROOF_INCONCLUSIVE;
    bool all_new;

    if (daemon_prove_up(f, &proof, err) < 0 ||
        boot_compare(f, &all_new, err) < 0)
        return -1;
    *ret = all_new ? proof : PROOF_MISMATCH;
    return 0;
}
