/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which live calls can matter to the call that is answered now.
 *
 * Where one problem has many keys, most open calls are about others than the
 * answered call, and whether they have happened is a question for later: used
 * now, they would multiply the configurations (one of them may have happened or
 * not, and so may the next).  So the search asks, of a state and an answered
 * call, which calls are to be tried: those that touch a key of that call, and
 * those that touch a key of one of these, unless the model says that they have
 * to wait for others first.  Every way to the answer that uses further calls
 * can be changed so that it uses these first, and those later or not at all:
 * the persistent sets of partial order reduction (P. Godefroid, "Partial-order
 * methods for the verification of concurrent systems", 1996), or A. Valmari's
 * stubborn sets (1990), with the answered call as what is to be reached.
 *
 * What is right for calls that share keys or not, a model says (struct
 * model_apart); without that nothing is put off.
 *
 *   reach_make ---> reach_come, reach_go ---> reach_from ---> reach.found
 *
 * Threads: none; one belongs to one search.
 */
#ifndef ORDEAL_ANALYZER_ENGINES_SEARCH_REACH_H
#define ORDEAL_ANALYZER_ENGINES_SEARCH_REACH_H

#include "analyzer/engines/search/live.h"

struct reach_entry {
    uint32_t bit, next;
};

struct reach {
    const struct window *w;
    struct live_calls *live;
    struct budget *b;
    void *apart; /* the model's; NULL: everything is to be tried */
    uint32_t *keys, key_count, key_cap;
    uint32_t *heads;  /* per key: entries */
    uint32_t *marks;  /* per key and then per bit: the last question */
    uint32_t *wanted; /* keys still to be looked at */
    uint32_t wanted_count, question, bit_count;
    uint32_t *touched; /* room for the keys of one call */
    struct reach_entry *entries;
    uint32_t entry_count, entry_cap, entry_free;
    struct live_list found; /* bits */
};

/* False: memory.  Without model_apart, or when the model cannot say anything of
 * this problem, 'apart' is NULL and nothing below is to be called. */
bool reach_make(struct reach *r, const struct window *w, struct budget *b);
void reach_release(struct reach *r);

/* Before the first event: of a search that begins, or begins anew. */
void reach_reset(struct reach *r, struct live_calls *live);

/* The call with this bit came to live (after live_add; false: memory), or
 * goes (before live_remove). */
bool reach_come(struct reach *r, uint32_t bit);
void reach_go(struct reach *r, uint32_t bit);

/* Fills 'found' with the calls with effect and open ones that are to be tried
 * in 'state' to come to the answer of 'target'; they may be illegal there.
 * False: memory. */
bool reach_from(struct reach *r, struct space *space, uint32_t state,
                uint32_t target);

/* The state as the model sees it, until the next step. */
struct model_state reach_state(const struct space *space, uint32_t state);

/* model_apart, hopeless and no_worse. */
bool reach_hopeless(const struct reach *r, const struct space *space,
                    uint32_t state, uint32_t target);
bool reach_no_worse(const struct reach *r, const struct space *space,
                    uint32_t x, uint32_t y);

/* Adds the calls to a core that the model looked ahead at; false: memory. */
void reach_core(const struct reach *r, struct decision *ret);

#endif
