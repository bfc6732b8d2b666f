/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The fault presets of run, gate and hunt. A kind is one way to disturb a
 * system, and a class lists its kinds as turns:
 *
 *   run    injects the main kinds of some classes, or what --nemesis names
 *   gate   injects the turns of each class, in their order
 *   hunt   draws kinds by their weights, and makes their choices
 *
 * scenarios/derived/presets.yaml is the table, and explains each member.
 * fault-names.h resolves the words of users against it.
 *
 * Threads: any. The table never changes, so callers copy an entry to use it.
 */
#ifndef ORDEAL_NEMESIS_PLAN_PRESETS_H
#define ORDEAL_NEMESIS_PLAN_PRESETS_H

#include "base/error.h"
#include "base/schema.h"

struct kind {
    const char *name;
    char *class;
    double weight;
    int64_t min_nodes;
    bool alone; /* no other fault may overlap it */
    struct strings targets;
    struct strings except;    /* workloads */
    json_t *entry, *fallback; /* templates, or NULL */
};

extern const struct schema kind_schema;

/* When a gate injects a turn. A schema loads each enum as an unsigned. */
enum preset_gate : unsigned {
    PRESET_ALWAYS,
    PRESET_IF_DECLARED,
    PRESET_IF_RELAYED,
    PRESET_FIRST,
    PRESET_NEVER,
};

struct preset_turn {
    char *kind;
    bool main, stand_in;
    enum preset_gate gate;
    int64_t min_nodes;
    json_t *entry; /* of a schedule, with what it inherits from the kind */
};

struct preset_class {
    const char *name;
    LIST_OF(struct preset_turn) turns;
    bool background, alone, between_nodes, optional;
    bool each_role, minority, small_knobs;
    char *hint; /* how nodes can get the class, or NULL */
};

struct presets {
    DICT_OF(struct kind) kinds;
    DICT_OF(struct preset_class) classes, opt_in;
    struct preset_run {
        struct strings standard, further; /* classes */
    } run;
    struct preset_synonyms {
        struct texts common, run, suite;
    } synonyms;
    json_t *defaults; /* parameters, by fault */
};

/* Returns the shipped table, which the first call loads. CONFIG errors. */
[[nodiscard]] const struct presets *presets_get(struct error *err);

/* Fills a zeroed struct from a table, and checks it. CONFIG errors. */
[[nodiscard]] int presets_load(struct presets *p, const json_t *table,
                               struct error *err);
void presets_release(struct presets *p); /* also after a failure */

/* Each of these returns a new reference, for a run's schedule. */

/* Returns the entry of a fault, with its default parameters. */
[[nodiscard]] json_t *presets_entry(const struct presets *p, const char *fault);
/* Returns a list with such an entry for each variant of a kind's template (may
 * be NULL). The template's first choices add to the defaults. */
[[nodiscard]] json_t *presets_variants(const struct presets *p,
                                       const json_t *template);
/* Returns the variants of the kind's entry, and then those of its fallback. */
[[nodiscard]] json_t *presets_all_variants(const struct presets *p,
                                           const struct kind *kind);
/* Returns the entry for a main turn: the kind's variant with the turn's fault.
 * A kind that is named after that fault adds nothing, as with --nemesis. */
[[nodiscard]] json_t *presets_main_entry(const struct presets *p,
                                         const struct preset_turn *turn);

/* Returns whether the fault is one of the kind's variants or turns. */
[[nodiscard]] bool presets_kind_has(const struct presets *p, const char *kind,
                                    const char *fault);

#endif
