/* SPDX-License-Identifier: Apache-2.0 */
/* Matches findings with the known ones. */
#include "config.h"

#include "base/json-get.h"
#include "harness/suites/ledger/known.h"

/* Only '*' is special. After a mismatch the last one takes one more byte. */
static bool
known_fits(const char *pattern, const char *text)
{
    const char *after_star = NULL, *resume = NULL;

    while (*text != '\0') {
        if (*pattern == '*') {
            after_star = ++pattern;
            resume = text;
        } else if (*pattern == *text) {
            pattern++;
            text++;
        } else if (after_star != NULL) {
            pattern = after_star;
            text = ++resume;
        } else {
            return false;
        }
    }
    return pattern[strspn(pattern, "*")] == '\0';
}

/* Returns the entry's pattern that matches the signature, or NULL. */
static const char *
known_pattern(const struct known_entry *e, const char *signature)
{
    json_t *pattern;
    size_t i;

    json_array_foreach (e->signatures, i, pattern) {
        if (signature != NULL &&
            (e->exact ? json_string_is(pattern, signature)
                      : known_fits(json_string_value(pattern), signature)))
            return json_string_value(pattern);
    }
    return NULL;
}

/* The oldest signatures of these two checkers end before the anomaly. */
static const char *
known_former_pattern(const struct known_entry *e, const char *former)
{
    static const char checker[] = "linearizable: ", sum[] = "pn-counter";
    CLEANUP_FREE char *oldest = NULL;

    if (former != NULL && strncmp(former, checker, strlen(checker)) == 0)
        oldest = xasprintf("%.*s", (int)strcspn(former, ","), former);
    else if (former != NULL && strncmp(former, sum, strlen(sum)) == 0)
        oldest = xstrdup(sum);
    return known_pattern(e, former) ?: known_pattern(e, oldest);
}

bool
known_names(const struct known_entry *e, const struct ledger_finding *f)
{
    return known_pattern(e, f->signature) != NULL ||
           known_former_pattern(e, f->former) != NULL;
}

static bool
known_has_faults(const struct known_entry *e, const struct ledger_trial *t,
                 const struct ledger_finding *f)
{
    const char *name;
    json_t *kinds;

    json_object_foreach (e->faults, name, kinds) {
        bool found = false;

        for (size_t i = 0; i < t->fault_count; i++)
            found |= json_object_get(kinds, t->faults[i].kind) != NULL &&
                     ledger_fault_precedes(&t->faults[i], f);
        if (!found)
            return false;
    }
    return true;
}

struct known_match
known_find(const struct known *k, const struct ledger_trial *t,
           const struct ledger_finding *f)
{
    struct known_match best = {.fit = KNOWN_NEW};

    for (size_t i = 0; i < k->count; i++) {
        const struct known_entry *e = &k->entries[i];
        struct known_match m = {.entry = e};

        if (!known_names(e, f))
            continue;
        m.fit = !known_has_faults(e, t, f)                 ? KNOWN_OTHER_FAULTS
                : strings_have(&e->returned, f->signature) ? KNOWN_OUTDATED
                : e->expired                               ? KNOWN_EXPIRED
                                                           : KNOWN_ACCEPTED;
        if (known_pattern(e, f->signature) == NULL)
            m.pattern = known_former_pattern(e, f->former);
        if (m.fit > best.fit)
            best = m;
    }
    return best;
}
