/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "deployment/logs/follower.h"
#include "remote/local.h"

#define FOLLOWER_EXIT_MS 1000
#define FOLLOWER_CHUNK_BYTES 65536

void
follower_start(struct follower *f, const struct remote *r, const char *program)
{
    const char *const argv[] = {program, "follow", NULL};
    int control[2] = {-1, -1}, output[2] = {-1, -1};

    if (r->ops != &remote_local_ops)
        return;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, control) == 0 &&
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, output) == 0)
        f->pid = local_spawn(r, argv, control[1], output[1]);
    f->control = control[0];
    f->output = output[0];
    close(control[1]);
    close(output[1]);
    if (f->pid != 0)
        return;
    close(f->control);
    close(f->output);
}

static void
follower_drain(const struct follower *f, struct buf *out)
{
    char chunk[FOLLOWER_CHUNK_BYTES];
    ssize_t n;

    while (!out->truncated &&
           (n = recv(f->output, chunk, sizeof(chunk), MSG_DONTWAIT)) > 0)
        buf_append(out, chunk, (size_t)n);
}

static bool
follower_read_answer(const struct follower *f, int64_t timeout_ns,
                     struct buf *out)
{
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + timeout_ns;

    while (timeout_ns > 0 && !out->truncated) {
        struct pollfd fds[] = {{.fd = f->control, .events = POLLIN},
                               {.fd = f->output, .events = POLLIN}};
        char end;

        poll(fds, 2, (int)(timeout_ns / NS_PER_MS) + 1);
        follower_drain(f, out);
        if (fds[0].revents != 0)
            return recv(f->control, &end, 1, MSG_DONTWAIT) == 1 &&
                   !out->truncated;
        timeout_ns = deadline_ns - clock_now_ns(clock_monotonic());
    }
    return false;
}

bool
follower_ask(struct follower *f, const char *question, int64_t timeout_ns,
             struct buf *out)
{
    size_t len = strlen(question);

    if (send(f->control, question, len, MSG_NOSIGNAL | MSG_DONTWAIT) ==
            (ssize_t)len &&
        follower_read_answer(f, timeout_ns, out))
        return true;
    follower_stop(f);
    return false;
}

/* The end of its input ends it, unless it hangs on its disk. */
void
follower_stop(struct follower *f)
{
    if (f->pid == 0)
        return;
    shutdown(f->control, SHUT_RDWR);
    poll(&(struct pollfd){.fd = f->output}, 1, FOLLOWER_EXIT_MS);
    kill(-f->pid, SIGKILL);
    TEMP_FAILURE_RETRY(waitpid(f->pid, NULL, 0));
    close(f->control);
    close(f->output);
    f->pid = 0;
}
