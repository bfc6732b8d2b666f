/* SPDX-License-Identifier: Apache-2.0 */
/* The names that users have for faults, and the faults that each stands for. */
#ifndef ORDEAL_NEMESIS_PLAN_FAULT_NAMES_H
#define ORDEAL_NEMESIS_PLAN_FAULT_NAMES_H

#include <jansson.h>

#include "base/error.h"
#include "base/suggest.h"

#define FAULT_NAMES_KINDS "scenarios/derived/hunt.yaml"

/* Returns that table with a "class" in each kind: a new reference, or NULL. */
json_t *fault_names_load_kinds(struct error *err);

/*
 * Returns {NAME: {FAULT: true}} for each fault, each class of a gate, and each
 * class and kind of a hunt. New reference; NULL if a table cannot be read.
 */
json_t *fault_names_load(struct error *err);

/* Returns the class of a fault; its own name if it is in no class. */
const char *fault_names_class(const char *fault);

/* Replaces the synonyms in a list, for "run" or "hunt". The caller frees. */
char *fault_names_translate(const char *list, const char *command);

/* Returns a new entry of a schedule, with the fault's default parameters. */
json_t *fault_names_entry(const char *fault);

/* Suggests one of the names; nothing if the word is one. */
struct suggestion fault_names_suggest(const char *word);

#endif
