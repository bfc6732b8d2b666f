/* SPDX-License-Identifier: Apache-2.0 */
/* Mounting a file system that another process will serve.  Threads: none. */
#ifndef ORDEAL_DATAFS_MOUNT_H
#define ORDEAL_DATAFS_MOUNT_H

#define DATAFS_SOURCE "ordeal-datafs" /* in tables of mounts */

/* By root of a user namespace, in a mount namespace of that: the descriptor
 * from which the kernel's requests are read, or a negative errno. */
int datafs_mount(const char *path);

#endif
