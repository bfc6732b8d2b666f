/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a local node from changing the settings of the host's kernel. Those of
 * its own namespaces, such as net.*, stay writable.
 *
 * Threads: none.
 */
#ifndef ORDEAL_VM_IMAGES_HOST_SETTINGS_H
#define ORDEAL_VM_IMAGES_HOST_SETTINGS_H

/* For the node's first process, before it mounts anything or starts another.
 * Returns 0 or an errno. */
[[nodiscard]] int host_settings_protect(void);

#endif
