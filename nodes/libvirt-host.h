/* SPDX-License-Identifier: Apache-2.0 */
/* What virtual machines need of this host, and leave on it.  In every build. */
#ifndef ORDEAL_PROVIDER_LIBVIRT_HOST_H
#define ORDEAL_PROVIDER_LIBVIRT_HOST_H

#include "nodes/provider.h"

#define LIBVIRT_USER "libvirt-qemu" /* Debian's, compiled into libvirt */
#define LIBVIRT_END_TIMEOUT_NS (15 * NS_PER_S)
#define LIBVIRT_TRAITS                                                         \
    (NODE_MACHINE | NODE_KERNEL | NODE_SWITCHED | NODE_OUTLIVES | NODE_LOSES | \
     NODE_CLOCK | NODE_MOVES)

extern const struct provider_check libvirt_checks[];
int libvirt_recover(const char *runtime_dir, struct error *err);

/* Returns the user that this distribution's libvirt is built for, or NULL if it
 * does not exist. */
const char *libvirt_find_user(void);

#endif
