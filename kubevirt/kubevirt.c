/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The provider on KubeVirt.  create() writes cluster.json, makes an anchor in
 * the namespace and all else as its dependents, starts the machines, waits for
 * addresses and SSH, and joins the guests (wire.c).
 *
 *   driver --API server--> port of a machine   (SSH, clients)
 *   guest  --cluster, over the pods' network--> guest
 *
 * Failure modes: whatever fails in create() removes all of it.  After the
 * driver's death the machines run on, and recover() finds them by what
 * cluster.json says; an API server that is away is an error, and the directory
 * stays for the next try.
 */
#include "config.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/signals.h"
#include "devices/fabric/relay.h"
#include "kubevirt/container.h"
#include "kubevirt/kubevirt.h"
#include "nodes/cluster.h"
#include "nodes/guest-files.h"
#include "nodes/runtime-dir.h"
#include "vm-images/image.h"

#define KUBEVIRT_START_NS (300 * NS_PER_S) /* images are pulled */
#define KUBEVIRT_SSH_NS (300 * NS_PER_S)   /* guests may be emulated */
#define KUBEVIRT_CLOUD_NS (900 * NS_PER_S) /* systemd and cloud-init, too */
#define KUBEVIRT_GONE_NS (180 * NS_PER_S)
#define KUBEVIRT_GONE_POLL_NS (NS_PER_S / 2)
/* A connection through the API server takes several round trips to it. */
#define KUBEVIRT_DETOUR_NS (2 * NS_PER_S)
#define KUBEVIRT_CONFIG_BYTES_MAX (1u << 20)

/* ---- open, attach ---- */

static struct kubevirt *
kubevirt_new(struct provider *p)
{
    struct kubevirt *k = xcalloc(1, sizeof(*k));

    k->dialer.dial = ways_dial;
    k->dialer.way = ways_way;
    k->relay = relay_new(&k->dialer);
    k->carriers = carriers_new();
    k->provider = p;
    k->cluster = &p->cluster;
    pthread_mutex_init(&k->lock, NULL);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        pthread_mutex_init(&k->nodes[i].told, NULL);
    p->state = k;
    return k;
}

static int
kubevirt_open(struct provider *p, const json_t *params, struct error *err)
{
    struct settings s;

    if (settings_read(&s, params, err) < 0)
        return -1;
    kubevirt_new(p)->settings = s;
    return 0;
}

int
kubevirt_connect(struct kubevirt *k, struct error *err)
{
    if (k->kube != NULL)
        return 0;
    k->kube = k->place != NULL
                  ? kube_open_again(k->place, err)
                  : kube_open(k->settings.kubeconfig, k->settings.context, err);
    if (k->kube == NULL)
        return -1;
    k->tunnels = tunnels_new(k->kube);
    if (k->settings.way != WAY_DIRECT)
        k->dialer.detour_ns = KUBEVIRT_DETOUR_NS;
    return 0;
}

static void
kubevirt_name_nodes(struct kubevirt *k, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        const json_t *machine = json_array_get(k->settings.machines, i);

        k->nodes[i].name =
            machine != NULL
                ? xstrdup(object_text(machine, "name"))
                : xasprintf("ordeal-%s-n%u", k->cluster->run_id, i + 1);
    }
}

/* What others need to reach and to remove the cluster: no secrets. */
static json_t *
kubevirt_save(const struct kubevirt *k)
{
    const struct settings *s = &k->settings;
    json_t *saved =
        json_pack("{s:s, s:b, s:i, s:o}", "space", k->space, "own_space",
                  s->name_space == NULL, "way", (int)s->way, "api",
                  kubeconfig_remember(&kube_transport(k->kube)->config));

    if (s->command != NULL)
        json_object_set(saved, "command", s->command);
    json_object_set_new(saved, "cordon", json_boolean(s->cordon));
    if (s->machines != NULL) {
        json_object_set(saved, "machines", s->machines);
        json_object_set_new(saved, "user", json_string(s->user));
        json_object_set_new(saved, "key", json_string(s->key));
    }
    return saved;
}

static char *
kubevirt_saved_text(const json_t *saved, const char *key)
{
    const char *text = json_get_string(saved, key);

    return text == NULL ? NULL : xstrdup(text);
}

static int
kubevirt_attach(struct provider *p, const json_t *saved, struct error *err)
{
    struct kubevirt *k = kubevirt_new(p);

    k->space = kubevirt_saved_text(saved, "space");
    k->place = json_incref(json_object_get(saved, "api"));
    k->settings.way = (enum kubevirt_way)json_get_int(saved, "way");
    k->settings.command = json_incref(json_object_get(saved, "command"));
    k->settings.cordon = json_get_bool(saved, "cordon");
    k->settings.machines = json_incref(json_object_get(saved, "machines"));
    k->settings.user = kubevirt_saved_text(saved, "user");
    k->settings.key = kubevirt_saved_text(saved, "key");
    if (!json_get_bool(saved, "own_space") && k->space != NULL)
        k->settings.name_space = xstrdup(k->space);
    kubevirt_name_nodes(k, k->cluster->node_count);
    p->cluster.dialer = &k->dialer;
    p->cluster.relay = k->relay;
    if (k->space == NULL)
        error_set(err, ERROR_CONFIG, "damaged: no namespace");
    else if (kubevirt_connect(k, err) == 0)
        return 0;
    p->ops->close(p);
    p->state = NULL;
    return -1;
}

/* ---- making ---- */

static int
kubevirt_apply(struct kubevirt *k, enum object_kind kind, const char *name,
               json_t *object, json_t **ret, struct error *err)
{
    CLEANUP_FREE char *path = object_path(kind, k->space, name);

    return kube_apply(k->kube, path, object, ret, err);
}

static int
kubevirt_make_anchor(struct kubevirt *k, struct object_run *r,
                     struct error *err)
{
    CLEANUP_FREE char *name = xasprintf("ordeal-%s", r->id);
    json_t *anchor = NULL;

    if (k->settings.name_space == NULL &&
        kubevirt_apply(k, OBJECT_NAMESPACES, NULL, object_namespace(r), NULL,
                       err) < 0)
        return -1;
    if (kubevirt_apply(k, OBJECT_CONFIGMAPS, name, object_anchor(r), &anchor,
                       err) < 0)
        return -1;
    free(k->anchor_uid);
    k->anchor_uid = xstrdup(object_text(anchor, "metadata/uid"));
    json_decref(anchor);
    return 0;
}

static int
kubevirt_make_config(struct kubevirt *k, const struct object_run *r,
                     unsigned index, struct error *err)
{
    const struct kubevirt_node *n = &k->nodes[index];
    CLEANUP_FREE char *path =
        xasprintf("%s/n%u-config.tar", k->cluster->runtime_dir, index + 1);
    CLEANUP_FREE char *archive = NULL;
    size_t len = 0;

    if (k->settings.cloud != NULL) {
        archive = adopt_cloud_config(k, index);
        return kubevirt_apply(
            k, OBJECT_SECRETS, n->name,
            object_secret(r, n->name, "userdata", archive, strlen(archive)),
            NULL, err);
    }
    if (guest_write_pod_config(path, index, n->host_key.private_text,
                               k->key.public_line, err) < 0)
        return -1;
    archive = file_read(path, KUBEVIRT_CONFIG_BYTES_MAX, &len, err);
    if (archive == NULL)
        return -1;
    return kubevirt_apply(k, OBJECT_SECRETS, n->name,
                          object_secret(r, n->name, "config.tar", archive, len),
                          NULL, err);
}

static int
kubevirt_make_service(struct kubevirt *k, const struct object_run *r,
                      const struct cluster_spec *spec, unsigned index,
                      struct error *err)
{
    const char *name = k->nodes[index].name;
    uint16_t ports[1 + NODE_PORT_COUNT_MAX] = {SSH_PORT};

    memcpy(ports + 1, spec->ports, spec->port_count * sizeof(*ports));
    return kubevirt_apply(k, OBJECT_SERVICES, name,
                          object_service(r, name, index, ports,
                                         spec->port_count + 1,
                                         k->settings.balanced),
                          NULL, err);
}

static int
kubevirt_make_node(struct kubevirt *k, const struct object_run *r,
                   const struct cluster_spec *spec, const char *image,
                   unsigned index, struct error *err)
{
    const char *name = k->nodes[index].name;

    if (kubevirt_make_config(k, r, index, err) < 0)
        return -1;
    if (k->settings.disk != DISK_SCRATCH &&
        kubevirt_apply(k, OBJECT_CLAIMS, name,
                       object_claim(r, name, &k->settings), NULL, err) < 0)
        return -1;
    if (k->settings.way == WAY_SERVICE &&
        kubevirt_make_service(k, r, spec, index, err) < 0)
        return -1;
    return kubevirt_apply(k, OBJECT_MACHINES, name,
                          object_machine(r, name, index, image, &k->settings),
                          NULL, err);
}

void
kubevirt_describe_node(struct kubevirt *k, unsigned index, const char *host_key)
{
    const struct settings *s = &k->settings;
    bool open = s->machines != NULL && strcmp(s->user, "root") == 0;
    struct node *node = &k->cluster->nodes[index];

    node->index = index;
    snprintf(node->name, sizeof(node->name), "n%u", index + 1);
    guest_address(index, node->cluster_address);
    snprintf(node->cluster_interface, sizeof(node->cluster_interface),
             "cluster");
    node->endpoint = (struct endpoint){
        .node = xstrdup(node->name),
        .port = SSH_PORT,
        .user = xstrdup("root"),
        .private_key_path = open ? xstrdup(s->key)
                                 : xasprintf("%s/key", k->cluster->runtime_dir),
        .host_key = xstrdup(host_key),
        .directory = xstrdup("")};
    k->cluster->node_count = index + 1;
}

/* The end of what a guest that does not answer said. */
static void
kubevirt_console_tail(struct kubevirt *k, unsigned node, char ret[static 161])
{
    CLEANUP(buf_release) struct buf console = {.max = COLLECT_FILE_BYTES_MAX};
    size_t len = evidence_read_console(k, node, &console) ? console.len : 0;
    const char *text = buf_text(&console);
    size_t out = 0;

    for (size_t i = len > 160 ? len - 160 : 0; i < len; i++)
        ret[out++] = text[i] >= ' ' && text[i] < 127 ? text[i] : ' ';
    ret[out] = '\0';
}

int
kubevirt_wait_ssh(struct kubevirt *k, unsigned node, int64_t deadline_ns,
                  bool (*given_up)(void), struct error *err)
{
    char tail[161];
    struct error last = {0};
    struct remote remote;
    int rc;

    provider_remote(k->provider, node, &remote);
    remote.given_up = given_up;
    rc = remote_await(&remote, deadline_ns, NULL, NULL, &last);
    remote_close(&remote);
    if (rc == 0)
        return 0;
    kubevirt_console_tail(k, node, tail);
    return error_set(err, ERROR_ENVIRONMENT,
                     "n%u does not answer over SSH: %.200s; console ends: %s",
                     node + 1, last.text, tail[0] == '\0' ? "(empty)" : tail);
}

int64_t
kubevirt_boot_timeout_ns(struct provider *p)
{
    const struct kubevirt *k = p->state;

    return settings_foreign(&k->settings) ? KUBEVIRT_CLOUD_NS : KUBEVIRT_SSH_NS;
}

/* From a request to start until the guests know each other. */
static int
kubevirt_boot(struct kubevirt *k, unsigned nodes, bool (*given_up)(void),
              struct error *err)
{
    struct clock *clock = k->provider->clock;
    int64_t start_ns = clock_now_ns(clock), running_ns;
    int64_t patience_ns = kubevirt_boot_timeout_ns(k->provider);

    if (instances_start(k, nodes, start_ns + KUBEVIRT_START_NS, given_up, err) <
        0)
        return -1;
    running_ns = clock_now_ns(clock);
    for (unsigned i = 0; i < k->cluster->node_count; i++)
        if ((nodes >> i & 1) &&
            kubevirt_wait_ssh(k, i, running_ns + patience_ns, given_up, err) <
                0)
            return -1;
    log_info("provider", "SSH answers after %.1f s (%.1f s until the pods ran)",
             (double)(clock_now_ns(clock) - start_ns) / NS_PER_S,
             (double)(running_ns - start_ns) / NS_PER_S);
    for (unsigned i = 0; i < k->cluster->node_count; i++)
        if ((nodes >> i & 1) && k->settings.cloud != NULL &&
            adopt_node(k, i, err) < 0)
            return -1;
    return wire_join(k, nodes, clock_now_ns(clock) + KUBEVIRT_SSH_NS, err);
}

int
kubevirt_make_key(struct kubevirt *k, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/key", k->cluster->runtime_dir);

    return ssh_key_generate(&k->key, k->cluster->run_id, err) < 0
               ? -1
               : file_write_atomic(path, k->key.private_text,
                                   strlen(k->key.private_text), 0600, err);
}

int
kubevirt_write_down(struct kubevirt *k, struct error *err)
{
    return cluster_save(k->cluster, "kubevirt", kubevirt_save(k), err);
}

static int
kubevirt_find_image(const struct cluster_spec *spec, char **ret,
                    struct error *err)
{
    CLEANUP_FREE char *dir = NULL;

    if (spec->check_image != NULL &&
        (image_path_with(spec->packages, &dir, err) < 0 ||
         spec->check_image(spec->params, dir, err) < 0))
        return -1;
    return container_reference(spec->packages, ret, err);
}

static int
kubevirt_make(struct kubevirt *k, const struct cluster_spec *spec,
              struct error *err)
{
    CLEANUP_FREE char *image = NULL;
    struct object_run r = {
        .id = k->cluster->run_id, .space = k->space, .anchor_uid = ""};
    int64_t start_ns;

    if (k->settings.image != NULL)
        image = xstrdup(k->settings.image);
    else if (k->settings.cloud == NULL &&
             kubevirt_find_image(spec, &image, err) < 0)
        return -1;
    if (kubevirt_make_key(k, err) < 0)
        return -1;
    for (unsigned i = 0; i < spec->node_count; i++) {
        struct ssh_key *key = &k->nodes[i].host_key;

        if (ssh_key_generate(key, k->nodes[i].name, err) < 0)
            return -1;
        kubevirt_describe_node(k, i, key->public_line);
    }
    if (kubevirt_write_down(k, err) < 0 || kubevirt_make_anchor(k, &r, err) < 0)
        return -1;
    r.anchor_uid = k->anchor_uid;
    for (unsigned i = 0; i < spec->node_count; i++)
        if (kubevirt_make_node(k, &r, spec, image, i, err) < 0)
            return -1;
    start_ns = clock_now_ns(k->provider->clock);
    if (kubevirt_boot(k, (1u << spec->node_count) - 1, spec->given_up, err) < 0)
        return -1;
    k->boot_ns = clock_now_ns(k->provider->clock) - start_ns;
    return 0;
}

/* ---- ending ---- */

struct kubevirt_gone {
    struct kube *kube;
    const char *path; /* of the namespace, or of the machines with the label */
    struct error err;
};

static bool
kubevirt_is_gone(void *ctx)
{
    struct kubevirt_gone *g = ctx;
    const struct kube_call call = {.path = g->path};
    enum kube_reason reason = KUBE_OTHER;
    json_t *left = NULL;
    bool gone;

    if (kube_call(g->kube, &call, &left, &reason, &g->err) < 0)
        return reason == KUBE_NOT_FOUND;
    gone = json_object_get(left, "items") != NULL &&
           json_array_size(json_object_get(left, "items")) == 0;
    json_decref(left);
    error_set(&g->err, ERROR_ENVIRONMENT, "still there");
    return gone;
}

/* The anchor takes all; what it does not know by its label, a second net. */
static int
kubevirt_remove_objects(struct kube *kube, const char *space, const char *run,
                        struct error *err)
{
    static const enum object_kind kinds[] = {OBJECT_MACHINES, OBJECT_CLAIMS,
                                             OBJECT_SECRETS};
    CLEANUP_FREE char *name = xasprintf("ordeal-%s", run);
    CLEANUP_FREE char *anchor = object_path(OBJECT_CONFIGMAPS, space, name);

    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        CLEANUP_FREE char *all = object_path(kinds[i], space, NULL);
        CLEANUP_FREE char *path =
            xasprintf("%s?labelSelector=" LABEL_RUN "%%3D%s", all, run);

        if (kube_delete(kube, path, NULL, err) < 0)
            return -1;
    }
    return kube_delete(kube, anchor, NULL, err);
}

static int
kubevirt_wait_gone(struct kube *kube, const char *path, struct error *err)
{
    struct clock *clock = clock_monotonic();
    struct kubevirt_gone gone = {.kube = kube, .path = path};

    if (clock_poll(clock, clock_now_ns(clock) + KUBEVIRT_GONE_NS,
                   KUBEVIRT_GONE_POLL_NS, kubevirt_is_gone, &gone))
        return 0;
    *err = gone.err;
    return error_wrap(err, "'%s' was deleted, but is still there", path);
}

static int
kubevirt_remove(struct kube *kube, const char *space, bool own_space,
                const char *run, struct error *err)
{
    /* Claims stay as long as a pod uses them. */
    static const enum object_kind last[] = {OBJECT_MACHINES, OBJECT_CLAIMS};
    CLEANUP_FREE char *whole = object_path(OBJECT_NAMESPACES, space, NULL);

    if (own_space)
        return kube_delete(kube, whole, NULL, err) < 0
                   ? -1
                   : kubevirt_wait_gone(kube, whole, err);
    if (kubevirt_remove_objects(kube, space, run, err) < 0)
        return -1;
    for (size_t i = 0; i < ARRAY_LEN(last); i++) {
        CLEANUP_FREE char *all = object_path(last[i], space, NULL);
        CLEANUP_FREE char *path =
            xasprintf("%s?labelSelector=" LABEL_RUN "%%3D%s", all, run);

        if (kubevirt_wait_gone(kube, path, err) < 0)
            return -1;
    }
    return 0;
}

static int
kubevirt_destroy(struct provider *p, struct error *err)
{
    struct kubevirt *k = p->state;
    int rc;

    if (!k->created)
        return 0;
    follow_stop(k);
    kube_set_interruptible(k->kube, false);
    for (unsigned i = 0; i < k->cluster->node_count; i++)
        carriers_retire(k->carriers, i);
    if (k->settings.cordon && cordon_open(k->kube, k->cluster->run_id, err) < 0)
        return -1;
    rc =
        k->settings.machines != NULL
            ? captured_release(k, err)
            : kubevirt_remove(k->kube, k->space, k->settings.name_space == NULL,
                              k->cluster->run_id, err);
    /* Without the directory recover cannot find what is left. */
    if (rc == 0)
        rc = runtime_dir_remove(k->cluster->runtime_dir, err);
    k->created = false;
    return rc;
}

static int
kubevirt_create(struct provider *p, const struct cluster_spec *spec,
                struct error *err)
{
    struct kubevirt *k = p->state;
    struct error ignored;

    assert(!k->created);
    if (strlen(spec->run_id) > OBJECT_RUN_MAX)
        return error_set(err, ERROR_CONFIG,
                         "the run's name '%s' is longer than %d characters",
                         spec->run_id, OBJECT_RUN_MAX);
    if (runtime_dir_check(spec->runtime_dir, err) < 0 ||
        kubevirt_connect(k, err) < 0)
        return -1;
    free(k->space);
    k->space = k->settings.name_space != NULL
                   ? xstrdup(k->settings.name_space)
                   : xasprintf("ordeal-%s", spec->run_id);
    if (k->settings.name_space != NULL && k->settings.machines == NULL &&
        access_check_quota(k, spec->node_count, err) < 0)
        return -1;
    kubevirt_name_nodes(k, spec->node_count);
    k->cluster->dialer = &k->dialer;
    k->cluster->relay = k->relay;
    k->created = true;
    kube_set_interruptible(k->kube, true);
    if ((k->settings.machines != NULL ? captured_make(k, spec, err)
                                      : kubevirt_make(k, spec, err)) == 0 &&
        wire_check(k, err) == 0) {
        follow_start(k);
        return 0;
    }
    if (kubevirt_destroy(p, &ignored) < 0)
        log_warning("provider", "%s, continuing", ignored.text);
    return -1;
}

static int
kubevirt_power_off(struct provider *p, unsigned node, struct error *err)
{
    struct kubevirt *k = p->state;

    assert(k->created && node < k->cluster->node_count);
    if (k->settings.disk == DISK_SCRATCH)
        return error_set(
            err, ERROR_CONFIG,
            "it would lose its data with its power: use 'disk: claim'");
    return instances_stop(k, node, err);
}

static int
kubevirt_power_on(struct provider *p, unsigned node, struct error *err)
{
    struct kubevirt *k = p->state;
    struct machine_view view;

    assert(k->created && node < k->cluster->node_count);
    if (kubevirt_machine_ops.look(p, node, &view, err) < 0 ||
        (k->settings.cordon &&
         cordon_open(k->kube, k->cluster->run_id, err) < 0))
        return -1;
    /* A VM that somebody else has started has a pod that we do not know. */
    return view.state != MACHINE_OFF && !instances_has_no_pod(k, node)
               ? 0
               : kubevirt_boot(k, 1u << node, signals_overdue, err);
}

static void
kubevirt_close(struct provider *p)
{
    struct kubevirt *k = p->state;
    struct error err = {0};

    relay_free(k->relay);
    if (kubevirt_destroy(p, &err) < 0)
        log_warning("provider", "%s, continuing", err.text);
    carriers_free(k->carriers);
    tunnels_free(k->tunnels);
    kube_close(k->kube);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        free(k->nodes[i].name);
        json_decref(k->nodes[i].service);
        pthread_mutex_destroy(&k->nodes[i].told);
        ssh_key_release(&k->nodes[i].host_key);
    }
    ssh_key_release(&k->key);
    settings_release(&k->settings);
    json_decref(k->place);
    free(k->space);
    free(k->anchor_uid);
    pthread_mutex_destroy(&k->lock);
    free(k);
}

/* ---- recover ---- */

/* Every --resume recovers, so a cluster that is gone must not hold it up. */
static int
kubevirt_check_reachable(struct kube *kube, struct error *err)
{
    const struct kube_call probe = {.path = "/version",
                                    .timeout_ns = 5 * NS_PER_S};
    enum kube_reason reason;

    if (kube_call(kube, &probe, NULL, &reason, err) == 0 || reason != KUBE_LOST)
        return 0;
    return error_wrap(
        err,
        "the API server is unreachable; run 'ordeal recover' when it is back");
}

static int
kubevirt_recover_objects(const struct cluster_file *file, struct error *err)
{
    CLEANUP_FREE char *space = kubevirt_saved_text(file->saved, "space");
    struct kube *kube =
        kube_open_again(json_object_get(file->saved, "api"), err);
    int rc;

    if (kube == NULL)
        return -1;
    if (space == NULL)
        rc = error_set(err, ERROR_CONFIG, "damaged: no namespace");
    else if (kubevirt_check_reachable(kube, err) < 0 ||
             (json_get_bool(file->saved, "cordon") &&
              cordon_open(kube, file->cluster.run_id, err) < 0))
        rc = -1;
    else
        rc = kubevirt_remove(kube, space,
                             json_get_bool(file->saved, "own_space"),
                             file->cluster.run_id, err);
    kube_close(kube);
    return rc;
}

static int
kubevirt_recover(const char *runtime_dir, struct error *err)
{
    CLEANUP(cluster_file_release) struct cluster_file file = {0};
    int left = runtime_dir_is_left(runtime_dir, err);

    if (left <= 0)
        return left;
    if (cluster_load(runtime_dir, &file, err) < 0 ||
        (json_object_get(file.saved, "machines") != NULL
             ? captured_recover(runtime_dir, err)
             : kubevirt_recover_objects(&file, err)) < 0)
        return -1;
    return runtime_dir_remove(runtime_dir, err);
}

const struct provider_ops provider_kubevirt_ops = {
    .name = "kubevirt",
    .description = "virtual machines of KubeVirt in a Kubernetes cluster",
    .traits =
        NODE_MACHINE | NODE_KERNEL | NODE_OUTLIVES | NODE_CLOCK | NODE_RELAYED,
    .remote = &remote_ssh_ops,
    .checks = kubevirt_checks,
    .check_fault = access_check_fault,
    .open = kubevirt_open,
    .create = kubevirt_create,
    .attach = kubevirt_attach,
    .power_off = kubevirt_power_off,
    .power_on = kubevirt_power_on,
    .destroy = kubevirt_destroy,
    .close = kubevirt_close,
    .collect = evidence_collect,
    .facts = evidence_facts,
    .machine = &kubevirt_machine_ops,
    .wake = instances_wake,
    .recover = kubevirt_recover,
};
