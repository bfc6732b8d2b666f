/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The provider of local nodes (local-node.h): no virtual machine, no image, no
 * privilege, and ready in a fraction of a second.
 *
 *   nodes and hosts of clients --packet sockets--> switch thread
 *
 * Happy path: node n1 has RUNTIME_DIR/n1 for its data, console and pid.  Power
 * off takes the cable out first, so that peers see silence, as they do when a
 * machine loses power, and not connections that end in good order.
 *
 * Failure modes: whatever fails in create() ends all of it.  Nodes end with
 * this process: recover() finds files alone, or waits for processes that are
 * about to end.
 */
#include "config.h"

#include <arpa/inet.h>
#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/process.h"
#include "base/self.h"
#include "devices/datafs/copy.h"
#include "devices/datafs/datafs.h"
#include "nodes/client-hosts.h"
#include "nodes/cluster.h"
#include "nodes/guest-files.h"
#include "nodes/host-limits.h"
#include "nodes/local-node.h"
#include "nodes/machine.h"
#include "nodes/runtime-dir.h"
#include "remote/local.h"

#define LOCAL_END_TIMEOUT_NS (10 * NS_PER_S)
#define LOCAL_END_POLL_NS (5 * NS_PER_MS)
#define LOCAL_PACKAGE_TIMEOUT_NS (10 * NS_PER_S)

struct local {
    struct dialer dialer;
    struct cluster *cluster; /* the provider's */
    bool created;            /* by this process; else it is attached */
    unsigned client_host_count;
    struct client_hosts *clients;
    struct fabric_switch *fabric;
    pthread_mutex_t lock; /* dial against power operations; guards: */
    struct namespace_port *nodes[NODE_COUNT_MAX]; /* NULL: off */
    pid_t joined[NODE_COUNT_MAX]; /* attached: whose network 'nodes' is */
    char *begin_with;             /* DIR/n1/data ...; NULL: empty */
    char *disk_logs;              /* DIR/n1/disk.log ...; NULL: none */
    int64_t disk_zero_ns;         /* when their times begin */
    bool clocks;                  /* struct cluster_spec */
    bool loses;                   /* a power cut, what was not flushed: */
    struct datafs data[NODE_COUNT_MAX];
    uint64_t cut_count[NODE_COUNT_MAX];
};

/* ---- reaching a node ---- */

/* Another process made the node, and may have powered it off and on since. */
static int
local_join(struct local *l, unsigned node, struct error *err)
{
    CLEANUP_FREE char *program = self_find_program(NAMESPACE_PROGRAM);
    pid_t pid;

    if (!local_find_process(l->cluster->nodes[node].endpoint.directory, &pid))
        pid = 0;
    if (pid == l->joined[node])
        return 0;
    namespace_port_free(TAKE(l->nodes[node]));
    l->joined[node] = 0;
    if (pid == 0)
        return 0;
    l->nodes[node] = namespace_port_join(program, pid, err);
    if (l->nodes[node] == NULL)
        return -1;
    l->joined[node] = pid;
    return 0;
}

/* A socket in the node; -2: it is off. */
static int
local_socket(struct local *l, unsigned node, struct error *err)
{
    pid_t ignored;
    int fd = -2;

    pthread_mutex_lock(&l->lock);
    if (!l->created && local_join(l, node, err) < 0)
        fd = -1;
    else if (l->nodes[node] != NULL)
        fd = namespace_port_socket(l->nodes[node], SOCK_STREAM, err);
    pthread_mutex_unlock(&l->lock);
    /* It may have ended by itself. */
    return fd == -1 && !local_find_process(
                           l->cluster->nodes[node].endpoint.directory, &ignored)
               ? -2
               : fd;
}

static int
local_dial(struct dialer *d, unsigned node, uint16_t port, int from,
           int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    struct local *l = (struct local *)d;
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(port)};
    int fd;

    if (from != DIAL_FROM_DRIVER && l->clients == NULL)
        return error_set(err, ERROR_ENVIRONMENT,
                         "only the process that made this cluster can dial "
                         "from its client hosts");
    if (from != DIAL_FROM_DRIVER)
        return client_hosts_dial(l->clients, (unsigned)from, node, port,
                                 timeout_ns, ret, err);
    fd = local_socket(l, node, err);
    if (fd == -1)
        return error_wrap(err, "node n%u", node + 1);
    inet_pton(AF_INET, node_address(&l->cluster->nodes[node]), &to.sin_addr);
    if (fd < 0)
        *ret = (struct dial_answer){.outcome = DIAL_SILENT, .fd = -1};
    else if (dial_connect(fd, &to, timeout_ns, ret, err) < 0)
        return -1;
    ret->trusted = true;
    return 0;
}

/* The driver's is the node's own network, which no fault cuts. */
static bool
local_way(struct dialer *d, unsigned node, uint16_t port, int from,
          struct dial_way *ret)
{
    struct local *l = (struct local *)d;
    const struct node *n = &l->cluster->nodes[node];

    if (from != DIAL_FROM_DRIVER) {
        if (l->clients != NULL)
            client_hosts_way(l->clients, (unsigned)from, node, port, ret);
        return l->clients != NULL;
    }
    snprintf(ret->address, sizeof(ret->address), "%s", node_address(n));
    ret->port = port;
    return local_find_process(n->endpoint.directory, &ret->network);
}

/* ---- open, attach ---- */

static void
local_new(struct provider *p)
{
    struct local *l = xcalloc(1, sizeof(*l));

    l->dialer.dial = local_dial;
    l->dialer.way = local_way;
    l->cluster = &p->cluster;
    pthread_mutex_init(&l->lock, NULL);
    p->state = l;
}

static int
local_open(struct provider *p, const json_t *params, struct error *err)
{
    static const char *const keys[] = {NODE_SIZE_KEYS, "data", "disk_logs",
                                       "disk_zero_ns", NULL};
    const char *data = NULL, *logs = NULL;
    struct node_size ignored; /* they share what this host has */
    struct local *l;

    if (params_check_keys(params, keys, err) < 0 ||
        params_string(params, "data", &data, err) < 0 ||
        params_string(params, "disk_logs", &logs, err) < 0 ||
        provider_node_size(params, &ignored, err) < 0)
        return -1;
    local_new(p);
    l = p->state;
    l->begin_with = data == NULL ? NULL : xstrdup(data);
    l->disk_logs = logs == NULL ? NULL : xstrdup(logs);
    l->disk_zero_ns = json_get_int(params, "disk_zero_ns");
    return 0;
}

static int
local_attach(struct provider *p, const json_t *saved, struct error *err)
{
    local_new(p);
    p->cluster.dialer = &((struct local *)p->state)->dialer;
    return 0;
}

/* ---- nodes ---- */

/* The node and what serves its data; NULL: neither. */
static struct namespace_port *
local_start_node(struct local *l, unsigned index, struct error *err)
{
    const struct node *n = &l->cluster->nodes[index];
    struct local_node_config c = {
        .name = n->name,
        .dir = n->endpoint.directory,
        .shared_dir = l->cluster->shared_dir,
        .nodes = l->cluster->nodes,
        .index = index,
        .node_count = l->cluster->node_count,
        .client_host_count = l->client_host_count,
        .clock = l->clocks,
    };
    CLEANUP_FREE char *log =
        l->disk_logs == NULL
            ? NULL
            : xasprintf("%s/%s/disk.log", l->disk_logs, c.name);
    const struct datafs_record record = {log, l->disk_zero_ns};
    struct namespace_port *port;

    if (l->loses &&
        datafs_start(&l->data[index], c.dir, &record, &c.data_socket, err) < 0)
        return NULL;
    port = local_node_start(&c, err);
    if (l->loses)
        close(c.data_socket);
    if (port == NULL)
        datafs_stop(&l->data[index]);
    return port;
}

static int
local_start(struct local *l, unsigned index, struct error *err)
{
    const struct node *n = &l->cluster->nodes[index];
    struct namespace_port *port = local_start_node(l, index, err);

    if (port == NULL)
        return error_wrap(err, "node %s", n->name);
    if (l->fabric != NULL)
        switch_plug(l->fabric, index, namespace_port_fd(port));
    pthread_mutex_lock(&l->lock);
    l->nodes[index] = port;
    pthread_mutex_unlock(&l->lock);
    return 0;
}

/* Ends its processes, not what serves its data.  Off already is fine. */
static void
local_end(struct local *l, unsigned node)
{
    struct link_set links = {{0}};
    struct namespace_port *port;

    if (l->fabric != NULL) {
        switch_plug(l->fabric, node, -1);
        for (unsigned i = 0; i < switch_port_count(l->fabric); i++)
            link_set_add_both(&links, node, i);
        switch_purge(l->fabric, &links);
    }
    datafs_power_off(&l->data[node]);
    pthread_mutex_lock(&l->lock);
    port = TAKE(l->nodes[node]);
    pthread_mutex_unlock(&l->lock);
    local_node_kill(port);
}

static void
local_stop(struct local *l, unsigned node)
{
    local_end(l, node);
    datafs_stop(&l->data[node]);
}

/* What the node finds when it starts first. */
static int
local_make_data(const struct local *l, const char *name, const char *to,
                struct error *err)
{
    CLEANUP_FREE char *from = NULL;

    if (l->begin_with == NULL)
        return dir_make(to, 0755, err);
    from = xasprintf("%s/%s/data", l->begin_with, name);
    return datafs_copy_tree(from, to, err);
}

static int
local_describe_node(struct local *l, unsigned index, struct error *err)
{
    struct node *n = &l->cluster->nodes[index];
    CLEANUP_FREE char *dir =
        xasprintf("%s/n%u", l->cluster->runtime_dir, index + 1);
    CLEANUP_FREE char *data = xasprintf("%s/" DATAFS_DATA, dir);

    n->index = index;
    snprintf(n->name, sizeof(n->name), "n%u", index + 1);
    guest_address(index, n->cluster_address);
    snprintf(n->cluster_interface, sizeof(n->cluster_interface), "cluster");
    n->endpoint = (struct endpoint){.node = xstrdup(n->name),
                                    .directory = xstrdup(dir),
                                    .user = xstrdup(""),
                                    .private_key_path = xstrdup(""),
                                    .host_key = xstrdup("")};
    l->cluster->node_count = index + 1;
    if (dir_make(dir, 0700, err) < 0)
        return -1;
    return local_make_data(l, n->name, data, err);
}

/* ---- the cluster ---- */

static bool
local_has_package(const char *package)
{
    const char *const argv[] = {"dpkg-query",          "-W",    "-f",
                                "${db:Status-Status}", package, NULL};
    const struct process_options o = {.output_max = 256};
    CLEANUP(process_result_release) struct process_result result;
    struct error ignored;
    int64_t deadline_ns =
        clock_now_ns(clock_monotonic()) + LOCAL_PACKAGE_TIMEOUT_NS;

    process_result_init(&result);
    return process_run(argv, &o, deadline_ns, &result, &ignored) == 0 &&
           strcmp(buf_text(&result.out), "installed") == 0;
}

/* Nodes see this host's root. Where dpkg does not manage it, the daemon's start
 * will tell. */
static int
local_check_package(const char *package, struct error *err)
{
    if (local_has_package(package) || !local_has_package("dpkg"))
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "nodes on this host need the Debian package %s; fix: "
                     "apt-get install %s",
                     package, package);
}

static int
local_start_fabric(struct local *l, struct error *err)
{
    struct switch_port_config ports[SWITCH_PORT_COUNT_MAX] = {0};
    unsigned count = l->cluster->node_count;

    for (unsigned i = 0; i < count; i++) {
        ports[i].kind = SWITCH_PORT_PACKET;
        ports[i].fd = namespace_port_fd(l->nodes[i]);
        guest_mac(true, i, ports[i].mac);
    }
    if (l->clients != NULL)
        client_hosts_ports(l->clients, ports + count);
    l->fabric = switch_new(ports, count + l->client_host_count, err);
    return l->fabric == NULL ? -1 : switch_start(l->fabric, err);
}

static int
local_make_clients(struct local *l, const struct cluster_spec *spec,
                   struct error *err)
{
    CLEANUP_FREE char *program = self_find_program(NAMESPACE_PROGRAM);

    if (spec->client_host_count == 0)
        return 0;
    l->clients = client_hosts_new(program, spec->client_host_count,
                                  spec->node_count, err);
    if (l->clients == NULL)
        return -1;
    client_hosts_describe(l->clients, l->cluster);
    return 0;
}

/* What recover() looks for is written before anything starts. */
static int
local_make(struct local *l, const struct cluster_spec *spec, struct error *err)
{
    struct error ignored;

    for (size_t i = 0; spec->packages != NULL && spec->packages[i] != NULL; i++)
        if (local_check_package(spec->packages[i], err) < 0)
            return -1;
    snprintf(l->cluster->shared_dir, sizeof(l->cluster->shared_dir),
             "%s/shared", l->cluster->runtime_dir);
    if (dir_make(l->cluster->shared_dir, 0755, err) < 0)
        return -1;
    for (unsigned i = 0; i < spec->node_count; i++)
        if (local_describe_node(l, i, err) < 0)
            return -1;
    if (cluster_save(l->cluster, "local", json_object(), err) < 0)
        return -1;
    l->client_host_count = spec->client_host_count;
    l->clocks = spec->clocks;
    l->loses = datafs_check(&ignored) == 0;
    for (unsigned i = 0; i < spec->node_count; i++) {
        if (spec->given_up != NULL && spec->given_up())
            return error_set(err, ERROR_ENVIRONMENT, "interrupted");
        if (local_start(l, i, err) < 0)
            return -1;
    }
    if (local_make_clients(l, spec, err) < 0)
        return -1;
    return local_start_fabric(l, err);
}

static int
local_destroy(struct provider *p, struct error *err)
{
    struct local *l = p->state;

    if (!l->created)
        return 0;
    for (unsigned i = 0; i < l->cluster->node_count; i++)
        local_stop(l, i);
    switch_free(TAKE(l->fabric));
    client_hosts_free(TAKE(l->clients));
    l->created = false;
    return runtime_dir_remove(l->cluster->runtime_dir, err);
}

static int
local_create(struct provider *p, const struct cluster_spec *spec,
             struct error *err)
{
    struct local *l = p->state;
    struct error ignored;

    assert(!l->created);
    if (runtime_dir_check(spec->runtime_dir, err) < 0)
        return -1;
    p->cluster.dialer = &l->dialer;
    l->created = true;
    if (local_make(l, spec, err) == 0)
        return 0;
    local_destroy(p, &ignored);
    return -1;
}

static int
local_power_off(struct provider *p, unsigned node, struct error *err)
{
    struct local *l = p->state;

    assert(l->created && node < p->cluster.node_count);
    local_stop(l, node);
    return 0;
}

static int
local_power_on(struct provider *p, unsigned node, struct error *err)
{
    struct local *l = p->state;
    pid_t ignored;

    assert(l->created && node < p->cluster.node_count);
    if (local_find_process(p->cluster.nodes[node].endpoint.directory, &ignored))
        return 0;
    local_stop(l, node);
    return local_start(l, node, err);
}

static int
local_reset(struct provider *p, bool (*cancelled)(void), struct error *err)
{
    struct local *l = p->state;

    assert(l->created);
    for (unsigned i = 0; i < p->cluster.node_count; i++)
        local_stop(l, i);
    for (unsigned i = 0; i < p->cluster.node_count; i++) {
        const char *dir = p->cluster.nodes[i].endpoint.directory;
        CLEANUP_FREE char *data = xasprintf("%s/" DATAFS_DATA, dir);

        l->cut_count[i] = 0;
        if (dir_remove(dir, err) < 0 || dir_make(dir, 0700, err) < 0 ||
            local_make_data(l, p->cluster.nodes[i].name, data, err) < 0 ||
            local_start(l, i, err) < 0)
            return -1;
    }
    return 0;
}

static int
local_apply_addresses(struct provider *p, struct error *err)
{
    struct local *l = p->state;

    if (client_hosts_update_neighbours(l->clients, err) < 0)
        return -1;
    return cluster_save(l->cluster, "local", json_object(), err);
}

static char *
local_console(struct provider *p, unsigned node, size_t *ret_len,
              struct error *err)
{
    CLEANUP_FREE char *path = xasprintf(
        "%s/" LOCAL_NODE_CONSOLE, p->cluster.nodes[node].endpoint.directory);

    return file_read(path, LOCAL_NODE_CONSOLE_BYTES_MAX, ret_len, err);
}

/* ---- power cuts ---- */

static int
local_look(struct provider *p, unsigned node, struct machine_view *ret,
           struct error *err)
{
    pid_t ignored;

    *ret = (struct machine_view){
        .state = local_find_process(p->cluster.nodes[node].endpoint.directory,
                                    &ignored)
                     ? MACHINE_RUNNING
                     : MACHINE_OFF};
    return 0;
}

static bool
local_loses(struct provider *p)
{
    return ((struct local *)p->state)->loses;
}

/* Answers that the node sends until its last process has ended reach no client.
 */
static int
local_cut(struct provider *p, unsigned node, const struct cut_spec *spec,
          struct cut_result *ret, struct error *err)
{
    struct local *l = p->state;
    CLEANUP_FREE char *list = xasprintf(
        "%s/cut-%" PRIu64 ".txt", p->cluster.nodes[node].endpoint.directory,
        l->cut_count[node] + 1);

    local_end(l, node);
    if (datafs_cut(&l->data[node], spec, list, ret, err) < 0)
        return -1;
    ret->generation = ++l->cut_count[node] + 1; /* as a platter counts */
    return 0;
}

static int
local_slow_flushes(struct provider *p, unsigned node, int64_t latency_ns,
                   struct error *err)
{
    struct local *l = p->state;

    if (latency_ns == 0 && l->data[node].dir == NULL)
        return 0; /* it is off */
    return datafs_slow_flushes(&l->data[node], latency_ns, err);
}

static const struct machine_ops local_machine_ops = {
    .look = local_look,
    .console = local_console,
    .loses = local_loses,
    .cut = local_cut,
    .slow_flushes = local_slow_flushes,
};

static int
local_check_trait(enum node_trait trait, struct error *err)
{
    return trait == NODE_LOSES || trait == NODE_FILES ? datafs_check(err) : 0;
}

static void
local_close(struct provider *p)
{
    struct local *l = p->state;
    struct error ignored;

    local_destroy(p, &ignored);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        namespace_port_free(l->nodes[i]); /* joined */
    pthread_mutex_destroy(&l->lock);
    free(l->begin_with);
    free(l->disk_logs);
    free(l);
}

static struct fabric_switch *
local_fabric(struct provider *p)
{
    return ((struct local *)p->state)->fabric;
}

/* ---- what it needs, what it knows ---- */

static void
local_check_program(const char *program, const char *package,
                    struct diagnosis *ret)
{
    CLEANUP_FREE char *file = process_find_program(program);
    CLEANUP_FREE char *fix =
        xasprintf("%s install %s", host_package_manager(), package);
    CLEANUP_FREE char *own = xasprintf("/usr/sbin/%s", program);

    /* In the node's PATH, if not in that of this user. */
    if (file == NULL && path_exists(own))
        diagnosis_ok(ret, "%s", own);
    else if (file == NULL)
        diagnosis_fail(ret, fix, "no %s in PATH", program);
    else
        diagnosis_ok(ret, "%s", file);
}

static void
local_check_bubblewrap(struct provider *p, struct diagnosis *ret)
{
    local_check_program("bwrap", "bubblewrap", ret);
}

/* Faults are scripts for these two. */
static void
local_check_busybox(struct provider *p, struct diagnosis *ret)
{
    local_check_program("busybox", "busybox", ret);
}

static void
local_check_nftables(struct provider *p, struct diagnosis *ret)
{
    local_check_program("nft", "nftables", ret);
}

/* Without them all else works. */
static void
local_check_power(struct provider *p, struct diagnosis *ret)
{
    struct error err = {0};

    if (datafs_check(&err) == 0) {
        diagnosis_ok(ret, "a power cut loses what was not flushed (FUSE)");
        return;
    }
    diagnosis_fail(ret,
                   "make FUSE usable; a container needs --device /dev/fuse",
                   "no power cuts and no crash walk: %s", err.text);
    ret->ok = true;
}

static const struct provider_check local_checks[] = {
    {"bubblewrap", true, local_check_bubblewrap},
    {"busybox", true, local_check_busybox},
    {"nftables", true, local_check_nftables},
    {"power", false, local_check_power},
    {"open files", false, host_check_open_files},
    {"ulimit", false, host_check_ulimit},
    {"inotify", false, host_check_inotify},
    {NULL, false, NULL},
};

static int
local_collect(struct provider *p, unsigned node, const char *dir,
              struct error *err)
{
    CLEANUP_FREE char *to = xasprintf("%s/" PROVIDER_CONSOLE, dir);
    size_t len = 0;
    CLEANUP_FREE char *text = local_console(p, node, &len, err);

    if (text == NULL || file_write_atomic(to, text, len, 0644, err) < 0)
        return -1;
    return runtime_dir_copy_all(p->cluster.nodes[node].endpoint.directory,
                                "cut-*.txt", dir, err);
}

/* ---- recover ---- */

/* Nodes end when their driver does; a moment may lie between. */
static bool
local_all_ended(void *ctx)
{
    bool ended = true;

    for (unsigned i = 0; i < NODE_COUNT_MAX; i++) {
        CLEANUP_FREE char *dir = xasprintf("%s/n%u", (const char *)ctx, i + 1);
        pid_t pid;

        if (local_find_process(dir, &pid)) {
            kill(pid, SIGKILL);
            ended = false;
        }
    }
    return ended;
}

static int
local_recover(const char *runtime_dir, struct error *err)
{
    struct clock *clock = clock_monotonic();
    int left = runtime_dir_is_left(runtime_dir, err);

    if (left <= 0)
        return left;
    if (!clock_poll(clock, clock_now_ns(clock) + LOCAL_END_TIMEOUT_NS,
                    LOCAL_END_POLL_NS, local_all_ended, (void *)runtime_dir))
        return error_set(err, ERROR_ENVIRONMENT,
                         "processes of '%s' do not end; a container needs "
                         "'--init', so that its PID 1 reaps orphans",
                         runtime_dir);
    return runtime_dir_remove(runtime_dir, err);
}

/* clang-format off */
#define LOCAL_OPS                                                              \
    .traits = NODE_SWITCHED | NODE_LOSES | NODE_CLOCK | NODE_FILES |           \
              NODE_MOVES,                                                      \
    .machine = &local_machine_ops,                                             \
    .remote = &remote_local_ops,                                               \
    .open = local_open,                                                        \
    .create = local_create,                                                    \
    .attach = local_attach,                                                    \
    .power_off = local_power_off,                                              \
    .power_on = local_power_on,                                                \
    .reset = local_reset,                                                      \
    .apply_addresses = local_apply_addresses,                                  \
    .destroy = local_destroy,                                                  \
    .close = local_close,                                                      \
    .collect = local_collect,                                                  \
    .fabric = local_fabric,                                                    \
    .recover = local_recover
/* clang-format on */

const struct provider_ops provider_local_ops = {
    .name = "local",
    .description = "processes of this host in namespaces of their own",
    .check_trait = local_check_trait,
    .checks = local_checks,
    LOCAL_OPS,
};

/* ---- the same inside the guest of a deterministic run ---- */

bool
provider_needs_guest(const struct provider_ops *ops)
{
    return ops == &provider_deterministic_ops &&
           getenv("ORDEAL_IN_GUEST") == NULL;
}

static void
local_check_guest(struct provider *p, struct diagnosis *ret)
{
    if (provider_needs_guest(p->ops))
        diagnosis_fail(ret, "use --provider local, and then 'ordeal pin'",
                       "only 'ordeal run' takes the provider deterministic");
    else
        diagnosis_ok(ret, "inside the guest");
}

/* The guest has all traits, whatever its host has. */
static int
local_check_guest_trait(enum node_trait trait, struct error *err)
{
    (void)trait;
    (void)err;
    return 0;
}

const struct provider_ops provider_deterministic_ops = {
    .name = "deterministic",
    .description = "local nodes inside one guest, whose runs replay exactly",
    .check_trait = local_check_guest_trait,
    .checks =
        (const struct provider_check[]){{"guest", true, local_check_guest},
                                        {NULL, false, NULL}},
    LOCAL_OPS,
};
