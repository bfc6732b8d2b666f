/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One state that a disk may have had after a power cut at a moment of its log:
 * everything up to then is done again on a tree (tree.h), which is then cut.
 */
#ifndef ORDEAL_DATAFS_REMAKE_H
#define ORDEAL_DATAFS_REMAKE_H

#include "harness/devices/datafs/disk-model.h"
#include "harness/devices/platter/cut.h"

/* DIR is made, and has what survives; 'list' is tree_cut()'s. Returns 0 or a
 * negative errno. */
int disk_remake(const char *log, int64_t at_ns, enum disk_model model,
                const struct cut_spec *spec, const char *dir, FILE *list,
                struct cut_result *ret);

#endif
