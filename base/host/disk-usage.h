/* SPDX-License-Identifier: Apache-2.0 */
/* It needs only libc, so the static guest programs use it too. */
#ifndef ORDEAL_BASE_DISK_USAGE_H
#define ORDEAL_BASE_DISK_USAGE_H

#include <stdint.h>

/* Returns the bytes that a directory takes on its file system, as 'du -sx'
 * does. Files that vanish meanwhile, or cannot be reached, are left out. */
int64_t disk_usage_bytes(const char *dir);

#endif
