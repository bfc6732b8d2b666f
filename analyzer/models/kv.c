/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A map from keys to values that can be put, appended to, and read.  A state
 * is the pieces that were put and appended, in order; what a get answers is
 * compared with their concatenation, as text or as a list of elements.
 *
 * Of a get or put whose value is a list, the call's list is a zero followed by
 * the elements.  An append has a result in the models where it is answered with
 * the text before it, or after.
 *
 * Appends that nobody answered could have come in any order, and most of what
 * they make nobody ever sees.  Contents that no answer begins with are all one
 * state, KV_UNSEEN, until the next put.  What answers begin with is a set of
 * hashes, the calls' common list: two that collide keep a state apart that need
 * not be.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "analyzer/calls/access.h"
#include "analyzer/calls/decode.h"
#include "analyzer/engines/engine.h"
#include "analyzer/models/registry.h"

static uint32_t
kv_elements(struct calls *c, const struct tree *value)
{
    CLEANUP(model_words_release) struct model_words w = {0};

    if (value == NULL || value->kind != TREE_LIST) {
        return 0;
    }
    model_words_add(&w, 0);
    for (uint32_t i = 0; i < value->count; i++) {
        model_words_add(&w, value_number(c, &value->items[i]));
    }
    return model_words_list(c, &w);
}

/* Whether an append answers the key's text.  Nil is the empty text before. */
static bool
kv_answers(const struct model_ops *m, const struct tree *answer)
{
    return m != &model_kv &&
           (answer->kind == TREE_STRING || answer->kind == TREE_INT ||
            (answer->kind == TREE_NIL && m == &model_kv_before));
}

static enum decoded
kv_decode(struct calls *c, const struct record *invoke,
          const struct record *end, struct call *ret, struct error *err)
{
    enum decoded decoded = register_decode(c, invoke, end, ret, err);
    if (decoded == DECODED_ERROR || decoded == DECODED_DROP) {
        return decoded;
    }
    if (ret->function == REGISTER_CAS) {
        return tree_item(invoke->value, 0)->kind == TREE_LIST ||
                       tree_item(invoke->value, 1)->kind == TREE_LIST
                   ? model_bad_value(c, invoke, "lists are not compared", err)
                   : decoded;
    }
    if (ret->function == REGISTER_APPEND && decoded == DECODED_CALL &&
        kv_answers(c->model, end->value)) {
        ret->result = model_value_or_nil(c, end->value);
        ret->used |= USED_ANSWER;
    }
    ret->list = kv_elements(c, ret->function == REGISTER_READ ? end->value
                                                              : invoke->value);
    return decoded;
}

static void
kv_init(const struct calls *c, uint32_t key, struct model_state *out)
{
    (void)key;
    if (c->initial != VALUE_ABSENT && c->initial != VALUE_NIL) {
        model_state_resize(out, 1);
        out->words[0] = c->initial;
    }
}

/* The text of a piece; numbers as they are written. */
static const char *
kv_text(const struct calls *c, uint32_t piece, char buf[32], size_t *len)
{
    const char *text = value_to_text(c, piece, len);
    int64_t n;

    if (text != NULL) {
        return text;
    }
    if (!value_to_int(c, piece, &n)) {
        return NULL;
    }
    *len = (size_t)snprintf(buf, 32, "%lld", (long long)n);
    return buf;
}

/* ---- what answers begin with ---- */

#define KV_UNSEEN VALUE_ABSENT

enum { KV_HASH_TEXT = 1, KV_HASH_LIST, KV_HASH_VALUE };

/* Notes all that the value begins with; returns how much that is.  Nothing is
 * noted as long as there is no common list. */
static uint64_t
kv_note(const struct calls *c, uint32_t value, const uint32_t *list,
        uint32_t count)
{
    uint64_t h = list != NULL ? KV_HASH_LIST : KV_HASH_TEXT;
    char buf[32];
    size_t len = 0;
    const char *text = list != NULL ? NULL : kv_text(c, value, buf, &len);

    len = list != NULL ? count : len;
    if (c->common != 0) {
        model_seen_add(c, model_hash(KV_HASH_VALUE, value));
        for (size_t i = 0; i < len; i++) {
            h = model_hash(h, list != NULL ? list[i] : (unsigned char)text[i]);
            model_seen_add(c, h);
        }
    }
    return len + 1;
}

static uint64_t
kv_note_all(const struct calls *c)
{
    uint64_t noted = 0;

    for (uint32_t i = 0; i < c->count && noted <= MODEL_SEEN_MAX; i++) {
        uint32_t count = call_list_count(c, i);

        if (c->function[i] == REGISTER_CAS) {
            noted += kv_note(c, c->a[i], NULL, 0);
        } else if (c->function[i] == REGISTER_READ) {
            noted += count > 0
                         ? kv_note(c, VALUE_NIL, call_list(c, i) + 1, count - 1)
                         : kv_note(c, c->result[i], NULL, 0);
        } else if (c->result[i] != VALUE_ABSENT) {
            noted += kv_note(c, c->result[i], NULL, 0);
        }
    }
    return noted;
}

static void
kv_prepare(struct calls *c)
{
    register_prepare(c);
    c->common = 0;
    if (model_seen_begin(c, kv_note_all(c))) {
        kv_note_all(c);
    }
}

static bool
kv_is_seen(const struct calls *c, const struct model_state *s)
{
    uint64_t list = KV_HASH_LIST, text = KV_HASH_TEXT;
    bool texts = true;

    for (uint32_t i = 0; i < s->count; i++) {
        char buf[32];
        size_t len = 0;
        const char *piece = kv_text(c, s->words[i], buf, &len);

        list = model_hash(list, s->words[i]);
        texts = texts && piece != NULL;
        for (size_t k = 0; texts && k < len; k++) {
            text = model_hash(text, (unsigned char)piece[k]);
        }
    }
    return s->count == 0 || (texts && model_seen(c, text)) ||
           model_seen(c, list) ||
           (s->count == 1 &&
            model_seen(c, model_hash(KV_HASH_VALUE, s->words[0])));
}

/* ---- steps ---- */

static bool
kv_is_text(const struct calls *c, const struct model_state *s, uint32_t value)
{
    char value_buf[32], piece_buf[32];
    size_t len, piece_len, at = 0;

    if (s->count == 1 && s->words[0] == value) {
        return true;
    }
    if (value == VALUE_NIL) {
        return s->count == 0;
    }
    const char *text = kv_text(c, value, value_buf, &len);
    if (text == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < s->count; i++) {
        const char *piece = kv_text(c, s->words[i], piece_buf, &piece_len);
        if (piece == NULL || piece_len > len - at ||
            memcmp(piece, text + at, piece_len) != 0) {
            return false;
        }
        at += piece_len;
    }
    return at == len;
}

static bool
kv_is_list(const struct calls *c, const struct model_state *s, uint32_t call)
{
    uint32_t count = call_list_count(c, call) - 1;

    return count == s->count &&
           (count == 0 || memcmp(call_list(c, call) + 1, s->words,
                                 count * sizeof(*s->words)) == 0);
}

/* Puts a value behind the pieces; an empty one is none. */
static void
kv_add(const struct calls *c, uint32_t call, uint32_t value,
       struct model_state *s)
{
    uint32_t old = s->count, count = call_list_count(c, call);
    size_t len;

    if (count > 0 && c->function[call] == REGISTER_WRITE) {
        model_state_resize(s, old + count - 1);
        for (uint32_t i = 1; i < count; i++) {
            s->words[old + i - 1] = call_list(c, call)[i];
        }
        return;
    }
    if (value == VALUE_NIL ||
        (value_to_text(c, value, &len) != NULL && len == 0)) {
        return;
    }
    model_state_resize(s, old + 1);
    s->words[old] = value;
}

static void
kv_forget(const struct calls *c, struct model_state *s)
{
    if (c->common != 0 && !kv_is_seen(c, s)) {
        model_state_resize(s, 1);
        s->words[0] = KV_UNSEEN;
    }
}

static bool
kv_step(const struct calls *c, uint32_t call, const struct model_state *in,
        struct model_state *out)
{
    uint8_t function = c->function[call];
    bool refused = function == REGISTER_CAS && c->result[call] == 0;
    bool unseen = in->count == 1 && in->words[0] == KV_UNSEEN;
    bool told = function == REGISTER_APPEND &&
                c->result[call] != VALUE_ABSENT &&
                c->complete[call] != CALL_OPEN;

    if (function == REGISTER_READ || function == REGISTER_APPEND || refused) {
        model_state_copy(out, in);
    } else {
        model_state_resize(out, 0);
    }
    if (unseen && function != REGISTER_WRITE) {
        /* Compared and set: not legal, whatever follows. */
        return (function == REGISTER_APPEND && !told) || refused ||
               (function == REGISTER_READ && c->complete[call] == CALL_OPEN);
    }
    switch (function) {
    case REGISTER_READ:
        return c->complete[call] == CALL_OPEN ||
               (call_list_count(c, call) > 0
                    ? kv_is_list(c, in, call)
                    : kv_is_text(c, in, c->result[call]));
    case REGISTER_CAS:
        if (refused) {
            return !kv_is_text(c, in, c->a[call]);
        }
        kv_add(c, call, c->b[call], out);
        kv_forget(c, out);
        return kv_is_text(c, in, c->a[call]);
    default:
        kv_add(c, call, c->a[call], out);
        bool legal =
            !told || kv_is_text(c, c->model == &model_kv_before ? in : out,
                                c->result[call]);
        kv_forget(c, out);
        return legal;
    }
}

static void
kv_describe_state(const struct calls *c, const struct model_state *s,
                  struct buf *out)
{
    buf_puts(out, "the key");
    if (s->count == 1 && s->words[0] == KV_UNSEEN) {
        buf_puts(out, " holds what no answer begins with");
        return;
    }
    model_words_contents(c, s->words, s->count, out);
}

static const char *const kv_functions[] = {
    [REGISTER_READ] = "get",
    [REGISTER_WRITE] = "put",
    [REGISTER_CAS] = "cas",
    [REGISTER_APPEND] = "append",
    NULL,
};

static const char *const kv_aliases[] = {"key-value", NULL};

static const struct engine_ops *const kv_exact[] = {&engine_register,
                                                    &engine_chains, NULL};

static const struct model_ops *const kv_answering[] = {&model_kv_before,
                                                       &model_kv_after, NULL};

#define KV_OPS                                                                 \
    .functions = kv_functions,                                                 \
    .mute = 1u << REGISTER_WRITE | 1u << REGISTER_APPEND, .pairs = true,       \
    .fields = MODEL_RUN_FIELDS, .decode = kv_decode, .access = access_kv,      \
    .prepare = kv_prepare, .initial = model_initial_value, .init = kv_init,    \
    .step = kv_step, .pure = register_pure, .describe = register_describe,     \
    .describe_state = kv_describe_state

const struct model_ops model_kv = {
    .name = "kv",
    .description = "values by key: get, put, append, compare and set",
    .aliases = kv_aliases,
    KV_OPS,
    .answering = kv_answering,
    .exact = kv_exact,
};

const struct model_ops model_kv_before = {
    .name = "kv:get-and-append",
    .description = "values by key; an append answers the text before it",
    KV_OPS,
};

const struct model_ops model_kv_after = {
    .name = "kv:append-and-get",
    .description = "values by key; an append answers the text after it",
    KV_OPS,
};
