/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Why an attempt has no result, and what is certain about its effect. It is an
 * outcome, never an error of the harness. A function that can end an attempt
 * takes 'struct trouble *t' last, and fills it when it returns -1 or NULL.
 */
#ifndef ORDEAL_SYSTEMS_REQUESTS_TROUBLE_H
#define ORDEAL_SYSTEMS_REQUESTS_TROUBLE_H

#include "base/cleanup.h"

/* The driver shortens the text further, after it has masked secrets. */
constexpr size_t TROUBLE_TEXT_SIZE = 4400;

/* Flags. Without TROUBLE_FAILED, the attempt may have taken effect. */
enum trouble_kind : unsigned {
    TROUBLE_UNKNOWN = 0,
    TROUBLE_FAILED = 1 << 0,    /* it certainly had no effect, and never will */
    TROUBLE_FINAL = 1 << 1,     /* of a failure: a retry would fail too */
    TROUBLE_MISREAD = 1 << 2,   /* the response does not fit the description */
    TROUBLE_TRANSIENT = 1 << 3, /* of a misread: an outage can cause it */
    TROUBLE_OVER_LIMIT = 1 << 4, /* a limit of Ordeal's own; adds its prefix */
    TROUBLE_CONFLICT = 1 << 5,   /* of a failure: the version was outdated */
};

struct trouble {
    unsigned kind;
    char text[TROUBLE_TEXT_SIZE];
};

/* These return -1. An argument may be the trouble's own text. */
int trouble_set(struct trouble *t, unsigned kind, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
/* Makes it definite, because the request that takes effect was not sent. */
int trouble_before_effect(struct trouble *t, const char *prefix);
/* Makes it indefinite, because that request was sent. */
int trouble_after_effect(struct trouble *t);

#endif
