/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps of an import: load.c and variables.c read the files, import.c
 * adds the images, and translate.py makes the system. The meaning of keys is
 * that of the Compose Specification.
 */
#ifndef ORDEAL_SYSTEMS_COMPOSE_IMPORT_H
#define ORDEAL_SYSTEMS_COMPOSE_IMPORT_H

#include "base/arena.h"
#include "base/json-get.h"
#include "systems/compose/compose.h"

struct import {
    struct arena arena;
    const char *directory,
        *output;       /* of the project and the result; absolute */
    json_t *variables; /* of .env; the environment overrides it */
    bool named;        /* the project has its name, which no file changes */
    json_t *files;     /* the paths of all compose files */
    json_t *secrets;   /* each variable may be one: [NAME, VALUE, FILE] */
    json_t *project;   /* the merged files */
    json_t *notes;     /* [FATE, SERVICE, "KEY: REASON"] */
};

/* import.c */
void import_release(struct import *m);

#define IMPORT_REFUSED "refused" /* the system may not work without it */
#define IMPORT_DROPPED "dropped"
#define IMPORT_CHANGED "changed"
/* 'service' may be NULL. The text is "KEY: REASON". */
void import_note(struct import *m, const char *fate, const char *service,
                 const char *fmt, ...) PRINTF_LIKE(4, 5);

/* variables.c. Returns NULL if the variable is not set. */
const char *import_variable(struct import *m, const char *name);
/* Replaces ${NAME} and its other forms in all strings of the value. */
int import_interpolate(struct import *m, json_t *value, struct error *err);
/* Adds the variables of an env file to 'into'. */
int import_read_env(struct import *m, const char *path, json_t *into,
                    struct error *err);

/*
 * load.c. Merges a file into m->project. Then "environment", "depends_on" and
 * "networks" are maps, "volumes" is a map of targets to the long form, the
 * other lists have the long form too, and paths are absolute.
 */
int import_load(struct import *m, const char *path, struct error *err);
const char *import_absolute(struct import *m, const char *directory,
                            const char *path);
/* YAML 1.1 has several words for true. */
bool import_is_true(const json_t *value);

#endif
