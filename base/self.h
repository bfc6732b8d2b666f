/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where this executable stands, and with it the files that belong to it: in a
 * build tree, or where 'make install' put it.  An installed tree that was moved
 * finds its own files.
 */
#ifndef ORDEAL_BASE_SELF_H
#define ORDEAL_BASE_SELF_H

/* This executable, absolute.  The caller frees. */
char *self_program(void);

/* The build tree that it stands in; NULL: it is installed.  The caller frees.
 */
char *self_build_tree(void);

/* A file of the source that this build tree is of, 'path' from its top; NULL:
 * this executable is installed.  The caller frees. */
char *self_source(const char *path);

/* A program of Ordeal's, "ordeal-replica": in the build tree; where it is
 * installed among the helpers, or beside this one.  The caller frees. */
char *self_find_program(const char *name);

/* One of those that run on nodes, "ordeal-svc".  The caller frees. */
char *self_find_node_program(const char *name);

/* An installed file, 'path' as configure said, also in a tree that was moved.
 * The caller frees. */
char *self_installed(const char *path);

#endif
