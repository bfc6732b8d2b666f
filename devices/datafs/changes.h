/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the files of the tree share: changes that wait to become stable, in
 * their order.  A change refers to the files that it names, so that each is
 * found again, whatever name it has by then.
 *
 * Threads: with the tree's lock.
 */
#ifndef ORDEAL_DATAFS_CHANGES_H
#define ORDEAL_DATAFS_CHANGES_H

#include <fcntl.h>

#include "base/clock.h"
#include "devices/datafs/tree.h"

#define CHANGES_COMMIT_NS (5 * NS_PER_S) /* ext4's commit interval */
#define CONTENTS_ZEROING (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)

enum tree_change_kind {
    CHANGE_MAKE,
    CHANGE_LINK,
    CHANGE_REMOVE,
    CHANGE_RENAME,
    CHANGE_RESIZE,
    CHANGE_MODE,
    CHANGE_ALLOCATE,
    CHANGE_CONTENTS, /* pages that were written back */
    CHANGE_GROW,     /* the size after an append within a written block */
};

/* The flag of a resize that frees the blocks beyond the new size. */
#define RESIZE_FREES 1

struct tree_change {
    enum tree_change_kind kind;
    uint64_t serial;                      /* from 1 */
    struct tree_file *file, *parent, *to; /* NULL: has none */
    struct tree_file *old;      /* the file that loses its name, or NULL */
    uint64_t undo_link;         /* that keeps it meanwhile; 0: none */
    const char *name, *to_name; /* copied */
    mode_t mode, old_mode;
    unsigned flags;
    int64_t offset, length, since_ns;
    char *data;    /* of CHANGE_CONTENTS; the list takes it */
    bool in_place; /* any flush makes the data stable */
    bool flushed;  /* all of the data is stable already */
    bool may_tear; /* a cut may keep a part of the data */
    /* It cannot be replayed before any earlier change: it needs an empty
     * directory, or depends on the shape or the modes of the tree. */
    bool barrier;
    bool wanted; /* by the commit that is under way */
    bool own;    /* at a cut: it changes only Ordeal's files */
    struct tree_change *next;
};

void changes_add(struct tree *t, const struct tree_change *c);
void changes_forget(struct tree *t);
void changes_forget_at(struct tree *t, struct tree_change **at);

/* Marks as wanted all that the wanted changes need before them. */
void changes_want_dependencies(struct tree *t);

/* These return -1 with errno. */
int changes_commit_wanted(struct tree *t);
int changes_commit_all(struct tree *t);
/* Commits the file's size and mode, and a directory's entries. */
int changes_commit_file(struct tree *t, const struct tree_file *f);
/* Keeps c->old, which is about to lose this entry. */
int undo_keep(struct tree *t, struct tree_change *c,
              const struct tree_file *parent, const char *name);
/* Takes all pending changes of names and modes back. */
int undo_changes(const struct tree *t);
int contents_write(const struct tree *t, int fd, const char *data, size_t size,
                   int64_t offset);
int contents_allocate(const struct tree *t, int fd, int mode, int64_t offset,
                      int64_t length);
int writeback_range(struct tree *t, struct tree_file *f, struct range r,
                    bool may_tear);
/* Writes back a file that replaces other contents, if it lacks blocks. */
int writeback_replacement(struct tree *t, struct tree_file *f);

void undo_release(const struct tree *t, const struct tree_change *c);
/* An fstat() without the traces of undo links. */
int undo_stat(const struct tree_file *f, struct stat *ret);
/* Gives a file whose creation is pending a stable inode. */
void file_make_stable(struct tree_file *f);

/* Adds to the file's ordered range. A change of the file must follow. */
void writeback_order(struct tree_file *f, struct range r);

int64_t contents_size(int fd); /* 0 if there is no such file */
void contents_mark_dirty(struct tree *t, struct tree_file *f, struct range r);
/* This may end the file's last reference. */
void contents_mark_clean(struct tree *t, struct tree_file *f, struct range r);

/* A file's first time is durable at once. */
void mtime_add(const struct tree *t, struct tree_file *f, struct timespec time);
/* Makes the times durable that are due, or precede the change 'before'. */
void mtime_commit(const struct tree *t, struct tree_file *f, uint64_t before);
/* Gives the live file the last of its times. */
void mtime_store(const struct tree_file *f);
/* Corrects the live file's times by one that it lacks. */
void mtime_show(const struct tree_file *f, struct stat *st);

/* Breaks the tree if 'rc' is negative. Returns 0 or -EIO. */
int commit_result(struct tree *t, int rc);

bool file_is_directory(const struct tree_file *f);
/* Returns whether the file has no name in either state. */
bool file_is_gone(const struct tree_file *f);

/* Ends a reference; closes the file with its last. */
void file_unref(struct tree *t, struct tree_file *f, uint64_t references);

int entry_chmod(int fd, mode_t mode); /* -1 with errno */

#endif
