/* SPDX-License-Identifier: Apache-2.0 */
/* It asks a copy of each socket, because /proc/net/tcp costs milliseconds. */
#include "config.h"

#include "vm-images/process-sockets.h"

#include <dirent.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/syscall.h>

#include "base/error.h"

static enum process_sockets
sockets_read_one(int pidfd, int number)
{
    CLEANUP_CLOSE int fd = (int)syscall(SYS_pidfd_getfd, pidfd, number, 0);
    struct tcp_info info;
    socklen_t size = sizeof(info);

    if (fd < 0 || getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) < 0)
        return SOCKETS_NONE;
    return info.tcpi_state == TCP_LISTEN        ? SOCKETS_LISTENING
           : info.tcpi_state == TCP_ESTABLISHED ? SOCKETS_CONNECTED
                                                : SOCKETS_NONE;
}

enum process_sockets
process_sockets_read(pid_t pid, int pidfd)
{
    static const char prefix[] = "socket:";
    enum process_sockets most = SOCKETS_NONE, one;
    char path[32], link[sizeof(prefix) - 1];
    struct dirent *entry;
    DIR *fds;

    snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
    if ((fds = opendir(path)) == NULL)
        return SOCKETS_NONE;
    while (most != SOCKETS_LISTENING && (entry = readdir(fds)) != NULL) {
        /* The close of a copy would flush a file. */
        if (readlinkat(dirfd(fds), entry->d_name, link, sizeof(link)) !=
                sizeof(link) ||
            memcmp(link, prefix, sizeof(link)) != 0)
            continue;
        one = sockets_read_one(pidfd, (int)strtol(entry->d_name, NULL, 10));
        most = MAX(most, one);
    }
    closedir(fds);
    return most;
}
