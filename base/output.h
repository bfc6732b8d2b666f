/* SPDX-License-Identifier: Apache-2.0 */
/* Where bundles go: --output, $ORDEAL_OUTPUT, or "runs". */
#ifndef ORDEAL_BASE_OUTPUT_H
#define ORDEAL_BASE_OUTPUT_H

/* 'given' may be NULL.  Borrowed from it, the environment, or static. */
const char *output_directory(const char *given);

/* The same for a command that writes bundles. Checks of the host then ask for
 * the directory that it chose. */
const char *output_choose(const char *given);
const char *output_chosen(void);

/* No operand, "last" and "latest" mean the latest bundle, if there is one: puts
 * it into argv[0], and names it on standard error. Returns the new count. */
int output_latest(const char *given, char **argv, int count);

/* Returns whether 'dir' is the output directory of this command or of an
 * earlier one. */
bool output_is_in(const char *dir);

/* Returns whether this entry of such a directory is output. A user may keep
 * code there, too. */
bool output_owns(const char *path);

/* Returns the path from 'dir' to this command's output directory, or NULL if
 * that lies elsewhere. The caller frees. */
char *output_below(const char *dir);

/* Returns whether that directory has an entry of this name for itself. */
bool output_name_is_reserved(const char *name);

#endif
