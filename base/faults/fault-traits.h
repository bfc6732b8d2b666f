/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What each fault does to its targets. Histories, bundles and ledgers store
 * only a fault's name; every layer looks up its meaning here. Faults with equal
 * traits give equal results.
 *
 * A trait is either certain or possible. A certain one is evidence: a run that
 * proved such a fault has tested the system against it. A possible one
 * (FAULT_MAY_*) explains what would otherwise be a finding. So a name without a
 * row has no certain trait, and every possible one.
 *
 * How a fault is scheduled and proved is in nemesis/fault/fault.h.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_BASE_FAULT_TRAITS_H
#define ORDEAL_BASE_FAULT_TRAITS_H

enum fault_trait {
    FAULT_DOES_NOTHING = 1 << 0,
    FAULT_ONLY_DELAYS = 1 << 1, /* every message and write still arrives */
    FAULT_PARTITIONS = 1 << 2,
    FAULT_RESTARTS = 1 << 3,      /* the daemon starts again on its data */
    FAULT_STOPS = 1 << 4,         /* and is down from injection to heal */
    FAULT_CRASHES = 1 << 5,       /* and had no warning */
    FAULT_CUTS_POWER = 1 << 6,    /* and the page cache is lost */
    FAULT_CHANGES_BUILD = 1 << 7, /* the targets run another version */
    FAULT_PAUSES = 1 << 8,        /* the daemon is frozen for a while */

    FAULT_MAY_END_DAEMON = 1 << 9,   /* if only by a watchdog or OOM kill */
    FAULT_MAY_LOSE_MEMORY = 1 << 10, /* it ends the daemon itself */
    FAULT_MAY_LOSE_FILES = 1 << 11,  /* or damage them, synced or not */
    FAULT_MAY_FAIL_WRITES = 1 << 12,
    FAULT_MAY_MOVE_CLOCKS = 1 << 13,

    FAULT_UNKNOWN = 1 << 14, /* the name has no row */

    /* It harms no node. Each call that it hits says so in the history. */
    FAULT_OF_DOWNSTREAM = 1 << 15,
};

#define FAULT_MAY_LOSE_STATE (FAULT_MAY_LOSE_MEMORY | FAULT_MAY_LOSE_FILES)

struct fault_kind {
    const char *name, *class;
    unsigned traits; /* enum fault_trait */
    /* The fault that stands for all with the same harm; NULL: this one. */
    const char *like;
};

/* Returns the rows. A NULL name ends them. */
const struct fault_kind *fault_kinds(void);

/* Returns the bits of enum fault_trait, for any name. */
unsigned fault_traits(const char *name);

/* Returns whether the fault has any of the traits. */
static inline bool
fault_has(const char *name, unsigned traits)
{
    return (fault_traits(name) & traits) != 0;
}

/* Returns the fault's class (docs/CI.md), or "other". */
const char *fault_class(const char *name);

/* Returns one name for all faults that can do the same harm. */
const char *fault_harm(const char *name);

/* Returns whether 'name' can trigger a bug that needs the fault 'needed'. */
bool fault_can_replace(const char *name, const char *needed);

#endif
