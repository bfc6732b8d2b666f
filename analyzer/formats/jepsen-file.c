/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Jepsen's own file of a test, test.jepsen (versions 0 and 1; its layout is
 * described in jepsen.store.format).  All integers are big endian:
 *
 *   "JEPSEN" version:4 offset-of-index:8 block ...
 *   block:   length:8 crc32:4 type:2 (and 14 bytes of nothing) data
 *   index:   root:4 (id:4 offset:8) ...
 *   vector:  count:8 (first:8 id:4) ...
 *
 * The root is the test, a map in Fressian, whose :history points to another
 * block: a list, a stream of operations, or a vector of such blocks.
 *
 * Older runs have test.fressian, which is the test alone, its history in it.
 *
 * Failure modes: a block whose checksum is wrong is an error.  Jepsen writes
 * the history in pieces of 16,384 operations: of a run that died the last ones
 * are missing, or all.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "analyzer/formats/formats.h"
#include "analyzer/formats/fressian.h"
#include "analyzer/formats/jepsen-run.h"
#include "base/cleanup.h"

#define FILE_MAGIC "JEPSEN"
#define FILE_HEADER_BYTES 18
#define BLOCK_HEADER_BYTES 28
#define BLOCK_BYTES_MAX ((uint64_t)2 << 30)
#define VECTOR_DEPTH_MAX 8

enum block_type {
    BLOCK_INDEX = 1,
    BLOCK_FRESSIAN,
    BLOCK_PARTIAL_MAP,
    BLOCK_STREAM,
    BLOCK_VECTOR
};

struct block {
    enum block_type type;
    unsigned char *bytes; /* the data; to be freed */
    size_t len;
};

struct jepsen_file {
    struct input *in;
    int fd;
    struct block index;
    struct op_map_scratch scratch;
    record_sink *sink;
    void *arg;
    uint64_t count; /* of operations, in the place of lines */
};

static uint64_t
big(const unsigned char *p, unsigned bytes)
{
    uint64_t n = 0;

    while (bytes-- > 0)
        n = n << 8 | *p++;
    return n;
}

static int
file_damaged(const struct jepsen_file *j, const char *what, struct error *err)
{
    return error_set(err, ERROR_CONFIG, "%s: damaged file of Jepsen: %s",
                     input_path(j->in), what);
}

/* False: they are not all there. */
static bool
file_read_at(const struct jepsen_file *j, void *to, size_t len, uint64_t at)
{
    size_t done = 0;

    while (at <= INT64_MAX - BLOCK_BYTES_MAX && done < len) {
        ssize_t n =
            pread(j->fd, (char *)to + done, len - done, (off_t)(at + done));

        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return false;
        done += (size_t)n;
    }
    return done == len;
}

static int
block_read(const struct jepsen_file *j, uint64_t at, struct block *ret,
           struct error *err)
{
    unsigned char header[BLOCK_HEADER_BYTES];
    CLEANUP_FREE unsigned char *bytes = NULL;
    uint64_t length;
    uLong crc = crc32(0, NULL, 0);
    uint32_t sum;

    if (!file_read_at(j, header, sizeof(header), at))
        return file_damaged(j, "it ends too soon", err);
    length = big(header, 8);
    sum = (uint32_t)big(header + 8, 4);
    if (length < BLOCK_HEADER_BYTES || length > BLOCK_BYTES_MAX)
        return file_damaged(j, "a block has no length", err);
    length -= BLOCK_HEADER_BYTES;
    bytes = malloc((size_t)length + 1);
    if (bytes == NULL || !file_read_at(j, bytes, (size_t)length, at + 28))
        return file_damaged(j, "it ends too soon", err);
    memset(header + 8, 0, 4);
    crc = crc32_z(crc, bytes, (size_t)length);
    crc = crc32_z(crc, header, sizeof(header));
    if (crc != sum)
        return file_damaged(j, "the checksum of a block is wrong", err);
    *ret = (struct block){.type = (enum block_type)big(header + 12, 2),
                          .bytes = TAKE(bytes),
                          .len = (size_t)length};
    return 0;
}

static int
block_by_id(const struct jepsen_file *j, uint32_t id, struct block *ret,
            struct error *err)
{
    for (size_t at = 4; at + 12 <= j->index.len; at += 12)
        if (big(j->index.bytes + at, 4) == id)
            return block_read(j, big(j->index.bytes + at + 4, 8), ret, err);
    return file_damaged(j, "a block is not in its index", err);
}

/* ---- operations ---- */

static int
deliver_one(struct jepsen_file *j, const struct tree *op, struct error *err)
{
    struct record r;

    j->scratch.line = ++j->count;
    switch (op_map_record(op, &j->scratch, &r)) {
    case OP_MAP_SKIP:
        return 0;
    case OP_MAP_ERROR:
        return input_error(j->in, j->count, err, "%s", j->scratch.what);
    default:
        return j->sink(j->arg, &r, err);
    }
}

/* A list of operations, or one after the other. */
static int
deliver_values(struct jepsen_file *j, const struct block *b, struct error *err)
{
    struct fressian f;
    struct tree value;
    enum parsed status;
    int result = 0;

    fressian_init(&f, b->bytes, b->len);
    while (result == 0 && (status = fressian_next(&f, &value)) != PARSED_END) {
        if (status != PARSED)
            result = file_damaged(j, f.parse.what, err);
        else if (value.kind != TREE_LIST)
            result = value.kind == TREE_NIL ? 0 : deliver_one(j, &value, err);
        for (uint32_t i = 0;
             result == 0 && value.kind == TREE_LIST && i < value.count; i++)
            result = deliver_one(j, &value.items[i], err);
    }
    fressian_release(&f);
    return result;
}

static int
deliver_block(struct jepsen_file *j, uint32_t id, int depth, struct error *err)
{
    struct block b = {0};
    int status = block_by_id(j, id, &b, err);

    if (status == 0 && b.type == BLOCK_VECTOR && depth < VECTOR_DEPTH_MAX)
        for (size_t at = 8; status == 0 && at + 12 <= b.len; at += 12)
            status = deliver_block(j, (uint32_t)big(b.bytes + at + 8, 4),
                                   depth + 1, err);
    else if (status == 0 &&
             (b.type == BLOCK_STREAM || b.type == BLOCK_FRESSIAN))
        status = deliver_values(j, &b, err);
    else if (status == 0)
        status =
            file_damaged(j, "a block of the history is of another type", err);
    free(b.bytes);
    return status;
}

/* ---- the test ---- */

/* The block that holds the history. */
static int
find_history(struct jepsen_file *j, uint32_t *ret, struct error *err)
{
    struct block root = {0};
    const struct tree *history = NULL;
    struct fressian f;
    struct tree test = {0};
    int status = block_by_id(j, (uint32_t)big(j->index.bytes, 4), &root, err);

    if (status < 0)
        return -1;
    fressian_init(&f, root.bytes, root.len);
    if (root.type != BLOCK_FRESSIAN || fressian_next(&f, &test) != PARSED)
        status = file_damaged(j, f.parse.what, err);
    else
        history = tree_get(&test, "history");
    run_settings_from_test(&j->scratch.file->run, &test);
    if (status == 0 &&
        (history == NULL || history->kind != TREE_LIST || history->count != 1 ||
         history->items[0].kind != TREE_INT))
        status = file_damaged(j, "the test has no history", err);
    if (status == 0)
        *ret = (uint32_t)history->items[0].integer;
    fressian_release(&f);
    free(root.bytes);
    return status;
}

/* test.fressian. */
static int
read_old(struct jepsen_file *j, struct error *err)
{
    CLEANUP_FREE unsigned char *bytes = NULL;
    const struct tree *history = NULL;
    struct fressian f;
    struct tree test = {0};
    struct stat st;
    int status = 0;

    if (fstat(j->fd, &st) < 0 || (uint64_t)st.st_size > BLOCK_BYTES_MAX)
        return file_damaged(j, "it is too large", err);
    bytes = malloc((size_t)st.st_size + 1);
    if (bytes == NULL || !file_read_at(j, bytes, (size_t)st.st_size, 0))
        return file_damaged(j, "it cannot be read", err);
    fressian_init(&f, bytes, (size_t)st.st_size);
    if (fressian_next(&f, &test) == PARSED)
        history = tree_get(&test, "history");
    run_settings_from_test(&j->scratch.file->run, &test);
    if (history == NULL || history->kind != TREE_LIST)
        status = file_damaged(
            j, f.parse.what[0] != '\0' ? f.parse.what : "it has no history",
            err);
    for (uint32_t i = 0; status == 0 && i < history->count; i++)
        status = deliver_one(j, &history->items[i], err);
    fressian_release(&f);
    return status;
}

static int
read_all(struct jepsen_file *j, struct error *err)
{
    unsigned char header[FILE_HEADER_BYTES];
    uint32_t history = 0;
    uint64_t version;

    if (!file_read_at(j, header, sizeof(header), 0))
        return file_damaged(j, "it ends too soon", err);
    if (memcmp(header, FILE_MAGIC, strlen(FILE_MAGIC)) != 0)
        return read_old(j, err);
    version = big(header + 6, 4);
    if (version > 1)
        return error_set(err, ERROR_CONFIG,
                         "%s: version %u of Jepsen's file; 0 and 1 are read: "
                         "history.edn beside it says the same",
                         input_path(j->in), (unsigned)version);
    if (big(header + 10, 8) == 0)
        return file_damaged(j, "it has no index yet", err);
    if (block_read(j, big(header + 10, 8), &j->index, err) < 0)
        return -1;
    if (j->index.type != BLOCK_INDEX || j->index.len < 4)
        return file_damaged(j, "its index is none", err);
    if (find_history(j, &history, err) < 0 ||
        deliver_block(j, history, 0, err) < 0)
        return -1;
    if (j->count == 0)
        snprintf(j->scratch.file->unjudged.why[DOUBT_HISTORY],
                 UNJUDGED_WHY_SIZE,
                 "if the run died early, its operations are in jepsen.log");
    return 0;
}

static unsigned
jepsen_file_sniff(const char *bytes, size_t len, const char *path)
{
    static const char begin[] = FILE_MAGIC "\0\0\0", old[] = "\xc0";
    const char *dot = strrchr(path, '.');

    if (len >= FILE_HEADER_BYTES &&
        memcmp(bytes, begin, strlen(FILE_MAGIC) + 3) == 0)
        return 95;
    /* A map in Fressian. */
    return len > 0 && *bytes == *old &&
                   ((dot != NULL && strcmp(dot, ".fressian") == 0) ||
                    bytes_contain(bytes, len, "history"))
               ? 90
               : 0;
}

static int
jepsen_file_read(struct input *in, struct record_file *ret, record_sink *sink,
                 void *arg, struct error *err)
{
    struct jepsen_file j = {
        .in = in, .scratch = {.file = ret}, .sink = sink, .arg = arg};
    FILE *spool = input_is_plain_file(in) ? NULL : tmpfile();
    int status = -1;

    j.fd = spool != NULL ? fileno(spool)
                         : open(input_path(in), O_RDONLY | O_CLOEXEC);
    if (j.fd < 0)
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s", input_path(in));
    else if (spool == NULL || input_copy(in, j.fd, err) == 0)
        status = read_all(&j, err);
    if (spool != NULL)
        fclose(spool);
    else if (j.fd >= 0)
        close(j.fd);
    op_map_scratch_release(&j.scratch);
    free(j.index.bytes);
    return status;
}

const struct format_ops format_jepsen_file = {
    .name = "jepsen-file",
    .description = "Jepsen's own file of a test: test.jepsen, test.fressian",
    .sniff = jepsen_file_sniff,
    .read = jepsen_file_read,
};
