/* SPDX-License-Identifier: Apache-2.0 */
/* Says where the credentials of a text are. */
#include "config.h"

#include <assert.h>
#include <ctype.h>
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

/* What is a password only after a certain word of a shell command. */
static const struct spans_command {
    const char *program; /* a pattern of fnmatch(3) */
    const char *option;  /* likewise; NULL: the program's first argument */
    const char *joined;  /* the option, if the value is in the same word */
    const char *reader;  /* a program that must follow in the line */
    bool has_user;       /* user:password */
} spans_commands[] = {
    {"curl", "@(-*([fsSkLiv])[uU]|--?(proxy-)user)", "-u", .has_user = true},
    {"etcdctl", "--user", "--user=", .has_user = true},
    {"@(mysql|mariadb)?(?(-)@(admin|dump|import|check))", "", .joined = "-p"},
    {"@(redis|valkey|keydb)-@(cli|benchmark)", .option = "-a"},
    {"@(mongo?(sh|dump|restore)|cqlsh)", .option = "-p"},
    {"sshpass", "-p", .joined = "-p"},
    {.program = "@(masterauth|requirepass)"},
    {"@(echo|printf)", .reader = "chpasswd", .has_user = true},
    {"chpasswd", "<<<", "<<<", .has_user = true},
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
spans_is(const char *pattern, const char *word, size_t len)
{
    CLEANUP_FREE char *copy = xasprintf("%.*s", (int)len, word);

    return fnmatch(pattern, copy, FNM_EXTMATCH) == 0;
}

/* A quote that the line does not close ends a command within a command. */
static size_t
spans_word_len(const char *word)
{
    for (size_t len = 0;; len++) {
        len += strcspn(word + len, " \t\r\n;|&)`\\\"'");
        if (word[len] != '"' && word[len] != '\'')
            return len;

        size_t quoted = strcspn(word + len + 1, (char[]){word[len], '\n', 0});

        if (word[len + 1 + quoted] != word[len] ||
            (len > 0 && strchr(" \t;", word[len + 1]) != NULL))
            return len;
        len += 1 + quoted;
    }
}

static bool
spans_mask_argument(const struct spans_command *c, char *word, size_t len)
{
    char *colon = memchr(word, ':', len), *end = word + len;
    CLEANUP_FREE char *value = NULL;

    if (c->has_user && colon == NULL)
        return false;
    word = c->has_user ? colon + 1 : word;
    word += word < end && strchr("\"'", *word) != NULL;
    end -= word < end && strchr("\"'", end[-1]) != NULL;
    if (c->reader != NULL && end - word > 2 && memcmp(end - 2, "\\n", 2) == 0)
        end -= 2;
    value = xasprintf("%.*s", (int)(end - word), word);
    if (!secrets_is_credential("password", value) || strcmp(value, "%s") == 0 ||
        (c->option == NULL && *end == ' ' && isalpha((unsigned char)end[1]) &&
         secrets_is_common(value))) /* a sentence */
        return false;
    memset(word, '*', (size_t)(end - word));
    return true;
}

/* 'at' follows the name of the program. */
static bool
spans_mask_command(const struct spans_command *c, char *at)
{
    size_t joined = strlen(c->joined ?: ""), len;

    if (c->reader != NULL &&
        memmem(at, strcspn(at, "\n;"), c->reader, strlen(c->reader)) == NULL)
        return false;
    for (bool is_next = c->option == NULL;; at += len) {
        while (isblank((unsigned char)*at) || strncmp(at, "\\\n", 2) == 0)
            at += *at == '\\' ? 2 : 1;
        len = spans_word_len(at);
        if (len == 0)
            return false;
        if (is_next && *at != '-')
            return spans_mask_argument(c, at, len);
        if (c->option == NULL || spans_is(c->option, at, len))
            is_next = true;
        else if (joined > 0 && len > joined &&
                 strncmp(at, c->joined, joined) == 0)
            return spans_mask_argument(c, at + joined, len - joined);
        else
            is_next = false;
    }
}

/* /var/lib/mysql is no program, and a format of printf has \n before a word. */
static bool
spans_mask_commands(char *text)
{
    bool found = false;

    for (size_t at = 0, len; text[at] != '\0'; at += len ?: 1) {
        at += at > 0 && text[at - 1] == '\\' && text[at] == 'n';
        if (text[at] == '\0')
            break;
        for (len = 0; isalnum((unsigned char)text[at + len]) ||
                      text[at + len] == '-' || text[at + len] == '_';)
            len++;
        if (len < strlen("curl") || !isblank((unsigned char)text[at + len]) ||
            (at > 1 && text[at - 1] == '/' &&
             strchr("n}.", text[at - 2]) == NULL))
            continue;
        for (size_t i = 0; i < ARRAY_LEN(spans_commands); i++)
            if (spans_is(spans_commands[i].program, text + at, len))
                found |=
                    spans_mask_command(&spans_commands[i], text + at + len);
    }
    return found;
}

static bool
spans_mask_all(char *text, size_t len)
{
    bool found = redact_urls(text, len);

    found |= spans_mask_commands(text);
    return secrets_mask_settings(text, len) || found;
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
