/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What all models share: states, names, words.  A state grows by doubling and
 * never shrinks: engines reuse a few of them millions of times.
 */
#include "config.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "analyzer/calls/decode.h"
#include "analyzer/formats/names.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/compare.h"

void
model_state_release(struct model_state *s)
{
    free(s->words);
    s->words = NULL;
    s->count = 0;
    s->cap = 0;
}

void
model_state_resize(struct model_state *s, uint32_t count)
{
    if (count > s->cap) {
        uint32_t cap = s->cap < 4 ? 4 : s->cap;
        while (cap < count) {
            cap *= 2;
        }
        s->words = xrealloc(s->words, (size_t)cap * sizeof(*s->words));
        s->cap = cap;
    }
    if (count > s->count) {
        memset(s->words + s->count, 0,
               (size_t)(count - s->count) * sizeof(*s->words));
    }
    s->count = count;
}

void
model_state_copy(struct model_state *to, const struct model_state *from)
{
    assert(to != from);
    model_state_resize(to, from->count);
    if (from->count > 0) {
        memcpy(to->words, from->words,
               (size_t)from->count * sizeof(*to->words));
    }
}

int
model_function(const struct model_ops *m, const char *name)
{
    for (int i = 0; m->functions[i] != NULL; i++) {
        if (m->functions[i][0] == name[0] &&
            strcmp(m->functions[i], name) == 0) {
            return i;
        }
    }
    return -1;
}

static void
model_describe_plainly(const struct calls *c, uint32_t call, struct buf *out)
{
    const struct model_ops *m = c->model;
    char text[64];

    buf_puts(out, m->functions[c->function[call]]);
    const uint32_t numbers[] = {c->key[call], c->a[call], c->b[call]};
    for (uint32_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        if (numbers[i] != VALUE_ABSENT) {
            buf_printf(out, " %s",
                       value_print(c, numbers[i], text, sizeof(text)));
        }
    }
    model_words_result(c, call, out);
}

void
model_describe(const struct calls *c, uint32_t call, struct buf *out)
{
    const char *rest = call_rest(c, call);

    (c->model->describe ?: model_describe_plainly)(c, call, out);
    if (rest != NULL)
        buf_printf(out, " %s", rest);
}

/* ---- decoding ---- */

enum decoded
model_unknown_function(const struct calls *c, const struct record *r,
                       struct error *err)
{
    error_set(err, ERROR_CONFIG, "model '%s' has no function '%.64s'",
              c->model->name, r->function);
    return DECODED_ERROR;
}

enum decoded
model_bad_value(const struct calls *c, const struct record *r, const char *what,
                struct error *err)
{
    error_set(err, ERROR_CONFIG, "model '%s', function '%.64s': %s",
              c->model->name, r->function, what);
    return DECODED_ERROR;
}

static bool
model_find_function(const struct calls *c, const struct record *r,
                    const struct function_alias *aliases, uint8_t *ret)
{
    int own = model_function(c->model, r->function);

    if (own >= 0) {
        *ret = (uint8_t)own;
        return true;
    }
    uint32_t count = 0;
    while (c->model->functions[count] != NULL) {
        count++;
    }
    for (uint32_t i = 0; aliases != NULL && aliases[i].name != NULL; i++) {
        /* Kin share aliases: one may lack what the other has. */
        if (names_alike(aliases[i].name, r->function) &&
            aliases[i].function < count) {
            *ret = aliases[i].function;
            return true;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        if (names_alike(c->model->functions[i], r->function)) {
            *ret = (uint8_t)i;
            return true;
        }
    }
    return false;
}

bool
model_named_function(struct calls *c, const struct record *r,
                     const struct function_alias *aliases, uint8_t *ret)
{
    uint32_t number = r->function_number;

    if (number == 0 || number >= CALLS_NAMED_MAX) {
        return model_find_function(c, r, aliases, ret);
    }
    if (c->named[number] == 0) {
        if (!model_find_function(c, r, aliases, ret)) {
            return false;
        }
        c->named[number] = (uint8_t)(*ret + 1);
    }
    *ret = (uint8_t)(c->named[number] - 1);
    return true;
}

bool
model_claims_linearizable(const struct record *invoke)
{
    const struct tree *claim = tree_get(invoke->value, "claim");

    return tree_is_nil(claim) || tree_is_word(claim, "linearizable");
}

uint32_t
model_value_or_nil(struct calls *c, const struct tree *t)
{
    return tree_is_nil(t) ? VALUE_NIL : value_number(c, t);
}

/* Bits of calls.shapes: of what is put in, and SHAPE_OUT higher of answers. */
enum { SHAPE_SINGLE, SHAPE_NESTED, SHAPE_DENIAL, SHAPE_FALSE, SHAPE_OUT };

uint32_t
model_value_passed(struct calls *c, const struct record *r,
                   const struct tree *t)
{
    unsigned shape = t->kind >= TREE_LIST ? SHAPE_NESTED : SHAPE_SINGLE;

    if (t->kind == TREE_NIL) {
        return VALUE_NIL;
    }
    if (t->kind != TREE_INT && shape == SHAPE_SINGLE && tree_denies(t)) {
        shape = t->kind == TREE_BOOL ? SHAPE_FALSE : SHAPE_DENIAL;
    }
    shape += r->type == RECORD_INVOKE ? 0 : SHAPE_OUT;
    if ((c->shapes >> shape & 1) == 0) {
        c->shapes |= (uint8_t)(1u << shape);
        c->shape_lines[shape] = (uint32_t)r->line;
    }
    return value_number(c, t);
}

void
model_passed_settle(struct calls *c)
{
    unsigned in = c->shapes % (1u << SHAPE_OUT), out = c->shapes >> SHAPE_OUT;
    const uint32_t *lines = c->shape_lines + SHAPE_OUT;

    if (c->from_empty) { /* a run: the system did answer so */
        return;
    }
    if (in == 1u << SHAPE_SINGLE && out == 1u << SHAPE_NESTED) {
        unjudged_doubt(
            &c->unjudged, DOUBT_HISTORY, lines[SHAPE_NESTED],
            "only single values are put in, but every answer is a list "
            "or a map: give the value alone, or another --model");
    }
    if (in == 1u << SHAPE_NESTED && out == 1u << SHAPE_SINGLE) {
        unjudged_doubt(&c->unjudged, DOUBT_HISTORY, lines[SHAPE_SINGLE],
                       "only lists or maps are put in, but every answer is a "
                       "single value: give each value a call of its own");
    }
    /* A register may begin with false. */
    if (c->model->initial != NULL) {
        out &= ~(1u << SHAPE_FALSE);
    }
    for (unsigned shape = SHAPE_DENIAL; shape <= SHAPE_FALSE; shape++) {
        if (((out & ~in) >> shape & 1) != 0) {
            unjudged_doubt(
                &c->unjudged, DOUBT_HISTORY, lines[shape],
                "the answer reports a failure, but its type is 'ok': "
                "make it 'fail' or 'info'");
        }
    }
}

void
model_words_add64(struct model_words *w, int64_t n)
{
    uint32_t words[2];

    model_put64(words, n);
    model_words_add(w, words[0]);
    model_words_add(w, words[1]);
}

void
model_words_release(struct model_words *w)
{
    free(w->words);
    *w = (struct model_words){0};
}

uint32_t
model_words_list(struct calls *c, struct model_words *w)
{
    uint32_t list = w->count == 0 ? 0 : calls_list(c, w->words, w->count);

    model_words_release(w);
    return list;
}

void
model_words_unique(struct model_words *w)
{
    uint32_t to = 0;

    if (w->count == 0) {
        return;
    }
    qsort(w->words, w->count, sizeof(*w->words), compare_u32);
    for (uint32_t i = 1; i < w->count; i++) {
        if (w->words[i] != w->words[to]) {
            w->words[++to] = w->words[i];
        }
    }
    w->count = to + 1;
}

uint32_t
model_search(const uint32_t *words, uint32_t count, uint32_t word)
{
    return LOWER_BOUND(count, i, words[i] < word);
}

bool
tree_is_word(const struct tree *t, const char *name)
{
    if (t == NULL || (t->kind != TREE_STRING && t->kind != TREE_KEYWORD) ||
        t->count != strlen(name)) {
        return false;
    }
    for (uint32_t i = 0; i < t->count; i++) {
        if (t->text[i] != name[i] && (t->text[i] != '-' || name[i] != '_')) {
            return false;
        }
    }
    return true;
}

uint32_t
model_code(const struct tree *answer, const char *const *codes)
{
    const struct tree *code = tree_get(answer, "code");
    uint32_t i = 0;

    for (; !tree_is_nil(code) && codes[i] != NULL; i++) {
        if (tree_is_word(code, codes[i])) {
            break;
        }
    }
    return i;
}

uint32_t
model_field(struct calls *c, const struct tree *map, const char *name)
{
    const struct tree *t = tree_get(map, name);

    return tree_is_nil(t) ? VALUE_ABSENT : value_number(c, t);
}

bool
model_field_natural(const struct tree *map, const char *name, int64_t *ret)
{
    const struct tree *t = tree_get(map, name);
    int64_t n;

    if (t == NULL || !tree_whole(t, &n) || n < 0) {
        return false;
    }
    *ret = n;
    return true;
}

int
model_initial_value(struct calls *c, const char *text, uint32_t *ret,
                    struct error *err)
{
    size_t len = strlen(text);
    char *end;

    (void)err;
    if (strcmp(text, "nil") == 0 || strcmp(text, "null") == 0) {
        *ret = VALUE_NIL;
        return 0;
    }
    long long n = strtoll(text, &end, 10);
    if (len > 0 && *end == '\0') {
        *ret = value_of_int(c, n);
        return 0;
    }
    if (len >= 2 && text[0] == '"' && text[len - 1] == '"') {
        text++;
        len -= 2;
    }
    *ret = value_of_text(c, text, len);
    return 0;
}

int
model_initial_int(struct calls *c, const char *text, uint32_t *ret,
                  struct error *err)
{
    char *end;
    long long n = strtoll(text, &end, 10);

    if (text[0] == '\0' || *end != '\0') {
        return error_set(err, ERROR_CONFIG,
                         "model '%s' begins with a number, not with '%.64s'",
                         c->model->name, text);
    }
    *ret = value_of_int(c, n);
    return 0;
}

/* ---- what answers tell ---- */

/*
 * A Bloom filter: a hash sets four bits in each of two words.  False positives
 * must be very rare, because the search tries every open call after a state
 * that the filter has.
 */
#define SEEN_WORDS 2

bool
model_seen_begin(struct calls *c, uint64_t count)
{
    CLEANUP(model_words_release) struct model_words w = {0};
    uint32_t words = 16;

    if (count > MODEL_SEEN_MAX) {
        return false;
    }
    while (words < count) {
        words *= 2;
    }
    for (uint32_t i = 0; i < words; i++) {
        model_words_add(&w, 0);
    }
    c->common = model_words_list(c, &w);
    return true;
}

static uint32_t *
seen_word(const struct calls *c, uint64_t hash, uint32_t which,
          uint32_t *ret_bits)
{
    uint64_t h = model_hash(hash, which + 1);

    *ret_bits = 1u << h % 32 | 1u << h / 32 % 32 | 1u << (h >> 10) % 32 |
                1u << (h >> 15) % 32;
    return &c->lists[c->common + 1 + (h >> 32 & (c->lists[c->common] - 1))];
}

void
model_seen_add(const struct calls *c, uint64_t hash)
{
    for (uint32_t i = 0, bits; i < SEEN_WORDS; i++) {
        uint32_t *word = seen_word(c, hash, i, &bits);

        *word |= bits;
    }
}

bool
model_seen(const struct calls *c, uint64_t hash)
{
    for (uint32_t i = 0, bits; i < SEEN_WORDS; i++) {
        uint32_t word = *seen_word(c, hash, i, &bits);

        if ((word & bits) != bits) {
            return false;
        }
    }
    return true;
}

/* ---- words ---- */

void
model_words_value(const struct calls *c, uint32_t number, struct buf *out)
{
    char text[256];

    buf_puts(out, value_print(c, number, text, sizeof(text)));
}

void
model_words_key(const struct calls *c, uint32_t call, struct buf *out)
{
    if (c->key[call] != VALUE_ABSENT) {
        buf_puts(out, " ");
        model_words_value(c, c->key[call], out);
    }
}

void
model_words_result(const struct calls *c, uint32_t call, struct buf *out)
{
    if (c->complete[call] == CALL_OPEN) {
        buf_puts(out, " (unknown)");
    } else if (c->result[call] == VALUE_ABSENT) {
        buf_puts(out, ": ok");
    } else {
        buf_puts(out, ": ");
        model_words_value(c, c->result[call], out);
    }
}

/* More nobody reads in one line. */
#define MODEL_CONTENTS_MAX 32

void
model_words_contents(const struct calls *c, const uint32_t *words,
                     uint32_t count, struct buf *out)
{
    if (count == 0) {
        buf_puts(out, " is empty");
        return;
    }
    buf_puts(out, " holds ");
    for (uint32_t i = 0; i < count && i < MODEL_CONTENTS_MAX; i++) {
        buf_puts(out, i == 0 ? "" : ", ");
        model_words_value(c, words[i], out);
    }
    if (count > MODEL_CONTENTS_MAX) {
        buf_printf(out, " and %" PRIu32 " more", count - MODEL_CONTENTS_MAX);
    }
}
