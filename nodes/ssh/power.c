/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Power through the user's commands, and the standstill at a violation.  The
 * file RUNTIME_DIR/nK/off is written before a host is switched off, so that the
 * cleanup after a dead driver switches it on again.
 */
#include "config.h"

#include "base/file.h"
#include "base/json-get.h"
#include "base/process.h"
#include "nodes/ssh/provider.h"

#define SSH_POWER_NS (120 * NS_PER_S)
#define SSH_BOOT_NS (600 * NS_PER_S)  /* a server's firmware takes minutes */
#define SSH_SILENCE_NS (5 * NS_PER_S) /* then a host counts as off */
#define SSH_POWER_POLL_NS (500 * NS_PER_MS)

/* ---- power ---- */

static char *
ssh_off_path(const struct ssh *s, unsigned node)
{
    return xasprintf("%s/off",
                     s->provider->cluster.nodes[node].endpoint.directory);
}

/* After that, the silence of a host means nothing. */
static int
ssh_check_given_up(const struct ssh *s, struct error *err)
{
    bool (*given_up)(void) = s->way.hosts.given_up;

    return given_up != NULL && given_up()
               ? error_set(err, ERROR_TRANSIENT, "interrupted")
               : 0;
}

static int
ssh_switch(const struct ssh *s, unsigned node, const char *key,
           struct error *err)
{
    const struct ssh_settings *settings = &s->way.hosts.settings;
    CLEANUP_FREE char *host =
        xasprintf("ORDEAL_HOST=%s", settings->hosts[node]);
    CLEANUP_FREE char *name = xasprintf("ORDEAL_NODE=n%u", node + 1);
    const char *const argv[] = {
        "env", host, name, "sh", "-c", json_get_string(settings->json, key),
        NULL};

    if (settings->power_off == NULL)
        return error_set(err, ERROR_CONFIG, "$ORDEAL_SSH has no '%s'", key);
    if (ssh_check_given_up(s, err) < 0)
        return -1;
    return process_must(argv, SSH_POWER_NS, err) < 0
               ? error_wrap(err, "%s", key)
               : 0;
}

int
ssh_power_off(struct provider *p, unsigned node, struct error *err)
{
    struct ssh *s = p->state;
    CLEANUP_FREE char *path = ssh_off_path(s, node);
    int64_t deadline_ns = clock_now_ns(p->clock) + SSH_POWER_NS;

    if (path_exists(path))
        return 0;
    if (file_write_atomic(path, "", 0, 0600, err) < 0 ||
        ssh_switch(s, node, "power_off", err) < 0)
        return -1;
    while (ssh_host_answers(&s->way.hosts, node, SSH_SILENCE_NS)) {
        if (clock_now_ns(p->clock) >= deadline_ns)
            return error_set(err, ERROR_ENVIRONMENT,
                             "the host still answers after 'power_off'");
        clock_sleep_ns(p->clock, SSH_POWER_POLL_NS);
    }
    ssh_link_disconnect(s->way.links[node]);
    return ssh_check_given_up(s, err);
}

int
ssh_switch_on(struct ssh *s, unsigned node, struct error *err)
{
    CLEANUP_FREE char *path = ssh_off_path(s, node);
    struct clock *clock = s->provider->clock;
    int64_t deadline_ns = clock_now_ns(clock) + SSH_BOOT_NS;

    if (!path_exists(path))
        return 0;
    if (!ssh_host_answers(&s->way.hosts, node, SSH_SILENCE_NS) &&
        ssh_switch(s, node, "power_on", err) < 0)
        return -1;
    while (!ssh_host_answers(&s->way.hosts, node, SSH_LOGIN_NS)) {
        if (ssh_check_given_up(s, err) < 0)
            return -1;
        if (clock_now_ns(clock) >= deadline_ns)
            return error_set(err, ERROR_ENVIRONMENT,
                             "the host does not answer after 'power_on'");
        clock_sleep_ns(clock, SSH_POWER_POLL_NS);
    }
    unlink(path);
    return 0;
}

int
ssh_power_on(struct provider *p, unsigned node, struct error *err)
{
    struct ssh *s = p->state;

    return ssh_switch_on(s, node, err) < 0
               ? -1
               : ssh_host_resume(&s->way.hosts, node, err);
}

static int
ssh_look(struct provider *p, unsigned node, struct machine_view *ret,
         struct error *err)
{
    bool on = ssh_host_answers(&((struct ssh *)p->state)->way.hosts, node,
                               SSH_SILENCE_NS);

    *ret = (struct machine_view){.state = on ? MACHINE_RUNNING : MACHINE_OFF};
    snprintf(ret->status, sizeof(ret->status), "%s",
             on ? "answers SSH" : "does not answer SSH");
    return on ? 0 : ssh_check_given_up(p->state, err);
}

/* ---- the standstill at a violation ---- */

/* The timers that heal faults keep running. */
static int
ssh_pause(struct provider *p, unsigned node, struct error *err)
{
    return ssh_run_in_node(
        p, node,
        "svc status | grep '\"state\":\"running\"' | cut -d'\"' -f4 |\n"
        "  grep -v '^ordeal-' | tee -a /run/ordeal/paused |\n"
        "  while read -r name; do svc signal \"$name\" STOP || :; done\n",
        err);
}

static int
ssh_resume(struct provider *p, unsigned node, struct error *err)
{
    return ssh_run_in_node(p, node,
                           "for name in $(cat /run/ordeal/paused); do\n"
                           "  svc signal \"$name\" CONT\n"
                           "done; rm -f /run/ordeal/paused\n",
                           err);
}

const struct machine_ops ssh_machine_ops = {
    .look = ssh_look,
    .kill = ssh_power_off,
    .pause = ssh_pause,
    .resume = ssh_resume,
};
