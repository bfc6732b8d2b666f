/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A container's user is the node's root under another number, in a user
 * namespace. All files seem its own, and no other id exists.
 *
 * Entrypoints call chown, and switch to the daemon's user. A seccomp filter
 * makes these calls succeed without an effect. Root's attempts to switch still
 * fail: an entrypoint that executes itself until it is not root would never
 * end.
 */
#include "config.h"

#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include "base/cleanup.h"
#include "systems/oci/enter.h"

#ifdef __x86_64__
#define ENTER_ARCH AUDIT_ARCH_X86_64
#else
#define ENTER_ARCH AUDIT_ARCH_AARCH64
#endif

#define ENTER_SWITCHING_CALLS 6 /* the last of the list */

static const unsigned enter_faked[] = {
#ifdef SYS_chown
    SYS_chown,    SYS_lchown,
#endif
    SYS_fchown,   SYS_fchownat, SYS_setgroups, SYS_setuid,   SYS_setgid,
    SYS_setreuid, SYS_setregid, SYS_setresuid, SYS_setresgid};

static int
enter_fake_calls(size_t count)
{
    struct sock_filter code[ARRAY_LEN(enter_faked) + 5] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ENTER_ARCH, 0,
                 (unsigned char)(count + 1)),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr))};
    const struct sock_fprog program = {(unsigned short)(count + 5), code};

    for (size_t i = 0; i < count; i++)
        code[3 + i] = (struct sock_filter)BPF_JUMP(
            BPF_JMP | BPF_JEQ | BPF_K, enter_faked[i],
            (unsigned char)(count - i), 0);
    code[3 + count] =
        (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
    code[4 + count] =
        (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | 0);
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

static int
enter_write(const char *path, const char *text)
{
    CLEANUP_CLOSE int fd = open(path, O_WRONLY | O_CLOEXEC);

    return fd < 0 || write(fd, text, strlen(text)) < 0 ? -1 : 0;
}

int
enter_become_user(unsigned uid, unsigned gid)
{
    char users[32], groups[32];

    snprintf(users, sizeof(users), "%u %u 1", uid, geteuid());
    snprintf(groups, sizeof(groups), "%u %u 1", gid, getegid());
    if (unshare(CLONE_NEWUSER) < 0 ||
        enter_write("/proc/self/setgroups", "deny") < 0 ||
        enter_write("/proc/self/uid_map", users) < 0 ||
        enter_write("/proc/self/gid_map", groups) < 0)
        return -1;
    return enter_fake_calls(ARRAY_LEN(enter_faked) -
                            (uid == 0 ? ENTER_SWITCHING_CALLS : 0));
}
