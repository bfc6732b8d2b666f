/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A declared request, parsed (docs/CLIENTS.md; base/keys/table.c has its keys).
 * It is made from JSON and lives in a pool, so it can be made at any time, such
 * as for one attempt. The JSON must outlive it.
 *
 * Threads: one request, one thread.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_REQUEST_H
#define ORDEAL_SYSTEMS_REQUESTS_REQUEST_H

#include "systems/requests/response.h"
#include "systems/requests/template.h"

/* The keys whose values are templates. */
#define REQUEST_SENT_KEYS "path query headers body json form"

/* In a translated 'poll': the keys of a request that is no plain GET. */
#define REQUEST_POLL_KEY "polling-request"

/* The keys that list responses. An earlier one wins a tie. */
enum meaning : unsigned char {
    MEANING_NONE,
    MEANING_FAIL,
    MEANING_MISMATCH,
    MEANING_REFUSED,
    MEANING_ABSENT,
    MEANING_IN_PROGRESS, /* these three may stand once for all requests */
    MEANING_REUSED,
    MEANING_DUPLICATE,
    MEANING_OK,
    MEANING_UNTIL,
    MEANING_WHILE,
    MEANING_EXPIRED,
};

const char *meaning_key(enum meaning m);

static inline bool
meaning_is_about_retries(enum meaning m)
{
    return m >= MEANING_IN_PROGRESS && m <= MEANING_DUPLICATE;
}

struct rule {
    enum meaning meaning;
    struct condition when;
};

/* Lists that live in a pool. */
#define REQUEST_LIST(name, type)                                               \
    struct name {                                                              \
        type *at;                                                              \
        size_t count;                                                          \
    }
#define REQUEST_EACH(item, list)                                               \
    for (typeof((list).at + 0) item = (list).at;                               \
         item != NULL && item < (list).at + (list).count; item++)

struct header_template {
    const char *name;
    const json_t *source;
    const struct text_template *value;
    bool is_credential; /* by its name */
};

REQUEST_LIST(rules, struct rule);
REQUEST_LIST(captures, struct capture);
REQUEST_LIST(header_templates, struct header_template);
REQUEST_LIST(requests, struct request);

/* What requests are parsed with. */
struct request_context {
    struct mempool *pool;
    const struct transport_ops *transport;
    const json_t *secrets; /* for template_secret() */
    /* Of the options of 'protocol', the shared 'headers', and the map that has
     * the shared responses to retries. Each may be NULL. */
    const json_t *headers, *retries;
};

struct pages {
    const char *kind;  /* url, cursor, offset or page */
    const char *place; /* of a URL or a cursor; otherwise NULL */
    json_int_t first;  /* offset or page */
    struct rules conditions;
    struct request *request; /* gets a URL */
};

struct poll {
    const json_t *declared;
    bool has_url;
    struct captures captures; /* of the first response */
    struct rules rules;
    struct request *request;
};

struct request {
    struct request_context context;
    const json_t *declared;
    const char *method;
    const struct text_template *path, *body; /* the body may be NULL */
    struct header_templates headers;
    bool begins_with_url, compressed;
    json_t *names; /* of its placeholders, as the keys of a map */

    struct rules rules; /* the most specific first */
    struct captures captures;
    const struct pattern *match;
    json_t *results;      /* the list of the places of its result */
    json_t *read_headers; /* the sorted list of the headers that places name */
    struct pages *pages;
    struct poll *poll;

    /* Ordeal never loses the response to a preparatory request on purpose. */
    bool preparatory;
    bool is_side_step; /* it is in a list, and another request takes effect */
    /* The request that takes effect stands for its operation. It has all its
     * requests, itself too, and the names of their placeholders. */
    struct requests steps;
    json_t *sends;

    struct request *without_cursor, *without_version;
};

/* Parses a request, or a list in which the marked or else the last one takes
 * effect. */
struct request *request_parse(const struct request_context *c,
                              const json_t *declared, struct error *err);

/* The requests of a workload or of 'status', by function or role. */
struct named_request {
    const char *name;
    struct request *request;
};
REQUEST_LIST(request_map, struct named_request);

[[nodiscard]] int request_parse_map(const struct request_context *c,
                                    const json_t *declared,
                                    struct request_map *ret, struct error *err);
struct request *request_find(const struct request_map *map, const char *name);

/* What the options of 'protocol' declare for all workloads. */
struct shared_requests {
    struct header_templates headers;
    struct requests login, setup;
    struct request_map statuses; /* by role, or one for "all" */
    struct rules expired;
};

[[nodiscard]] int request_parse_shared(const struct request_context *c,
                                       const json_t *options,
                                       struct shared_requests *ret,
                                       struct error *err);

/* Return the request for the first page, or for a key without a version. */
struct request *request_without_cursor(struct request *r);
struct request *request_without_version(struct request *r);

/* Returns whether one of its steps or their polls has the key. */
bool request_declares(const struct request *r, const char *key);
/* Returns whether the key lists 'missing': nothing is at the result's place. */
bool request_allows_missing(const struct request *r, enum meaning m);

/* Returns the key with the most specific condition that holds. */
enum meaning request_meaning(const struct request *r, struct response *response,
                             bool mutation);
/* Returns whether one of the conditions of that meaning holds. */
bool rules_hold(const struct rules *rules, enum meaning m,
                struct response *response);
/* Returns whether 'ok' recognizes the response by more than its status. */
bool request_declares_success(const struct request *r,
                              struct response *response);
/* Returns the place of an error that no key of the request reads, or NULL. */
const char *request_undeclared_error(const struct request *r,
                                     struct response *response,
                                     const char *mutation);

/* Sets of names are the keys of maps. */
static inline bool
names_has(const json_t *names, const char *name)
{
    return json_object_get(names, name) != NULL;
}

static inline void
names_add(json_t *names, const char *name)
{
    json_object_set_nocheck(names, name, json_true());
}

bool names_meet(const json_t *names, const json_t *others);
json_t *names_sorted(struct mempool *p, const json_t *names); /* as a list */

#endif
