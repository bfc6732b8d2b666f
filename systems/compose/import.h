/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The steps of an import: load.c -> topology.c -> import.c, mounts.c ->
 * write.c. The meaning of keys is that of the Compose Specification.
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
    json_t *secrets;   /* variables of the environment that look like secrets */
    json_t *file_secrets; /* those of .env and env_file: {VALUE: NAME} */
    json_t *project;      /* the merged files */
    json_t *services;     /* those that are imported; part of 'project' */
    json_t *roles;        /* SERVICE: its role's keys, and its "name" */
    json_t *notes;        /* FATE: {"KEY: REASON": {SERVICE: true}} */
};

/* notes.c */
#define IMPORT_REFUSED "refused" /* the system may not work without it */
#define IMPORT_DROPPED "dropped"
#define IMPORT_CHANGED "changed"
/* 'service' may be NULL. The text is "KEY: REASON". */
void import_note(struct import *m, const char *fate, const char *service,
                 const char *fmt, ...) PRINTF_LIKE(4, 5);
/* Notes each key that no step reads. */
void import_note_unread(struct import *m);
void import_print_notes(const struct import *m, struct compose_result *ret);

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

/* topology.c. Makes m->roles, with all that relates services to one another. */
int import_topology(struct import *m, struct error *err);
/* Returns a valid name for a system or a role. */
const char *import_name(struct import *m, const char *text);

/* mounts.c. Sets "volumes" and "files". */
void import_mounts(struct import *m, const char *service, json_t *role);
/* Returns an absolute path as seen from the result. */
const char *import_relative(struct import *m, const char *path);

/* write.c. Returns the text as a template that stands for itself. */
json_t *import_literal(const char *text);
int import_write(const json_t *root, struct buf *out, struct error *err);

#endif
