/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Accounts between which money is moved and which are read all at once: no
 * read may see money appear or vanish.  Reads need not be the latest, so there
 * is no sequential model: exact engines only.
 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/models/registry.h"
#include "base/map.h"

static enum decoded
bank_decode_transfer(struct calls *c, const struct record *invoke,
                     const struct record *end, struct call *ret,
                     struct error *err)
{
    const struct tree *from = tree_get(invoke->value, "from");
    const struct tree *to = tree_get(invoke->value, "to");
    const struct tree *amount = tree_get(invoke->value, "amount");
    CLEANUP(model_words_release) struct model_words w = {0};
    int64_t n;

    if (from == NULL || to == NULL || amount == NULL ||
        !value_to_int(c, value_number(c, amount), &n)) {
        return model_bad_value(c, invoke,
                               "its value must be {from, to, amount}", err);
    }
    model_words_add(&w, value_number(c, from));
    model_words_add(&w, value_number(c, to));
    model_words_add(&w, value_number(c, amount));
    ret->list = model_words_list(c, &w);
    /* The total is the same whether or not it took effect. */
    ret->used |= USED_ANSWER;
    return model_plain_end(end);
}

static bool
bank_is_balance(struct calls *c, const struct tree *t)
{
    int64_t n;

    return t->kind < TREE_LIST && value_to_int(c, value_number(c, t), &n);
}

/* {account balance}, the pairs [account balance], or balances in order. */
static enum decoded
bank_decode_read(struct calls *c, const struct record *invoke,
                 const struct record *end, struct call *ret, struct error *err)
{
    const struct tree *all = end == NULL ? NULL : end->value;
    CLEANUP(model_words_release) struct model_words w = {0};
    bool good = true;

    if (model_ended(end) != ENDED_OK || tree_is_nil(all)) {
        return DECODED_DROP;
    }
    ret->used |= USED_ANSWER;
    if (invoke->value->kind >= TREE_LIST && all->kind >= TREE_LIST &&
        invoke->value->count == all->count) {
        ret->used |= USED_VALUE;
        ret->a = all->count;
    }
    good = all->kind == TREE_MAP || all->kind == TREE_LIST;
    for (uint32_t i = 0; good && i < all->count; i++) {
        bool map = all->kind == TREE_MAP;
        const struct tree account = {.kind = TREE_INT, .integer = i};
        const struct tree *asked = tree_item(invoke->value, i);
        const struct tree alone[2] = {
            asked != NULL && asked->kind != TREE_NIL ? *asked : account,
            all->items[i]};
        const struct tree *pair = map ? &all->items[2 * i]
                                  : bank_is_balance(c, &alone[1])
                                      ? alone
                                      : all->items[i].items;

        good = map || pair == alone || tree_is_pair(&all->items[i]);
        if (good) {
            model_words_add(&w, model_value_or_nil(c, &pair[0]));
            model_words_add(&w, model_value_or_nil(c, &pair[1]));
        }
    }
    ret->list = model_words_list(c, &w);
    return good ? DECODED_CALL
                : model_bad_value(c, end, "a read answers no map of balances",
                                  err);
}

static enum decoded
bank_decode(struct calls *c, const struct record *invoke,
            const struct record *end, struct call *ret, struct error *err)
{
    if (!model_named_function(c, invoke, NULL, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    model_record_key(c, invoke, ret);
    return ret->function == BANK_TRANSFER
               ? bank_decode_transfer(c, invoke, end, ret, err)
               : bank_decode_read(c, invoke, end, ret, err);
}

/* A read that names its accounts must name all: only their total is fixed. */
static void
bank_prepare(struct calls *c)
{
    struct map accounts = {0}, counts = {0};
    uint32_t first = 0;

    while (first < c->count && c->a[first] == VALUE_ABSENT) {
        first++;
    }
    for (uint32_t i = 0; first < c->count && i < c->count; i++) {
        bool read = c->function[i] == BANK_READ;

        for (uint32_t k = 0; k < (read ? call_list_count(c, i) : 2);
             k += read ? 2 : 1) {
            uint32_t *seen = map_put(
                &accounts, (struct id128){c->key[i], call_list(c, i)[k]});
            uint32_t *count = map_put(&counts, (struct id128){0, c->key[i]});

            *count = (*count == MAP_NONE ? 0 : *count) + (*seen == MAP_NONE);
            *seen = i;
        }
    }
    for (uint32_t i = first; i < c->count; i++) {
        uint32_t count = map_get(&counts, (struct id128){0, c->key[i]});

        if (c->a[i] != VALUE_ABSENT && c->a[i] > 0 && c->a[i] < count) {
            unjudged_doubt(&c->unjudged, DOUBT_HISTORY, c->line[i],
                           "this read asks for %u of %u accounts; model 'bank' "
                           "checks reads of all accounts",
                           c->a[i], count);
        }
    }
    map_release(&accounts);
    map_release(&counts);
}

static void
bank_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    static const char *const words[] = {"transfer from ", " to ", ": "};
    const uint32_t *list = call_list(c, call);

    if (c->function[call] == BANK_TRANSFER) {
        for (uint32_t i = 0; i < call_list_count(c, call) && i < 3; i++) {
            buf_puts(out, words[i]);
            model_words_value(c, list[i], out);
        }
        buf_puts(out, c->complete[call] == CALL_OPEN ? " (unknown)" : ", ok");
        return;
    }
    buf_puts(out, "read:");
    for (uint32_t i = 0; i + 1 < call_list_count(c, call); i += 2) {
        buf_puts(out, i == 0 ? " " : ", ");
        model_words_value(c, list[i], out);
        buf_puts(out, " has ");
        model_words_value(c, list[i + 1], out);
    }
}

static const char *const bank_functions[] = {
    [BANK_TRANSFER] = "transfer", [BANK_READ] = "read", NULL};

static const struct engine_ops *const bank_exact[] = {&engine_bank, NULL};

const struct model_ops model_bank = {
    .name = "bank",
    .description = "transfers between accounts; the total never changes",
    .expects = "Every read shows the same total balance.",
    .functions = bank_functions,
    .mute = 1u << BANK_TRANSFER,
    .pairs = true,
    .fields = "from to amount",
    .decode = bank_decode,
    .access = access_bank,
    .prepare = bank_prepare,
    .initial = model_initial_int,
    .describe = bank_describe,
    .exact = bank_exact,
};
