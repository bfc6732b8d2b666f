/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "artifacts/git-files.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"

#define GIT_TIMEOUT_NS (300 * NS_PER_S)
#define GIT_OUTPUT_BYTES_MAX (1u << 30)

/* A hook's variables would name another repository. */
#define GIT_SCRIPT_HEAD                                                        \
    "unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE GIT_COMMON_DIR\n"

/* Makes a repository for the directory $top, which has none. */
#define GIT_SCRIPT_EMPTY                                                       \
    "empty=$(mktemp -d) || exit 2\n"                                           \
    "trap 'rm -rf \"$empty\"' EXIT\n"                                          \
    "git init -q --bare --template= \"$empty\" || exit 2\n"                    \
    "export GIT_DIR=\"$empty\" GIT_WORK_TREE=\"$top\"\n"

/* Both lists end with an empty name. */
#define GIT_SCRIPT_LISTS                                                       \
    "git ls-files -z --cached && printf '\\0' &&\n"                            \
    "git ls-files -z --others --ignored --exclude-standard --directory &&\n"   \
    "printf '\\0'"

static bool
git_files_in_repository(const char *path)
{
    for (size_t len = strlen(path) + 1; len-- > 0;) {
        CLEANUP_FREE char *mark = xasprintf("%.*s/.git", (int)len, path);

        if ((path[len] == '/' || path[len] == '\0') && path_exists(mark))
            return true;
    }
    return false;
}

static int
git_files_run(const char *script, const char *path, struct process_result *ret,
              struct error *err)
{
    const char *const argv[] = {"sh", "-c", script, "git", path, NULL};
    const struct process_options o = {.output_max = GIT_OUTPUT_BYTES_MAX};

    process_result_init(ret);
    return process_run(
        argv, &o, clock_now_ns(clock_monotonic()) + GIT_TIMEOUT_NS, ret, err);
}

/* Returns 0 if the path is ignored, and 1 if it is not. */
static int
git_files_check_ignore(const char *path)
{
    static const char script[] =
        GIT_SCRIPT_HEAD "git -C \"${1%/*}/\" check-ignore -q -- \"./${1##*/}\"";
    CLEANUP(process_result_release) struct process_result result;

    return git_files_run(script, path, &result, &(struct error){0}) < 0
               ? -1
               : result.status;
}

bool
git_files_ignores(const char *home, const char *path)
{
    static const char without[] = GIT_SCRIPT_HEAD
        "top=${1%/*}\n"
        "while [ \"$top\" ] && [ ! -e \"$top/.gitignore\" ]; do\n"
        "top=${top%/*}; done\n"
        "[ \"$top\" ] && [ ! -e \"$top/.git\" ] || exit 1\n" GIT_SCRIPT_EMPTY
        "git -C \"$top\" check-ignore -q -- \".${1#\"$top\"}\"";
    CLEANUP(process_result_release) struct process_result result = {0};
    CLEANUP_FREE char *top = xasprintf("%s/.git", home);
    bool is_below = strncmp(path, top, strlen(home) + 1) == 0;

    if (git_files_in_repository(path) &&
        (!is_below || path_exists(top) || git_files_check_ignore(home) != 0))
        return git_files_check_ignore(path) != 1;
    return git_files_run(without, path, &result, &(struct error){0}) < 0 ||
           result.status != 1;
}

int
git_files_read(const char *dir, struct git_files *files, struct error *err)
{
    static const char in_repository[] =
        GIT_SCRIPT_HEAD "cd \"$1\" && " GIT_SCRIPT_LISTS;
    static const char without[] = GIT_SCRIPT_HEAD
        "top=$1\n" GIT_SCRIPT_EMPTY "cd \"$1\" && " GIT_SCRIPT_LISTS;
    CLEANUP_FREE char *top = xasprintf("%s/.git", dir);
    CLEANUP_FREE char *rules = xasprintf("%s/.gitignore", dir);
    bool belongs = path_exists(top) || (git_files_in_repository(dir) &&
                                        git_files_check_ignore(dir) != 0);
    CLEANUP(process_result_release) struct process_result result = {0};
    enum git_state state = GIT_TRACKED;

    if (!belongs && !path_exists(rules))
        return 0;
    if (git_files_run(belongs ? in_repository : without, dir, &result, err) < 0)
        return -1;
    if (result.status != 0 || result.out.truncated)
        return error_set(err, ERROR_ENVIRONMENT,
                         "git must say which files of '%s' it ignores, so "
                         "that they stay on this host: %.400s",
                         dir, buf_text(&result.err));
    files->states = json_object();
    for (size_t at = 0, len; at < result.out.len; at += len + 1) {
        const char *name = result.out.data + at;
        CLEANUP_FREE char *path = NULL;

        len = strlen(name);
        if (len == 0) {
            state = GIT_IGNORED;
            continue;
        }
        path =
            xasprintf("%s/%.*s", dir, (int)len - (name[len - 1] == '/'), name);
        json_object_set_new_nocheck(files->states, path, json_integer(state));
    }
    return 0;
}

void
git_files_release(struct git_files *files)
{
    json_decref(files->states);
}

enum git_state
git_files_state(const struct git_files *files, const char *path)
{
    return files == NULL ? GIT_UNKNOWN
                         : (enum git_state)json_integer_value(
                               json_object_get(files->states, path));
}
