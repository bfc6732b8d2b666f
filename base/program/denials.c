/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/program/denials.h"

static const char *const denials[] = {"busy",   "conflict",    "declined",
                                      "denied", "refused",     "rejected",
                                      "taken",  "unavailable", nullptr};
static const char *const outcomes[] = {"outcome", "result", "state", "status",
                                       nullptr};

/* "locked": false denies an acquire, but confirms a release. */
static const struct {
    const char *flag;
    const char *function; /* NULL: any */
} affirmations[] = {
    {"ok", nullptr},          {"success", nullptr},
    {"succeeded", nullptr},   {"accepted", nullptr},
    {"granted", nullptr},     {"acquired", "acquire"},
    {"locked", "acquire"},    {"renewed", "renew"},
    {"reserved", "reserve"},  {"allocated", "allocate"},
    {"confirmed", "confirm"}, {"swapped", "cas"},
    {"released", "release"},  {"freed", "free"},
};

static bool
denial_is_among(const char *word, const char *const *words)
{
    while (*words != nullptr && strcasecmp(*words, word) != 0)
        words++;
    return *words != nullptr;
}

bool
denial_is_flag(const char *function, const char *name, bool value)
{
    if (value)
        return denial_is_among(name, denials);
    for (size_t i = 0; i < ARRAY_LEN(affirmations); i++)
        if (strcasecmp(name, affirmations[i].flag) == 0)
            return affirmations[i].function == nullptr ||
                   strcmp(function, affirmations[i].function) == 0;
    return false;
}

bool
denial_is_word(const char *name, const char *value)
{
    return denial_is_among(name, outcomes) && denial_is_among(value, denials);
}

bool
denial_may_be_in(const char *text)
{
    for (const char *const *word = denials; *word != nullptr; word++)
        if (strcasestr(text, *word) != nullptr)
            return true;
    return strstr(text, "false") != nullptr;
}
