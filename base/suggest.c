/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/arena.h"
#include "base/paths.h"
#include "base/suggest.h"

#define SUGGEST_EDITS_MAX 3u
#define SUGGEST_PREFIX_MIN 3u

static int
suggest_fold(char c)
{
    return c == '_' ? '-' : tolower((unsigned char)c);
}

/* The optimal string alignment distance: a transposition is one edit. */
static unsigned
suggest_edits(const char *a, size_t a_len, const char *b, size_t b_len)
{
    unsigned char d[SUGGEST_WORD_MAX + 1][SUGGEST_WORD_MAX + 1];

    for (size_t i = 0; i <= a_len; i++) {
        for (size_t j = 0; j <= b_len; j++) {
            int best = (int)(i + j);

            if (i > 0 && j > 0)
                best = MIN(MIN(d[i - 1][j], d[i][j - 1]) + 1,
                           d[i - 1][j - 1] + (suggest_fold(a[i - 1]) !=
                                              suggest_fold(b[j - 1])));
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                best = MIN(best, d[i - 2][j - 2] + 1);
            d[i][j] = (unsigned char)best;
        }
    }
    return d[a_len][b_len];
}

static bool
suggest_has(const char *list, char between, const char *word)
{
    CLEANUP_FREE char *all = xasprintf("%c%s%c", between, list, between);
    CLEANUP_FREE char *one = xasprintf("%c%s%c", between, word, between);

    return strstr(all, one) != NULL;
}

/* Returns whether the word means the candidate. Advice outranks any typo. */
static bool
suggest_guess(struct suggestion *s, const char *candidate)
{
    CLEANUP_FREE char *path = paths_data("base/guesses.json");
    json_auto_t *all = json_load_file(path, 0, NULL);
    const char *words;
    json_t *value;

    json_object_foreach (json_object_get(all, s->guesses), words, value) {
        CLEANUP_FREE char *pattern = xasprintf("@(%s)", words);
        const char *answer = json_string_value(value);

        if (answer == NULL || fnmatch(pattern, s->word, FNM_EXTMATCH) != 0)
            continue;
        if (answer[0] != ';' && suggest_has(answer, ' ', candidate))
            return true;
        if (answer[0] == ';' && s->text[0] == '\0') {
            snprintf(s->text, sizeof(s->text), "%s", answer);
            s->cost = 1;
        }
    }
    return false;
}

void
suggest_consider(struct suggestion *s, const char *candidate)
{
    size_t len = strlen(s->word), other = strlen(candidate);
    unsigned edits, cost;

    if (len > SUGGEST_WORD_MAX || other > SUGGEST_WORD_MAX)
        return;
    edits = s->guesses != NULL && suggest_guess(s, candidate)
                ? 0
                : suggest_edits(s->word, len, candidate, other);
    /* An abbreviation ranks between one edit and two. */
    if (edits > 1 && len >= SUGGEST_PREFIX_MIN &&
        strncmp(s->word, candidate, len) == 0)
        cost = 3;
    else if (edits <= MIN(len / 3, SUGGEST_EDITS_MAX))
        cost = 2 * edits;
    else if (s->parts && (suggest_has(s->word, '-', candidate) ||
                          suggest_has(candidate, '-', s->word)))
        cost = 2 * SUGGEST_EDITS_MAX + 1;
    else
        return;
    if (s->text[0] != '\0' && cost >= s->cost)
        return;
    s->cost = cost;
    snprintf(s->text, sizeof(s->text), "; did you mean '%s%s'?",
             s->prefix == NULL ? "" : s->prefix, candidate);
}

void
suggest_consider_all(struct suggestion *s, json_t *candidates)
{
    json_t *candidate;
    size_t i;

    json_array_foreach (candidates, i, candidate)
        suggest_consider(s, json_string_value(candidate));
    json_decref(candidates);
}

struct suggestion
suggest(const char *word, const char *const candidates[])
{
    struct suggestion s = {.word = word};

    for (size_t i = 0; candidates[i] != NULL; i++)
        suggest_consider(&s, candidates[i]);
    return s;
}
