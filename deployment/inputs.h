/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The inputs of a system: what on this host decides how it behaves in a trial
 * (docs/CI.md, "What a build is").
 *
 *   - its definition, with the knobs that it declares (scenario_build_params)
 *   - the files below 'binary', 'other_binary', 'files' and 'uses'
 *   - the files that the commands of its client and workloads name, unless the
 *     command writes them
 *   - the modules beside such a file, if it is a script, and the directories
 *     beside it that they import
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_INPUTS_H
#define ORDEAL_HARNESS_DEPLOYMENT_INPUTS_H

#include <jansson.h>

#include "base/arena.h"

#define INPUTS_FILE "inputs.sha256" /* in a bundle */

/* Both have lines "SHA-256  NAME", sorted by name. */
struct input_hashes {
    /* Every input, under a name that does not depend on the checkout's path. */
    const char *all;
    /* The files that are copied to nodes or named in commands, by path, for
     * 'sha256sum --check' in the system's directory. */
    const char *named;
};

/* A file that cannot be read is left out. Texts are the arena's. */
struct input_hashes inputs_hash(const json_t *params, struct arena *a);

/* Returns such lines for a file or directory that is copied to nodes, without
 * its own name. The caller frees. */
char *inputs_hash_path(const json_t *params, const char *path);

/* Returns whether a command, or a file that is copied to nodes, has the name of
 * a variable. */
bool inputs_mention(const json_t *params, const char *name);

/* Removes the knobs and directories from a system's parameters. */
void inputs_strip_definition(json_t *params);

#endif
