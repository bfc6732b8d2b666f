/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A counter.  A state is its number, as two words.  What adds and answers with
 * the number, before or after, is one call; without that answer it only adds.
 * The function's name says which it is, or else the model's.
 */
#include "config.h"

#include <inttypes.h>

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/formats/names.h"
#include "analyzer/models/registry.h"

/* What a function does beside adding. */
enum counter_way { COUNTER_UP, COUNTER_DOWN = 1, COUNTER_GETS_OLD = 2 };

static const struct counter_name {
    const char *name;
    uint8_t function, way;
} counter_names[] = {
    {"add", COUNTER_ADD, COUNTER_UP},
    {"increment", COUNTER_ADD, COUNTER_UP},
    {"inc", COUNTER_ADD, COUNTER_UP},
    {"incr", COUNTER_ADD, COUNTER_UP},
    {"decrement", COUNTER_ADD, COUNTER_DOWN},
    {"dec", COUNTER_ADD, COUNTER_DOWN},
    {"decr", COUNTER_ADD, COUNTER_DOWN},
    {"subtract", COUNTER_ADD, COUNTER_DOWN},
    {"read", COUNTER_READ, COUNTER_UP},
    {"get", COUNTER_READ, COUNTER_UP},
    {"add-and-get", COUNTER_ADD_GET, COUNTER_UP},
    {"increment-and-get", COUNTER_ADD_GET, COUNTER_UP},
    {"inc-and-get", COUNTER_ADD_GET, COUNTER_UP},
    {"incr-and-get", COUNTER_ADD_GET, COUNTER_UP},
    {"decrement-and-get", COUNTER_ADD_GET, COUNTER_DOWN},
    {"dec-and-get", COUNTER_ADD_GET, COUNTER_DOWN},
    {"decr-and-get", COUNTER_ADD_GET, COUNTER_DOWN},
    {"get-and-add", COUNTER_ADD_GET, COUNTER_GETS_OLD},
    {"fetch-and-add", COUNTER_ADD_GET, COUNTER_GETS_OLD},
    {"get-and-increment", COUNTER_ADD_GET, COUNTER_GETS_OLD},
    {"get-and-decrement", COUNTER_ADD_GET, COUNTER_GETS_OLD | COUNTER_DOWN},
};

/* The number after it: the answer is a number, or [amount number]. */
static bool
counter_number(struct calls *c, const struct tree *answer, int64_t amount,
               uint8_t way, struct call *ret)
{
    const struct tree *n = tree_is_pair(answer) ? &answer->items[1] : answer;
    int64_t after;

    if (!tree_whole(n, &after)) {
        return false;
    }
    after = (int64_t)((uint64_t)after +
                      ((way & COUNTER_GETS_OLD) != 0 ? (uint64_t)amount : 0));
    ret->result = value_of_int(c, after);
    ret->used |= USED_ANSWER;
    return true;
}

static enum decoded
counter_decode_add(struct calls *c, const struct record *invoke,
                   const struct record *end, uint8_t way, struct call *ret,
                   struct error *err)
{
    int64_t amount = 1;

    if (!tree_is_nil(invoke->value) && !tree_whole(invoke->value, &amount)) {
        return model_bad_value(c, invoke, "the amount is not an integer", err);
    }
    if ((way & COUNTER_DOWN) != 0) {
        if (amount == INT64_MIN) {
            return model_bad_value(c, invoke, "the amount is too large", err);
        }
        amount = -amount;
    }
    ret->a = value_of_int(c, amount);
    ret->used |= USED_VALUE;
    if (ret->function == COUNTER_ADD && c->model == &model_counter_before) {
        way |= COUNTER_GETS_OLD;
    }
    /* What is asked with an amount repeats it, without one tells the number. */
    if ((ret->function == COUNTER_ADD_GET || tree_is_nil(invoke->value) ||
         c->model == &model_counter_after ||
         c->model == &model_counter_before) &&
        model_ended(end) == ENDED_OK && !tree_is_nil(end->value) &&
        !counter_number(c, end->value, amount, way, ret) &&
        ret->function == COUNTER_ADD_GET) {
        return model_bad_value(c, end, "it answers no integer", err);
    }
    c->unread.assumed |=
        ret->function == COUNTER_ADD && ret->result != VALUE_ABSENT;
    ret->function = ret->result == VALUE_ABSENT ? COUNTER_ADD : COUNTER_ADD_GET;
    return model_plain_end(end);
}

static enum decoded
counter_decode(struct calls *c, const struct record *invoke,
               const struct record *end, struct call *ret, struct error *err)
{
    const struct counter_name *name = counter_names;
    int64_t n;

    while (name < counter_names + ARRAY_LEN(counter_names) &&
           (((*name->name ^ *invoke->function) & ~0x20) != 0 ||
            !names_alike(name->name, invoke->function))) {
        name++;
    }
    if (name == counter_names + ARRAY_LEN(counter_names)) {
        return model_unknown_function(c, invoke, err);
    }
    ret->function = name->function;
    model_record_key(c, invoke, ret);
    if (ret->function != COUNTER_READ) {
        return counter_decode_add(c, invoke, end, name->way, ret, err);
    }
    if (model_ended(end) != ENDED_OK || tree_is_nil(end->value)) {
        return DECODED_DROP;
    }
    if (!tree_whole(end->value, &n)) {
        return model_bad_value(c, end, "a read answers no integer", err);
    }
    ret->result = value_of_int(c, n);
    ret->used |= USED_ANSWER;
    return DECODED_CALL;
}

static void
counter_init(const struct calls *c, uint32_t key, struct model_state *out)
{
    int64_t n = 0;

    (void)key;
    if (c->initial != VALUE_ABSENT) {
        value_to_int(c, c->initial, &n);
    }
    model_state_resize(out, 2);
    model_put64(out->words, n);
}

static bool
counter_step(const struct calls *c, uint32_t call, const struct model_state *in,
             struct model_state *out)
{
    int64_t now = model_get64(in->words), n = 0;

    model_state_copy(out, in);
    if (c->function[call] == COUNTER_READ) {
        return c->complete[call] == CALL_OPEN ||
               (value_to_int(c, c->result[call], &n) && n == now);
    }
    value_to_int(c, c->a[call], &n);
    /* Wraps around, as counters of 64 bits do. */
    now = (int64_t)((uint64_t)now + (uint64_t)n);
    model_put64(out->words, now);
    return c->result[call] == VALUE_ABSENT ||
           (value_to_int(c, c->result[call], &n) && n == now);
}

static bool
counter_pure(const struct calls *c, uint32_t call)
{
    return c->function[call] == COUNTER_READ || c->a[call] == 0;
}

static void
counter_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    buf_puts(out, c->model->functions[c->function[call]]);
    model_words_key(c, call, out);
    if (c->function[call] != COUNTER_READ) {
        buf_puts(out, " ");
        model_words_value(c, c->a[call], out);
    }
    model_words_result(c, call, out);
}

static void
counter_describe_state(const struct calls *c, const struct model_state *s,
                       struct buf *out)
{
    (void)c;
    buf_printf(out, "the counter is %" PRId64, model_get64(s->words));
}

static const char *const counter_functions[] = {[COUNTER_ADD] = "add",
                                                [COUNTER_READ] = "read",
                                                [COUNTER_ADD_GET] =
                                                    "add-and-get",
                                                NULL};

static const struct engine_ops *const counter_exact[] = {&engine_counter, NULL};

static const struct model_ops *const counter_answering[] = {
    &model_counter_after, &model_counter_before, NULL};

#define COUNTER(its_name, its_description, its_answering)                      \
    {                                                                          \
        .name = its_name, .description = its_description,                      \
        .functions = counter_functions, .mute = 1u << COUNTER_ADD,             \
        .pairs = true, .decode = counter_decode, .access = access_counter,     \
        .initial = model_initial_int, .init = counter_init,                    \
        .step = counter_step, .pure = counter_pure,                            \
        .describe = counter_describe,                                          \
        .describe_state = counter_describe_state, .answering = its_answering,  \
        .exact = counter_exact,                                                \
    }

const struct model_ops model_counter =
    COUNTER("counter", "a number that is added to and read", counter_answering);

const struct model_ops model_counter_after =
    COUNTER("counter:add-and-get",
            "a counter whose additions answer the number after them", NULL);

const struct model_ops model_counter_before =
    COUNTER("counter:get-and-add",
            "a counter whose additions answer the number before them", NULL);
