/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The read-only disk that the guests of a cluster share.  It has a directory
 * for each program, release or image of this host that the nodes need, so no
 * deploy copies them.  It lies in the runtime directory and goes with it.
 *
 * Threads: any may look; one updates, while no guest runs.
 */
#ifndef ORDEAL_PROVIDER_SHARED_DISK_H
#define ORDEAL_PROVIDER_SHARED_DISK_H

#include "nodes/provider.h"

/* Adds the file or directory 'from' to the sources of a cluster_spec.  'kind'
 * begins the name of its directory. */
void shared_disk_add(json_t *sources, const char *kind, const char *from);

/* Returns that directory on the nodes, or NULL if they lack it.  The caller
 * frees. */
[[nodiscard]] char *shared_disk_find(const struct cluster *c, const char *kind,
                                     const char *from);

/* The caller frees. */
[[nodiscard]] char *shared_disk_path(const struct cluster *c);

/* Makes the disk, unless it has the present contents of 'sources'.  If they
 * cannot be put there, it warns, and leaves a disk without them. */
[[nodiscard]] int shared_disk_update(const struct cluster *c,
                                     const json_t *sources, struct error *err);

#endif
