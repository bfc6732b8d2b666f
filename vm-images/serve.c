/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "vm-images/serve.h"

int
serve_signals(void)
{
    sigset_t set;

    sigemptyset(&set);
    sigaddset(&set, SIGCHLD);
    sigprocmask(SIG_BLOCK, &set, NULL);
    signal(SIGPIPE, SIG_IGN);
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

int
serve_directories(const char **ret_failed)
{
    static const char *const dirs[] = {"/data/log", "/data/opt", "/data/core"};

    for (size_t i = 0; i < sizeof(dirs) / sizeof(dirs[0]); i++)
        if (mkdir(dirs[i], 0755) < 0 && errno != EEXIST) {
            *ret_failed = dirs[i];
            return errno;
        }
    return 0;
}

static int64_t
now_ns(void)
{
    return clock_now_ns(clock_monotonic());
}

static void
reap(struct supervisor *s, int signal_fd)
{
    struct signalfd_siginfo ignored;
    int status;
    pid_t pid;

    while (read(signal_fd, &ignored, sizeof(ignored)) > 0)
        ;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
        supervisor_ended(s, pid, status);
}

static int
poll_timeout_ms(const struct supervisor *s)
{
    int64_t left_ms, until_ns = supervisor_deadline_ns(s);

    if (until_ns == INT64_MAX)
        return -1;
    left_ms = (until_ns - now_ns()) / NS_PER_MS + 1;
    return left_ms < 0 ? 0 : left_ms > 60000 ? 60000 : (int)left_ms;
}

void
serve(struct supervisor *s, int signal_fd, int other_fd, bool (*other)(void))
{
    for (;;) {
        struct pollfd fds[2 + SUPERVISOR_POLL_MAX];
        unsigned count = supervisor_poll_fill(s, fds + 2);

        fds[0] = (struct pollfd){.fd = signal_fd, .events = POLLIN};
        fds[1] = (struct pollfd){.fd = other_fd, .events = POLLIN};
        if (poll(fds, 2 + count, poll_timeout_ms(s)) < 0)
            continue;
        if (fds[1].revents != 0 && !other())
            return;
        reap(s, signal_fd);
        supervisor_work(s, now_ns());
    }
}
