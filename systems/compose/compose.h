/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns compose files (docs/SYSTEM.md) or Kubernetes manifests
 * (docs/SYSTEM.md) into a system.yaml with a role for each service
 * or pod.
 *
 * Threads: one.
 */
#ifndef ORDEAL_SYSTEMS_COMPOSE_COMPOSE_H
#define ORDEAL_SYSTEMS_COMPOSE_COMPOSE_H

#include <jansson.h>

#include "base/buf.h"
#include "base/error.h"

struct compose_options {
    /* Later ones override; NULL at the end. A directory stands for the files
     * that Compose finds there, or for its manifests. */
    const char *const *files;
    const char *env_file;        /* NULL: .env beside the first file, if any */
    const char *const *profiles; /* NULL at the end; none: $COMPOSE_PROFILES */
    const char *output;          /* the existing directory of the system.yaml */
    const char *connect;         /* the option --connect, or NULL */
    bool pull; /* gets missing images; else it asks no registry */
};

struct compose_result {
    struct buf yaml;
    /* A line for each key that is refused, dropped or changed, and then who
     * plays which part. */
    struct buf notes;
    unsigned refused_count;
    char *question; /* what the import cannot know; NULL: nothing */
    json_t *files;  /* {PATH: TEXT} that the system.yaml needs beside it */
};

/* 'ret' is zeroed, and is released also after a failure. */
int compose_import(const struct compose_options *o, struct compose_result *ret,
                   struct error *err);
void compose_result_release(struct compose_result *r);

/* Returns the first file of the project in a directory, or NULL. */
char *compose_find(const char *directory);

/* Whether it is a file with manifests, a directory with such files, or "-" for
 * those on standard input. */
bool compose_has_manifests(const char *path);

/* Returns the variable of an env file. CONFIG errors. */
char *compose_read_secret(const char *path, const char *name,
                          struct error *err);

#endif
