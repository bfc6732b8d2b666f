/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "analyzer/calls/decode.h"
#include "analyzer/calls/echo.h"
#include "analyzer/calls/txn.h"

#define ECHO_OTHER_VALUE                                                       \
    "it has another value; if that does not matter: --ignore answer"

static void
echo_mismatch(struct calls *c, uint64_t request, uint64_t response,
              const char *how)
{
    if (c->mismatch != NULL)
        return;
    if (request == response)
        c->mismatch = xasprintf("a response in %s %" PRIu64
                                " does not match its request: %s",
                                calls_unit(c), response, how);
    else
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

/* Returns whether a test of membership is answered [another element, truth]. */
static bool
echo_is_other_element(const struct record *invoke, const struct tree *got)
{
    return tree_is_pair(got) && got->items[1].kind == TREE_BOOL &&
           names_have("contains contains? member", invoke->function) &&
           !echo_fits(invoke->value, &got->items[0]);
}

/* Returns whether the response only reports a status, or adds to the argument.
 */
static bool
echo_is_status(const struct record *invoke, const struct tree *got)
{
    const struct tree *asked = invoke->value;

    if (got->kind == TREE_LIST && asked->kind != TREE_LIST) {
        for (uint32_t i = 0; i < got->count; i++)
            if (echo_fits(asked, &got->items[i]))
                return true;
        return got->count == 0;
    }
    if (tree_is_text(got) &&
        (got->count == 0 || tree_denies(got) ||
         (!tree_is_nil(invoke->key) && echo_fits(invoke->key, got)) ||
         names_have(
             "ok +ok ack acked done success true yes stored written created "
             "updated added queued accepted applied committed",
             got->text)))
        return true;
    return got->kind == TREE_NIL || got->kind == TREE_MAP ||
           (got->kind != asked->kind &&
            (got->kind == TREE_BOOL || got->kind == TREE_KEYWORD));
}

static bool
echo_is_word(const struct tree *t)
{
    int64_t n;

    return tree_is_text(t) && !tree_whole(t, &n);
}

/* Returns whether two texts have their letters and digits at the same places.
 */
static bool
echo_look_alike(const struct tree *a, const struct tree *b)
{
    for (uint32_t i = 0; a->count == b->count && i < a->count; i++) {
        unsigned char x = (unsigned char)a->text[i],
                      y = (unsigned char)b->text[i];

        if (!islower(x) != !islower(y) || !isupper(x) != !isupper(y) ||
            !isdigit(x) != !isdigit(y))
            return false;
    }
    return a->count == b->count;
}

/* Previous values and versions can equal their arguments by chance. */
static void
echo_follow(struct echo_tally *t, const struct tree *asked,
            const struct tree *got)
{
    int64_t n = 0;

    if (t->not_previous && t->not_count)
        return;
    t->not_previous |= t->begun && tree_hash(got, 0) != t->last_argument;
    t->not_count |=
        !tree_whole(got, &n) || n < 0 || (t->begun && n - 1 != t->last_number);
    t->last_argument = tree_hash(asked, 0);
    t->last_number = n;
    t->begun = true;
}

static void
echo_argument(struct echo_tally *t, struct calls *c,
              const struct record *invoke, const struct record *ok)
{
    const struct tree *asked = invoke->value, *got = ok->value;

    if (got->kind == TREE_MAP && asked->kind != TREE_MAP &&
        tree_get(got, "value") != NULL)
        got = tree_get(got, "value");
    echo_follow(t, asked, got);
    if (echo_fits(asked, got)) {
        uint64_t hash = t->varied ? 0 : tree_hash(asked, 0);

        t->first = t->same++ == 0 ? hash : t->first;
        t->varied |= hash != t->first;
    } else if (echo_is_altered(asked, ok->value) ||
               echo_is_other_element(invoke, got)) {
        echo_mismatch(c, invoke->line, ok->line, ECHO_OTHER_VALUE);
    } else if (!echo_is_status(invoke, got)) {
        if (t->different++ == 0) {
            t->lines[0] = invoke->line;
            t->lines[1] = ok->line;
        }
        if (t->text.lines[0] == 0 && echo_is_word(asked) && echo_is_word(got) &&
            memmem(got->text, got->count, asked->text, asked->count) == NULL)
            t->text = (struct echo_text){{invoke->line, ok->line},
                                         value_number(c, got),
                                         echo_look_alike(asked, got)};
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

static bool
echo_was_written(const struct calls *c, uint32_t value)
{
    for (uint32_t i = 0; i < c->count; i++)
        if (c->a[i] == value || c->b[i] == value)
            return true;
    return value == c->initial;
}

/* A value that differs may be a version or a count of rows, so it counts only
 * if most other responses repeat their arguments. A text that nobody wrote
 * needs less, but a function may always return an id or a status of its own. */
void
echo_finish(const struct echoes *e, struct calls *c)
{
    for (const struct echo_tally *t = e->functions;
         t < e->functions + ARRAY_LEN(e->functions); t++) {
        if (t->different > 0 && t->varied && t->same / 2 >= t->different &&
            t->not_previous && t->not_count)
            echo_mismatch(c, t->lines[0], t->lines[1], ECHO_OTHER_VALUE);
        if (t->text.lines[0] != 0 &&
            (t->same >= t->different ||
             (t->different == 1 && t->text.lookalike)) &&
            !echo_was_written(c, t->text.value))
            echo_mismatch(c, t->text.lines[0], t->text.lines[1],
                          ECHO_OTHER_VALUE);
    }
}
