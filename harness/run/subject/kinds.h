/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kinds of fault that plans for a subject may use. A kind is a preset
 * (nemesis/plan/presets.h), or an action of the system. So a plan asks
 * for "isolate", and gets the fault that does this on the subject's provider.
 *
 * Threads: one. Nothing is started.
 */
#ifndef ORDEAL_HARNESS_RUN_SUBJECT_KINDS_H
#define ORDEAL_HARNESS_RUN_SUBJECT_KINDS_H

#include "base/rng.h"
#include "harness/run/subject/figures.h"

#define KINDS_DEFAULT "default" /* all that the system promises to survive */
#define KINDS_ACTION_CLASS "actions"

struct kinds {
    const struct subject *subject;
    const struct calibration *calibration;
    json_t *table; /* hunt.yaml and sequences.yaml */
    json_t *walks; /* walk_spec.memo */
    DICT_OF(struct kind) all, loads;
    struct strings enabled, targets; /* those that are wanted and possible */
    struct strings
        names; /* the possible kinds, their classes, and the wanted faults */
    bool crash_points; /* the nodes show their file operations */
};

/* ---- kinds-load.c ---- */

/* Borrows the subject and the calibration. 'wanted' has kinds, classes and
 * faults between commas; other words are ignored. CONFIG errors. */
int kinds_open(struct kinds *k, const struct subject *subject,
               const struct calibration *c, const char *wanted,
               struct error *err);
void kinds_release(struct kinds *k); /* also after a failure */

/* Returns whether the names between commas (may be NULL) include this one. */
bool kinds_listed(const char *list, const char *name);

/* ---- kinds.c ---- */

/* Returns an enabled kind, a change of load, or NULL. */
const struct kind *kinds_get(const struct kinds *k, const char *name);
/* Returns the enabled kind of crash that loses most, or NULL. */
const struct kind *kinds_strongest_crash(const struct kinds *k);

/* Each returns whether the system and the provider can have this: an entry of a
 * schedule; some variant of a template; a trigger. */
bool kinds_is_possible(const struct kinds *k, const json_t *entry);
bool kinds_can_draw(const struct kinds *k, const json_t *template);
bool kinds_can_trigger(const struct kinds *k, const json_t *on);

/* Returns whether the workload's promise must survive the kind. */
bool kinds_suit_workload(const struct kinds *k, const char *name,
                         const struct kind *kind);
/* Returns whether the scenario's workloads and size allow the kind (or NULL).
 */
bool kinds_suit(const struct kinds *k, const json_t *scenario,
                const struct kind *kind);

/* Checks that 'ordeal run' would accept the schedule. CONFIG errors. */
int kinds_check(const struct kinds *k, const json_t *scenario,
                struct error *err);

/*
 * Appends a fault of this kind to the scenario, unless it is not possible
 * there. 'keys' (taken) has its "at" or "on", and a default for "target".
 */
bool kinds_add_fault(const struct kinds *k, json_t *scenario, const char *kind,
                     json_t *keys, struct rng *rng);

#endif
