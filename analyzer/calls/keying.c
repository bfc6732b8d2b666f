/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keys within values: jepsen.independent gives each client's value as a pair
 * [key value], reads and removals ask with [key nil].  Others invoke these
 * with the key alone, and answer with the value, or with both.
 *
 * One pair may as well be a value of two elements; a history that has nothing
 * else is taken for one with keys.  The first value that is no pair says that
 * none was a key: what went before is then wrong, and the history has to be
 * read again (KEYING_WRONG).
 *
 * Failure modes: a history with a [key nil] and with values that are no pairs
 * can be neither, and is refused; but for models whose answers say it
 * (pairs_in_answers).
 */
#include "config.h"

#include <string.h>

#include "analyzer/calls/keying.h"
#include "analyzer/formats/names.h"
#include "analyzer/formats/values.h"

static bool
keying_is_pair(const struct tree *t)
{
    return t->kind == TREE_LIST && t->count == 2;
}

/* [key list], and not two elements: those are single values, or pairs. */
static bool
keying_is_answer(const struct tree *t)
{
    return keying_is_pair(t) && t->items[0].kind != TREE_LIST &&
           (t->items[1].kind == TREE_LIST || t->items[1].kind == TREE_NIL);
}

/* Its value is a pair without any key. */
static bool
keying_compares(const char *function)
{
    return names_have(NAMES_CAS, function);
}

/* [key from to], as some write a compare-and-set. */
static bool
keying_is_triple(const struct record *r)
{
    return r->value->kind == TREE_LIST && r->value->count == 3 &&
           keying_compares(r->function);
}

static bool
keying_asks(const struct tree *pair, const char *function)
{
    return pair->items[1].kind == TREE_NIL && !keying_compares(function);
}

static bool
keying_names(const struct record *r)
{
    return r->value->kind != TREE_NIL && r->value->kind < TREE_LIST &&
           names_have(NAMES_READ " delete del dequeue deq pop", r->function);
}

static int
keying_mixed(const char *function, struct error *err)
{
    return error_set(err, ERROR_CONFIG,
                     "function '%.64s': some values are [key value] and some "
                     "are not",
                     function);
}

static int
keying_invoke(uint8_t *keying, bool in_answers, const struct record *r,
              struct error *err)
{
    bool pair = keying_is_triple(r) || (keying_is_pair(r->value) &&
                                        (keying_is_pair(&r->value->items[1]) ||
                                         !keying_compares(r->function)));
    bool asks = pair && !in_answers && keying_asks(r->value, r->function);

    if (*keying == KEYING_UNSEEN)
        *keying = pair ? KEYING_PAIRS : KEYING_BARE;
    if (*keying == KEYING_BARE)
        return asks ? keying_mixed(r->function, err) : 0;
    if (!pair) {
        if (*keying != KEYING_SURE)
            *keying = KEYING_WRONG;
        return keying_mixed(r->function, err);
    }
    if (asks && *keying != KEYING_NAMED)
        *keying = KEYING_SURE;
    return 0;
}

/* What a read of [key nil] was answered with is no pair. */
static int
keying_answer(uint8_t *keying, bool in_answers, const struct record *r,
              struct error *err)
{
    if (in_answers && r->value->kind == TREE_NIL)
        return 0;
    if (in_answers)
        *keying = KEYING_WRONG;
    return error_set(err, ERROR_CONFIG,
                     "function '%.64s': the call has a key, but its answer is "
                     "not a pair [key value]",
                     r->function);
}

int
keying_split(uint8_t *keying, bool in_answers, const struct record *r,
             const struct record *invoke, struct keyed_record *ret,
             struct error *err)
{
    bool answers = invoke != NULL && r->type == RECORD_OK &&
                   invoke->value->kind == TREE_NIL;

    if (invoke == NULL && *keying != KEYING_BARE && !in_answers &&
        keying_names(r)) {
        *keying = KEYING_NAMED;
        ret->rest = (struct tree){.kind = TREE_NIL};
        ret->record = *r;
        ret->record.key = r->value;
        ret->record.value = &ret->rest;
        return 1;
    }
    if (invoke == NULL && keying_invoke(keying, in_answers, r, err) < 0)
        return -1;
    if (*keying == KEYING_BARE)
        return 0;
    if (answers && *keying == KEYING_NAMED && invoke->key != NULL &&
        (!keying_is_pair(r->value) ||
         tree_hash(r->value->items, 0) != tree_hash(invoke->key, 0)))
        return 0;
    if (keying_is_triple(r)) {
        ret->rest = *r->value;
        ret->rest.items++;
        ret->rest.count--;
        ret->record = *r;
        ret->record.key = &r->value->items[0];
        ret->record.value = &ret->rest;
        return 1;
    }
    if (answers && in_answers ? keying_is_answer(r->value)
                              : keying_is_pair(r->value)) {
        ret->record = *r;
        ret->record.key = &r->value->items[0];
        ret->record.value = &r->value->items[1];
        return 1;
    }
    return answers ? keying_answer(keying, in_answers, r, err) : 0;
}
