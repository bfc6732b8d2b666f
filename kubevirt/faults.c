/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What faults ask of KubeVirt and of the cluster, beyond start, stop and pause
 * (instances.c).
 *
 * Happy path: ask, and wait until the instance's status shows it.  After a move
 * its pod has another address, and all guests are told.
 *
 * Failure modes: what KubeVirt refuses is an error with its words; so is a
 * migration that ends where it began.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/signals.h"
#include "kubevirt/kubevirt.h"

#define FAULTS_MOVE_NS (120 * NS_PER_S)
#define FAULTS_TELL_NS (60 * NS_PER_S)
#define FAULTS_POLL_NS (NS_PER_S / 4)
#define FAULTS_NIC "/spec/template/spec/domain/devices/interfaces/0/state"

bool
faults_allow(struct provider *p, enum machine_act act)
{
    const struct kubevirt *k = p->state;

    /* Only Ordeal's own guest has a read-only root. */
    if (act == MACHINE_WIPE)
        return !settings_foreign(&k->settings);
    /* What others made is not changed in the cluster, and its pods stay. */
    if (k->settings.machines != NULL)
        return act == MACHINE_LOOK || act == MACHINE_RESET ||
               act == MACHINE_PAUSE || act == MACHINE_MIGRATE;
    if (act == MACHINE_SHARE_DISK)
        return k->settings.disk == DISK_SHARED;
    return act != MACHINE_CYCLE || k->settings.disk != DISK_SCRATCH;
}

int
faults_check(struct provider *p, const char *fault, struct error *err)
{
    static const struct {
        const char *fault;
        enum machine_act act;
    } needs[] = {
        {"vm-stop", MACHINE_CYCLE},        {"vm-kill", MACHINE_CYCLE},
        {"vm-evict", MACHINE_CYCLE},       {"vm-replace", MACHINE_BLANK},
        {"vm-unplug", MACHINE_UNPLUG},     {"vm-partition", MACHINE_WALL},
        {"vm-nmi", MACHINE_NMI},           {"vm-balloon", MACHINE_BALLOON},
        {"vm-throttle", MACHINE_THROTTLE}, {"vm-link-down", MACHINE_LINK},
    };
    const struct kubevirt *k = p->state;

    for (size_t i = 0; i < ARRAY_LEN(needs); i++) {
        if (strcmp(needs[i].fault, fault) != 0 || machine_can(p, needs[i].act))
            continue;
        if (k->settings.machines != NULL)
            return error_set(err, ERROR_ENVIRONMENT,
                             "the only VM faults on existing VMs are vm-pause, "
                             "vm-reset and vm-migrate");
        return error_set(
            err, ERROR_ENVIRONMENT, "%s",
            needs[i].act == MACHINE_CYCLE
                ? "it would erase a scratch disk: use 'disk: claim'"
                : "KubeVirt cannot inject it");
    }
    return 0;
}

static struct object_run
faults_run(const struct kubevirt *k)
{
    return (struct object_run){.id = k->cluster->run_id,
                               .space = k->space,
                               .anchor_uid =
                                   k->anchor_uid == NULL ? "" : k->anchor_uid};
}

/* ---- an empty disk ---- */

struct faults_claim {
    struct kubevirt *k;
    const char *path;
    struct error err;
};

static bool
faults_claim_is_gone(void *ctx)
{
    struct faults_claim *c = ctx;
    const struct kube_call call = {.path = c->path};
    enum kube_reason reason = KUBE_OTHER;

    if (kube_call(c->k->kube, &call, NULL, &reason, &c->err) < 0)
        return reason == KUBE_NOT_FOUND;
    error_set(&c->err, ERROR_ENVIRONMENT, "its claim does not end");
    return false;
}

/* A disk of the machine's own is empty whenever it starts. */
int
faults_blank(struct provider *p, unsigned node, struct error *err)
{
    struct kubevirt *k = p->state;
    const char *name = k->nodes[node].name;
    CLEANUP_FREE char *path = object_path(OBJECT_CLAIMS, k->space, name);
    struct faults_claim claim = {.k = k, .path = path};
    struct object_run run = faults_run(k);
    struct clock *clock = clock_monotonic();

    if (k->settings.disk == DISK_SCRATCH)
        return 0;
    if (kube_delete(k->kube, path, NULL, err) < 0)
        return -1;
    if (!signals_poll(clock, clock_now_ns(clock) + FAULTS_MOVE_NS,
                      FAULTS_POLL_NS, faults_claim_is_gone, &claim)) {
        *err = claim.err;
        return -1;
    }
    return kube_apply(k->kube, path, object_claim(&run, name, &k->settings),
                      NULL, err);
}

/* ---- moves ---- */

struct faults_move {
    struct kubevirt *k;
    unsigned node;
    char migration[64], address[KUBEVIRT_ADDRESS_SIZE]; /* of before */
    bool may_end;
    json_t *instance;
    struct error err;
};

static int
faults_begin_move(struct faults_move *m, struct error *err)
{
    json_t *instance = instances_get(m->k, m->node, err);

    if (instance == NULL)
        return -1;
    evidence_save_consoles(m->k, m->node);
    snprintf(m->migration, sizeof(m->migration), "%s",
             object_text(instance, "status/migrationState/migrationUid"));
    snprintf(m->address, sizeof(m->address), "%s", instances_address(instance));
    json_decref(instance);
    return 0;
}

/* Failed is an end, too.  The address follows the move. */
static bool
faults_has_moved(void *ctx)
{
    struct faults_move *m = ctx;
    const json_t *state;
    bool other, failed;

    json_decref(m->instance);
    m->instance = instances_get(m->k, m->node, &m->err);
    if (m->instance == NULL)
        return false;
    if (instances_is_final(m->instance))
        return true;
    state = json_get_path(m->instance, "status", "migrationState");
    failed = json_get_bool(state, "failed");
    other = strcmp(object_text(state, "migrationUid"), m->migration) != 0;
    error_set(&m->err, ERROR_ENVIRONMENT, "it is still where it was");
    return other &&
           (failed || (json_get_bool(state, "completed") &&
                       strcmp(instances_address(m->instance), m->address)));
}

static int
faults_end_move(struct faults_move *m, struct error *err)
{
    const json_t *state =
        json_get_path(m->instance, "status", "migrationState");

    if (instances_is_final(m->instance)) {
        instances_forget_address(m->k, m->node);
        return m->may_end
                   ? 0
                   : error_set(err, ERROR_ENVIRONMENT, "the machine has ended");
    }
    if (json_get_bool(state, "failed"))
        return error_set(err, ERROR_ENVIRONMENT, "KubeVirt says: %.300s",
                         object_text(state, "failureReason"));
    instances_note_address(m->k, m->node, instances_address(m->instance));
    return wire_join(m->k, 1u << m->node,
                     clock_now_ns(clock_monotonic()) + FAULTS_TELL_NS, err);
}

static int
faults_wait_move(struct faults_move *m, struct error *err)
{
    struct clock *clock = clock_monotonic();
    int rc;

    if (signals_poll(clock, clock_now_ns(clock) + FAULTS_MOVE_NS,
                     FAULTS_POLL_NS, faults_has_moved, m)) {
        rc = faults_end_move(m, err);
    } else {
        *err = m->err;
        rc = -1;
    }
    json_decref(m->instance);
    return rc;
}

/* What would make every migration fail, in KubeVirt's words. */
static int
faults_check_migratable(struct kubevirt *k, unsigned node, struct error *err)
{
    json_t *instance = instances_get(k, node, err);
    const json_t *c;
    size_t i;
    int rc = 0;

    if (instance == NULL)
        return -1;
    json_array_foreach (json_get_path(instance, "status", "conditions"), i, c)
        if (strcmp(object_text(c, "type"), "LiveMigratable") == 0 &&
            strcmp(object_text(c, "status"), "False") == 0)
            rc = error_set(err, ERROR_CONFIG,
                           "it cannot be migrated: %.300s (see 'disk: shared')",
                           object_text(c, "message"));
    json_decref(instance);
    return rc;
}

int
faults_migrate(struct provider *p, unsigned node, struct error *err)
{
    struct faults_move m = {.k = p->state, .node = node};

    if (faults_check_migratable(m.k, node, err) < 0 ||
        faults_begin_move(&m, err) < 0 ||
        instances_ask(m.k, node, false, "migrate", json_object(), "\n", err) <
            0)
        return -1;
    return faults_wait_move(&m, err);
}

/* The pod in which it runs now; the caller frees.  NULL: an error. */
static char *
faults_pod(struct kubevirt *k, unsigned node, struct error *err)
{
    CLEANUP_FREE char *path = instances_pods_path(k, node);
    const struct kube_call call = {.path = path};
    json_t *list = NULL;
    const json_t *pod;
    char *name = NULL;
    size_t i;

    if (kube_call(k->kube, &call, &list, NULL, err) < 0)
        return NULL;
    json_array_foreach (json_object_get(list, "items"), i, pod)
        if (name == NULL &&
            strcmp(object_text(pod, "status/phase"), "Running") == 0 &&
            object_text(pod, "metadata/deletionTimestamp")[0] == '\0')
            name = xstrdup(object_text(pod, "metadata/name"));
    json_decref(list);
    if (name == NULL)
        error_set(err, ERROR_ENVIRONMENT, "it has no pod that runs");
    return name;
}

/* KubeVirt refuses (429) the eviction of what it then migrates. */
int
faults_evict(struct provider *p, unsigned node, struct error *err)
{
    struct faults_move m = {.k = p->state, .node = node, .may_end = true};
    CLEANUP_FREE char *pod = faults_pod(m.k, node, err);
    CLEANUP_FREE char *path = NULL, *eviction = NULL;
    struct kube_call call = {.method = "POST", .final = true};
    enum kube_reason reason = KUBE_OTHER;
    json_t *body;
    int rc;

    if (pod == NULL || faults_begin_move(&m, err) < 0 ||
        (m.k->settings.cordon && cordon_close(m.k, node, err) < 0))
        return -1;
    path = object_path(OBJECT_PODS, m.k->space, pod);
    eviction = xasprintf("%s/eviction", path);
    body = json_pack("{s:s, s:s, s:{s:s}}", "apiVersion", "policy/v1", "kind",
                     "Eviction", "metadata", "name", pod);
    call.path = eviction;
    call.body = body;
    rc = kube_call(m.k->kube, &call, NULL, &reason, err);
    json_decref(body);
    return rc < 0 && reason != KUBE_BUSY ? -1 : faults_wait_move(&m, err);
}

/* ---- the network ---- */

static bool
faults_is_plugged(const json_t *instance)
{
    return !instances_is_unplugged(instance);
}

int
faults_plug(struct provider *p, unsigned node, bool in, struct error *err)
{
    struct kubevirt *k = p->state;
    CLEANUP_FREE char *path =
        object_path(OBJECT_MACHINES, k->space, k->nodes[node].name);
    json_t *patch = json_pack("[{s:s, s:s, s:s}]", "op", "add", "path",
                              FAULTS_NIC, "value", in ? "up" : "down");
    const struct kube_call call = {.method = "PATCH",
                                   .path = path,
                                   .type = "application/json-patch+json",
                                   .body = patch};
    int rc = kube_call(k->kube, &call, NULL, NULL, err);

    json_decref(patch);
    if (rc < 0)
        return -1;
    return instances_wait_until(
        k, node, in ? faults_is_plugged : instances_is_unplugged, err);
}

int
faults_wall(struct provider *p, unsigned node, uint32_t peers,
            struct error *err)
{
    struct kubevirt *k = p->state;
    const char *name = k->nodes[node].name;
    CLEANUP_FREE char *path = object_path(OBJECT_POLICIES, k->space, name);
    struct object_run run = faults_run(k);
    uint32_t all = (uint32_t)((UINT64_C(1) << k->cluster->node_count) - 1);

    if ((peers & all) == all)
        return kube_delete(k->kube, path, NULL, err);
    return kube_apply(k->kube, path, object_policy(&run, name, node, peers),
                      NULL, err);
}
