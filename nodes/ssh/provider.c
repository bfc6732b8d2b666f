/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The provider ssh: node i runs in namespaces on host i of the user's list
 * (docs/MACHINES.md, vm-images/host.h).
 *
 * Failure modes: a host that cannot be cleaned keeps the runtime directory in
 * place for 'ordeal recover'.
 */
#include "config.h"

#include <pthread.h>
#include <string.h>

#include "base/json-get.h"
#include "base/log.h"
#include "base/params.h"
#include "base/process.h"
#include "devices/fabric/relay.h"
#include "nodes/runtime-dir.h"
#include "nodes/ssh/provider.h"

#define SSH_COLLECT_NS (5 * NS_PER_S)
#define SSH_DETOUR_NS (200 * NS_PER_MS)
/* sshd, also that of a shared jump host, drops logins beyond 10 at a time. */
#define SSH_LOGINS_MAX 8

/* ---- all hosts at once ---- */

struct ssh_job {
    struct ssh *ssh;
    ssh_work *work;
    unsigned node;
    int result;
    struct error error;
    pthread_t thread;
    bool threaded;
};

static void *
ssh_job_main(void *arg)
{
    struct ssh_job *j = arg;

    j->result = j->work(j->ssh, j->node, &j->error);
    return NULL;
}

int
ssh_each(struct ssh *s, unsigned count, ssh_work *work, struct error *err)
{
    CLEANUP_FREE struct ssh_job *jobs = xcalloc(count + 1, sizeof(*jobs));
    int result = 0;

    for (unsigned i = 0; i < count + SSH_LOGINS_MAX; i++) {
        if (i >= SSH_LOGINS_MAX && jobs[i - SSH_LOGINS_MAX].threaded)
            pthread_join(jobs[i - SSH_LOGINS_MAX].thread, NULL);
        if (i >= count)
            continue;
        jobs[i] = (struct ssh_job){.ssh = s, .work = work, .node = i};
        jobs[i].threaded =
            pthread_create(&jobs[i].thread, NULL, ssh_job_main, &jobs[i]) == 0;
        if (!jobs[i].threaded)
            ssh_job_main(&jobs[i]);
    }
    for (unsigned i = 0; i < count; i++) {
        if (jobs[i].result == 0)
            continue;
        error_wrap(&jobs[i].error, "host '%s'", s->way.hosts.settings.hosts[i]);
        if (result < 0)
            log_warning("ssh", "%s", jobs[i].error.text);
        else
            *err = jobs[i].error;
        result = -1;
    }
    return result;
}

int
ssh_run_in_node(struct provider *p, unsigned node, const char *script,
                struct error *err)
{
    const char *const argv[] = {"sh", "-c", script, NULL};
    const struct exec_options o = {.timeout_ns = SSH_LOGIN_NS};
    CLEANUP(exec_result_release) struct exec_result result;
    struct remote remote;

    exec_result_init(&result);
    provider_remote(p, node, &remote);
    if (remote_exec(&remote, argv, &o, &result, err) < 0)
        return -1;
    return result.status == 0
               ? 0
               : error_set(err, ERROR_ENVIRONMENT, "%s", buf_text(&result.err));
}

/* ---- reaching a node ---- */

/* A driver logs in again with its next program.  Another process may run none,
 * so its first dial logs in. */
static struct ssh_link *
ssh_link_for_dial(struct ssh *s, unsigned node)
{
    struct error ignored = {0};

    if (s->attached && !atomic_exchange(&s->dialed[node], true))
        ssh_link_connect(s->way.links[node],
                         clock_now_ns(clock_monotonic()) + SSH_LOGIN_NS, NULL,
                         &ignored);
    return s->way.links[node];
}

static int
ssh_dial(struct dialer *d, unsigned node, uint16_t port, int from,
         int64_t timeout_ns, struct dial_answer *ret, struct error *err)
{
    struct ssh *s = (struct ssh *)d;
    char answer = 0;
    int fd;

    if (from != DIAL_FROM_DRIVER)
        return relay_dial(s->relay, node, port, timeout_ns, ret, err);
    fd = ssh_link_open(ssh_link_for_dial(s, node), port, err);
    if (fd < 0)
        return -1;
    if (ssh_link_wait(fd, POLLIN, clock_now_ns(clock_monotonic()) + timeout_ns,
                      NULL) &&
        read(fd, &answer, 1) == 1 && answer == MUX_CONNECTED) {
        *ret = (struct dial_answer){DIAL_CONNECTED, true, fd};
        return 0;
    }
    close(fd);
    *ret = (struct dial_answer){
        answer == MUX_REFUSED ? DIAL_REFUSED : DIAL_SILENT, true, -1};
    return 0;
}

static bool
ssh_way(struct dialer *d, unsigned node, uint16_t port, int from,
        struct dial_way *ret)
{
    struct ssh *s = (struct ssh *)d;

    ssh_link_for_dial(s, node); /* a login must not use up a program's time */
    return relay_way(s->relay, node, port, from, ret);
}

/* The ports of the driver, which outlasts a process that asks for them. */
static uint16_t
ssh_host_port(struct dialer *d, unsigned node, uint16_t port)
{
    CLEANUP_FREE char *key = xasprintf("%u", port);

    return (uint16_t)json_get_int(
        json_array_get(((struct ssh *)d)->ports, node), key);
}

/* ---- open, attach, close ---- */

static struct ssh *
ssh_new(struct provider *p, const struct ssh_settings *settings)
{
    struct ssh *s = xcalloc(1, sizeof(*s));

    s->way.dialer.dial = ssh_dial;
    s->way.dialer.way = ssh_way;
    s->way.dialer.host_port = ssh_host_port;
    s->way.dialer.detour_ns = SSH_DETOUR_NS;
    s->way.hosts.settings = *settings;
    s->way.hosts.cluster = &p->cluster;
    s->provider = p;
    s->relay = relay_new(&s->way.dialer);
    p->state = s;
    return s;
}

static int
ssh_open(struct provider *p, const json_t *params, struct error *err)
{
    static const char *const keys[] = {NODE_SIZE_KEYS, NULL};
    struct ssh_settings settings;
    struct node_size size;

    if (params_check_keys(params, keys, err) < 0)
        return error_wrap(err,
                          "hosts and their settings belong in $ORDEAL_SSH");
    if (provider_node_size(params, &size, err) < 0 ||
        ssh_settings_load(&settings, err) < 0)
        return -1;
    if (json_object_get(params, "data_disk_mib") != NULL &&
        size.data_disk_mib > settings.disk_mib)
        settings.disk_mib = size.data_disk_mib;
    ssh_new(p, &settings);
    return 0;
}

int
ssh_make_links(struct ssh *s, struct error *err)
{
    struct cluster *c = &s->provider->cluster;

    c->dialer = &s->way.dialer;
    c->relay = s->relay;
    for (unsigned i = 0; i < c->node_count; i++) {
        s->way.links[i] = ssh_link_new(&s->way.hosts, i, err);
        if (s->way.links[i] == NULL)
            return -1;
    }
    return 0;
}

static void
ssh_close(struct provider *p)
{
    struct ssh *s = TAKE(p->state);

    relay_free(s->relay);
    for (unsigned i = 0; i < NODE_COUNT_MAX; i++)
        ssh_link_free(s->way.links[i]);
    ssh_settings_release(&s->way.hosts.settings);
    json_decref(s->ports);
    free(s);
}

static int
ssh_attach(struct provider *p, const json_t *saved, struct error *err)
{
    const json_t *addresses = json_object_get(saved, "addresses");
    struct ssh_settings settings;
    struct ssh_hosts *h;
    struct ssh *s;

    if (ssh_settings_parse(&settings, json_object_get(saved, "settings"), err) <
        0)
        return error_wrap(err, "cluster.json");
    s = ssh_new(p, &settings);
    h = &s->way.hosts;
    s->attached = true;
    s->ports = json_incref(json_object_get(saved, "ports"));
    snprintf(h->token, sizeof(h->token), "%s", json_get_text(saved, "token"));
    for (unsigned i = 0; i < p->cluster.node_count; i++) {
        const char *address = json_string_value(json_array_get(addresses, i));

        snprintf(h->addresses[i], sizeof(h->addresses[i]), "%s",
                 address == NULL ? "" : address);
    }
    if (strlen(h->token) != SSH_TOKEN_SIZE - 1 ||
        p->cluster.node_count > settings.host_count)
        error_set(err, ERROR_CONFIG, "cluster.json is damaged");
    else if (ssh_make_links(s, err) == 0)
        return 0;
    ssh_close(p);
    return -1;
}

/* ---- destroy, recover ---- */

static int
ssh_remove_node(struct ssh *s, unsigned node, struct error *err)
{
    return ssh_switch_on(s, node, err) < 0
               ? -1
               : ssh_host_remove(&s->way.hosts, node, err);
}

int
ssh_destroy(struct provider *p, struct error *err)
{
    struct ssh *s = p->state;

    if (s->left.kind != ERROR_NONE) {
        *err = s->left;
        return -1;
    }
    if (!s->installed)
        return 0;
    s->way.hosts.given_up = NULL; /* no signal ends a removal */
    for (unsigned i = 0; i < p->cluster.node_count; i++)
        ssh_link_disconnect(s->way.links[i]);
    if (ssh_each(s, p->cluster.node_count, ssh_remove_node, err) < 0)
        return -1;
    s->installed = false;
    return runtime_dir_remove(p->cluster.runtime_dir, err);
}

static int
ssh_recover(const char *runtime_dir, struct error *err)
{
    int result = runtime_dir_is_left(runtime_dir, err);
    struct provider p;

    if (result <= 0)
        return result;
    if (provider_attach(&p, runtime_dir, clock_monotonic(), err) < 0)
        return -1;
    ((struct ssh *)p.state)->installed = true;
    result = ssh_destroy(&p, err);
    provider_close(&p);
    return result;
}

/* ---- reset ---- */

static int
ssh_reset_node(struct ssh *s, unsigned node, struct error *err)
{
    return ssh_host_reset(&s->way.hosts, node, err);
}

static int
ssh_reset(struct provider *p, bool (*cancelled)(void), struct error *err)
{
    return ssh_each(p->state, p->cluster.node_count, ssh_reset_node, err);
}

/* ---- what it needs, what it knows ---- */

static int
ssh_collect(struct provider *p, unsigned node, const char *dir,
            struct error *err)
{
    CLEANUP_FREE char *to = xasprintf("%s/" PROVIDER_CONSOLE, dir);
    struct remote remote;

    provider_remote(p, node, &remote);
    return remote_open(&remote, clock_now_ns(p->clock) + SSH_COLLECT_NS, err) <
                   0
               ? -1
               : remote_get(&remote, "/data/console", to,
                            COLLECT_FILE_BYTES_MAX, err);
}

/* Bundles are shared, so the names and addresses of the hosts stay out. */
static json_t *
ssh_facts(struct provider *p)
{
    const struct ssh_hosts *h = &((struct ssh *)p->state)->way.hosts;
    json_t *kernels = json_array();

    for (unsigned i = 0; i < p->cluster.node_count; i++)
        json_array_append_new(kernels, json_string(h->kernels[i]));
    return json_pack("{s:o, s:s}", "node_kernels", kernels, "data",
                     h->settings.data_image ? "image" : "directory");
}

static unsigned
ssh_host_count(struct provider *p)
{
    return ((struct ssh *)p->state)->way.hosts.settings.host_count;
}

/* Other defects of a host are for create to report. */
static int
ssh_check_netem(struct ssh *s, unsigned node, struct error *err)
{
    struct error later = {0};

    if (ssh_host_probe(&s->way.hosts, node, NULL, &later) < 0 ||
        s->way.hosts.has_netem[node])
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "its kernel lacks the module sch_netem; install it, or "
                     "add 'deny: [netem]' to $ORDEAL_SSH");
}

static int
ssh_check_fault(struct provider *p, const char *fault, struct error *err)
{
    return strcmp(fault, "netem") == 0
               ? ssh_each(p->state, ssh_host_count(p), ssh_check_netem, err)
               : 0;
}

static void
ssh_check_client(struct provider *p, struct diagnosis *ret)
{
    CLEANUP_FREE char *file = process_find_program("ssh");

    if (file == NULL)
        diagnosis_fail(ret, "apt-get install openssh-client", "no ssh in PATH");
    else
        diagnosis_ok(ret, "%s", file);
}

static void
ssh_check_hosts(struct provider *p, struct diagnosis *ret)
{
    CLEANUP(buf_release) struct buf found = {.max = sizeof(ret->found)};
    struct ssh *s = p->state;
    const struct ssh_hosts *h = &s->way.hosts;
    struct error err = {0};

    if (ssh_probe_all(s, h->settings.host_count, &err) < 0) {
        diagnosis_fail(ret, "docs/MACHINES.md lists what a host needs", "%s",
                       err.text);
        return;
    }
    for (unsigned i = 0; i < h->settings.host_count; i++)
        buf_printf(&found, "%s%s (%s, Linux %s, %s%s)", i == 0 ? "" : ", ",
                   h->settings.hosts[i], h->addresses[i], h->kernels[i],
                   h->libcs[i], h->has_netem[i] ? "" : ", no sch_netem");
    diagnosis_ok(ret, "%s", buf_text(&found));
}

static const struct provider_check ssh_checks[] = {
    {"ssh", true, ssh_check_client},
    {"hosts", false, ssh_check_hosts},
    {NULL, false, NULL},
};

const struct provider_ops provider_ssh_ops = {
    .name = "ssh",
    .description = "your own machines, reached with OpenSSH",
    .traits =
        NODE_MACHINE | NODE_KERNEL | NODE_OUTLIVES | NODE_CLOCK | NODE_RELAYED,
    .permit_fault = ssh_settings_permit,
    .check_fault = ssh_check_fault,
    .host_count = ssh_host_count,
    .machine = &ssh_machine_ops,
    .checks = ssh_checks,
    .remote = &remote_link_ops,
    .open = ssh_open,
    .create = ssh_create,
    .attach = ssh_attach,
    .power_off = ssh_power_off,
    .power_on = ssh_power_on,
    .wake = ssh_power_on,
    .reset = ssh_reset,
    .destroy = ssh_destroy,
    .close = ssh_close,
    .collect = ssh_collect,
    .facts = ssh_facts,
    .recover = ssh_recover,
};
