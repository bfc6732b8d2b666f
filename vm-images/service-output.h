/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A service writes its output to a pipe, as in a container. If it were the log
 * file itself, "echo >/dev/stderr" would open that anew and truncate it. The
 * log forwarder runs outside the service's process tree, so no fault hits it,
 * and a stalled disk does not block the shim.
 *
 *   service_output_open -> (fork the service) -> service_output_drain
 *
 * Threads: none.
 */
#ifndef ORDEAL_VM_IMAGES_SERVICE_OUTPUT_H
#define ORDEAL_VM_IMAGES_SERVICE_OUTPUT_H

#include <sys/types.h>

struct service_output {
    int write_fd; /* for the service; the caller closes it after the fork */
    int done_fd;  /* hangs up when all output is in the log */
};

/* Call it before becoming a subreaper. Returns 0, or -1 and errno. The pid of
 * the forwarder goes to 'ret_pid', which must be shared memory. */
int service_output_open(const char *log, struct service_output *ret,
                        pid_t *ret_pid);

/* Waits for the rest of the output, for a second at most. */
void service_output_drain(int done_fd);

#endif
