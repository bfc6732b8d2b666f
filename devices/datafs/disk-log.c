/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "devices/datafs/blocks.h"
#include "devices/datafs/disk-log.h"

#define DISK_LOG_MAGIC "ORDDISK\n"
#define DISK_LOG_CHECK_BYTES (4 << 20) /* between checks of the free space */
#define DISK_LOG_ZEROS 256 /* the step in which zeros are left out */
#define DISK_LOG_CHUNK (128 << 10)
#define DISK_LOG_SIZE_MAX (16u << 20) /* of one event's contents */

struct disk_log_begin {
    [[gnu::nonstring]] char magic[8];
    uint32_t version, end;
    int64_t zero_ns;
};

/* No gaps, so that its bytes are the format. */
struct disk_event_header {
    int64_t time_ns;
    uint64_t file, parent, to;
    int64_t offset, length;
    uint32_t kind, mode, flags, size;
    uint16_t name, target;     /* bytes with their NUL; 0: none */
    uint32_t zeros;            /* follow the stored contents */
    int64_t mtime_s, mtime_ns; /* not in version 1 */
};

static_assert(sizeof(struct disk_event_header) == 88, "the format has 88");
static_assert(__BYTE_ORDER == __LITTLE_ENDIAN, "the format is little-endian");

struct disk_log {
    pthread_mutex_t lock;
    int fd;
    struct disk_log_begin begin;
    int64_t written, next_check;
    /* All that a boot finds has one time, so that no moment has a part. */
    bool booting;
    int64_t now_ns;
};

/* ---- writing ---- */

struct disk_log *
disk_log_open(const char *path, int64_t zero_ns)
{
    struct disk_log_begin begin = {.magic = DISK_LOG_MAGIC,
                                   .version = DISK_LOG_VERSION,
                                   .zero_ns = zero_ns};
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    struct disk_log *l;

    if (fd < 0)
        return NULL;
    if (read(fd, &begin, sizeof(begin)) != sizeof(begin) &&
        pwrite(fd, &begin, sizeof(begin), 0) != sizeof(begin)) {
        close(fd);
        return NULL;
    }
    begin.zero_ns = zero_ns;
    l = xcalloc(1, sizeof(*l));
    *l = (struct disk_log){
        .fd = fd, .begin = begin, .written = lseek(fd, 0, SEEK_END)};
    pthread_mutex_init(&l->lock, NULL);
    return l;
}

/* A log that cannot say where it ends would give false states, so it is
 * emptied. */
static void
disk_log_end(struct disk_log *l)
{
    if (l->begin.end != 0)
        return;
    l->begin.end =
        1 + (uint32_t)MIN(MAX(l->now_ns, 0) / NS_PER_MS, UINT32_MAX - 1);
    if (pwrite(l->fd, &l->begin, sizeof(l->begin), 0) != sizeof(l->begin))
        l->written = 0;
    (void)!ftruncate(l->fd, l->written);
}

static bool
disk_log_has_space(struct disk_log *l, int64_t size)
{
    struct statvfs fs;

    if (l->written + size > DISK_LOG_BYTES_MAX)
        return false;
    if (l->written < l->next_check)
        return true;
    l->next_check = l->written + DISK_LOG_CHECK_BYTES;
    return fstatvfs(l->fd, &fs) < 0 ||
           fs.f_bavail * fs.f_frsize >= DISK_LOG_FREE_BYTES_MIN;
}

static void
disk_log_append(struct disk_log *l, struct disk_event_header *h,
                const struct disk_event *e)
{
    const struct iovec parts[] = {{h, sizeof(*h)},
                                  {(void *)e->name, h->name},
                                  {(void *)e->target, h->target},
                                  {(void *)e->data, h->size}};
    ssize_t size = (ssize_t)(sizeof(*h) + h->name + h->target + h->size);

    if (!l->booting)
        l->now_ns = clock_now_ns(clock_monotonic()) - l->begin.zero_ns;
    h->time_ns = l->now_ns;
    if (disk_log_has_space(l, size) &&
        writev(l->fd, parts, ARRAY_LEN(parts)) == size)
        l->written += size;
    else
        disk_log_end(l);
}

static uint16_t
disk_text_size(const char *text)
{
    return text == NULL ? 0 : (uint16_t)(strlen(text) + 1);
}

void
disk_log_add(struct disk_log *l, const struct disk_event *e)
{
    struct disk_event_header h = {.kind = e->kind,
                                  .file = e->file,
                                  .mtime_s = e->mtime.tv_sec,
                                  .mtime_ns = e->mtime.tv_nsec,
                                  .parent = e->parent,
                                  .to = e->to,
                                  .offset = e->offset,
                                  .length = e->length,
                                  .mode = e->mode,
                                  .flags = e->flags,
                                  .size = (uint32_t)e->size,
                                  .name = disk_text_size(e->name),
                                  .target = disk_text_size(e->target)};

    if (l == NULL)
        return;
    while (h.size >= DISK_LOG_ZEROS &&
           blocks_are_zero((const char *)e->data + h.size - DISK_LOG_ZEROS,
                           DISK_LOG_ZEROS))
        h.size -= DISK_LOG_ZEROS;
    h.zeros = (uint32_t)e->size - h.size;
    pthread_mutex_lock(&l->lock);
    if (l->begin.end == 0)
        disk_log_append(l, &h, e);
    pthread_mutex_unlock(&l->lock);
}

/* What it holds, without its holes. */
static int
disk_log_add_contents(struct disk_log *l, uint64_t file, const char *path)
{
    CLEANUP_FREE char *chunk = xcalloc(1, DISK_LOG_CHUNK);
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    off_t at = 0, end;

    if (fd < 0)
        return -errno;
    while ((at = lseek(fd, at, SEEK_DATA)) >= 0) {
        end = lseek(fd, at, SEEK_HOLE);
        while (at < end) {
            ssize_t n = pread(fd, chunk, DISK_LOG_CHUNK, at);

            if (n <= 0)
                return n < 0 ? -errno : 0;
            disk_log_add(l, &(struct disk_event){.kind = DISK_WRITE,
                                                 .file = file,
                                                 .offset = at,
                                                 .data = chunk,
                                                 .size = (size_t)n});
            at += n;
        }
    }
    return 0;
}

static int
disk_log_add_file(struct disk_log *l, const FTSENT *f, bool omitted)
{
    const struct stat *st = f->fts_statp;
    struct disk_event e = {.kind = DISK_MAKE,
                           .file = st->st_ino,
                           .parent = f->fts_parent->fts_statp->st_ino,
                           .name = f->fts_name,
                           .mode = st->st_mode};
    char target[4096] = "";
    int rc = 0;

    if (S_ISLNK(st->st_mode) &&
        readlink(f->fts_accpath, target, sizeof(target) - 1) > 0)
        e.target = target;
    disk_log_add(l, &e);
    if (!S_ISREG(st->st_mode) || omitted)
        return 0;
    rc = disk_log_add_contents(l, st->st_ino, f->fts_accpath);
    disk_log_add(l, &(struct disk_event){.kind = DISK_RESIZE,
                                         .file = st->st_ino,
                                         .length = st->st_size});
    disk_log_add(l,
                 &(struct disk_event){.kind = DISK_SYNC, .file = st->st_ino});
    return rc;
}

void
disk_log_boot(struct disk_log *l, const char *directory,
              bool (*omits)(const char *path))
{
    char *const roots[] = {(char *)directory, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    const FTSENT *f;

    l->now_ns = clock_now_ns(clock_monotonic()) - l->begin.zero_ns;
    l->booting = true;
    /* glibc's fts_close() can leak unless fts_read() was called. */
    while (walk != NULL && (f = fts_read(walk)) != NULL && l->begin.end == 0) {
        if (f->fts_level == 0 && f->fts_info == FTS_D)
            disk_log_add(l, &(struct disk_event){.kind = DISK_BOOT,
                                                 .file = f->fts_statp->st_ino});
        else if (f->fts_level > 0 && f->fts_info != FTS_DP &&
                 disk_log_add_file(
                     l, f, omits(f->fts_path + strlen(directory) + 1)) < 0)
            disk_log_end(l);
        if (f->fts_info != FTS_D)
            disk_log_add(l,
                         &(struct disk_event){.kind = DISK_MTIME,
                                              .file = f->fts_statp->st_ino,
                                              .mtime = f->fts_statp->st_mtim});
    }
    if (walk == NULL)
        disk_log_end(l);
    else
        fts_close(walk);
    disk_log_add(l, &(struct disk_event){.kind = DISK_SYNC});
    l->booting = false;
}

/* ---- reading ---- */

struct disk_reader {
    FILE *in;
    struct disk_log_begin begin;
    struct disk_event_header header;
    char name[UINT16_MAX + 1], target[UINT16_MAX + 1];
    char *data;
    size_t cap;
};

struct disk_reader *
disk_reader_open(const char *path)
{
    struct disk_reader *r = xcalloc(1, sizeof(*r));

    r->in = fopen(path, "re");
    if (r->in != NULL && fread(&r->begin, sizeof(r->begin), 1, r->in) == 1 &&
        memcmp(r->begin.magic, DISK_LOG_MAGIC, sizeof(r->begin.magic)) == 0 &&
        r->begin.version >= 1 && r->begin.version <= DISK_LOG_VERSION)
        return r;
    if (r->in != NULL)
        errno = EINVAL;
    disk_reader_close(r);
    return NULL;
}

void
disk_reader_close(struct disk_reader *r)
{
    int saved = errno;

    if (r->in != NULL)
        fclose(r->in);
    free(r->data);
    free(r);
    errno = saved;
}

int64_t
disk_reader_end_ns(const struct disk_reader *r)
{
    return r->begin.end == 0 ? INT64_MAX : (r->begin.end - 1) * NS_PER_MS;
}

static size_t
disk_reader_header_size(const struct disk_reader *r)
{
    return r->begin.version == 1 ? offsetof(struct disk_event_header, mtime_s)
                                 : sizeof(struct disk_event_header);
}

static bool
disk_reader_text(struct disk_reader *r, char *ret, size_t size)
{
    return fread(ret, 1, size, r->in) == size &&
           (size == 0 || ret[size - 1] == '\0');
}

bool
disk_reader_next(struct disk_reader *r, struct disk_event *ret)
{
    struct disk_event_header *h = &r->header;

    if (fread(h, disk_reader_header_size(r), 1, r->in) != 1 ||
        h->size > DISK_LOG_SIZE_MAX || h->zeros > DISK_LOG_SIZE_MAX ||
        !disk_reader_text(r, r->name, h->name) ||
        !disk_reader_text(r, r->target, h->target))
        return false;
    if (h->size + h->zeros >= r->cap) {
        r->cap = h->size + h->zeros + 1;
        r->data = xrealloc(r->data, r->cap);
    }
    if (fread(r->data, 1, h->size, r->in) != h->size)
        return false;
    memset(r->data + h->size, 0, h->zeros);
    if (r->begin.version == 1 && h->kind == DISK_WRITE)
        h->flags = DISK_WRITE_CLOSES;
    *ret = (struct disk_event){.kind = (enum disk_event_kind)h->kind,
                               .time_ns = h->time_ns,
                               .mtime = {h->mtime_s, h->mtime_ns},
                               .file = h->file,
                               .parent = h->parent,
                               .to = h->to,
                               .mode = h->mode,
                               .flags = h->flags,
                               .offset = h->offset,
                               .length = h->length,
                               .name = h->name == 0 ? NULL : r->name,
                               .target = h->target == 0 ? NULL : r->target,
                               .data = r->data,
                               .size = h->size + h->zeros};
    return true;
}

bool
disk_reader_seek_boot(struct disk_reader *r, int64_t until_ns)
{
    struct disk_event_header h;
    size_t size = disk_reader_header_size(r);
    off_t boot = -1, at = ftello(r->in);

    while (fseeko(r->in, at, SEEK_SET) == 0 && fread(&h, size, 1, r->in) == 1 &&
           h.time_ns <= until_ns) {
        if (h.kind == DISK_BOOT)
            boot = at;
        at += (off_t)(size + h.name + h.target + h.size);
    }
    return boot >= 0 && fseeko(r->in, boot, SEEK_SET) == 0;
}
