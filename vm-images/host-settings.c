/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel guards most settings only by the owner of their files. So if the
 * host's root runs Ordeal, root in a node may write them. Happy path: read-only
 * mounts cover them, and the kernel locks these mounts. It then also refuses a
 * new /proc, which would show what they cover (mount_namespaces(7)). The outer
 * sandbox has done the same for /sys.
 *
 * Failure modes: a node that cannot be protected does not start.
 */
#include "config.h"

#include "vm-images/host-settings.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>

#include "base/cleanup.h"
#include "devices/fabric/namespace-inside.h"

/* Those of the namespaces for the network, IPC, names and pids. */
#define SETTINGS_OWN                                                           \
    "/proc/sys/{net,fs/mqueue,kernel/{shm*,msg*,sem*,hostname,domainname,"     \
    "ns_last_pid}}"
/* All but the directories of processes. */
#define SETTINGS_HOST "/proc/[!0-9]*"
#define SETTINGS_CGROUP_LIMIT "/proc/sys/user/max_cgroup_namespaces"

static int
settings_bind(const char *path, unsigned long access)
{
    struct statvfs fs;

    if (mount(path, path, nullptr, MS_BIND | MS_REC, nullptr) < 0 ||
        statvfs(path, &fs) < 0 ||
        mount(nullptr, path, nullptr,
              MS_REMOUNT | MS_BIND | access |
                  (fs.f_flag & (ST_NOSUID | ST_NODEV | ST_NOEXEC)),
              nullptr) < 0)
        return errno;
    return 0;
}

/* Mounts each directory and writable file that matches onto itself. */
static int
settings_bind_all(const char *pattern, unsigned long access)
{
    glob_t found = {0};
    int code = glob(pattern, GLOB_BRACE, nullptr, &found) == 0 ? 0 : ENOENT;

    for (size_t i = 0; code == 0 && i < found.gl_pathc; i++) {
        struct stat st;

        if (lstat(found.gl_pathv[i], &st) == 0 && !S_ISLNK(st.st_mode) &&
            (S_ISDIR(st.st_mode) || (st.st_mode & 0222)))
            code = settings_bind(found.gl_pathv[i], access);
    }
    globfree(&found);
    return code;
}

/* The kernel locks mounts when it copies them for another user namespace. So
 * they are copied to that of a child, and from there back to ours. */
static int
settings_lock_mounts(void)
{
    pid_t child = fork();
    int status = 0, code = 0;
    char path[64];

    if (child == 0)
        _exit(unshare(CLONE_NEWUSER | CLONE_NEWNS) < 0 ? errno
                                                       : raise(SIGSTOP));
    if (child < 0 || waitpid(child, &status, WUNTRACED) < 0)
        return errno;
    if (!WIFSTOPPED(status))
        return WEXITSTATUS(status) ?: ECHILD;
    snprintf(path, sizeof(path), "/proc/%d/ns/mnt", (int)child);
    CLEANUP_CLOSE int copy = open(path, O_RDONLY | O_CLOEXEC);

    if (copy < 0 || setns(copy, CLONE_NEWNS) < 0 || unshare(CLONE_NEWNS) < 0)
        code = errno;
    kill(child, SIGKILL);
    waitpid(child, nullptr, 0);
    return code;
}

int
host_settings_protect(void)
{
    struct stat st;
    int code;

    /* Bubblewrap may have covered it, with the node's own settings. */
    umount2("/proc/sys", MNT_DETACH);
    if (stat("/proc/sys", &st) < 0)
        return errno;
    if (st.st_uid != getuid())
        return 0;
    /* In a new cgroup namespace, the host's cgroups could be mounted anew. */
    if ((code = inside_write(SETTINGS_CGROUP_LIMIT, "0")) != 0 ||
        (code = settings_bind_all(SETTINGS_HOST, MS_RDONLY)) != 0 ||
        (code = settings_bind_all(SETTINGS_OWN, 0)) != 0)
        return code;
    return settings_lock_mounts();
}
