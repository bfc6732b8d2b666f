/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: probe all hosts, write cluster.json, install and start the nodes,
 * and check that they reach each other.
 *
 * Failure modes: no host is changed unless all pass the probe, and a failed
 * create removes what it installed.
 */
#include "config.h"

#include <arpa/inet.h>
#include <gnu/libc-version.h>
#include <inttypes.h>
#include <string.h>

#include "base/file.h"
#include "base/log.h"
#include "base/rng.h"
#include "base/signals.h"
#include "nodes/cluster.h"
#include "nodes/guest-files.h"
#include "nodes/ssh/provider.h"

static int
ssh_probe_node(struct ssh *s, unsigned node, struct error *err)
{
    return ssh_host_probe(&s->way.hosts, node, s->packages, err);
}

/* Peers must be able to send to each address. */
static int
ssh_check_addresses(const struct ssh_hosts *h, unsigned count,
                    struct error *err)
{
    for (unsigned i = 0; count > 1 && i < count; i++) {
        const char *address = h->addresses[i];
        struct in6_addr binary;
        bool usable = (inet_pton(AF_INET, address, &binary) == 1 ||
                       inet_pton(AF_INET6, address, &binary) == 1) &&
                      strncmp(address, "127.", 4) != 0 &&
                      strcmp(address, "::1") != 0;

        for (unsigned j = 0; j < i; j++)
            usable &= strcmp(address, h->addresses[j]) != 0;
        if (!usable)
            return error_set(
                err, ERROR_CONFIG,
                "host '%s': its address %s is not unique among the "
                "hosts, or not reachable for them; list it as "
                "{host: %s, address: ADDRESS}",
                h->settings.hosts[i], address, h->settings.hosts[i]);
    }
    return 0;
}

static bool
ssh_has_old_libc(const struct ssh_hosts *h, unsigned node)
{
    CLEANUP_FREE char *own = xasprintf("glibc %s", gnu_get_libc_version());

    return strncmp(h->libcs[node], "glibc ", 6) != 0 ||
           strverscmp(h->libcs[node], own) < 0;
}

int
ssh_probe_all(struct ssh *s, unsigned count, struct error *err)
{
    const struct ssh_hosts *h = &s->way.hosts;

    if (ssh_each(s, count, ssh_probe_node, err) < 0)
        return -1;
    for (unsigned i = 0; i < count; i++)
        if (ssh_has_old_libc(h, i))
            log_warning("ssh",
                        "host '%s' has %s and this host has glibc %s: programs "
                        "that are copied from here may not start, continuing",
                        h->settings.hosts[i], h->libcs[i],
                        gnu_get_libc_version());
    return ssh_check_addresses(h, count, err);
}

static int
ssh_describe_node(struct cluster *c, unsigned index, struct error *err)
{
    struct node *n = &c->nodes[index];

    n->index = index;
    snprintf(n->name, sizeof(n->name), "n%u", index + 1);
    guest_address(index, n->cluster_address);
    snprintf(n->cluster_interface, sizeof(n->cluster_interface), "cluster");
    n->endpoint = (struct endpoint){
        .node = xstrdup(n->name),
        .directory = xasprintf("%s/%s", c->runtime_dir, n->name),
        .user = xstrdup(""),
        .private_key_path = xstrdup(""),
        .host_key = xstrdup("")};
    c->node_count = index + 1;
    return dir_make(n->endpoint.directory, 0700, err);
}

static int
ssh_save(struct ssh *s, const struct cluster_spec *spec, struct error *err)
{
    const struct ssh_hosts *h = &s->way.hosts;
    json_t *addresses = json_array();

    s->ports = json_array();
    for (unsigned i = 0; i < spec->node_count; i++) {
        json_t *ports = json_object();

        for (unsigned k = 0; k < spec->port_count; k++) {
            CLEANUP_FREE char *key = xasprintf("%u", spec->ports[k]);

            json_object_set_new(ports, key,
                                json_integer(ssh_link_forward(s->way.links[i],
                                                              spec->ports[k])));
        }
        json_array_append_new(s->ports, ports);
        json_array_append_new(addresses, json_string(h->addresses[i]));
    }
    return cluster_save(h->cluster, "ssh",
                        json_pack("{s:O, s:s, s:o, s:O}", "settings",
                                  h->settings.json, "token", h->token,
                                  "addresses", addresses, "ports", s->ports),
                        err);
}

static int
ssh_install_node(struct ssh *s, unsigned node, struct error *err)
{
    return ssh_host_install(&s->way.hosts, node, err) < 0
               ? -1
               : ssh_link_connect(s->way.links[node],
                                  clock_now_ns(s->provider->clock) +
                                      SSH_LOGIN_NS,
                                  NULL, err);
}

/* The pings have the size of the MTU.  Each pair is tested once. */
static int
ssh_ping_peers(struct ssh *s, unsigned node, struct error *err)
{
    const struct ssh_hosts *h = &s->way.hosts;

    for (unsigned i = node + 1; i < h->cluster->node_count; i++) {
        CLEANUP_FREE char *script =
            xasprintf("for try in 1 2 3 4 5; do\n"
                      "  busybox ping -c 1 -W 1 -s 1252 %s && exit\n"
                      "done; exit 1\n",
                      h->cluster->nodes[i].cluster_address);

        if (ssh_run_in_node(s->provider, node, script, err) == 0)
            continue;
        if (err->kind == ERROR_TRANSIENT)
            return -1;
        return error_set(
            err, ERROR_ENVIRONMENT,
            "no traffic passes between its address %s and %s of "
            "host '%s'; open UDP port %u between the hosts, or set "
            "their 'address'",
            h->addresses[node], h->addresses[i], h->settings.hosts[i],
            h->settings.udp_port);
    }
    return 0;
}

static int
ssh_make(struct ssh *s, const struct cluster_spec *spec, struct error *err)
{
    struct ssh_hosts *h = &s->way.hosts;
    unsigned count = spec->node_count;

    if (count > h->settings.host_count)
        return error_set(err, ERROR_CONFIG,
                         "%u nodes need %u hosts, but $ORDEAL_SSH lists %u",
                         count, count, h->settings.host_count);
    snprintf(h->token, sizeof(h->token), "%016" PRIx64, rng_fresh_seed());
    if (ssh_probe_all(s, count, err) < 0)
        return -1;
    for (unsigned i = 0; i < count; i++)
        if (ssh_describe_node(&s->provider->cluster, i, err) < 0)
            return -1;
    if (ssh_make_links(s, err) < 0 || ssh_save(s, spec, err) < 0)
        return -1;
    /* An interrupted install would go on there, and race with its removal. */
    h->given_up = NULL;
    s->installed = true;
    return ssh_each(s, count, ssh_install_node, err) < 0
               ? -1
               : ssh_each(s, count, ssh_ping_peers, err);
}

int
ssh_create(struct provider *p, const struct cluster_spec *spec,
           struct error *err)
{
    struct ssh *s = p->state;
    struct error left = {0};
    int result;

    s->packages = spec->packages;
    s->way.hosts.given_up = spec->given_up;
    result = ssh_make(s, spec, err);
    s->way.hosts.given_up = signals_abandoned;
    /* The caller forgets the cluster of a failed create. */
    if (result < 0 && ssh_destroy(p, &left) < 0)
        s->left = left;
    return result;
}
