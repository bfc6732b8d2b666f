/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of the engine, from the top:
 *
 *   engine.c     a client and its attempts
 *   steps.c      an operation of several requests
 *   perform.c    the request that takes effect; writes by version
 *   whole.c      a request whose result is its whole response
 *   follow.c     pages and polling
 *   interpret.c  from a response to a result
 *   setup.c      the option 'setup', and captures
 *   login.c      the option 'login', and cookies
 *   issued.c     the secrets that servers issue
 *   transmit.c   one request and its record
 *   shared.c     the files that the clients of a cluster share
 *
 * A function that returns -1 or NULL has ended the attempt, and e->trouble says
 * why. What it returns lives in e->now.pool. 'values' has the values of
 * placeholders, and only those of a mutation have "operation".
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_ENGINE_INTERNAL_H
#define ORDEAL_SYSTEMS_REQUESTS_ENGINE_INTERNAL_H

#include "base/clock.h"
#include "base/json-get.h"
#include "systems/requests/engine.h"
#include "systems/requests/request.h"

/* A response with its declared meaning, which is not a failure. */
struct reply {
    enum meaning meaning;
    struct response *response;
};

struct attempt {
    struct mempool pool;
    const json_t *question;
    const char *function;
    const json_t *stock; /* its entry in functions.yaml; NULL: a user's */
    int64_t deadline_ns, hang_up_ns;
    json_t *facts;             /* further keys of the answer */
    const char *url;           /* of the last request */
    struct response *accepted; /* the response before it polled */
    struct reply last;         /* of perform_exchange() */
    unsigned doubt_count;
    /* The Set-Cookie lines of an operation of several requests, and their jar.
     */
    json_t *own_lines, *own_jar;
};

struct engine {
    struct mempool pool;
    const json_t *greeting, *options;
    const char *capability; /* NULL: it asks for the status */
    const char *session;    /* the shared directory; NULL: none */
    struct transport_setting setting;
    struct transport_tls tls;
    void *transport;

    struct request_context context;
    struct request_map requests;
    struct shared_requests shared;
    json_t *captured;  /* the names of all captures */
    json_t *followed;  /* the names with which paths begin */
    const char *basic; /* the credentials in base64, or NULL */

    json_t *logins, *jars; /* by node */
    json_t *pauses;        /* by node: what its Retry-After asked for */
    json_t *prepared;      /* the results of 'setup', by their files' names */
    json_t *varying;       /* the captures that differ between objects */
    json_t *versions;      /* those that were read, by key and value */
    json_t *proven;        /* the functions whose place has held integers */
    json_t *marks;         /* see shared_mark() */
    /* "failed": the operation of the last request, if that had no effect.
     * "versioned": the last operation that sent a version. */
    json_t *operations;
    unsigned secret_changes;

    struct attempt now;
    struct trouble trouble;
    struct trouble doubt; /* why the attempt's success may be none */
};

/* Ends the attempt, and is NULL. */
#define ENGINE_STOP(e, ...) (trouble_set(&(e)->trouble, __VA_ARGS__), nullptr)

/* Returns the time until the attempt's deadline, and at least 1 ms. */
int64_t engine_left_ns(const struct engine *e);
/* Returns 32 random hexadecimal digits. */
json_t *engine_random_id(struct engine *e);
/* Returns a list among the facts. */
json_t *engine_fact_list(struct engine *e, const char *key);

/* Returns whether this status of an error is not about the moment. */
static inline bool
engine_is_rejection(int64_t status)
{
    return status >= 300 && status < 500 && status != 408 && status != 429;
}

/* ---- steps.c, perform.c ---- */

json_t *steps_run(struct engine *e, struct request *r, json_t *values);

json_t *perform(struct engine *e, struct request *r, json_t *values);
[[nodiscard]] int perform_exchange(struct engine *e, const struct request *r,
                                   json_t *values, struct reply *ret);
json_t *perform_without_key(struct engine *e, const json_t *values);

/* ---- whole.c ---- */

json_t *whole_exchange(struct engine *e, const struct request *r,
                       json_t *values);

/* ---- follow.c ---- */

/* Replaces the first response with the job's last one. */
[[nodiscard]] int follow_job(struct engine *e, const struct poll *poll,
                             json_t *values, struct reply *reply);
/* Returns the items of all pages, and the number of responses. */
json_t *follow_pages(struct engine *e, const struct request *r, json_t *values,
                     struct response *first, size_t *ret_count);

/* ---- interpret.c ---- */

json_t *interpret(struct engine *e, const struct request *r,
                  struct reply reply);
json_t *interpret_duplicate(struct engine *e, const struct request *r,
                            struct reply reply);
void interpret_last_page(struct engine *e, const struct request *r,
                         struct response *response, const json_t *result);
/* A missing place that is optional gives null. */
json_t *interpret_place(struct engine *e, struct response *response,
                        const char *place, bool optional);
bool interpret_is_refusal(const json_t *result);

/* ---- setup.c ---- */

/* Returns the values, with what 'setup' has captured for them. */
json_t *setup_prepare(struct engine *e, json_t *values);
/* Refuses a request that would be the same for all keys. */
[[nodiscard]] int setup_require_own_object(struct engine *e,
                                           const struct request *r,
                                           const json_t *values);
/* Takes each capture from the first response that has it. 'other' may be NULL.
 */
json_t *setup_capture(struct engine *e, const struct request *step,
                      struct response *response, struct response *other);
[[nodiscard]] int setup_require_success(struct engine *e,
                                        const struct request *step,
                                        struct response *response);

/* ---- login.c ---- */

/* Sends the request as a user that is logged in. 'url' may replace its path. */
struct response *login_send(struct engine *e, const struct request *r,
                            json_t *values, const char *url);

/* ---- issued.c ---- */

void issued_hide(struct engine *e, const json_t *secrets);
void issued_hide_short_lived(struct engine *e, const json_t *secrets);
/* These append to a list. In a login's response, more names are credentials. */
void issued_find_fields(struct response *r, bool of_login, json_t *found);
void issued_find_captured(const struct request *step, struct response *r,
                          json_t *found);
/* 'known' has the names of cookies that are credentials. */
void issued_find_cookies(struct engine *e, struct response *r,
                         const json_t *known, json_t *found);

/* ---- transmit.c ---- */

struct transmission {
    const struct request *request;
    json_t *values;
    const json_t *jars[2];
    const char *url;   /* replaces the request's path, or NULL */
    const char *basic; /* see struct engine */
    /* Its body is not recorded, nor that of a response that is no error. */
    bool is_private;
};

struct response *transmit(struct engine *e, const struct transmission *t);
/* Returns a link of the last response as an absolute URL. */
const char *transmit_resolve(struct engine *e, const char *link);
/* The same, but a link to the node that gave it becomes a path, which any node
 * can then get. */
json_t *transmit_resolve_captured(struct engine *e, const char *link);

/* ---- shared.c ---- */

/* Returns an open file of the directory, or -1. With 'lock', other clients wait
 * for it until it is closed. */
[[nodiscard]] int shared_open(struct engine *e, const char *name, bool lock);
void shared_close(const int *fd); /* for CLEANUP */
const char *shared_read(struct engine *e, int fd);
/* Appends the prefix and the value. */
[[nodiscard]] int shared_write(struct engine *e, int fd, const char *prefix,
                               const json_t *value);
/* Returns what a client has stored under the name, unless its "id" is
 * 'refused'. Otherwise it stores what 'make' returns. */
json_t *shared_once(struct engine *e, const char *name, const char *refused,
                    json_t *(*make)(struct engine *, void *), void *argument);
/* A mark lasts for all clients. */
void shared_mark(struct engine *e, const char *name);
bool shared_is_marked(struct engine *e, const char *name);

#endif
