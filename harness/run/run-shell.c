/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/self.h"
#include "harness/run/run-shell.h"

#define SHELL_LEAVE_NS (2 * NS_PER_S)
#define SHELL_POLL_NS (20 * NS_PER_MS)

/* Between fork() and exec(): calls that are safe there alone. */
static void
run_shell_become(const char *program, const char *cluster)
{
    signal(SIGTTOU, SIG_IGN);
    setpgid(0, 0);
    tcsetpgrp(STDIN_FILENO, getpgrp());
    signal(SIGTTOU, SIG_DFL);
    /* There is no job control above it that could let it go on. */
    signal(SIGTSTP, SIG_IGN);
    execl(program, "ordeal", "shell", "--until-finish", "--cluster", cluster,
          (char *)NULL);
    _exit(127);
}

void
run_shell_open(struct run_shell *s, const char *cluster)
{
    CLEANUP_FREE char *program = self_program();

    s->pid = 0;
    if (isatty(STDERR_FILENO) != 1 || tcgetattr(STDIN_FILENO, &s->modes) < 0 ||
        tcgetpgrp(STDIN_FILENO) != getpgrp())
        return;
    s->pid = fork();
    if (s->pid == 0)
        run_shell_become(program, cluster);
    if (s->pid < 0)
        s->pid = 0;
}

bool
run_shell_is_open(struct run_shell *s)
{
    struct sigaction ignore = {.sa_handler = SIG_IGN}, before;

    if (s->pid == 0)
        return false;
    if (waitpid(s->pid, NULL, WNOHANG) == 0)
        return true;
    s->pid = 0;
    sigaction(SIGTTOU, &ignore, &before);
    tcsetpgrp(STDIN_FILENO, getpgrp());
    tcsetattr(STDIN_FILENO, TCSADRAIN, &s->modes);
    sigaction(SIGTTOU, &before, NULL);
    return false;
}

void
run_shell_close(struct run_shell *s)
{
    struct clock *clock = clock_monotonic();
    int64_t until_ns = clock_now_ns(clock) + SHELL_LEAVE_NS;

    while (run_shell_is_open(s)) {
        if (clock_now_ns(clock) > until_ns)
            kill(-s->pid, SIGKILL);
        clock_sleep_ns(clock, SHELL_POLL_NS);
    }
}
