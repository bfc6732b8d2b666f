/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a saved scenario names its system, so that a copy in another checkout
 * tests that checkout. Users copy such a file to any depth, so a fixed "../.."
 * would not do. The system is searched in the file's directory and in those
 * above it, up to the top of a git checkout.
 *
 *   .../raft           portable: in files that users keep
 *   /checkout/./raft   pinned: in bundles, which also record where it was
 *
 * Other paths are relative to the working directory, and are not searched.
 * 'system' is the value of that key, or NULL. Its paths, such as "binary",
 * are treated as its name is.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_SCENARIO_SYSTEM_PATH_H
#define ORDEAL_HARNESS_SCENARIO_SYSTEM_PATH_H

#include <jansson.h>

#include "base/error.h"

/* Replaces both forms by the paths that they mean in 'file' (NULL: there is no
 * file). Warns if another checkout may be meant. CONFIG: nothing was found. */
int system_paths_resolve(json_t *system, const char *file, struct error *err);

/* Puts 'dir' before the relative paths, also those of images; not the name. */
void system_paths_make_absolute(json_t *system, const char *dir);

/* Returns the top of the git checkout of the first resolved path that lies in
 * one, or NULL. The caller frees. */
char *system_paths_find_repository(json_t *system);

/* Makes resolved paths absolute, and puts those below 'from' below 'to'. */
void system_paths_move(json_t *system, const char *from, const char *to);

/* Pins the relative paths, for a bundle. */
void system_paths_pin(json_t *system);

/* Returns a system's name as a new string. A path becomes absolute, and is
 * pinned if it lies in a checkout. */
json_t *system_path_pinned(const char *name);

/*
 * Makes the paths portable for 'file', whose directory exists. If the search
 * from there would miss a path, it stays as it is. In an output directory, a
 * second file names the checkout instead; a copy of 'file' leaves that behind.
 */
void system_paths_make_portable(json_t *system, const char *file,
                                bool in_output);

#endif
