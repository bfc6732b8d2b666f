/* SPDX-License-Identifier: Apache-2.0 */
/* The runner whose processes are children of this one. */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

#include "base/process.h"
#include "harness/run/run.h"
#include "harness/suites/jobs/runner.h"

#define HOST_POLL_NS (50 * NS_PER_MS)

static int
host_start(struct runner *r, const struct runner_command *command,
           struct runner_process *ret)
{
    posix_spawn_file_actions_t actions;
    int code;

    (void)r;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, command->input, 0);
    posix_spawn_file_actions_adddup2(&actions, command->output, 1);
    posix_spawn_file_actions_addopen(&actions, 2, command->log,
                                     O_WRONLY | O_CREAT | O_TRUNC, 0644);
    code = process_launch(command->argv, NULL, &actions, &ret->pid);
    posix_spawn_file_actions_destroy(&actions);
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
    uint64_t ticks;

    (void)r;
    if (process.pid <= 0 || !process_start_ticks(process.pid, &ticks) ||
        ticks != process.start_ticks)
        return false;
    return kill(process.pid, signo) == 0 || errno == EPERM;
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
