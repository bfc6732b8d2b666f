/* SPDX-License-Identifier: Apache-2.0 */
/* What a flush makes durable on a local node; tree.h has the rules. */
#ifndef ORDEAL_DATAFS_DISK_MODEL_H
#define ORDEAL_DATAFS_DISK_MODEL_H

enum disk_model { DISK_EXT4, DISK_POSIX };

/* In the order of the enum; NULL-terminated. */
#define DISK_MODEL_NAMES ((const char *const[]){"ext4", "posix", NULL})

#endif
