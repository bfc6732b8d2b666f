/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads JSON schemas into shapes. Each schema becomes one shape, however often
 * it is referred to, and nothing recurses along references. A reference leads
 * into its own document or to another file, never to a URL.
 *
 *   schemas_begin -> schemas_shape ... -> schemas_finish -> schemas_release
 */
#ifndef ORDEAL_SYSTEMS_API_JSON_SCHEMA_H
#define ORDEAL_SYSTEMS_API_JSON_SCHEMA_H

#include "systems/api/grammar.h"

struct schema_reader {
    struct api *api;
    json_t *root;
    json_t *files; /* documents by their real paths; NULL: it is no file */
    size_t bytes;  /* of the other files */
    json_t *known; /* the indexes in 'all', by the addresses of schemas */
    struct shape **all;
    size_t count, cap, finished;
};

/* Parses JSON or YAML. The result belongs to the API. */
json_t *schemas_parse(struct api *api, const char *name, struct span text,
                      struct error *err);

/* 'path' is that of the root's file, or NULL. The root outlives the API. */
void schemas_begin(struct schema_reader *r, struct api *api, json_t *root,
                   const char *path);
void schemas_release(struct schema_reader *r);

/* Follows references until it reaches something else. */
json_t *schemas_resolve(struct schema_reader *r, json_t *value,
                        struct error *err);
/* Returns a shape, which schemas_finish() fills. */
struct shape *schemas_shape(struct schema_reader *r, const json_t *schema);
[[nodiscard]] int schemas_finish(struct schema_reader *r, struct error *err);

#endif
