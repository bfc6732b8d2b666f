/* SPDX-License-Identifier: Apache-2.0 */
/* The state of an SSH remote, which ssh.c and ssh-forward.c share. */
#ifndef ORDEAL_REMOTE_SSH_SESSION_H
#define ORDEAL_REMOTE_SSH_SESSION_H

#include <libssh2.h>
#include <libssh2_sftp.h>

#include "remote/remote.h"

#define SSH_LOOK_NS (200 * NS_PER_MS) /* between two calls of given_up */

struct ssh {
    struct clock *clock;
    int fd;
    LIBSSH2_SESSION *session;
    LIBSSH2_SFTP *sftp;
    LIBSSH2_CHANNEL *forward; /* from ssh_forward_open() to the copy's end */
    bool (*given_up)(void);   /* the remote's */
};

/* Waits for what libssh2 waits for; it may always have to read. */
int ssh_wait(struct ssh *s, int64_t deadline_ns);

/* Repeats 'call' while it wants the socket; EAGAIN remains at the deadline. */
#define SSH_AWAIT(s, deadline_ns, call)                                        \
    __extension__({                                                            \
        long rc_;                                                              \
        while ((rc_ = (long)(call)) == LIBSSH2_ERROR_EAGAIN &&                 \
               ssh_wait((s), (deadline_ns)) == 0)                              \
            ;                                                                  \
        rc_;                                                                   \
    })

/* The same for calls that return a pointer. */
#define SSH_AWAIT_POINTER(s, deadline_ns, call)                                \
    __extension__({                                                            \
        typeof(call) p_;                                                       \
        while ((p_ = (call)) == NULL &&                                        \
               libssh2_session_last_errno((s)->session) ==                     \
                   LIBSSH2_ERROR_EAGAIN &&                                     \
               ssh_wait((s), (deadline_ns)) == 0)                              \
            ;                                                                  \
        p_;                                                                    \
    })

#endif
