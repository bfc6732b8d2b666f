/* SPDX-License-Identifier: Apache-2.0 */
/* The names that users have for faults, and the faults that each stands for. */
#ifndef ORDEAL_NEMESIS_PLAN_FAULT_NAMES_H
#define ORDEAL_NEMESIS_PLAN_FAULT_NAMES_H

#include <jansson.h>

#include "base/error.h"

/*
 * Returns {NAME: {FAULT: true}} for each fault, each class of a gate, and each
 * class and kind of a hunt. New reference; NULL if a table cannot be read.
 */
json_t *fault_names_load(struct error *err);

#endif
