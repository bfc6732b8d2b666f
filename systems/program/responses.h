/* SPDX-License-Identifier: Apache-2.0 */
/* What the HTTP response to an attempt says about the declared request. */
#ifndef ORDEAL_SYSTEMS_PROGRAM_RESPONSES_H
#define ORDEAL_SYSTEMS_PROGRAM_RESPONSES_H

#include "systems/client.h"

/* The later ones are more likely a mistake in the description. */
enum response_fit {
    RESPONSE_EXPECTED,   /* declared, "try again later", or not HTTP */
    RESPONSE_ERROR,      /* an internal error, or a redirect */
    RESPONSE_UNDECLARED, /* a refusal that may depend on the server's state */
    RESPONSE_MISREAD,    /* a success that does not look as declared */
    RESPONSE_REJECTED,   /* for the request's form or credentials */
};

static inline enum response_fit
response_fit(const struct attempt_result *r)
{
    int status = r->http_status;

    if (r->kind == EVENT_OK || r->duplicate)
        return RESPONSE_EXPECTED;
    if (status == 401)
        return RESPONSE_REJECTED;
    if (status < 300)
        return r->misread ? RESPONSE_MISREAD : RESPONSE_EXPECTED;
    if (status == 408 || status == 425 || status == 429 || status > 501 ||
        (r->kind == EVENT_FAIL && !r->misread))
        return RESPONSE_EXPECTED;
    if (status == 400 || status == 403 || status == 405 || status == 415 ||
        status == 501)
        return RESPONSE_REJECTED;
    return status < 400 || status == 500 ? RESPONSE_ERROR : RESPONSE_UNDECLARED;
}

#endif
