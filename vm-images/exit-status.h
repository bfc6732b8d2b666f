/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The wait status of a process that its parent has reaped. A pidfd has it since
 * Linux 6.15. The kernel's process events have it for root outside of
 * containers, so in virtual machines.
 *
 * Threads: none.
 */
#ifndef ORDEAL_VM_IMAGES_EXIT_STATUS_H
#define ORDEAL_VM_IMAGES_EXIT_STATUS_H

#include <sys/types.h>

#define EXIT_STATUS_UNKNOWN (-1)

/* Returns the wait status, or EXIT_STATUS_UNKNOWN. */
[[nodiscard]] int exit_status_of_pidfd(int pidfd);

/* Subscribes to the exits with a status other than 0. Returns a socket, or -1.
 */
[[nodiscard]] int exit_status_subscribe(void);

/* Reads one exit. Returns false if none is waiting. */
[[nodiscard]] bool exit_status_receive(int fd, pid_t *ret_pid, int *ret_status);

#endif
