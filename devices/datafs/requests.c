/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#define FUSE_USE_VERSION 312
#include <errno.h>
#include <fuse_lowlevel.h>
#include <linux/fuse.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "devices/datafs/requests.h"

#define REQUESTS_THREADS_MAX 64 /* each call that waits holds one */
#define REQUESTS_TMPFILE 51     /* FUSE_TMPFILE, since Linux 6.1 */

struct requests {
    struct fuse_session *session;
    const struct intercept *intercept;
    sem_t lead; /* its holder reads the requests */
    int threads;
    atomic_int idle; /* of those, waiting for the lead; or less than none */
};

static thread_local struct requests *requests_led;

/* After ENOSYS the kernel would not send such a request again. */
static void
requests_refuse(const struct requests *r, const struct fuse_in_header *in,
                const char *call)
{
    const struct fuse_out_header out = {sizeof(out), -EOPNOTSUPP, in->unique};
    struct board *b = r->intercept->board;

    if (call != NULL && intercept_is_daemon(r->intercept, in->pid)) {
        board_lock(b);
        if (b->refused_ns != 0 || b->refusal_fatal ||
            strcmp(b->refused, call) != 0)
            b->refused_ns = clock_now_ns(clock_monotonic());
        b->refusal_fatal = false;
        snprintf(b->refused, sizeof(b->refused), "%s", call);
        board_unlock(b);
    }
    (void)!write(fuse_session_fd(r->session), &out, sizeof(out));
}

/* cp and tar try to set ACLs, which no daemon needs. */
static bool
requests_sets_acl(const struct fuse_in_header *in)
{
    static const char prefix[] = "system.posix_acl";

    return memmem(in, in->len, prefix, strlen(prefix)) != NULL;
}

/* Requests are in memory, because no operation asks for splice(2). */
static void
requests_answer(const struct requests *r, const struct fuse_buf *request)
{
    const struct fuse_in_header *in = request->mem;

    /* A read may wait for the host's disk, and a sync for further requests. */
    if (in->opcode == FUSE_READ || in->opcode == FUSE_IOCTL)
        requests_hand_over();
    if (in->opcode == REQUESTS_TMPFILE)
        requests_refuse(r, in, "open(O_TMPFILE)");
    else if (in->opcode == FUSE_SETXATTR)
        requests_refuse(r, in, requests_sets_acl(in) ? NULL : "setxattr");
    else
        fuse_session_process_buf(r->session, request);
}

static void *
requests_thread(void *ctx)
{
    struct requests *r = ctx;
    struct fuse_buf request = {0};

    for (;;) {
        int size;

        if (requests_led == NULL) {
            while (sem_wait(&r->lead) < 0)
                ;
            requests_led = r;
        }
        size = fuse_session_receive_buf(r->session, &request);
        if (size == -EINTR)
            continue;
        if (size <= 0)
            break;
        requests_answer(r, &request);
        if (requests_led == NULL)
            r->idle++;
    }
    return NULL;
}

void
requests_hand_over(void)
{
    struct requests *r = TAKE(requests_led);
    pthread_t thread;

    if (r == NULL)
        return;
    if (r->idle <= 0 && r->threads < REQUESTS_THREADS_MAX &&
        pthread_create(&thread, NULL, requests_thread, r) == 0)
        r->threads++;
    else
        r->idle--;
    sem_post(&r->lead);
}

void
requests_serve(struct fuse_session *session, const struct intercept *i)
{
    static struct requests r = {.threads = 1};

    r.session = session;
    r.intercept = i;
    sem_init(&r.lead, 0, 1);
    requests_thread(&r);
}
