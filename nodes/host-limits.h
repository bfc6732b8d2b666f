/* SPDX-License-Identifier: Apache-2.0 */
/* The checks of 'doctor' for the host's limits that Ordeal cannot lift. A low
 * limit gets advice, and fails only if hardly any run can work. */
#ifndef ORDEAL_PROVIDER_HOST_LIMITS_H
#define ORDEAL_PROVIDER_HOST_LIMITS_H

#include "nodes/provider.h"

void host_check_open_files(struct provider *p, struct diagnosis *ret);
void host_check_ulimit(struct provider *p, struct diagnosis *ret);
void host_check_inotify(struct provider *p, struct diagnosis *ret);
void host_check_socket_buffers(struct provider *p, struct diagnosis *ret);

/* Returns "apt-get" or "dnf", for a fix. */
const char *host_package_manager(void);

#endif
