/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: one namespace port per host, whose neighbours are all nodes.
 *
 * Failure modes: a port that cannot be made ends all of them.  Without its
 * helper, which may die later, a host has no new sockets: that is an error of
 * the harness, no outcome of a dial.
 */
#include "config.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <net/if_arp.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "base/arena.h"
#include "base/file.h"
#include "devices/fabric/namespace-port.h"
#include "nodes/client-hosts.h"
#include "nodes/guest-files.h"

#define CLIENT_HOSTS_PREFIX_BITS 24
#define CLIENT_HOSTS_MTU 1500

struct client_hosts {
    const struct cluster *cluster;
    unsigned count;
    struct namespace_port *ports[CLIENT_HOST_COUNT_MAX];
};

int
client_hosts_dial(struct client_hosts *h, unsigned host, unsigned node,
                  uint16_t port, int64_t timeout_ns, struct dial_answer *ret,
                  struct error *err)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(port)};
    int fd, ttl = FRAME_DIAL_TTL;

    assert(host < h->count);
    fd = namespace_port_socket(h->ports[host], SOCK_STREAM, err);
    if (fd < 0)
        return error_wrap(err, "host c%u of clients", host + 1);
    /* The switch must not count a probe as a request of a test command. */
    setsockopt(fd, IPPROTO_IP, IP_TTL, &ttl, sizeof(ttl));
    inet_pton(AF_INET, node_address(&h->cluster->nodes[node]), &to.sin_addr);
    if (dial_connect(fd, &to, timeout_ns, ret, err) < 0)
        return error_wrap(err, "host c%u of clients", host + 1);
    ret->trusted = true;
    return 0;
}

static int
client_hosts_make(struct client_hosts *h, const char *program, unsigned host,
                  unsigned node_count, struct error *err)
{
    struct namespace_port_config c = {.program = program,
                                      .prefix_bits = CLIENT_HOSTS_PREFIX_BITS,
                                      .mtu = CLIENT_HOSTS_MTU,
                                      .address_count = 1,
                                      .neighbour_count = node_count};
    char address[GUEST_ADDRESS_SIZE];

    guest_client_mac(host, c.mac);
    guest_client_address(host, address);
    inet_pton(AF_INET, address, &c.addresses[0]);
    for (unsigned i = 0; i < node_count; i++) {
        guest_address(i, address);
        inet_pton(AF_INET, address, &c.neighbours[i].address);
        guest_mac(true, i, c.neighbours[i].mac);
    }
    h->ports[host] = namespace_port_new(&c, err);
    return h->ports[host] == NULL ? -1 : 0;
}

struct client_hosts *
client_hosts_new(const char *program, unsigned count, unsigned node_count,
                 struct error *err)
{
    struct client_hosts *h = xcalloc(1, sizeof(*h));

    static_assert(NODE_COUNT_MAX + CLIENT_HOST_COUNT_MAX <=
                      SWITCH_PORT_COUNT_MAX,
                  "nodes and hosts of clients are ports of one switch");
    assert(count > 0 && count <= CLIENT_HOST_COUNT_MAX);
    h->count = count;
    for (unsigned i = 0; i < count; i++)
        if (client_hosts_make(h, program, i, node_count, err) < 0) {
            client_hosts_free(h);
            return NULL;
        }
    return h;
}

void
client_hosts_describe(struct client_hosts *h, struct cluster *ret)
{
    static_assert(sizeof(ret->client_addresses[0]) >= GUEST_ADDRESS_SIZE,
                  "an address fits");
    h->cluster = ret;
    ret->client_host_count = h->count;
    for (unsigned i = 0; i < h->count; i++)
        guest_client_address(i, ret->client_addresses[i]);
}

/* The request applies to the socket's namespace, which this user owns. */
static int
client_hosts_set_neighbour(int fd, const struct node *n)
{
    struct arpreq request = {.arp_flags = ATF_COM | ATF_PERM,
                             .arp_ha.sa_family = ARPHRD_ETHER};
    struct sockaddr_in address = {.sin_family = AF_INET};

    inet_pton(AF_INET, node_address(n), &address.sin_addr);
    memcpy(&request.arp_pa, &address, sizeof(address));
    guest_mac(true, n->index, (uint8_t *)request.arp_ha.sa_data);
    return ioctl(fd, SIOCSARP, &request);
}

int
client_hosts_update_neighbours(struct client_hosts *h, struct error *err)
{
    for (unsigned host = 0; h != NULL && host < h->count; host++) {
        CLEANUP_CLOSE int fd =
            namespace_port_socket(h->ports[host], SOCK_DGRAM, err);

        if (fd < 0)
            return error_wrap(err, "host c%u of clients", host + 1);
        for (unsigned i = 0; i < h->cluster->node_count; i++)
            if (client_hosts_set_neighbour(fd, &h->cluster->nodes[i]) < 0)
                return error_errno(err, ERROR_ENVIRONMENT, errno,
                                   "host c%u of clients: neighbour n%u",
                                   host + 1, i + 1);
    }
    return 0;
}

void
client_hosts_ports(const struct client_hosts *h, struct switch_port_config *ret)
{
    for (unsigned i = 0; i < h->count; i++) {
        ret[i] = (struct switch_port_config){
            .kind = SWITCH_PORT_PACKET, .fd = namespace_port_fd(h->ports[i])};
        guest_client_mac(i, ret[i].mac);
    }
}

pid_t
client_hosts_pid(const struct client_hosts *h, unsigned host)
{
    assert(host < h->count);
    return namespace_port_pid(h->ports[host]);
}

void
client_hosts_way(const struct client_hosts *h, unsigned host, unsigned node,
                 uint16_t port, struct dial_way *ret)
{
    ret->network = client_hosts_pid(h, host);
    snprintf(ret->address, sizeof(ret->address), "%s",
             node_address(&h->cluster->nodes[node]));
    ret->port = port;
}

void
client_hosts_free(struct client_hosts *h)
{
    if (h == NULL)
        return;
    for (unsigned i = 0; i < h->count; i++)
        namespace_port_free(h->ports[i]);
    free(h);
}
