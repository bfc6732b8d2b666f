/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a system's program is made: the key 'build' of its description. It is
 * read without loading the system, whose files may not exist before the build.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_TRACKING_RECIPE_H
#define ORDEAL_HARNESS_TRACKING_RECIPE_H

#include <jansson.h>

#include "base/buf.h"

/* Zeroed: the system ships, or its description cannot be read. */
struct recipe {
    char *dir;     /* of the description */
    char *command; /* or NULL */
    json_t *keys;
};

/* 'system' is a name or a path, or NULL. With a commit, it reads the
 * description of that. */
[[nodiscard]] struct recipe recipe_of(const char *system, const char *commit);
void recipe_release(struct recipe *r);

/* Appends one line of shell that builds when it is run in 'from'. */
void recipe_put(struct buf *out, const struct recipe *r, const char *from);

/* Returns a program of the system that lies in its checkout and that git does
 * not track, or NULL. The caller frees. */
[[nodiscard]] char *recipe_find_untracked(const struct recipe *r);

#endif
