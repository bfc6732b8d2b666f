/* SPDX-License-Identifier: Apache-2.0 */
/* The runner whose processes are children of this one. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/process.h"
#include "harness/run/run.h"
#include "harness/suites/jobs/runner.h"

#define HOST_POLL_NS (50 * NS_PER_MS)

/* posix_spawn() cannot ask for a signal at the parent's death. */
static int
host_fork_tied(const struct runner_command *command, pid_t *ret)
{
    CLEANUP_CLOSE int log =
        open(command->log, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    pid_t parent = getpid(), pid = log < 0 ? -1 : fork();

    if (pid < 0)
        return errno;
    setpgid(pid, pid); /* in both, whichever runs first */
    if (pid > 0) {
        *ret = pid;
        return 0;
    }
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent &&
        dup2(command->input, 0) == 0 && dup2(command->output, 1) == 1 &&
        dup2(log, 2) == 2)
        execv(command->argv[0], (char *const *)command->argv);
    _exit(EXIT_INFRA);
}

static int
host_spawn(const struct runner_command *command, pid_t *ret)
{
    posix_spawn_file_actions_t actions;
    int code;

    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, command->input, 0);
    posix_spawn_file_actions_adddup2(&actions, command->output, 1);
    posix_spawn_file_actions_addopen(&actions, 2, command->log,
                                     O_WRONLY | O_CREAT | O_TRUNC, 0644);
    code = process_launch(command->argv, NULL, &actions, ret);
    posix_spawn_file_actions_destroy(&actions);
    return code;
}

static int
host_start(struct runner *r, const struct runner_command *command,
           struct runner_process *ret)
{
    int code = command->tied ? host_fork_tied(command, &ret->pid)
                             : host_spawn(command, &ret->pid);

    (void)r;
    if (code == 0)
        process_start_ticks(ret->pid, &ret->start_ticks);
    return code;
}

static bool
host_reap(struct runner *r, pid_t pid, int *ret_wait_status)
{
    pid_t ended = waitpid(pid, ret_wait_status, WNOHANG);

    (void)r;
    return ended > 0 || (ended < 0 && errno != EINTR);
}

static bool
host_signal(struct runner *r, struct runner_process process, int signo)
{
    (void)r;
    if (process.pid <= 1 || !process_is_alive(process.pid, process.start_ticks))
        return false;
    return kill(signo == SIGKILL ? -process.pid : process.pid, signo) == 0 ||
           errno == EPERM;
}

static int
host_recover(struct runner *r, const char *output, struct error *err)
{
    unsigned count = 0;

    (void)r;
    return run_recover(output, &count, err);
}

struct runner *
runner_host(void)
{
    static struct runner host = {.poll_ns = HOST_POLL_NS,
                                 .start = host_start,
                                 .reap = host_reap,
                                 .signal = host_signal,
                                 .recover = host_recover};

    host.clock = clock_monotonic();
    return &host;
}
