/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What can be done to a node because it is our virtual machine, and what
 * can be seen of it from outside.  Faults are made of these.
 *
 * Capability is asked: machine_can() says before anything is done whether a
 * provider's nodes can be treated so.  Nothing else here may be called where
 * it says no.  A provider of machines answers as soon as it is open.
 *
 * A power cut of a node, in the only order that loses what was not flushed
 * (devices/platter/README.md):
 *
 *   platter_cut(machine_platter) -> machine_kill -> provider_power_off
 *   platter_power_on(machine_platter) -> provider_power_on
 *
 * Where a node's data are behind no platter, machine_cut() does all of the
 * first line, and provider_power_on() of the second.
 *
 * While a node's platter is stalled or frozen only machine_look() and
 * machine_kill() may be called: everything else may wait for its disks, and
 * block the monitor of that machine.
 *
 * Threads: different nodes from different threads; one node, one thread at a
 * time.
 */
#ifndef ORDEAL_PROVIDER_MACHINE_H
#define ORDEAL_PROVIDER_MACHINE_H

#include "devices/platter/cut.h"
#include "nodes/provider.h"

struct platter; /* devices/platter/platter.h */

/* In provider_facts(): the milliseconds from the first start of the machines
 * until all answered. 0 or absent: they ran already. */
#define MACHINE_BOOT_FACT "boot_ms"

enum machine_act {
    MACHINE_LOOK,
    MACHINE_KILL,
    MACHINE_RESET,
    MACHINE_PAUSE, /* and resume */
    MACHINE_THROTTLE,
    MACHINE_BALLOON,
    MACHINE_NMI, /* and read the console, which shows what came of it */
    MACHINE_CONSOLE,
    MACHINE_MEMORY,
    MACHINE_LINK,
    MACHINE_PLATTER, /* every node's data disk is behind one */
    MACHINE_CUT,     /* and slow flushes, without a platter */
    MACHINE_CYCLE,   /* off and on again, it has its data disk */
    MACHINE_BLANK,
    MACHINE_MIGRATE,
    MACHINE_SHARE_DISK, /* two hosts are known to reach it, for a migration */
    MACHINE_EVICT,
    MACHINE_UNPLUG, /* and plug */
    MACHINE_WALL,
    MACHINE_WIPE, /* provider_reset() leaves nothing that a system wrote */
};

enum machine_state { MACHINE_OFF, MACHINE_RUNNING, MACHINE_PAUSED };
const char *machine_state_name(enum machine_state state);

/* What the machine's own monitor says. */
struct machine_view {
    enum machine_state state;
    char status[32];       /* the monitor's word; "" when off */
    uint64_t memory_bytes; /* what the balloon leaves; 0: not known */
    /* The host that it runs on and its address there, which each start and each
     * migration changes; "": not told. */
    char place[128];
    bool unplugged; /* its only NIC has no cable */
};

/* NULL: cannot be done. */
struct machine_ops {
    int (*look)(struct provider *p, unsigned node, struct machine_view *ret,
                struct error *err);
    bool (*is_off)(struct provider *p, unsigned node);
    int (*kill)(struct provider *p, unsigned node, struct error *err);
    int (*reset)(struct provider *p, unsigned node, struct error *err);
    int (*pause)(struct provider *p, unsigned node, struct error *err);
    int (*resume)(struct provider *p, unsigned node, struct error *err);
    int (*throttle)(struct provider *p, unsigned node, unsigned percent,
                    struct error *err);
    int (*stopped)(struct provider *p, unsigned node, int *ret_percent,
                   struct error *err);
    int (*balloon)(struct provider *p, unsigned node, unsigned mib,
                   struct error *err);
    int (*nmi)(struct provider *p, unsigned node, struct error *err);
    char *(*console)(struct provider *p, unsigned node, size_t *ret_len,
                     struct error *err);
    int (*memory)(struct provider *p, unsigned node, const char *path,
                  struct error *err);
    int (*link)(struct provider *p, unsigned node, bool up, struct error *err);
    /* NULL where this cluster's disks are not behind platters. */
    const struct platter *(*platter)(struct provider *p, unsigned node);
    const char *(*disk)(struct provider *p, unsigned node);
    /* Both, or none.  The first says whether this cluster's nodes are such. */
    bool (*loses)(struct provider *p);
    int (*cut)(struct provider *p, unsigned node, const struct cut_spec *spec,
               struct cut_result *ret, struct error *err);
    int (*slow_flushes)(struct provider *p, unsigned node, int64_t latency_ns,
                        struct error *err);
    /* Of what is here, what these machines allow; NULL: all. */
    bool (*allows)(struct provider *p, enum machine_act act);
    int (*blank)(struct provider *p, unsigned node, struct error *err);
    int (*migrate)(struct provider *p, unsigned node, struct error *err);
    int (*evict)(struct provider *p, unsigned node, struct error *err);
    int (*plug)(struct provider *p, unsigned node, bool in, struct error *err);
    int (*wall)(struct provider *p, unsigned node, uint32_t peers,
                struct error *err);
    /* Returns how long a guest may take to boot. NULL: the faults' default. */
    int64_t (*boot_timeout_ns)(struct provider *p);
};

/* 'p' NULL: nothing can be done. */
bool machine_can(struct provider *p, enum machine_act act);

/* Never waits for a disk.  Off is no error. */
int machine_look(struct provider *p, unsigned node, struct machine_view *ret,
                 struct error *err);

/* Returns within seconds whether it is certainly off, so that nothing need wait
 * for it. Any provider may be asked. */
bool machine_is_off(struct provider *p, unsigned node);

/*
 * SIGKILL of the machine's process, waiting for its end; provider_power_off()
 * cleans up after it.  Off already is fine.  Alone it is the crash of an
 * operating system: the disk keeps what it was given.
 */
int machine_kill(struct provider *p, unsigned node, struct error *err);

/* The button: the guest starts anew, its disks keep their power. */
int machine_reset(struct provider *p, unsigned node, struct error *err);

/*
 * All CPUs stand still; the guest's clocks do too where it is emulated.  What
 * was not flushed becomes stable.  Either way again is fine.
 */
int machine_pause(struct provider *p, unsigned node, struct error *err);
int machine_resume(struct provider *p, unsigned node, struct error *err);

/*
 * The whole machine gets 'percent' (1..99) of the time, in slices; 100 ends
 * it.  It also ends when the machine is powered off.
 */
int machine_throttle(struct provider *p, unsigned node, unsigned percent,
                     struct error *err);

/* The part of one second in which it stood still, as the host sees it; -1: it
 * is off. */
int machine_stopped(struct provider *p, unsigned node, int *ret_percent,
                    struct error *err);

/* Leaves the guest so much memory, as fast as it gives the rest; 0: all. */
int machine_balloon(struct provider *p, unsigned node, unsigned mib,
                    struct error *err);

/* A non-maskable interrupt on every CPU. */
int machine_nmi(struct provider *p, unsigned node, struct error *err);

/* All that the guest's console said since create; the caller frees. */
char *machine_console(struct provider *p, unsigned node, size_t *ret_len,
                      struct error *err);

/* All of it into a file that crash(8) and gdb read. */
int machine_memory(struct provider *p, unsigned node, const char *path,
                   struct error *err);

/* The cable of the cluster NIC: the guest sees its carrier go and come. */
int machine_link(struct provider *p, unsigned node, bool up, struct error *err);

/* While it is off: its data disk becomes a new, empty one. */
int machine_blank(struct provider *p, unsigned node, struct error *err);

/* It goes on elsewhere, in the same boot; waits until it does. */
int machine_migrate(struct provider *p, unsigned node, struct error *err);

/* As who empties a host for maintenance: waits until it is off, or goes on
 * elsewhere. */
int machine_evict(struct provider *p, unsigned node, struct error *err);

/* The cable of its only NIC, on which also SSH depends. */
int machine_plug(struct provider *p, unsigned node, bool in, struct error *err);

/* The network lets only these nodes (a bit each) send to it; all: ends that.
 * SSH and clients of the driver are not meant.  It may take effect later. */
int machine_wall(struct provider *p, unsigned node, uint32_t peers,
                 struct error *err);

/* Off, and its data are what survives. */
int machine_cut(struct provider *p, unsigned node, const struct cut_spec *spec,
                struct cut_result *ret, struct error *err);

/* Each flush takes so much longer, until it is 0 or the node off. */
int machine_slow_flushes(struct provider *p, unsigned node, int64_t latency_ns,
                         struct error *err);

/* Borrowed, until destroy. */
const struct platter *machine_platter(struct provider *p, unsigned node);
/* The raw image under the platter. */
const char *machine_disk(struct provider *p, unsigned node);

#endif
