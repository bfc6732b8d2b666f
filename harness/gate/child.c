/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/process.h"
#include "base/self.h"
#include "harness/gate/child.h"

#define CHILD_OUTPUT_BYTES_MAX (4u << 20)

void
child_add_option(json_t *words, const char *name, const char *value)
{
    if (value == NULL)
        return;
    json_array_append_new(words, json_sprintf("--%s", name));
    json_array_append_new(words, json_string(value));
}

int
child_launch(const char *const argv[], int input, const char *out_path,
             const char *log_path, pid_t *ret_pid)
{
    const int flags = O_WRONLY | O_CREAT | O_TRUNC;
    posix_spawn_file_actions_t actions;
    int code;

    posix_spawn_file_actions_init(&actions);
    if (input < 0)
        posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
    else
        posix_spawn_file_actions_adddup2(&actions, input, 0);
    posix_spawn_file_actions_addopen(&actions, 1, out_path, flags, 0644);
    posix_spawn_file_actions_addopen(&actions, 2, log_path, flags, 0644);
    code = process_launch(argv, NULL, &actions, ret_pid);
    posix_spawn_file_actions_destroy(&actions);
    return code;
}

static int
child_spawn(struct child *c, const json_t *words, int input)
{
    CLEANUP_FREE char *program = self_program();
    CLEANUP_FREE const char **argv =
        xcalloc(json_array_size(words) + 2, sizeof(*argv));

    argv[0] = program;
    for (size_t i = 0; i < json_array_size(words); i++)
        argv[i + 1] = json_string_value(json_array_get(words, i));
    return child_launch(argv, input, c->out_path, c->log_path, &c->pid);
}

static void
child_release(struct child *c)
{
    close(c->input);
    unlink(c->out_path);
    unlink(c->log_path);
    free(c->out_path);
    free(c->log_path);
    *c = (struct child){0};
}

int
child_start(struct child *c, json_t *words, const char *stem, struct error *err)
{
    json_auto_t *taken = words;
    int pair[2], code;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "socketpair");
    *c = (struct child){.input = pair[0],
                        .out_path = xasprintf("%s.out", stem),
                        .log_path = xasprintf("%s.log", stem)};
    code = child_spawn(c, taken, pair[1]);
    close(pair[1]);
    if (code != 0) {
        child_release(c);
        return error_errno(err, ERROR_ENVIRONMENT, code, "starting %s", stem);
    }
    process_start_ticks(c->pid, &c->start_ticks);
    return 0;
}

/* A child that is gone shows in child_has_ended(). */
void
child_send(struct child *c, const char *line, bool last)
{
    CLEANUP_FREE char *text = line == NULL ? NULL : xasprintf("%s\n", line);

    if (text != NULL)
        send(c->input, text, strlen(text), MSG_NOSIGNAL);
    if (last)
        shutdown(c->input, SHUT_WR);
}

json_t *
child_next_line(struct child *c)
{
    struct error ignored = {0};
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(c->out_path, CHILD_OUTPUT_BYTES_MAX, &len, &ignored);
    json_t *line = NULL;

    while (line == NULL && c->out_read < len) {
        const char *start = text + c->out_read, *end = strchr(start, '\n');

        if (end == NULL)
            break;
        c->out_read += (size_t)(end - start) + 1;
        line = json_loadb(start, (size_t)(end - start), 0, NULL);
    }
    return line;
}

bool
child_has_ended(const struct child *c)
{
    siginfo_t info = {0};

    return waitid(P_PID, (id_t)c->pid, &info, WEXITED | WNOHANG | WNOWAIT) < 0
               ? errno != EINTR
               : info.si_pid != 0;
}

char *
child_last_line(const char *log_path)
{
    struct error ignored = {0};
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(log_path, CHILD_OUTPUT_BYTES_MAX, &len, &ignored);
    const char *last;

    while (len > 0 && text[len - 1] == '\n')
        text[--len] = '\0';
    if (len == 0)
        return xstrdup("the process wrote no message");
    last = strrchr(text, '\n');
    return xasprintf("%.400s", last == NULL ? text : last + 1);
}

char *
child_reap(struct child *c)
{
    char *last = child_last_line(c->log_path);

    waitpid(c->pid, NULL, WNOHANG);
    child_release(c);
    return last;
}
