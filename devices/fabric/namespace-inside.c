/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: take the setup, make the cable, the addresses and the neighbours;
 * hand over the packet socket; then make a socket for each request until the
 * other end is closed.
 *
 * Failure modes: a step that fails is named in the reply, and the program ends.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/ethtool.h>
#include <linux/if_packet.h>
#include <linux/sockios.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "devices/fabric/namespace-inside.h"
#include "devices/fabric/netlink.h"
#include "devices/fabric/ring.h"

#define INSIDE_SWITCH "sw0"         /* the switch's end */
#define INSIDE_CARRIER_WAIT_MS 5000 /* less than the driver waits for us */

static void
inside_reply(int code, const char *step, int fd)
{
    struct namespace_wire_reply reply = {.code = code};
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(int))];
    } control = {.bytes = {0}};
    struct iovec iov = {.iov_base = &reply, .iov_len = sizeof(reply)};
    struct msghdr m = {.msg_iov = &iov, .msg_iovlen = 1};

    snprintf(reply.step, sizeof(reply.step), "%s", step);
    if (fd >= 0) {
        m.msg_control = &control;
        m.msg_controllen = sizeof(control);
        control.header.cmsg_level = SOL_SOCKET;
        control.header.cmsg_type = SCM_RIGHTS;
        control.header.cmsg_len = CMSG_LEN(sizeof(int));
        memcpy(CMSG_DATA(&control.header), &fd, sizeof(fd));
    }
    /* When nobody is there any more, the next recv says so. */
    (void)!sendmsg(NAMESPACE_WIRE_FD, &m, MSG_NOSIGNAL);
}

[[noreturn]] static void
inside_fail(int code, const char *step)
{
    inside_reply(code, step, -1);
    _exit(1);
}

void
inside_need(int code, const char *step)
{
    if (code != 0)
        inside_fail(code, step);
}

int
inside_write(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC), code = 0;

    if (fd < 0)
        return errno;
    if (write(fd, text, strlen(text)) != (ssize_t)strlen(text))
        code = errno;
    close(fd);
    return code;
}

/*
 * A cable within one kernel does without checksums and cuts large segments
 * late; ours leaves the kernel, so that each frame must be whole.
 */
static void
inside_no_offloads(const char *name)
{
    static const uint32_t commands[] = {
        ETHTOOL_STXCSUM, ETHTOOL_SSG, ETHTOOL_STSO, ETHTOOL_SGSO, ETHTOOL_SGRO};
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

    if (fd < 0)
        inside_fail(errno, "a socket");
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        struct ethtool_value v = {.cmd = commands[i], .data = 0};
        struct ifreq r = {.ifr_data = (void *)&v};

        snprintf(r.ifr_name, sizeof(r.ifr_name), "%s", name);
        if (ioctl(fd, SIOCETHTOOL, &r) < 0)
            inside_fail(errno, "switching offloads off (SIOCETHTOOL)");
    }
    close(fd);
}

/*
 * The kernel notices a carrier by and by, and until then drops what is sent
 * without a word: the first frame of a client would be lost.
 */
static void
inside_wait_up(unsigned index)
{
    for (int i = 0; i < INSIDE_CARRIER_WAIT_MS; i++) {
        bool up = false;

        inside_need(netlink_is_up(index, &up), "the cable's state");
        if (up)
            return;
        poll(NULL, 0, 1);
    }
    inside_fail(ETIMEDOUT, "the cable's carrier");
}

static void
inside_make_cable(const struct namespace_wire_setup *s)
{
    unsigned client, other;

    /* Less noise on the wire; where there is no IPv6, there is none. */
    inside_write("/proc/sys/net/ipv6/conf/all/disable_ipv6", "1");
    inside_write("/proc/sys/net/ipv6/conf/default/disable_ipv6", "1");
    inside_need(netlink_veth(s->interface, s->mac, INSIDE_SWITCH, s->mtu),
                "a veth pair");
    inside_no_offloads(s->interface);
    inside_no_offloads(INSIDE_SWITCH);
    client = if_nametoindex(s->interface);
    other = if_nametoindex(INSIDE_SWITCH);
    inside_need(netlink_set_flags(if_nametoindex("lo"), IFF_UP), "lo up");
    /* Without ARP there the kernel does not answer for itself. */
    inside_need(netlink_set_flags(other, IFF_UP | IFF_NOARP), "sw0 up");
    inside_need(netlink_set_flags(client, IFF_UP), "cl0 up");
    inside_wait_up(client);
    inside_wait_up(other);
    for (unsigned i = 0; i < s->address_count; i++)
        inside_need(netlink_address(client, s->addresses[i], s->prefix_bits),
                    "an address");
    for (unsigned i = 0; i < s->neighbour_count; i++)
        inside_need(netlink_neighbour(client, s->neighbours[i].address,
                                      s->neighbours[i].mac),
                    "a permanent neighbour");
}

static int
inside_packet_socket(uint32_t mtu)
{
    struct sockaddr_ll a = {.sll_family = AF_PACKET,
                            .sll_protocol = htons(ETH_P_ALL),
                            .sll_ifindex = (int)if_nametoindex(INSIDE_SWITCH)};
    int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int one = 1;

    if (fd < 0)
        inside_fail(errno, "a packet socket");
    if (setsockopt(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &one, sizeof(one)) <
        0)
        inside_fail(errno, "PACKET_IGNORE_OUTGOING");
    if (!fabric_enlarge_socket(fd) && mtu <= RING_MTU_MAX)
        inside_need(ring_create(fd), "a packet ring");
    if (bind(fd, (struct sockaddr *)&a, sizeof(a)) < 0)
        inside_fail(errno, "binding the packet socket");
    return fd;
}

void
inside_begin(struct namespace_wire_setup *ret)
{
    if (recv(NAMESPACE_WIRE_FD, ret, sizeof(*ret), 0) != (ssize_t)sizeof(*ret))
        _exit(2);
    if (ret->version != NAMESPACE_WIRE_VERSION ||
        ret->address_count > NAMESPACE_ADDRESS_COUNT_MAX ||
        ret->neighbour_count > NAMESPACE_NEIGHBOUR_COUNT_MAX)
        inside_fail(EPROTO,
                    "the helper program is from another build than ordeal");
    /* What the driver's libraries left open would live as long as we do. */
    close_range(NAMESPACE_WIRE_FD + 1 + (ret->has_extra != 0), ~0U, 0);
    ret->interface[sizeof(ret->interface) - 1] = '\0';
}

void
inside_connect(const struct namespace_wire_setup *s)
{
    int fd;

    inside_make_cable(s);
    fd = inside_packet_socket(s->mtu);
    inside_reply(0, "", fd);
    close(fd);
}

static void
inside_give_socket(int type)
{
    int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);

    inside_reply(fd < 0 ? errno : 0, "a socket in the namespace", fd);
    if (fd >= 0)
        close(fd);
}

void
inside_ready(void)
{
    inside_give_socket(SOCK_DGRAM);
}

bool
inside_serve(void)
{
    struct namespace_wire_request r;
    ssize_t n;

    do
        n = recv(NAMESPACE_WIRE_FD, &r, sizeof(r), 0);
    while (n < 0 && errno == EINTR);
    if (n != (ssize_t)sizeof(r))
        return false;
    inside_give_socket(r.type);
    return true;
}
