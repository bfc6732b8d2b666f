/* SPDX-License-Identifier: Apache-2.0 */
/*
 * libarchive parses the archives. None of its filters is enabled, so it never
 * starts a program.
 *
 * Failure modes: a wrong checksum or length, a tar archive without its end, and
 * an encrypted member are errors.
 */
#include "config.h"

#include <archive.h>
#include <archive_entry.h>
#include <locale.h>
#include <string.h>

#include "analyzer/formats/archive.h"
#include "base/arena.h"
#include "base/cleanup.h"
#include "base/log.h"

#define TAR_BLOCK ((size_t)512)
#define COPY_BYTES ((size_t)64 << 10)

struct members {
    struct archive *archive;
    struct archive_entry *entry;
    char *path;
    struct read_limit *limit;
    locale_t utf8;        /* for the names of members, or 0 */
    struct input *in;     /* unpacks a tar archive; NULL for zip */
    size_t given;         /* bytes of its window that libarchive has */
    struct error failure; /* of 'in' */
};

static bool
tar_checksum_is_right(const char *header)
{
    char digits[9] = "";
    unsigned long sum = 0;

    for (size_t i = 0; i < TAR_BLOCK; i++)
        sum += i >= 148 && i < 156 ? ' ' : (unsigned char)header[i];
    memcpy(digits, header + 148, 8);
    return sum == strtoul(digits, NULL, 8);
}

enum archive_kind
archive_kind(const char *path)
{
    struct error ignored;
    CLEANUP(input_close_p) struct input *in = input_open(path, &ignored);
    size_t len;
    char *p;

    if (in == NULL)
        return ARCHIVE_NONE;
    while (p = input_window(in, &len), len < TAR_BLOCK)
        if (input_more(in, &ignored) <= 0)
            break;
    if (len >= 4 && input_is_plain_file(in) &&
        (memcmp(p, "PK\3\4", 4) == 0 || memcmp(p, "PK\5\6", 4) == 0))
        return ARCHIVE_ZIP;
    return len >= TAR_BLOCK && memcmp(p + 257, "ustar", 5) == 0 &&
                   tar_checksum_is_right(p)
               ? ARCHIVE_TAR
               : ARCHIVE_NONE;
}

static int
members_damaged(const struct members *m, const char *what, struct error *err)
{
    if (m->failure.kind != ERROR_NONE) {
        *err = m->failure;
        return -1;
    }
    return error_set(err, ERROR_CONFIG, "%s: damaged archive: %.*s", m->path,
                     what == NULL ? 0 : (int)strcspn(what, "\n"),
                     what == NULL ? "" : what);
}

static la_ssize_t
members_read_tar(struct archive *archive, void *arg, const void **ret)
{
    struct members *m = arg;

    input_skip(m->in, m->given);
    while (*ret = input_window(m->in, &m->given), m->given == 0) {
        int more = input_more(m->in, &m->failure);

        if (more <= 0)
            return more;
    }
    return (la_ssize_t)m->given;
}

static int
members_begin(struct members *m, struct error *err)
{
    int status;

    m->archive = archive_read_new();
    if (m->archive == NULL)
        arena_out_of_memory(0);
    if (archive_kind(m->path) == ARCHIVE_ZIP) {
        archive_read_support_format_zip_seekable(m->archive);
        status = archive_read_open_filename(m->archive, m->path, COPY_BYTES);
    } else {
        m->in = input_open(m->path, err);
        if (m->in == NULL)
            return -1;
        input_set_limit(m->in, m->limit);
        archive_read_support_format_tar(m->archive);
        status = archive_read_open(m->archive, m, NULL, members_read_tar, NULL);
    }
    return status == ARCHIVE_OK
               ? 0
               : members_damaged(m, archive_error_string(m->archive), err);
}

struct members *
members_open(const char *path, struct read_limit *limit, struct error *err)
{
    CLEANUP(members_close_p) struct members *m = xcalloc(1, sizeof(*m));

    m->path = xstrdup(path);
    m->limit = limit;
    m->utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    return members_begin(m, err) < 0 ? NULL : TAKE(m);
}

void
members_close_p(struct members **m)
{
    if (*m == NULL)
        return;
    if ((*m)->archive != NULL)
        archive_read_free((*m)->archive);
    if ((*m)->utf8 != (locale_t)0)
        freelocale((*m)->utf8);
    input_close((*m)->in);
    free((*m)->path);
    free(*m);
}

/* A sparse file could unpack to any size, and is not a history. libarchive has
 * no name for a zip member that claims UTF-8 and has other bytes. */
static bool
members_is_skipped(const struct members *m)
{
    if (archive_entry_filetype(m->entry) != AE_IFREG ||
        archive_entry_hardlink(m->entry) != NULL ||
        archive_entry_sparse_count(m->entry) > 0)
        return true;
    if (archive_entry_pathname(m->entry) != NULL)
        return false;
    log_warning("check", "%s: skipping a member whose name is not UTF-8",
                m->path);
    return true;
}

int
members_next(struct members *m, const char **ret_name, struct error *err)
{
    /* In the C locale libarchive drops names that are not ASCII. */
    locale_t before = uselocale(m->utf8);
    int status;

    do
        status = archive_read_next_header(m->archive, &m->entry);
    while ((status == ARCHIVE_OK || status == ARCHIVE_WARN) &&
           members_is_skipped(m));
    if (status == ARCHIVE_OK || status == ARCHIVE_WARN)
        *ret_name = archive_entry_pathname(m->entry);
    uselocale(before);
    if (status == ARCHIVE_OK || status == ARCHIVE_WARN)
        return 1;
    if (status != ARCHIVE_EOF)
        return members_damaged(m, archive_error_string(m->archive), err);
    /* libarchive accepts a tar archive that is cut between two members. */
    if (m->in != NULL && archive_filter_bytes(m->archive, 0) ==
                             archive_read_header_position(m->archive))
        return members_damaged(m, "it ends too soon", err);
    return 0;
}

uint64_t
members_size(const struct members *m)
{
    return (uint64_t)archive_entry_size(m->entry);
}

int
members_copy(struct members *m, int fd, uint64_t enough, struct error *err)
{
    CLEANUP_FREE char *bytes = xrealloc(NULL, COPY_BYTES);
    uint64_t copied = 0;
    la_ssize_t n = 0;

    if (archive_entry_is_encrypted(m->entry))
        return error_set(err, ERROR_CONFIG, "%s: '%s' is encrypted", m->path,
                         archive_entry_pathname(m->entry));
    while (copied < enough &&
           (n = archive_read_data(m->archive, bytes, COPY_BYTES)) > 0) {
        copied += (uint64_t)n;
        if (read_limit_write(m->limit, fd, bytes, (size_t)n, err) < 0 ||
            (copied >= LIMIT_POLL_BYTES &&
             copied % LIMIT_POLL_BYTES < (uint64_t)n &&
             read_limit_check(m->limit, err) < 0))
            return error_wrap(err, "%s", m->path);
    }
    return n >= 0 ? 0
                  : members_damaged(m, archive_error_string(m->archive), err);
}
