/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which trials tested the newest build of their system. A trial may not learn
 * every part of its build, so the newest build has each part from the last
 * trial that learned it, and a trial is of another build if a part differs.
 */
#ifndef ORDEAL_HARNESS_LEDGER_BUILDS_H
#define ORDEAL_HARNESS_LEDGER_BUILDS_H

#include "harness/suites/ledger/ledger.h"

/* Returns for each trial whether it finished on that build. The caller frees.
 */
bool *builds_newest_trials(const struct ledger *l);

/* Returns the SHA-256 in hexadecimal. New reference. */
json_t *builds_digest(const char *data, size_t len);

#endif
