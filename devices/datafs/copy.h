/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies a node's data, or a bundle. It does not rely on the host's cp: some
 * lose hard links or mtimes, or fail at sockets or with -T.
 */
#ifndef ORDEAL_DATAFS_COPY_H
#define ORDEAL_DATAFS_COPY_H

#include "base/error.h"

/* Keeps types, modes, mtimes, hard links and holes. 'to' must not exist. */
int datafs_copy_tree(const char *from, const char *to, struct error *err);

#endif
