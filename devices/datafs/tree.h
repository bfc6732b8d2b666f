/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A directory in two states: 'live' is what programs see, 'stable' what a power
 * cut leaves. Only the live one is on the disk. The stable one is kept as what
 * a cut must undo there (stable-file.h, undo.c), and a flush brings it up to
 * the live one. The model DISK_EXT4 has the rules of ext4's defaults
 * (data=ordered):
 *
 *   page cache --writeback--> disk's cache --any flush--> stable (overwrites)
 *                             journal ------commit------> stable (the rest)
 *
 * - Names, sizes, modes, mtimes and new blocks wait in the journal, in order.
 * - A flush writes back its own file and empties the disk's cache. It commits
 *   the journal only if that holds a change of the file's inode; for fdatasync,
 *   a change of its size or blocks. A directory's flush always commits.
 * - O_DIRECT and sync_file_range write back at once. So does a rename that
 *   replaces a file, and a close after a truncation to zero (auto_da_alloc).
 * - The journal commits after five seconds, and pages are flushed after thirty.
 *
 * tests/disk/test-ext4.c compares these rules with the real ext4.
 *
 * DISK_POSIX keeps only what POSIX promises:
 *
 * - A flush of a file makes its contents and its inode stable, not its name.
 * - A flush of a directory makes its entries stable, not their contents.
 * - Nothing else is ordered, and nothing becomes stable with time.
 *
 *   tree_open -> (anything, tree_age now and then)* -> tree_cut
 *
 * A program that is killed loses nothing: the live directory outlives it.
 *
 * All of these return 0 or a negative errno.  Threads: any.
 */
#ifndef ORDEAL_DATAFS_TREE_H
#define ORDEAL_DATAFS_TREE_H

#include <limits.h>
#include <pthread.h>
#include <sys/stat.h>

#include "devices/datafs/blocks.h"
#include "devices/datafs/disk-model.h"
#include "devices/datafs/ranges.h"
#include "devices/platter/cut.h"

#define TREE_BUCKETS 4096
#define TREE_SECTOR_BYTES 512

/* Follows a file from its truncation to zero. A descriptor may have copies, so
 * each close counts until the file is opened again. */
enum tree_rewrite { REWRITE_NONE, REWRITE_OPEN, REWRITE_CLOSED };

struct tree_mtime; /* mtime.c */

/* How a file's stable state differs from its live one (stable-file.h). */
struct stable_file {
    bool made;     /* it has an inode, perhaps without a name */
    nlink_t links; /* its names; 1 for such an inode */
    int64_t size;
    struct ranges saved, zeros;
    int scratch; /* descriptor of the saved bytes, or -1 */
};

/* A file of any type.  It stays while it has references. */
struct tree_file {
    struct tree_file *next; /* in its bucket */
    ino_t ino;              /* of the live one */
    int live;               /* descriptor */
    struct stable_file stable;
    nlink_t undo_links; /* its names in the undo directory */
    /* The ctime that the removal of such a name left, and the one before. */
    struct timespec undo_ctime, ctime;
    uint64_t references;
    /* Since the last flush; a file with some refers to itself. */
    struct ranges dirty;
    int64_t dirty_since_ns;
    struct blocks blocks;
    struct range
        ordered; /* The next commit writes its dirty pages. End 0: none. */
    /* The last transactions that an fsync and an fdatasync must commit. */
    uint64_t sync_transaction, datasync_transaction;
    struct tree_mtime *mtimes; /* the durable one, then the pending ones */
    size_t mtime_count;
    bool mtime_unwritten; /* the live file lacks the last one */
    char *path;           /* tree_path() of it at 'path_renames', or NULL */
    uint64_t path_renames;
    _Atomic enum tree_rewrite rewrite;
    /* For the server: it was opened in a mode that allows a shared mapping,
     * and the thread whose O_DSYNC write was flushed last. */
    _Atomic bool mappable;
    _Atomic pid_t dsync_writer;
};

struct tree_change; /* commit.c */

struct tree {
    pthread_mutex_t lock;
    struct tree_file *root, *buckets[TREE_BUCKETS];
    struct tree_change *first, **last; /* not stable yet, oldest first */
    uint64_t change_count;
    uint64_t renames;
    uint64_t serial;      /* of the last change */
    uint64_t transaction; /* the running one, from 1 */
    int64_t held_bytes;   /* of the changes' contents */
    int64_t now_ns;       /* of the last tree_age() */
    bool sparse;          /* zeros take no space */
    enum disk_model model;
    /* Returns whether a log holds data, which a cut may lose. May be NULL. */
    bool (*log_is_data)(const char *path);
    size_t root_length;  /* of the live directory's path */
    int undo;            /* descriptor of the undo directory */
    uint64_t undo_count; /* links that were made there */
    int broken;          /* errno: the stable state could not be kept up */
    bool off;            /* after the cut: each change fails */
};

/* All of 'live' is stable at first. 'undo' is an empty directory on the same
 * file system. */
int tree_open(struct tree *t, const char *live, const char *undo);
void tree_close(struct tree *t);

void tree_set_model(struct tree *t, enum disk_model model);

/* Returns the live path of 'f', or of its entry 'name' unless that is NULL,
 * relative to the root. An unlinked file keeps its last path. */
void tree_path(const struct tree *t, const struct tree_file *f,
               const char *name, char ret[static PATH_MAX]);

/* The same for 'f' itself, and quick. Not for callers that have the lock. */
void tree_own_path(struct tree *t, struct tree_file *f,
                   char ret[static PATH_MAX]);

int tree_stat(struct tree *t, const struct tree_file *f, struct stat *ret);
int64_t tree_unflushed_sectors(struct tree *t, const struct tree_file *f);

/* Whether a power cut can tear that write. */
static inline bool
tree_spans_sectors(int64_t offset, int64_t length)
{
    return offset % TREE_SECTOR_BYTES + length > TREE_SECTOR_BYTES;
}

/* These return a reference, which tree_forget() ends. */
int tree_lookup(struct tree *t, struct tree_file *parent, const char *name,
                struct tree_file **ret);
/* 'mode' has the type; 'target' is a symbolic link's. */
int tree_make(struct tree *t, struct tree_file *parent, const char *name,
              mode_t mode, const char *target, struct tree_file **ret);
/* Returns NULL if no file in use has this inode number. */
struct tree_file *tree_find(struct tree *t, ino_t ino);
void tree_forget(struct tree *t, struct tree_file *f, uint64_t references);

int tree_link(struct tree *t, struct tree_file *f, struct tree_file *parent,
              const char *name);
int tree_remove(struct tree *t, struct tree_file *parent, const char *name,
                bool directory);
int tree_rename(struct tree *t, struct tree_file *from, const char *name,
                struct tree_file *to, const char *to_name, unsigned flags);
int tree_resize(struct tree *t, struct tree_file *f, int64_t size);
int tree_chmod(struct tree *t, struct tree_file *f, mode_t mode);
/* A cut keeps only the times that were set here, or that a lookup found. */
int tree_set_mtime(struct tree *t, struct tree_file *f, struct timespec time);
/* The same after a write. Only tree_stat() has the exact time at once. */
int tree_note_mtime(struct tree *t, struct tree_file *f, struct timespec time);
int tree_allocate(struct tree *t, struct tree_file *f, int mode, int64_t offset,
                  int64_t length);
int tree_write(struct tree *t, struct tree_file *f, const char *data,
               size_t size, int64_t offset);

/* The same with O_DIRECT. */
int tree_write_direct(struct tree *t, struct tree_file *f, const char *data,
                      size_t size, int64_t offset);
/* Starts the writeback of these pages, without a flush. */
int tree_write_back(struct tree *t, struct tree_file *f, struct range r);
void tree_note_open(struct tree *t, struct tree_file *f);
int tree_note_close(struct tree *t, struct tree_file *f);

/* An fsync of a file or directory, or an fdatasync, of the pages in 'r'. */
int tree_flush(struct tree *t, struct tree_file *f, bool datasync,
               struct range r);
/* The same as an fsync, but the root flushes everything, like sync(2), and NULL
 * flushes all changes but no dirty pages. */
int tree_sync(struct tree *t, struct tree_file *f);

/* Sets the tree's time, and flushes what is due by then. */
int tree_age(struct tree *t, int64_t now_ns);

/*
 * Brings the live directory to what the cut leaves, and counts what is lost.
 * Writes a line for each change and each unflushed range to 'list', unless that
 * is NULL. devices/datafs/README.md says what each policy keeps.
 */
int tree_cut(struct tree *t, const struct cut_spec *spec, FILE *list,
             struct cut_result *ret);

#endif
