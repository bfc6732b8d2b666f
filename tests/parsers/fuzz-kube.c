/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Feeds what comes from a Kubernetes cluster and its kubeconfig with what
 * nobody wrote.  Whatever the bytes are:
 *  - a stream of frames gives the same pieces however it is cut;
 *  - a kubeconfig ends in a configuration with a server, or in an error;
 *  - the answer to an upgrade and a failure's body are read within bounds.
 *
 * The first byte of an input chooses the parser, the rest is what it reads.
 *
 * With libFuzzer: clang-22 -fsanitize=fuzzer,address,undefined -DFUZZ_LIBFUZZER
 * As a test:       mutates seeds of its own, from a fixed seed, for
 *                  ORDEAL_FUZZ_SECONDS (default 3).
 */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/rng.h"
#include "kubevirt/client.h"
#include "kubevirt/websocket.h"
#include "tests/lib/seed.h"

#define FUZZ_INPUT_MAX ((size_t)16 << 10)
/* On a busy host, too: enough to see every kind of answer. */
#define FUZZ_INPUTS_MIN 2000

static struct {
    uint64_t inputs, pieces, broken, configs, refused, answers;
} fuzz_seen;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

/* ---- frames ---- */

/* Data joined, control frames marked; false at the first bad frame. */
static bool
fuzz_frames(const uint8_t *data, size_t len, size_t step, struct buf *out)
{
    struct websocket_reader r = {.left = 0};

    for (size_t at = 0; at < len;) {
        size_t most = len - at < step ? len - at : step;
        struct websocket_piece piece;
        ssize_t n = websocket_take(&r, data + at, most, &piece);

        if (n < 0)
            return false;
        if (n == 0 || (size_t)n > most)
            abort();
        at += (size_t)n;
        fuzz_seen.pieces += piece.opcode != WEBSOCKET_MORE;
        if (piece.opcode >= WEBSOCKET_CLOSE)
            buf_printf(out, "<%d %zu>", (int)piece.opcode, piece.len);
        buf_append(out, piece.data, piece.len);
    }
    return true;
}

static void
fuzz_websocket(const uint8_t *data, size_t len)
{
    struct buf whole, parts;
    bool good;

    buf_init(&whole, 1 << 20);
    buf_init(&parts, 1 << 20);
    good = fuzz_frames(data, len, len, &whole);
    if (fuzz_frames(data, len, 1, &parts) != good || whole.len != parts.len ||
        (whole.len > 0 && memcmp(whole.data, parts.data, whole.len) != 0))
        abort();
    fuzz_seen.broken += !good;
    buf_release(&whole);
    buf_release(&parts);
}

/* ---- the rest ---- */

static void
fuzz_kubeconfig(const uint8_t *data, size_t len)
{
    CLEANUP_CLOSE int fd = memfd_create("fuzz", MFD_CLOEXEC);
    struct kubeconfig c = {0};
    struct error err = {0};
    char path[64];

    if (fd < 0 || file_write_all(fd, data, len) < 0)
        abort();
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    if (kubeconfig_load(&c, path, NULL, &err) < 0) {
        if (err.kind == ERROR_NONE || err.kind == ERROR_BUG)
            abort();
        fuzz_seen.refused++;
        return;
    }
    if (c.server == NULL || c.name_space == NULL || c.origin == NULL)
        abort();
    fuzz_seen.configs++;
    kubeconfig_release(&c);
}

static void
fuzz_answer(const uint8_t *data, size_t len)
{
    CLEANUP_FREE char *text = xcalloc(1, len + 1);
    struct error err = {0};
    size_t body = 0;
    int64_t ns;
    int status;

    memcpy(text, data, len);
    status = websocket_answer(text, len, "dGhlIHNhbXBsZSBub25jZQ==", "p", &body,
                              &err);
    if ((status < 0) != (err.kind != ERROR_NONE) || body > len)
        abort();
    fuzz_seen.answers += status > 0;
    kube_understand(500, text + body, &err);
    credentials_time(text, &ns);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static void (*const parsers[])(const uint8_t *, size_t) = {
        fuzz_websocket, fuzz_kubeconfig, fuzz_answer};

    if (len < 2)
        return 0;
    fuzz_seen.inputs++;
    parsers[data[0] % ARRAY_LEN(parsers)](data + 1, len - 1);
    return 0;
}

#ifndef FUZZ_LIBFUZZER

#define SEED(text)                                                             \
    {                                                                          \
        text, sizeof(text) - 1                                                 \
    }

static const struct {
    const char *text;
    size_t len;
} fuzz_seeds[] = {
    SEED("\x00\x02\x03"
         "abc\x89\x02hi\x80\x7e\x00\x02"
         "de\x82\x00\x8a\x00\x88\x02\x03\xe8"),
    SEED("\x01"
         "current-context: a\nclusters:\n- name: c\n  cluster:\n"
         "    server: https://h:6443\n    proxy-url: ''\n"
         "    certificate-authority-data: QUJD\ncontexts:\n"
         "- {name: a, context: {cluster: c, user: u, namespace: n}}\n"
         "users:\n- name: u\n  user: {token: t, exec: {command: x}}\n"),
    SEED("\x02"
         "HTTP/1.1 101 S\r\nSec-WebSocket-Accept: "
         "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\nSec-WebSocket-Protocol: p\r\n\r\n"),
    SEED("\x02"
         "HTTP/1.1 500 X\r\n\r\n{\"reason\":\"InternalError\",\"message\":"
         "\"dialing VM\"}"),
    SEED("\x02"
         "2026-01-31T23:59:59.5+01:00"),
};

static size_t
fuzz_mutate(struct rng *r, uint8_t *bytes, size_t len)
{
    for (uint64_t n = rng_below(r, 4); n > 0 && len > 2; n--) {
        size_t at = 1 + rng_below(r, len - 1), k = 1 + rng_below(r, 9);

        if (k > len - at)
            k = len - at;
        switch (rng_below(r, 4)) {
        case 0:
            bytes[at] = (uint8_t)rng_u64(r);
            break;
        case 1:
            bytes[at] ^= (uint8_t)(1 << rng_below(r, 8));
            break;
        case 2:
            memmove(bytes + at, bytes + at + k, len - at - k);
            len -= k;
            break;
        default: /* repeat */
            memmove(bytes + at + k, bytes + at, len - at);
            len += k;
            break;
        }
    }
    return len;
}

int
main(void)
{
    const char *limit = getenv("ORDEAL_FUZZ_SECONDS");
    struct clock *clock = clock_monotonic();
    int64_t seconds = limit == NULL ? 3 : strtoll(limit, NULL, 10);
    int64_t deadline = clock_now_ns(clock) + seconds * NS_PER_S;
    CLEANUP_FREE uint8_t *input = xcalloc(1, FUZZ_INPUT_MAX);
    struct rng r;
    bool good;

    rng_init(&r, test_case_seed(20260302));
    do {
        size_t i = rng_below(&r, ARRAY_LEN(fuzz_seeds));

        memcpy(input, fuzz_seeds[i].text, fuzz_seeds[i].len);
        LLVMFuzzerTestOneInput(input,
                               fuzz_mutate(&r, input, fuzz_seeds[i].len));
    } while (clock_now_ns(clock) < deadline ||
             fuzz_seen.inputs < FUZZ_INPUTS_MIN);
    good = fuzz_seen.pieces > 0 && fuzz_seen.broken > 0 &&
           fuzz_seen.configs > 0 && fuzz_seen.refused > 0 &&
           fuzz_seen.answers > 0;
    printf("%sok 1 - %llu inputs: %llu pieces of frames, %llu kubeconfigs, "
           "%llu refused, %llu answers\n1..1\n",
           good ? "" : "not ", (unsigned long long)fuzz_seen.inputs,
           (unsigned long long)fuzz_seen.pieces,
           (unsigned long long)fuzz_seen.configs,
           (unsigned long long)fuzz_seen.refused,
           (unsigned long long)fuzz_seen.answers);
    return !good;
}

#endif
