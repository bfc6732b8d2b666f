/* SPDX-License-Identifier: Apache-2.0 */
/* Names the triggers (analyzer/bug-triggers.h) that held properties never met.
 * The functions take the "properties" of a run, a gate or a hunt. */
#ifndef ORDEAL_ARTIFACTS_UNMET_H
#define ORDEAL_ARTIFACTS_UNMET_H

#include <jansson.h>

#include "base/buf.h"

/* Appends at most four lines, each after 'prefix'. Without 'all', long lists
 * are cut short. */
void unmet_put(struct buf *out, const json_t *properties, bool all,
               const char *prefix);

#endif
