/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The syntaxes beside JSON (base/parse.h), and the values of an input
 * that is one big vector or array, or one value after the other.
 *
 * Threads: one parser, one thread.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_PARSE_H
#define ORDEAL_ANALYZER_FORMATS_PARSE_H

#include "analyzer/formats/input.h"
#include "base/parse.h"

/*
 * The next value.  EDN: https://github.com/edn-format/edn, with what Clojure
 * prints beyond it (records, ratios, regexes, ##NaN).  Sets and lists become
 * lists; tags are dropped; characters are strings; symbols, ratios and integers
 * beyond 64 bits are keywords of their text.
 */
enum parsed edn_value(struct parse *ps, struct tree *ret);
/* Skips spaces, commas and comments. */
void edn_space(struct parse *ps);

/* The next record that a program printed (printed.c), and where it begins. */
enum parsed printed_value(struct parse *ps, const char **ret_start,
                          struct tree *ret);
/* The same at the start of a file, where a YAML document needs no "---". */
enum parsed printed_first(struct parse *ps, const char **ret_start,
                          struct tree *ret);

/* Returns whether the name is usual for the list of all operations. */
bool parse_names_records(const char *name);
/* Returns whether a non-record value contains a list of records. A reader
 * must not pass over it. */
bool parse_hides_records(const struct tree *t);
#define PARSE_HIDDEN_RECORDS                                                   \
    "operations are nested in this value; put all operations into one list"

/* ---- a stream of values ---- */

/* Skips what may stand between two values of a file. */
void parse_between(struct parse *ps, bool edn);
/* In a map, 'depth' brackets deep in it: the list of operations that it is made
 * for ({"seed": 7, "events": [...]}), or what follows the map.  NULL: neither
 * is in the text. */
const char *parse_wrapped(const char *p, const char *end, int depth);

/* Skips the "(def name" before a vector of operations; false: there is none. */
bool parse_definition(struct parse *ps);
/* EDN that was turned into JSON has ":type" for :type.  Makes keywords of all
 * such strings in a parsed map whose first key is one. */
void parse_keywords(struct tree *map);

enum syntax { SYNTAX_JSON, SYNTAX_EDN, SYNTAX_COLUMNS, SYNTAX_PRINTED };

#define COLUMNS_MAX 24
#define COLUMNS_HEADER_SIZE 1024
struct columns {
    char header[COLUMNS_HEADER_SIZE], *names[COLUMNS_MAX], separator;
    unsigned count, fewest; /* of names; 0: before the first line */
    const char *verbatim;   /* the column in which 007 is not 7, or NULL */
};

struct parse_stream {
    struct input *in;
    struct parse parse;
    enum syntax syntax;
    struct columns columns;
    char close;            /* of the vector around all values, or NUL */
    bool started, wrapped; /* 'wrapped': a map is around the vector */
    bool defined;          /* a definition is around it */
    uint64_t line;         /* of the value */
};

void parse_stream_init(struct parse_stream *s, struct input *in,
                       enum syntax syntax);
void parse_stream_release(struct parse_stream *s);
/* 1 and *ret, valid until the next call; 0: the end; -1: "PATH:LINE: what". */
int parse_stream_next(struct parse_stream *s, struct tree *ret,
                      struct error *err);
/* The same of a file in columns, whose lines are maps. */
int columns_next(struct parse_stream *s, struct tree *ret, struct error *err);

#endif
