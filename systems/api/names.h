/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the name of a field says about its values. Schemas give types, but only
 * names tell an id from an amount.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_SYSTEMS_API_NAMES_H
#define ORDEAL_SYSTEMS_API_NAMES_H

#include "systems/requests/text.h"

enum field_role : unsigned char {
    FIELD_OTHER,
    FIELD_ID,         /* names an object, and a server may choose it */
    FIELD_NAME,       /* names an object, and clients usually choose it */
    FIELD_PARTY,      /* may be the id of any object: "from", "parent" */
    FIELD_REVISION,   /* of an object or a store */
    FIELD_CONTENT,    /* is stored, and names nothing */
    FIELD_LIFETIME,   /* is long, so that nothing expires in a trial */
    FIELD_ADDRESS,    /* a server might connect to it */
    FIELD_UNWANTED,   /* makes a call wait, page, or do nothing */
    FIELD_KEY,        /* an idempotency key */
    FIELD_REQUEST_ID, /* may be one, or only for tracing */
};

struct field_name {
    enum field_role role;
    const char *noun;   /* "order" for "orderId" and "orders"; "" for "id" */
    const char *suffix; /* of an id, a name or a revision; otherwise "" */
};

struct field_name names_read_field(struct mempool *p, const char *name);

/* Returns "get order id" for "getOrderID" and "/get/order_id". */
const char *names_split(struct mempool *p, const char *name);
/* Returns whether two lists of words have one in common. */
bool names_share(const char *words, const char *others);
/* Returns the last word that is not among 'skipped', in the singular, or "". */
const char *names_last_noun(struct mempool *p, const char *words,
                            const char *skipped);

#endif
