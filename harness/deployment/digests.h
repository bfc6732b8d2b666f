/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notes the state of every node, as a digest at the highest position that all
 * have applied, for the analyzer to compare.  A node that does not answer is
 * passed over with a warning; a system without digests has none.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_DIGESTS_H
#define ORDEAL_HARNESS_DEPLOYMENT_DIGESTS_H

#include "harness/base/history.h"
#include "systems/system.h"

void digests_note(const struct system *system, const struct cluster *c,
                  struct history_writer *history);

#endif
