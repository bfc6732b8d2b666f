/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The loop of ordeal-datafs over the kernel's requests. It answers those that
 * ext4 supports and this file system does not, and notes them on the board.
 * libfuse's own loop would refuse O_TMPFILE unseen.
 */
#ifndef ORDEAL_DATAFS_REQUESTS_H
#define ORDEAL_DATAFS_REQUESTS_H

#include "devices/datafs/intercept.h"

struct fuse_session;

/* Starts threads as requests wait. Returns when the node has ended. */
void requests_serve(struct fuse_session *session, const struct intercept *i);

#endif
