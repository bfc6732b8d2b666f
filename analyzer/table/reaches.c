/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How far each disturbance reaches, and why. A margin that lets a fault, an
 * exit or the host explain a finding belongs here, and nowhere else.
 */
#include "config.h"

#include "analyzer/table/disturbances.h"

#define HARMLESS (FAULT_DOES_NOTHING | FAULT_OF_DOWNSTREAM)
/* A sample or a log line can be recorded after the exit that it explains. */
#define RECORDED_LATE_NS (3 * NS_PER_S)
/* A failover or a broken link is noticed within this time. */
#define NOTICED_NS (5 * NS_PER_S)

const struct reach_rule reach_rules[REACH_COUNT] = {
    [REACH_FAULT] = {DISTURBANCE_FAULT, .to = STAGE_RECOVERED},
    [REACH_ONSET] = {DISTURBANCE_FAULT, .to = STAGE_BEGUN},
    [REACH_INJECTION] = {DISTURBANCE_FAULT, .from = STAGE_INJECTED,
                         .to = STAGE_INJECTED},
    [REACH_EXIT] = {DISTURBANCE_EXIT, .to = STAGE_HEALED},
    [REACH_FAILOVER] = {DISTURBANCE_FAILOVER, .to = STAGE_HEALED},
    [REACH_STALL] = {DISTURBANCE_STALL, .to = STAGE_HEALED},
    [REACH_LOST_TIME] = {DISTURBANCE_BUSY, .to = STAGE_HEALED},
    [REACH_OBSTACLE] = {DISTURBANCE_OBSTACLE, .to = STAGE_HEALED},

    /* A recovery may replay any change. */
    [REACH_REPLAY] = {DISTURBANCE_FAULT, .with = FAULT_RESTARTS,
                      .to = STAGE_HEALED},
    /* A fault that does more than delay may have lost an earlier write. */
    [REACH_UNDO] = {DISTURBANCE_FAULT, .without = HARMLESS | FAULT_ONLY_DELAYS,
                    .from = STAGE_INJECTED, .to = STAGE_INJECTED},
    /* It destroys synced data on purpose, which a power cut does not. */
    [REACH_DAMAGE] = {DISTURBANCE_FAULT, .with = FAULT_MAY_LOSE_FILES,
                      .without = FAULT_CUTS_POWER, .to = STAGE_HEALED},
    /* Deadlines from a wrong clock outlast its heal. */
    [REACH_CLOCKS] = {DISTURBANCE_FAULT, .with = FAULT_MAY_MOVE_CLOCKS,
                      .to = STAGE_NEVER},
    /* A deposed primary grants and renews leases until it learns of its fate.
     */
    [REACH_LEASE] = {DISTURBANCE_FAULT, .without = HARMLESS, .to = STAGE_HEALED,
                     .after_ns = 2 * NS_PER_S},
    /* It may acknowledge writes for longer. This margin excuses nothing: it
     * lets a missed write count as lost, and not only as stale. */
    [REACH_OLD_PRIMARY] = {DISTURBANCE_FAULT, .without = FAULT_DOES_NOTHING,
                           .from = STAGE_INJECTED, .to = STAGE_HEALED,
                           .after_ns = 30 * NS_PER_S},

    /* Connections that a fault has broken fail once more. */
    [REACH_CONNECTIONS] = {DISTURBANCE_FAULT, .to = STAGE_RECOVERED,
                           .after_ns = 2 * NS_PER_S},
    /* A node that returns can still cause an election. */
    [REACH_ELECTION] = {DISTURBANCE_FAULT, .without = FAULT_DOES_NOTHING,
                        .to = STAGE_RECOVERED, .after_ns = 5 * NS_PER_S},
    /* The node keeps its new build. */
    [REACH_UPGRADE_STEP] = {DISTURBANCE_FAULT,
                            .with = FAULT_CHANGES_BUILD | FAULT_STOPS,
                            .to = STAGE_NEVER},

    /* An exit is recorded late, or before the stage of the fault that caused
     * it. */
    [REACH_DEATH] = {DISTURBANCE_FAULT, .with = FAULT_MAY_END_DAEMON,
                     .to = STAGE_RECOVERED, .before_ns = 5 * NS_PER_S,
                     .after_ns = 5 * NS_PER_S},
    /* A daemon may crash at an I/O error. Its exit and its log lines are
     * recorded when they reach the driver. */
    [REACH_CRASH] = {DISTURBANCE_FAULT, .flag = "may_crash",
                     .to = STAGE_RECOVERED, .after_ns = 2 * NS_PER_S},
    /* A child that cannot write may crash until its supervisor gives up. */
    [REACH_CRASH_LOOP] = {DISTURBANCE_FAULT, .with = FAULT_MAY_FAIL_WRITES,
                          .to = STAGE_RECOVERED, .after_ns = RECORDED_LATE_NS},
    /* A watchdog fires during a pause, or as soon as it has ended. The host's
     * samples lag. */
    [REACH_WATCHDOG] = {DISTURBANCE_STALL, .to = STAGE_HEALED,
                        .before_ns = 4 * NS_PER_S, .after_ns = 4 * NS_PER_S},
    /* A daemon may refuse damaged data at each later start. */
    [REACH_EXIT_STATUS] = {DISTURBANCE_FAULT, .to = STAGE_NEVER},
    /* After its heal a store must still start, and a dead connection to it
     * shows only when it is used. */
    [REACH_STORE] = {DISTURBANCE_FAULT, .without = HARMLESS,
                     .to = STAGE_RECOVERED, .after_ns = 10 * NS_PER_S},
    /* So long may a daemon meet errors of its disk, its clock or its peers. */
    [REACH_ERRORS] = {DISTURBANCE_FAULT, .without = FAULT_DOES_NOTHING,
                      .to = STAGE_RECOVERED, .after_ns = 10 * NS_PER_S},
    /* Threads fail while a daemon stops. Their reports are recorded late. */
    [REACH_SHUTDOWN] = {DISTURBANCE_FAULT, .with = FAULT_RESTARTS,
                        .without = FAULT_CRASHES, .to = STAGE_HEALED,
                        .after_ns = NS_PER_S},
    /* A daemon that ends by design is away as after a kill. */
    [REACH_PEER_EXIT] = {DISTURBANCE_EXIT, .to = STAGE_HEALED,
                         .before_ns = NS_PER_S, .after_ns = 10 * NS_PER_S},
    /* A daemon that an obstacle brings down ends at once. */
    [REACH_OBSTACLE_CRASH] = {DISTURBANCE_OBSTACLE, .to = STAGE_HEALED,
                              .before_ns = RECORDED_LATE_NS,
                              .after_ns = 4 * NS_PER_S},

    /* A system may refuse writes until an operator clears its alarm. The same
     * holds if the host's disk or a node's was full without a fault. */
    [REACH_FAILED_WRITES] = {DISTURBANCE_FAULT, .with = FAULT_MAY_FAIL_WRITES,
                             .to = STAGE_NEVER},
    [REACH_HOST_FULL] = {DISTURBANCE_HOST_FULL, .to = STAGE_NEVER,
                         .before_ns = RECORDED_LATE_NS},
    [REACH_NO_SPACE] = {DISTURBANCE_NO_SPACE, .to = STAGE_NEVER,
                        .before_ns = RECORDED_LATE_NS},
    /* A daemon that went on for longer after ENOSPC did not end because of it.
     */
    [REACH_NO_SPACE_CRASH] = {DISTURBANCE_NO_SPACE, .to = STAGE_HEALED,
                              .before_ns = RECORDED_LATE_NS,
                              .after_ns = 10 * NS_PER_S},
    /* No heal restarts the kernel's victim. */
    [REACH_OOM] = {DISTURBANCE_OOM, .to = STAGE_NEVER},

    /* Dead connections and backoffs repeat or lose jobs. The margin counts from
     * when the workers have resumed (checkers/jobs/causes.c). */
    [REACH_JOB_FAULT] = {DISTURBANCE_FAULT, .without = HARMLESS,
                         .to = STAGE_RECOVERED, .after_ns = 10 * NS_PER_S},
    /* An acknowledgement that fails in that time causes no overlap. Only a lost
     * lease does, until its holder notices. */
    [REACH_JOB_OVERLAP] = {DISTURBANCE_FAULT, .without = HARMLESS,
                           .to = STAGE_RECOVERED, .after_ns = NOTICED_NS},
    /* A timeout that a delay has caused fires later. */
    [REACH_JOB_DELAY] = {DISTURBANCE_FAULT, .with = FAULT_ONLY_DELAYS,
                         .without = HARMLESS | FAULT_MAY_MOVE_CLOCKS,
                         .to = STAGE_RECOVERED, .after_ns = NOTICED_NS},
    /* Workers feel these before Ordeal records them. */
    [REACH_JOB_EXIT] = {DISTURBANCE_EXIT, .to = STAGE_HEALED,
                        .before_ns = NS_PER_S},
    [REACH_JOB_UNNOTICED] = {DISTURBANCE_FAILOVER | DISTURBANCE_LINK,
                             .to = STAGE_HEALED, .before_ns = NOTICED_NS},
};
