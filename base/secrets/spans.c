/* SPDX-License-Identifier: Apache-2.0 */
/* Says where the credentials of a text are. */
#include "config.h"

#include <assert.h>
#include <fnmatch.h>
#include <pthread.h>
#include <regex.h>
#include <string.h>

#include "base/arena.h"
#include "base/secrets/recognize.h"
#include "base/text/redact.h"

#define SPANS_VARIABLE                                                         \
    "@(*@(pass|secret|token|key|credential)*|?(*_)@(pwd|auth)|*pw)"
#define SPANS_WORD "([^[:space:]\"']+)"
#define SPANS_QUOTED "[\"']([^\"'\n]+)[\"']"

/* The last group of each is the credential. */
static const char *const spans_places[] = {
    "^([^[:space:]:]+:){4}([^[:space:]]+)\r?$", /* pgpass */
    "^[[:alnum:]_.@-]+:([^[:space:]/:]+)\r?$",  /* user:password */
    "^\"[^\"\n]+\" +\"([^\"\n]+)\"",            /* PgBouncer */
    "[ \t](pass|password|passwd) +" SPANS_WORD, /* netrc */
    "(auth-pass [^ \n]+|\\bbearer|\\bbasic) ([[:alnum:]_+/=.~-]+)",
    "^user .* >([^[:space:]]+)", /* an ACL of Redis */
    "(\\buser_[[:alnum:]_]+=|identified with [[:alnum:]_]+ by )" SPANS_QUOTED,
    "(key|cookie|auth|credentials?)[\"']? *[=:] *" SPANS_QUOTED,
};

static regex_t spans_patterns[ARRAY_LEN(spans_places)];

static void
spans_compile(void)
{
    for (size_t i = 0; i < ARRAY_LEN(spans_places); i++) {
        int failed = regcomp(&spans_patterns[i], spans_places[i],
                             REG_EXTENDED | REG_ICASE | REG_NEWLINE);

        assert(failed == 0);
    }
}

static void
spans_report(const char *text, bool (*mask)(char *, size_t),
             secrets_found_fn *found, void *context)
{
    CLEANUP_FREE char *masked = xstrdup(text);

    if (!mask(masked, strlen(masked)))
        return;
    for (size_t at = 0, len; masked[at] != '\0'; at += len ?: 1) {
        len = strspn(masked + at, "*");
        if (strncmp(masked + at, text + at, len) != 0)
            found(text, at, len, context);
    }
}

static bool
spans_mask_all(char *text, size_t len)
{
    bool in_url = redact_urls(text, len);

    return secrets_mask_settings(text, len) || in_url;
}

void
secrets_find(const char *text, secrets_found_fn *found, void *context)
{
    spans_report(text, spans_mask_all, found, context);
}

bool
secrets_may_hold(const char *name, const char *value, bool is_private)
{
    CLEANUP_FREE char *copy = xstrdup(value);

    return fnmatch(SPANS_VARIABLE, name, FNM_EXTMATCH | FNM_CASEFOLD) == 0 ||
           secrets_is_credential(name, value) ||
           spans_mask_all(copy, strlen(copy)) ||
           (is_private &&
            (!secrets_is_ordinary(value) || secrets_looks_random(value)));
}

void
secrets_find_in_private(const char *text, secrets_found_fn *found,
                        void *context)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    const regoff_t end = (regoff_t)strlen(text);

    pthread_once(&once, spans_compile);
    for (size_t i = 0; i < ARRAY_LEN(spans_patterns); i++) {
        const regex_t *pattern = &spans_patterns[i];
        regmatch_t m[3] = {{0, end}};

        for (; regexec(pattern, text, ARRAY_LEN(m), m, REG_STARTEND) == 0;
             m[0] = (regmatch_t){m[0].rm_eo, end}) {
            const regmatch_t *last = &m[pattern->re_nsub];
            CLEANUP_FREE char *value = xasprintf(
                "%.*s", (int)(last->rm_eo - last->rm_so), text + last->rm_so);

            /* localhost:6379 is no login. */
            if (secrets_is_credential("password", value) &&
                (strlen(value) > strlen("65535") ||
                 value[strspn(value, "0123456789")] != '\0'))
                found(text, (size_t)last->rm_so, strlen(value), context);
        }
    }
}
