/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Feeds AllocDB's codec what no daemon would write.  Whatever the bytes are,
 * nothing outside them is read; a message that is taken is taken only as a
 * whole, for what one ends with may not end before or after; and of a log, what
 * is whole stays whole when its end is lost.
 *
 * With libFuzzer: clang-22 -fsanitize=fuzzer,address,undefined -DFUZZ_LIBFUZZER
 * As a test:       mutates messages of its own, from a fixed seed, for
 *                  ORDEAL_FUZZ_SECONDS (default 2).
 */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/rng.h"
#include "systems/allocdb/codec.h"
#include "tests/lib/seed.h"

#define FUZZ_BYTES_MAX 512

static struct {
    uint64_t inputs, replies, logs, entries;
} fuzz_seen;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void
fuzz_need(bool holds)
{
    if (!holds)
        abort();
}

/* Of exactly this size, so that a byte too far is seen. */
static uint8_t *
fuzz_copy(const void *data, size_t len)
{
    uint8_t *copy = xcalloc(1, len + (len == 0));

    if (len > 0)
        memcpy(copy, data, len);
    return copy;
}

static void
fuzz_reply(const uint8_t *data, size_t len)
{
    struct allocdb_reply reply, other;
    CLEANUP_FREE uint8_t *longer = xcalloc(1, len + 1);

    if (!allocdb_decode_reply(data, len, &reply))
        return;
    fuzz_seen.replies++;
    fuzz_need(reply.member_count <= ALLOCDB_MEMBERS_MAX);
    if (reply.kind == ALLOCDB_TEXT)
        return;
    memcpy(longer, data, len);
    fuzz_need(!allocdb_decode_reply(longer, len + 1, &other));
    for (size_t cut = 0; cut < len; cut++)
        fuzz_need(!allocdb_decode_reply(data, cut, &other));
}

static void
fuzz_log(const uint8_t *data, size_t len)
{
    CLEANUP(buf_release) struct buf wal;
    uint64_t last = 0, found;
    size_t whole;

    buf_init(&wal, 1u << 16);
    fuzz_need(!allocdb_wal_look(data, len, &whole, &found) || whole <= len);
    if (!allocdb_wal_add_prepared(&wal, data, len, &last))
        return;
    fuzz_need(allocdb_wal_look(wal.data, wal.len, &whole, &found));
    fuzz_need(whole == wal.len && found == last);
    fuzz_seen.logs++;
    fuzz_seen.entries += last;
    for (size_t cut = 0; cut < wal.len; cut += 7) {
        CLEANUP_FREE uint8_t *part = fuzz_copy(wal.data, cut);

        fuzz_need(allocdb_wal_look(part, cut, &whole, &found));
        fuzz_need(whole <= cut && found < last);
    }
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    CLEANUP_FREE uint8_t *bytes = fuzz_copy(data, len);
    struct allocdb_metadata m;

    fuzz_seen.inputs++;
    fuzz_reply(bytes, len);
    fuzz_log(bytes, len);
    if (allocdb_decode_metadata(bytes, len, &m))
        fuzz_need(m.role >= ALLOCDB_PRIMARY && m.role <= ALLOCDB_FAULTED);
    return 0;
}

#ifndef FUZZ_LIBFUZZER

static void
fuzz_put(struct buf *out, uint64_t n, unsigned bytes)
{
    for (unsigned i = 0; i < bytes; i++) {
        char byte = (char)(n >> 8 * i);

        buf_append(out, &byte, 1);
    }
}

/* Entries that follow one another, from the first on. */
static void
fuzz_prepared(struct rng *r, struct buf *out)
{
    uint64_t count = rng_below(r, 5);

    buf_puts(out, "RPLP\x02");
    fuzz_put(out, count, 8);
    for (uint64_t lsn = 1; lsn <= count; lsn++) {
        uint64_t bytes = rng_below(r, 40);

        fuzz_put(out, 1 + rng_below(r, 2), 1);
        fuzz_put(out, 3, 8);
        fuzz_put(out, lsn, 8);
        fuzz_put(out, rng_below(r, 9), 8);
        fuzz_put(out, bytes, 8);
        for (uint64_t i = 0; i < bytes; i++)
            fuzz_put(out, rng_u64(r), 1);
    }
}

/* Fields of the right sizes; what stands in them is chance. */
static void
fuzz_message(struct rng *r, struct buf *out)
{
    /* 'o' is a field that may be absent, of 8 bytes, 'O' of 16. */
    static const char *const shapes[] = {
        [1] = "8cOoob",   [2] = "cr",  [3] = "888sO8", [4] = "",   [5] = "8o",
        [6] = "8888s88o", [7] = "",    [8] = "",       [9] = "8o", [11] = "",
        [12] = "",        [13] = "4o", [14] = "cr"};
    uint64_t kind = 1 + rng_below(r, ARRAY_LEN(shapes) - 1);

    fuzz_put(out, kind, 1);
    for (const char *s = shapes[kind]; s != NULL && *s != '\0'; s++) {
        bool there = rng_chance(r, 0.5);

        if (*s == 'o' || *s == 'O')
            fuzz_put(out, there, 1);
        if (*s == '4')
            fuzz_put(out, rng_u64(r), 4);
        else if (*s == '8' || ((*s == 'o' || *s == 'O') && there))
            fuzz_put(out, rng_u64(r), 8);
        if (*s == 'O' && there)
            fuzz_put(out, rng_u64(r), 8);
        if (*s == 'c' || *s == 's' || *s == 'b')
            fuzz_put(out, *s == 'b' ? there : 1 + rng_below(r, 2), 1);
        if (*s == 'r') /* a failure without details */
            fuzz_put(out, there ? 1 : 7, 1);
    }
}

static void
fuzz_mutate(struct rng *r, struct buf *b)
{
    for (uint64_t i = rng_below(r, 3); i > 0 && b->len > 0; i--) {
        size_t at = rng_below(r, b->len);

        if (rng_chance(r, 0.7))
            b->data[at] ^= (char)(1u << rng_below(r, 8));
        else
            b->len = at; /* cut off */
    }
}

int
main(void)
{
    const char *limit = getenv("ORDEAL_FUZZ_SECONDS");
    double seconds = limit == NULL ? 2 : strtod(limit, NULL);
    int64_t until =
        clock_now_ns(clock_monotonic()) + (int64_t)(seconds * NS_PER_S);
    CLEANUP(buf_release) struct buf b;
    struct rng r;

    rng_init(&r, test_case_seed(20261224));
    buf_init(&b, FUZZ_BYTES_MAX);
    do {
        buf_reset(&b);
        if (rng_chance(&r, 0.3))
            fuzz_prepared(&r, &b);
        else
            fuzz_message(&r, &b);
        fuzz_mutate(&r, &b);
        LLVMFuzzerTestOneInput((const uint8_t *)b.data, b.len);
    } while (clock_now_ns(clock_monotonic()) < until);
    printf("# %llu inputs, %llu replies, %llu logs with %llu entries\n",
           (unsigned long long)fuzz_seen.inputs,
           (unsigned long long)fuzz_seen.replies,
           (unsigned long long)fuzz_seen.logs,
           (unsigned long long)fuzz_seen.entries);
    /* Neither all noise nor all well formed. */
    fuzz_need(fuzz_seen.replies > fuzz_seen.inputs / 20 &&
              fuzz_seen.replies < fuzz_seen.inputs && fuzz_seen.entries > 0);
    printf("ok 1 - whatever the bytes are, nothing outside them is read\n"
           "1..1\n");
    return 0;
}

#endif
