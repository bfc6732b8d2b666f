/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sets that are read as a whole.  What a read shows names every element, so
 * that all calls seem to matter to it.  But whoever explains the set explains
 * each element: the same calls, where a read says only whether the one element
 * was there.  If these contradict each other, they do so in the whole.  So the
 * elements on which the engine's core disagrees are tried one by one, and what
 * is shown is the core of such a history, which is small.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>

#include "analyzer/calls/decode.h"
#include "analyzer/calls/functions.h"
#include "analyzer/explain/element.h"
#include "analyzer/explain/explain.h"
#include "analyzer/models/registry.h"

/* Calls of the core, the last ones, of which elements are taken, and how many
 * are tried. */
#define ELEMENT_CALLS_MAX 64u
#define ELEMENTS_MAX 1024u
/* Smaller histories are looked at as a whole at once. */
#define ELEMENT_PROBLEM_MIN 64u

struct elements {
    uint32_t items[ELEMENTS_MAX], count;
};

static void
elements_add(struct elements *e, uint32_t element)
{
    for (uint32_t i = 0; i < e->count; i++)
        if (e->items[i] == element)
            return;
    if (e->count < ELEMENTS_MAX)
        e->items[e->count++] = element;
}

/* The elements that one of two reads shows and the other does not; lists
 * rise. */
static void
elements_differ(struct elements *e, const struct calls *c, uint32_t x,
                uint32_t y)
{
    const uint32_t *a = call_list(c, x), *b = call_list(c, y);
    uint32_t m = call_list_count(c, x), n = call_list_count(c, y);

    for (uint32_t i = 0, k = 0; i < m || k < n;) {
        if (k == n || (i < m && a[i] < b[k]))
            elements_add(e, a[i++]);
        else if (i == m || b[k] < a[i])
            elements_add(e, b[k++]);
        else
            i++, k++;
    }
}

static void
elements_of_core(struct elements *e, const struct calls *c,
                 const struct decision *d)
{
    uint32_t read = VALUE_ABSENT;

    for (uint32_t i = d->core_count; i-- > 0;) {
        uint32_t call = d->core[i];

        if (d->core_count - i > ELEMENT_CALLS_MAX)
            break;
        if (c->function[call] != SET_READ) {
            elements_add(e, c->a[call]);
            continue;
        }
        if (read != VALUE_ABSENT)
            elements_differ(e, c, read, call);
        read = call;
    }
}

/* The calls as the element sees them: of what a read shows it is left, or
 * nothing. */
static void
element_look(const struct problem *p, uint32_t element, struct calls *c,
             uint32_t *members, struct problem *ret)
{
    const struct calls *whole = p->calls;

    c->lists[1] = 1;
    c->lists[2] = element;
    *ret = (struct problem){.calls = c, .members = members, .key = p->key};
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t call = problem_call(p, i), n = call_list_count(whole, call);
        const uint32_t *list = call_list(whole, call);

        if (whole->function[call] == SET_READ) {
            uint32_t at = model_search(list, n, element);

            c->list[call] = at < n && list[at] == element;
        } else if (whole->a[call] != element) {
            continue;
        }
        members[ret->count++] = call;
    }
}

static bool
element_try(const struct problem *part, struct decision *d, struct budget *b)
{
    struct decision own;
    bool minimal = false;

    engine_decide(&engine_configurations, part, b, &own);
    if (own.verdict == VERDICT_INVALID && explain_shrink(part, &own, b)) {
        free(d->core);
        free(d->core_firm);
        d->core = TAKE(own.core);
        d->core_firm = TAKE(own.core_firm);
        d->core_count = own.core_count;
        while (d->edge_count > 0)
            free(d->edges[--d->edge_count].text);
        minimal = true;
    }
    decision_release(&own);
    return minimal;
}

bool
element_shrink(const struct problem *p, struct decision *d, struct budget *b)
{
    struct calls c = *p->calls;
    uint32_t lists[3] = {0};
    bool minimal = false;

    /* Without a list no read shows anything, or it is an element's already. */
    if (c.model != &model_set || c.list_count == 0 || d->core_count == 0 ||
        p->count < ELEMENT_PROBLEM_MIN)
        return false;
    CLEANUP_FREE struct elements *e = xcalloc(1, sizeof(*e));
    CLEANUP_FREE uint32_t *list = xcalloc((size_t)c.count + 1, sizeof(*list));
    CLEANUP_FREE uint32_t *members =
        xcalloc((size_t)p->count + 1, sizeof(*members));

    c.lists = lists;
    c.list_count = 0;
    c.list = list;
    elements_of_core(e, p->calls, d);
    for (uint32_t i = 0; i < e->count && !minimal && !budget_expired(b); i++) {
        struct problem part;

        element_look(p, e->items[i], &c, members, &part);
        minimal = element_try(&part, d, b);
    }
    return minimal;
}
