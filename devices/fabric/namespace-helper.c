/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ordeal-ns-port: the helper of a namespace port (namespace-port.h).  Started
 * by the driver only, with a socket as descriptor NAMESPACE_WIRE_FD.
 *
 * Happy path: make the namespaces, or join those of another process; do what
 * the driver asks until it is gone, and end.  The kernel removes the namespace
 * with what is in it.
 *
 * Failure modes: a step that fails is named in the reply, and the helper ends.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <unistd.h>

#include "devices/fabric/namespace-inside.h"

/* Root may do without a namespace of users, where those are forbidden. */
static void
helper_make_namespace(void)
{
    char map[64];
    unsigned uid = getuid(), gid = getgid();

    if (unshare(CLONE_NEWUSER | CLONE_NEWNET) < 0) {
        int code = errno;

        if (unshare(CLONE_NEWNET) < 0)
            inside_need(code, "a user and network namespace (unshare)");
        return;
    }
    inside_need(inside_write("/proc/self/setgroups", "deny"),
                "the namespace's groups (setgroups)");
    snprintf(map, sizeof(map), "0 %u 1", uid);
    inside_need(inside_write("/proc/self/uid_map", map),
                "the namespace's user (uid_map)");
    snprintf(map, sizeof(map), "0 %u 1", gid);
    inside_need(inside_write("/proc/self/gid_map", map),
                "the namespace's group (gid_map)");
}

/* Both are opened first: the other process may end between. */
static void
helper_join(int pid)
{
    char path[64];
    int user, net;

    snprintf(path, sizeof(path), "/proc/%d/ns/user", pid);
    user = open(path, O_RDONLY | O_CLOEXEC);
    snprintf(path, sizeof(path), "/proc/%d/ns/net", pid);
    net = open(path, O_RDONLY | O_CLOEXEC);
    if (user < 0 || net < 0 || setns(user, CLONE_NEWUSER) < 0 ||
        setns(net, CLONE_NEWNET) < 0)
        inside_need(errno, "joining a network namespace (setns)");
    close(user);
    close(net);
}

int
main(void)
{
    struct namespace_wire_setup s;

    inside_begin(&s);
    if (s.join > 0) {
        helper_join(s.join);
        inside_ready();
    } else {
        helper_make_namespace();
        inside_connect(&s);
    }
    while (inside_serve())
        ;
    return 0;
}
