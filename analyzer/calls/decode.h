/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the models' decode and describe functions share.  A model that needs
 * none of it includes model.h alone.
 *
 * Threads: as model.h.
 */
#ifndef ORDEAL_ANALYZER_CALLS_DECODE_H
#define ORDEAL_ANALYZER_CALLS_DECODE_H

#include "analyzer/calls/functions.h"
#include "analyzer/calls/model.h"
#include "base/buf.h"

/* ---- records ---- */

enum ended { ENDED_OPEN, ENDED_OK, ENDED_FAIL };

/* What came of a call; 'end' NULL: nothing ever. */
static inline enum ended
model_ended(const struct record *end)
{
    if (end == NULL || end->type == RECORD_INFO) {
        return ENDED_OPEN;
    }
    return end->type == RECORD_OK ? ENDED_OK : ENDED_FAIL;
}

/* DECODED_ERROR with a sentence that names model and function. */
enum decoded model_unknown_function(const struct calls *c,
                                    const struct record *r, struct error *err);
enum decoded model_bad_value(const struct calls *c, const struct record *r,
                             const char *what, struct error *err);

/* Other people's names for the functions of a model. */
struct function_alias {
    const char *name;
    uint8_t function;
};
/* By the model's own names, then by 'aliases' (ends with a NULL name; may be
 * NULL).  False: there is none. */
bool model_named_function(struct calls *c, const struct record *r,
                          const struct function_alias *aliases, uint8_t *ret);

/* For calls that happened, may have happened, or did not and tell nothing. */
static inline enum decoded
model_plain_end(const struct record *end)
{
    switch (model_ended(end)) {
    case ENDED_OK:
        return DECODED_CALL;
    case ENDED_OPEN:
        return DECODED_OPEN;
    default:
        return DECODED_DROP;
    }
}

/* NULL: no list, or no such item. */
static inline const struct tree *
tree_item(const struct tree *t, uint32_t i)
{
    return t != NULL && t->kind == TREE_LIST && i < t->count ? &t->items[i]
                                                             : NULL;
}

static inline bool
tree_is_pair(const struct tree *t)
{
    return t != NULL && t->kind == TREE_LIST && t->count == 2;
}

/* A text; "resource-busy" is "resource_busy". */
bool tree_is_word(const struct tree *t, const char *name);

/* Of maps: the number of a field (ABSENT: not there); a field that is an
 * integer and not negative (false: there is none). */
uint32_t model_field(struct calls *c, const struct tree *map, const char *name);
bool model_field_natural(const struct tree *map, const char *name,
                         int64_t *ret);
/* The place of an answer's "code" in 'codes' (NULL-terminated): 0, which is ok,
 * when there is none, and the number of codes for one that is not known. */
uint32_t model_code(const struct tree *answer, const char *const *codes);

/* Whether a read of our own histories is to be judged: its "claim" is
 * linearizable, or it makes none. */
bool model_claims_linearizable(const struct record *invoke);
/* For model_ops.fields: what any invocation of these histories may have. */
#define MODEL_RUN_FIELDS "claim required client"

/* Fills in the call's key when the record has one. */
static inline void
model_record_key(struct calls *c, const struct record *r, struct call *ret)
{
    if (r->key != NULL) {
        ret->key = value_number(c, r->key);
        ret->used |= USED_KEY;
    }
}

/* The value's number, nil's when there is none. */
uint32_t model_value_or_nil(struct calls *c, const struct tree *t);

/*
 * The same of a value that 'r' puts in, or answers.  model_passed_settle
 * doubts a history that would be invalid for no reason: all answers are
 * wrapped in something, all that is put in is a batch, or an answer is a word
 * for a failure.
 */
uint32_t model_value_passed(struct calls *c, const struct record *r,
                            const struct tree *t);
void model_passed_settle(struct calls *c);

/* A list in the calls from words collected one by one; its owner is a local
 * with CLEANUP(model_words_release). */
struct model_words {
    uint32_t *words;
    uint32_t count, cap;
};

static inline void
model_words_add(struct model_words *w, uint32_t word)
{
    if (w->count == w->cap) {
        w->cap = w->cap == 0 ? 64 : w->cap * 2;
        w->words = xrealloc(w->words, (size_t)w->cap * sizeof(*w->words));
    }
    w->words[w->count++] = word;
}

void model_words_add64(struct model_words *w, int64_t n);
void model_words_release(struct model_words *w);
/* Makes the list (0 when there are no words) and frees them. */
uint32_t model_words_list(struct calls *c, struct model_words *w);
/* Sorts; equal ones become one. */
void model_words_unique(struct model_words *w);

/* nil, an integer, else text with or without quotes: model_ops.initial. */
int model_initial_value(struct calls *c, const char *text, uint32_t *ret,
                        struct error *err);

/* An integer, else CONFIG. */
int model_initial_int(struct calls *c, const char *text, uint32_t *ret,
                      struct error *err);

/* ---- numbers of 64 bits in states and lists ---- */

static inline int64_t
model_get64(const uint32_t *words)
{
    return (int64_t)((uint64_t)words[0] | (uint64_t)words[1] << 32);
}

static inline int64_t
call_number(const struct calls *c, uint32_t call, uint32_t at)
{
    return model_get64(call_list(c, call) + at);
}

static inline void
model_put64(uint32_t *words, int64_t n)
{
    words[0] = (uint32_t)(uint64_t)n;
    words[1] = (uint32_t)((uint64_t)n >> 32);
}

/* Where 'word' is in the rising words, or where it belongs. */
uint32_t model_search(const uint32_t *words, uint32_t count, uint32_t word);

/* ---- what answers tell ---- */

/*
 * A set of hashes, the calls' common list, by which states forget what no
 * answer tells: two that collide keep states apart that need not be.  'count'
 * is how many there will be; false: more than MODEL_SEEN_MAX, which would cost
 * more than they save, and there is no set.
 */
#define MODEL_SEEN_MAX (1u << 24)
bool model_seen_begin(struct calls *c, uint64_t count);
void model_seen_add(const struct calls *c, uint64_t hash);
bool model_seen(const struct calls *c, uint64_t hash);

static inline uint64_t
model_hash(uint64_t h, uint32_t word)
{
    h = (h ^ word) * UINT64_C(0x9e3779b97f4a7c15);
    return h ^ h >> 29;
}

/* ---- words: all append ---- */

void model_words_value(const struct calls *c, uint32_t number, struct buf *out);
/* " KEY", or nothing when all calls share one. */
void model_words_key(const struct calls *c, uint32_t call, struct buf *out);
/* ": ok", ": RESULT", " (unknown)". */
void model_words_result(const struct calls *c, uint32_t call, struct buf *out);

/* ---- register.c, for its kin ---- */

enum decoded register_decode(struct calls *c, const struct record *invoke,
                             const struct record *end, struct call *ret,
                             struct error *err);
void register_init(const struct calls *c, uint32_t key,
                   struct model_state *out);
bool register_step(const struct calls *c, uint32_t call,
                   const struct model_state *in, struct model_state *out);
bool register_pure(const struct calls *c, uint32_t call);
void register_prepare(struct calls *c);
/* What the registers began with, if nobody says it: 0, "" or false, with which
 * the variables of programs begin, where 'began' sees that this was read and
 * not written by then; else c->initial.  Any other value that nothing wrote is
 * an error of the system. */
uint32_t model_began_with(struct calls *c,
                          bool (*began)(const struct calls *c, uint32_t value));
bool register_covers(const struct calls *c, uint32_t x, uint32_t y);
void register_describe(const struct calls *c, uint32_t call, struct buf *out);
void register_describe_state(const struct calls *c, const struct model_state *s,
                             struct buf *out);

/* ---- mutex.c, for the fenced lock and the lease ---- */

#define LOCK_FIELDS                                                            \
    "lock name key resource path mutex lock-id lock_id lock-name lock_name "   \
    "id owner holder client token fence epoch ttl ttl_ms ttl_s"

/* Fills in key, owner (a), and the token of an acquisition (result) or of a
 * later command (b). */
void lock_decode_words(struct calls *c, const struct record *invoke,
                       const struct record *end, bool acquires,
                       struct call *ret);
enum decoded lock_decode(struct calls *c, const struct record *invoke,
                         const struct record *end, struct call *ret,
                         struct error *err);
void lock_prepare(struct calls *c);
void lock_describe(const struct calls *c, uint32_t call, struct buf *out);

/* ---- set.c, for set-full ---- */

/* A read has nil among its elements.  DROP: the element is left out.  ERROR:
 * the model was a guess, and a wrong one. */
enum decoded set_read_nil(struct calls *c, const struct record *end,
                          struct error *err);

/* ---- lock-names.c ---- */

/* The value that may name the call's lock, for its 'b'; ABSENT: it has none. */
uint32_t lock_name(struct calls *c, const struct record *invoke,
                   const struct call *call);
/* Makes keys of those that do, and empties 'b'.  With 'tokens' a number there
 * is no name, and stays. */
void lock_names_settle(struct calls *c, bool tokens);

/* ---- fifo-queue.c, for the stack ---- */

/* Function 0 puts a value in, function 1 takes one out. */
enum decoded queue_decode(struct calls *c, const struct record *invoke,
                          const struct record *end, struct call *ret,
                          struct error *err);
void queue_prepare(struct calls *c);
void model_init_empty(const struct calls *c, uint32_t key,
                      struct model_state *out);
void queue_describe(const struct calls *c, uint32_t call, struct buf *out);

/* " holds A, B, C" or " is empty", at most so many of them. */
void model_words_contents(const struct calls *c, const uint32_t *words,
                          uint32_t count, struct buf *out);

#endif
