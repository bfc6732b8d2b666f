/* SPDX-License-Identifier: Apache-2.0 */
/*
 * "Did you mean": finds the known word that is closest to an unknown one.
 *
 *   struct suggestion s = {.word = name};
 *   for (...) suggest_consider(&s, known[i]);
 *   error_set(err, ERROR_CONFIG, "no workload '%s'%s", name, s.text);
 */
#ifndef ORDEAL_BASE_SUGGEST_H
#define ORDEAL_BASE_SUGGEST_H

#include <jansson.h>

#define SUGGEST_WORD_MAX 80 /* longer words get no suggestion */

struct suggestion {
    const char *word;
    /* A table of guesses.json, or NULL. It maps patterns of other tools' words
     * to the candidates that they mean, or to ';' and advice. */
    const char *guesses;
    bool parts;         /* "a-b" is close to "a" and "b" */
    const char *prefix; /* printed before the match, "--"; NULL: none */
    unsigned cost;      /* of the match */
    char text[SUGGEST_WORD_MAX + 32]; /* "; did you mean 'x'?", or "" */
};

/* The first of equally close candidates wins. */
void suggest_consider(struct suggestion *s, const char *candidate);
/* Considers each string of an array, and takes the array. NULL is fine. */
void suggest_consider_all(struct suggestion *s, json_t *candidates);

/* Returns the suggestion among a NULL-terminated list. */
struct suggestion suggest(const char *word, const char *const candidates[]);

#endif
