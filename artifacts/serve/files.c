/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <archive.h>
#include <archive_entry.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "artifacts/bundle.h"
#include "artifacts/serve/files.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/collections.h"
#include "base/json-get.h"

#define ARCHIVE_STEP (64u << 10)
#define ARCHIVE_WAITING_MAX (16u << 20) /* of one step, with its headers */

/* One name after the other, so that no link on the way is followed. */
int
files_open(int dir, const char *path)
{
    int at = dir;

    for (const char *p = path;;) {
        size_t len = strcspn(p, "/");
        bool last = p[len] == '\0';
        CLEANUP_FREE char *name = strndup(p, len);
        struct stat st;
        int fd = -1;

        if (name != NULL && len > 0 && strcmp(name, ".") != 0 &&
            strcmp(name, "..") != 0)
            fd = openat(at, name,
                        O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK |
                            (last ? 0 : O_DIRECTORY));
        if (at != dir)
            close(at);
        if (fd < 0)
            return -1;
        if (last && (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))) {
            close(fd);
            return -1;
        }
        if (last)
            return fd;
        at = fd;
        p += len + 1;
    }
}

char *
files_below(const char *top, const char *dir)
{
    CLEANUP_FREE char *real = realpath(dir, NULL);
    size_t len = string_is(top, "/") ? 0 : strlen(top);

    return real != NULL && strncmp(real, top, len) == 0 && real[len] == '/'
               ? xstrdup(real + len + 1)
               : NULL;
}

/* Of the directories of a bundle, reports read only that of the nodes. */
static bool
files_are_plain_in(const char *dir, unsigned depth)
{
    DIR *d = opendir(dir);
    const struct dirent *e;
    bool plain = d != NULL;

    while (plain && (e = readdir(d)) != NULL) {
        CLEANUP_FREE char *path = xasprintf("%s/%s", dir, e->d_name);
        struct stat st;

        if (string_is(e->d_name, ".") || string_is(e->d_name, "..") ||
            lstat(path, &st) < 0 || S_ISREG(st.st_mode))
            continue;
        if (!S_ISDIR(st.st_mode))
            plain = depth == 0 && (string_is(e->d_name, "latest") ||
                                   string_is(e->d_name, "current"));
        else if (depth == 1 || (depth == 0 && string_is(e->d_name, "nodes")))
            plain = files_are_plain_in(path, depth + 1);
    }
    if (d != NULL)
        closedir(d);
    return plain;
}

bool
files_are_plain(const char *dir)
{
    return files_are_plain_in(dir, 0);
}

static void
files_add(json_t *files, int dir, const char *bundle, const char *name)
{
    CLEANUP_FREE char *path = xasprintf("%s/%s", bundle, name);
    CLEANUP_CLOSE int fd = files_open(dir, path);
    struct stat st;

    if (fd >= 0 && fstat(fd, &st) == 0)
        json_array_append_new(files, json_pack("{s:s, s:I}", "path", name,
                                               "size", (json_int_t)st.st_size));
}

json_t *
files_list(int dir, const char *bundle, bool *ret_finished)
{
    static const char *const own[] = {
        BUNDLE_FAULTS, "plan.json",   "scenario.yaml",
        BUNDLE_STATUS, "system.json",
    };
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, bundle);
    CLEANUP_CLOSE int fd = files_open(dir, path);
    json_auto_t *json = fd < 0 ? NULL : json_loadfd(fd, 0, NULL);
    CLEANUP(manifest_release)
    struct manifest manifest = manifest_from_json(json);
    json_t *ret = json_array();

    *ret_finished = manifest.files.count > 0;
    if (*ret_finished) {
        files_add(ret, dir, bundle, BUNDLE_MANIFEST);
        FOR_EACH (file, manifest.files)
            json_array_append_new(ret,
                                  json_pack("{s:s, s:I}", "path", file->path,
                                            "size", (json_int_t)file->size));
    } else {
        for (size_t i = 0; i < ARRAY_LEN(own); i++)
            files_add(ret, dir, bundle, own[i]);
    }
    return ret;
}

/* ---- the archive ---- */

struct files_archive {
    int dir, fd; /* fd: of the file that is under way, or -1 */
    char *bundle;
    json_t *files;
    size_t next, sent; /* file; bytes of 'waiting' */
    int64_t left;      /* of the file, as its header says */
    struct archive *archive;
    struct buf waiting;
    bool closed;
};

static la_ssize_t
archive_take(struct archive *archive, void *ctx, const void *data, size_t len)
{
    struct files_archive *a = ctx;

    (void)archive;
    buf_append(&a->waiting, data, len);
    return a->waiting.truncated ? -1 : (la_ssize_t)len;
}

struct files_archive *
files_archive_new(int dir, const char *bundle, json_t *files, struct error *err)
{
    struct files_archive *a = xcalloc(1, sizeof(*a));

    a->dir = dir;
    a->fd = -1;
    a->bundle = xstrdup(bundle);
    a->files = files;
    a->archive = archive_write_new();
    buf_init(&a->waiting, ARCHIVE_WAITING_MAX);
    if (a->archive != NULL &&
        archive_write_set_format_pax_restricted(a->archive) == ARCHIVE_OK &&
        archive_write_add_filter_gzip(a->archive) == ARCHIVE_OK &&
        archive_write_open(a->archive, a, NULL, archive_take, NULL) ==
            ARCHIVE_OK)
        return a;
    error_set(err, ERROR_ENVIRONMENT, "libarchive: %s",
              a->archive == NULL ? "no memory"
                                 : archive_error_string(a->archive));
    files_archive_free(a);
    return NULL;
}

void
files_archive_free(struct files_archive *a)
{
    if (a->fd >= 0)
        close(a->fd);
    if (a->archive != NULL)
        archive_write_free(a->archive);
    buf_release(&a->waiting);
    json_decref(a->files);
    free(a->bundle);
    free(a);
}

/* The next file's header.  One that is missing is missing in the archive, too:
 * 'ordeal check' names it. */
static int
archive_begin(struct files_archive *a)
{
    const char *slash = strrchr(a->bundle, '/');
    const char *name =
        json_get_string(json_array_get(a->files, a->next++), "path");
    CLEANUP_FREE char *path =
        xasprintf("%s/%s", a->bundle, name == NULL ? "" : name);
    CLEANUP_FREE char *inside =
        xasprintf("%s/%s", slash == NULL ? a->bundle : slash + 1,
                  name == NULL ? "" : name);
    struct archive_entry *entry = archive_entry_new();
    struct stat st;
    int status = 0;

    a->fd = files_open(a->dir, path);
    if (a->fd >= 0 && fstat(a->fd, &st) == 0) {
        archive_entry_set_pathname(entry, inside);
        archive_entry_set_filetype(entry, AE_IFREG);
        archive_entry_set_perm(entry, st.st_mode & 0755);
        archive_entry_set_size(entry, st.st_size);
        archive_entry_set_mtime(entry, st.st_mtim.tv_sec, 0);
        a->left = st.st_size;
        status = archive_write_header(a->archive, entry) == ARCHIVE_OK ? 0 : -1;
    }
    archive_entry_free(entry);
    return status;
}

/* A file that shrank meanwhile is an error: the reader must know. */
static int
archive_step(struct files_archive *a)
{
    char data[ARCHIVE_STEP];
    ssize_t len;

    if (a->fd < 0 && a->next < json_array_size(a->files))
        return archive_begin(a);
    if (a->fd < 0) {
        a->closed = true;
        return archive_write_close(a->archive) == ARCHIVE_OK ? 0 : -1;
    }
    if (a->left == 0) {
        close(a->fd);
        a->fd = -1;
        return 0;
    }
    len =
        read(a->fd, data,
             a->left < (int64_t)sizeof(data) ? (size_t)a->left : sizeof(data));
    if (len < 0 && errno == EINTR)
        return 0;
    if (len <= 0 || archive_write_data(a->archive, data, (size_t)len) != len)
        return -1;
    a->left -= len;
    return 0;
}

ssize_t
files_archive_read(struct files_archive *a, char *to, size_t max)
{
    size_t len;

    while (a->sent == a->waiting.len) {
        if (a->closed)
            return 0;
        buf_reset(&a->waiting);
        a->sent = 0;
        if (archive_step(a) < 0)
            return -1;
    }
    len = a->waiting.len - a->sent < max ? a->waiting.len - a->sent : max;
    memcpy(to, a->waiting.data + a->sent, len);
    a->sent += len;
    return (ssize_t)len;
}
