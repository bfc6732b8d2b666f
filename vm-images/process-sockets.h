/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The TCP sockets of a descendant process.
 *
 * Threads: none.
 */
#ifndef ORDEAL_VM_IMAGES_PROCESS_SOCKETS_H
#define ORDEAL_VM_IMAGES_PROCESS_SOCKETS_H

#include <sys/types.h>

/* In rising order. */
enum process_sockets { SOCKETS_NONE, SOCKETS_CONNECTED, SOCKETS_LISTENING };

/* Returns the highest that the process has; none if they cannot be read. */
enum process_sockets process_sockets_read(pid_t pid, int pidfd);

#endif
