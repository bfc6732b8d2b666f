/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The first process of a node on a user's machine.  It serves svc until
 * SIGTERM, or until its lease expires because no driver renews it.  Then it
 * undoes what would outlast the namespaces: a wrong clock and a frozen file
 * system.  After an expiry it also removes the directory.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/file.h"
#include "vm-images/host-wire.h"
#include "vm-images/host.h"
#include "vm-images/init.h"
#include "vm-images/serve.h"
#include "vm-images/svc-wire.h"

#define NODE_HEAL_NS (30 * NS_PER_S)
#define NODE_HEAL_POLL_NS (5 * NS_PER_MS)
#define NODE_END_MS 40000

/* The kernel frees a network namespace late, and the UDP port with it. */
static const char node_heal_script[] =
    "ip link delete cluster\n"
    "cd /run/ordeal-harm || exit\n"
    "for f in *.lock; do ./ordeal-harm stop \"${f%.lock}\"; done\n";

/* The callback of serve() has no context. */
static struct {
    int signal_fd;
    unsigned lease_s;
    bool expired;
} node;

static bool
node_take_signal(void)
{
    struct signalfd_siginfo info;

    if (read(node.signal_fd, &info, sizeof(info)) != sizeof(info))
        return true;
    node.expired = info.ssi_signo == SIGALRM;
    alarm(node.lease_s);
    return info.ssi_signo == HOST_SIGNAL_RENEW;
}

/* It reaps all: 'ordeal-harm stop' waits for orphans that are ours. */
static bool
node_has_reaped(void *ctx)
{
    pid_t pid;

    while ((pid = waitpid(-1, NULL, WNOHANG)) > 0)
        if (pid == *(pid_t *)ctx)
            return true;
    return pid < 0;
}

static void
node_await(pid_t pid)
{
    struct clock *clock = clock_monotonic();

    clock_poll(clock, clock_now_ns(clock) + NODE_HEAL_NS, NODE_HEAL_POLL_NS,
               node_has_reaped, &pid);
}

static void
node_end(int parent_dir)
{
    static const char *const heal[] = {"/bin/sh", "-c", node_heal_script, NULL};
    struct error ignored = {0};

    node_await(process_spawn(heal, NULL, &ignored));
    if (!node.expired)
        return;
    kill(-1, SIGKILL); /* of this pid namespace */
    node_await(0);
    umount2("/data", MNT_DETACH); /* mount points cannot be removed */
    if (fchdir(parent_dir) == 0)
        dir_remove(HOST_DIRECTORY, &ignored);
}

[[noreturn]] static void
node_main(const char *name, int parent_dir, int ready_fd)
{
    static struct supervisor supervisor;
    const struct flock lock = {.l_type = F_WRLCK};
    int lock_fd = open("lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    int null = host_need(open("/dev/null", O_RDWR | O_CLOEXEC), "/dev/null");
    struct error err = {0};
    const char *failed = "";
    int child_fd;
    sigset_t set;

    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGALRM);
    sigaddset(&set, HOST_SIGNAL_RENEW);
    sigprocmask(SIG_BLOCK, &set, NULL);
    node.signal_fd = host_need(signalfd(-1, &set, SFD_CLOEXEC), "signalfd");
    alarm(node.lease_s);
    setsid();
    host_need(fcntl(lock_fd, F_SETLK, &lock), "lock");
    host_need(sethostname(name, strlen(name)), "sethostname");
    host_confine();
    host_make_root();
    errno = serve_directories(&failed);
    host_need(-errno, failed);
    child_fd = host_need(serve_signals(), "signalfd");
    host_need(
        supervisor_open(&supervisor, SVC_SOCKET, "/data/log", init_say, &err),
        err.text);
    for (int fd = 0; fd <= STDERR_FILENO; fd++)
        dup2(null, fd);
    init_say("ready");
    file_write_all(ready_fd, "", 1);
    close(ready_fd);
    serve(&supervisor, child_fd, node.signal_fd, node_take_signal);
    node_end(parent_dir);
    _exit(0);
}

/* An abstract socket is one for the whole host, whatever directory a run uses,
 * and it ends with the node, which inherits it. */
static void
node_claim_host(void)
{
    const struct sockaddr_un name = {AF_UNIX, "\0" HOST_DIRECTORY};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

    host_need(bind(fd, (const struct sockaddr *)&name, sizeof(name)),
              "in use by a run with another 'directory'");
}

int
host_start(const char *name, unsigned lease_s)
{
    int parent_dir = host_need(open("..", O_RDONLY | O_CLOEXEC), "..");
    int ready[2];
    char byte;
    pid_t pid;

    node.lease_s = lease_s;
    node_claim_host();
    host_need(pipe2(ready, O_CLOEXEC), "pipe");
    host_need(unshare(HOST_NAMESPACES), "cannot make namespaces");
    pid = host_need(fork(), "fork");
    if (pid == 0) {
        close(ready[0]);
        node_main(name, parent_dir, ready[1]);
    }
    close(ready[1]);
    if (read(ready[0], &byte, 1) != 1) {
        waitpid(pid, NULL, 0);
        return 1;
    }
    printf("%d\n", (int)pid);
    return 0;
}

/* The pidfd is readable when all processes of the node have ended. */
int
host_stop(void)
{
    static const int signals[] = {SIGTERM, SIGKILL};
    struct pollfd ended = {.fd = host_find_node(), .events = POLLIN};

    if (ended.fd < 0)
        return 0;
    for (size_t i = 0; i < ARRAY_LEN(signals); i++) {
        syscall(SYS_pidfd_send_signal, ended.fd, signals[i], NULL, 0);
        if (poll(&ended, 1, NODE_END_MS) == 1)
            return 0;
    }
    fprintf(stderr, "the node's processes do not end\n");
    return 1;
}
