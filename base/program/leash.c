/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ordeal-leash PID HOSTS PROGRAM ARG...: runs a client program of a user's
 * (base/program/talk.h) in the network of process PID (0: this one's),
 * and takes it with it when the driver is gone, however that ended.
 *
 * Happy path: join the network, start the program in a process group of its
 * own, wait.  Descriptor LEASH_FD is a pipe of which only the driver has the
 * other end: when that closes, the whole group is killed, and then each
 * descendant that has left the group.
 *
 * Failure modes: what cannot be done is said on standard error, which is the
 * program's, too; the exit status is 127, as that of a shell.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/program/talk.h"

#define LEASH_FAILED 127

static void
leash_fail(const char *what)
{
    fprintf(stderr, "%s: %s\n", what, strerror(errno));
    _exit(LEASH_FAILED);
}

/* Both are opened first: afterwards /proc may be out of reach. */
static void
leash_join(const char *pid)
{
    char path[64];
    int user, net;

    snprintf(path, sizeof(path), "/proc/%s/ns/user", pid);
    user = open(path, O_RDONLY | O_CLOEXEC);
    snprintf(path, sizeof(path), "/proc/%s/ns/net", pid);
    net = open(path, O_RDONLY | O_CLOEXEC);
    if (user < 0 || net < 0)
        leash_fail("the network of the clients' host");
    /* EINVAL: root made the network without users of its own. */
    if (setns(user, CLONE_NEWUSER) < 0 && errno != EINVAL)
        leash_fail("joining the users of the clients' host (setns)");
    if (setns(net, CLONE_NEWNET) < 0)
        leash_fail("joining the network of the clients' host (setns)");
}

/* Gives the program an /etc/hosts of its own, where this process may mount. The
 * file is made on a file system that covers /tmp for a moment. */
static void
leash_add_hosts(const char *lines)
{
    FILE *from, *to;

    if (unshare(CLONE_NEWNS) < 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0 ||
        mount("hosts", "/tmp", "tmpfs", 0, NULL) < 0)
        return;
    from = fopen("/etc/hosts", "re");
    to = fopen("/tmp/hosts", "we");
    if (to != NULL) {
        fputs(lines, to);
        for (int c; from != NULL && (c = getc(from)) != EOF;)
            putc(c, to);
        if (fclose(to) == 0)
            mount("/tmp/hosts", "/etc/hosts", NULL, MS_BIND, NULL);
    }
    if (from != NULL)
        fclose(from);
    if (umount2("/tmp", MNT_DETACH) < 0)
        leash_fail("uncovering /tmp");
}

static void
leash_become(pid_t parent, char *argv[])
{
    setpgid(0, 0);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent)
        _exit(LEASH_FAILED);
    /* Or its answers wait in its own memory for more of them. */
    setenv("PYTHONUNBUFFERED", "1", 0);
    execvp(argv[0], argv);
    leash_fail(argv[0]);
}

/* Waits until the program or the driver has ended, and reaps orphans. */
static void
leash_wait(pid_t pid)
{
    struct pollfd fds[2] = {{.fd = LEASH_FD, .events = POLLIN},
                            {.events = POLLIN}};
    struct signalfd_siginfo taken;
    sigset_t child;

    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    sigprocmask(SIG_BLOCK, &child, NULL);
    fds[1].fd = signalfd(-1, &child, SFD_NONBLOCK);
    while (fds[1].fd >= 0 && fds[0].revents == 0) {
        siginfo_t info = {0};

        if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) < 0 ||
            info.si_pid == pid)
            return;
        if (info.si_pid != 0)
            waitpid(info.si_pid, NULL, 0);
        else if (read(fds[1].fd, &taken, sizeof(taken)) < 0)
            poll(fds, 2, -1);
    }
}

/* Returns whether there was one. Their children then become ours. */
static bool
leash_end_orphans(void)
{
    FILE *children = fopen("/proc/thread-self/children", "re");
    bool any = false;
    int pid;

    if (children == NULL)
        return false;
    while (fscanf(children, "%d", &pid) == 1)
        any |= kill(pid, SIGKILL) == 0 && waitpid(pid, NULL, 0) == pid;
    fclose(children);
    return any;
}

int
main(int argc, char *argv[])
{
    pid_t parent = getpid(), pid;
    int status = 0;

    if (argc < 4 || fcntl(LEASH_FD, F_SETFD, FD_CLOEXEC) < 0) {
        fprintf(stderr, "ordeal-leash is started by ordeal alone\n");
        return 2;
    }
    close_range(LEASH_FD + 1, ~0U, 0);
    if (strcmp(argv[1], "0") != 0)
        leash_join(argv[1]);
    if (argv[2][0] != '\0')
        leash_add_hosts(argv[2]);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    pid = fork();
    if (pid == 0)
        leash_become(parent, argv + 3);
    if (pid < 0)
        leash_fail("fork");
    setpgid(pid, pid); /* whoever is first */
    /* Its pipes end when it ends. */
    close(STDIN_FILENO);
    close(STDOUT_FILENO);
    close(STDERR_FILENO);
    leash_wait(pid);
    kill(-pid, SIGKILL);
    kill(pid, SIGKILL);
    waitpid(pid, &status, 0);
    while (leash_end_orphans())
        ;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
