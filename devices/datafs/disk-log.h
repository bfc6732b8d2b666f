/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a node did to its data, in order and with times, so that any moment of
 * its disk can be made again:
 *
 *   "ORDDISK\n" version:4 end:4 zero_ns:8 | event event ...   little-endian
 *   event: header (struct disk_event_header), names, contents
 *
 * A node that starts begins with DISK_BOOT and all that it found, which is
 * stable.  An event is written when it is done, before the node hears of it.
 * The last one may be cut short. Zeros at the end of a write are not stored.
 *
 * Recording stops for good at a bound below or at a failed write, and the node
 * notices nothing. 'end' is then 1 plus that time in milliseconds, else 0.
 *
 * Threads: disk_log_add() any; a reader one.
 */
#ifndef ORDEAL_DATAFS_DISK_LOG_H
#define ORDEAL_DATAFS_DISK_LOG_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

#define DISK_LOG_VERSION 2
#define DISK_LOG_BYTES_MAX (1LL << 30)
/* A recording leaves this much of its disk to the nodes and the bundle. */
#define DISK_LOG_FREE_BYTES_MIN (256LL << 20)

enum disk_event_kind {
    DISK_BOOT,
    DISK_MAKE,       /* file, in parent, name; target of a symbolic link */
    DISK_LINK,       /* file, in parent, name */
    DISK_REMOVE,     /* in parent, name; flags: a directory */
    DISK_RENAME,     /* in parent, name; to, target; flags */
    DISK_RESIZE,     /* file, length */
    DISK_MODE,       /* file */
    DISK_ALLOCATE,   /* file, flags, offset, length */
    DISK_WRITE,      /* file, offset, contents, flags */
    DISK_SYNC,       /* file (0: of names alone), flags, offset, length */
    DISK_WRITE_BACK, /* file, offset, length */
    DISK_OPEN,       /* file; only after a truncation to zero */
    DISK_CLOSE,      /* the same */
    DISK_MTIME,      /* file, mtime */
};

enum disk_write_flag {
    DISK_WRITE_DIRECT = 1 << 0,
    /* Version 1 has no closes, so its reader assumes one after each write. */
    DISK_WRITE_CLOSES = 1 << 1,
};

enum disk_sync_flag {
    DISK_SYNC_DATA = 1 << 0, /* fdatasync */
    DISK_SYNC_ONE = 1 << 1,  /* Without this, the root flushes all files. */
};

/* Files are named by the number of their inode. A flush or a writeback with the
 * length 0 reaches the end of its file. */
struct disk_event {
    enum disk_event_kind kind;
    int64_t time_ns;
    /* Of the files that it modifies. 0: none, except in DISK_MTIME. */
    struct timespec mtime;
    uint64_t file, parent, to;
    uint32_t mode, flags;
    int64_t offset, length;
    const char *name, *target; /* NULL: none */
    const void *data;
    size_t size;
};

struct disk_log;

/* Appends to what is there; 'zero_ns' is when its times begin, on the monotonic
 * clock.  NULL: errno. */
struct disk_log *disk_log_open(const char *path, int64_t zero_ns);

/* Stamps and writes it; without a log (NULL) nothing. */
void disk_log_add(struct disk_log *l, const struct disk_event *e);

/* Records DISK_BOOT and all that is in the directory, but not the contents of
 * the relative paths for which 'omits' is true. */
void disk_log_boot(struct disk_log *l, const char *directory,
                   bool (*omits)(const char *path));

struct disk_reader;

/* NULL: errno, or EINVAL for what is no such log. */
struct disk_reader *disk_reader_open(const char *path);
void disk_reader_close(struct disk_reader *r);

/* Returns the time from which events are missing, or INT64_MAX. */
int64_t disk_reader_end_ns(const struct disk_reader *r);

/* False at the end; strings and contents are valid until the next call. */
bool disk_reader_next(struct disk_reader *r, struct disk_event *ret);

/* Back to the last DISK_BOOT up to this time; false: there is none. */
bool disk_reader_seek_boot(struct disk_reader *r, int64_t until_ns);

#endif
