/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The provider on libvirt.  create() makes keys, config archives, disks and
 * ports, writes cluster.json, starts the switch, and starts all guests in
 * parallel, each in a thread that waits until its SSH server has let us in.
 *
 *   host --127.0.0.1:PORT--> QEMU user network --> mgmt NIC     (driver)
 *   host: switch thread <--UDP frames--> QEMU  --> cluster NIC
 *                      '-- packet sockets -- hosts of clients (client-hosts.h)
 *   host: nbdkit with the platter <--unix socket-- QEMU <-- data disk
 *
 * Guests are transient domains: power off destroys one, power on creates it
 * again from the same description, disks and ports.  Each start restores a
 * saved guest (saved-guest.h), and a reset starts all on new disks.  Under a
 * libvirt daemon, or where no guest can be saved, they boot instead.
 *
 * Failure modes: whatever fails in create() tears down all of it, and the
 * error carries the end of the failing guest's console.  destroy() goes on
 * past errors and finally ends, by their command lines, QEMUs that libvirt
 * lost.  Calls into libvirt have its own time limits (30 s), not ours.
 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <libvirt/libvirt.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/log.h"
#include "base/orphans.h"
#include "base/own-processes.h"
#include "base/params.h"
#include "base/self.h"
#include "base/signals.h"
#include "devices/fabric/namespace-port.h"
#include "devices/fabric/switch.h"
#include "devices/platter/platter.h"
#include "nodes/accelerator.h"
#include "nodes/client-hosts.h"
#include "nodes/cluster.h"
#include "nodes/domain-xml.h"
#include "nodes/forwards.h"
#include "nodes/guest-files.h"
#include "nodes/libvirt-connection.h"
#include "nodes/libvirt-host.h"
#include "nodes/libvirt-machine.h"
#include "nodes/runtime-dir.h"
#include "nodes/saved-guest.h"
#include "nodes/shared-disk.h"
#include "remote/keys.h"
#include "vm-images/image.h"

#define LIBVIRT_BOOT_TIMEOUT_NS (240 * NS_PER_S) /* an emulated one's */
#define LIBVIRT_PLATTER_TIMEOUT_NS (15 * NS_PER_S)
#define LIBVIRT_CONSOLE_TAIL 160
#define LIBVIRT_CONSOLE_BYTES_MAX (16 << 20)
#define LIBVIRT_USER_NAME "root"
#define SSH_PORT 22

struct libvirt_node {
    char *xml, *domain_name;
    struct ssh_key host_key;
    int qemu_fd; /* holds the cluster NIC's UDP port */
    uint16_t qemu_port;
    int forward_fds[NODE_FORWARD_COUNT_MAX]; /* hold the forwards' ports */
    unsigned forward_count;
    char *config_path, *data_path;
    struct saved_node saved;        /* if the cluster restores its guests */
    struct libvirt_machine machine; /* no platter with a foreign libvirt */
};

struct libvirt {
    char *uri;       /* NULL: the driver in this process */
    char *image_dir; /* NULL until found, or as given */
    const struct architecture *architecture; /* from create on */
    struct node_size size;
    struct libvirt_connection connection; /* from the first create on */
    struct provider *provider;
    struct cluster *cluster; /* the provider's */
    struct forwards to_nodes;
    bool created; /* runtime_dir is ours to remove */
    struct ssh_key key;
    char *key_path;
    struct libvirt_node nodes[NODE_COUNT_MAX];
    struct fabric_switch *fabric;
    struct client_hosts *clients;
    bool restores;
    json_t *shared;  /* the sources of the shared disk */
    int64_t boot_ns; /* of all nodes together, in create or the last reset */
};

/* ---- open ---- */

static int
libvirt_open(struct provider *p, const json_t *params, struct error *err)
{
    static const char *const keys[] = {NODE_SIZE_KEYS, "uri", "image", NULL};
    const char *uri = NULL, *image = NULL;
    struct node_size size;
    struct libvirt *l;

    if (params_check_keys(params, keys, err) < 0 ||
        provider_node_size(params, &size, err) < 0 ||
        params_string(params, "uri", &uri, err) < 0 ||
        params_string(params, "image", &image, err) < 0 ||
        (uri != NULL && libvirt_check_uri(uri, err) < 0))
        return -1;
    if (image != NULL && image[0] != '/')
        return error_set(err, ERROR_CONFIG,
                         "image: '%s' is not an absolute "
                         "path",
                         image);
    l = xcalloc(1, sizeof(*l));
    l->provider = p;
    l->cluster = &p->cluster;
    l->size = size;
    l->uri = uri == NULL ? NULL : xstrdup(uri);
    l->image_dir = image == NULL ? NULL : xstrdup(image);
    p->state = l;
    return 0;
}

/* ---- what a cluster is made of ---- */

static char *
libvirt_domain_name(const struct cluster *c, unsigned index)
{
    return xasprintf("ordeal-%s-n%u", c->run_id, index + 1);
}

static int
libvirt_check_image(const char *dir, struct error *err)
{
    static const char *const files[] = {"vmlinuz", "initrd", "root.img"};

    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, files[i]);

        if (access(path, R_OK) < 0)
            return error_errno(err, ERROR_CONFIG, errno,
                               "guest image: '%s' (run 'ordeal image build')",
                               path);
    }
    return 0;
}

static int
libvirt_reserve_ports(struct libvirt *l, unsigned index,
                      const struct cluster_spec *spec, struct error *err)
{
    struct libvirt_node *n = &l->nodes[index];

    n->qemu_fd = port_reserve(SOCK_DGRAM, &n->qemu_port, err);
    if (n->qemu_fd < 0)
        return -1;
    for (unsigned i = 0; i <= spec->port_count; i++) {
        uint16_t host_port;
        int fd = port_reserve(SOCK_STREAM, &host_port, err);

        if (fd < 0)
            return -1;
        forwards_add(&l->to_nodes, index,
                     i == 0 ? SSH_PORT : spec->ports[i - 1], host_port);
        n->forward_fds[n->forward_count++] = fd;
    }
    return 0;
}

/* A file of this host, which outlives the driver. */
static char *
libvirt_console_path(const struct libvirt *l, unsigned index)
{
    return xasprintf("%s/n%u-console.log", l->cluster->runtime_dir, index + 1);
}

char *
libvirt_console(struct provider *p, unsigned node, size_t *ret_len,
                struct error *err)
{
    CLEANUP_FREE char *path = libvirt_console_path(p->state, node);

    return file_read(path, LIBVIRT_CONSOLE_BYTES_MAX, ret_len, err);
}

/* The part of a node that its users see. */
static void
libvirt_fill_node(struct libvirt *l, unsigned index)
{
    const struct libvirt_node *n = &l->nodes[index];
    struct node *node = &l->cluster->nodes[index];

    node->index = index;
    snprintf(node->name, sizeof(node->name), "n%u", index + 1);
    guest_address(index, node->cluster_address);
    snprintf(node->cluster_interface, sizeof(node->cluster_interface),
             "cluster");
    node->endpoint =
        (struct endpoint){.node = xstrdup(node->name),
                          .port = SSH_PORT,
                          .user = xstrdup(LIBVIRT_USER_NAME),
                          .private_key_path = xstrdup(l->key_path),
                          .host_key = xstrdup(n->host_key.public_line),
                          .directory = xstrdup("")};
}

/*
 * Another user's QEMU (qemu:///system) could not open our socket, and one on
 * another host could not reach it: those have the file itself.
 */
static int
libvirt_start_platter(struct libvirt *l, unsigned index, struct error *err)
{
    struct libvirt_node *n = &l->nodes[index];
    char name[32];
    struct platter_config c = {.name = name,
                               .dir = l->cluster->runtime_dir,
                               .image = n->data_path,
                               .seed = index + 1};

    if (l->connection.root[0] == '\0')
        return 0;
    snprintf(name, sizeof(name), "n%u-data", index + 1);
    return platter_start(
        &n->machine.platter, &c,
        clock_now_ns(clock_monotonic()) + LIBVIRT_PLATTER_TIMEOUT_NS, err);
}

static int
libvirt_prepare_node(struct libvirt *l, const struct cluster_spec *spec,
                     unsigned index, struct error *err)
{
    struct libvirt_node *n = &l->nodes[index];
    const char *dir = l->cluster->runtime_dir;

    n->qemu_fd = -1;
    n->domain_name = libvirt_domain_name(l->cluster, index);
    n->config_path = xasprintf("%s/n%u-config.tar", dir, index + 1);
    n->data_path = xasprintf("%s/n%u-data.img", dir, index + 1);
    n->machine.name = n->domain_name;
    n->machine.disk = n->data_path;
    n->machine.memory_mib = l->size.memory_mib;
    if (ssh_key_generate(&n->host_key, n->domain_name, err) < 0 ||
        libvirt_reserve_ports(l, index, spec, err) < 0 ||
        guest_make_disk(n->data_path, l->size.data_disk_mib, err) < 0 ||
        libvirt_start_platter(l, index, err) < 0)
        return -1;
    libvirt_fill_node(l, index);
    l->cluster->node_count = index + 1;
    return 0;
}

/* Where they are not allowed, clients dial as the driver does. */
static void
libvirt_make_clients(struct libvirt *l, const struct cluster_spec *spec)
{
    CLEANUP_FREE char *program = self_find_program(NAMESPACE_PROGRAM);
    struct error err;

    if (spec->client_host_count == 0)
        return;
    l->clients = client_hosts_new(program, spec->client_host_count,
                                  spec->node_count, &err);
    l->to_nodes.clients = l->clients;
    if (l->clients != NULL) {
        client_hosts_describe(l->clients, l->cluster);
        return;
    }
    snprintf(l->cluster->no_client_hosts, sizeof(l->cluster->no_client_hosts),
             "%.250s", err.text);
    log_info("provider", "clients have no hosts of their own: %s", err.text);
}

static int
libvirt_start_fabric(struct libvirt *l, struct error *err)
{
    struct switch_port_config ports[SWITCH_PORT_COUNT_MAX] = {0};
    unsigned count = l->cluster->node_count;

    for (unsigned i = 0; i < l->cluster->node_count; i++) {
        guest_mac(true, i, ports[i].mac);
        ports[i].peer_port = l->nodes[i].qemu_port;
    }
    if (l->clients != NULL) {
        client_hosts_ports(l->clients, ports + count);
        count += l->cluster->client_host_count;
    }
    l->fabric = switch_new(ports, count, err);
    if (l->fabric == NULL)
        return -1;
    return switch_start(l->fabric, err);
}

static struct domain_spec
libvirt_describe_node(const struct libvirt *l, enum accelerator accelerator,
                      unsigned index, struct arena *a)
{
    const struct libvirt_node *n = &l->nodes[index];
    const struct node *node = &l->cluster->nodes[index];
    CLEANUP_FREE char *console = libvirt_console_path(l, index);

    return (struct domain_spec){
        .architecture = l->architecture,
        .name = n->domain_name,
        .node = node->name,
        .index = index,
        .accelerator = accelerator,
        .memory_mib = l->size.memory_mib,
        .vcpus = l->size.vcpus,
        .image_dir = l->image_dir,
        .config_path = n->config_path,
        .data_path = n->data_path,
        .data_socket = n->machine.platter.socket_path,
        .console_path = arena_strdup(a, console),
        .switch_port = switch_local_port(l->fabric, index),
        .qemu_port = n->qemu_port,
        .forwards = l->to_nodes.forwards[index],
        .forward_count = l->to_nodes.counts[index],
    };
}

static int
libvirt_prepare_starts(struct libvirt *l, const struct cluster_spec *spec,
                       enum accelerator accelerator, struct error *err)
{
    CLEANUP(saved_guest_release) struct saved_guest guest = {0};
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP_FREE char *shared = shared_disk_path(l->cluster);
    const char *dir = l->cluster->runtime_dir;
    struct domain_spec d = libvirt_describe_node(l, accelerator, 0, &a);
    struct error why = {0};

    l->restores = l->uri == NULL &&
                  saved_guest_provide(l->connection.conn, &d, dir,
                                      spec->given_up, &guest, &why) == 0;
    if (spec->given_up != NULL && spec->given_up())
        return error_set(err, ERROR_ENVIRONMENT, "given up");
    if (l->uri == NULL && !l->restores)
        log_warning("provider", "no guest was saved: %s, continuing with boots",
                    why.text);
    for (unsigned i = 0; i < spec->node_count; i++) {
        struct libvirt_node *n = &l->nodes[i];

        d = libvirt_describe_node(l, accelerator, i, &a);
        n->xml = domain_xml(&d);
        d.shared_path = shared;
        d.init_socket = arena_printf(&a, "%s/n%u-init.sock", dir, i + 1);
        if (l->restores && saved_node_prepare(l->connection.conn, &guest, &d,
                                              &n->saved, err) < 0)
            return -1;
    }
    l->shared = json_deep_copy(spec->shared);
    return l->restores ? shared_disk_update(l->cluster, l->shared, err) : 0;
}

/* What attach and recover need of it. */
static json_t *
libvirt_save(const struct libvirt *l)
{
    return json_pack("{s:s, s:o}", "root", l->connection.root, "forwards",
                     forwards_to_json(&l->to_nodes));
}

static int
libvirt_write_files(struct libvirt *l, struct error *err)
{
    for (unsigned i = 0; i < l->cluster->node_count; i++)
        if (guest_write_config(l->nodes[i].config_path, l->cluster, i,
                               l->nodes[i].host_key.private_text,
                               l->key.public_line, err) < 0)
            return -1;
    return cluster_save(l->cluster, "libvirt", libvirt_save(l), err);
}

static int
libvirt_apply_addresses(struct provider *p, struct error *err)
{
    struct libvirt *l = p->state;

    return client_hosts_update_neighbours(l->clients, err) < 0
               ? -1
               : libvirt_write_files(l, err);
}

static int
libvirt_prepare(struct libvirt *l, const struct cluster_spec *spec,
                struct error *err)
{
    char reason[256];
    enum accelerator accelerator =
        accelerator_choose(l->image_dir, reason, sizeof(reason));

    if (accelerator != ACCELERATOR_KVM && accelerator_requires_kvm())
        return error_set(err, ERROR_ENVIRONMENT,
                         "KVM is required, but this host offers only %s",
                         reason);
    log_info("provider", "accelerator: %s", reason);
    l->key_path = xasprintf("%s/key", l->cluster->runtime_dir);
    if (ssh_key_generate(&l->key, l->cluster->run_id, err) < 0 ||
        file_write_atomic(l->key_path, l->key.private_text,
                          strlen(l->key.private_text), 0600, err) < 0)
        return -1;
    libvirt_make_clients(l, spec);
    for (unsigned i = 0; i < spec->node_count; i++)
        if (libvirt_prepare_node(l, spec, i, err) < 0)
            return -1;
    if (libvirt_start_fabric(l, err) < 0 || libvirt_write_files(l, err) < 0)
        return -1;
    return libvirt_prepare_starts(l, spec, accelerator, err);
}

/* ---- starting guests ---- */

static int
libvirt_start_domain(struct libvirt *l, unsigned index, bool (*given_up)(void),
                     struct error *err)
{
    struct libvirt_node *n = &l->nodes[index];

    n->machine.domain =
        l->restores
            ? saved_node_start(l->connection.conn, &n->saved, given_up, err)
            : virDomainCreateXML(l->connection.conn, n->xml, 0);
    if (n->machine.domain == NULL)
        return l->restores ? -1
                           : libvirt_fail(err, "starting the virtual machine");
    CLEANUP_CLOSE int qemu = orphans_open_machine(
        n->machine.name, &n->machine.pid, &(struct error){0});

    if (qemu >= 0)
        own_process_add(n->machine.pid, OWN_NEEDED, "the QEMU of %s",
                        l->cluster->nodes[index].name);
    return 0;
}

/* The end of what the guest said, for an error message. */
static void
libvirt_console_tail(const struct libvirt *l, unsigned index, char *ret,
                     size_t size)
{
    struct error ignored;
    size_t len = 0;
    CLEANUP_FREE char *text =
        libvirt_console(l->provider, index, &len, &ignored);
    size_t skip = len > size - 1 ? len - (size - 1) : 0, out = 0;

    for (size_t i = skip; text != NULL && i < len; i++)
        ret[out++] = text[i] >= ' ' && text[i] < 127 ? text[i] : ' ';
    ret[out] = '\0';
}

struct libvirt_boot {
    struct libvirt *l;
    struct clock *clock;
    bool (*given_up)(void);
    unsigned index;
    pthread_t thread;
    int rc;
    struct error err;
};

static bool
libvirt_boot_given_up(void *ctx, struct error *err)
{
    const struct libvirt_boot *b = ctx;

    if (b->given_up != NULL && b->given_up())
        error_set(err, ERROR_ENVIRONMENT, "given up");
    else if (virDomainIsActive(b->l->nodes[b->index].machine.domain) != 1)
        error_set(err, ERROR_ENVIRONMENT, "the virtual machine ended");
    else
        return false;
    return true;
}

static int
libvirt_wait_ssh(struct libvirt_boot *b, int64_t deadline_ns, struct error *err)
{
    char tail[LIBVIRT_CONSOLE_TAIL];
    struct remote remote;
    struct error last = {0};
    int rc;

    provider_remote(b->l->provider, b->index, &remote);
    remote.given_up = b->given_up;
    rc = remote_await(&remote, deadline_ns, libvirt_boot_given_up, b, &last);
    remote_close(&remote);
    if (rc == 0)
        return 0;
    libvirt_console_tail(b->l, b->index, tail, sizeof(tail));
    return error_set(err, ERROR_ENVIRONMENT,
                     "does not answer over SSH: %.200s; console ends: %s",
                     last.text, tail[0] == '\0' ? "(empty)" : tail);
}

/*
 * The guest has made and mounted its file system by now.  If its flushes do
 * not arrive, or every write is FUA, a power cut would prove nothing.
 */
static int
libvirt_check_platter(struct libvirt *l, unsigned index, struct error *err)
{
    const struct platter *p = &l->nodes[index].machine.platter;
    json_t *stats;
    json_int_t flushes = 0, fua = 0;
    int rc;

    if (p->pid == 0)
        return 0;
    stats = platter_command(
        p, clock_now_ns(clock_monotonic()) + LIBVIRT_PLATTER_TIMEOUT_NS, err,
        "stats");
    if (stats == NULL)
        return -1;
    rc = json_unpack(stats, "{s:I, s:I}", "flushes", &flushes, "fua", &fua);
    json_decref(stats);
    if (rc == 0 && flushes > 0 && fua == 0)
        return 0;
    return error_set(
        err, ERROR_ENVIRONMENT,
        "the guest flushed its data disk %lld times, with %lld FUA writes: it "
        "does not treat the disk as one with a cache",
        (long long)flushes, (long long)fua);
}

static void *
libvirt_boot_main(void *arg)
{
    struct libvirt_boot *b = arg;
    const char *name = b->l->cluster->nodes[b->index].name;
    int64_t start = clock_now_ns(b->clock), running, ready;

    b->rc = libvirt_start_domain(b->l, b->index, b->given_up, &b->err);
    running = clock_now_ns(b->clock);
    if (b->rc == 0)
        b->rc = libvirt_wait_ssh(b, start + LIBVIRT_BOOT_TIMEOUT_NS, &b->err);
    if (b->rc == 0)
        b->rc = libvirt_check_platter(b->l, b->index, &b->err);
    ready = clock_now_ns(b->clock);
    if (b->rc == 0)
        log_info("provider", "%s: SSH answers after %.1f s (%.1f s to %s)",
                 name, (double)(ready - start) / NS_PER_S,
                 (double)(running - start) / NS_PER_S,
                 b->l->nodes[b->index].saved.path != NULL ? "restore the guest"
                                                          : "start QEMU");
    else
        error_wrap(&b->err, "node %s", name);
    return NULL;
}

static int
libvirt_boot_all(struct libvirt *l, struct clock *clock, bool (*given_up)(void),
                 struct error *err)
{
    struct libvirt_boot boots[NODE_COUNT_MAX] = {0};
    unsigned count = l->cluster->node_count, started = 0;
    int64_t start_ns = clock_now_ns(clock);
    int rc = 0;

    for (; started < count; started++) {
        struct libvirt_boot *b = &boots[started];
        int code;

        *b = (struct libvirt_boot){
            .l = l, .clock = clock, .given_up = given_up, .index = started};
        code = pthread_create(&b->thread, NULL, libvirt_boot_main, b);
        if (code != 0) {
            rc = error_errno(err, ERROR_ENVIRONMENT, code, "thread");
            break;
        }
    }
    for (unsigned i = 0; i < started; i++) {
        pthread_join(boots[i].thread, NULL);
        if (boots[i].rc < 0 && rc == 0) {
            *err = boots[i].err;
            rc = -1;
        }
    }
    l->boot_ns = clock_now_ns(clock) - start_ns;
    return rc;
}

/* ---- ending ---- */

static void
libvirt_release_node(struct libvirt_node *n)
{
    for (unsigned i = 0; i < n->forward_count; i++)
        close(n->forward_fds[i]);
    if (n->domain_name != NULL && n->qemu_fd >= 0)
        close(n->qemu_fd);
    saved_node_release(&n->saved);
    free(n->xml);
    free(n->domain_name);
    free(n->config_path);
    free(n->data_path);
    ssh_key_release(&n->host_key);
    memset(n, 0, sizeof(*n));
}

/* Already off is success: the guest may have ended by itself. */
static int
libvirt_stop_domain(struct libvirt_node *n, struct error *err)
{
    int rc = 0;

    libvirt_machine_unthrottle(&n->machine);
    own_process_release(n->machine.pid);
    if (n->machine.domain == NULL)
        return 0;
    if (virDomainDestroy(n->machine.domain) < 0 &&
        virDomainIsActive(n->machine.domain) == 1)
        rc = libvirt_fail(err, "stopping the virtual machine");
    virDomainFree(n->machine.domain);
    n->machine.domain = NULL;
    return rc;
}

/* Frames that this host lost without a fault are worth a line. */
static void
libvirt_stop_fabric(struct libvirt *l)
{
    for (unsigned i = 0; l->fabric != NULL && i < l->cluster->node_count; i++) {
        const char *name = l->cluster->nodes[i].name;
        struct switch_port_stats s;

        switch_stats(l->fabric, i, &s);
        log_debug("provider",
                  "%s: %" PRIu64 " frames in, %" PRIu64 " out, %" PRIu64
                  " lost in the guest's full socket",
                  name, s.frames_in, s.frames_out, s.station_drops);
        if (s.overflow + s.failed + s.malformed + s.foreign > 0)
            log_warning("provider",
                        "%s: cluster network: %" PRIu64 " frames lost in the "
                        "switch, %" PRIu64 " errors, %" PRIu64 " malformed, "
                        "%" PRIu64 " with another's address, continuing",
                        name, s.overflow, s.failed, s.malformed, s.foreign);
    }
    switch_free(TAKE(l->fabric));
}

static int
libvirt_destroy(struct provider *p, struct error *err)
{
    struct libvirt *l = p->state;
    struct error first = {0}, next;
    int rc = 0;

    if (!l->created)
        return 0;
    /* While QEMU's sockets are there; for the log only. */
    if (l->fabric != NULL && switch_read_drops(l->fabric, &next) < 0)
        log_debug("provider", "%s, continuing", next.text);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if (libvirt_stop_domain(&l->nodes[i], rc == 0 ? &first : &next) < 0)
            rc = -1;
    if (orphans_end(ORPHANS_QEMU, l->cluster->runtime_dir,
                    clock_now_ns(p->clock) + LIBVIRT_END_TIMEOUT_NS,
                    rc == 0 ? &first : &next) < 0)
        rc = -1;
    /* After QEMU, which flushes when it ends and is waited for by nbdkit. */
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        if (platter_stop(&l->nodes[i].machine.platter,
                         rc == 0 ? &first : &next) < 0)
            rc = -1;
    if (platter_recover(l->cluster->runtime_dir,
                        clock_now_ns(p->clock) + LIBVIRT_END_TIMEOUT_NS,
                        rc == 0 ? &first : &next) < 0)
        rc = -1;
    libvirt_stop_fabric(l);
    client_hosts_free(TAKE(l->clients));
    l->to_nodes.clients = NULL;
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        libvirt_release_node(&l->nodes[i]);
    if (runtime_dir_remove(l->cluster->runtime_dir, rc == 0 ? &first : &next) <
        0)
        rc = -1;
    ssh_key_release(&l->key);
    free(TAKE(l->key_path));
    json_decref(TAKE(l->shared));
    l->created = false;
    if (rc < 0)
        *err = first;
    return rc;
}

static int
libvirt_create(struct provider *p, const struct cluster_spec *spec,
               struct error *err)
{
    struct libvirt *l = p->state;
    struct error ignored;

    assert(!l->created);
    l->architecture = architecture_of_guests(err);
    if (l->architecture == NULL ||
        runtime_dir_check(spec->runtime_dir, err) < 0 ||
        (l->image_dir == NULL &&
         image_provide(spec->packages, &l->image_dir, err) < 0) ||
        (spec->check_image != NULL &&
         spec->check_image(spec->params, l->image_dir, err) < 0) ||
        libvirt_check_image(l->image_dir, err) < 0 ||
        (l->connection.conn == NULL &&
         libvirt_connection_open(&l->connection, l->uri, err) < 0))
        return -1;
    forwards_init(&l->to_nodes, false);
    l->cluster->dialer = &l->to_nodes.dialer;
    l->created = true;
    if (libvirt_prepare(l, spec, err) < 0 ||
        libvirt_boot_all(l, p->clock, spec->given_up, err) < 0) {
        if (libvirt_destroy(p, &ignored) < 0)
            log_warning("provider", "%s, continuing", ignored.text);
        return -1;
    }
    return 0;
}

/* By the forwards of its QEMUs, which outlive the driver. */
static int
libvirt_attach(struct provider *p, const json_t *saved, struct error *err)
{
    struct libvirt *l = xcalloc(1, sizeof(*l));

    l->provider = p;
    l->cluster = &p->cluster;
    forwards_init(&l->to_nodes, false);
    if (!forwards_from_json(&l->to_nodes, json_object_get(saved, "forwards"))) {
        free(l);
        return error_set(err, ERROR_CONFIG, "damaged list of forwards");
    }
    p->cluster.dialer = &l->to_nodes.dialer;
    p->state = l;
    return 0;
}

static int
libvirt_wake(struct provider *p, unsigned node, struct error *err)
{
    CLEANUP_FREE char *name = libvirt_domain_name(&p->cluster, node);
    int pid, fd = orphans_open_machine(name, &pid, err);

    if (fd < 0)
        return fd == ORPHAN_NONE ? 0 : -1;
    syscall(SYS_pidfd_send_signal, fd, SIGCONT, NULL, 0);
    close(fd);
    return 0;
}

static int
libvirt_power_off(struct provider *p, unsigned node, struct error *err)
{
    struct libvirt *l = p->state;
    struct link_set links = {{0}};

    assert(l->created && node < l->cluster->node_count);
    if (libvirt_stop_domain(&l->nodes[node], err) < 0)
        return -1;
    /* What still waits for the dead machine is not for its successor. */
    for (unsigned peer = 0; peer < switch_port_count(l->fabric); peer++)
        link_set_add_both(&links, node, peer);
    switch_purge(l->fabric, &links);
    return 0;
}

static int
libvirt_power_on(struct provider *p, unsigned node, struct error *err)
{
    struct libvirt *l = p->state;

    assert(l->created && node < l->cluster->node_count);
    if (l->nodes[node].machine.domain != NULL &&
        virDomainIsActive(l->nodes[node].machine.domain) == 1)
        return 0;
    if (libvirt_stop_domain(&l->nodes[node], err) < 0)
        return -1;
    return libvirt_start_domain(l, node, signals_abandoned, err);
}

/* A new platter has none of the old one's rules. */
static int
libvirt_empty_node(struct libvirt *l, unsigned index, struct error *err)
{
    struct libvirt_node *n = &l->nodes[index];
    CLEANUP_FREE char *console = libvirt_console_path(l, index);

    if (libvirt_power_off(l->provider, index, err) < 0 ||
        platter_stop(&n->machine.platter, err) < 0)
        return -1;
    unlink(console);
    unlink(n->data_path);
    if (guest_make_disk(n->data_path, l->size.data_disk_mib, err) < 0)
        return -1;
    return libvirt_start_platter(l, index, err);
}

/* The reports of earlier power cuts go, too. */
static int
libvirt_reset(struct provider *p, bool (*cancelled)(void), struct error *err)
{
    struct libvirt *l = p->state;
    glob_t found;

    if (dir_glob(p->cluster.runtime_dir, "n*-data-cuts/cut-*.txt", &found) ==
        0) {
        for (size_t i = 0; i < found.gl_pathc; i++)
            unlink(found.gl_pathv[i]);
        globfree(&found);
    }
    if (!l->restores)
        return provider_reset_by_reboot(p, cancelled, err);
    for (unsigned i = 0; i < p->cluster.node_count; i++)
        if (libvirt_empty_node(l, i, err) < 0)
            return error_wrap(err, "node %s", p->cluster.nodes[i].name);
    if (shared_disk_update(l->cluster, l->shared, err) < 0)
        return -1;
    return libvirt_boot_all(l, p->clock, cancelled, err);
}

static void
libvirt_close(struct provider *p)
{
    struct libvirt *l = p->state;
    struct error err = {0};

    if (libvirt_destroy(p, &err) < 0)
        log_warning("provider", "%s, continuing", err.text);
    libvirt_connection_close(&l->connection);
    free(l->uri);
    free(l->image_dir);
    free(l);
}

/* ---- evidence ---- */

/* The console, and what each power cut of the node's disk let survive. */
static int
libvirt_collect(struct provider *p, unsigned node, const char *dir,
                struct error *err)
{
    const struct libvirt *l = p->state;
    CLEANUP_FREE char *console = libvirt_console_path(l, node);
    CLEANUP_FREE char *to = xasprintf("%s/" PROVIDER_CONSOLE, dir);
    CLEANUP_FREE char *cuts =
        xasprintf("%s/n%u-data-cuts", l->cluster->runtime_dir, node + 1);

    return runtime_dir_copy_out(console, to, err) < 0
               ? -1
               : runtime_dir_copy_all(cuts, "cut-*.txt", dir, err);
}

static json_t *
libvirt_facts(struct provider *p)
{
    const struct libvirt *l = p->state;
    const char *image = l->image_dir == NULL ? "" : strrchr(l->image_dir, '/');
    char reason[256];
    bool kvm =
        provider_probe_accelerator(reason, sizeof(reason)) == ACCELERATOR_KVM;

    return json_pack("{s:s, s:s, s:I}", "accelerator", kvm ? "kvm" : "tcg",
                     "image", image[0] == '/' ? image + 1 : image,
                     MACHINE_BOOT_FACT, (json_int_t)(l->boot_ns / NS_PER_MS));
}

static struct fabric_switch *
libvirt_fabric(struct provider *p)
{
    return ((struct libvirt *)p->state)->fabric;
}

bool
libvirt_allows(struct provider *p, enum machine_act act)
{
    const struct libvirt *l = p->state;

    if (act != MACHINE_PLATTER)
        return true;
    return l->created ? l->nodes[0].machine.platter.pid != 0 : l->uri == NULL;
}

struct libvirt_machine *
libvirt_machine_of(struct provider *p, unsigned node)
{
    struct libvirt *l = p->state;

    assert(l->created && node < l->cluster->node_count);
    return &l->nodes[node].machine;
}

const struct provider_ops provider_libvirt_ops = {
    .name = "libvirt",
    .description = "virtual machines by QEMU through libvirt on this host",
    .traits = LIBVIRT_TRAITS,
    .remote = &remote_ssh_ops,
    .checks = libvirt_checks,
    .open = libvirt_open,
    .create = libvirt_create,
    .attach = libvirt_attach,
    .power_off = libvirt_power_off,
    .power_on = libvirt_power_on,
    .reset = libvirt_reset,
    .apply_addresses = libvirt_apply_addresses,
    .destroy = libvirt_destroy,
    .close = libvirt_close,
    .collect = libvirt_collect,
    .facts = libvirt_facts,
    .fabric = libvirt_fabric,
    .machine = &libvirt_machine_ops,
    .wake = libvirt_wake,
    .recover = libvirt_recover,
};
