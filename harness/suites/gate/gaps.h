/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the faults of a gate or hunt were meant to do and never did. The last
 * line names each gap: [{"gap": "failover|primary|role", "text"}].
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_GATE_GAPS_H
#define ORDEAL_HARNESS_GATE_GAPS_H

#include "harness/suites/gate/subject.h"
#include "harness/suites/ledger/verdict.h"

/* Returns the names of the roles that faults may hit; none if there is one. */
json_t *gaps_roles(const struct subject *s);

/* 'state' has "calibration" and "roles", or lacks them. 'aimed': faults were
 * aimed at the primary. */
json_t *gaps_find(const json_t *state, const struct ledger *l,
                  const struct verdict_plan *plan, bool aimed);

/* Returns the kinds of faults that finished rows list, and that no trial has
 * had: a short row ends before the end of its list. */
json_t *gaps_unused_faults(const json_t *rows, const struct ledger *l);

#endif
