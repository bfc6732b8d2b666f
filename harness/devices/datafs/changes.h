/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What tree.c, commit.c and cut.c share: changes that wait to become stable, in
 * their order.  A change refers to the files that it names, so that each is
 * found again, whatever name it has by then.
 *
 * Threads: with the tree's lock.
 */
#ifndef ORDEAL_DATAFS_CHANGES_H
#define ORDEAL_DATAFS_CHANGES_H

#include "harness/devices/datafs/tree.h"

enum tree_change_kind {
    CHANGE_MAKE,
    CHANGE_LINK,
    CHANGE_REMOVE,
    CHANGE_RENAME,
    CHANGE_RESIZE,
    CHANGE_MODE,
    CHANGE_ALLOCATE,
};

struct tree_change {
    enum tree_change_kind kind;
    struct tree_file *file, *parent, *to; /* NULL: has none */
    const char *name, *to_name, *target;  /* copied */
    mode_t mode;
    unsigned flags;
    int64_t offset, length;
    /* It cannot be replayed before any earlier change: it needs an empty
     * directory, or depends on the shape or the modes of the tree. */
    bool barrier;
    bool wanted; /* by the commit that is under way */
    bool own;    /* at a cut: it changes only Ordeal's files */
    struct tree_change *next;
};

void changes_add(struct tree *t, const struct tree_change *c);
void changes_forget(struct tree *t);

/* Marks as wanted all that the wanted changes need before them. */
void changes_want_dependencies(struct tree *t);

/* These return -1 with errno. */
int changes_commit_wanted(struct tree *t);
int contents_copy(const struct tree_file *f, struct range r);
int limbo_remove(struct tree *t);

/* Breaks the tree if 'rc' is negative. Returns 0 or -EIO. */
int commit_result(struct tree *t, int rc);

/* Returns whether the file has no name in either directory. */
bool file_is_gone(const struct tree_file *f);

/* Ends a reference; closes the file with its last. */
void file_unref(struct tree *t, struct tree_file *f, uint64_t references);

/*
 * Opens an entry of a directory, whatever its type and mode: a regular file to
 * read and write, a directory to read, anything else as a name.  Negative
 * errno.
 */
int entry_open(int dir, const char *name);
int entry_chmod(int fd, mode_t mode); /* -1 with errno */

#endif
