/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a generated scenario as a person would. Threads: pure. */
#ifndef ORDEAL_HARNESS_SCENARIO_READABLE_H
#define ORDEAL_HARNESS_SCENARIO_READABLE_H

#include <jansson.h>

#include "base/buf.h"

/*
 * Appends the lines of 'story' as a comment, then the scenario as YAML with one
 * fault a line. Its id begins with the anomaly (NULL: it stays), and names the
 * faults if they are few. Numbered labels get the name of their fault, and
 * unused ones go. Returns false if 'out' is too small.
 */
bool readable_scenario(const json_t *scenario, const char *anomaly,
                       const char *story, struct buf *out);

#endif
