/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of a history that no model checks: unknown fields, unused values
 * and answers.  They are listed in the result and never refuse a history.
 *
 * Some could explain a violation, and raise a doubt.  judge-model.c reads such
 * a history again, leniently, and reports only a violation that remains.
 *
 * Threads: one at a time.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_UNJUDGED_H
#define ORDEAL_ANALYZER_FORMATS_UNJUDGED_H

#include "analyzer/formats/names.h"
#include "base/error.h"

enum doubt {
    DOUBT_OBJECT,  /* a field may name the object of each call */
    DOUBT_OUTCOME, /* some calls may have had no effect, or another one */
    DOUBT_WRITTEN, /* the answer of a write may be the value that it wrote */
    DOUBT_HISTORY, /* any violation may come from misreading the history */
    DOUBT_COUNT
};

#define UNJUDGED_FIELDS_MAX 16
#define UNJUDGED_TEXT_SIZE 40
#define UNJUDGED_WHY_SIZE 224

struct unjudged {
    char names[NAMES_LIST_SIZE];   /* of all parts, between spaces */
    char objects[NAMES_LIST_SIZE]; /* of the fields with DOUBT_OBJECT */
    char why[DOUBT_COUNT][UNJUDGED_WHY_SIZE]; /* the first reason, or "" */
    struct unjudged_field {
        char name[UNJUDGED_TEXT_SIZE];
        uint64_t first; /* the hash of its first value */
        bool again;     /* the first value has come again */
        bool other;     /* another value has come */
    } fields[UNJUDGED_FIELDS_MAX];
};

struct record;

/* Raises a doubt.  The text names the cause and what the user can do. */
void unjudged_doubt(struct unjudged *u, enum doubt doubt, uint64_t line,
                    const char *fmt, ...) PRINTF_LIKE(4, 5);
bool unjudged_has_doubt(const struct unjudged *u);
void unjudged_merge(struct unjudged *to, const struct unjudged *from);

/*
 * Lists the unknown field 'name' of 'r'; its value is name[1].  Sets r->unsure
 * if the field may change the outcome of the call, and r->object if the field
 * is one of the words in 'split' (which may be NULL).
 */
void unjudged_field(struct unjudged *u, const struct tree *name,
                    const char *split, struct record *r);

#endif
