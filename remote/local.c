/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The remote of the provider "local": a node is a set of namespaces on this
 * host.  Happy path: nsenter(1) starts a program in those of the node's first
 * process; files are reached through that process's root.
 *
 * Failure modes are those of the SSH remote: a node that is off, or goes off
 * meanwhile, is ERROR_TRANSIENT; a program that is absent exits with 127.  But
 * files below /data can be fetched from a node that is off.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/openat2.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "remote/copy.h"
#include "remote/local.h"
#include "remote/remote.h"

#define LOCAL_LOGS "/data/log/"
#define LOCAL_CHUNK_BYTES 65536
#define LOCAL_PID_BYTES_MAX 64
#define LOCAL_END_NS (200 * NS_PER_MS)
#define LOCAL_END_POLL_NS (5 * NS_PER_MS)

/* What init gives a login in a guest, and what this host has beside Debian's;
 * svc is in the first directory. */
static const char *const local_environment[] = {
    "PATH=/run/ordeal/bin:" REMOTE_LOCAL_PATH, "HOME=/root", "USER=root", NULL};

/* ---- the node's first process ---- */

int
local_note_process(const char *dir, pid_t pid, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/pid", dir);
    CLEANUP_FREE char *text = NULL;
    uint64_t ticks;

    if (!process_start_ticks(pid, &ticks))
        return error_set(err, ERROR_ENVIRONMENT, "process %d has ended",
                         (int)pid);
    text = xasprintf("%d %" PRIu64 "\n", (int)pid, ticks);
    return file_write_atomic(path, text, strlen(text), 0600, err);
}

bool
local_find_process(const char *dir, pid_t *ret)
{
    CLEANUP_FREE char *path = xasprintf("%s/pid", dir);
    struct error err = {0};
    CLEANUP_FREE char *text = file_read(path, LOCAL_PID_BYTES_MAX, NULL, &err);
    uint64_t noted;
    int pid;

    if (text == NULL || sscanf(text, "%d %" SCNu64, &pid, &noted) != 2 ||
        !process_is_alive(pid, noted))
        return false;
    *ret = pid;
    return true;
}

static int
local_first(const struct remote *r, pid_t *ret, struct error *err)
{
    if (local_find_process(r->endpoint.directory, ret))
        return 0;
    return error_set(err, ERROR_TRANSIENT, "the node is off");
}

static int
local_open(struct remote *r, int64_t deadline_ns, struct error *err)
{
    pid_t ignored;

    return local_first(r, &ignored, err);
}

/* ---- programs ---- */

static const char **
local_enter(struct arena *a, pid_t pid, const char *const argv[])
{
    const char *const enter[] = {"nsenter",
                                 "--target",
                                 arena_printf(a, "%d", (int)pid),
                                 "--user",
                                 "--preserve-credentials",
                                 "--mount",
                                 "--net",
                                 "--pid",
                                 "--ipc",
                                 "--uts",
                                 "--wdns=/",
                                 "--"};
    const char **words;
    size_t count = 0;

    while (argv[count] != NULL)
        count++;
    words = arena_alloc(a, (ARRAY_LEN(enter) + count + 1) * sizeof(*words));
    memcpy(words, enter, sizeof(enter));
    memcpy(words + ARRAY_LEN(enter), argv, count * sizeof(*words));
    return words;
}

pid_t
local_spawn(const struct remote *r, const char *const argv[], int input,
            int output)
{
    CLEANUP(arena_release) struct arena a = {0};
    posix_spawn_file_actions_t actions;
    pid_t first, pid;

    if (!local_find_process(r->endpoint.directory, &first))
        return 0;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null",
                                     O_WRONLY, 0);
    if (process_launch(local_enter(&a, first, argv), local_environment,
                       &actions, &pid) != 0)
        pid = 0;
    posix_spawn_file_actions_destroy(&actions);
    return pid;
}

struct local_look {
    const char *dir;
    pid_t pid;
};

static bool
local_is_gone(void *ctx)
{
    const struct local_look *l = ctx;
    pid_t pid;

    return !local_find_process(l->dir, &pid) || pid != l->pid;
}

/* The kernel ends the programs of a node before its first process, and from
 * then on lets nsenter start none. */
static bool
local_went_off(const struct remote *r, pid_t pid,
               const struct process_result *result)
{
    struct local_look look = {.dir = r->endpoint.directory, .pid = pid};
    int64_t now_ns = clock_now_ns(clock_monotonic());
    bool ending =
        result->signo == SIGKILL ||
        strncmp(buf_text(&result->err), "nsenter: ", strlen("nsenter: ")) == 0;

    if (result->status == 0)
        return false;
    return clock_poll(clock_monotonic(), now_ns + (ending ? LOCAL_END_NS : 0),
                      LOCAL_END_POLL_NS, local_is_gone, &look);
}

static int
local_exec(struct remote *r, const char *const argv[],
           const struct exec_options *o, struct exec_result *ret,
           struct error *err)
{
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP(process_result_release) struct process_result result;
    const struct process_options po = {.input = o->input,
                                       .input_len = o->input_len,
                                       .environment = local_environment,
                                       .output_max = o->output_max,
                                       .given_up = r->given_up};
    int64_t deadline_ns = clock_now_ns(r->clock) + o->timeout_ns;
    int done;
    pid_t pid;

    process_result_init(&result);
    if (local_first(r, &pid, err) < 0)
        return -1;
    done = local_exec_direct(r, pid, argv, deadline_ns, ret, err);
    if (done != 0)
        return done < 0 ? -1 : 0;
    if (process_run(local_enter(&a, pid, argv), &po, deadline_ns, &result,
                    err) < 0)
        return -1;
    if (local_went_off(r, pid, &result))
        return error_set(err, ERROR_TRANSIENT,
                         "the node was powered off meanwhile");
    ret->status = result.status;
    if (result.signo != 0)
        snprintf(ret->signal, sizeof(ret->signal), "%s",
                 sigabbrev_np(result.signo));
    ret->out = result.out;
    ret->err = result.err;
    process_result_init(&result);
    return 0;
}

static int
local_become(struct remote *r, const char *command, struct error *err)
{
    /* To type in, a shell with a memory where there is one. */
    const char *const argv[] = {"sh", "-c",
                                command[0] != '\0' ? command
                                                   : "command -v bash "
                                                     ">/dev/null && exec bash; "
                                                     "exec sh",
                                NULL};
    const char *term = getenv("TERM");
    const char *environment[ARRAY_LEN(local_environment) + 1];
    struct arena a = {0};
    pid_t pid;

    if (local_first(r, &pid, err) < 0)
        return -1;
    memcpy(environment + 1, local_environment, sizeof(local_environment));
    environment[0] = arena_printf(&a, "TERM=%s", term == NULL ? "dumb" : term);
    signal(SIGPIPE, SIG_DFL);
    signal(SIGXFSZ, SIG_DFL);
    execvpe("nsenter", (char *const *)local_enter(&a, pid, argv),
            (char *const *)environment);
    error_errno(err, ERROR_ENVIRONMENT, errno, "nsenter");
    arena_release(&a);
    return -1;
}

/* ---- files ---- */

/* Reads a file as the node's disk has it. */
static int
local_read_disk(const struct remote *r, const char *path, uint64_t resolve,
                struct buf *ret, struct error *err)
{
    const struct open_how how = {.flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC,
                                 .resolve = RESOLVE_IN_ROOT | resolve};
    CLEANUP_CLOSE int root =
        open(r->endpoint.directory, O_PATH | O_DIRECTORY | O_CLOEXEC);
    CLEANUP_CLOSE int fd =
        (int)syscall(SYS_openat2, root, path, &how, sizeof(how));
    char chunk[LOCAL_CHUNK_BYTES];
    struct stat st;
    ssize_t n = 0;

    if (fd < 0 || fstat(fd, &st) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    if (!S_ISREG(st.st_mode))
        return error_set(err, ERROR_ENVIRONMENT, "'%s' is not a file", path);
    ret->truncated = (size_t)st.st_size > ret->max;
    while (!ret->truncated && (n = read(fd, chunk, sizeof(chunk))) > 0)
        buf_append(ret, chunk, (size_t)n);
    return n >= 0 ? 0
                  : error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
}

int
local_read_data(const struct remote *r, const char *path, struct buf *ret,
                struct error *err)
{
    if (r->ops != &remote_local_ops || strncmp(path, "/data/", 6) != 0)
        return error_set(err, ERROR_CONFIG, "'%s' is on no local disk", path);
    return local_read_disk(r, path, RESOLVE_NO_SYMLINKS, ret, err);
}

static int
local_get(struct remote *r, const char *path, const char *local,
          size_t max_bytes, struct error *err)
{
    CLEANUP(buf_release)
    struct buf data = {.max = max_bytes};
    pid_t ignored;

    if (!local_find_process(r->endpoint.directory, &ignored))
        return local_read_disk(r, path, 0, &data, err) < 0
                   ? -1
                   : copy_save(&data, local, err);
    /* A log needs no program, unless a link may lead off the disk. */
    if (strncmp(path, LOCAL_LOGS, strlen(LOCAL_LOGS)) == 0 &&
        local_read_data(r, path, &data, &(struct error){0}) == 0)
        return copy_save(&data, local, err);
    return copy_get(r, path, local, max_bytes, err);
}

static void
local_close(struct remote *r)
{
    r->state = NULL;
}

const struct remote_ops remote_local_ops = {
    .name = "local",
    .open = local_open,
    .exec = local_exec,
    .put = copy_put,
    .get = local_get,
    .close = local_close,
    .become = local_become,
};
