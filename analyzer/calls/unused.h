/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of a call that its model did not use (struct call, 'used').  Each
 * is shown to mean nothing, or is listed as unjudged (unjudged.h).
 *
 * Threads: as calls.h.
 */
#ifndef ORDEAL_ANALYZER_CALLS_UNUSED_H
#define ORDEAL_ANALYZER_CALLS_UNUSED_H

#include "analyzer/calls/model.h"

struct unused;

/* Two integers that are equal: the usual case, decided without a call. */
static inline bool
unused_same_int(const struct tree *a, const struct tree *b)
{
    return a != NULL && a->kind == TREE_INT && b->kind == TREE_INT &&
           a->integer == b->integer;
}

/* The same of pairs: a compare-and-set repeats its own. */
static inline bool
unused_echoes(const struct tree *a, const struct tree *b)
{
    if (a->kind != TREE_LIST)
        return unused_same_int(a, b);
    return b->kind == TREE_LIST && a->count == 2 && b->count == 2 &&
           unused_same_int(&a->items[0], &b->items[0]) &&
           unused_same_int(&a->items[1], &b->items[1]);
}

/* False: unused_look would find nothing.  'ok' is the completion if the call
 * succeeded, else NULL. */
static inline bool
unused_possible(const struct calls *c, const struct record *invoke,
                const struct record *ok, uint8_t used)
{
    if (((used & USED_VALUE) == 0 && invoke->value->kind != TREE_NIL) ||
        ((used & USED_KEY) == 0 && invoke->key != NULL))
        return true;
    if (ok == NULL)
        return false;
    return ((used & USED_ANSWER) == 0 &&
            (c->unread.allowed ||
             (ok->value->kind != TREE_NIL &&
              !unused_echoes(invoke->value, ok->value)))) ||
           (ok->key != NULL && !unused_same_int(invoke->key, ok->key));
}

/* Looks at one call, which began at rank 'began' and has just ended.  *u is
 * made when it is first needed.  May set invoke->unsure and invoke->object. */
void unused_look(struct unused **u, struct calls *c, struct record *invoke,
                 const struct record *ok, const struct call *call,
                 uint32_t began);

/* After the last call; 'u' may be NULL. */
void unused_settle(struct unused *u, struct calls *c);
void unused_free(struct unused *u);

#endif
