/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where the program's own files are: in the source and build trees when it runs
 * from a build tree, else where 'make install' put them (base/self.h).
 */
#ifndef ORDEAL_BASE_PATHS_H
#define ORDEAL_BASE_PATHS_H

/* Data that ships: "scenarios/x.yaml".  The caller frees. */
char *paths_data(const char *relative);

/* Returns the relative path from the directory 'from' to 'to', or NULL if
 * either does not exist. The caller frees. */
char *path_between(const char *from, const char *to);
/* Returns the path for a command that is run in 'dir': relative if it lies
 * below that, else absolute. The caller frees. */
char *path_from(const char *dir, const char *path);

#endif
