/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Resolves the names that users have for faults: those of faults themselves,
 * and of the kinds and classes of presets.h. One name may be all three, and
 * then stands for the faults of all. Without a table there are no names;
 * presets_get() reports why.
 *
 * Threads: any.
 */
#ifndef ORDEAL_NEMESIS_PLAN_FAULT_NAMES_H
#define ORDEAL_NEMESIS_PLAN_FAULT_NAMES_H

#include "base/suggest.h"
#include "nemesis/plan/presets.h"

struct fault_name {
    const char *name;
    struct strings faults;
    LIST_OF(const struct kind) kinds; /* of this name, or of this class */
};

struct fault_names {
    DICT_OF(struct fault_name);
};

[[nodiscard]] const struct fault_names *fault_names_all(void);

/* Returns NULL for an unknown word, and for NULL. */
[[nodiscard]] const struct fault_name *fault_names_resolve(const char *word);

/* Returns whether the word (may be NULL) stands for this fault, among others.
 */
[[nodiscard]] bool fault_names_include(const char *word, const char *fault);

/* Returns the class of a fault; its own name if it is in no class. */
const char *fault_names_class(const char *fault);

enum fault_names_command : uint8_t {
    FAULT_NAMES_RUN,
    FAULT_NAMES_SUITE, /* a gate or a hunt */
};

/* Replaces the synonyms in a list. The caller frees. */
[[nodiscard]] char *fault_names_translate(const char *list,
                                          enum fault_names_command command);

/* Suggests one of the names; nothing if the word is one. */
struct suggestion fault_names_suggest(const char *word);

#endif
