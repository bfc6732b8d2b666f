/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An archive is indexed instead of extracted, so its names never reach the file
 * system. A compressed one is first decompressed into a temporary file.
 */
#include "config.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/arena.h"
#include "base/digester.h"
#include "base/file.h"
#include "systems/oci/source.h"

#define SOURCE_CHUNK_BYTES 65536
#define SOURCE_MEMBERS_MAX 100000
#define SOURCE_LINKS_MAX 8

/* A range of a file. */
struct source_range {
    int fd;
    int64_t offset, size;
    char *chunk;
};

static void
source_range_release(struct source_range *r)
{
    cleanup_close_p(&r->fd);
    free(r->chunk);
}

/* ---- names and digests ---- */

static void
source_format_digest(struct digest digest, char *ret)
{
    snprintf(ret, OCI_DIGEST_SIZE, OCI_DIGEST_PREFIX "%s", digest.hex);
}

void
oci_digest(const void *data, size_t len, char ret[static OCI_DIGEST_SIZE])
{
    source_format_digest(digest_of(data, len), ret);
}

const char *
oci_digest_hex(const char *digest)
{
    size_t len = strlen(OCI_DIGEST_PREFIX);

    return digest != NULL && strncmp(digest, OCI_DIGEST_PREFIX, len) == 0 &&
                   strspn(digest + len, "0123456789abcdef") == 64 &&
                   digest[len + 64] == '\0'
               ? digest + len
               : NULL;
}

char *
oci_clean_name(const char *name)
{
    CLEANUP_FREE char *clean = xcalloc(1, strlen(name) + 1);
    size_t end = 0;

    for (size_t len; *name != '\0'; name += len + (name[len] == '/')) {
        len = strcspn(name, "/");
        if (len == 2 && strncmp(name, "..", 2) == 0) {
            if (end == 0)
                return NULL;
            while (end > 0 && clean[--end] != '/')
                continue;
        } else if (len > 1 || (len == 1 && *name != '.')) {
            if (end > 0)
                clean[end++] = '/';
            memcpy(clean + end, name, len);
            end += len;
        }
    }
    clean[end] = '\0';
    return TAKE(clean);
}

/* ---- libarchive ---- */

static int
source_archive_error(struct archive *a, struct error *err)
{
    const char *why = archive_error_string(a);

    return error_set(err, ERROR_CONFIG, "damaged or no tar archive: %.200s",
                     why == NULL ? "it ends too early" : why);
}

struct archive *
oci_tar_open(int fd, struct error *err)
{
    CLEANUP(oci_tar_close) struct archive *a = archive_read_new();

    archive_read_support_format_tar(a);
    archive_read_support_format_empty(a);
    /* Files that are named "._x" are files. */
    archive_read_set_format_option(a, "tar", "mac-ext", NULL);
    lseek(fd, 0, SEEK_SET);
    if (archive_read_open_fd(a, fd, SOURCE_CHUNK_BYTES) == ARCHIVE_OK)
        return TAKE(a);
    source_archive_error(a, err);
    return NULL;
}

void
oci_tar_close(struct archive **a)
{
    if (*a != NULL)
        archive_read_free(*a);
}

int
oci_tar_next(struct archive *a, struct archive_entry **ret, struct error *err)
{
    int result = archive_read_next_header(a, ret);

    if (result == ARCHIVE_EOF)
        return 0;
    /* A name that is not in this locale's encoding warns, and stays as it is.
     */
    return (result == ARCHIVE_OK || result == ARCHIVE_WARN) &&
                   archive_entry_pathname(*ret) != NULL
               ? 1
               : source_archive_error(a, err);
}

static la_ssize_t
source_read_range(struct archive *a, void *ctx, const void **ret)
{
    struct source_range *r = ctx;
    ssize_t n = pread(r->fd, r->chunk,
                      r->size < SOURCE_CHUNK_BYTES ? (size_t)r->size
                                                   : SOURCE_CHUNK_BYTES,
                      r->offset);

    if (n < 0) {
        archive_set_error(a, errno, "%s", strerror(errno));
        return -1;
    }
    r->offset += n;
    r->size -= n;
    *ret = r->chunk;
    return n;
}

/* Reads the range as one stream, through the decompressor that it needs. */
static struct archive *
source_open_stream(struct source_range *r, struct error *err)
{
    CLEANUP(oci_tar_close) struct archive *a = archive_read_new();
    struct archive_entry *entry;

    r->chunk = xcalloc(1, SOURCE_CHUNK_BYTES);
    archive_read_support_filter_gzip(a);
    archive_read_support_filter_zstd(a);
    archive_read_support_filter_xz(a);
    archive_read_support_filter_bzip2(a);
    archive_read_support_format_raw(a);
    archive_read_support_format_empty(a);
    if (archive_read_open(a, r, NULL, source_read_range, NULL) == ARCHIVE_OK &&
        archive_read_next_header(a, &entry) >= ARCHIVE_OK)
        return TAKE(a);
    source_archive_error(a, err);
    return NULL;
}

/* Returns a temporary file with the stream's contents. */
static int
source_save_stream(struct archive *a, const struct oci_work *w,
                   char ret_digest[static OCI_DIGEST_SIZE], struct error *err)
{
    CLEANUP(digester_free_p) struct digester *hash = digester_new();
    CLEANUP_FREE char *path = xasprintf("%s/tar.XXXXXX", w->scratch);
    CLEANUP_CLOSE int fd = mkostemp(path, O_CLOEXEC);

    if (fd < 0 || unlink(path) < 0)
        return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    while (archive_format(a) != ARCHIVE_FORMAT_EMPTY) {
        const void *data;
        la_int64_t offset;
        size_t len;
        int result = archive_read_data_block(a, &data, &len, &offset);

        if (result == ARCHIVE_EOF)
            break;
        if (result != ARCHIVE_OK)
            return source_archive_error(a, err);
        if (offset > w->bytes_left)
            return error_set(err, ERROR_CONFIG, "it exceeds %d GiB",
                             (int)(OCI_BYTES_MAX >> 30));
        if (w->given_up != NULL && w->given_up())
            return error_set(err, ERROR_ENVIRONMENT, "interrupted");
        if (file_write_all(fd, data, len) < 0)
            return error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
        digester_add(hash, data, len);
    }
    source_format_digest(digester_finish(hash), ret_digest);
    return fcntl(fd, F_DUPFD_CLOEXEC, 0);
}

/* ---- the index of an archive ---- */

/* 'docker save' stores a repeated layer as a link. */
static json_t *
source_describe_member(struct archive *a, struct archive_entry *e,
                       const char *name)
{
    const char *hard = archive_entry_hardlink(e);
    const char *soft = archive_entry_symlink(e);
    CLEANUP_FREE char *joined = NULL, *target = NULL;

    if (hard == NULL && soft == NULL)
        return archive_entry_filetype(e) != AE_IFREG
                   ? NULL
                   : json_pack("[I, I]", (json_int_t)archive_filter_bytes(a, 0),
                               (json_int_t)archive_entry_size(e));
    joined = hard != NULL ? xstrdup(hard) : xasprintf("%s/../%s", name, soft);
    target = oci_clean_name(joined);
    return target == NULL ? NULL : json_string(target);
}

static int
source_index(struct oci_source *s, struct error *err)
{
    CLEANUP(oci_tar_close) struct archive *a = oci_tar_open(s->fd, err);
    struct archive_entry *e;
    int more = -1, count = 0;

    s->members = json_object();
    while (a != NULL && (more = oci_tar_next(a, &e, err)) > 0) {
        CLEANUP_FREE char *name = oci_clean_name(archive_entry_pathname(e));

        if (++count > SOURCE_MEMBERS_MAX)
            return error_set(err, ERROR_CONFIG, "it has more than %d files",
                             SOURCE_MEMBERS_MAX);
        if (name != NULL)
            json_object_set_new(s->members, name,
                                source_describe_member(a, e, name));
    }
    return more;
}

int
oci_source_open(struct oci_source *s, const char *path,
                const struct oci_work *w, struct error *err)
{
    CLEANUP(source_range_release) struct source_range r = {.fd = -1};
    CLEANUP(oci_tar_close) struct archive *a = NULL;
    char digest[OCI_DIGEST_SIZE];
    struct stat st;

    *s = (struct oci_source){open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC),
                             NULL};
    if (s->fd < 0 || fstat(s->fd, &st) < 0)
        return error_errno(err, ERROR_CONFIG, errno, "'%s'", path);
    if (S_ISDIR(st.st_mode))
        return 0;
    r.fd = fcntl(s->fd, F_DUPFD_CLOEXEC, 0);
    r.size = st.st_size;
    a = source_open_stream(&r, err);
    if (a == NULL)
        return -1;
    if (archive_filter_code(a, 0) != ARCHIVE_FILTER_NONE) {
        close(s->fd);
        s->fd = source_save_stream(a, w, digest, err);
    }
    return s->fd < 0 ? -1 : source_index(s, err);
}

void
oci_source_close(struct oci_source *s)
{
    cleanup_close_p(&s->fd);
    json_decref(s->members);
}

/* ---- its files ---- */

static int
source_find(const struct oci_source *s, const char *name,
            struct source_range *ret, struct error *err)
{
    CLEANUP_FREE char *clean = oci_clean_name(name);
    const json_t *at =
        clean == NULL ? NULL : json_object_get(s->members, clean);
    struct stat st;

    for (int i = 0; json_is_string(at) && i < SOURCE_LINKS_MAX; i++)
        at = json_object_get(s->members, json_string_value(at));
    if (json_is_array(at)) {
        ret->fd = fcntl(s->fd, F_DUPFD_CLOEXEC, 0);
        ret->offset = json_integer_value(json_array_get(at, 0));
        ret->size = json_integer_value(json_array_get(at, 1));
        return 0;
    }
    errno = ENOENT;
    if (s->members == NULL && clean != NULL)
        ret->fd = openat(s->fd, clean, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (ret->fd < 0 || fstat(ret->fd, &st) < 0)
        return error_errno(err, ERROR_CONFIG, errno, "'%.200s'", name);
    ret->size = S_ISREG(st.st_mode) ? st.st_size : 0;
    return 0;
}

bool
oci_source_has(const struct oci_source *s, const char *name)
{
    CLEANUP(source_range_release) struct source_range r = {.fd = -1};
    struct error err = {0};

    return source_find(s, name, &r, &err) == 0 || err.code != ENOENT;
}

json_t *
oci_source_json(const struct oci_source *s, const char *name,
                char ret_digest[static OCI_DIGEST_SIZE], struct error *err)
{
    CLEANUP(source_range_release) struct source_range r = {.fd = -1};
    json_error_t why = {.text = "it is cut short or exceeds 4 MiB"};
    json_t *json = NULL;

    if (source_find(s, name, &r, err) < 0)
        return NULL;
    if (r.size >= 0 && r.size <= OCI_JSON_BYTES_MAX) {
        r.chunk = xcalloc(1, (size_t)r.size + 1);
        if (pread(r.fd, r.chunk, (size_t)r.size, r.offset) == r.size)
            json = json_loadb(r.chunk, (size_t)r.size, 0, &why);
    }
    if (json == NULL)
        error_set(err, ERROR_CONFIG, "'%.200s' is not JSON: %s", name,
                  why.text);
    else
        oci_digest(r.chunk, (size_t)r.size, ret_digest);
    return json;
}

int
oci_source_decompress(const struct oci_source *s, const char *name,
                      const struct oci_work *w,
                      char ret_digest[static OCI_DIGEST_SIZE],
                      struct error *err)
{
    CLEANUP(source_range_release) struct source_range r = {.fd = -1};
    CLEANUP(oci_tar_close) struct archive *a = NULL;

    if (source_find(s, name, &r, err) < 0 ||
        (a = source_open_stream(&r, err)) == NULL)
        return -1;
    return source_save_stream(a, w, ret_digest, err);
}
