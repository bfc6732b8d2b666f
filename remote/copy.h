/* SPDX-License-Identifier: Apache-2.0 */
/* remote_ops.put and .get for remotes that can only run programs. */
#ifndef ORDEAL_REMOTE_COPY_H
#define ORDEAL_REMOTE_COPY_H

#include "remote/remote.h"

int copy_put(struct remote *r, const char *local, const char *path, mode_t mode,
             struct error *err);
int copy_get(struct remote *r, const char *path, const char *local,
             size_t max_bytes, struct error *err);

/* Writes a file that was fetched, unless it exceeded data->max. */
int copy_save(const struct buf *data, const char *local, struct error *err);

#endif
