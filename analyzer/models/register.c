/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One value that is read and written.  A call's 'a' is what is written (or
 * expected), 'b' what a compare-and-set puts in its place; its result is 0 when
 * it was refused.  One that was refused and told what it found is a read of
 * that, with an 'a' and a 'b'; if it found what it expected no state explains
 * it, and its list has that value.
 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/formats/names.h"
#include "analyzer/models/registry.h"
#include "base/map.h"

/* Jepsen's tests of etcd have values [version value], of which a call does not
 * know the version yet.  *ret: the value alone. */
static inline bool
register_versioned(const struct calls *c, const struct tree *value,
                   const struct tree **ret)
{
    if (!tree_is_pair(value) || !tree_is_nil(tree_item(value, 0)) ||
        c->model->step == model_kv.step) {
        return false;
    }
    *ret = tree_item(value, 1);
    return true;
}

static bool
register_says_missing(const struct tree *value)
{
    return (value->kind == TREE_KEYWORD || value->kind == TREE_STRING) &&
           names_have(NAMES_NOT_FOUND, value->text);
}

/* "not-found" is nil.  What is appended to kv comes out as a list. */
static inline uint32_t
register_value(struct calls *c, const struct record *r, const struct tree *t)
{
    if (register_says_missing(t)) {
        return VALUE_NIL;
    }
    return c->model->step == model_kv.step ? model_value_or_nil(c, t)
                                           : model_value_passed(c, r, t);
}

static enum decoded
register_decode_read(struct calls *c, const struct record *invoke,
                     const struct record *end, struct call *ret)
{
    const struct tree *value, *asked;

    ret->used |= USED_ANSWER;
    if (model_ended(end) != ENDED_OK || !model_claims_linearizable(invoke)) {
        return DECODED_DROP;
    }
    value = end->value;
    if (register_versioned(c, invoke->value, &asked) && tree_is_pair(value)) {
        value = tree_item(value, 1);
    }
    if (tree_is_nil(value) && !c->strict) {
        return DECODED_DROP;
    }
    ret->result = register_value(c, end, value);
    return DECODED_CALL;
}

/* A failure that names another cause than the comparison saw nothing. */
static bool
register_refused(const struct record *end)
{
    static const char *const words[] = {
        "mismatch",        "not-equal",    "cas-failed",
        "did-not-succeed", "precondition", "precondition-failed",
    };

    if (tree_is_nil(end->error)) {
        /* "timed-out" in place of the two values. */
        return tree_is_pair(end->value) || tree_is_nil(end->value);
    }
    for (uint32_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (tree_is(end->error, words[i])) {
            return true;
        }
    }
    return false;
}

/* What a refused compare-and-set found; NULL: it does not say. */
static const struct tree *
register_found(const struct record *end)
{
    return tree_is_pair(end->error) &&
                   tree_is(tree_item(end->error, 0), "mismatch")
               ? tree_item(end->error, 1)
               : NULL;
}

static enum decoded
register_decode_refusal(struct calls *c, const struct record *end,
                        struct call *ret)
{
    const struct tree *found = register_found(end);
    uint32_t value;

    ret->result = 0;
    if (!c->strict || (found == NULL && !register_refused(end))) {
        return DECODED_DROP;
    }
    if (found == NULL) {
        return DECODED_CALL;
    }
    value = model_value_or_nil(c, found);
    if (value == ret->a) {
        ret->list = calls_list(c, &value, 1);
    } else {
        ret->function = REGISTER_READ;
        ret->result = value;
    }
    return DECODED_CALL;
}

static enum decoded
register_decode_cas(struct calls *c, const struct record *invoke,
                    const struct record *end, struct call *ret,
                    struct error *err)
{
    const struct tree *pair = invoke->value, *inner;

    if (register_versioned(c, pair, &inner) && tree_is_pair(inner)) {
        pair = inner;
        ret->used |= USED_ANSWER; /* it has the version */
    }
    ret->used |= USED_VALUE;
    if (!tree_is_pair(pair)) {
        return model_bad_value(c, invoke, "its value must be a pair [from to]",
                               err);
    }
    ret->a = register_value(c, invoke, tree_item(pair, 0));
    ret->b = register_value(c, invoke, tree_item(pair, 1));
    switch (model_ended(end)) {
    case ENDED_OPEN:
        return DECODED_OPEN;
    case ENDED_OK:
        ret->result = 1;
        return DECODED_CALL;
    default:
        return register_decode_refusal(c, end, ret);
    }
}

/* The value and the answer of a deletion are at most what was there. */
static enum decoded
register_decode_write(struct calls *c, const struct record *invoke,
                      const struct record *end, struct call *ret)
{
    const struct tree *value = invoke->value;

    ret->a = VALUE_NIL;
    ret->used |= USED_VALUE;
    if ((*invoke->function | 0x20) == 'd') { /* delete, del */
        ret->used |= USED_ANSWER;
        if (model_ended(end) == ENDED_OK && !tree_is_nil(end->value)) {
            c->remark = "what deletions answer was not judged";
        }
        return model_plain_end(end);
    }
    if (tree_is_nil(value) && model_ended(end) == ENDED_OK &&
        end->value->kind == TREE_INT) {
        unjudged_doubt(&c->unjudged, DOUBT_HISTORY, end->line,
                       "a write of nil is answered with a value; give the "
                       "written value in the invocation");
    }
    if (register_versioned(c, value, &value)) {
        ret->used |= USED_ANSWER;
    }
    ret->a = register_value(c, invoke, value);
    return model_plain_end(end);
}

enum decoded
register_decode(struct calls *c, const struct record *invoke,
                const struct record *end, struct call *ret, struct error *err)
{
    static const struct function_alias aliases[] = {
        {"read", REGISTER_READ},
        {"get", REGISTER_READ},
        {"write", REGISTER_WRITE},
        {"put", REGISTER_WRITE},
        {"set", REGISTER_WRITE},
        {"compare-and-set", REGISTER_CAS},
        {"compare-and-swap", REGISTER_CAS},
        {"delete", REGISTER_WRITE}, /* of nothing */
        {"del", REGISTER_WRITE},
        {NULL, 0},
    };

    if (!model_named_function(c, invoke, aliases, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    model_record_key(c, invoke, ret);
    switch (ret->function) {
    case REGISTER_READ:
        return register_decode_read(c, invoke, end, ret);
    case REGISTER_CAS:
        return register_decode_cas(c, invoke, end, ret, err);
    default:
        return register_decode_write(c, invoke, end, ret);
    }
}

void
register_init(const struct calls *c, uint32_t key, struct model_state *out)
{
    (void)key;
    model_state_resize(out, 1);
    out->words[0] = c->initial == VALUE_ABSENT ? VALUE_NIL : c->initial;
}

bool
register_step(const struct calls *c, uint32_t call,
              const struct model_state *in, struct model_state *out)
{
    uint32_t now = in->words[0];

    model_state_resize(out, 1);
    out->words[0] = now;
    switch (c->function[call]) {
    case REGISTER_READ:
        return c->complete[call] == CALL_OPEN || c->result[call] == now;
    case REGISTER_WRITE:
        out->words[0] = c->a[call];
        return true;
    default:
        if (c->result[call] == 0) {
            return c->a[call] != now && c->list[call] == 0;
        }
        out->words[0] = c->b[call];
        return c->a[call] == now;
    }
}

static bool
register_apply(const struct calls *c, uint32_t call, struct model_state *state)
{
    /* Without a branch, for who writes is anybody's guess. */
    uint32_t write = c->function[call] == REGISTER_WRITE, now = state->words[0];

    state->words[0] = (c->a[call] & -write) | (now & (write - 1));
    return write | (c->complete[call] == CALL_OPEN) | (c->result[call] == now);
}

bool
register_pure(const struct calls *c, uint32_t call)
{
    switch (c->function[call]) {
    case REGISTER_READ:
        return true;
    case REGISTER_CAS:
        return c->result[call] == 0 || c->a[call] == c->b[call];
    default:
        return false;
    }
}

/* A write does what a compare-and-set to the same value does. */
bool
register_covers(const struct calls *c, uint32_t x, uint32_t y)
{
    return c->function[x] == REGISTER_WRITE && c->function[y] == REGISTER_CAS &&
           c->result[y] != 0 && c->a[x] == c->b[y];
}

void
register_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    uint8_t function = c->function[call];
    bool found = function == REGISTER_READ && c->a[call] != VALUE_ABSENT;

    buf_puts(out, c->model->functions[found ? REGISTER_CAS : function]);
    model_words_key(c, call, out);
    if (function != REGISTER_READ || found) {
        buf_puts(out, " ");
        model_words_value(c, c->a[call], out);
    }
    if (function != REGISTER_CAS && !found) {
        model_words_result(c, call, out);
        return;
    }
    buf_puts(out, " -> ");
    model_words_value(c, c->b[call], out);
    if (found) {
        buf_puts(out, ": refused, it was ");
        model_words_value(c, c->result[call], out);
        return;
    }
    buf_puts(out, c->complete[call] == CALL_OPEN ? " (unknown)"
                  : c->result[call] == 0         ? ": refused"
                                                 : ": ok");
}

void
register_describe_state(const struct calls *c, const struct model_state *s,
                        struct buf *out)
{
    buf_puts(out, "the register holds ");
    model_words_value(c, s->words[0], out);
}

/* Whether a read or a successful compare-and-set found this value. */
static inline bool
register_found_value(const struct calls *c, uint32_t call, uint32_t value)
{
    if (c->function[call] == REGISTER_READ) {
        return c->result[call] == value;
    }
    return c->function[call] == REGISTER_CAS && c->result[call] == 1 &&
           c->a[call] == value;
}

static inline bool
register_may_write(const struct calls *c, uint32_t call, uint32_t value)
{
    if (c->function[call] == REGISTER_CAS) {
        return c->b[call] == value && c->result[call] != 0;
    }
    return c->function[call] != REGISTER_READ && c->a[call] == value;
}

/* Whether a call found this value before any other call began that may have
 * written it to the same key.  False where a register was read as nil. */
static bool
register_began_with(const struct calls *c, uint32_t value)
{
    struct map writers = {0}; /* the first one of each key */
    bool found = false, began = false;

    for (uint32_t i = 0; i < c->count; i++) {
        if (c->result[i] == VALUE_NIL && c->function[i] == REGISTER_READ &&
            c->a[i] == VALUE_ABSENT) {
            return false;
        }
        found = found || register_found_value(c, i, value);
    }
    for (uint32_t i = 0; found && i < c->count; i++) {
        if (register_may_write(c, i, value) &&
            !register_found_value(c, i, value)) {
            uint32_t *first = map_put(&writers, map_key(c->key[i]));

            *first = *first == MAP_NONE ? i : *first;
        }
    }
    for (uint32_t i = 0; found && !began && i < c->count; i++) {
        if (register_found_value(c, i, value)) {
            uint32_t first = map_get(&writers, map_key(c->key[i]));

            began = first == MAP_NONE || c->complete[i] < c->invoke[first];
        }
    }
    map_release(&writers);
    return began;
}

uint32_t
model_began_with(struct calls *c,
                 bool (*began)(const struct calls *c, uint32_t value))
{
    static const struct tree zeros[] = {{.kind = TREE_INT},
                                        {.kind = TREE_STRING, .text = ""},
                                        {.kind = TREE_BOOL}};

    for (size_t i = 0;
         i < ARRAY_LEN(zeros) && !c->from_empty && c->initial == VALUE_ABSENT;
         i++) {
        uint32_t value = value_number(c, &zeros[i]);
        if (began(c, value)) {
            return value;
        }
    }
    return c->initial;
}

void
register_prepare(struct calls *c)
{
    c->initial = model_began_with(c, register_began_with);
}

static const char *const register_functions[] = {
    [REGISTER_READ] = "read", [REGISTER_WRITE] = "write", NULL};

static const struct engine_ops *const register_exact[] = {&engine_register,
                                                          &engine_chains, NULL};

const struct model_ops model_register = {
    .name = "register",
    .description = "one value, read and written",
    .functions = register_functions,
    .mute = 1u << REGISTER_WRITE,
    .pairs = true,
    .fields = MODEL_RUN_FIELDS,
    .decode = register_decode,
    .access = access_register,
    .prepare = register_prepare,
    .initial = model_initial_value,
    .init = register_init,
    .step = register_step,
    .apply = register_apply,
    .pure = register_pure,
    .describe = register_describe,
    .describe_state = register_describe_state,
    .exact = register_exact,
};
