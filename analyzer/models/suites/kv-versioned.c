/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Values with versions by key, as in MIT's distributed systems labs.  A key
 * begins empty at version 0.  A put names the version that it expects, and
 * raises it by one; a get answers the value and its version.
 *
 * 'b' is the version.  A put's 'a' is its value, and its result is 0 if it was
 * refused.  A state is the value and the version.
 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/models/registry.h"

enum { STATE_VALUE, STATE_VERSION, STATE_WORDS };

/* A missing key is answered with the empty text. */
static uint32_t
versioned_value(struct calls *c, const struct tree *map)
{
    const struct tree *value = tree_get(map, "value");

    return tree_is(value, "") ? VALUE_NIL : model_value_or_nil(c, value);
}

static enum decoded
versioned_decode(struct calls *c, const struct record *invoke,
                 const struct record *end, struct call *ret, struct error *err)
{
    static const struct function_alias aliases[] = {
        {"read", REGISTER_READ}, {"write", REGISTER_WRITE}, {NULL, 0}};
    int64_t version;

    if (!model_named_function(c, invoke, aliases, &ret->function)) {
        return model_unknown_function(c, invoke, err);
    }
    model_record_key(c, invoke, ret);
    ret->used |= USED_VALUE | USED_ANSWER;
    bool get = ret->function == REGISTER_READ;
    if (get && model_ended(end) != ENDED_OK) {
        return DECODED_DROP;
    }
    const struct tree *map = get ? end->value : invoke->value;
    if (model_field_natural(map, "version", &version) &&
        version < VALUE_SMALL_MAX) {
        ret->b = (uint32_t)version;
    } else if (!get || tree_get(map, "value") == NULL) {
        return model_bad_value(c, invoke, "expected {value, version}", err);
    }
    if (get) {
        ret->result = versioned_value(c, map);
        return DECODED_CALL;
    }
    ret->a = versioned_value(c, map);
    if (model_ended(end) == ENDED_OPEN) {
        return DECODED_OPEN;
    }
    ret->result = model_ended(end) == ENDED_OK;
    return ret->result == 1 || (c->strict && tree_is(end->error, "mismatch"))
               ? DECODED_CALL
               : DECODED_DROP;
}

static void
versioned_init(const struct calls *c, uint32_t key, struct model_state *out)
{
    model_state_resize(out, STATE_WORDS);
    out->words[STATE_VALUE] = VALUE_NIL;
}

static bool
versioned_step(const struct calls *c, uint32_t call,
               const struct model_state *in, struct model_state *out)
{
    bool current = c->b[call] == in->words[STATE_VERSION];

    model_state_copy(out, in);
    if (c->function[call] == REGISTER_READ) {
        return c->complete[call] == CALL_OPEN ||
               (c->result[call] == in->words[STATE_VALUE] &&
                (current || c->b[call] == VALUE_ABSENT));
    }
    if (c->result[call] == 0) {
        return !current;
    }
    out->words[STATE_VALUE] = c->a[call];
    out->words[STATE_VERSION]++;
    return current;
}

static bool
versioned_pure(const struct calls *c, uint32_t call)
{
    return c->function[call] == REGISTER_READ || c->result[call] == 0;
}

static void
versioned_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    bool get = c->function[call] == REGISTER_READ;

    buf_puts(out, get ? "get" : "put");
    model_words_key(c, call, out);
    buf_puts(out, get ? ": " : " ");
    model_words_value(c, get ? c->result[call] : c->a[call], out);
    if (c->b[call] != VALUE_ABSENT) {
        buf_printf(out, " %s version %u", get ? "at" : "if at", c->b[call]);
    }
    if (!get) {
        buf_puts(out, c->complete[call] == CALL_OPEN ? " (unknown)"
                      : c->result[call] == 0         ? ": refused"
                                                     : ": ok");
    }
}

static void
versioned_describe_state(const struct calls *c, const struct model_state *s,
                         struct buf *out)
{
    buf_puts(out, "the key holds ");
    model_words_value(c, s->words[STATE_VALUE], out);
    buf_printf(out, " at version %u", s->words[STATE_VERSION]);
}

static const char *const versioned_functions[] = {
    [REGISTER_READ] = "get", [REGISTER_WRITE] = "put", NULL};

const struct model_ops model_kv_versioned = {
    .name = "kv:versioned",
    .description = "values by key; a put names the version that it expects",
    .functions = versioned_functions,
    .fields = "value version",
    .decode = versioned_decode,
    .access = access_versioned,
    .init = versioned_init,
    .step = versioned_step,
    .pure = versioned_pure,
    .describe = versioned_describe,
    .describe_state = versioned_describe_state,
};
