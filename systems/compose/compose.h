/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns compose files into a system.yaml with a role for each service
 * (docs/IMAGES.md). It reads files only, and asks no registry.
 *
 * Threads: one.
 */
#ifndef ORDEAL_SYSTEMS_COMPOSE_COMPOSE_H
#define ORDEAL_SYSTEMS_COMPOSE_COMPOSE_H

#include "base/buf.h"
#include "base/error.h"

struct compose_options {
    const char *const *files;    /* later ones override; NULL at the end */
    const char *env_file;        /* NULL: .env beside the first file, if any */
    const char *const *profiles; /* NULL at the end; none: $COMPOSE_PROFILES */
    const char *output;          /* the existing directory of the system.yaml */
};

struct compose_result {
    struct buf yaml;
    struct buf
        notes; /* a line for each key that is refused, dropped or changed */
    unsigned refused_count;
};

/* 'ret' is zeroed, and is released also after a failure. CONFIG errors. */
int compose_import(const struct compose_options *o, struct compose_result *ret,
                   struct error *err);
void compose_result_release(struct compose_result *r);

#endif
