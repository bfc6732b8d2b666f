/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which SQL a role's "migrations" has for an empty database, and in
 * which order, by the conventions of migration tools (systems/README.md).
 * It refuses a file by name where tools differ, or where it cannot tell an up
 * migration from a down migration.
 *
 * Threads: any.
 */
#ifndef ORDEAL_SYSTEMS_MIGRATIONS_H
#define ORDEAL_SYSTEMS_MIGRATIONS_H

#include "base/collections.h"
#include "base/error.h"

struct migration {
    char *name;    /* its path in the directory; "" if there is only a file */
    char *order;   /* sorts as the migrations run */
    char *version; /* or NULL */
    bool is_down;  /* the whole file, which is then skipped */
    unsigned first_line, last_line; /* of its up section */
};

struct migrations {
    LIST_OF(struct migration);
};

/* 'path' is a file or a directory. CONFIG errors. */
int migrations_read(const char *path, struct migrations *ret,
                    struct error *err);
void migrations_release(struct migrations *all);

#endif
