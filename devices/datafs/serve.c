/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ordeal-datafs: serves /data of a local node, as a FUSE file system over
 * DIR/data (tree.h).
 *
 * Happy path: the node sends the descriptor of its mount; its kernel's requests
 * are answered until the node or the driver has ended.
 *
 * One kernel alone changes these files, so it may cache names and attributes.
 * It must cache contents: it copies a write into its pages before it sends it,
 * and a page that it drops in between is read again with the old bytes.
 */
#include "config.h"

#define FUSE_USE_VERSION 312
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse_lowlevel.h>
#include <limits.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/statvfs.h>

#include "base/arena.h"
#include "base/clock.h"
#include "base/file.h"
#include "devices/datafs/disk-log.h"
#include "devices/datafs/intercept.h"
#include "devices/datafs/mount.h"
#include "devices/datafs/remake.h"
#include "devices/datafs/requests.h"
#include "devices/datafs/sync-calls.h"
#include "devices/datafs/tree.h"
#include "devices/datafs/wire.h"

#define SERVE_DSYNC_HANDLE 1
#define SERVE_FETCH_HANDLE 2 /* of SYNC_CALL_FETCH_FLAGS */
#define SERVE_KEEP_S 86400.0
#define SERVE_MOUNTS_BYTES_MAX (1 << 20)

static struct fuse_session *session;
static struct tree tree;
static struct intercept intercept;
static _Atomic int64_t latency_ns;
static struct disk_log *disk_log; /* NULL: none is wanted */
static atomic_bool synced; /* the node mounted it with the option 'sync' */

/* ext4 takes the times of files from this clock. */
static struct timespec
serve_file_time(void)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME_COARSE, &now);
    return now;
}

/* Gives one time to the event and to the files that it has modified. */
static struct disk_event
serve_stamp(struct disk_event e)
{
    uint64_t files[DISK_MODIFIED_MAX];
    size_t count = disk_modified_files(&e, files);

    if (count > 0)
        e.mtime = serve_file_time();
    for (size_t i = 0; i < count; i++) {
        struct tree_file *f = tree_find(&tree, files[i]);

        if (f == NULL)
            continue;
        if (e.kind == DISK_WRITE)
            tree_note_mtime(&tree, f, e.mtime);
        else
            tree_set_mtime(&tree, f, e.mtime);
        tree_forget(&tree, f, 1);
    }
    return e;
}

/* What was done, before the node hears of it; the number of a file is 0 where
 * there is none. */
static int
serve_record(int rc, const struct disk_event *e)
{
    if (rc == 0) {
        const struct disk_event stamped = serve_stamp(*e);

        disk_log_add(disk_log, &stamped);
    }
    return rc;
}

/* NULL: of names and sizes alone. */
static int
serve_sync(struct tree_file *f)
{
    return serve_record(tree_sync(&tree, f),
                        &(struct disk_event){.kind = DISK_SYNC,
                                             .file = f == NULL ? 0 : f->ino});
}

/* A change that the kernel does not ask to flush. */
static int
serve_changed(int rc, const struct disk_event *e)
{
    rc = serve_record(rc, e);
    return rc == 0 && atomic_load(&synced) ? serve_sync(NULL) : rc;
}

/* What Ordeal installed is durable when the daemon first starts. */
static void
serve_end_installation(void)
{
    struct board *b = intercept.board;

    board_lock(b);
    if (!b->installed && b->phase != BOARD_INSTALLING) {
        serve_sync(tree.root);
        b->installed = true;
    }
    board_unlock(b);
    tree_set_model(&tree, b->model);
}

/* Describes a call on 'f', or on its entry 'name' unless that is NULL. */
static void
serve_describe(struct intercept_call *ret, fuse_req_t req,
               enum file_operation operation, struct tree_file *f,
               const char *name)
{
    memset(ret, 0, offsetof(struct intercept_call, path));
    ret->to[0] = '\0';
    ret->operation = operation;
    ret->file = f;
    ret->caller = fuse_req_ctx(req)->pid;
    if (name == NULL)
        tree_own_path(&tree, f, ret->path);
    else
        tree_path(&tree, f, name, ret->path);
    serve_end_installation();
}

static int
serve_before(struct intercept_call *ret, fuse_req_t req,
             enum file_operation operation, struct tree_file *f,
             const char *name)
{
    serve_describe(ret, req, operation, f, name);
    return intercept_before(&intercept, ret);
}

/* A daemon that goes on writing data has done without a refused call. */
static void
serve_forget_refusal(const struct intercept_call *call)
{
    if (intercept.board->refused_ns != 0 &&
        (call->operation == FILE_CREATE || call->operation == FILE_WRITE) &&
        strncmp(call->path, "log/", 4) != 0 &&
        strncmp(call->path, "core/", 5) != 0)
        intercept.board->refused_ns = 0;
}

static int
serve_after(const struct intercept_call *call, int rc)
{
    serve_forget_refusal(call);
    if (rc == 0 && call->installs)
        rc = serve_sync(call->file);
    intercept_after(&intercept, call, rc == 0);
    return rc;
}

static int
serve_apply(struct tree_file *f, struct disk_event e)
{
    e.file = f->ino;
    return serve_record(disk_apply(&tree, f, &e), &e);
}

/* 'e' has the flags and the range. */
static int
serve_flush(fuse_req_t req, pid_t caller, struct tree_file *f,
            struct disk_event e)
{
    struct intercept_call call;
    int rc;

    serve_describe(&call, req, FILE_FSYNC, f, NULL);
    call.caller = caller;
    call.multi_sector = tree_unflushed_sectors(&tree, f) > 1;
    call.latency_ns = atomic_load(&latency_ns);
    rc = intercept_before(&intercept, &call);
    e.kind = DISK_SYNC;
    return serve_after(&call, rc < 0 ? rc : serve_apply(f, e));
}

static bool
serve_is_output(const char *path)
{
    return intercept_is_output(&intercept, path);
}

/* A daemon that has read one log back may keep data in any of its own. */
static bool
serve_log_is_data(const char *path)
{
    bool read_back;

    board_lock(intercept.board);
    read_back = intercept.board->spared[0] != '\0';
    board_unlock(intercept.board);
    return read_back && !serve_is_output(path);
}

static struct tree_file *
serve_file(fuse_ino_t ino)
{
    return ino == FUSE_ROOT_ID ? tree.root : (struct tree_file *)ino;
}

/* ---- what is there ---- */

/* All files are the node's root's, as this process' are. */
static int
serve_stat(const struct tree_file *f, struct stat *ret)
{
    int rc = tree_stat(&tree, f, ret);

    ret->st_uid = ret->st_gid = 0;
    return rc;
}

/* The kernel has the reference from here on. */
static void
serve_entry(fuse_req_t req, int rc, struct tree_file *f)
{
    struct fuse_entry_param e = {.ino = (fuse_ino_t)f,
                                 .attr_timeout = SERVE_KEEP_S,
                                 .entry_timeout = SERVE_KEEP_S};

    if (rc == 0)
        rc = serve_stat(f, &e.attr);
    if (rc < 0)
        fuse_reply_err(req, -rc);
    else
        fuse_reply_entry(req, &e);
}

static void
serve_attr(fuse_req_t req, int rc, const struct tree_file *f)
{
    struct stat st;

    if (rc == 0)
        rc = serve_stat(f, &st);
    if (rc < 0)
        fuse_reply_err(req, -rc);
    else
        fuse_reply_attr(req, &st, SERVE_KEEP_S);
}

static void
serve_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    struct tree_file *f = NULL;
    int rc = tree_lookup(&tree, serve_file(parent), name, &f);

    serve_entry(req, rc, f);
}

static void
serve_forget(fuse_req_t req, fuse_ino_t ino, uint64_t count)
{
    if (ino != FUSE_ROOT_ID)
        tree_forget(&tree, serve_file(ino), count);
    fuse_reply_none(req);
}

static void
serve_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *unused)
{
    serve_attr(req, 0, serve_file(ino));
}

static void
serve_readlink(fuse_req_t req, fuse_ino_t ino)
{
    char target[PATH_MAX + 1];
    ssize_t n = readlinkat(serve_file(ino)->live, "", target, PATH_MAX);

    if (n < 0) {
        fuse_reply_err(req, errno);
        return;
    }
    target[n] = '\0';
    fuse_reply_readlink(req, target);
}

static void
serve_statfs(fuse_req_t req, fuse_ino_t ino)
{
    struct statvfs st;

    if (fstatvfs(tree.root->live, &st) < 0)
        fuse_reply_err(req, errno);
    else
        fuse_reply_statfs(req, &st);
}

/* ---- directories ---- */

static void
serve_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    int fd =
        openat(serve_file(ino)->live, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);

    if (dir == NULL) {
        fuse_reply_err(req, errno);
        return;
    }
    fi->fh = (uint64_t)dir;
    if (fuse_reply_open(req, fi) != 0)
        closedir(dir);
}

static void
serve_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t offset,
              struct fuse_file_info *fi)
{
    CLEANUP_FREE char *list = xcalloc(1, size);
    DIR *dir = (DIR *)fi->fh;
    const struct dirent *entry;
    size_t used = 0;

    if (offset != telldir(dir))
        seekdir(dir, offset);
    while ((entry = readdir(dir)) != NULL) {
        const struct stat st = {.st_ino = entry->d_ino,
                                .st_mode = (mode_t)DTTOIF(entry->d_type)};
        size_t needs = fuse_add_direntry(req, list + used, size - used,
                                         entry->d_name, &st, telldir(dir));

        if (needs > size - used) /* it is asked for again */
            break;
        used += needs;
    }
    fuse_reply_buf(req, list, used);
}

static void
serve_releasedir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    closedir((DIR *)fi->fh);
    fuse_reply_err(req, 0);
}

/* ---- names ---- */

static void
serve_make(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
           const char *target)
{
    struct tree_file *f = NULL;
    struct intercept_call call;
    int rc = serve_before(&call, req, S_ISDIR(mode) ? FILE_MKDIR : FILE_CREATE,
                          serve_file(parent), name);

    if (rc == 0)
        rc = tree_make(&tree, serve_file(parent), name, mode, target, &f);
    rc = serve_changed(rc,
                       &(struct disk_event){.kind = DISK_MAKE,
                                            .file = rc == 0 ? f->ino : 0,
                                            .parent = serve_file(parent)->ino,
                                            .name = name,
                                            .mode = mode,
                                            .target = target});
    serve_entry(req, serve_after(&call, rc), f);
}

static void
serve_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
            dev_t unused)
{
    serve_make(req, parent, name, mode, NULL);
}

static void
serve_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
    serve_make(req, parent, name, mode | S_IFDIR, NULL);
}

static void
serve_symlink(fuse_req_t req, const char *target, fuse_ino_t parent,
              const char *name)
{
    serve_make(req, parent, name, S_IFLNK | 0777, target);
}

static void
serve_remove(fuse_req_t req, fuse_ino_t parent, const char *name,
             bool directory)
{
    const struct disk_event e = {.kind = DISK_REMOVE,
                                 .parent = serve_file(parent)->ino,
                                 .name = name,
                                 .flags = directory};
    struct intercept_call call;
    int rc = serve_before(&call, req, directory ? FILE_RMDIR : FILE_UNLINK,
                          serve_file(parent), name);

    if (rc == 0)
        rc = tree_remove(&tree, serve_file(parent), name, directory);
    fuse_reply_err(req, -serve_after(&call, serve_changed(rc, &e)));
}

static void
serve_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    serve_remove(req, parent, name, false);
}

static void
serve_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    serve_remove(req, parent, name, true);
}

static void
serve_rename(fuse_req_t req, fuse_ino_t from, const char *name, fuse_ino_t to,
             const char *to_name, unsigned flags)
{
    const struct disk_event e = {.kind = DISK_RENAME,
                                 .parent = serve_file(from)->ino,
                                 .name = name,
                                 .to = serve_file(to)->ino,
                                 .target = to_name,
                                 .flags = flags};
    struct intercept_call call;
    int rc;

    serve_describe(&call, req, FILE_RENAME, serve_file(from), name);
    tree_path(&tree, serve_file(to), to_name, call.to);
    rc = intercept_before(&intercept, &call);
    if (rc == 0)
        rc = tree_rename(&tree, serve_file(from), name, serve_file(to), to_name,
                         flags);
    fuse_reply_err(req, -serve_after(&call, serve_changed(rc, &e)));
}

static void
serve_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent, const char *name)
{
    struct tree_file *f = serve_file(ino), *again = NULL;
    struct intercept_call call;
    int rc = serve_before(&call, req, FILE_LINK, serve_file(parent), name);

    if (rc == 0)
        rc = tree_link(&tree, f, serve_file(parent), name);
    rc = serve_changed(rc,
                       &(struct disk_event){.kind = DISK_LINK,
                                            .file = f->ino,
                                            .parent = serve_file(parent)->ino,
                                            .name = name});
    if (rc == 0)
        rc = tree_lookup(&tree, serve_file(parent), name, &again);
    serve_entry(req, serve_after(&call, rc), again);
}

/* ---- contents ---- */

static int
serve_truncate(fuse_req_t req, struct tree_file *f, int64_t size)
{
    const struct disk_event e = {
        .kind = DISK_RESIZE, .file = f->ino, .length = size};
    struct intercept_call call;
    int rc = serve_before(&call, req, FILE_TRUNCATE, f, NULL);

    if (rc == 0)
        rc = tree_resize(&tree, f, size);
    return serve_after(&call, serve_changed(rc, &e));
}

/* A new mode or mtime is no crash point, so it is not intercepted. */
static int
serve_change_inode(fuse_req_t req, struct tree_file *f, struct disk_event e)
{
    struct intercept_call call;
    int rc;

    e.file = f->ino;
    serve_describe(&call, req, FILE_WRITE, f, NULL);
    rc = serve_changed(disk_apply(&tree, f, &e), &e);
    return rc == 0 && intercept_installs(&intercept, &call) ? serve_sync(f)
                                                            : rc;
}

static void
serve_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *to, int which,
              struct fuse_file_info *unused)
{
    struct tree_file *f = serve_file(ino);
    const struct timespec now = serve_file_time();
    const struct timespec atime[] = {
        which & FUSE_SET_ATTR_ATIME_NOW ? now : to->st_atim,
        {.tv_nsec = UTIME_OMIT}};
    const struct disk_event mode = {.kind = DISK_MODE, .mode = to->st_mode};
    const struct disk_event mtime = {
        .kind = DISK_MTIME,
        .mtime = which & FUSE_SET_ATTR_MTIME_NOW ? now : to->st_mtim};
    int rc = 0;

    if ((which & FUSE_SET_ATTR_MODE) != 0)
        rc = serve_change_inode(req, f, mode);
    if (rc == 0 && (which & FUSE_SET_ATTR_SIZE) != 0)
        rc = serve_truncate(req, f, to->st_size);
    else if (rc == 0 && (which & FUSE_SET_ATTR_MTIME) != 0)
        rc = serve_change_inode(req, f, mtime);
    /* An access time does not survive a cut. */
    if (rc == 0 && (which & FUSE_SET_ATTR_ATIME) != 0)
        (void)!futimens(f->live, atime);
    serve_attr(req, rc, f);
}

static void
serve_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t offset,
           struct fuse_file_info *unused)
{
    CLEANUP_FREE char *data = malloc(size);
    ssize_t n =
        data == NULL ? -1 : pread(serve_file(ino)->live, data, size, offset);
    char path[PATH_MAX];

    if (n > 0 && offset == 0 && intercept.board->phase == BOARD_RESTART) {
        tree_path(&tree, serve_file(ino), NULL, path);
        intercept_recovery_read(&intercept, fuse_req_ctx(req)->pid, path);
    }
    if (n < 0)
        fuse_reply_err(req, errno);
    else
        fuse_reply_buf(req, data, (size_t)n);
}

/* Flushes an O_SYNC or O_DSYNC write. Unless that is asynchronous, the kernel
 * also sends an fsync, which has lost the range. */
static int
serve_flush_write(fuse_req_t req, const struct intercept_call *call, int flags)
{
    struct disk_event e = {
        .flags = DISK_SYNC_ONE, .offset = call->offset, .length = call->length};
    int rc;

    if ((flags & O_SYNC) != O_SYNC)
        e.flags |= DISK_SYNC_DATA;
    rc = serve_flush(req, call->caller, call->file, e);
    if (rc == 0 && !call->mapped)
        call->file->dsync_writer = call->caller;
    return rc;
}

static void
serve_write(fuse_req_t req, fuse_ino_t ino, const char *data, size_t size,
            off_t offset, struct fuse_file_info *fi)
{
    struct tree_file *f = serve_file(ino);
    const struct disk_event e = {.kind = DISK_WRITE,
                                 .file = f->ino,
                                 .flags = (fi->flags & O_DIRECT) != 0 &&
                                                  !fi->writepage
                                              ? DISK_WRITE_DIRECT
                                              : 0,
                                 .offset = offset,
                                 .data = data,
                                 .size = size};
    struct intercept_call call;
    int rc;

    serve_describe(&call, req, FILE_WRITE, f, NULL);
    call.multi_sector = tree_spans_sectors(offset, (int64_t)size);
    call.mapped = fi->writepage;
    call.fd = f->live;
    call.offset = offset;
    call.length = (int64_t)size;
    rc = intercept_before(&intercept, &call);
    if (rc == 0)
        rc = disk_apply(&tree, f, &e);
    if (disk_log != NULL && !serve_is_output(call.path))
        serve_record(rc, &e);
    else if (rc == 0)
        serve_stamp(e);
    rc = serve_after(&call, rc);
    if (rc == 0 && (fi->flags & O_DSYNC) != 0)
        rc = serve_flush_write(req, &call, fi->flags);
    if (rc < 0)
        fuse_reply_err(req, -rc);
    else
        fuse_reply_write(req, size);
}

/* For a caller whose sync(2) is not forwarded, the root flushes everything. */
static void
serve_fsync(fuse_req_t req, fuse_ino_t ino, int datasync,
            struct fuse_file_info *fi)
{
    struct tree_file *f = serve_file(ino);
    pid_t caller = fuse_req_ctx(req)->pid, writer = caller;
    struct disk_event e = {.flags = datasync ? DISK_SYNC_DATA : 0};

    if (fi->fh == SERVE_DSYNC_HANDLE && caller != 0 &&
        atomic_compare_exchange_strong(&f->dsync_writer, &writer, 0)) {
        /* Its pages are flushed already, so the range is empty. */
        e = (struct disk_event){.kind = DISK_SYNC,
                                .flags = e.flags | DISK_SYNC_ONE,
                                .offset = INT64_MAX};
        fuse_reply_err(req, -serve_apply(f, e));
        return;
    }
    if (f != tree.root || (intercept.board->sees_sync_calls &&
                           intercept_is_daemon(&intercept, caller)))
        e.flags |= DISK_SYNC_ONE;
    fuse_reply_err(req, -serve_flush(req, caller, f, e));
}

/* The read that shows a log to be data must not end in the kernel's cache. */
static bool
serve_awaits_read(fuse_req_t req, const struct tree_file *f, int flags)
{
    char path[PATH_MAX];

    if (intercept.board->phase != BOARD_RESTART ||
        (flags & O_ACCMODE) == O_WRONLY)
        return false;
    tree_path(&tree, f, NULL, path);
    return intercept_awaits_read(&intercept, fuse_req_ctx(req)->pid, path);
}

static void
serve_open_file(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct tree_file *f = serve_file(ino);
    char path[PATH_MAX];

    if ((fi->flags & SYNC_CALL_FETCH_FLAGS) == SYNC_CALL_FETCH_FLAGS) {
        fi->fh = SERVE_FETCH_HANDLE;
        fi->keep_cache = true;
        fuse_reply_open(req, fi);
        return;
    }
    fi->keep_cache = !serve_awaits_read(req, f, fi->flags);
    if ((fi->flags & O_DSYNC) != 0)
        fi->fh = SERVE_DSYNC_HANDLE;
    if ((fi->flags & O_ACCMODE) == O_RDWR)
        f->mappable = true;
    if (f->rewrite == REWRITE_CLOSED)
        serve_apply(f, (struct disk_event){.kind = DISK_OPEN});
    if ((fi->flags & O_APPEND) != 0) {
        tree_path(&tree, f, NULL, path);
        intercept_note_append(&intercept, fuse_req_ctx(req)->pid, path);
    }
    fuse_reply_open(req, fi);
}

/* A node that has lost its power closes nothing. */
static void
serve_close(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct tree_file *f = serve_file(ino);

    if (f->rewrite != REWRITE_NONE && fi->fh != SERVE_FETCH_HANDLE &&
        !intercept.board->power_off)
        serve_apply(f, (struct disk_event){.kind = DISK_CLOSE});
    fuse_reply_err(req, 0);
}

/* The kernel sends its dirty mapped pages when it has to drop them. Those
 * writes need the tree's lock. */
static void
serve_fetch_mapped(void)
{
    CLEANUP_FREE fuse_ino_t *files = NULL;
    size_t count = 0;

    pthread_mutex_lock(&tree.lock);
    for (size_t i = 0; i < TREE_BUCKETS; i++)
        for (struct tree_file *f = tree.buckets[i]; f != NULL; f = f->next)
            if (f->mappable) {
                files = xrealloc(files, (count + 1) * sizeof(*files));
                files[count++] = (fuse_ino_t)f;
            }
    pthread_mutex_unlock(&tree.lock);
    for (size_t i = 0; i < count; i++)
        fuse_lowlevel_notify_inval_inode(session, files[i], 0, 0);
}

static int
serve_sync_call(fuse_req_t req, const struct sync_call *c)
{
    struct tree_file *f;
    int rc;

    if (c->file == 0) {
        serve_fetch_mapped();
        return serve_flush(req, (pid_t)c->caller, tree.root,
                           (struct disk_event){0});
    }
    f = tree_find(&tree, c->file);
    if (f == NULL)
        return 0;
    rc = serve_apply(f, (struct disk_event){.kind = DISK_WRITE_BACK,
                                            .offset = c->offset,
                                            .length = c->length});
    tree_forget(&tree, f, 1);
    return rc;
}

static void
serve_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned command, void *arg,
            struct fuse_file_info *unused, unsigned flags, const void *in,
            size_t in_size, size_t out_size)
{
    int rc = command == SYNC_CALL_IOCTL && in_size == sizeof(struct sync_call)
                 ? serve_sync_call(req, in)
                 : -ENOTTY;

    if (rc < 0)
        fuse_reply_err(req, -rc);
    else
        fuse_reply_ioctl(req, 0, NULL, 0);
}

static void
serve_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t offset,
                off_t length, struct fuse_file_info *unused)
{
    const struct disk_event e = {.kind = DISK_ALLOCATE,
                                 .file = serve_file(ino)->ino,
                                 .flags = (uint32_t)mode,
                                 .offset = offset,
                                 .length = length};
    struct intercept_call call;
    int rc = serve_before(&call, req, FILE_FALLOCATE, serve_file(ino), NULL);

    if (rc == 0)
        rc = tree_allocate(&tree, serve_file(ino), mode, offset, length);
    fuse_reply_err(req, -serve_after(&call, serve_changed(rc, &e)));
}

static void
serve_lseek(fuse_req_t req, fuse_ino_t ino, off_t offset, int whence,
            struct fuse_file_info *unused)
{
    off_t at = lseek(serve_file(ino)->live, offset, whence);

    if (at < 0)
        fuse_reply_err(req, errno);
    else
        fuse_reply_lseek(req, at);
}

static void
serve_init(void *unused, struct fuse_conn_info *c)
{
    /* O_TRUNC comes as a request of its own. */
    c->want &= ~(unsigned)(FUSE_CAP_ATOMIC_O_TRUNC | FUSE_CAP_AUTO_INVAL_DATA);
    c->want |= c->capable & FUSE_CAP_IOCTL_DIR;
}

/* For requests without a row the kernel uses its default, or answers ENOSYS. */
static const struct fuse_lowlevel_ops serve_ops = {
    .init = serve_init,
    .lookup = serve_lookup,
    .forget = serve_forget,
    .getattr = serve_getattr,
    .setattr = serve_setattr,
    .readlink = serve_readlink,
    .mknod = serve_mknod,
    .mkdir = serve_mkdir,
    .unlink = serve_unlink,
    .rmdir = serve_rmdir,
    .symlink = serve_symlink,
    .rename = serve_rename,
    .link = serve_link,
    .open = serve_open_file,
    .flush = serve_close,
    .ioctl = serve_ioctl,
    .read = serve_read,
    .write = serve_write,
    .fsync = serve_fsync,
    .opendir = serve_opendir,
    .readdir = serve_readdir,
    .releasedir = serve_releasedir,
    .fsyncdir = serve_fsync,
    .statfs = serve_statfs,
    .fallocate = serve_fallocate,
    .lseek = serve_lseek,
};

/* ---- orders of the driver ---- */

static void
serve_cut(const struct datafs_request *r, struct datafs_reply *ret)
{
    const struct cut_spec spec = {.policy = (enum cut_policy)r->policy,
                                  .seed = r->seed,
                                  .percent = r->percent,
                                  .unit_bytes = r->unit_bytes};
    FILE *list = fopen(r->list, "ae");

    serve_end_installation();
    tree.log_is_data = serve_log_is_data;
    ret->code = list == NULL ? errno : -tree_cut(&tree, &spec, list, &ret->cut);
    if (list != NULL)
        fclose(list);
}

/* With the driver this process ends. */
static void *
serve_orders(void *unused)
{
    struct datafs_request r;

    while (recv(DATAFS_WIRE_FD, &r, sizeof(r), 0) == (ssize_t)sizeof(r)) {
        struct datafs_reply reply = {0};

        if (r.order == DATAFS_CUT)
            serve_cut(&r, &reply);
        else
            atomic_store(&latency_ns, r.latency_ns);
        (void)!send(DATAFS_WIRE_FD, &reply, sizeof(reply), MSG_NOSIGNAL);
    }
    _exit(0);
}

/* No request tells of 'mount -o remount,sync'; the node's table of mounts does.
 */
static bool
serve_is_synced(pid_t node)
{
    CLEANUP_FREE char *path = xasprintf("/proc/%d/mountinfo", (int)node);
    struct error ignored = {0};
    CLEANUP_FREE char *mounts =
        file_read(path, SERVE_MOUNTS_BYTES_MAX, NULL, &ignored);
    const char *ours =
        mounts == NULL ? NULL : strstr(mounts, "fuse " DATAFS_SOURCE " ");

    return ours != NULL &&
           strncmp(ours, "fuse " DATAFS_SOURCE " rw,sync,",
                   strlen("fuse " DATAFS_SOURCE " rw,sync,")) == 0;
}

static void *
serve_ageing(void *node)
{
    struct clock *clock = clock_monotonic();

    for (;;) {
        clock_sleep_ns(clock, NS_PER_S);
        atomic_store(&synced, serve_is_synced(*(const pid_t *)node));
        tree_age(&tree, clock_now_ns(clock));
    }
    return NULL;
}

/* ---- start ---- */

/* The descriptor, and who sent it. */
static int
serve_take_mount(pid_t *ret_node)
{
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof(int)) + CMSG_SPACE(sizeof(struct ucred))];
    } control = {.bytes = {0}};
    char byte = 0;
    struct iovec iov = {.iov_base = &byte, .iov_len = sizeof(byte)};
    struct msghdr m = {.msg_iov = &iov,
                       .msg_iovlen = 1,
                       .msg_control = &control,
                       .msg_controllen = sizeof(control)};
    int fd = -1;
    struct ucred sender;

    if (recvmsg(DATAFS_WIRE_FD, &m, MSG_CMSG_CLOEXEC) != 1)
        return -1;
    intercept.board->sees_sync_calls = byte != 0;
    for (struct cmsghdr *c = CMSG_FIRSTHDR(&m); c != NULL;
         c = CMSG_NXTHDR(&m, c)) {
        if (c->cmsg_type == SCM_RIGHTS)
            memcpy(&fd, CMSG_DATA(c), sizeof(fd));
        if (c->cmsg_type == SCM_CREDENTIALS) {
            memcpy(&sender, CMSG_DATA(c), sizeof(sender));
            *ret_node = sender.pid;
        }
    }
    return fd;
}

static int
serve_mount(const char *name, int fd, pid_t *node)
{
    char *argv[] = {(char *)name, NULL};
    struct fuse_args args = FUSE_ARGS_INIT(1, argv);
    struct fuse_session *s =
        fuse_session_new(&args, &serve_ops, sizeof(serve_ops), NULL);
    pthread_t thread;
    char path[32];

    session = s;
    /* Opened now: the node's root is gone before its last process is. */
    snprintf(path, sizeof(path), "/proc/%d/root/proc", (int)*node);
    intercept.proc = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    snprintf(path, sizeof(path), "/dev/fd/%d", fd);
    if (s == NULL || fuse_session_mount(s, path) != 0)
        return 1;
    if (pthread_create(&thread, NULL, serve_orders, NULL) != 0 ||
        pthread_create(&thread, NULL, serve_ageing, node) != 0)
        return 1;
    requests_serve(s, &intercept);
    /* The node has ended.  The driver may have an order left. */
    pause();
    return 0;
}

static int
serve_say(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");

    return file == NULL || fputs(text, file) < 0 || fclose(file) != 0 ? -1 : 0;
}

/* Whether this user may mount such a file system: by doing it, as root of a
 * namespace that only this process sees. */
static int
serve_try(void)
{
    CLEANUP_FREE char *users = xasprintf("0 %u 1", geteuid());
    CLEANUP_FREE char *groups = xasprintf("0 %u 1", getegid());
    int rc = -1;

    if (unshare(CLONE_NEWUSER | CLONE_NEWNS) == 0 &&
        serve_say("/proc/self/setgroups", "deny") == 0 &&
        serve_say("/proc/self/uid_map", users) == 0 &&
        serve_say("/proc/self/gid_map", groups) == 0)
        rc = datafs_mount("/");
    if (rc >= 0)
        return 0;
    fprintf(stderr, "%s",
            access("/dev/fuse", R_OK | W_OK) < 0
                ? "/dev/fuse cannot be opened; fix: modprobe fuse, and let "
                  "this user read and write /dev/fuse"
                : "file systems of FUSE cannot be mounted; fix: allow this "
                  "user to make namespaces and to mount in them");
    return 1;
}

/* --remake LOG AT_NS POLICY SEED DIR MODEL PERCENT: makes a disk as a power cut
 * may have left it (remake.h). Prints the cut's list, then the counts of what
 * is lost. */
static int
serve_remake(char **argv)
{
    const struct cut_spec spec = {
        .policy = (enum cut_policy)strtol(argv[4], NULL, 10),
        .seed = strtoull(argv[5], NULL, 10),
        .percent = (unsigned)strtoul(argv[8], NULL, 10),
        .unit_bytes = 512};
    struct cut_result result = {0};
    int rc = disk_remake(argv[2], strtoll(argv[3], NULL, 10),
                         (enum disk_model)strtol(argv[7], NULL, 10), &spec,
                         argv[6], stdout, &result);

    if (rc < 0)
        fprintf(stderr, "%s: %s\n", argv[2],
                rc == -ENODATA ? "recording had stopped by then, at its size "
                                 "limit or for lack of disk space"
                               : strerror(-rc));
    else
        printf("%llu %llu\n", (unsigned long long)result.lost,
               (unsigned long long)result.lost_sectors);
    return rc < 0;
}

/* DIR LIVE UNDO [LOG ZERO_NS] */
static int
serve_open(int argc, char **argv)
{
    struct error err = {0};
    int rc = tree_open(&tree, argv[2], argv[3]);

    intercept.board = board_open(argv[1], &err);
    if (rc < 0 || intercept.board == NULL) {
        fprintf(stderr, "'%s': %s\n", argv[1],
                rc < 0 ? strerror(-rc) : err.text);
        return -1;
    }
    if (argc == 6)
        disk_log = disk_log_open(argv[4], strtoll(argv[5], NULL, 10));
    if (disk_log != NULL)
        disk_log_boot(disk_log, argv[2], serve_is_output);
    else if (argc == 6)
        fprintf(stderr, "'%s': %s, continuing\n", argv[4], strerror(errno));
    return tree_age(&tree, clock_now_ns(clock_monotonic()));
}

int
main(int argc, char **argv)
{
    struct rlimit files;
    pid_t node = 0;
    int fd;

    if (argc == 2 && strcmp(argv[1], "--try") == 0)
        return serve_try();
    umask(0);
    /* Up to two for each file that the kernel knows. */
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    if (argc == 9 && strcmp(argv[1], "--remake") == 0)
        return serve_remake(argv);
    if (argc != 4 && argc != 6) {
        fprintf(stderr, "usage: ordeal-datafs DIR LIVE UNDO; 'ordeal run "
                        "--provider local' starts it\n");
        return 2;
    }
    if (serve_open(argc, argv) < 0)
        return 1;
    fd = serve_take_mount(&node);
    return fd < 0 ? 0 : serve_mount(argv[0], fd, &node);
}
