/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Frames byte by byte, and tunnels through a server that speaks as virt-api
 * does behind a kube-apiserver.
 */
#include "config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>

#include "base/arena.h"
#include "kubevirt/tunnel.h"
#include "kubevirt/websocket.h"
#include "tests/lib/tap.h"

#define PATH "/prefix/x/portforward/22/tcp"

static struct error err;

/* ---- frames ---- */

/* The examples of RFC 6455. */
static void
test_the_upgrade(void)
{
    static const char good[] =
        "HTTP/1.1 101 Switching Protocols\r\nupgrade: websocket\r\n"
        "sec-websocket-accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"
        "Sec-WebSocket-Protocol:plain.kubevirt.io \r\n\r\n\x82";
    static const char key[] = "dGhlIHNhbXBsZSBub25jZQ==";
    size_t body = 0, len = sizeof(good) - 1;

    CHECK_INT(
        websocket_answer(good, len, key, "plain.kubevirt.io", &body, &err),
        101);
    CHECK_INT(body, len - 1);
    for (size_t n = 0; n < len - 1; n++)
        CHECK_INT(
            websocket_answer(good, n, key, "plain.kubevirt.io", &body, &err),
            0);
    CHECK(websocket_answer(good, len, "other", "plain.kubevirt.io", &body,
                           &err) < 0);
    CHECK(websocket_answer(good, len, key, "v4.channel.k8s.io", &body, &err) <
          0);
    CHECK(websocket_answer("\r\n\r\n", 4, key, "x", &body, &err) < 0);
    CHECK(websocket_answer("SSH-2.0-dropbear\r\n", 18, key, "x", &body, &err) <
          0);
    CHECK_INT(
        websocket_answer("HTTP/1.1 500 X\r\n\r\n{}", 20, key, "x", &body, &err),
        500);
}

static void
test_a_frame_is_masked(void)
{
    static const uint8_t mask[4] = {0x37, 0xfa, 0x21, 0x3d};
    static const uint8_t hello[] = {0x81, 0x85, 0x37, 0xfa, 0x21, 0x3d,
                                    0x7f, 0x9f, 0x4d, 0x51, 0x58};
    static char large[70000];
    struct buf b;

    buf_init(&b, 1 << 20);
    websocket_put(&b, WEBSOCKET_TEXT, "Hello", 5, mask);
    CHECK_INT(b.len, sizeof(hello));
    CHECK(memcmp(b.data, hello, sizeof(hello)) == 0);
    buf_reset(&b);
    websocket_put(&b, WEBSOCKET_BINARY, large, 126, mask);
    CHECK(b.len == 126 + 8 && memcmp(b.data, "\x82\xfe\x00\x7e", 4) == 0);
    buf_reset(&b);
    websocket_put(&b, WEBSOCKET_BINARY, large, 70000, mask);
    CHECK(b.len == 70000 + 14 &&
          memcmp(b.data, "\x82\xff\0\0\0\0\0\x01\x11\x70", 10) == 0);
    buf_release(&b);
}

/* "B:text", "P:text", ... of what came, data joined. */
static bool
frames_read(const void *data, size_t len, size_t step, struct buf *out)
{
    struct websocket_reader r = {.left = 0};
    const uint8_t *bytes = data;

    for (size_t at = 0; at < len;) {
        struct websocket_piece piece;
        ssize_t n = websocket_take(&r, bytes + at,
                                   len - at < step ? len - at : step, &piece);

        if (n <= 0)
            return false;
        at += (size_t)n;
        if (piece.opcode >= WEBSOCKET_CLOSE)
            buf_printf(out, "<%d:%.*s>", (int)piece.opcode, (int)piece.len,
                       (const char *)piece.data);
        else if (piece.opcode == WEBSOCKET_BINARY)
            buf_append(out, piece.data, piece.len);
    }
    return true;
}

/* A ping inside a message of two frames, an empty one, a close. */
static void
test_frames_arrive_in_any_pieces(void)
{
    static const char stream[] = "\x02\x03"
                                 "abc\x89\x02hi\x80\x7e\x00\x02"
                                 "de\x82\x00\x8a\x00\x88\x02\x03\xe8";
    struct buf out;

    buf_init(&out, 4096);
    for (size_t step = 1; step < sizeof(stream); step++) {
        buf_reset(&out);
        CHECK(frames_read(stream, sizeof(stream) - 1, step, &out));
        CHECK_STR(buf_text(&out), "abc<9:hi>de<10:><8:\x03\xe8>");
    }
    buf_release(&out);
}

static void
test_what_no_server_sends_is_refused(void)
{
    static const struct {
        const char *bytes;
        size_t len;
    } bad[] = {{"\x82\x81", 2},                     /* masked */
               {"\xc2\x01", 2},                     /* a reserved bit */
               {"\x83\x01", 2},                     /* an unknown opcode */
               {"\x8b\x01", 2},    {"\x09\x01", 2}, /* half a ping */
               {"\x89\x7e\x00", 3}};                /* a long one */
    struct buf out;

    buf_init(&out, 4096);
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        CHECK(!frames_read(bad[i].bytes, bad[i].len, 1, &out));
    buf_release(&out);
}

/* ---- tunnels ---- */

struct virt_api {
    int listener;
    uint16_t port;
    pthread_t thread;
    const char *const *refusals; /* the first answers; then it connects */
    unsigned at;
    char first[4096]; /* request */
    unsigned pongs;
};

static void
api_read(int fd, void *data, size_t len)
{
    for (size_t at = 0; at < len;) {
        ssize_t n = read(fd, (char *)data + at, len - at);

        if (n <= 0) {
            memset((char *)data + at, 0, len - at);
            return;
        }
        at += (size_t)n;
    }
}

static void
api_upgrade(int fd, const char *request)
{
    const char *key = strstr(request, "Sec-WebSocket-Key: ");
    unsigned char digest[SHA_DIGEST_LENGTH], accept[29];
    CLEANUP_FREE char *text =
        xasprintf("%.24s258EAFA5-E914-47DA-95CA-C5AB0DC85B11", key + 19);
    CLEANUP_FREE char *answer = NULL;

    SHA1((unsigned char *)text, strlen(text), digest);
    EVP_EncodeBlock(accept, digest, sizeof(digest));
    /* With the answer the machine's first words, in two frames. */
    answer = xasprintf("HTTP/1.1 101 Switching Protocols\r\n"
                       "Sec-WebSocket-Accept: %s\r\n"
                       "Sec-WebSocket-Protocol: plain.kubevirt.io\r\n\r\n"
                       "\x02\x02%s\x80\x01!",
                       accept, "hi");
    send(fd, answer, strlen(answer), MSG_NOSIGNAL);
}

/* Pings before each echo; "bye" is answered and then the tunnel closed. */
static void
api_echo(struct virt_api *a, int fd)
{
    for (;;) {
        uint8_t head[2] = {0}, mask[4], data[65536], more[2];
        size_t len;

        api_read(fd, head, 2);
        len = head[1] & 0x7f;
        if (len == 126) {
            api_read(fd, more, 2);
            len = (size_t)more[0] << 8 | more[1];
        }
        api_read(fd, mask, 4);
        api_read(fd, data, len);
        for (size_t i = 0; i < len; i++)
            data[i] ^= mask[i % 4];
        if ((head[0] & 0x0f) == WEBSOCKET_PONG) {
            a->pongs += len == 4 && memcmp(data, "keep", 4) == 0;
            continue;
        }
        if (head[0] == 0 || (head[0] & 0x0f) == WEBSOCKET_CLOSE)
            return;
        send(fd, "\x89\x04keep", 6, MSG_NOSIGNAL);
        send(fd, (uint8_t[]){0x82, 126, (uint8_t)(len >> 8), (uint8_t)len}, 4,
             MSG_NOSIGNAL);
        send(fd, data, len, MSG_NOSIGNAL);
        if (len == 3 && memcmp(data, "bye", 3) == 0) {
            send(fd, "\x88\x02\x03\xe8", 4, MSG_NOSIGNAL);
            return;
        }
    }
}

static void *
api_main(void *arg)
{
    struct virt_api *a = arg;

    for (;;) {
        char request[4096] = "";
        int fd = accept(a->listener, NULL, NULL);

        if (fd < 0)
            return NULL;
        if (read(fd, request, sizeof(request) - 1) < 0)
            return NULL;
        if (a->first[0] == '\0')
            memcpy(a->first, request, sizeof(request));
        if (a->refusals != NULL && a->refusals[a->at] != NULL) {
            const char *text = a->refusals[a->at++];

            send(fd, text, strlen(text), MSG_NOSIGNAL);
        } else {
            api_upgrade(fd, request);
            api_echo(a, fd);
        }
        close(fd);
    }
}

static struct virt_api api;
static struct kube *kube;
static struct tunnels *tunnels;

static void
setup(const char *const *refusals)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof(to);
    struct kubeconfig c = {.token = xstrdup("t0ken")};

    api = (struct virt_api){.refusals = refusals};
    api.listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CHECK_INT(bind(api.listener, (struct sockaddr *)&to, len), 0);
    CHECK_INT(listen(api.listener, 16), 0);
    CHECK_INT(getsockname(api.listener, (struct sockaddr *)&to, &len), 0);
    CHECK_INT(pthread_create(&api.thread, NULL, api_main, &api), 0);
    c.server = xasprintf("http://127.0.0.1:%u/prefix", ntohs(to.sin_port));
    kube = kube_open_config(&c, &err);
    CHECK(kube != NULL);
    tunnels = tunnels_new(kube);
}

static void
teardown(void)
{
    tunnels_free(tunnels);
    shutdown(api.listener, SHUT_RDWR);
    pthread_join(api.thread, NULL);
    close(api.listener);
    kube_close(kube);
}

static void
dial_it(struct dial_answer *ret, int64_t timeout_ns)
{
    CHECK_OK(
        tunnels_dial(tunnels, &PATH[strlen("/prefix")], timeout_ns, ret, &err),
        &err);
}

static void
test_bytes_go_both_ways(void)
{
    static char sent[200000], got[sizeof(sent)];
    struct dial_answer a;
    size_t in = 0, out = 0;

    setup(NULL);
    dial_it(&a, 10 * NS_PER_S);
    CHECK_INT(a.outcome, DIAL_CONNECTED);
    CHECK(a.trusted);
    api_read(a.fd, got, 3);
    CHECK(memcmp(got, "hi!", 3) == 0);
    CHECK(strncmp(api.first, "GET " PATH " HTTP/1.1\r\n",
                  strlen("GET " PATH " HTTP/1.1\r\n")) == 0);
    CHECK(strstr(api.first, "Authorization: Bearer t0ken\r\n") != NULL);
    for (size_t i = 0; i < sizeof(sent); i++)
        sent[i] = (char)(i * 7 + i / 251);
    while (in < sizeof(sent)) {
        struct pollfd p = {.fd = a.fd, .events = POLLIN};
        ssize_t n;

        if (out < sizeof(sent))
            p.events |= POLLOUT;
        CHECK(poll(&p, 1, 10000) > 0);
        if (p.revents & POLLOUT) {
            n = send(a.fd, sent + out, sizeof(sent) - out, MSG_DONTWAIT);
            CHECK(n > 0 || errno == EAGAIN);
            out += n > 0 ? (size_t)n : 0;
        }
        if (p.revents & POLLIN) {
            n = read(a.fd, got + in, sizeof(got) - in);
            CHECK(n > 0);
            in += (size_t)n;
        }
    }
    CHECK(memcmp(sent, got, sizeof(sent)) == 0);
    /* What comes after "bye" is the end. */
    CHECK_INT(write(a.fd, "bye", 3), 3);
    api_read(a.fd, got, 3);
    CHECK_INT(read(a.fd, got, 1), 0);
    close(a.fd);
    teardown();
    CHECK(api.pongs > 0);
}

/* An open tunnel ends with all of them. */
static void
test_the_end_of_all(void)
{
    struct dial_answer a;
    char got[3];

    setup(NULL);
    dial_it(&a, 10 * NS_PER_S);
    api_read(a.fd, got, 3);
    teardown();
    CHECK_INT(read(a.fd, got, 1), 0);
    close(a.fd);
}

#define STATUS(line, reason, message)                                          \
    "HTTP/1.1 " line "\r\nContent-Type: application/json\r\n\r\n"              \
    "{\"kind\":\"Status\",\"message\":\"" message "\",\"reason\":\"" reason    \
    "\"}"

static void
test_refusals_are_the_machines_or_ours(void)
{
    static const char *const refusals[] = {
        STATUS("500 X", "InternalError",
               "Internal error occurred: dialing VM: dial tcp 10.1.0.4:9: "
               "connect: connection refused"),
        STATUS("500 X", "InternalError",
               "Internal error occurred: dialing VM: dial tcp 10.1.0.4:9: i/o "
               "timeout"),
        STATUS("404 X", "NotFound",
               "virtualmachineinstance.kubevirt.io \\\"n1\\\" not found"),
        STATUS("409 X", "Conflict", "VMI is paused"),
        STATUS("500 X", "InternalError",
               "Internal error occurred: dialing VM: dial tcp :22: connect: "
               "connection refused"),
        /* Final is what a server repeats that says that it is ready. */
        STATUS("403 X", "Forbidden", "cannot get portforward"),
        "HTTP/1.1 200 X\r\n\r\nok",
        STATUS("403 X", "Forbidden", "cannot get portforward"),
        "HTTP/1.1 404 X\r\n\r\n404 page not found\n",
        "HTTP/1.1 200 X\r\n\r\nok",
        "HTTP/1.1 404 X\r\n\r\n404 page not found\n",
        /* It has started, and does not know its roles yet. */
        STATUS("403 X", "Forbidden", "cannot get portforward"),
        STATUS("403 X", "Forbidden", "cannot get readyz"),
        /* virt-api starts again, and the token has changed meanwhile. */
        "HTTP/1.1 503 X\r\n\r\nerror trying to reach service",
        STATUS("401 X", "Unauthorized", "Unauthorized"),
        NULL,
    };
    static const enum dial_outcome outcomes[] = {
        DIAL_REFUSED, DIAL_SILENT, DIAL_SILENT, DIAL_SILENT, DIAL_SILENT};
    struct dial_answer a;

    setup(refusals);
    for (size_t i = 0; i < ARRAY_LEN(outcomes); i++) {
        dial_it(&a, 10 * NS_PER_S);
        CHECK_INT(a.outcome, outcomes[i]);
        CHECK(a.trusted);
    }
    for (int i = 0; i < 2; i++)
        CHECK(tunnels_dial(tunnels, "/x", 10 * NS_PER_S, &a, &err) < 0);
    dial_it(&a, 10 * NS_PER_S);
    CHECK_INT(a.outcome, DIAL_CONNECTED);
    close(a.fd);
    teardown();
}

/* Nobody can say whether the machine is there. */
static void
test_no_api_server_is_silence(void)
{
    struct clock *clock = clock_monotonic();
    struct dial_answer a;
    int64_t start_ns;

    setup(NULL);
    shutdown(api.listener, SHUT_RDWR);
    close(api.listener);
    start_ns = clock_now_ns(clock);
    dial_it(&a, 300 * NS_PER_MS);
    CHECK_INT(a.outcome, DIAL_SILENT);
    CHECK(!a.trusted);
    CHECK(clock_now_ns(clock) - start_ns >= 150 * NS_PER_MS);
    teardown();
}

int
main(void)
{
    RUN(test_the_upgrade);
    RUN(test_a_frame_is_masked);
    RUN(test_frames_arrive_in_any_pieces);
    RUN(test_what_no_server_sends_is_refused);
    RUN(test_bytes_go_both_ways);
    RUN(test_the_end_of_all);
    RUN(test_refusals_are_the_machines_or_ours);
    RUN(test_no_api_server_is_silence);
    return tap_done();
}
