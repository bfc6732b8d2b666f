/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the searches for an order of a queue and of a stack share, whose values
 * may be put in again and again:
 *
 *   line     the answered calls, and which of them an order has so far
 *   spare    calls without an answer, which an order has when they help
 *   places   where a search was; what follows depends on nothing else
 *
 * Threads: no state of its own.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_EXACT_PLACES_H
#define ORDEAL_ANALYZER_ENGINES_EXACT_PLACES_H

#include "analyzer/engines/exact.h"
#include "analyzer/engines/search/space.h"

/* ---- answered calls ---- */

struct line_call {
    uint32_t call, value, begin, end;
    uint32_t kind; /* the searcher's own */
};

struct line {
    struct line_call *calls; /* in the order of invocation */
    uint32_t count;
    uint32_t first;         /* the first one that is not used */
    struct exact_list used; /* those used after it, rising */
    /* By line_look: */
    uint32_t until;         /* the first answer of those not used */
    struct exact_list next; /* those that may come next, rising */
};

void line_release(struct line *l);
/* Uses one more of the calls. */
void line_use(struct line *l, uint32_t i);
/* Finds 'until' and 'next': calls not used, invoked before any of them had to
 * be over. */
void line_look(struct line *l);
/* Of calls that do the same, the one that ends first may go first: whether
 * another of the next ones can come as early, not before 'at', and ends
 * earlier. */
bool line_is_worse(const struct line *l, uint32_t i, uint32_t at);

/* ---- calls without an answer ---- */

/* What an open removal does, in place of a value. */
#define SPARE_REMOVAL VALUE_NIL

struct spare {
    const struct calls *calls;
    struct exact_list open; /* by what they do, then by invocation */
    struct exact_list used; /* pairs: what, and how many; rising */
};

void spare_release(struct spare *s);
/* Sorts the open calls: one of function 0 puts its value in, another removes.
 */
void spare_sort(struct spare *s);
/* The first one that does this and is not used; EXACT_NONE. */
uint32_t spare_next(const struct spare *s, uint32_t what);
void spare_use(struct spare *s, uint32_t what);
/* When the latest of those used was invoked; 0: none is. */
uint32_t spare_begun(const struct spare *s);

/* ---- places ---- */

/* A place is some words, and pairs as in spare.used; a place with the same
 * words and no more in its pairs makes another one needless. */
struct place {
    uint32_t at, same, count, hash;
    uint32_t next, rank; /* of one that waits */
};

struct places {
    struct budget *budget;
    struct place *items;
    uint32_t count, cap;
    uint32_t *words, word_count, word_cap;
    uint32_t *table, table_cap; /* of items, or EXACT_NONE */
    struct exact_list waiting;  /* lists of places, by how far they are */
    uint32_t reached;           /* a rank until which there is an order */
};

void places_clear(struct places *s);
void places_release(struct places *s);
/* The number of a place that makes this one needless, or of this one, with
 * *ret_new set.  EXACT_NONE: the budget has no room for it. */
uint32_t places_enter(struct places *s, const struct exact_list *words,
                      uint32_t same, bool *ret_new);

static inline const uint32_t *
places_words(const struct places *s, uint32_t place)
{
    return s->words + s->items[place].at;
}

/* To go on from there when all that are less far were gone on from.  Of places
 * that used as few open calls the lower ranks come first. */
void places_put_off(struct places *s, uint32_t place, uint32_t far,
                    uint32_t rank);

/* ---- the search ---- */

/* It goes from answer to answer with a few places at a time, those that used
 * the fewest open calls, and, if none of them comes to the end, with more. */
struct places_search {
    const char *what; /* a "queue" */
    /* What was known at rank 'end'; returns how far an order of it goes. */
    uint32_t (*load)(void *arg, uint32_t end);
    /* Puts off the first place, and those that can follow one.  False: there is
     * no room. */
    bool (*begin)(void *arg);
    bool (*go_on)(void *arg, uint32_t place);
    /* VALID, with the order that led to the last place: to exact_valid. */
    void (*order)(void *arg, uint32_t last);
};

/* INVALID has all calls up to the first rank at which there is no order. */
void places_decide(const struct problem *p, struct places *s,
                   struct decision *ret, const struct places_search *search,
                   void *arg);

#endif
