/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A provider makes nodes: virtual machines with an SSH server, a management
 * network that no fault touches, a cluster network that faults cut, and one
 * data disk each.
 *
 *   provider_open -> create -> (start / power_off)* -> destroy -> close
 *   provider_attach -> (dial, remote, ...) -> close       in another process
 *
 * Everything outside this process (QEMU, files, namespaces) is reachable from
 * cluster->runtime_dir alone, so that provider_recover() can end it after the
 * driver was killed.
 *
 * provider->cluster is the one instance: borrow it, never copy it, for a node's
 * address may change while it lives.  It is valid until provider_close().
 * destroy removes runtime_dir itself: collect before.
 *
 * Threads: one thread for create/destroy; power operations on different nodes
 * may run in parallel.
 */
#ifndef ORDEAL_PROVIDER_PROVIDER_H
#define ORDEAL_PROVIDER_PROVIDER_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/diagnosis.h"
#include "base/dial.h"
#include "base/error.h"
#include "base/limits.h"
#include "remote/remote.h"

struct node {
    char name[NODE_NAME_MAX];     /* "n1".. */
    unsigned index;               /* 0.. */
    struct endpoint endpoint;     /* for provider_remote(); owned strings */
    char cluster_address[64];     /* its first: "10.77.0.11" */
    char cluster_interface[16];   /* "cluster" inside the guest */
    const char *_Atomic moved_to; /* by addresses.h; NULL: it has not moved */
};

/* Returns the node's current address. Any thread may call it. */
static inline const char *
node_address(const struct node *n)
{
    const char *moved_to = n->moved_to;

    return moved_to == NULL ? n->cluster_address : moved_to;
}

#define NODE_SHARED_DIR "/run/ordeal/shared"

/* Enough to tell the clients on either side of a partition apart. */
#define CLIENT_HOST_COUNT_MAX 4

struct cluster {
    struct node nodes[NODE_COUNT_MAX];
    unsigned node_count;
    char runtime_dir[64]; /* short: unix socket paths end at 108 bytes */
    char run_id[64];      /* [a-z0-9-], names everything we make */
    /* A directory here that each node sees as NODE_SHARED_DIR and cannot
     * change; "": nodes see nothing of this host. */
    char shared_dir[80];
    struct dialer *dialer;       /* the one way to a port of a node */
    struct cluster_kept *kept;   /* cluster_keep()'s (cluster.h) */
    struct interlock *interlock; /* while an operator tends it, else NULL */
    /* While this process plays the service (systems/downstream), else NULL. */
    struct downstream *downstream;
    struct downstream_links *downstream_links;
    /*
     * The hosts from which clients dial: each has an address and links of its
     * own in the cluster network.  0: clients dial as the driver does, and
     * 'no_client_hosts' says why where there should have been some.
     */
    unsigned client_host_count;
    char client_addresses[CLIENT_HOST_COUNT_MAX][64]; /* "10.77.0.101" */
    char no_client_hosts[256];
    /* Of NODE_RELAYED, else NULL. It stands for one host of all clients, which
     * has no address and is not counted above. */
    struct relay *relay;
    unsigned spare_addresses_used;
    _Atomic unsigned address_changes; /* rises after nodes have moved */
};

/* What dial() takes as 'from' for a client: they are dealt out in turn. */
static inline int
cluster_client_host(const struct cluster *c, uint64_t client)
{
    if (c->client_host_count == 0)
        return c->relay == NULL ? DIAL_FROM_DRIVER : 0;
    return (int)(client % c->client_host_count);
}

/* Stations of the cluster network: the nodes, and behind them the hosts of
 * clients, as "n1" and "c1". */
#define STATION_COUNT_MAX (NODE_COUNT_MAX + CLIENT_HOST_COUNT_MAX)
#define STATION_NAME_MAX 16

static inline void
station_name(unsigned station, unsigned node_count,
             char ret[static STATION_NAME_MAX])
{
    bool node = station < node_count;

    snprintf(ret, STATION_NAME_MAX, "%c%u", node ? 'n' : 'c',
             (node ? station : station - node_count) + 1);
}

struct cluster_spec {
    unsigned node_count;
    const char *run_id;
    const char *runtime_dir; /* exists, mode 0700, owned by us */
    /* Debian packages that the nodes need, NULL-terminated; NULL: none. */
    const char *const *packages;
    /* Called with 'params' before nodes boot from Ordeal's guest image.  NULL:
     * any image will do. */
    int (*check_image)(const json_t *params, const char *dir,
                       struct error *err);
    /* What nodes may read from one disk, by directory: paths on this host
     * (shared-disk.h).  NULL: nothing. */
    const json_t *shared;
    const json_t *params;  /* of the system */
    const uint16_t *ports; /* of each node, besides that of its remote, that
                              are dialed */
    unsigned port_count;   /* at most NODE_PORT_COUNT_MAX */
    /* Hosts from which clients dial, where they can be had; 0: none. */
    unsigned client_host_count;
    bool clocks; /* faults may change the wall clocks of nodes */
    /* Asked every few seconds while machines boot: true ends create with an
     * error.  Any thread.  NULL: it waits to the end. */
    bool (*given_up)(void);
};

struct fabric_switch; /* devices/fabric/switch.h */
struct machine_ops;   /* nodes/machine.h */

struct provider;

/* What each provider takes in its params: the size of a node, where nodes have
 * one. */
#define NODE_SIZE_KEYS "memory_mib", "vcpus", "data_disk_mib"

struct node_size {
    unsigned memory_mib, vcpus, data_disk_mib;
};

/* One thing that a provider needs of this machine, with the fix. */
struct provider_check {
    const char *name;
    bool quick; /* milliseconds, starts no process */
    void (*check)(struct provider *p, struct diagnosis *ret);
};

/* What the nodes of a provider are beyond a place to run programs. */
enum node_trait {
    NODE_MACHINE = 1 << 0,  /* a machine: provider_ops.machine */
    NODE_KERNEL = 1 << 1,   /* memory, processors, disk of its own */
    NODE_SWITCHED = 1 << 2, /* on a switch of this process: .fabric */
    NODE_OUTLIVES = 1 << 3, /* runs on when its driver is killed */
    NODE_LOSES = 1 << 4,    /* with its power, what was not flushed */
    NODE_CLOCK = 1 << 5,    /* a wall clock of its own: cluster_spec.clocks */
    NODE_FILES = 1 << 6,    /* its file operations pass through ordeal-datafs */
    NODE_MOVES = 1 << 7,    /* to another address: .apply_addresses */
    NODE_RELAYED = 1 << 8,  /* clients reach it through fabric/relay.h */
};

struct provider_ops {
    const char *name, *description;
    unsigned traits;                 /* of enum node_trait */
    const struct remote_ops *remote; /* how its nodes are reached */
    /* After open; ends with a check whose name is NULL.  NULL: none. */
    const struct provider_check *checks;
    /* Where a trait needs more than every host has: the error says what is
     * missing here, and the fix.  NULL: all traits are had everywhere. */
    int (*check_trait)(enum node_trait trait, struct error *err);
    /* Refuses a fault that its traits would allow; 'traits' are those that the
     * fault needs.  Asks no node.  NULL: it refuses none. */
    int (*permit_fault)(const char *fault, unsigned traits, struct error *err);
    /* After open: how many machines it was given.  They carry one cluster at a
     * time.  NULL: it makes nodes on demand. */
    unsigned (*host_count)(struct provider *p);
    /* After open: whether a fault by this name lacks a right.  NULL: none
     * needs one. */
    int (*check_fault)(struct provider *p, const char *fault,
                       struct error *err);
    /*
     * Checks the provider's own settings and sets p->state; starts nothing.
     * 'params' is an object, borrowed for the call: NODE_SIZE_KEYS, keys of its
     * own, and no other.
     */
    int (*open)(struct provider *p, const json_t *params, struct error *err);
    /* Fills p->cluster and writes it with cluster_save(). */
    int (*create)(struct provider *p, const struct cluster_spec *spec,
                  struct error *err);
    /*
     * Instead of open and create: a cluster that another process made, which
     * may be dead.  p->cluster is filled but for its dialer; 'saved' is what
     * create gave to cluster_save().  Only nodes are reached; quick.
     */
    int (*attach)(struct provider *p, const json_t *saved, struct error *err);
    /* Hard power off, and power on again with disk and keys as they were. */
    int (*power_off)(struct provider *p, unsigned node, struct error *err);
    int (*power_on)(struct provider *p, unsigned node, struct error *err);
    /* See provider_reset(). NULL: provider_reset_by_reboot(). */
    int (*reset)(struct provider *p, bool (*cancelled)(void),
                 struct error *err);
    /* Gives the addresses in p->cluster to the hosts of clients, to later boots
     * and to cluster.json (addresses.h). NULL: nodes keep their addresses. */
    int (*apply_addresses)(struct provider *p, struct error *err);
    /* Ends and removes everything; idempotent; also after half a create. */
    int (*destroy)(struct provider *p, struct error *err);
    void (*close)(struct provider *p);
    /*
     * Evidence on a node that only its provider has, as files in 'dir', which
     * exists.  What the node's init wrote to its console (vm-images/README.md)
     * is console.log.  Also of a cluster that was attached to.  NULL: nothing.
     */
    int (*collect)(struct provider *p, unsigned node, const char *dir,
                   struct error *err);
    /* What the manifest says of the host ("host"), after create: a new object.
     * NULL: nothing. */
    json_t *(*facts)(struct provider *p);
    /* NULL: its cluster network is not our switch. */
    struct fabric_switch *(*fabric)(struct provider *p);
    /* NULL: its nodes are not our machines (machine.h). */
    const struct machine_ops *machine;
    /*
     * Of a cluster that was attached to and whose driver died: a node that it
     * stopped for moments at a time goes on.  NULL: nothing can be left so.
     */
    int (*wake)(struct provider *p, unsigned node, struct error *err);
    /* Ends what a dead driver left below runtime_dir.  Needs no open. */
    int (*recover)(const char *runtime_dir, struct error *err);
};

struct provider {
    const struct provider_ops *ops;
    struct clock *clock;
    struct cluster cluster;
    void *state;
};

/* Where a scenario or a command names none. */
#define PROVIDER_DEFAULT "libvirt"
/* Of the commands' --uri, which is the provider's parameter "uri". */
#define PROVIDER_URI_HELP                                                      \
    "libvirt connection (default: its QEMU driver in this process)"

extern const struct provider_ops provider_deterministic_ops;
extern const struct provider_ops provider_kubevirt_ops;
extern const struct provider_ops provider_libvirt_ops;
extern const struct provider_ops provider_local_ops; /* processes, for tests */
extern const struct provider_ops provider_ssh_ops;

/* Whether its trials run in a guest, and we are outside (harness/run/guest.h).
 */
bool provider_needs_guest(const struct provider_ops *ops);

/* 'params' NULL: the defaults. */
int provider_open(struct provider *p, const struct provider_ops *ops,
                  struct clock *clock, const json_t *params, struct error *err);
/* For providers; what is not given has its default. */
int provider_node_size(const json_t *params, struct node_size *ret,
                       struct error *err);
/* The same params for nodes that are nowhere smaller than 'least'. */
void provider_enlarge_nodes(json_t *params, const struct node_size *least);
int provider_create(struct provider *p, const struct cluster_spec *spec,
                    struct error *err);

/* To the cluster of a runtime directory, or of its cluster.json. */
int provider_attach(struct provider *p, const char *path, struct clock *clock,
                    struct error *err);

/* A remote to a node, not open yet: see remote.h. */
void provider_remote(struct provider *p, unsigned node, struct remote *ret);

/* Where Ordeal's program 'name' for its nodes is, "ordeal-harm".  The caller
 * frees. */
char *provider_node_program(const struct provider_ops *ops, const char *name);

int provider_power_off(struct provider *p, unsigned node, struct error *err);
int provider_power_on(struct provider *p, unsigned node, struct error *err);

/*
 * Gives every node a clean start, an empty /data and its first address; keys
 * stay. provider_collect() then has nothing from before. Remotes must be opened
 * again. 'cancelled' may be NULL.
 */
int provider_reset(struct provider *p, bool (*cancelled)(void),
                   struct error *err);
/* Does that from inside the guests (vm-images/README.md). */
int provider_reset_by_reboot(struct provider *p, bool (*cancelled)(void),
                             struct error *err);
/* Returns the offset in a console's text at which the last reset ends, or 0. */
size_t provider_console_start(const char *text, size_t len);
/* Removes what precedes that offset from DIR/console.log. */
int provider_trim_console(const char *dir, struct error *err);

/* Of a cluster that was created, until destroy: port i is node i, and the hosts
 * of clients follow.  May be NULL. */
struct fabric_switch *provider_fabric(struct provider *p);
#define PROVIDER_CONSOLE "console.log"
int provider_collect(struct provider *p, unsigned node, const char *dir,
                     struct error *err);
int provider_wake(struct provider *p, unsigned node, struct error *err);
/* New reference; an empty object for a provider that was not opened. */
json_t *provider_facts(struct provider *p);
int provider_destroy(struct provider *p, struct error *err);
void provider_close(struct provider *p);

/*
 * By the provider that RUNTIME_DIR/cluster.json names.  Refuses while the
 * driver that made it lives.  Removes the directory; absent is success.
 */
int provider_recover(const char *runtime_dir, struct error *err);

const struct provider_ops *provider_find(const char *name); /* NULL: none */

/* The same; ERROR_CONFIG names those that there are. */
const struct provider_ops *provider_need(const char *name, struct error *err);

#endif
