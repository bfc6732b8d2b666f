/* SPDX-License-Identifier: Apache-2.0 */
/* Asks git which files it tracks, and which it ignores. */
#ifndef ORDEAL_ARTIFACTS_GIT_FILES_H
#define ORDEAL_ARTIFACTS_GIT_FILES_H

#include <jansson.h>

#include "base/error.h"

enum git_state { GIT_UNKNOWN, GIT_TRACKED, GIT_IGNORED };

struct git_files {
    json_t *states; /* by absolute path; NULL if git has no say */
};

/*
 * Reads the states below a real path. Outside a repository, or in a directory
 * that its repository ignores, only its own .gitignore counts. Fails if git has
 * a say and cannot be asked. Release 'files' also on failure.
 */
int git_files_read(const char *dir, struct git_files *files, struct error *err);
void git_files_release(struct git_files *files);

/* 'files' may be NULL. The files in an ignored directory are GIT_UNKNOWN. */
enum git_state git_files_state(const struct git_files *files, const char *path);

/* Outside a repository, or below a 'home' that its repository ignores, the
 * nearest .gitignore counts. Also returns true if git cannot be asked. */
bool git_files_ignores(const char *home, const char *path);

#endif
