/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: keep an entry and a pidfd for each process of the tree, and ask
 * for its wait status when it is a zombie or gone.
 *
 * Failure modes: without memory, descriptors or kernel support a crash is
 * missed; none is ever guessed.
 */
#include "config.h"

#include "vm-images/crash-watch.h"

#include <linux/cn_proc.h>
#include <linux/connector.h>
#include <linux/filter.h>
#include <linux/netlink.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/error.h"
#include "vm-images/process-sockets.h"

/* struct pidfd_info of Linux 6.15, which older headers lack. */
struct crash_watch_pidfd_info {
    uint64_t mask, cgroup;
    uint32_t ids[11];
    int32_t exit_code;
};
#define CRASH_WATCH_GET_INFO _IOWR(0xFF, 11, struct crash_watch_pidfd_info)
#define CRASH_WATCH_INFO_EXIT 8u

/* The inode of the initial pid namespace, whose pids the events carry. */
#define CRASH_WATCH_INITIAL_NAMESPACE 0xEFFFFFFCu
#define CRASH_WATCH_EVENT_OFFSET (NLMSG_HDRLEN + sizeof(struct cn_msg))

/* The kernel may send the event after the parent has reaped the process. */
#define CRASH_WATCH_ABSENCES_MAX 2

/* A script's probe of another service holds its connection for less. */
#define CRASH_WATCH_CONNECTED_NS (3 * NS_PER_S)

struct crash_watch_entry {
    struct tree_process process;
    int pidfd;
    unsigned absences; /* updates since it was last seen */
    bool reported;
    int64_t connected_ns; /* since when it has had a connection, or 0 */
    bool daemon;
    int failure; /* a daemon's wait status, until it is reported; or 0 */
};

/* Subscribes to exits with a status other than 0.  Returns -1 if it cannot. */
static int
crash_watch_subscribe(void)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, CRASH_WATCH_EVENT_OFFSET),
        BPF_JUMP(BPF_JMP | BPF_JEQ, htobe32(0x80000000u) /* exit */, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
                 CRASH_WATCH_EVENT_OFFSET +
                     offsetof(struct proc_event, event_data.exit.exit_code)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, 0, 1, 0),
        BPF_STMT(BPF_RET, UINT32_MAX),
        BPF_STMT(BPF_RET, 0),
    };
    const struct sock_fprog filter = {.len = ARRAY_LEN(code), .filter = code};
    const struct sockaddr_nl address = {.nl_family = AF_NETLINK,
                                        .nl_groups = CN_IDX_PROC};
    const uint32_t listen = PROC_CN_MCAST_LISTEN;
    char request[CRASH_WATCH_EVENT_OFFSET + sizeof(listen)];
    const struct nlmsghdr header = {.nlmsg_len = sizeof(request),
                                    .nlmsg_type = NLMSG_DONE};
    const struct cn_msg message = {.id = {CN_IDX_PROC, CN_VAL_PROC},
                                   .len = sizeof(listen)};
    struct stat st;
    int fd;

    if (stat("/proc/self/ns/pid", &st) < 0 ||
        st.st_ino != CRASH_WATCH_INITIAL_NAMESPACE)
        return -1;
    memcpy(request, &header, sizeof(header));
    memcpy(request + NLMSG_HDRLEN, &message, sizeof(message));
    memcpy(request + CRASH_WATCH_EVENT_OFFSET, &listen, sizeof(listen));
    fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
                NETLINK_CONNECTOR);
    if (fd < 0 ||
        (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter,
                    sizeof(filter)) == 0 &&
         bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0 &&
         send(fd, request, sizeof(request), 0) > 0))
        return fd;
    close(fd);
    return -1;
}

void
crash_watch_init(struct crash_watch *w, pid_t main, crash_watch_report *report,
                 void *ctx)
{
    *w = (struct crash_watch){.report = report,
                              .ctx = ctx,
                              .main = main,
                              .events_fd = crash_watch_subscribe()};
}

static void
crash_watch_check(struct crash_watch *w, struct crash_watch_entry *e,
                  int wait_status)
{
    static const int crashes[] = {SIGSEGV, SIGBUS,  SIGILL, SIGFPE,
                                  SIGABRT, SIGTRAP, SIGSYS};

    for (size_t i = 0; i < ARRAY_LEN(crashes) && !e->reported; i++) {
        e->reported =
            WIFSIGNALED(wait_status) && WTERMSIG(wait_status) == crashes[i];
        if (e->reported)
            w->report(w->ctx, &e->process, wait_status, false);
    }
    if (e->daemon && !e->reported)
        e->failure = e->failure ?: wait_status;
}

/* Shells and the JVM turn the signal that ends them into a status. */
static void
crash_watch_report_failure(struct crash_watch *w, struct crash_watch_entry *e)
{
    int signo = WIFEXITED(e->failure) ? WEXITSTATUS(e->failure) - 128 : 0;

    w->report(w->ctx, &e->process,
              signo == SIGTERM || signo == SIGKILL ? W_EXITCODE(0, signo)
                                                   : e->failure,
              true);
    e->reported = true;
    e->failure = 0;
}

static struct crash_watch_entry *
crash_watch_find_live(const struct crash_watch *w, pid_t pid)
{
    for (size_t i = 0; i < w->count; i++)
        if (w->entries[i].process.pid == pid && w->entries[i].absences == 0)
            return &w->entries[i];
    return NULL;
}

static bool
crash_watch_is_below_daemon(const struct crash_watch *w,
                            const struct crash_watch_entry *e)
{
    while (e != NULL && e->process.pid != w->main) {
        e = crash_watch_find_live(w, e->process.parent)
                ?: crash_watch_find_live(w, w->main);
        if (e != NULL && (e->daemon || e->connected_ns != 0))
            return true;
    }
    return false;
}

void
crash_watch_find_daemons(struct crash_watch *w)
{
    int64_t now_ns = clock_now_ns(clock_monotonic());

    for (size_t i = 0; i < w->count && w->count > 1; i++) {
        struct crash_watch_entry *e = &w->entries[i];
        enum process_sockets sockets;

        if (e->daemon || e->absences > 0 || crash_watch_is_below_daemon(w, e))
            continue;
        sockets = process_sockets_read(e->process.pid, e->pidfd);
        if (sockets == SOCKETS_NONE)
            e->connected_ns = 0;
        else if (e->connected_ns == 0)
            e->connected_ns = now_ns;
        w->listens |= sockets == SOCKETS_LISTENING;
        e->daemon = sockets == SOCKETS_LISTENING ||
                    (sockets == SOCKETS_CONNECTED && !w->listens &&
                     now_ns - e->connected_ns >= CRASH_WATCH_CONNECTED_NS);
    }
}

static void
crash_watch_read_events(struct crash_watch *w)
{
    char data[CRASH_WATCH_EVENT_OFFSET + sizeof(struct proc_event)];
    struct proc_event event;

    while (w->events_fd >= 0 &&
           recv(w->events_fd, data, sizeof(data), 0) == (ssize_t)sizeof(data)) {
        memcpy(&event, data + CRASH_WATCH_EVENT_OFFSET, sizeof(event));
        for (size_t i = 0; i < w->count; i++)
            if (w->entries[i].process.pid == event.event_data.exit.process_tgid)
                crash_watch_check(w, &w->entries[i],
                                  (int)event.event_data.exit.exit_code);
    }
}

/* Finds or adds the entry.  Returns NULL if there is no memory. */
static struct crash_watch_entry *
crash_watch_entry(struct crash_watch *w, const struct tree_process *p)
{
    struct crash_watch_entry *grown;

    for (size_t i = 0; i < w->count; i++)
        if (w->entries[i].process.pid == p->pid &&
            w->entries[i].process.start_ticks == p->start_ticks)
            return &w->entries[i];
    grown = reallocarray(w->entries, w->count + 1, sizeof(*grown));
    if (grown == NULL)
        return NULL;
    w->entries = grown;
    grown[w->count] = (struct crash_watch_entry){.pidfd = tree_process_open(p)};
    return &grown[w->count++];
}

/* Returns the wait status of a reaped process, or 0 if it is not known. */
static int
crash_watch_reaped_status(int pidfd)
{
    struct crash_watch_pidfd_info info = {.mask = CRASH_WATCH_INFO_EXIT};

    return ioctl(pidfd, CRASH_WATCH_GET_INFO, &info) == 0 &&
                   (info.mask & CRASH_WATCH_INFO_EXIT) != 0
               ? info.exit_code
               : 0;
}

void
crash_watch_update(struct crash_watch *w, const struct tree *t)
{
    for (size_t i = 0; i < w->count; i++) {
        w->entries[i].absences++;
        if (w->entries[i].failure != 0)
            crash_watch_report_failure(w, &w->entries[i]);
    }
    for (size_t i = 0; i < t->count; i++) {
        struct crash_watch_entry *e = crash_watch_entry(w, &t->processes[i]);

        if (e == NULL)
            continue;
        e->process = t->processes[i];
        e->absences = 0;
        crash_watch_check(w, e, e->process.wait_status);
    }
    crash_watch_read_events(w);
    crash_watch_find_daemons(w);
    for (size_t i = w->count; i > 0; i--) {
        struct crash_watch_entry *e = &w->entries[i - 1];

        if (e->absences > 0)
            crash_watch_check(w, e, crash_watch_reaped_status(e->pidfd));
        if (e->absences < CRASH_WATCH_ABSENCES_MAX || e->failure != 0)
            continue;
        if (e->pidfd >= 0)
            close(e->pidfd);
        *e = w->entries[--w->count];
    }
}

bool
crash_watch_is_due(const struct crash_watch *w)
{
    for (size_t i = 0; i < w->count; i++) {
        struct pollfd p = {.fd = w->entries[i].pidfd, .events = POLLIN};

        if (w->entries[i].failure != 0 ||
            (!w->entries[i].process.ended && poll(&p, 1, 0) != 0))
            return true;
    }
    return false;
}

bool
crash_watch_has(const struct crash_watch *w, pid_t pid)
{
    for (size_t i = 0; i < w->count; i++)
        if (w->entries[i].process.pid == pid)
            return true;
    return false;
}
