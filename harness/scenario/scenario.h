/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A scenario is data: system x provider x workload x fault schedule x window x
 * evidence.  It is a YAML file, or the id of one that ships in scenarios/, or
 * a family under a nemesis (harness/scenario/scenario-compose.h).
 * docs/SCENARIOS.md describes every key.
 */
#ifndef ORDEAL_HARNESS_SCENARIO_SCENARIO_H
#define ORDEAL_HARNESS_SCENARIO_SCENARIO_H

#include <jansson.h>
#include <stdint.h>

#include "base/error.h"
#include "devices/datafs/disk-model.h"

/* The system of a scenario, or of a planted bug, that names none. */
#define SCENARIO_SYSTEM_DEFAULT "replica"

#define SCENARIO_PACED_KEY "paced"
#define SCENARIO_ADAPTIVE_KEY "adaptive_rate"

/* Least evidence for 'passed', for the scenario's own window. */
struct scenario_evidence {
    uint64_t operations;        /* ended with a recorded answer */
    uint64_t window_operations; /* of these, within the window */
    uint64_t faults;            /* with proven effect and proven heal */
    uint64_t primary_hits;      /* of these, on the primary */
    uint64_t unknown_attempts;  /* ambiguities that the run produced */
    uint64_t leader_changes;
    uint64_t crash_points; /* visited */
};

enum scenario_capture { CAPTURE_NONE, CAPTURE_NODES, CAPTURE_ALL };

/* What every link of the cluster network is like, faults apart; 0: no such
 * rule. */
struct scenario_links {
    uint64_t rate_bits; /* per second */
    int64_t queue_ns;   /* longest wait for the rate */
    int64_t delay_ns, jitter_ns;
};

/* An item of 'more_workloads' (more-workloads.h). */
struct scenario_workload {
    char *name;
    json_t *params;
    uint64_t client_count;
    double rate;
};

struct scenario {
    char *path; /* the file it came from; "" if it has none */
    char *text; /* its bytes, for the bundle */
    char *id, *description;
    char *system, *provider, *workload;
    json_t *system_params, *provider_params, *workload_params; /* objects */
    json_t *schedule;     /* nemesis object or NULL */
    struct steps *steps;  /* replace load and schedule (steps.h), or NULL */
    json_t *named_system; /* its "system" with resolved paths, or NULL */
    char *system_path;    /* the file that describes the system, or NULL */
    json_t *knobs; /* of the system that scenario_load_for() dropped, or NULL */
    json_t *declared_knobs; /* as 'system_path' lists them, or NULL */
    uint64_t node_count, client_count;
    bool names_node_count; /* it has the key 'nodes' */
    double rate; /* operations per second over all clients; 0: unlimited */
    struct scenario_workload *more;
    size_t more_count;
    int64_t window_ns;
    bool adaptive_rate;   /* the rates are only where the load begins */
    bool backpressure;    /* a backlog of jobs lowers the rate */
    bool await_restarts;  /* slow restarts extend the window */
    bool paced;           /* evidence shortens the gaps between its faults */
    bool quorum_liveness; /* a majority must make progress before the heal */
    enum scenario_capture capture;
    struct scenario_links links;
    enum disk_model disk_model; /* of local nodes */
    struct scenario_evidence evidence;
    json_t *skip_crash_points; /* a list of names, or NULL */
    json_t *untested_faults;   /* as the manifest has them, or NULL */
    bool standard_faults;      /* Ordeal chose them, for 'run SYSTEM' */
    json_t *tamper; /* for a canary (harness/load/tamper.h), or NULL */
    char *checker;  /* command of a checker program, or NULL */
    char *expect;   /* checker that must find a violation, or NULL */
    char *failure;  /* row of the failure matrix that it shows, or NULL */
};

/* 'name' is an id, or a path when it has a '/' or ends in .yaml. */
struct scenario *scenario_load(const char *name, struct error *err);
/* The same for a caller that will use 'system' instead of the scenario's own,
 * which then need not exist. NULL: the scenario's own is used. */
struct scenario *scenario_load_for(const char *name, const char *system,
                                   struct error *err);
/* The same of an object as a file would have it, borrowed. 'name' is for
 * messages, and may be NULL. */
struct scenario *scenario_from_json(const char *name, const json_t *root,
                                    struct error *err);
/* Returns the system's parameters without the knob values that the scenario
 * chose: what its build is hashed from. New reference. */
json_t *scenario_build_params(const struct scenario *s);

void scenario_free(struct scenario *s);

static inline void
scenario_free_p(struct scenario **s)
{
    scenario_free(*s);
}

/* Returns whether the name of a scenario, suite or system is a path. */
bool scenario_is_file(const char *name);

/* Puts the scenario's file and the line before the error, unless the error
 * begins with the system's file. Returns -1. */
int scenario_locate_error(const struct scenario *s, struct error *err);

/*
 * Puts another system under the scenario: one by its name, or the user's own by
 * a YAML file (replica/README.md, "custom"; docs/CLIENTS.md)
 * or the directory with its system.yaml, which it is when it has a '/' or ends
 * in .yaml.  CONFIG errors leave the scenario as it was.
 */
int scenario_use_system(struct scenario *s, const char *name,
                        struct error *err);

/* Who makes its nodes instead, of the same size. */
void scenario_use_provider(struct scenario *s, const char *name);

/* Ids of all scenarios that ship, files first: a JSON array of strings. */
json_t *scenario_ids(struct error *err);

/* Scales the evidence minimums to another window. */
struct scenario_evidence scenario_evidence_for(const struct scenario *s,
                                               int64_t window_ns);

/*
 * A suite is a list of scenarios with windows (scenarios/suites/ID.yaml):
 * {"id", "description", "runs": [{"scenario", "window"?}]}.  New reference.
 */
json_t *suite_load(const char *name, struct error *err);

#endif
