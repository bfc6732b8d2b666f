/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What 'ordeal check' finds in a bundle beside its history: whether the files
 * are those that the run wrote, whether the run is over, and the verdicts of
 * checkers whose notes the history of an older release lacks.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_ANALYZER_CLI_BUNDLE_LOOK_H
#define ORDEAL_ANALYZER_CLI_BUNDLE_LOOK_H

#include <jansson.h>
#include <stdio.h>

#include "analyzer/result.h"

struct bundle_look {
    /* {"state": "finished|running|abandoned", "phase": ..., "differences":
     * [{"path", "what"}]}, as it stands in the result; NULL: no bundle. */
    json_t *found;
    struct workload_result *recorded; /* of the run, or NULL */
};

void bundle_look_init(struct bundle_look *look, const char *path);
void bundle_look_release(struct bundle_look *look);

/* How many files differ from the manifest. */
size_t bundle_look_differences(const struct bundle_look *look);

/* Adds the verdicts of the run that the history cannot repeat. */
void bundle_look_add(const struct bundle_look *look,
                     struct workload_result *result);

/* Each difference as a line. */
void bundle_look_warn(const struct bundle_look *look, const char *path,
                      FILE *out);

/* Whether the run is over, if it is not, as a part of the result's text. */
void bundle_look_print(const struct bundle_look *look, FILE *out);

#endif
