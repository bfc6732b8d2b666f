/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "base/rng.h"
#include "base/signals.h"
#include "harness/suites/bisect/worktree.h"

#define WORKTREE_POLL_NS (10 * NS_PER_MS)

/* In both scripts, $1 is the checkout and $2 the worktree. Within a git hook,
 * these variables would lead git to the user's own files. */
#define WORKTREE_PREAMBLE "unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE\n"

/* A build that is being killed may still add a file. */
static const char worktree_remove_script[] = WORKTREE_PREAMBLE
    "trap '' HUP INT TERM\n"
    "read -r _\n"
    "rm -rf \"$2\" || { sleep 1; chmod -R u+w \"$2\"; rm -rf \"$2\"; }\n"
    "git -C \"$1\" worktree remove --force --force \"$2\"\n";

/* $3 is the commit, and $4 the user's command. */
static const char worktree_build_script[] = WORKTREE_PREAMBLE
    "exec 3<&0 </dev/null\n"
    "{ read -r _ <&3; kill -KILL 0; } &\n"
    "set -e\n"
    "git() { command git -c core.hooksPath=/dev/null \"$@\"; }\n"
    "[ -e \"$2/.git\" ] ||\n"
    "    git -C \"$1\" worktree add --quiet --detach \"$2\" \"$3\"\n"
    "cd \"$2\"\n"
    "git checkout --quiet --force --detach \"$3\"\n"
    "git clean -qffdx\n"
    "if [ -e .gitmodules ]; then\n"
    "    git submodule update --init --recursive --force\n"
    "    git submodule foreach --recursive git clean -qffdx\n"
    "fi\n"
    "sh -c \"$4\" 3<&-\n";

/* Starts a process group. Returns the pipe to its input, or -1. */
static int
worktree_launch(const char *const argv[], const char *log, pid_t *ret,
                struct error *err)
{
    posix_spawn_file_actions_t actions;
    int ends[2], code;

    if (pipe2(ends, O_CLOEXEC) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "pipe");
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, ends[0], 0);
    posix_spawn_file_actions_addopen(&actions, 1, log,
                                     O_WRONLY | O_CREAT | O_TRUNC, 0644);
    posix_spawn_file_actions_adddup2(&actions, 1, 2);
    code = process_launch(argv, NULL, &actions, ret);
    posix_spawn_file_actions_destroy(&actions);
    close(ends[0]);
    if (code == 0)
        return ends[1];
    close(ends[1]);
    return error_errno(err, ERROR_ENVIRONMENT, code, "starting sh >%s", log);
}

char *
worktree_new_name(void)
{
    return xasprintf("ordeal-bisect-%012" PRIx64, rng_fresh_seed());
}

int
worktree_open(struct worktree *w, const char *checkout, const char *name,
              struct error *err)
{
    CLEANUP_FREE char *all = cache_path("worktrees"), *real = NULL;

    if (name[0] == '\0' || strpbrk(name, "./") != NULL)
        return error_set(err, ERROR_CONFIG, "'%.64s' is no worktree", name);
    if (dir_make(all, 0755, err) < 0)
        return -1;
    real = realpath(all, NULL);
    *w = (struct worktree){.checkout = checkout,
                           .path = xasprintf("%s/%s", real ?: all, name)};
    w->lifeline = worktree_launch(
        (const char *const[]){"sh", "-c", worktree_remove_script, "sh",
                              checkout, w->path, NULL},
        "/dev/null", &w->remover, err);
    return w->lifeline < 0 ? -1 : 0;
}

void
worktree_close(struct worktree *w)
{
    if (w->remover > 0) {
        close(w->lifeline);
        TEMP_FAILURE_RETRY(waitpid(w->remover, NULL, 0));
    }
    free(w->path);
    *w = (struct worktree){0};
}

int
worktree_build(const struct worktree *w, const char *commit,
               const char *command, const char *log, int64_t timeout_ns,
               struct error *err)
{
    const char *const argv[] = {"sh",   "-c",          worktree_build_script,
                                "sh",   w->checkout,   w->path,
                                commit, command ?: "", NULL};
    struct clock *clock = clock_monotonic();
    int64_t deadline_ns = clock_now_ns(clock) + timeout_ns;
    int status = -1;
    pid_t pid = 0;
    CLEANUP_CLOSE int lifeline = worktree_launch(argv, log, &pid, err);

    if (lifeline < 0)
        return -1;
    while (waitpid(pid, &status, WNOHANG) == 0) {
        if (signals_came() ||
            (timeout_ns > 0 && clock_now_ns(clock) >= deadline_ns))
            kill(-pid, SIGKILL);
        clock_sleep_ns(clock, WORKTREE_POLL_NS);
    }
    return status == 0;
}
