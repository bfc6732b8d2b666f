/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes plain faults of a walk's. Each starts when it did in the failing run,
 * on the nodes that it hit, so it needs neither an episode nor another fault.
 * With FORM_AIMED, a fault that waited for the disk or a log line still does.
 * The case's aim becomes the trigger of its crash.
 * With one of STRENGTH_BURSTS, the case's only fault recurs for some seconds.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_HARNESS_SHRINK_PLAIN_H
#define ORDEAL_HARNESS_SHRINK_PLAIN_H

#include "harness/suites/shrink/happened.h"
#include "harness/suites/shrink/search.h"

/* Returns whether FORM_AIMED leaves it a trigger. */
bool plain_is_aimed(const struct plan_entry *e);

/* Returns the indexes of the case's faults in the order of its plan. SIZE_MAX
 * ends them. The caller frees. */
size_t *plain_order(const struct happened *h, const struct search_case *c);

/* As smaller_plan(), for a case of any form. 'early_acks' is from
 * strengths_early_acks(). */
int plain_plan(const struct happened *h, const struct search_case *c,
               const json_t *early_acks, struct plan *ret, struct error *err);

#endif
