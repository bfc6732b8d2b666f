/* SPDX-License-Identifier: Apache-2.0 */
/* Users' words for the phases of a run. Files keep the phases' names. */
#ifndef ORDEAL_ARTIFACTS_PHASES_H
#define ORDEAL_ARTIFACTS_PHASES_H

/* Returns at most 16 characters for a progress line, or else the name. */
const char *phase_label(const char *name);

/* Returns what a slow phase is doing, or "" if the user chose its length. */
const char *phase_activity(const char *name);

#endif
