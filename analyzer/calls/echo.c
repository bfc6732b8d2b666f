/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>

#include "analyzer/calls/decode.h"
#include "analyzer/calls/echo.h"
#include "analyzer/calls/txn.h"

#define ECHO_OTHER_VALUE                                                       \
    "it has another value; if that does not matter: --ignore answer"

static void
echo_mismatch(struct calls *c, uint64_t request, uint64_t response,
              const char *how)
{
    if (c->mismatch == NULL)
        c->mismatch =
            xasprintf("the response in %s %" PRIu64
                      " does not match its request in %s %" PRIu64 ": %s",
                      calls_unit(c), response, calls_unit(c), request, how);
}

/* A request may leave a part open, for the client or the system to choose. */
static bool
echo_fits(const struct tree *asked, const struct tree *got)
{
    if (tree_is_nil(asked) || got == NULL)
        return tree_is_nil(asked);
    if (asked->kind == TREE_INT && got->kind == TREE_INT)
        return asked->integer == got->integer;
    if (tree_is_pair(asked) && tree_is_pair(got))
        return echo_fits(&asked->items[0], &got->items[0]) &&
               echo_fits(&asked->items[1], &got->items[1]);
    return tree_hash(asked, 0) == tree_hash(got, 0);
}

/* Returns the initial of a micro-operation: read, write, append, send or poll.
 */
static char
echo_step_kind(const struct tree *step)
{
    const struct tree *name = txn_part(step, 0);

    return name != NULL && tree_is_text(name) ? name->text[0] : '\0';
}

/* Returns how a micro-operation differs, or NULL. */
static const char *
echo_step(const struct tree *asked, const struct tree *got)
{
    const struct tree *value = txn_part(got, 2);
    char kind = echo_step_kind(asked);

    if (kind != echo_step_kind(got))
        return "a micro-operation has another function";
    if (kind != 'p' && !echo_fits(txn_part(asked, 1), txn_part(got, 1)))
        return "a micro-operation has another key";
    if (kind == 'r' || kind == 'p' || echo_fits(txn_part(asked, 2), value) ||
        (kind == 's' && echo_fits(txn_part(asked, 2), tree_item(value, 1))))
        return NULL;
    return "a micro-operation writes another value";
}

/* Reads that follow each other may come back in any order. */
static bool
echo_has_read(const struct tree *asked, const struct tree *got, uint32_t at)
{
    uint32_t i = at;

    while (i > 0 && echo_step_kind(&asked->items[i - 1]) == 'r')
        i--;
    for (; i < asked->count && echo_step_kind(&asked->items[i]) == 'r'; i++)
        if (echo_step(&asked->items[at], &got->items[i]) == NULL)
            return echo_step_kind(&got->items[at]) == 'r' &&
                   echo_step_kind(&asked->items[at]) == 'r';
    return false;
}

static const char *
echo_transaction(const struct tree *asked, const struct tree *got)
{
    if (got->count != asked->count)
        return got->count < asked->count ? "it omits a micro-operation"
                                         : "it adds a micro-operation";
    for (uint32_t i = 0; i < asked->count; i++) {
        const char *how = echo_step(&asked->items[i], &got->items[i]);

        if (how != NULL && !echo_has_read(asked, got, i))
            return how;
    }
    return NULL;
}

/* Returns whether the response can only be an altered copy of the argument: a
 * pair of the same types, or a transfer. */
static bool
echo_is_altered(const struct tree *asked, const struct tree *got)
{
    static const char *const fields[] = {"from", "to", "amount"};

    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        const struct tree *x = tree_get(asked, fields[i]),
                          *y = tree_get(got, fields[i]);

        if (x != NULL && y != NULL && x->kind == y->kind && !echo_fits(x, y))
            return true;
    }
    return tree_is_pair(asked) && tree_is_pair(got) &&
           asked->items[0].kind == got->items[0].kind &&
           asked->items[1].kind == got->items[1].kind;
}

/* A single value that differs may be a version or a count of rows, so it counts
 * only if the function's other responses repeat their arguments. */
static void
echo_argument(struct echo_tally *t, struct calls *c,
              const struct record *invoke, const struct record *ok)
{
    if (echo_fits(invoke->value, ok->value)) {
        uint64_t hash = t->varied ? 0 : tree_hash(invoke->value, 0);

        t->first = t->same++ == 0 ? hash : t->first;
        t->varied |= hash != t->first;
    } else if (echo_is_altered(invoke->value, ok->value)) {
        echo_mismatch(c, invoke->line, ok->line, ECHO_OTHER_VALUE);
    } else if (invoke->value->kind == ok->value->kind &&
               ok->value->kind != TREE_MAP && t->different++ == 0) {
        t->lines[0] = invoke->line;
        t->lines[1] = ok->line;
    }
}

void
echo_compare(struct echoes *e, struct calls *c, const struct record *invoke,
             const struct record *ok, const struct call *call)
{
    const struct tree *asked = invoke->value, *got = ok->value;
    const char *how = NULL;

    if (!tree_is_nil(ok->key) && !echo_fits(invoke->key, ok->key) &&
        !tree_is(ok->key, "") && !names_listed(c->reading.ignore, "key"))
        how = "it has another key; if that does not matter: --ignore key";
    else if (tree_is_nil(asked) || tree_is_nil(got))
        return;
    else if (got->kind == TREE_LIST &&
             echo_step_kind(tree_item(asked, 0)) != '\0')
        how = echo_transaction(asked, got);
    else if (!names_listed(c->reading.ignore, "answer") && !c->from_empty &&
             ((call->used & USED_ANSWER) == 0 ||
              tree_get(asked, "amount") != NULL ||
              (model_has_transactions(c->model) &&
               !names_have(NAMES_READ, invoke->function))))
        echo_argument(&e->functions[call->function], c, invoke, ok);
    if (how != NULL)
        echo_mismatch(c, invoke->line, ok->line, how);
}

void
echo_finish(const struct echoes *e, struct calls *c)
{
    for (const struct echo_tally *t = e->functions;
         t < e->functions + ARRAY_LEN(e->functions); t++)
        if (t->different > 0 && t->varied && t->same / 2 >= t->different)
            echo_mismatch(c, t->lines[0], t->lines[1], ECHO_OTHER_VALUE);
}
