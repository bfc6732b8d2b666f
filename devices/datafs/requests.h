/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The loop of ordeal-datafs over the kernel's requests. It answers those that
 * ext4 supports and this file system does not, and notes them on the board.
 * libfuse's own loop would refuse O_TMPFILE unseen.
 *
 * One thread at a time reads and answers requests. With several readers, the
 * kernel would wake each in turn, with a cold cache and on another CPU.
 */
#ifndef ORDEAL_DATAFS_REQUESTS_H
#define ORDEAL_DATAFS_REQUESTS_H

#include "devices/datafs/intercept.h"

struct fuse_session;

/* Serves until the node has ended. It may not return even then. */
void requests_serve(struct fuse_session *session, const struct intercept *i);

/* Lets another thread read the next requests. Call it before anything that may
 * wait for time, for the driver or for a process of the node. */
void requests_hand_over(void);

#endif
