/* SPDX-License-Identifier: Apache-2.0 */
/* The output of a task stays out of the log, where a probe's traceback would
 * pass for a crash. */
#include "config.h"

#include <ctype.h>
#include <err.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "systems/kubelet/kubelet.h"

void
task_start(struct task *t, const char *command, int64_t deadline_ns)
{
    *t = (struct task){.output = memfd_create("task", MFD_CLOEXEC),
                       .deadline_ns = deadline_ns};
    if (t->output < 0 || (t->pid = fork()) < 0)
        err(1, "starting a command");
    setpgid(t->pid, 0); /* in both processes, so neither comes too late */
    if (t->pid != 0)
        return;
    dup2(t->output, STDOUT_FILENO);
    dup2(t->output, STDERR_FILENO);
    execl("/bin/sh", "sh", "-c", command, nullptr);
    _exit(127);
}

void
task_cancel(struct task *t)
{
    if (t->pid == 0)
        return;
    kill(-t->pid, SIGKILL);
    waitpid(t->pid, nullptr, 0);
    close(t->output);
    t->pid = 0;
}

static void
task_keep_last_line(struct task *t, int status)
{
    char tail[sizeof(t->said)] = "";
    off_t from = lseek(t->output, 0, SEEK_END) - (off_t)sizeof(tail) + 1;
    ssize_t len = pread(t->output, tail, sizeof(tail) - 1, MAX(from, 0));
    const char *line;

    while (len > 0 && isspace((unsigned char)tail[len - 1]))
        tail[--len] = '\0';
    line = strrchr(tail, '\n');
    if (len > 0)
        snprintf(t->said, sizeof(t->said), "%s", line ? line + 1 : tail);
    else
        snprintf(t->said, sizeof(t->said), "%s %d",
                 WIFEXITED(status) ? "status" : "signal",
                 WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
}

enum task_result
task_poll(struct task *t, int64_t now_ns)
{
    int status = 0;

    if (waitpid(t->pid, &status, WNOHANG) == t->pid) {
        task_keep_last_line(t, status);
        close(t->output);
        t->pid = 0;
        return status == 0 ? TASK_SUCCEEDED : TASK_FAILED;
    }
    if (now_ns < t->deadline_ns)
        return TASK_RUNS;
    task_cancel(t);
    snprintf(t->said, sizeof(t->said), "timed out");
    return TASK_FAILED;
}
