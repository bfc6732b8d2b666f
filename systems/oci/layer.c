/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies a layer in two passes. Whiteouts come first, because they hide only
 * lower layers and may follow their siblings (OCI image-spec, layer.md).
 *
 * Each change is made to a single name in a directory that in-root.h opened,
 * and none follows a link in that name. So no layer can reach outside the tree.
 */
#include "config.h"

#include <archive.h>
#include <archive_entry.h>
#include <dirent.h>

#include "base/arena.h"
#include "base/file.h"
#include "systems/oci/in-root.h"
#include "systems/oci/source.h"

#define LAYER_WHITEOUT ".wh."
#define LAYER_OPAQUE ".wh..wh..opq"
#define LAYER_BLOCK_BYTES 4096
/* Trees are copied and removed by paths, which must fit PATH_MAX. */
#define LAYER_NAME_MAX 2048

struct layer_name {
    char *whole, *parent;
    const char *last;
};

static void
layer_name_release(struct layer_name *n)
{
    free(n->whole);
    free(n->parent);
}

static int
layer_split(const char *name, struct layer_name *ret, struct error *err)
{
    const char *slash;

    if (strlen(name) > LAYER_NAME_MAX)
        return error_set(err, ERROR_CONFIG, "a name exceeds %d bytes",
                         LAYER_NAME_MAX);
    ret->whole = oci_clean_name(name);
    if (ret->whole == NULL)
        return error_set(err, ERROR_CONFIG, "it leads outside the image");
    slash = strrchr(ret->whole, '/');
    ret->last = slash == NULL ? ret->whole : slash + 1;
    ret->parent = xasprintf("%.*s", (int)(ret->last - ret->whole), ret->whole);
    return 0;
}

static int
layer_errno(const char *what, struct error *err)
{
    bool host = errno == ENOSPC || errno == EDQUOT || errno == ENOSYS;

    return error_errno(err, host ? ERROR_ENVIRONMENT : ERROR_CONFIG, errno,
                       "%s", what);
}

static int
layer_remove(int dir, const char *name, struct error *err)
{
    CLEANUP_FREE char *path = NULL;

    if (unlinkat(dir, name, 0) == 0 || errno == ENOENT)
        return 0;
    if (errno != EISDIR)
        return layer_errno("unlink", err);
    path = xasprintf("/proc/self/fd/%d/%s", dir, name);
    return dir_remove(path, err);
}

/* ---- whiteouts ---- */

static bool
layer_is_dots(const char *name)
{
    return strspn(name, ".") == strlen(name) && strlen(name) <= 2;
}

static int
layer_empty_dir(int dir, struct error *err)
{
    struct dirent **names = NULL;
    int count = scandirat(dir, ".", &names, NULL, NULL);
    int result = count < 0 ? layer_errno("scandir", err) : 0;

    for (int i = 0; i < count; i++) {
        if (result == 0 && !layer_is_dots(names[i]->d_name))
            result = layer_remove(dir, names[i]->d_name, err);
        free(names[i]);
    }
    free(names);
    return result;
}

/* If the parent is a link, this layer replaces it: its target must stay. */
static int
layer_hide(int root, const struct layer_name *n, struct error *err)
{
    const char *hidden = n->last + strlen(LAYER_WHITEOUT);
    CLEANUP_CLOSE int dir = in_root_open(root, n->parent, O_PATH | O_DIRECTORY,
                                         RESOLVE_NO_SYMLINKS);

    if (dir < 0)
        return errno == ENOENT || errno == ENOTDIR || errno == ELOOP
                   ? 0
                   : layer_errno("openat2", err);
    if (layer_is_dots(hidden))
        return error_set(err, ERROR_CONFIG, "this whiteout names no file");
    return strcmp(n->last, LAYER_OPAQUE) == 0 ? layer_empty_dir(dir, err)
                                              : layer_remove(dir, hidden, err);
}

/* ---- entries ---- */

static int
layer_write_file(struct archive *a, struct archive_entry *e, int dir,
                 const char *name, struct error *err)
{
    const struct timespec time = {.tv_sec = archive_entry_mtime(e)};
    CLEANUP_CLOSE int fd =
        openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    if (fd < 0)
        return layer_errno("open", err);
    if (archive_read_data_into_fd(a, fd) != ARCHIVE_OK)
        return error_set(
            err, archive_errno(a) == ENOSPC ? ERROR_ENVIRONMENT : ERROR_CONFIG,
            "%s", archive_errno(a) == ENOSPC ? strerror(ENOSPC) : "cut short");
    if (ftruncate(fd, archive_entry_size(e)) < 0 ||
        fchmod(fd, (archive_entry_perm(e) & 0777) | 0400) < 0)
        return layer_errno("write", err);
    futimens(fd, (const struct timespec[]){time, time});
    return 0;
}

static int
layer_link(int root, const char *target, int dir, const char *name,
           struct error *err)
{
    CLEANUP(layer_name_release) struct layer_name to = {0};
    CLEANUP_CLOSE int from = -1;

    if (layer_split(target, &to, err) < 0)
        return -1;
    from = in_root_open(root, to.parent, O_PATH | O_DIRECTORY, 0);
    return from < 0 || linkat(from, to.last, dir, name, 0) < 0
               ? layer_errno("hard link", err)
               : 0;
}

/* The owner may always enter and change a directory, as root could. */
static int
layer_make_dir(struct archive_entry *e, int dir, const char *name,
               struct error *err)
{
    struct stat st;

    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0 ||
        !S_ISDIR(st.st_mode)) {
        if (layer_remove(dir, name, err) < 0)
            return -1;
        if (mkdirat(dir, name, 0700) < 0)
            return layer_errno("mkdir", err);
    }
    return fchmodat(dir, name, (archive_entry_perm(e) & 01777) | 0700, 0) < 0
               ? layer_errno("chmod", err)
               : 0;
}

static int
layer_charge(struct oci_work *w, int64_t size, struct error *err)
{
    if (--w->entries_left < 0)
        return error_set(err, ERROR_CONFIG, "the image has more than %d files",
                         OCI_ENTRIES_MAX);
    if (size < 0 || size > w->bytes_left - LAYER_BLOCK_BYTES)
        return error_set(err, ERROR_CONFIG, "the image exceeds %d GiB",
                         (int)(OCI_BYTES_MAX >> 30));
    w->bytes_left -= size + LAYER_BLOCK_BYTES;
    return 0;
}

static int
layer_add(struct archive *a, struct archive_entry *e, int root,
          const struct layer_name *n, struct oci_work *w, struct error *err)
{
    const char *target = archive_entry_symlink(e);
    mode_t type = archive_entry_filetype(e);
    CLEANUP_CLOSE int dir = -1;

    if (layer_charge(w, archive_entry_size(e), err) < 0)
        return -1;
    dir = in_root_make_dir(root, n->parent);
    if (dir < 0)
        return layer_errno("its directory", err);
    if (json_object_get(w->owners, n->whole) != NULL)
        json_object_set_new(w->owners, n->whole,
                            json_integer(archive_entry_uid(e)));
    if (type == AE_IFDIR)
        return layer_make_dir(e, dir, n->last, err);
    if (layer_remove(dir, n->last, err) < 0)
        return -1;
    if (archive_entry_hardlink(e) != NULL)
        return layer_link(root, archive_entry_hardlink(e), dir, n->last, err);
    if (type == AE_IFLNK && target != NULL)
        return symlinkat(target, dir, n->last) < 0 ? layer_errno("symlink", err)
                                                   : 0;
    return type == AE_IFREG ? layer_write_file(a, e, dir, n->last, err) : 0;
}

static int
layer_pass(int tar, int root, bool whiteouts, struct oci_work *w,
           struct error *err)
{
    CLEANUP(oci_tar_close) struct archive *a = oci_tar_open(tar, err);
    struct archive_entry *e;
    int more = -1;

    while (a != NULL && (more = oci_tar_next(a, &e, err)) > 0) {
        CLEANUP(layer_name_release) struct layer_name n = {0};
        int result = layer_split(archive_entry_pathname(e), &n, err);

        if (result == 0 && n.last[0] != '\0' &&
            whiteouts ==
                (strncmp(n.last, LAYER_WHITEOUT, strlen(LAYER_WHITEOUT)) == 0))
            result = whiteouts ? layer_hide(root, &n, err)
                               : layer_add(a, e, root, &n, w, err);
        if (result < 0)
            return error_wrap(err, "'%.200s'", archive_entry_pathname(e));
    }
    return more;
}

int
oci_apply_layer(int tar, int root, struct oci_work *w, struct error *err)
{
    return layer_pass(tar, root, true, w, err) < 0
               ? -1
               : layer_pass(tar, root, false, w, err);
}
