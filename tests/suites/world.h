/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The world of ordeal-sim: a system with bugs, on a host with one mishap.
 * README.md has the keys of its file.
 *
 * Threads: one. A hunt's shrink is a process of its own, but it runs only while
 * its parent waits, so a seed repeats exactly.
 */
#ifndef ORDEAL_TESTS_SUITES_WORLD_H
#define ORDEAL_TESTS_SUITES_WORLD_H

#include <jansson.h>

#include "base/rng.h"
#include "harness/suites/jobs/runner.h"

#define WORLD_BUGS_MAX 16

struct world_bug {
    const char *signature;
    const json_t *needs;  /* kinds of fault, in this order */
    double probability;   /* in a trial that has them */
    const char *scenario; /* it shows only in those with this id; or NULL */
    const char *workload; /* the same for a workload */
    bool all_workloads;   /* each workload of a shared run sees it */
    const char *code;     /* only builds whose server has this text; or NULL */
    bool each_time; /* the probability is for each time that it has them */
    const json_t *without;  /* a factor for each condition that a trial lacks */
    int64_t lasts_ms;       /* for the condition "long" */
    int64_t uptime_ms;      /* it shows after so long without a restart */
    const json_t *settings; /* that it needs, or NULL */
    const char *anomaly;    /* NULL: the signature */
    const json_t *moment;   /* a trigger; for the condition "aimed" */
};

enum world_mishap {
    MISHAP_NONE,
    MISHAP_INTERRUPT, /* SIGTERM */
    MISHAP_KILL,      /* of the command; its trials run to their end */
    MISHAP_LOSE_HOST, /* its trials die too */
    MISHAP_FILL_DISK,
    MISHAP_REBUILD,
};

/* It is mapped from a file, so that time goes on in the next command. */
struct world_state {
    int64_t now_ns;
    uint64_t write_count; /* records and renames of this command */
    struct rng entropy;
    pid_t command_pid, last_pid;
    enum world_mishap happened;
    bool torn; /* the full disk has taken half of a write */
};

extern struct world {
    uint64_t seed, lane_count;
    struct world_bug bugs[WORLD_BUGS_MAX];
    size_t bug_count;
    const char *program; /* the file that a rebuild changes */
    uint64_t failover_ms, failover_from_ms;
    int64_t boot_ms, setup_ms; /* of machines; the set-up includes a boot */
    int64_t episode_ms;        /* 0: no episode begins */
    const json_t *failing_sizes, *harmless_faults;
    const char *idle_workload;      /* its writes change nothing; or NULL */
    const char *undecided_workload; /* no checker decides it; or NULL */
    const char *broken_workload;    /* its trials lose a node; or NULL */
    bool names_primary;
    const json_t *at_risk;
    const char *state_bug;  /* the signature that state sweeps find, or NULL */
    int64_t starved_above;  /* so many running trials; 0: never */
    double starved_outages; /* the probability for each */
    bool unfinished_outages;
    int64_t slowdown; /* above 1: the host is starved, and clients do less */
    const json_t *stalled_trials; /* their numbers in the command, from 1 */
    bool stall_ends_daemon, stall_hides_death;
    double lost_node, dead_driver; /* probabilities for each trial */
    enum world_mishap mishap;
    uint64_t mishap_after; /* so many writes */

    bool nested; /* another command has started this one */
    json_t *file;
    int truth_fd;
    struct world_state *state;
} world;

/* Mishaps hit only the command's own writes, not those of the simulation. */
extern thread_local bool world_in_command;

int world_open(const char *path, struct error *err);

/* Appends a line (taken) to what really happened. */
void world_log(json_t *line);

/* sim-runner.c */
#define WORLD_NESTED "ORDEAL_WORLD_NESTED"
struct runner *sim_runner(void);
/* Ends this process and its trials if the mishap says so. */
void sim_runner_die_if_due(void);

#endif
