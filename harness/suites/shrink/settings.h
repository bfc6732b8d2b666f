/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The settings in which a failing run differs from the defaults: knobs, knobs
 * that a restart changes, the size of values, and the disk model. A shrink
 * resets those that the failure does not need.
 *
 * The system's short timeouts stay, since the faults were scaled to them.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_SHRINK_SETTINGS_H
#define ORDEAL_HARNESS_SHRINK_SETTINGS_H

#include "base/schema.h"
#include "nemesis/plan/schedule.h"

enum setting_place {
    SETTING_KNOB,
    SETTING_RESTART,
    SETTING_WORKLOAD,
    SETTING_SCENARIO,
};

struct shrink_setting {
    enum setting_place place;
    char *name, *value;
};

/* At most SEARCH_SETTINGS_MAX. In a set of them, bit i is item i. */
struct shrink_settings {
    LIST_OF(struct shrink_setting) all;
};

/* For the key "settings" of shrink.json. */
extern const struct schema shrink_settings_schema;

struct shrink_settings settings_find(const json_t *scenario,
                                     const struct plan *plan);

/* Both remove the settings in 'defaults'. */
void settings_reset_scenario(const struct shrink_settings *s, uint64_t defaults,
                             json_t *scenario);
void settings_reset_plan(const struct shrink_settings *s, uint64_t defaults,
                         struct plan *plan);

/* Returns false if it belongs to faults that the plan lacks. */
bool settings_applies(const struct shrink_setting *one,
                      const struct plan *plan);

/* Returns "io_threads=2". The caller frees. */
char *settings_text(const struct shrink_setting *one);

/* Returns the scenario's system, or NULL; the first run reports why. */
struct system *settings_system(const json_t *scenario);

#endif
