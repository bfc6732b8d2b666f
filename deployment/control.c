/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Failure modes: a request that is not understood is answered with an error;
 * where the command went away meanwhile, what it asked for is done and
 * recorded all the same.
 */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/file.h"
#include "base/json-get.h"
#include "deployment/control.h"
#include "nodes/runtime-dir.h"

#define CONTROL_REQUEST_BYTES_MAX 65536
#define CONTROL_ANSWER_BYTES_MAX (4u << 20)
/* A command sends at once what it asks. */
#define CONTROL_READ_TIMEOUT_NS (2 * NS_PER_S)

struct control {
    int fd;
};

static int
control_address(const char *dir, struct sockaddr_un *ret, struct error *err)
{
    int len;

    *ret = (struct sockaddr_un){.sun_family = AF_UNIX};
    len = snprintf(ret->sun_path, sizeof(ret->sun_path), "%s/" CONTROL_SOCKET,
                   dir);
    if (len < 0 || (size_t)len >= sizeof(ret->sun_path))
        return error_set(err, ERROR_CONFIG, "%s: too long for a socket", dir);
    return 0;
}

/* Up to the end of the line, or of the stream. */
static bool
control_read(int fd, struct buf *text, int64_t timeout_ns)
{
    struct clock *clock = clock_monotonic();
    int64_t deadline_ns = clock_now_ns(clock) + timeout_ns;

    for (;;) {
        struct pollfd p = {.fd = fd, .events = POLLIN};
        int64_t left_ns = deadline_ns - clock_now_ns(clock);
        char bytes[4096];
        const char *end;
        ssize_t n;

        if (left_ns <= 0 || poll(&p, 1, (int)(left_ns / NS_PER_MS) + 1) < 0)
            return false;
        if (p.revents == 0)
            continue;
        /* What follows the line is for others to read. */
        n = recv(fd, bytes, sizeof(bytes), MSG_PEEK);
        end = n <= 0 ? NULL : memchr(bytes, '\n', (size_t)n);
        if (n > 0)
            n = read(fd, bytes,
                     end == NULL ? (size_t)n : (size_t)(end - bytes) + 1);
        if (n < 0)
            return false;
        buf_append(text, bytes, (size_t)n);
        if (n == 0 || end != NULL)
            return text->len > 0;
    }
}

/* Takes 'line'. */
static bool
control_write(int fd, json_t *line)
{
    CLEANUP_FREE char *text = json_dumps(line, JSON_COMPACT);
    CLEANUP_FREE char *whole = xasprintf("%s\n", text == NULL ? "{}" : text);

    json_decref(line);
    return file_write_all(fd, whole, strlen(whole)) == 0;
}

/* ---- the holder ---- */

struct control *
control_open(const char *dir, struct error *err)
{
    CLEANUP_CLOSE int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_un address;
    struct control *c;

    if (control_address(dir, &address, err) < 0)
        return NULL;
    if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0 ||
        listen(fd, 4) < 0) {
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s", address.sun_path);
        return NULL;
    }
    c = xcalloc(1, sizeof(*c));
    c->fd = fd;
    fd = -1;
    return c;
}

void
control_close(struct control *c)
{
    if (c == NULL)
        return;
    close(c->fd);
    free(c);
}

static void
control_answer(int *fd, control_handler *handler, void *ctx)
{
    CLEANUP(buf_release) struct buf text = {.max = CONTROL_REQUEST_BYTES_MAX};
    int asked = *fd;
    struct error err = {0};
    json_t *request, *answer;

    if (!control_read(asked, &text, CONTROL_READ_TIMEOUT_NS))
        return;
    request = json_loads(buf_text(&text), JSON_REJECT_DUPLICATES, NULL);
    answer = handler(ctx, request, fd, &err);
    json_decref(request);
    if (answer != NULL)
        control_write(asked, json_pack("{s:o}", "answer", answer));
    else
        control_write(asked, json_pack("{s:s, s:i}", "error", err.text, "kind",
                                       (int)err.kind));
}

void
control_serve(struct control *c, int64_t timeout_ns, control_handler *handler,
              void *ctx)
{
    struct pollfd p = {.fd = c->fd, .events = POLLIN};
    CLEANUP_CLOSE int fd = -1;

    if (poll(&p, 1, (int)(timeout_ns / NS_PER_MS)) > 0)
        fd = accept4(c->fd, NULL, NULL, SOCK_CLOEXEC);
    if (fd >= 0)
        control_answer(&fd, handler, ctx);
}

/* ---- a command ---- */

static json_t *
control_unpack(json_t *reply, struct error *err)
{
    const char *refused = json_get_string(reply, "error");
    json_t *answer = json_incref(json_object_get(reply, "answer"));
    int kind = (int)json_get_int(reply, "kind");

    if (answer == NULL)
        error_set(err, kind == ERROR_CONFIG ? ERROR_CONFIG : ERROR_ENVIRONMENT,
                  "%s",
                  refused == NULL ? "the process that holds the cluster ended"
                                  : refused);
    json_decref(reply);
    return answer;
}

json_t *
control_ask(const char *dir, const json_t *request, int *ret_fd,
            struct error *err)
{
    CLEANUP_CLOSE int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CLEANUP(buf_release) struct buf text = {.max = CONTROL_ANSWER_BYTES_MAX};
    struct sockaddr_un address;
    json_t *answer;

    if (control_address(dir, &address, err) < 0)
        return NULL;
    if (fd < 0 ||
        connect(fd, (struct sockaddr *)&address, sizeof(address)) < 0) {
        int why = errno, pid;

        error_errno(err, ERROR_ENVIRONMENT, why, "%s (%s)", address.sun_path,
                    runtime_dir_owner(dir, &pid)
                        ? "the cluster is still starting, or already ending"
                        : "the process that held this cluster is gone: 'ordeal "
                          "recover' ends what it left");
        return NULL;
    }
    if (!control_write(fd, json_incref((json_t *)request)) ||
        !control_read(fd, &text, CONTROL_ASK_TIMEOUT_NS)) {
        error_set(err, ERROR_ENVIRONMENT,
                  "the process that holds the cluster does not answer");
        return NULL;
    }
    answer = control_unpack(json_loads(buf_text(&text), 0, NULL), err);
    if (answer != NULL && ret_fd != NULL) {
        *ret_fd = fd;
        fd = -1;
    }
    return answer;
}
