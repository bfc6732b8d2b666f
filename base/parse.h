/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Text to trees, one value at a time, from a window of bytes that may end in
 * the middle of it.  Then the parser says PARSED_MORE, and the caller tries
 * again with a wider window; so parsers keep no state between bytes.
 *
 *   parse_begin -> json_value -> use the tree -> parse_begin ...
 *
 * Threads: one parser, one thread.
 */
#ifndef ORDEAL_BASE_PARSE_H
#define ORDEAL_BASE_PARSE_H

#include "base/arena.h"
#include "base/tree.h"

enum parsed {
    PARSED,       /* *ret is a value, 'p' stands behind it */
    PARSED_CLOSE, /* a closing bracket stands at 'p' instead */
    PARSED_END,   /* nothing but space was left */
    PARSED_MORE,  /* the window ends in the middle */
    PARSED_ERROR, /* 'what' says why, 'p' where */
};

/* Small values live here, so that most records need no allocation. */
#define PARSE_BLOCK_BYTES ((size_t)32 << 10)

struct parse {
    const char *p, *end;   /* *end is a NUL */
    bool complete;         /* nothing follows 'end' */
    bool text_keys;        /* JSON: keys that are integers stay text */
    const char *exact_key; /* its real numbers stay text; or NULL */
    char what[128];
    /* Trees of the value; gone with the next parse_begin. */
    char *block;
    size_t block_used;
    struct arena arena; /* what has no room in the block */
    /* Items of the lists that are open. */
    struct tree *stack;
    uint32_t stack_count, stack_cap;
};

void parse_init(struct parse *ps);
void parse_release(struct parse *ps);
/* Forgets the trees so far. */
void parse_begin(struct parse *ps, const char *text, size_t len, bool complete);

/* Whether there is anything to forget. */
static inline bool
parse_is_used(const struct parse *ps)
{
    return ps->block_used > 0 || ps->stack_count > 0 ||
           ps->arena.used_bytes > 0;
}

/* Returns whether the next value is that of 'exact_key'. */
static inline bool
parse_is_exact(const struct parse *ps)
{
    return ps->exact_key != NULL && ps->stack_count > 0 &&
           tree_is(&ps->stack[ps->stack_count - 1], ps->exact_key);
}

/* Memory that lives as long as the trees; aligned to 8, not zeroed. */
void *parse_alloc(struct parse *ps, size_t size);
const char *parse_text(struct parse *ps, const char *text, size_t len);

/* JSON: RFC 8259, strictly.  Integers beyond 64 bits are keywords of their
 * text; keys that are integers (Jepsen writes maps so) are integers. */
enum parsed json_value(struct parse *ps, struct tree *ret);

void json_space(struct parse *ps);

/* The parsers of all syntaxes share these. */
enum parsed parse_fail(struct parse *ps, const char *what);
enum parsed parse_short(struct parse *ps, const char *what); /* MORE or ERROR */
void parse_push(struct parse *ps, const struct tree *t);
/* Makes a list or map of what is on the stack from 'base' on. */
enum parsed parse_close(struct parse *ps, enum tree_kind kind, uint32_t base,
                        struct tree *ret);
/* An integer of digits with an optional sign; false: beyond 64 bits. */
bool parse_integer(const char *text, size_t len, int64_t *ret);
bool parse_real(struct parse *ps, const char *text, size_t len, double *ret);
bool utf8_valid(const char *text, size_t len);
/* Writes the character as UTF-8, at most 4 bytes; returns how many. */
size_t utf8_put(unsigned character, char *to);
/* \uXXXX at 'p' (behind the u), perhaps a pair; appends up to 4 bytes.  NULL:
 * not four hex digits, or half of a pair. */
const char *parse_unicode(const char *p, const char *end, char *to,
                          size_t *ret_len);

#endif
