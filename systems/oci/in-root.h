/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Paths inside a directory that stands for "/". The kernel resolves them, so
 * neither ".." nor a symbolic link leads outside (openat2(2), Linux 5.6).
 */
#ifndef ORDEAL_SYSTEMS_OCI_IN_ROOT_H
#define ORDEAL_SYSTEMS_OCI_IN_ROOT_H

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* A rename or a mount anywhere on the host makes a lookup of ".." fail. */
#define IN_ROOT_TRIES 100

/* Returns a descriptor, or -1 and errno. 'resolve' has further RESOLVE_*. */
static inline int
in_root_open(int root, const char *path, int flags, uint64_t resolve)
{
    struct open_how how = {.flags = (uint64_t)(flags | O_CLOEXEC),
                           .mode = (flags & O_CREAT) != 0 ? 0644 : 0,
                           .resolve = resolve | RESOLVE_IN_ROOT |
                                      RESOLVE_NO_MAGICLINKS};
    int fd, tries = 0;

    do
        fd = (int)syscall(SYS_openat2, root, path[0] == '\0' ? "." : path, &how,
                          sizeof(how));
    while (fd < 0 && errno == EAGAIN && ++tries < IN_ROOT_TRIES);
    return fd;
}

/* Opens a directory with O_PATH, and makes what is missing of it. A directory
 * replaces a file or a dangling link on the way. */
static inline int
in_root_make_dir(int root, const char *path)
{
    int dir = in_root_open(root, path, O_PATH | O_DIRECTORY, 0);
    char part[PATH_MAX];

    if (dir >= 0 || (errno != ENOENT && errno != ENOTDIR))
        return dir;
    dir = in_root_open(root, "", O_PATH, 0);
    for (size_t at = strspn(path, "/"); dir >= 0 && path[at] != '\0';
         at += strspn(path + at, "/")) {
        const char *name = part + at;
        int next;

        at += strcspn(path + at, "/");
        snprintf(part, sizeof(part), "%.*s", (int)at, path);
        next = in_root_open(root, part, O_PATH | O_DIRECTORY, 0);
        if (next < 0) {
            unlinkat(dir, name, 0);
            if (mkdirat(dir, name, 0755) == 0)
                next = in_root_open(root, part, O_PATH | O_DIRECTORY, 0);
        }
        close(dir);
        dir = next;
    }
    return dir;
}

#endif
