/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What may vary without changing a system's promises. A knob is a setting with
 * a list of values, such as a snapshot interval. An action is maintenance that
 * must do no harm, such as a compaction (docs/SYSTEM.md).
 *
 * The parameter "knobs" of a system maps names to lists or to single values.
 * The first value is in effect.
 */
#ifndef ORDEAL_SYSTEMS_KNOBS_H
#define ORDEAL_SYSTEMS_KNOBS_H

#include "systems/system.h"

#define KNOBS_KEY "knobs"
#define ACTIONS_KEY "actions"
/* Lists the knobs whose last value is a short timeout for local nodes. */
#define TIMEOUTS_KEY "timeouts"
/* Lists the knobs that may get another value when a node restarts. */
#define CHANGEABLE_KEY "changeable"
#define KNOBS_MAX 64
#define KNOB_VALUE_MAX 200

/* Returns {NAME: [VALUE, ...]}, a new reference. */
json_t *system_knobs(const struct system *s);

/* Returns {NAME: its last value} for the timeouts, a new reference. */
json_t *system_short_timeouts(const struct system *s);

/* Returns the index of a knob's largest value up to 'limit', or else of its
 * least one. */
size_t knobs_choose_small(const json_t *values, double limit);

/* Returns {NAME: {"target"?, "except"?: [WORKLOAD, ...]}}, a new reference. */
json_t *system_actions(const struct system *s);

/* Writes the value in effect; false: 'knobs' has no such name. */
bool knob_value(const json_t *knobs, const char *name, size_t len,
                char ret[static KNOB_VALUE_MAX + 1]);

/* Checks the parameter "knobs". A built-in system takes only its own. */
int knobs_check(const struct system *s, struct error *err);

bool knob_is_changeable(const struct system *s, const char *name);
/* Checks the values {NAME: VALUE} for a restart. CONFIG errors. */
int knobs_check_change(const struct system *s, json_t *change,
                       struct error *err);
/* Adds "--NAME" and the value, a line each, for every knob in the parameters.
 */
void knobs_add_options(const struct system *s, struct buf *out);

/* ---- values that a user has chosen with --knob: {NAME: VALUE}, or NULL ----
 */

/* Adds "NAME=VALUE". CONFIG errors. */
int knobs_add_choice(json_t *chosen, const char *text, struct error *err);

/* Refuses names that the system does not declare. */
int knobs_check_choices(const struct system *s, json_t *chosen,
                        struct error *err);

/* Appends "--knob" and "NAME=VALUE" for each to an array. */
void knobs_append_words(json_t *chosen, json_t *words);
/* The reverse, for the "options" of a manifest. New reference. */
json_t *knobs_from_words(const json_t *words);

/* Takes the "system" of a scenario, a name or a map, and returns it with these
 * values. */
json_t *knobs_apply(json_t *system, const json_t *chosen);

#endif
