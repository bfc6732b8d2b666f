/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures what a node's services use (follow.h has the format). It reads only
 * counters: smaps would take a daemon's memory lock, and a walk of /data would
 * meet the faults of its disk. So a daemon that is paused, traced or stuck is
 * measured like any other, and notices nothing.
 */
#include "config.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "agent/follow.h"
#include "agent/harm.h"
#include "base/arena.h"
#include "base/array.h"
#include "base/file.h"
#include "base/host/disk-usage.h"
#include "base/host/proc-stat.h"

/* As in vm-images/svc-wire.h. */
#define SAMPLE_SVC_SOCKET "/run/ordeal/init.sock"
#define SAMPLE_SVC_REPLY_MAX 16384
#define SAMPLE_SVC_TIMEOUT_S 1
#define SAMPLE_EXT4_ROOT_INODE 2

struct sample_processes {
    struct proc_stat *list;
    size_t count, cap;
};

struct sample_usage {
    int64_t processes, private_pages, shared_pages, descriptors;
};

/* Writes the lines of "svc status", or "". */
static void
sample_ask_services(char ret[static SAMPLE_SVC_REPLY_MAX])
{
    static const char request[] = "status";
    const struct sockaddr_un address = {AF_UNIX, SAMPLE_SVC_SOCKET};
    const struct timeval timeout = {.tv_sec = SAMPLE_SVC_TIMEOUT_S};
    CLEANUP_CLOSE int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    ssize_t n = 0;

    if (fd >= 0 &&
        setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) ==
            0 &&
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) ==
            0 &&
        connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
        send(fd, request, sizeof(request), MSG_NOSIGNAL) > 0)
        n = recv(fd, ret, SAMPLE_SVC_REPLY_MAX, 0);
    /* The first byte is the exit status. */
    n = n > 0 && ret[0] == 0 ? n - 1 : 0;
    memmove(ret, ret + 1, (size_t)n);
    ret[n] = '\0';
}

/* Kernel threads, the majority in a guest, have no session. */
static void
sample_list_processes(struct sample_processes *all)
{
    DIR *proc = opendir("/proc");
    const struct dirent *entry;

    while (proc != NULL && (entry = readdir(proc)) != NULL) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

        ARRAY_GROW(all->list, all->count, all->cap, 64);
        if (pid > 0 && getsid(pid) != 0)
            all->count += proc_stat_read(pid, &all->list[all->count]);
    }
    if (proc != NULL)
        closedir(proc);
}

/* The processes of a service map the same files and shared memory, so only the
 * largest such part counts. */
static void
sample_add_process(struct sample_usage *u, pid_t pid)
{
    CLEANUP_FREE char *path = xasprintf("/proc/%d/statm", (int)pid);
    CLEANUP_FREE char *fds = xasprintf("/proc/%d/fd", (int)pid);
    CLEANUP_FREE char *text = file_read(path, 256, NULL, &(struct error){0});
    int64_t resident, shared;
    const struct dirent *entry;
    DIR *dir;

    if (text == NULL ||
        sscanf(text, "%*d %" SCNd64 " %" SCNd64, &resident, &shared) != 2 ||
        (dir = opendir(fds)) == NULL)
        return;
    u->processes++;
    u->private_pages += resident - shared;
    u->shared_pages = MAX(u->shared_pages, shared);
    while ((entry = readdir(dir)) != NULL)
        u->descriptors += entry->d_name[0] != '.';
    closedir(dir);
}

/* A service is all below the parent of its main process, which also adopts its
 * orphans (vm-images/shim.h). This reorders the list. */
static struct sample_usage
sample_service(struct sample_processes *all, pid_t main_pid)
{
    struct sample_usage u = {0};
    struct proc_stat first;
    size_t members = 0;

    if (!proc_stat_read(main_pid, &first))
        return u;
    for (size_t next = 0; next <= members; next++) {
        pid_t parent = next == 0 ? first.parent : all->list[next - 1].pid;

        for (size_t i = members; i < all->count; i++) {
            struct proc_stat p;

            if (all->list[i].parent != parent)
                continue;
            p = all->list[i];
            all->list[i] = all->list[members];
            all->list[members++] = p;
            if (!proc_stat_has_ended(&p) &&
                strcmp(p.name, "ordeal-output") != 0)
                sample_add_process(&u, p.pid);
        }
    }
    return u;
}

/* Only a directory of a given host, which no disk fault hits, is walked. */
static int64_t
sample_disk_bytes(void)
{
    struct statfs fs;
    struct stat st;

    if (statfs("/data", &fs) < 0 || fs.f_type == FUSE_SUPER_MAGIC ||
        stat("/data", &st) < 0)
        return FOLLOW_DISK_UNKNOWN;
    if (fs.f_type == EXT4_SUPER_MAGIC && st.st_ino == SAMPLE_EXT4_ROOT_INODE)
        return (int64_t)(fs.f_blocks - fs.f_bfree) * fs.f_bsize;
    return disk_usage_bytes("/data");
}

void
harm_sample(struct buf *out)
{
    CLEANUP(buf_release) struct buf lines = {.max = SAMPLE_SVC_REPLY_MAX};
    int64_t start_ns = harm_clock_ns(CLOCK_MONOTONIC);
    int64_t disk_bytes = sample_disk_bytes();
    struct sample_processes all = {0};
    char reply[SAMPLE_SVC_REPLY_MAX], *rest = reply;

    sample_ask_services(reply);
    sample_list_processes(&all);
    while (rest != NULL) {
        struct sample_usage u = {0};
        char name[33], state[16];
        int pid;

        if (sscanf(strsep(&rest, "\n"),
                   "{\"name\":\"%32[^\"]\",\"state\":\"%15[^\"]\",\"pid\":%d",
                   name, state, &pid) != 3)
            continue;
        if (strcmp(state, "exited") != 0)
            u = sample_service(&all, pid);
        buf_printf(&lines, "%s %d %" PRId64 " %" PRId64 " %" PRId64 "\n", name,
                   pid, u.processes,
                   (u.private_pages + u.shared_pages) * getpagesize(),
                   u.descriptors);
    }
    free(all.list);
    buf_printf(out, "%" PRId64 " %" PRId64 "\n%s", disk_bytes,
               harm_clock_ns(CLOCK_MONOTONIC) - start_ns, buf_text(&lines));
}
