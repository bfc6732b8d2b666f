/* SPDX-License-Identifier: Apache-2.0 */
/*
 * No id is given out twice: all ids that were answered, sorted.
 */
#include "config.h"

#include <stdlib.h>

#include "analyzer/calls/functions.h"
#include "analyzer/engines/exact.h"

/* The ids of a call: its batch, or its result. */
static const uint32_t *
unique_ids_of(const struct calls *c, uint32_t call, uint32_t *ret_count)
{
    *ret_count = c->complete[call] == CALL_OPEN ? 0
                 : c->list[call] == 0           ? 1
                                                : call_list_count(c, call);
    return c->list[call] == 0 ? &c->result[call] : call_list(c, call);
}

/* 'given' is sorted: id << 32 | call.  The repeat that came first is shown. */
static void
unique_ids_look(const struct calls *c, const uint64_t *given, size_t count,
                struct decision *ret)
{
    size_t at = 0;

    for (size_t i = 1; i < count; i++) {
        if (given[i] >> 32 == given[i - 1] >> 32 &&
            (at == 0 || (uint32_t)given[i] < (uint32_t)given[at])) {
            at = i;
        }
    }
    if (at == 0) {
        exact_valid(ret, NULL, 0);
        return;
    }
    const uint32_t core[] = {(uint32_t)given[at - 1], (uint32_t)given[at]};
    exact_invalid(exact_found(ret, FOUND_DUPLICATE_ID), core, 2,
                  c->function[core[1]] == UNIQUE_IDS_INSERT
                      ? "G2: key %s was inserted twice, where each found it "
                        "missing"
                      : "id %s was given out twice",
                  exact_value(c, (uint32_t)(given[at] >> 32)).text);
}

static void
unique_ids_decide(const struct problem *p, struct budget *b,
                  struct decision *ret)
{
    CLEANUP_FREE uint64_t *given = NULL;
    size_t total = 0, at = 0;
    uint32_t count;

    for (uint32_t i = 0; i < p->count; i++) {
        unique_ids_of(p->calls, problem_call(p, i), &count);
        total += count;
    }
    if (exact_expired(b, ret) || !exact_take(b, total * sizeof(*given), ret)) {
        return;
    }
    given = xcalloc(total + 1, sizeof(*given));
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i);
        const uint32_t *ids = unique_ids_of(p->calls, call, &count);

        for (uint32_t k = 0; k < count; k++) {
            given[at++] = (uint64_t)ids[k] << 32 | call;
        }
    }
    if (exact_sort(given, total, b, ret)) {
        unique_ids_look(p->calls, given, total, ret);
    }
    budget_give(b, total * sizeof(*given));
}

const struct engine_ops engine_unique_ids = {
    .name = "unique-ids",
    .description = "no id twice",
    .decide = unique_ids_decide,
};
