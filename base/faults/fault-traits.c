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
    {"action", FAULT_MAY_END_DAEMON, NULL},
    {"address-change", CRASH, NULL},
    {"clock-bump", FAULT_MAY_MOVE_CLOCKS, NULL},
    {"clock-drift", FAULT_MAY_MOVE_CLOCKS, "clock-bump"},
    {"clock-freeze", FAULT_MAY_MOVE_CLOCKS, "clock-bump"},
    {"clock-strobe", FAULT_MAY_MOVE_CLOCKS, "clock-bump"},
    {"command", FAULT_MAY_END_DAEMON, NULL},
    {"cpu-pressure", SLOW_NODE, NULL},
    {"crash-point", CRASH, NULL},
    {"data-rollback", ENDS | DAMAGE, NULL},
    {"disk-corrupt", DAMAGE, NULL},
    {"disk-error", DAMAGE | WRITE_ERROR, "io-error"},
    {"disk-fill", WRITE_ERROR, "io-error"},
    {"disk-full", WRITE_ERROR, "io-error"},
    {"disk-lying-flush", DAMAGE, NULL},
    {"disk-slow", SLOW_NODE, "io-delay"},
    {"disk-stale", DAMAGE, NULL},
    {"disk-stall", FAULT_MAY_END_DAEMON, "io-delay"},
    {"downstream-drop-response", FAULT_OF_DOWNSTREAM, NULL},
    {"downstream-error", FAULT_OF_DOWNSTREAM, NULL},
    {"downstream-slow", FAULT_OF_DOWNSTREAM | FAULT_ONLY_DELAYS, NULL},
    {"file-flip", DAMAGE, NULL},
    {"file-rollback", DAMAGE, NULL},
    {"file-truncate", DAMAGE, "file-flip"},
    {"fs-freeze", FAULT_MAY_END_DAEMON, "io-delay"},
    {"io-delay", SLOW_NODE, NULL},
    {"io-error", DAMAGE | WRITE_ERROR, NULL},
    {"kill", CRASH, NULL},
    {"member-replace", ENDS | DAMAGE, NULL},
    {"memory-pressure", FAULT_MAY_END_DAEMON, NULL},
    {"net-corrupt", 0, NULL},
    {"net-delay", FAULT_ONLY_DELAYS, "net-drop"},
    {"net-drop", FAULT_PARTITIONS, NULL},
    {"net-drop-next", 0, "net-drop"},
    {"net-drop-response", 0, NULL},
    {"net-duplicate", FAULT_ONLY_DELAYS, "net-drop"},
    {"net-hold", FAULT_PARTITIONS, "net-drop"},
    {"net-loss", 0, "net-drop"},
    {"net-rate", FAULT_ONLY_DELAYS, "net-drop"},
    {"net-reorder", FAULT_ONLY_DELAYS, "net-drop"},
    {"net-reset", 0, "net-drop"},
    {"netem", 0, "net-drop"},
    {"null", FAULT_DOES_NOTHING, NULL},
    {"partition", FAULT_PARTITIONS, "net-drop"},
    {"pause", FAULT_PAUSES, "net-drop"},
    {"power-cut", POWER_CUT, NULL},
    {"release-rollback", STOP | FAULT_CHANGES_BUILD, NULL},
    {"release-upgrade", STOP | FAULT_CHANGES_BUILD, NULL},
    {"stop", STOP, "kill"},
    {"thread-stall", 0, NULL},
    {"upgrade", RESTART | FAULT_CHANGES_BUILD, NULL},
    {"vm-balloon", FAULT_MAY_END_DAEMON, NULL},
    {"vm-evict", ENDS | FAULT_MAY_MOVE_CLOCKS, NULL},
    {"vm-kill", POWER_CUT, "power-cut"},
    {"vm-link-down", FAULT_PARTITIONS, "net-drop"},
    {"vm-migrate", FAULT_MAY_MOVE_CLOCKS, NULL},
    {"vm-nmi", POWER_CUT, "power-cut"},
    {"vm-partition", FAULT_PARTITIONS, "net-drop"},
    {"vm-pause", FAULT_PAUSES | FAULT_MAY_MOVE_CLOCKS, NULL},
    {"vm-replace", ENDS | DAMAGE, NULL},
    {"vm-reset", POWER_CUT, "power-cut"},
    {"vm-rollback", ENDS | DAMAGE, NULL},
    {"vm-stop", POWER_CUT, "power-cut"},
    {"vm-throttle", SLOW_NODE | FAULT_MAY_MOVE_CLOCKS, NULL},
    {"vm-unplug", FAULT_PARTITIONS, "net-drop"},
    {NULL, FAULT_UNKNOWN | ANY_HARM, NULL},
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
