/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Signs that a response with a successful status may not be a whole success.
 * They never cause a violation. Each function returns a list of places that a
 * description can declare, which lasts as long as the response.
 *
 * Threads: one response, one thread.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_SIGNS_H
#define ORDEAL_SYSTEMS_REQUESTS_SIGNS_H

#include "systems/requests/response.h"

/* A field of the body, outside lists and at most four maps deep. */
struct field_sign {
    const char *place;
    const char *letters; /* of its name */
    json_t *value;
    const struct field_sign *next;
};

#define SIGNS_EACH_FIELD(f, r)                                                 \
    for (const struct field_sign *f = signs_fields(r); f != NULL; f = f->next)
const struct field_sign *signs_fields(struct response *r);

/* 'mutation' is the function, or NULL for a read, which may return an object
 * whose own status is "failed". It is empty for a step of the setup, which may
 * decline work that is done. May return NULL. */
json_t *signs_of_errors(struct response *r, const char *mutation);
/* 'count' is the number of items so far. */
json_t *signs_of_more_pages(struct response *r, size_t count);

/* These two return one place, or NULL. A polled job says there that it has not
 * succeeded; and /has_more may stand for a missing /hasMore. */
const char *signs_of_unfinished(struct response *r);
const char *signs_of_other_spelling(struct response *r, const char *wanted);

#endif
