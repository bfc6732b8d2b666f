/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/clock.h"
#include "harness/devices/datafs/disk-log.h"

#define DISK_LOG_MAGIC "ORDDISK\n"
#define DISK_LOG_CHUNK (128 << 10)
#define DISK_LOG_SIZE_MAX (16u << 20) /* of one event's contents */

struct disk_log_begin {
    char magic[8];
    uint32_t version, reserved;
    int64_t zero_ns;
};

/* No gaps, so that its bytes are the format. */
struct disk_event_header {
    int64_t time_ns;
    uint64_t file, parent, to;
    int64_t offset, length;
    uint32_t kind, mode, flags, size;
    uint16_t name, target; /* bytes with their NUL; 0: none */
    uint32_t reserved;
};

_Static_assert(sizeof(struct disk_event_header) == 72, "the format has 72");
_Static_assert(__BYTE_ORDER == __LITTLE_ENDIAN, "the format is little-endian");

struct disk_log {
    pthread_mutex_t lock;
    FILE *out;
    int64_t zero_ns, written;
};

/* ---- writing ---- */

static bool
disk_log_begin(struct disk_log *l, int64_t zero_ns)
{
    struct disk_log_begin begin = {.magic = DISK_LOG_MAGIC,
                                   .version = DISK_LOG_VERSION,
                                   .zero_ns = zero_ns};

    fseeko(l->out, 0, SEEK_END);
    l->written = ftello(l->out);
    return l->written > 0 || fwrite(&begin, sizeof(begin), 1, l->out) == 1;
}

struct disk_log *
disk_log_open(const char *path, int64_t zero_ns)
{
    struct disk_log *l = xcalloc(1, sizeof(*l));
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);

    l->zero_ns = zero_ns;
    l->out = fd < 0 ? NULL : fdopen(fd, "a");
    if (l->out != NULL && disk_log_begin(l, zero_ns)) {
        pthread_mutex_init(&l->lock, NULL);
        return l;
    }
    if (l->out != NULL)
        fclose(l->out);
    free(l);
    return NULL;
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
    pthread_mutex_lock(&l->lock);
    h.time_ns = clock_now_ns(clock_monotonic()) - l->zero_ns;
    l->written += (int64_t)(sizeof(h) + h.name + h.target + h.size);
    if (l->written <= DISK_LOG_BYTES_MAX) {
        fwrite(&h, sizeof(h), 1, l->out);
        fwrite(e->name == NULL ? "" : e->name, 1, h.name, l->out);
        fwrite(e->target == NULL ? "" : e->target, 1, h.target, l->out);
        fwrite(e->data == NULL ? "" : e->data, 1, h.size, l->out);
        fflush(l->out);
    }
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
disk_log_add_file(struct disk_log *l, const FTSENT *f)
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
    if (!S_ISREG(st->st_mode))
        return 0;
    rc = disk_log_add_contents(l, st->st_ino, f->fts_accpath);
    disk_log_add(l, &(struct disk_event){.kind = DISK_RESIZE,
                                         .file = st->st_ino,
                                         .length = st->st_size});
    disk_log_add(l,
                 &(struct disk_event){.kind = DISK_SYNC, .file = st->st_ino});
    return rc;
}

int
disk_log_boot(struct disk_log *l, const char *directory)
{
    char *const roots[] = {(char *)directory, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    FTSENT *f;
    int rc = 0;

    while (walk != NULL && rc == 0 && (f = fts_read(walk)) != NULL) {
        if (f->fts_level == 0 && f->fts_info == FTS_D)
            disk_log_add(l, &(struct disk_event){.kind = DISK_BOOT,
                                                 .file = f->fts_statp->st_ino});
        else if (f->fts_level > 0 && f->fts_info != FTS_DP)
            rc = disk_log_add_file(l, f);
    }
    if (walk != NULL)
        fts_close(walk);
    disk_log_add(l, &(struct disk_event){.kind = DISK_SYNC});
    return walk == NULL ? -errno : rc;
}

/* ---- reading ---- */

struct disk_reader {
    FILE *in;
    struct disk_event_header header;
    char name[UINT16_MAX + 1], target[UINT16_MAX + 1];
    char *data;
    size_t cap;
};

struct disk_reader *
disk_reader_open(const char *path)
{
    struct disk_reader *r = xcalloc(1, sizeof(*r));
    struct disk_log_begin begin;

    r->in = fopen(path, "re");
    if (r->in != NULL && fread(&begin, sizeof(begin), 1, r->in) == 1 &&
        memcmp(begin.magic, DISK_LOG_MAGIC, sizeof(begin.magic)) == 0 &&
        begin.version == DISK_LOG_VERSION)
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

    if (fread(h, sizeof(*h), 1, r->in) != 1 || h->size > DISK_LOG_SIZE_MAX ||
        !disk_reader_text(r, r->name, h->name) ||
        !disk_reader_text(r, r->target, h->target))
        return false;
    if (h->size > r->cap) {
        r->cap = h->size;
        r->data = xrealloc(r->data, r->cap);
    }
    if (fread(r->data, 1, h->size, r->in) != h->size)
        return false;
    *ret = (struct disk_event){.kind = (enum disk_event_kind)h->kind,
                               .time_ns = h->time_ns,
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
                               .size = h->size};
    return true;
}

bool
disk_reader_seek_boot(struct disk_reader *r, int64_t until_ns)
{
    struct disk_event e;
    off_t boot = -1;

    for (;;) {
        off_t at = ftello(r->in);

        if (!disk_reader_next(r, &e) || e.time_ns > until_ns)
            break;
        if (e.kind == DISK_BOOT)
            boot = at;
    }
    return boot >= 0 && fseeko(r->in, boot, SEEK_SET) == 0;
}
