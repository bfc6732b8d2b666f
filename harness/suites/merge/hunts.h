/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of merge_hunts(), which fill one hunt from its parts. */
#ifndef ORDEAL_HARNESS_MERGE_HUNTS_H
#define ORDEAL_HARNESS_MERGE_HUNTS_H

#include "harness/suites/hunt/hunt-internal.h"
#include "harness/suites/merge/merge-internal.h"

/* ---- hunt-evidence.c ---- */

/* Returns the path of a place if it exists inside the part, or NULL. To free.
 */
char *merge_locate_place(const struct merge_part *p, const char *place);

/* Moves the part's findings and kept bundles into the state. Their places are
 * absolute paths until merge_copy_evidence(). */
void merge_adopt_evidence(struct hunt_state *all, const struct merge_part *p,
                          struct hunt_state *own);

/* Numbers the findings, and copies what the state names into its directory. */
void merge_copy_evidence(struct hunt *h);

#endif
