/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a hunt draws from: hunt.yaml, sequences.yaml and moves.yaml of
 * scenarios/derived, which explain the fields. A json_t here is a template for
 * a piece of a scenario; template_fill() makes its choices.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_HUNT_TABLES_H
#define ORDEAL_HARNESS_HUNT_TABLES_H

#include "base/collections.h"
#include "harness/run/directed/sequences.h"
#include "harness/run/subject/episodes.h"
#include "harness/run/subject/template.h"

/* A fault to aim at an event. */
struct reaction {
    char *kind;
    char *target, *policy; /* may be NULL */
    json_t *on;            /* adds to the event's trigger */
};

struct reactions {
    LIST_OF(struct reaction);
};

/* An event that every system has. */
struct general_event {
    const char *name;
    json_t *on;
    struct reactions reactions; /* empty: the usual ones */
};

struct move {
    const char *name;
    double weight;
    bool opens, follows;
    struct strings cues;
    json_t *steps;
};

struct move_cue {
    const char *name;
    double length; /* in failover times */
    json_t *on, *then;
};

struct swarm_family {
    const char *name;
    double weight;
    struct texts exempt; /* by class of faults that it need not survive */
};

struct swarm_tables {
    struct strings sizes;
    DICT_OF(struct general_event) events;
    struct usual_reactions {
        struct reactions file, other;
    } reactions;
    json_t *load_changes, *links, *slow_links;
    /* Lists of changes to a workload. */
    json_t *workload, *walk_workload, *sequence_workload;
    json_t *habits; /* such changes, by name */
    struct fault_sequences sequences;
    DICT_OF(struct move) moves;
    DICT_OF(struct move_cue) cues;

    /* The subject has these. */
    DICT_OF(struct swarm_family) families;
};

int tables_load(struct swarm_tables *t, const struct kinds *k,
                struct error *err);
void tables_release(struct swarm_tables *t); /* also after a failure */

#endif
