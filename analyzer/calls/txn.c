/* SPDX-License-Identifier: Apache-2.0 */
/*
 * From [[:append x 1] [:r y [1 2]]] to words.  The completion's value is taken
 * when there is one, for it has the reads' results; of what failed or is open
 * only the writes of the invocation count.
 */
#include "config.h"

#include "analyzer/calls/decode.h"
#include "analyzer/calls/txn.h"
#include "analyzer/formats/names.h"

static const struct tree *
txn_named_part(const struct tree *op, unsigned part)
{
    static const char *const names[] = {"f fn op type t", "k key", "v value"};

    for (uint32_t i = 0; i < op->count; i++) {
        const struct tree *name = &op->items[2 * i];

        if ((name->kind == TREE_STRING || name->kind == TREE_KEYWORD) &&
            names_have(names[part], name->text)) {
            return name + 1;
        }
    }
    return NULL;
}

const struct tree *
txn_part(const struct tree *op, unsigned part)
{
    return op != NULL && op->kind == TREE_MAP ? txn_named_part(op, part)
                                              : tree_item(op, part);
}

static bool
txn_kind_of(const struct tree *t, bool lists, enum txn_kind *ret)
{
    if (t == NULL) {
        return false;
    }
    if (tree_is(t, "r") || tree_is(t, "read")) {
        *ret = TXN_READ;
        return true;
    }
    if (lists && tree_is(t, "append")) {
        *ret = TXN_APPEND;
        return true;
    }
    if (!lists && (tree_is(t, "w") || tree_is(t, "write"))) {
        *ret = TXN_WRITE;
        return true;
    }
    return false;
}

/* What a read of a list or of a register says. */
static bool
txn_read_words(struct calls *c, const struct tree *value, bool lists,
               struct model_words *w)
{
    if (tree_is_nil(value)) {
        model_words_add(w, VALUE_NIL);
        return true;
    }
    if (!lists) {
        model_words_add(w, 1);
        model_words_add(w, value_number(c, value));
        return true;
    }
    if (value->kind != TREE_LIST) {
        return false;
    }
    model_words_add(w, value->count);
    for (uint32_t i = 0; i < value->count; i++) {
        model_words_add(w, value_number(c, &value->items[i]));
    }
    return true;
}

/* NULL, or what is wrong. */
static const char *
txn_words_of(struct calls *c, const struct tree *ops, bool lists, bool reads,
             struct model_words *w)
{
    if (tree_is_nil(ops)) {
        return NULL;
    }
    if (ops->kind != TREE_LIST) {
        return "a transaction is a list of micro-operations";
    }
    for (uint32_t i = 0; i < ops->count; i++) {
        const struct tree *op = &ops->items[i];
        const struct tree *key = txn_part(op, 1), *value = txn_part(op, 2);
        enum txn_kind kind;

        if (tree_item(op, 3) != NULL) {
            calls_leave_out(c, "value");
        }
        if (key == NULL || !txn_kind_of(txn_part(op, 0), lists, &kind)) {
            return lists ? "a micro-operation is [append key value] or "
                           "[r key list]"
                         : "a micro-operation is [w key value] or "
                           "[r key value]";
        }
        model_words_add(w, kind);
        model_words_add(w, value_number(c, key));
        if (kind != TXN_READ) {
            if (value == NULL) {
                return "a write has no value";
            }
            model_words_add(w, value_number(c, value));
        } else if (!reads) {
            model_words_add(w, VALUE_ABSENT);
        } else if (!txn_read_words(c, value, lists, w)) {
            return "a read of a list answers no list";
        }
    }
    return NULL;
}

/* A read, write or compare-and-set alone, as a transaction. */
struct txn_alone {
    struct tree words[2][3], ops[2], all;
};

static const struct tree *
txn_of_one(const struct record *invoke, const struct record *r,
           struct txn_alone *ret)
{
    static const struct tree names[] = {
        {.kind = TREE_KEYWORD, .count = 1, .text = "r"},
        {.kind = TREE_KEYWORD, .count = 1, .text = "w"}};
    const struct tree *value = r->value, *key = invoke->key;

    /* [[:w x 1]] is a transaction, [x 1] a key and a value. */
    if (txn_part(tree_item(value, 0), 0) != NULL) {
        return value;
    }
    bool writes = names_have("write put set", invoke->function);
    bool compares = names_have(NAMES_CAS, invoke->function);
    if (!writes && !compares && !names_have(NAMES_READ, invoke->function)) {
        return value;
    }
    if (key == NULL && tree_is_pair(invoke->value) && tree_is_pair(value) &&
        (!compares || tree_is_pair(&value->items[1]))) {
        key = &value->items[0];
        value = &value->items[1];
    }
    if (compares && !tree_is_pair(value)) {
        return r->value;
    }
    ret->all = (struct tree){.kind = TREE_LIST, .count = compares ? 2 : 1};
    ret->all.items = ret->ops;
    for (uint32_t i = 0; i < ret->all.count; i++) {
        ret->words[i][0] = names[compares ? i : writes];
        ret->words[i][1] = key != NULL ? *key : (struct tree){0};
        ret->words[i][2] = compares ? value->items[i] : *value;
        ret->ops[i] = (struct tree){.kind = TREE_LIST, .count = 3};
        ret->ops[i].items = ret->words[i];
    }
    return &ret->all;
}

enum decoded
txn_decode(struct calls *c, const struct record *invoke,
           const struct record *end, bool lists, struct call *ret,
           struct error *err)
{
    CLEANUP(model_words_release) struct model_words w = {0};
    enum ended ended = model_ended(end);
    bool done = ended == ENDED_OK &&
                (!tree_is_nil(end->value) ||
                 (!lists && names_have(NAMES_READ, invoke->function)));
    const struct record *r = done ? end : invoke;
    struct txn_alone one;
    const struct tree *ops = lists ? r->value : txn_of_one(invoke, r, &one);

    const char *wrong = txn_words_of(c, ops, lists, done, &w);
    ret->list = model_words_list(c, &w);
    /* As for Elle it is the contents that make a transaction: the function may
     * be missing, or say 'read' and 'write'. */
    if ((wrong != NULL || tree_is_nil(ops)) && invoke->function[0] != '\0' &&
        model_function(c->model, invoke->function) != TXN_DONE) {
        return model_unknown_function(c, invoke, err);
    }
    if (wrong != NULL) {
        return model_bad_value(c, r, wrong, err);
    }
    ret->used = USED_VALUE | USED_ANSWER | (ops == &one.all ? USED_KEY : 0);
    ret->function = ended == ENDED_FAIL ? TXN_FAILED : TXN_DONE;
    return ended == ENDED_OPEN ? DECODED_OPEN : DECODED_CALL;
}

static void
txn_describe_op(const struct calls *c, const struct txn_op *op, struct buf *out)
{
    static const char *const names[] = {"append ", "read ", "write "};
    bool list = strncmp(c->model->name, "list-append", 11) == 0;

    buf_puts(out, names[op->kind]);
    model_words_value(c, op->key, out);
    if (op->kind != TXN_READ) {
        buf_puts(out, " ");
        model_words_value(c, op->value, out);
        return;
    }
    if (!op->known) {
        return;
    }
    buf_puts(out, " -> ");
    buf_puts(out, list ? "[" : op->count == 0 ? "nil" : "");
    for (uint32_t i = 0; i < op->count; i++) {
        buf_puts(out, i == 0 ? "" : " ");
        model_words_value(c, op->elements[i], out);
    }
    buf_puts(out, list ? "]" : "");
}

void
txn_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    struct txn_op op;
    const char *separator = "";

    for (uint32_t at = 0; txn_next(c, call, &at, &op);) {
        buf_puts(out, separator);
        txn_describe_op(c, &op, out);
        separator = ", ";
    }
    if (c->complete[call] == CALL_OPEN) {
        buf_puts(out, " (unknown)");
    } else if (c->function[call] == TXN_FAILED) {
        buf_puts(out, ": failed");
    } else {
        buf_puts(out, ": ok");
    }
}
