/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "base/rng.h"
#include "base/text/quote.h"
#include "harness/suites/bisect/worktree.h"

#define WORKTREE_LINE_MAX 200

/* In both scripts, $1 is the checkout and $2 the worktree. Within a git hook,
 * these variables would lead git to the user's own files. */
#define WORKTREE_PREAMBLE "unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE\n"

/* A build that is being killed may still add a file. */
static const char worktree_remove_script[] = WORKTREE_PREAMBLE
    "trap '' HUP INT TERM\n"
    "read -r _\n"
    "rm -rf \"$2\" || { sleep 1; chmod -R u+w \"$2\"; rm -rf \"$2\"; }\n"
    "git -C \"$1\" worktree remove --force --force \"$2\"\n";

/*
 * Defines 'modules', which cleans a checkout and fills its submodules. Their
 * commits come from the user's own repositories if those have them, and else
 * from the URL in the commit's .gitmodules. 'git submodule init' would write
 * the user's configuration, so each call of git gets its settings with -c.
 */
static const char worktree_modules_script[] =
    "own=$(cd \"$1\" && cd \"$(git rev-parse --git-common-dir)\" && {\n"
    "    find \"$PWD\" -type d -name objects -prune -printf '%h\\n'\n"
    "    git -C \"$1\" submodule --quiet foreach --recursive \\\n"
    "        'git rev-parse --absolute-git-dir' || :\n"
    "})\n"
    "has() {\n"
    "    git --git-dir=\"$1\" --work-tree=. cat-file -e \"$commit\" "
    "2>/dev/null\n"
    "}\n"
    "update() { git -c \"submodule.$name.active=true\" \"$@\" \\\n"
    "    submodule --quiet update --force -- \"$path\" </dev/null; }\n"
    "clone() { rm -rf \"$module\" \"./$path\" && update \"$@\"; }\n"
    "clone_own() {\n"
    "    echo \"$own\" | { while read -r dir; do\n"
    "        has \"$dir\" && clone -c protocol.file.allow=always \\\n"
    "            -c \"submodule.$name.url=$dir\" && exit\n"
    "    done; false; }\n"
    "}\n"
    "clone_remote() {\n"
    "    url=$(git config -f .gitmodules \"submodule.$name.url\")\n"
    "    case $url in\n"
    "    .*) clone ;;\n"
    "    *) clone -c \"submodule.$name.url=$url\" || clone ;;\n"
    "    esac\n"
    "}\n"
    "modules() {\n"
    "    git clean -qffdx\n"
    "    git config -f .gitmodules --name-only --get-regexp '[.]path$' |\n"
    "    while read -r key; do\n"
    "        path=$(git config -f .gitmodules \"$key\")\n"
    "        name=${key#submodule.} && name=${name%.path}\n"
    "        case /$name/$path/ in */../*) continue ;; esac\n"
    "        commit=$(git ls-tree HEAD -- \"$path\" |\n"
    "            sed -n 's/^160000 commit \\([0-9a-f]*\\).*/\\1/p')\n"
    "        [ -n \"$commit\" ] || continue\n"
    "        module=$(git rev-parse --absolute-git-dir)/modules/$name\n"
    "        has \"$module\" && update || clone_own || clone_remote\n"
    "        [ ! -e \"$path/.git\" ] || (cd \"./$path\" && modules)\n"
    "    done\n"
    "}\n";

/* $3 is the commit, $4 the user's command, and $5 the script above. Builds
 * give way to the runs of other commits. */
static const char worktree_build_script[] = WORKTREE_PREAMBLE
    "exec 3<&0 </dev/null\n"
    "{ read -r _ <&3; kill -KILL 0; } &\n"
    "set -e\n"
    "export GIT_TERMINAL_PROMPT=0\n"
    "git() {\n"
    "    command git -c core.hooksPath=/dev/null \\\n"
    "        -c submodule.recurse=false \"$@\"\n"
    "}\n"
    /* git fails on a worktree that another git has only begun to add. */
    "[ -e \"$2/.git\" ] || {\n"
    "    flock 4\n"
    "    git -C \"$1\" worktree add --quiet --no-checkout --detach \"$2\" "
    "\"$3\"\n"
    "} 4<\"${2%/*}\"\n"
    "eval \"$5\"\n"
    "cd \"$2\"\n"
    "git checkout --quiet --force --detach \"$3\"\n"
    "modules\n"
    "nice sh -c \"$4\" 3<&-\n";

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
    if (w->builder > 0) {
        close(w->build_lifeline);
        TEMP_FAILURE_RETRY(waitpid(w->builder, NULL, 0));
    }
    if (w->remover > 0) {
        close(w->lifeline);
        TEMP_FAILURE_RETRY(waitpid(w->remover, NULL, 0));
    }
    free(w->path);
    *w = (struct worktree){0};
}

int
worktree_begin_build(struct worktree *w, const char *commit,
                     const char *command, const char *log, struct error *err)
{
    /* Without a terminal, a question fails at once and nothing waits. */
    const char *const argv[] = {"setsid",
                                "--wait",
                                "sh",
                                "-c",
                                worktree_build_script,
                                "sh",
                                w->checkout,
                                w->path,
                                commit,
                                command ?: "",
                                worktree_modules_script,
                                NULL};

    w->build_lifeline = worktree_launch(argv, log, &w->builder, err);
    return w->build_lifeline < 0 ? -1 : 0;
}

bool
worktree_poll_build(struct worktree *w, bool *ret_built)
{
    int status = -1;

    if (waitpid(w->builder, &status, WNOHANG) == 0)
        return false;
    close(w->build_lifeline);
    w->builder = 0;
    *ret_built = status == 0;
    return true;
}

char *
worktree_last_line(const char *log)
{
    CLEANUP_CLOSE int fd = open(log, O_RDONLY | O_CLOEXEC);
    char tail[WORKTREE_LINE_MAX + 1];
    off_t size = lseek(fd, 0, SEEK_END);
    ssize_t len =
        pread(fd, tail, WORKTREE_LINE_MAX, MAX(size - WORKTREE_LINE_MAX, 0));
    struct buf line = {.max = SIZE_MAX / 2};
    const char *start;

    while (len > 0 && isspace((unsigned char)tail[len - 1]))
        len--;
    tail[MAX(len, 0)] = '\0';
    start = strrchr(tail, '\n') != NULL ? strrchr(tail, '\n') + 1 : tail;
    text_plain(&line, start, strlen(start));
    return buf_take(&line);
}
