/* SPDX-License-Identifier: Apache-2.0 */
/* The directory of a pin's tries, and the bundles that leave it. */
#ifndef ORDEAL_HARNESS_PIN_SCRATCH_H
#define ORDEAL_HARNESS_PIN_SCRATCH_H

#include "base/arena.h"
#include "base/error.h"

/* Removes such a directory. Its violations move into the output. */
void scratch_remove(const char *dir, const char *output);

/* Removes those of killed pins, and returns the path for this process. */
const char *scratch_prepare(const char *output, struct arena *a);

/* Moves a bundle to 'home', or without one among the runs of the output.
 * Returns its new path, or NULL. */
const char *scratch_keep(const char *bundle, const char *home,
                         const char *output, struct arena *a,
                         struct error *err);

int scratch_link_latest(const char *bundle, const char *output,
                        struct error *err);

/* Returns the path relative to 'dir' if it lies below that, else absolute. */
const char *scratch_relative(const char *path, const char *dir,
                             struct arena *a);

#endif
