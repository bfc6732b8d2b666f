/* SPDX-License-Identifier: Apache-2.0 */
/* The table of faults. */
#include "config.h"

#include <string.h>

#include "base/faults/fault-traits.h"

#define ENDS (FAULT_MAY_END_DAEMON | FAULT_MAY_LOSE_MEMORY)
#define RESTART (ENDS | FAULT_RESTARTS)
#define STOP (RESTART | FAULT_STOPS)
#define CRASH (STOP | FAULT_CRASHES)
#define POWER_CUT (CRASH | FAULT_CUTS_POWER | FAULT_MAY_LOSE_FILES)
#define DAMAGE (FAULT_MAY_END_DAEMON | FAULT_MAY_LOSE_FILES)
#define WRITE_ERROR (FAULT_MAY_END_DAEMON | FAULT_MAY_FAIL_WRITES)
#define SLOW_NODE (FAULT_MAY_END_DAEMON | FAULT_ONLY_DELAYS)
#define ANY_HARM (ENDS | DAMAGE | WRITE_ERROR | FAULT_MAY_MOVE_CLOCKS)

static const struct fault_kind fault_table[] = {
    {"action", "actions", FAULT_MAY_END_DAEMON, NULL},
    {"address-change", "address", CRASH, NULL},
    {"clock-bump", "clock", FAULT_MAY_MOVE_CLOCKS, NULL},
    {"clock-drift", "clock", FAULT_MAY_MOVE_CLOCKS, "clock-bump"},
    {"clock-freeze", "clock", FAULT_MAY_MOVE_CLOCKS, "clock-bump"},
    {"clock-strobe", "clock", FAULT_MAY_MOVE_CLOCKS, "clock-bump"},
    {"command", "other", FAULT_MAY_END_DAEMON, NULL},
    {"cpu-pressure", "pressure", SLOW_NODE, NULL},
    {"crash-point", "crash", CRASH, NULL},
    {"data-rollback", "corruption", ENDS | DAMAGE, NULL},
    {"disk-corrupt", "corruption", DAMAGE, NULL},
    {"disk-error", "disk-errors", DAMAGE | WRITE_ERROR, "io-error"},
    {"disk-fill", "disk-errors", WRITE_ERROR, "io-error"},
    {"disk-full", "disk-errors", WRITE_ERROR, "io-error"},
    {"disk-lying-flush", "corruption", DAMAGE, NULL},
    {"disk-slow", "disk", SLOW_NODE, "io-delay"},
    {"disk-stale", "corruption", DAMAGE, NULL},
    {"disk-stall", "disk", FAULT_MAY_END_DAEMON, "io-delay"},
    {"downstream-drop-response", "downstream", FAULT_OF_DOWNSTREAM, NULL},
    {"downstream-error", "downstream", FAULT_OF_DOWNSTREAM, NULL},
    {"downstream-slow", "downstream", FAULT_OF_DOWNSTREAM | FAULT_ONLY_DELAYS,
     NULL},
    {"file-flip", "corruption", DAMAGE, NULL},
    {"file-rollback", "corruption", DAMAGE, NULL},
    {"file-truncate", "corruption", DAMAGE, "file-flip"},
    {"fs-freeze", "disk", FAULT_MAY_END_DAEMON, "io-delay"},
    {"io-delay", "disk", SLOW_NODE, NULL},
    {"io-error", "disk-errors", DAMAGE | WRITE_ERROR, NULL},
    {"kill", "crash", CRASH, NULL},
    {"member-replace", "membership", ENDS | DAMAGE, NULL},
    {"memory-pressure", "pressure", FAULT_MAY_END_DAEMON, NULL},
    {"net-corrupt", "network", 0, NULL},
    {"net-delay", "network", FAULT_ONLY_DELAYS, "net-drop"},
    {"net-drop", "partition", FAULT_PARTITIONS, NULL},
    {"net-drop-next", "network", 0, "net-drop"},
    {"net-drop-response", "network", 0, NULL},
    {"net-duplicate", "network", FAULT_ONLY_DELAYS, "net-drop"},
    {"net-hold", "network", FAULT_PARTITIONS, "net-drop"},
    {"net-loss", "network", 0, "net-drop"},
    {"net-rate", "network", FAULT_ONLY_DELAYS, "net-drop"},
    {"net-reorder", "network", FAULT_ONLY_DELAYS, "net-drop"},
    {"net-reset", "network", 0, "net-drop"},
    {"netem", "network", 0, "net-drop"},
    {"null", "other", FAULT_DOES_NOTHING, NULL},
    {"partition", "partition", FAULT_PARTITIONS, "net-drop"},
    {"pause", "pause", FAULT_PAUSES, "net-drop"},
    {"power-cut", "power", POWER_CUT, NULL},
    {"release-rollback", "rollback", STOP | FAULT_CHANGES_BUILD, NULL},
    {"release-upgrade", "upgrade", STOP | FAULT_CHANGES_BUILD, NULL},
    {"stop", "crash", STOP, "kill"},
    {"thread-stall", "pause", 0, NULL},
    {"upgrade", "upgrade", RESTART | FAULT_CHANGES_BUILD, NULL},
    {"vm-balloon", "pressure", FAULT_MAY_END_DAEMON, NULL},
    {"vm-evict", "power", ENDS | FAULT_MAY_MOVE_CLOCKS, NULL},
    {"vm-kill", "power", POWER_CUT, "power-cut"},
    {"vm-link-down", "partition", FAULT_PARTITIONS, "net-drop"},
    {"vm-migrate", "pause", FAULT_MAY_MOVE_CLOCKS, NULL},
    {"vm-nmi", "power", POWER_CUT, "power-cut"},
    {"vm-partition", "partition", FAULT_PARTITIONS, "net-drop"},
    {"vm-pause", "pause", FAULT_PAUSES | FAULT_MAY_MOVE_CLOCKS, NULL},
    {"vm-replace", "membership", ENDS | DAMAGE, NULL},
    {"vm-reset", "power", POWER_CUT, "power-cut"},
    {"vm-rollback", "corruption", ENDS | DAMAGE, NULL},
    {"vm-stop", "power", POWER_CUT, "power-cut"},
    {"vm-throttle", "pressure", SLOW_NODE | FAULT_MAY_MOVE_CLOCKS, NULL},
    {"vm-unplug", "partition", FAULT_PARTITIONS, "net-drop"},
    {NULL, "other", FAULT_UNKNOWN | ANY_HARM, NULL},
};

const struct fault_kind *
fault_kinds(void)
{
    return fault_table;
}

static const struct fault_kind *
fault_kind_of(const char *name)
{
    const struct fault_kind *k = fault_table;

    while (k->name != NULL && strcmp(k->name, name) != 0)
        k++;
    return k;
}

unsigned
fault_traits(const char *name)
{
    return fault_kind_of(name)->traits;
}

const char *
fault_class(const char *name)
{
    return fault_kind_of(name)->class;
}

const char *
fault_harm(const char *name)
{
    return fault_kind_of(name)->like ?: name;
}

/* The harm of each fault that ends the daemon includes that of a kill. */
bool
fault_can_replace(const char *name, const char *needed)
{
    const char *harm = fault_harm(needed);

    return strcmp(fault_harm(name), harm) == 0 ||
           (strcmp(harm, "kill") == 0 && !fault_has(name, FAULT_UNKNOWN) &&
            fault_has(name, FAULT_MAY_LOSE_MEMORY));
}
