/* SPDX-License-Identifier: Apache-2.0 */
/*
 * YAML files of people (scenarios, suites) as JSON values.  Plain scalars
 * become null, true/false, integers or reals by the YAML core schema; quoted
 * ones stay strings.  No anchors, aliases, tags or second documents: a scenario
 * is data that a reader sees in full.  Duplicate keys are errors.
 */
#ifndef ORDEAL_BASE_YAML_H
#define ORDEAL_BASE_YAML_H

#include <jansson.h>

#include "base/buf.h"
#include "base/error.h"

#define YAML_DEPTH_MAX 16
#define YAML_NODES_MAX 20000
#define YAML_SCHEMA_DEPTH_MAX 128
#define YAML_SCHEMA_NODES_MAX 2000000

/* New reference, or NULL with err "FILE:LINE: what is wrong". */
json_t *yaml_load_file(const char *path, struct error *err);
json_t *yaml_load_text(const char *name, const char *text, size_t len,
                       struct error *err);
/* The same, but a file with only comments is JSON's null. All errors are
 * CONFIG. */
json_t *yaml_load_file_or_null(const char *path, struct error *err);
/* As yaml_load_file(), for a file that ships (paths_data). */
json_t *yaml_load_data(const char *relative, struct error *err);

/* A file of another tool. It may have anchors, aliases and merge keys, and each
 * scalar but null is the string that was written: 1.10 stays "1.10". Beside a
 * KEY with the tag !reset or !override stands "!KEY", with that word. */
json_t *yaml_load_foreign(const char *path, struct error *err);
/* The same for one document of Kubernetes: it may be empty, and repeat keys. */
json_t *yaml_load_manifest(const char *name, const char *text,
                           struct error *err);
/* The same for the schema of an API, whose scalars have their types. */
json_t *yaml_load_schema(const char *name, const char *text, size_t len,
                         struct error *err);

/* Returns whether a list or a map stands on one line. */
typedef bool yaml_fits_line(const json_t *value);
/* Appends a document. Returns false if 'out' is too small. */
bool yaml_write(const json_t *root, yaml_fits_line *fits, struct buf *out);

#endif
