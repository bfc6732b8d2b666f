/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/file.h"
#include "base/process.h"
#include "base/self.h"
#include "harness/suites/jobs/lane.h"

/* A line has a bundle's path, and a few short fields. */
#define LANE_LINE_MAX 16384
#define LANE_LAST_WORDS_MAX 400

void
lane_add_option(json_t *words, const char *name, const char *value)
{
    if (value == NULL)
        return;
    json_array_append_new(words, json_sprintf("--%s", name));
    json_array_append_new(words, json_string_nocheck(value));
}

static int
lane_launch(struct lane *l, struct runner *r, const json_t *words, int input,
            bool tied, struct error *err)
{
    CLEANUP_FREE char *program = self_program();
    CLEANUP_FREE char *log = xasprintf("%s.log", l->stem);
    CLEANUP_FREE const char **argv =
        xcalloc(json_array_size(words) + 2, sizeof(*argv));
    const struct runner_command command = {.argv = argv,
                                           .input = input,
                                           .output = l->output,
                                           .log = log,
                                           .tied = tied};
    struct runner_process process = {0};
    int code;

    argv[0] = program;
    for (size_t i = 0; i < json_array_size(words); i++)
        argv[i + 1] = json_string_value(json_array_get(words, i));
    code = r->start(r, &command, &process);
    l->pid = process.pid;
    l->start_ticks = process.start_ticks;
    return code == 0 ? 0
                     : error_errno(err, ERROR_ENVIRONMENT, code,
                                   "running %s for %s", program, l->stem);
}

int
lane_spawn(struct lane *l, struct runner *r, json_t *words, const char *stem,
           bool tied, struct error *err)
{
    json_auto_t *taken = words;
    CLEANUP_FREE char *out = xasprintf("%s.out", stem);
    int pair[2], rc;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "socketpair");
    *l = (struct lane){.input = pair[0], .stem = xstrdup(stem)};
    l->output = open(out, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    rc = l->output < 0
             ? error_errno(err, ERROR_ENVIRONMENT, errno, "starting %s", stem)
             : lane_launch(l, r, taken, pair[1], tied, err);
    close(pair[1]);
    if (rc < 0)
        lane_release(l);
    return rc;
}

int
lane_fork(struct lane *l, int (*body)(void *ctx, int lines), void *ctx,
          struct error *err)
{
    pid_t parent = getpid();
    int code;

    *l =
        (struct lane){.input = -1, .output = memfd_create("lane", MFD_CLOEXEC)};
    fflush(NULL);
    l->pid = l->output < 0 ? -1 : fork();
    if (l->pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGTERM);
        code = getppid() == parent ? body(ctx, l->output) : EXIT_INFRA;
        fflush(NULL);
        _exit(code);
    }
    if (l->pid > 0) {
        process_start_ticks(l->pid, &l->start_ticks);
        return 0;
    }
    code = errno;
    lane_release(l);
    return error_errno(err, ERROR_ENVIRONMENT, code, "starting a run");
}

int
lane_move(struct lane *l, const char *stem, struct error *err)
{
    const int flags = O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC;
    CLEANUP_FREE char *out_path = xasprintf("%s.out", stem);
    CLEANUP_FREE char *log_path = xasprintf("%s.log", stem);
    CLEANUP_CLOSE int log = open(log_path, flags, 0644);
    int output = log < 0 ? -1 : open(out_path, flags, 0644);

    if (output < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "starting %s", stem);
    close(l->output);
    free(l->stem);
    l->output = output;
    l->offset = 0;
    l->stem = xstrdup(stem);
    return 0;
}

/* A process that is gone shows when it is reaped. */
void
lane_send(struct lane *l, const char *line, bool last)
{
    CLEANUP_FREE char *text = line == NULL ? NULL : xasprintf("%s\n", line);

    if (text != NULL)
        send(l->input, text, strlen(text), MSG_NOSIGNAL);
    if (last)
        shutdown(l->input, SHUT_WR);
}

json_t *
lane_next_line(int output, int64_t *offset)
{
    char text[LANE_LINE_MAX];
    json_t *line = NULL;

    while (line == NULL) {
        ssize_t len = pread(output, text, sizeof(text), *offset);
        const char *end = len <= 0 ? NULL : memchr(text, '\n', (size_t)len);

        if (end == NULL && len != sizeof(text))
            return NULL;
        len = end == NULL ? len : end - text + 1;
        *offset += len;
        line = json_loadb(text, (size_t)len, 0, NULL);
    }
    return line;
}

char *
lane_last_message(const struct lane *l)
{
    CLEANUP_FREE char *log =
        l->stem == NULL ? NULL : xasprintf("%s.log", l->stem);
    CLEANUP_CLOSE int fd = log == NULL ? -1 : open(log, O_RDONLY | O_CLOEXEC);
    char text[LANE_LINE_MAX] = "";
    off_t from = lseek(fd, 0, SEEK_END) - (off_t)sizeof(text) + 1;
    ssize_t len = pread(fd, text, sizeof(text) - 1, from < 0 ? 0 : from);
    const char *last;

    while (len > 0 && text[len - 1] == '\n')
        text[--len] = '\0';
    last = strrchr(text, '\n');
    return len <= 0 ? NULL : xstrdup(last == NULL ? text : last + 1);
}

char *
lane_describe_end(const struct lane *l)
{
    CLEANUP_FREE char *last = lane_last_message(l);
    bool killed = WIFSIGNALED(l->wait_status);

    return xasprintf(
        killed ? "its driver was ended by signal %d: %.*s"
               : "exit status %d: %.*s",
        killed ? WTERMSIG(l->wait_status) : WEXITSTATUS(l->wait_status),
        LANE_LAST_WORDS_MAX, last ?: "the process wrote no message");
}

void
lane_remove_files(const char *stem)
{
    static const char *const endings[] = {"out", "log", "yaml"};

    for (size_t i = 0; i < ARRAY_LEN(endings); i++) {
        CLEANUP_FREE char *path = xasprintf("%s.%s", stem, endings[i]);

        unlink(path);
    }
}

void
lane_release(struct lane *l)
{
    cleanup_close_p(&l->input);
    cleanup_close_p(&l->output);
    if (l->stem != NULL && !l->keep_files)
        lane_remove_files(l->stem);
    free(l->stem);
    free(l->bundle);
    *l = (struct lane){0};
}
