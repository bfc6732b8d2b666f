/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Other threads read addresses without a lock, so a move only exchanges
 * pointers to texts that never change.
 */
#include "config.h"

#include <assert.h>

#include "base/arena.h"
#include "nodes/addresses.h"
#include "nodes/guest-files.h"

#define TEN(s)                                                                 \
    s "0", s "1", s "2", s "3", s "4", s "5", s "6", s "7", s "8", s "9"

/* They lie above those of guest-files.h, and are used in turn. */
static const char *const addresses_spare[] = {
    TEN("10.77.0.18"), TEN("10.77.0.19"), TEN("10.77.0.20"), TEN("10.77.0.21"),
    TEN("10.77.0.22"), TEN("10.77.0.23"), TEN("10.77.0.24")};

static const char *
addresses_next_spare(struct cluster *c)
{
    const char *address;
    bool used;

    static_assert(ARRAY_LEN(addresses_spare) > NODE_COUNT_MAX, "one is free");
    do {
        address = addresses_spare[c->spare_addresses_used++ %
                                  ARRAY_LEN(addresses_spare)];
        used = false;
        for (unsigned i = 0; i < c->node_count; i++)
            used |= node_address(&c->nodes[i]) == address;
    } while (used);
    return address;
}

static int
addresses_apply(struct provider *p, struct error *err)
{
    p->cluster.address_changes++;
    return p->ops->apply_addresses(p, err);
}

int
addresses_renew(struct provider *p, uint32_t nodes, struct error *err)
{
    for (unsigned i = 0; i < p->cluster.node_count; i++)
        if (nodes >> i & 1)
            p->cluster.nodes[i].moved_to = addresses_next_spare(&p->cluster);
    return addresses_apply(p, err);
}

int
addresses_rotate(struct provider *p, uint32_t nodes, struct error *err)
{
    struct node *previous = NULL;

    for (unsigned i = 0; i < p->cluster.node_count; i++) {
        struct node *n = &p->cluster.nodes[i];
        const char *address = node_address(n);

        if (!(nodes >> i & 1))
            continue;
        if (previous != NULL) {
            n->moved_to = node_address(previous);
            previous->moved_to = address;
        }
        previous = n;
    }
    return addresses_apply(p, err);
}

int
addresses_restore(struct provider *p, struct error *err)
{
    bool moved = false;

    for (unsigned i = 0; i < p->cluster.node_count; i++)
        moved |= atomic_exchange(&p->cluster.nodes[i].moved_to, NULL) != NULL;
    p->cluster.spare_addresses_used = 0;
    return moved ? addresses_apply(p, err) : 0;
}

/* The kernel ignores the address that it has already. With a new one it forgets
 * the netmask and the neighbours. */
int
addresses_configure(const struct cluster *c, unsigned node, struct remote *r,
                    struct error *err)
{
    static const char script[] =
        "while read -r kind address mac; do case $kind in\n"
        "cluster) busybox ifconfig cluster ${address%/24} netmask "
        "255.255.255.0 ;;\n"
        "neighbour) busybox arp -i cluster -s $address $mac ;;\n"
        "esac; done <<END\n$1\nEND\n";
    CLEANUP_FREE char *network = guest_network(c, node);
    const char *const argv[] = {"sh", "-ec", script, "network", network, NULL};

    return remote_run(r, argv, err);
}
