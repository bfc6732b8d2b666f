/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Behind masquerade each guest has the same address, and is known to others by
 * that of its pod, which changes with each start.  So guests have a network of
 * their own on top, with the addresses that they have everywhere:
 *
 *   10.77.0.11 -- cluster (vxlan) == UDP between pods == cluster -- 10.77.0.12
 *
 * Systems keep their addresses for the life of the cluster, and faults in
 * guests act on the device 'cluster', on which neither SSH nor any client of
 * the driver depends.
 *
 * Each route names the pod behind which its guest is.  The script stays in the
 * guest, which runs it when it boots.  Who starts or moves a machine tells its
 * guest; follow.c tells the others.
 */
#include "config.h"

#include <string.h>

#include "base/arena.h"
#include "base/log.h"
#include "kubevirt/kubevirt.h"
#include "nodes/guest-files.h"

#define WIRE_ID 77
/* With its headers in any pod's network. */
#define WIRE_MTU 1280
#define WIRE_PING_HEADER_BYTES 28
/* A network plugin may take some seconds to program a new pod. */
#define WIRE_PING_TRIES 20
#define WIRE_RUN_NS (120 * NS_PER_S) /* guests may be emulated */
#define WIRE_UNREACHABLE 7           /* the exit status of the check */

char *
wire_script(const struct kubevirt *k, unsigned node)
{
    char address[GUEST_ADDRESS_SIZE], mac[GUEST_MAC_TEXT_SIZE];
    struct buf out;

    buf_init(&out, 16u << 10);
    guest_address(node, address);
    guest_mac_text(true, node, mac);
    buf_printf(&out,
               "set -e\n"
               "[ -e /sys/class/net/cluster ] || ip link add cluster address "
               "%s mtu %d type vxlan external dstport %d nolearning\n"
               "ip address replace %s/24 dev cluster\nip link set cluster up\n",
               mac, WIRE_MTU, OBJECT_WIRE_PORT, address);
    for (unsigned i = 0; i < k->cluster->node_count; i++) {
        char peer[GUEST_ADDRESS_SIZE], peer_mac[GUEST_MAC_TEXT_SIZE];

        if (i == node || k->nodes[i].address[0] == '\0')
            continue;
        guest_address(i, peer);
        guest_mac_text(true, i, peer_mac);
        buf_printf(&out,
                   "ip neighbour replace %s lladdr %s dev cluster nud "
                   "permanent\nip route replace %s/32 encap ip id %d dst %s "
                   "dev cluster src %s\n",
                   peer, peer_mac, peer, WIRE_ID, k->nodes[i].address, address);
    }
    return buf_take(&out);
}

/* Runs a program in a guest, with 'input'. */
static int
wire_run(struct kubevirt *k, unsigned node, const char *const argv[],
         const char *input, int64_t deadline_ns, struct exec_result *ret,
         struct error *err)
{
    const struct exec_options o = {
        .input = input, .input_len = strlen(input), .timeout_ns = WIRE_RUN_NS};
    struct remote remote;
    int rc;

    exec_result_init(ret);
    provider_remote(k->provider, node, &remote);
    rc = remote_open(&remote, deadline_ns, err);
    if (rc == 0)
        rc = remote_exec(&remote, argv, &o, ret, err);
    remote_close(&remote);
    return rc;
}

static int
wire_tell(struct kubevirt *k, unsigned node, int64_t deadline_ns,
          struct error *err)
{
    /* Only our files are flushed: a later power fault must still lose what the
     * system has not flushed. */
    static const char *const argv[] = {
        "/bin/sh", "-c",
        "cat >/data/boot.new && sync /data/boot.new && "
        "mv /data/boot.new /data/boot && "
        ": >>" KUBEVIRT_CONSOLE_COPY " && sync /data && "
        "exec /bin/sh /data/boot",
        NULL};
    CLEANUP(exec_result_release) struct exec_result result;
    CLEANUP_FREE char *script = NULL;
    int rc;

    pthread_mutex_lock(&k->nodes[node].told);
    pthread_mutex_lock(&k->lock);
    script = wire_script(k, node);
    k->nodes[node].stale = false; /* unless a peer moves from here on */
    pthread_mutex_unlock(&k->lock);
    rc = wire_run(k, node, argv, script, deadline_ns, &result, err);
    pthread_mutex_unlock(&k->nodes[node].told);
    if (rc == 0 && result.status != 0)
        rc = error_set(err, ERROR_ENVIRONMENT, "the guest says: %.300s",
                       buf_text(&result.err));
    if (rc == 0)
        return 0;
    pthread_mutex_lock(&k->lock);
    k->nodes[node].stale = true;
    pthread_mutex_unlock(&k->lock);
    return error_wrap(err, "n%u: cluster network", node + 1);
}

int
wire_join(struct kubevirt *k, unsigned nodes, int64_t deadline_ns,
          struct error *err)
{
    for (unsigned i = 0; i < k->cluster->node_count; i++) {
        bool wanted;

        pthread_mutex_lock(&k->lock);
        wanted = k->nodes[i].stale && k->nodes[i].address[0] != '\0';
        pthread_mutex_unlock(&k->lock);
        if (wanted && (nodes >> i & 1) && wire_tell(k, i, deadline_ns, err) < 0)
            return -1;
    }
    return 0;
}

/* Pings the nodes above this one; an answer proves both directions. */
static int
wire_ping(struct kubevirt *k, unsigned node, struct error *err)
{
    static const char *const argv[] = {"/bin/sh", NULL};
    CLEANUP(exec_result_release) struct exec_result result;
    CLEANUP(buf_release) struct buf script = {.max = 16u << 10};

    buf_printf(&script,
               "reach() {\n"
               "    n=0\n"
               "    until busybox ping -c 1 -W 1 -s %d $2 >/dev/null; do\n"
               "        [ $((n += 1)) -lt %d ] || { printf $1; exit %d; }\n"
               "    done\n"
               "}\n",
               WIRE_MTU - WIRE_PING_HEADER_BYTES, WIRE_PING_TRIES,
               WIRE_UNREACHABLE);
    for (unsigned i = node + 1; i < k->cluster->node_count; i++)
        buf_printf(&script, "reach n%u %s\n", i + 1,
                   k->cluster->nodes[i].cluster_address);
    if (wire_run(k, node, argv, buf_text(&script),
                 clock_now_ns(k->provider->clock) + WIRE_RUN_NS, &result,
                 err) < 0)
        return error_wrap(err, "n%u: cluster network", node + 1);
    if (result.status == 0)
        return 0;
    return error_set(err, ERROR_ENVIRONMENT,
                     "n%u cannot reach %.8s: the network plugin and every "
                     "NetworkPolicy must let UDP port %d pass between the pods",
                     node + 1,
                     result.status == WIRE_UNREACHABLE ? buf_text(&result.out)
                                                       : "a peer",
                     OBJECT_WIRE_PORT);
}

int
wire_check(struct kubevirt *k, struct error *err)
{
    for (unsigned i = 0; i + 1 < k->cluster->node_count; i++)
        if (wire_ping(k, i, err) < 0)
            return -1;
    return 0;
}
