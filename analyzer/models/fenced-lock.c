/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A lock whose every acquisition gets a token that is greater than all before
 * (M. Kleppmann, "How to do distributed locking", 2016).  A state is
 *
 *   holder        nothing, an owner, or somebody unnamed
 *   exact         1: the last token is known, 0: it is at least ...
 *   token         ... this; four words
 *
 * Tokens are integers: each acquisition whose token nobody told raises the
 * least that the last one can be by one.
 */
#include "config.h"

#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/formats/token.h"
#include "analyzer/models/registry.h"

enum { FENCED_HOLDER, FENCED_EXACT, FENCED_TOKEN, FENCED_WORDS = 6 };

static __int128
fenced_get_token(const struct model_state *s)
{
    __int128 token;

    memcpy(&token, s->words + FENCED_TOKEN, sizeof(token));
    return token;
}

static void
fenced_put_token(struct model_state *s, __int128 token)
{
    memcpy(s->words + FENCED_TOKEN, &token, sizeof(token));
}

/* Returns whether the value is absent or a token. Drops its leading zeros. */
static bool
fenced_read_token(struct calls *c, uint32_t *value)
{
    __int128 token = token_of_value(c->values, *value);

    if (token != TOKEN_OPAQUE && token <= INT64_MAX)
        *value = value_of_int(c, (int64_t)token);
    return token != TOKEN_OPAQUE || *value == VALUE_ABSENT;
}

static enum decoded
fenced_lock_decode(struct calls *c, const struct record *invoke,
                   const struct record *end, struct call *ret,
                   struct error *err)
{
    enum decoded decoded = lock_decode(c, invoke, end, ret, err);
    int64_t n;

    if (decoded == DECODED_CALL && !(fenced_read_token(c, &ret->result) &&
                                     fenced_read_token(c, &ret->b))) {
        return model_bad_value(c, invoke, "a token is not an integer", err);
    }
    uint32_t name = lock_name(c, invoke, ret);
    if (ret->b == VALUE_ABSENT && name != VALUE_ABSENT &&
        !value_to_int(c, name, &n)) {
        ret->b = name;
    }
    return decoded;
}

static void
fenced_lock_prepare(struct calls *c)
{
    lock_names_settle(c, true);
}

static void
fenced_lock_init(const struct calls *c, uint32_t key, struct model_state *out)
{
    (void)c;
    (void)key;
    model_state_resize(out, FENCED_WORDS);
    out->words[FENCED_HOLDER] = VALUE_NIL;
    out->words[FENCED_EXACT] = 0;
    fenced_put_token(out, INT64_MIN);
}

static bool
fenced_lock_acquire(const struct calls *c, uint32_t call,
                    const struct model_state *in, struct model_state *out)
{
    __int128 last = fenced_get_token(in), token;

    out->words[FENCED_HOLDER] = c->a[call];
    if (in->words[FENCED_HOLDER] != VALUE_NIL) {
        return false;
    }
    if (c->result[call] == VALUE_ABSENT) {
        out->words[FENCED_EXACT] = 0;
        fenced_put_token(out, last + 1);
        return true;
    }
    token = token_of_value(c->values, c->result[call]);
    out->words[FENCED_EXACT] = 1;
    fenced_put_token(out, token);
    return token_rises(last, token);
}

static bool
fenced_lock_step(const struct calls *c, uint32_t call,
                 const struct model_state *in, struct model_state *out)
{
    uint32_t holder = in->words[FENCED_HOLDER], owner = c->a[call];
    __int128 last = fenced_get_token(in), token;

    model_state_copy(out, in);
    if (c->function[call] == LOCK_ACQUIRE) {
        return fenced_lock_acquire(c, call, in, out);
    }
    out->words[FENCED_HOLDER] = VALUE_NIL;
    if (holder == VALUE_NIL ||
        (holder != owner && holder != VALUE_ABSENT && owner != VALUE_ABSENT)) {
        return false;
    }
    if (c->b[call] == VALUE_ABSENT) {
        return true;
    }
    token = token_of_value(c->values, c->b[call]);
    /* A token that was not told shows itself. */
    out->words[FENCED_EXACT] = 1;
    fenced_put_token(out, token);
    return in->words[FENCED_EXACT] == 1 ? token == last : token >= last;
}

static void
fenced_lock_describe_state(const struct calls *c, const struct model_state *s,
                           struct buf *out)
{
    uint32_t holder = s->words[FENCED_HOLDER];

    buf_puts(out,
             holder == VALUE_NIL ? "the lock is free" : "the lock is held");
    if (holder != VALUE_NIL && holder != VALUE_ABSENT) {
        buf_puts(out, " by ");
        model_words_value(c, holder, out);
    }
    if (s->words[FENCED_EXACT] == 1) {
        buf_printf(out, ", the last token is %s",
                   token_format(fenced_get_token(s)).s);
    }
}

static const char *const fenced_lock_functions[] = {
    [LOCK_ACQUIRE] = "acquire", [LOCK_RELEASE] = "release", NULL};
static const char *const fenced_lock_aliases[] = {"fenced-mutex", NULL};

static const struct engine_ops *const fenced_lock_exact[] = {&engine_lock,
                                                             NULL};

const struct model_ops model_fenced_lock = {
    .name = "fenced-lock",
    .description = "a lock whose tokens grow with every acquisition",
    .aliases = fenced_lock_aliases,
    .functions = fenced_lock_functions,
    .pairs = true,
    .fields = LOCK_FIELDS,
    .decode = fenced_lock_decode,
    .prepare = fenced_lock_prepare,
    .init = fenced_lock_init,
    .step = fenced_lock_step,
    .describe = lock_describe,
    .describe_state = fenced_lock_describe_state,
    .exact = fenced_lock_exact,
};

/* ---- one that its owner may take again ---- */

/* A further word of the state counts how often the owner has done so. */
enum { FENCED_REENTRIES = FENCED_WORDS };

static enum decoded
reentrant_fenced_decode(struct calls *c, const struct record *invoke,
                        const struct record *end, struct call *ret,
                        struct error *err)
{
    enum decoded decoded = fenced_lock_decode(c, invoke, end, ret, err);

    if (ret->a == VALUE_ABSENT)
        ret->a = value_of_int(c, invoke->process);
    return decoded;
}

static void
reentrant_fenced_init(const struct calls *c, uint32_t key,
                      struct model_state *out)
{
    fenced_lock_init(c, key, out);
    model_state_resize(out, FENCED_WORDS + 1);
}

/* A reentry repeats the token, or gets a greater one. */
static bool
reentrant_fenced_step(const struct calls *c, uint32_t call,
                      const struct model_state *in, struct model_state *out)
{
    __int128 last = fenced_get_token(in), token = last;
    bool acquires = c->function[call] == LOCK_ACQUIRE;

    model_state_copy(out, in);
    if (in->words[FENCED_HOLDER] != c->a[call])
        return acquires && fenced_lock_acquire(c, call, in, out);
    if (acquires) {
        if (c->result[call] != VALUE_ABSENT)
            token = token_of_value(c->values, c->result[call]);
        fenced_put_token(out, token);
        out->words[FENCED_REENTRIES]++;
    } else if (in->words[FENCED_REENTRIES] > 0) {
        out->words[FENCED_REENTRIES]--;
    } else {
        out->words[FENCED_HOLDER] = VALUE_NIL;
    }
    return token >= last;
}

const struct model_ops model_reentrant_fenced_lock = {
    .name = "reentrant-fenced-lock",
    .description = "a fenced lock that its owner may acquire again",
    .functions = fenced_lock_functions,
    .pairs = true,
    .fields = LOCK_FIELDS,
    .decode = reentrant_fenced_decode,
    .prepare = fenced_lock_prepare,
    .init = reentrant_fenced_init,
    .step = reentrant_fenced_step,
    .describe = lock_describe,
    .describe_state = fenced_lock_describe_state,
};
