/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The saved state of a finding (docs/HUNT.md). It is added to a
 * finished bundle, so the manifest does not list it.
 */
#ifndef ORDEAL_ARTIFACTS_STATE_RECORD_H
#define ORDEAL_ARTIFACTS_STATE_RECORD_H

#include <jansson.h>

#include "artifacts/manifest.h"

#define STATE_DIR "state" /* in a bundle, with: */
#define STATE_ARCHIVE "data.tar.gz"
#define STATE_SCRIPT "restart.sh"
#define STATE_SCENARIO "scenario.yaml"
#define STATE_STORY "README.txt"
#define STATE_RECORD "state.json"

/* The first phase of a bundle that a state sweep made. Its own scenario is that
 * of the recorded run, which has passed. */
#define STATE_PHASE "restart"

#define STATE_PARTIAL_DIR "state.new"
#define STATE_FORMAT 1

/* Returns whether a state sweep made the bundle, saved state or not. */
bool state_is_swept(const struct manifest *manifest);

/* Returns STATE_RECORD as a new reference, or NULL. 'bundle' may be NULL. */
json_t *state_record_load(const char *bundle);

/* Returns a new object for a report, or NULL without a saved state: "shape",
 * and the paths "archive", "story", "scenario" if there is one, and "script" if
 * it has shown the failure. */
json_t *state_record_summary(const char *bundle);

#endif
