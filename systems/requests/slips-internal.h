/* SPDX-License-Identifier: Apache-2.0 */
/* slips.c checks a description and its workloads, and slips-function.c the
 * request of one function. */
#ifndef ORDEAL_SYSTEMS_REQUESTS_SLIPS_INTERNAL_H
#define ORDEAL_SYSTEMS_REQUESTS_SLIPS_INTERNAL_H

#include "base/json-get.h"
#include "systems/requests/request.h"

#define SLIPS_BUILT_IN "node client operation"

struct slips {
    struct mempool *pool;
    const json_t *description, *options, *stock;
    const json_t *own; /* the user's workloads */
    struct request_context context;
    struct shared_requests shared;
    json_t *in_headers; /* the placeholders of the shared headers */
    json_t *captured;   /* by 'login' and 'setup', each with its 'each' or "" */
    json_t *found;      /* the slips so far */
};

/* One function of a workload. */
struct slips_function {
    const char *workload, *name;
    const json_t *declared; /* as in functions.yaml */
    const struct request *request;
    const struct request_map *requests; /* of the workload */
};

/* Adds a slip, and returns it. 'key' begins its path, unless it is NULL. */
json_t *slips_add(struct slips *s, bool fatal, const char *key, const char *fmt,
                  ...) PRINTF_LIKE(4, 5);
/* Puts a key before the text and the path of the slips from that index on. */
void slips_put_below(struct slips *s, size_t from, const char *key);
/* Returns "did you mean 'x'?", or else all the names. */
const char *slips_suggest(struct slips *s, const char *word,
                          const json_t *list);
/* Adds and returns a slip for what looks like the placeholder {name}, or NULL.
 */
json_t *slips_add_misspelling(struct slips *s, const json_t *declared,
                              const char *name);
/* Adds the words between the spaces to a set of names, and returns it. */
json_t *slips_add_words(struct slips *s, json_t *names, const char *words);
json_t *slips_listed(struct slips *s, const json_t *names);

void slips_check_function(struct slips *s, const struct slips_function *f);
/* Returns whether one of its steps has that field of a result. */
bool slips_has_field(const struct request *r, const char *field);
bool slips_has_version(const struct request_map *requests);

#endif
