/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: libcurl connects (proxy, TLS, certificates), we ask for the
 * upgrade, and hand the connection to a thread that moves bytes.
 *
 * Failure modes: what virt-api says of the machine is an outcome.  An API
 * server that does not answer is silence, since a client cannot tell the two
 * apart; one that forbids it or that we do not trust is our own failure.  A
 * tunnel that breaks ends the program's socket.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>

#include "base/arena.h"
#include "base/log.h"
#include "base/rng.h"
#include "kubevirt/backoff.h"
#include "kubevirt/tunnel.h"
#include "kubevirt/websocket.h"

#define TUNNEL_PROTOCOL "plain.kubevirt.io"
/* A frame of KubeVirt's own clients. */
#define TUNNEL_FRAME_BYTES 10240u
/* What may wait for a program that does not read: it is the machine's turn. */
#define TUNNEL_WAITING_BYTES_MAX (4u << 20)
#define TUNNEL_REASON_NS (NS_PER_S / 2)
/* For the last words of a program that is gone, to a server that is slow. */
#define TUNNEL_LAST_MS 5000

struct tunnel {
    struct tunnels *owner;
    struct tunnel *next, **link;
    struct transfer transfer;
    struct websocket_reader reader;
    struct rng masks;
    int server_fd; /* libcurl's */
    int fd;        /* our end of the pair */
    bool half;     /* the program will send nothing more */
    bool gone;     /* nor read */
    bool ended;    /* the server will */
    struct buf in, out;
    size_t in_at, out_at; /* how much of them is gone */
};

struct tunnel_path {
    struct tunnel_path *next;
    char *path;
    struct backoff backoff;
};

struct tunnels {
    struct kube *kube;
    pthread_mutex_t lock; /* guards: */
    pthread_cond_t none;
    struct tunnel *first;
    struct tunnel_path *paths;
};

/* ---- the connection ---- */

/* Into t->out, with the credentials that libcurl would send. */
static void
tunnel_ask(struct tunnel *t, const struct transport *transport,
           const char *path, const char *key)
{
    const char *host = strstr(transport->base, "://") + 3;
    size_t host_len = strcspn(host, "/");

    buf_printf(&t->out,
               "GET %s%s HTTP/1.1\r\nHost: %.*s\r\nUpgrade: websocket\r\n"
               "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
               "Sec-WebSocket-Key: %s\r\n"
               "Sec-WebSocket-Protocol: " TUNNEL_PROTOCOL "\r\n",
               host + host_len, path, (int)host_len, host, key);
    for (const struct curl_slist *h = t->transfer.headers; h != NULL;
         h = h->next)
        if (strncmp(h->data, "Authorization:", 14) == 0)
            buf_printf(&t->out, "%s\r\n", h->data);
    buf_puts(&t->out, "\r\n");
}

/* -1: the connection broke. */
static int
tunnel_send(struct tunnel *t)
{
    while (t->out_at < t->out.len) {
        size_t n = 0;
        CURLcode code =
            curl_easy_send(t->transfer.easy, t->out.data + t->out_at,
                           t->out.len - t->out_at, &n);

        if (code == CURLE_AGAIN)
            return 0;
        if (code != CURLE_OK)
            return -1;
        t->out_at += n;
    }
    buf_reset(&t->out);
    t->out_at = 0;
    return 0;
}

/* Appends what is there; 0: nothing at the moment, -1: the end. */
static int
tunnel_receive(struct tunnel *t, struct buf *to)
{
    char data[16384];
    size_t n = 0;
    CURLcode code = curl_easy_recv(t->transfer.easy, data, sizeof(data), &n);

    if (code == CURLE_AGAIN)
        return 0;
    if (code != CURLE_OK || n == 0)
        return -1;
    buf_append(to, data, n);
    return 1;
}

static void
tunnel_wait(const struct tunnel *t, int64_t deadline_ns)
{
    struct pollfd pfd = {.fd = t->server_fd,
                         .events =
                             POLLIN | (t->out_at < t->out.len ? POLLOUT : 0)};
    int64_t left_ns = deadline_ns - clock_now_ns(clock_monotonic());

    poll(&pfd, 1, left_ns <= 0 ? 0 : (int)(left_ns / NS_PER_MS) + 1);
}

/* Whether the reason of a refusal is there to its end. */
static bool
tunnel_has_reason(const struct tunnel *t)
{
    const char *body = buf_text(&t->in) + t->in_at;
    json_t *status =
        json_loads(body + strcspn(body, "{"), JSON_DISABLE_EOF_CHECK, NULL);

    json_decref(status);
    return status != NULL;
}

/* The status of the answer, whose body is in t->in from in_at on. */
static int
tunnel_upgrade(struct tunnel *t, const char *key, int64_t deadline_ns,
               struct error *err)
{
    struct clock *clock = clock_monotonic();
    int status = 0, more = 1;

    while (status == 0) {
        if (tunnel_send(t) < 0 || more < 0)
            return error_set(err, ERROR_TRANSIENT,
                             "the API server ended the connection");
        if (clock_now_ns(clock) >= deadline_ns)
            return error_set(err, ERROR_TRANSIENT,
                             "the API server gave no answer in time");
        more = tunnel_receive(t, &t->in);
        if (more == 0)
            tunnel_wait(t, deadline_ns);
        status = websocket_answer(buf_text(&t->in), t->in.len, key,
                                  TUNNEL_PROTOCOL, &t->in_at, err);
    }
    if (status < 0 || status == 101)
        return status;
    /* The reason may come later than the status, and is of unknown length. */
    deadline_ns = clock_now_ns(clock) + TUNNEL_REASON_NS;
    while (more >= 0 && !tunnel_has_reason(t) &&
           clock_now_ns(clock) < deadline_ns) {
        more = tunnel_receive(t, &t->in);
        if (more == 0)
            tunnel_wait(t, deadline_ns);
    }
    return status;
}

/* ---- moving bytes ---- */

static void
tunnel_put(struct tunnel *t, enum websocket_opcode opcode, const void *data,
           size_t len)
{
    uint64_t random = rng_u64(&t->masks);
    uint8_t mask[4];

    memcpy(mask, &random, sizeof(mask));
    websocket_put(&t->out, opcode, data, len, mask);
}

/* From the server to what waits for the program.  False: the server is done. */
static bool
tunnel_take_frames(struct tunnel *t, struct buf *raw)
{
    size_t at = 0;

    while (at < raw->len) {
        struct websocket_piece piece;
        ssize_t n = websocket_take(&t->reader, (uint8_t *)raw->data + at,
                                   raw->len - at, &piece);

        if (n < 0 || piece.opcode == WEBSOCKET_CLOSE)
            return false;
        at += (size_t)n;
        if (piece.opcode == WEBSOCKET_BINARY)
            buf_append(&t->in, piece.data, piece.len);
        else if (piece.opcode == WEBSOCKET_PING)
            tunnel_put(t, WEBSOCKET_PONG, piece.data, piece.len);
    }
    return true;
}

/* All that libcurl has: poll() does not know what TLS keeps back. */
static void
tunnel_from_server(struct tunnel *t)
{
    struct buf raw;
    int more = 1;

    buf_init(&raw, 1u << 20);
    while (!t->ended && more > 0 && t->in.len < TUNNEL_WAITING_BYTES_MAX) {
        buf_reset(&raw);
        more = tunnel_receive(t, &raw);
        t->ended = more < 0 || !tunnel_take_frames(t, &raw);
    }
    buf_release(&raw);
}

/* False: the program is gone. */
static bool
tunnel_to_program(struct tunnel *t)
{
    while (t->in_at < t->in.len) {
        ssize_t n = send(t->fd, t->in.data + t->in_at, t->in.len - t->in_at,
                         MSG_NOSIGNAL | MSG_DONTWAIT);

        if (n < 0 && errno == EAGAIN)
            return true;
        if (n < 0 && errno != EINTR)
            return false;
        t->in_at += n < 0 ? 0 : (size_t)n;
    }
    buf_reset(&t->in);
    t->in_at = 0;
    return true;
}

static bool
tunnel_from_program(struct tunnel *t)
{
    char data[TUNNEL_FRAME_BYTES];
    ssize_t n = recv(t->fd, data, sizeof(data), MSG_DONTWAIT);

    if (n < 0)
        return errno == EAGAIN || errno == EINTR;
    if (n == 0)
        t->half = true;
    else
        tunnel_put(t, WEBSOCKET_BINARY, data, (size_t)n);
    return true;
}

/* What to wait for; false: there is nothing left to do. */
static bool
tunnel_poll(struct tunnel *t, struct pollfd fds[static 2])
{
    bool sending = t->out_at < t->out.len;

    if ((t->ended && t->in.len == 0) || (t->gone && !sending))
        return false;
    fds[0] = (struct pollfd){.fd = t->ended ? -1 : t->server_fd,
                             .events = sending ? POLLOUT : 0};
    fds[1] = (struct pollfd){.fd = t->gone ? -1 : t->fd,
                             .events = t->in.len > 0 ? POLLOUT : 0};
    if (t->in.len < TUNNEL_WAITING_BYTES_MAX)
        fds[0].events |= POLLIN;
    if (!sending && !t->half && !t->ended)
        fds[1].events |= POLLIN;
    return poll(fds, 2, t->gone ? TUNNEL_LAST_MS : -1) > 0 ||
           (errno == EINTR && !t->gone);
}

/* Until either side is done and what it said has left us. */
static void
tunnel_pump(struct tunnel *t)
{
    struct pollfd fds[2] = {{.fd = -1}, {.fd = -1}};

    do {
        if ((fds[1].revents & POLLIN) != 0 && !tunnel_from_program(t))
            return;
        /* Both directions are closed: what still comes is dropped. */
        if ((fds[1].revents & (POLLHUP | POLLERR)) != 0 &&
            (fds[1].revents & POLLIN) == 0)
            t->gone = true;
        tunnel_from_server(t);
        if (tunnel_send(t) < 0 || (!t->gone && !tunnel_to_program(t)))
            return;
    } while (tunnel_poll(t, fds));
}

/* ---- life ---- */

static void
tunnel_free(struct tunnel *t)
{
    CURL *easy = t->transfer.easy;

    transfer_release(&t->transfer);
    curl_easy_cleanup(easy);
    if (t->fd >= 0)
        close(t->fd);
    buf_release(&t->in);
    buf_release(&t->out);
    free(t);
}

static void *
tunnel_main(void *arg)
{
    struct tunnel *t = arg;
    struct tunnels *owner = t->owner;
    static const uint8_t normal[2] = {1000 >> 8, 1000 & 0xff};

    tunnel_pump(t);
    tunnel_put(t, WEBSOCKET_CLOSE, normal, sizeof(normal));
    tunnel_send(t); /* as far as it goes at once */
    pthread_mutex_lock(&owner->lock);
    *t->link = t->next;
    if (t->next != NULL)
        t->next->link = t->link;
    tunnel_free(t);
    if (owner->first == NULL)
        pthread_cond_broadcast(&owner->none);
    pthread_mutex_unlock(&owner->lock);
    return NULL;
}

/* Takes the tunnel; the program's end of it, or -1. */
static int
tunnel_start(struct tunnel *t, struct error *err)
{
    struct tunnels *owner = t->owner;
    pthread_attr_t attr;
    pthread_t thread;
    int pair[2], code;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0) {
        tunnel_free(t);
        return error_errno(err, ERROR_ENVIRONMENT, errno, "tunnel");
    }
    t->fd = pair[0];
    pthread_attr_init(&attr);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    pthread_mutex_lock(&owner->lock);
    code = pthread_create(&thread, &attr, tunnel_main, t);
    if (code == 0) { /* it waits for the lock before it leaves the list */
        t->next = owner->first;
        t->link = &owner->first;
        if (t->next != NULL)
            t->next->link = &t->next;
        owner->first = t;
    }
    pthread_mutex_unlock(&owner->lock);
    pthread_attr_destroy(&attr);
    if (code == 0)
        return pair[1];
    close(pair[1]);
    tunnel_free(t);
    return error_errno(err, ERROR_ENVIRONMENT, code, "tunnel: thread");
}

struct tunnels *
tunnels_new(struct kube *k)
{
    struct tunnels *t = xcalloc(1, sizeof(*t));

    t->kube = k;
    pthread_mutex_init(&t->lock, NULL);
    pthread_cond_init(&t->none, NULL);
    return t;
}

void
tunnels_free(struct tunnels *t)
{
    if (t == NULL)
        return;
    pthread_mutex_lock(&t->lock);
    for (struct tunnel *one = t->first; one != NULL; one = one->next)
        shutdown(one->fd, SHUT_RDWR);
    while (t->first != NULL)
        pthread_cond_wait(&t->none, &t->lock);
    pthread_mutex_unlock(&t->lock);
    while (t->paths != NULL) {
        CLEANUP_FREE struct tunnel_path *p = t->paths;

        t->paths = p->next;
        backoff_release(&p->backoff);
        free(p->path);
    }
    pthread_cond_destroy(&t->none);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

/* ---- dialing ---- */

static int
tunnel_connect(struct tunnel *t, const char *path, bool refused,
               int64_t deadline_ns, struct error *err)
{
    struct transport *transport = kube_transport(t->owner->kube);
    int64_t left_ns = deadline_ns - clock_now_ns(clock_monotonic());
    char key[WEBSOCKET_KEY_SIZE];
    curl_socket_t fd = CURL_SOCKET_BAD;
    CURL *easy = t->transfer.easy;
    CURLcode code;

    if (transport_prepare(transport, easy, path, refused, &t->transfer, err) <
        0)
        return -1;
    TRANSFER_SET(easy, CURLOPT_CONNECT_ONLY, 1L);
    TRANSFER_SET(easy, CURLOPT_CONNECTTIMEOUT_MS,
                 left_ns < NS_PER_MS ? 1L : (long)(left_ns / NS_PER_MS));
    code = curl_easy_perform(easy);
    if (code != CURLE_OK)
        return transfer_fail(&t->transfer, transport, code, err);
    curl_easy_getinfo(easy, CURLINFO_ACTIVESOCKET, &fd);
    t->server_fd = fd;
    websocket_key(key);
    tunnel_ask(t, transport, path, key);
    return tunnel_upgrade(t, key, deadline_ns, err);
}

/* What a refusal says of the machine; false: of the way to it. */
static bool
tunnel_judge(const struct tunnel *t, int status, struct dial_answer *ret,
             enum kube_reason *ret_reason, struct error *err)
{
    *ret =
        (struct dial_answer){.outcome = DIAL_SILENT, .trusted = true, .fd = -1};
    *ret_reason = kube_understand(status, buf_text(&t->in) + t->in_at, err);
    switch (*ret_reason) {
    case KUBE_INTERNAL:
        /* virt-api dials itself while the instance has no address. */
        if (strstr(err->text, "refused") != NULL &&
            strstr(err->text, "dial tcp :") == NULL)
            ret->outcome = DIAL_REFUSED;
        return strstr(err->text, "dial") != NULL;
    case KUBE_NOT_FOUND: /* off; but not: no such API */
        return strstr(err->text, "page not found") == NULL;
    case KUBE_CONFLICT: /* paused, or not running yet */
    case KUBE_BAD_REQUEST:
        return true;
    default:
        return false;
    }
}

/* Takes the tunnel.  The machine's first words may have come already. */
static int
tunnel_begin(struct tunnel *t, struct dial_answer *ret, struct error *err)
{
    CLEANUP(buf_release) struct buf answer = t->in;
    struct buf rest = {.data = answer.data + t->in_at,
                       .len = answer.len - t->in_at};
    int fd;

    buf_init(&t->in, TUNNEL_WAITING_BYTES_MAX * 2);
    t->in_at = 0;
    t->ended = !tunnel_take_frames(t, &rest);
    fd = tunnel_start(t, err);
    if (fd < 0)
        return -1;
    *ret = (struct dial_answer){
        .outcome = DIAL_CONNECTED, .trusted = true, .fd = fd};
    return 1;
}

/* 1: *ret is the answer, 0: again, -1: our own failure. */
static int
tunnel_try(struct tunnels *owner, const char *path, bool *refused,
           int64_t deadline_ns, struct dial_answer *ret, struct error *err)
{
    struct tunnel *t = xcalloc(1, sizeof(*t));
    enum kube_reason reason = KUBE_LOST;
    int status, rc = 0;

    t->owner = owner;
    t->fd = -1;
    t->transfer.easy = curl_easy_init();
    buf_init(&t->in, TUNNEL_WAITING_BYTES_MAX * 2);
    buf_init(&t->out, 1u << 20);
    rng_init(&t->masks, rng_fresh_seed());
    if (t->transfer.easy == NULL)
        arena_out_of_memory(0);
    status = tunnel_connect(t, path, *refused, deadline_ns, err);
    if (status == 101)
        return tunnel_begin(t, ret, err);
    if (status > 0 && tunnel_judge(t, status, ret, &reason, err))
        rc = 1;
    else if (reason == KUBE_UNAUTHORIZED && !*refused)
        *refused = true;
    else if (err->kind != ERROR_TRANSIENT)
        rc = -1;
    tunnel_free(t);
    return rc;
}

static struct backoff *
tunnels_find_backoff(struct tunnels *t, const char *path)
{
    struct tunnel_path *p;

    pthread_mutex_lock(&t->lock);
    for (p = t->paths; p != NULL && strcmp(p->path, path) != 0; p = p->next)
        ;
    if (p == NULL) {
        p = xcalloc(1, sizeof(*p));
        p->next = t->paths;
        p->path = xstrdup(path);
        backoff_init(&p->backoff, clock_monotonic());
        t->paths = p;
    }
    pthread_mutex_unlock(&t->lock);
    return &p->backoff;
}

int
tunnels_dial(struct tunnels *t, const char *path, int64_t timeout_ns,
             struct dial_answer *ret, struct error *err)
{
    struct backoff *backoff = tunnels_find_backoff(t, path);
    struct clock *clock = clock_monotonic();
    int64_t start_ns = clock_now_ns(clock), deadline_ns = start_ns + timeout_ns;
    struct dial_answer answer = {.outcome = DIAL_SILENT, .fd = -1};
    struct error last = {0};
    bool refused = false, settled = false;

    while (backoff_await(backoff, start_ns, deadline_ns, &answer) ==
           BACKOFF_TRY) {
        int64_t tried_ns = clock_now_ns(clock);
        struct dial_answer tried = {.fd = -1};
        int rc = tunnel_try(t, path, &refused, deadline_ns, &tried, &last);

        if (rc < 0 && settled) {
            *err = last;
            return -1;
        }
        if (rc < 0)
            settled = !kube_is_starting(t->kube);
        backoff_report(backoff, tried_ns, rc > 0 ? &tried : NULL);
        if (rc > 0) {
            *ret = tried;
            return 0;
        }
    }
    if (last.kind != ERROR_NONE)
        log_debug("kubevirt", "%s: %s", path, last.text);
    *ret = answer;
    return 0;
}
