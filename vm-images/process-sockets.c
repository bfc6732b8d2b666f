/* SPDX-License-Identifier: Apache-2.0 */
/* It asks a copy of each socket, because /proc/net/tcp costs milliseconds. */
#include "config.h"

#include "vm-images/process-sockets.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>

#include "base/error.h"

bool
ports_have(const struct ports *p, uint16_t port)
{
    for (unsigned i = 0; i < p->count; i++)
        if (p->items[i] == port)
            return true;
    return false;
}

bool
ports_overlap(const struct ports *a, const struct ports *b)
{
    for (unsigned i = 0; i < a->count; i++)
        if (ports_have(b, a->items[i]))
            return true;
    return false;
}

static void
ports_add(struct ports *p, uint16_t port)
{
    if (p->count < PORTS_MAX && !ports_have(p, port))
        p->items[p->count++] = port;
}

void
ports_add_all(struct ports *p, const struct ports *more)
{
    for (unsigned i = 0; i < more->count; i++)
        ports_add(p, more->items[i]);
}

static bool
sockets_closes_on_exec(pid_t pid, int number)
{
    static const char key[] = "flags:";
    char path[48], text[128] = "";
    CLEANUP_CLOSE int fd = -1;
    const char *flags;

    snprintf(path, sizeof(path), "/proc/%d/fdinfo/%d", (int)pid, number);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read(fd, text, sizeof(text) - 1) > 0 &&
           (flags = strstr(text, key)) != NULL &&
           (strtoul(flags + strlen(key), NULL, 8) & O_CLOEXEC) != 0;
}

/* Returns whether the socket is a listener or an accepted connection. */
static bool
sockets_add(struct process_sockets *all, int fd, const struct ports *served)
{
    struct sockaddr_in6 address = {0}; /* IPv4 has its port in the same place */
    struct tcp_info info;
    socklen_t size = sizeof(info), address_size = sizeof(address);
    int listens = 0;

    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) < 0) {
        size = sizeof(listens);
        getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size);
        all->listens |= listens != 0;
        return listens != 0;
    }
    getsockname(fd, (struct sockaddr *)&address, &address_size);
    if (info.tcpi_state == TCP_LISTEN) {
        ports_add(&all->ports, ntohs(address.sin6_port));
        all->listens = true;
        return true;
    }
    all->connected |= info.tcpi_state == TCP_ESTABLISHED;
    if (!ports_have(served, ntohs(address.sin6_port)))
        return false;
    all->accepted = true;
    return true;
}

struct process_sockets
process_sockets_read(pid_t pid, int pidfd, const struct ports *served)
{
    static const char prefix[] = "socket:";
    struct process_sockets all = {.unreadable = false};
    char path[32], link[sizeof(prefix) - 1];
    struct dirent *entry;
    DIR *fds;

    snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
    if ((fds = opendir(path)) == NULL || pidfd < 0)
        all.unreadable = true;
    while (!all.unreadable && (entry = readdir(fds)) != NULL) {
        int number = (int)strtol(entry->d_name, NULL, 10);
        ssize_t len = readlinkat(dirfd(fds), entry->d_name, link, sizeof(link));
        CLEANUP_CLOSE int fd = -1;

        all.unreadable = len < 0 && errno == EACCES;
        /* The close of a copy would flush a file. */
        if (len != sizeof(link) || memcmp(link, prefix, sizeof(link)) != 0)
            continue;
        fd = (int)syscall(SYS_pidfd_getfd, pidfd, number, 0);
        if (fd < 0)
            all.unreadable = errno != EBADF;
        else if (sockets_add(&all, fd, served) && !all.owned)
            all.owned = sockets_closes_on_exec(pid, number);
    }
    if (fds != NULL)
        closedir(fds);
    return all;
}
