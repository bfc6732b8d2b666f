/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pictures of a hunt's report, as SVG without scripts. Each function
 * appends nothing if its data is missing.
 *
 * Threads: pure.
 */
#ifndef ORDEAL_ARTIFACTS_HUNT_PICTURES_H
#define ORDEAL_ARTIFACTS_HUNT_PICTURES_H

#include <jansson.h>

#include "artifacts/manifest.h"
#include "base/buf.h"

void hunt_draw_crash_points(const json_t *hunt, struct buf *out);
void hunt_draw_coverage(const json_t *hunt, struct buf *out);
/* Draws the faults and the violation of the trial that has this manifest. */
void picture_draw_finding(const struct manifest *manifest,
                          const char *signature, const char *checker,
                          const char *caption, struct buf *out);
/* Draws the faults that a run has had so far. */
void picture_draw_live(const struct bundle_faults *faults,
                       const struct strings *nodes, double now_s, double end_s,
                       struct buf *out);

#endif
