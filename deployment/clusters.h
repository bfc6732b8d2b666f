/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clusters that stay up for commands have names: those of 'up', and what 'run
 * --keep' leaves.  A name is in the file 'name' of the runtime directory.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_CLUSTERS_H
#define ORDEAL_HARNESS_DEPLOYMENT_CLUSTERS_H

#include <stddef.h>

#include "base/error.h"
#include "nodes/runtime-dir.h"

#define CLUSTER_NAME_MAX 64
#define CLUSTER_NAME_DEFAULT "default"

struct named_cluster {
    char name[CLUSTER_NAME_MAX + 1];
    char dir[RUNTIME_DIR_SIZE];
    bool held; /* its process lives */
};

/* This user's, by name, but not those of another $TMPDIR; to be freed. */
struct named_cluster *clusters_list(size_t *ret_count);

/* CONFIG: it is no name (letters, digits, '.', '_', '-'), or it is taken. */
int clusters_check_name(const char *name, struct error *err);

/* Gives the directory, which is ours, this name; refused when it is taken. */
int clusters_claim(const char *dir, const char *name, struct error *err);

/*
 * The runtime directory of the cluster that a person means: by name, or by
 * directory; NULL: $ORDEAL_CLUSTER, or the only one there is.
 */
int clusters_choose(const char *wanted, char ret[static RUNTIME_DIR_SIZE],
                    struct error *err);

/* A session notes these paths in its runtime directory, for 'ordeal watch'. */
#define CLUSTER_OUTPUT "output-path"
#define CLUSTER_BUNDLE "bundle-path" /* from its first operation on */

int clusters_note_path(const char *dir, const char *note, const char *path,
                       struct error *err);
/* Returns the absolute path, or NULL. The caller frees. */
char *clusters_noted_path(const char *dir, const char *note);
/* Returns whether the session's bundle goes there. It need not exist yet. */
bool clusters_has_output(const char *dir, const char *output);

#endif
