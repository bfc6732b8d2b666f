/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parameters with which a system says what a crash is: 'fatal' and 'ignore'
 * are patterns of log lines, and 'exits' lists the exits that are by design
 * (docs/SYSTEM.md, "Crashes and assertions").
 *
 * Threads: rules do not change, so any thread may use them.
 */
#ifndef ORDEAL_SYSTEMS_CRASH_RULES_H
#define ORDEAL_SYSTEMS_CRASH_RULES_H

#include <jansson.h>

#include "base/error.h"

#define CRASH_RULES_KEYS "fatal", "ignore", "exits"
#define CRASH_RULES_PATTERNS_MAX 64

struct crash_rules;

/* Reads the three keys of 'params', which may be NULL. CONFIG errors. */
struct crash_rules *crash_rules_new(const json_t *params, struct error *err);
void crash_rules_free(struct crash_rules *r); /* NULL is fine */

/* Whether 'key' is one of the three. */
bool crash_rules_has_key(const char *key);

bool crash_rules_fatal(const struct crash_rules *r, const char *line);
bool crash_rules_ignore(const struct crash_rules *r, const char *line);
/* Whether any exit is by design. */
bool crash_rules_has_exits(const struct crash_rules *r);
/* 'number' is a signal, or an exit status. */
bool crash_rules_by_design(const struct crash_rules *r, bool signalled,
                           int number);

#endif
