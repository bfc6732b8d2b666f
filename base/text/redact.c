/* SPDX-License-Identifier: Apache-2.0 */
/* A hash table of windows, keyed by their first 8 bytes. It only grows, so
 * readers need no lock. */
#include "config.h"

#include <ctype.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/arena.h"
#include "base/log.h"
#include "base/secrets/recognize.h"
#include "base/text/redact.h"
#include "base/text/utf8.h"

#define REDACT_BUCKET_BITS 16
#define REDACT_WINDOWS_MAX (1u << 20) /* 600 RSA keys, in 48 MiB */
#define REDACT_CONTEXT_BYTES 96u /* in which the name of a setting begins */
#define REDACT_KEY_ARMOUR "PRIVATE KEY-----"
/* Lines without key material that end a key: encrypted ones have headers. */
#define REDACT_KEY_GAP_LINES 4u

struct redact_window {
    struct redact_window *next;
    unsigned char len;
    enum redact_origin origin;
    char bytes[REDACT_WINDOW];
};

static _Atomic(struct redact_window *) redact_buckets[1u << REDACT_BUCKET_BITS];
static atomic_uint redact_count;

struct redact_kept {
    struct redact_kept *next;
    char text[];
};

static _Atomic(struct redact_kept *) redact_kept, redact_common;

static size_t
redact_bucket(const char *bytes)
{
    uint64_t key;

    memcpy(&key, bytes, sizeof(key));
    return (size_t)(key * 0x9e3779b97f4a7c15u >> (64 - REDACT_BUCKET_BITS));
}

/* Returns the longest window at the start of the text, or NULL. */
static const struct redact_window *
redact_match(const char *text, size_t len, enum redact_origin least)
{
    const struct redact_window *longest = NULL;

    if (len < REDACT_SECRET_MIN)
        return NULL;
    for (const struct redact_window *w = redact_buckets[redact_bucket(text)];
         w != NULL; w = w->next)
        if ((longest == NULL || w->len > longest->len) && w->len <= len &&
            w->origin >= least && memcmp(w->bytes, text, w->len) == 0)
            longest = w;
    return longest;
}

/* Large private files leave room for the tokens of a run. */
static bool
redact_has_room(enum redact_origin origin)
{
    static atomic_bool warned[2];

    if (redact_count < REDACT_WINDOWS_MAX / (origin == REDACT_FOUND ? 2 : 1))
        return true;
    if (!atomic_exchange(&warned[origin], true))
        log_warning("secrets",
                    "there are too many to remember, so further %s are not "
                    "masked",
                    origin == REDACT_FOUND ? "values of private files"
                                           : "tokens and cookies");
    return false;
}

void
redact_add_form(const char *secret, size_t len, enum redact_origin origin)
{
    size_t size = MIN(len, REDACT_WINDOW);

    for (size_t at = 0; size >= REDACT_SECRET_MIN && at + size <= len; at++) {
        _Atomic(struct redact_window *) *head =
            &redact_buckets[redact_bucket(secret + at)];
        const struct redact_window *known =
            redact_match(secret + at, size, origin);
        struct redact_window *w;

        if (known != NULL && known->len == size)
            continue;
        if (!redact_has_room(origin))
            return;
        w = xcalloc(1, sizeof(*w));
        w->len = (unsigned char)size;
        w->origin = origin;
        memcpy(w->bytes, secret + at, size);
        while (!atomic_compare_exchange_weak(head, &w->next, w))
            ;
        redact_count++;
    }
}

static size_t
redact_line_len(const char *text, size_t len)
{
    const char *end = memchr(text, '\n', len);

    return end == NULL ? len : (size_t)(end - text);
}

void
redact_add(const char *secret, size_t len, enum redact_origin origin)
{
    redact_add_form(secret, len, origin);
    for (size_t at = 0, line; at < len; at += line + 1) {
        line = redact_line_len(secret + at, len - at);
        redact_add_form(secret + at, line, origin);
    }
}

bool
redact_has_secrets(void)
{
    return redact_count > 0 || redact_common != NULL;
}

static void
redact_remember(_Atomic(struct redact_kept *) *list, const char *text)
{
    struct redact_kept *k;

    for (k = *list; k != NULL; k = k->next)
        if (strcmp(k->text, text) == 0)
            return;
    k = xcalloc(1, sizeof(*k) + strlen(text) + 1);
    memcpy(k->text, text, strlen(text));
    while (!atomic_compare_exchange_weak(list, &k->next, k))
        ;
}

void
redact_keep(const char *text)
{
    if (strlen(text) >= REDACT_SECRET_MIN)
        redact_remember(&redact_kept, text);
}

void
redact_add_common(const char *word)
{
    redact_remember(&redact_common, word);
}

/* Whether the match at 'at' lies within a text that is kept. */
static bool
redact_is_kept(const char *text, size_t len, size_t at, size_t match)
{
    for (const struct redact_kept *k = redact_kept; k != NULL; k = k->next) {
        size_t size = strlen(k->text);

        for (size_t before = 0; before + match <= size && before <= at;
             before++)
            if (at - before + size <= len &&
                memcmp(text + at - before, k->text, size) == 0)
                return true;
    }
    return false;
}

/* Returns the length of the escape of one byte with which the text begins, or
 * 0. Encoders of JSON, HTML and URLs differ in what they escape. */
static size_t
redact_unescape(const char *text, size_t len, char *ret)
{
    static const struct {
        const char *prefix;
        int base; /* of the digits after it; or 0, and then it stands for: */
        char byte;
    } escapes[] = {
        {"%", 16, 0},    {"\\u00", 16, 0},  {"\\\\u00", 16, 0}, {"\\/", 0, '/'},
        {"&#x", 16, 0},  {"&#", 10, 0},     {"&amp", 0, '&'},   {"&lt", 0, '<'},
        {"&gt", 0, '>'}, {"&quot", 0, '"'}, {"&apos", 0, '\''},
    };

    if (*text != '%' && *text != '\\' && *text != '&')
        return 0;
    for (size_t i = 0; i < ARRAY_LEN(escapes); i++) {
        size_t at = strlen(escapes[i].prefix), count = 0;
        bool closed = *text == '&';
        char digits[4] = "", *end;
        long byte = escapes[i].byte;

        if (at > len || memcmp(text, escapes[i].prefix, at) != 0)
            continue;
        while (byte == 0 && count < 2u + closed && at < len &&
               isxdigit((unsigned char)text[at]))
            digits[count++] = text[at++];
        if (byte == 0) {
            byte = strtol(digits, &end, escapes[i].base);
            if (count < 2 || *end != '\0')
                continue;
        }
        /* Beyond ASCII, only a URL escapes single bytes. */
        if ((byte >= 0x80 && *text != '%') ||
            (closed && (at == len || text[at++] != ';')))
            continue;
        *ret = (char)byte;
        return at;
    }
    return 0;
}

/* Returns the length of the text that is a window once it is unescaped, or 0.
 */
static size_t
redact_match_unescaped(const char *text, size_t len, enum redact_origin least)
{
    char bytes[REDACT_WINDOW];
    size_t ends[REDACT_WINDOW] = {0}, count = 0;
    const struct redact_window *w;

    for (size_t at = 0; at < len && count < REDACT_WINDOW; ends[count++] = at) {
        bytes[count] = text[at];
        at += redact_unescape(text + at, len - at, &bytes[count]) ?: 1;
    }
    w = redact_match(bytes, count, least);
    return w == NULL ? 0 : ends[w->len - 1];
}

static bool
redact_windows(char *text, size_t len, enum redact_origin least)
{
    size_t until = 0; /* bytes are overwritten late, as windows overlap */
    size_t escape = 0;
    char byte;

    if (redact_count == 0)
        return false;
    for (size_t i = 0; i < len; i++) {
        const struct redact_window *w = redact_match(text + i, len - i, least);

        if (w != NULL && !redact_is_kept(text, len, i, w->len))
            until = MAX(until, i + w->len);
        if (escape <= i)
            for (escape = i;
                 escape < len &&
                 redact_unescape(text + escape, len - escape, &byte) == 0;)
                escape++;
        if (escape < MIN(len, i + REDACT_WINDOW)) {
            size_t size = redact_match_unescaped(text + i, len - i, least);

            if (size > escape - i)
                until = MAX(until, i + size);
        }
        if (i < until)
            text[i] = '*';
    }
    return until > 0;
}

bool
redact_known(char *text, size_t len)
{
    return redact_windows(text, len, REDACT_FOUND);
}

bool
redact_declared(char *text, size_t len)
{
    return redact_windows(text, len, REDACT_DECLARED);
}

/* Returns whether the value of a credential begins at 'at'. */
static bool
redact_is_credential_at(const char *text, size_t len, size_t at)
{
    char around[2 * REDACT_CONTEXT_BYTES];
    size_t before = MIN(at, REDACT_CONTEXT_BYTES);
    size_t size = MIN(len - at + before, sizeof(around));

    memcpy(around, text + at - before, size);
    return before > 0 && secrets_mask_settings(around, size) &&
           around[before] == '*' && around[before - 1] != '*';
}

static bool
redact_word(char *text, size_t len, const char *word)
{
    const size_t size = strlen(word);
    bool found = false;

    for (char *p = text;
         (p = memmem(p, len - (size_t)(p - text), word, size)) != NULL; p++) {
        size_t at = (size_t)(p - text);

        if (at > 0 && p[-1] != '\0' && strchr("=:>\"' \t", p[-1]) != NULL &&
            (at + size == len || !isalnum((unsigned char)p[size])) &&
            redact_is_credential_at(text, len, at)) {
            memset(p, '*', size);
            found = true;
        }
    }
    return found;
}

bool
redact(char *text, size_t len)
{
    bool found = redact_known(text, len);

    for (const struct redact_kept *k = redact_common; k != NULL && len > 0;
         k = k->next)
        found |= redact_word(text, len, k->text);
    return redact_urls(text, len) || found;
}

bool
redact_value(char *text, size_t len)
{
    if (!redact(text, len))
        return false;
    /* A window may have cut a character in two. */
    for (size_t i = 0, size; i < len; i += size) {
        unsigned char c = (unsigned char)text[i];

        size = c < 0xc0 ? 1 : c < 0xe0 ? 2 : c < 0xf0 ? 3 : 4;
        for (size_t k = 1; k < size; k++)
            if (i + k == len || !utf8_continues(text[i + k]))
                size = 1;
        if (size == 1 && c >= 0x80)
            text[i] = '*';
    }
    return true;
}

bool
redact_is_name(const char *text)
{
    return text[strspn(text, REDACT_NAME_CHARS)] == '\0';
}

/* Adds the long runs of base64, and returns whether there was one. */
static bool
redact_learn_material(const char *text, size_t len)
{
    bool found = false;

    for (size_t at = 0, run; at < len; at += run + 1) {
        for (run = 0; at + run < len; run++)
            if (!isalnum((unsigned char)text[at + run]) &&
                strchr("+/=", text[at + run]) == NULL)
                break;
        if (run >= REDACT_WINDOW)
            redact_add_form(text + at, run, REDACT_DECLARED);
        found = found || run >= REDACT_WINDOW;
    }
    return found;
}

/* Each line of a log comes here, and memmem() is slow to start. */
static char *
redact_find_armour(const char *text, size_t len)
{
    return memchr(text, 'V', len) == NULL ? NULL
                                          : memmem(text, len, REDACT_KEY_ARMOUR,
                                                   strlen(REDACT_KEY_ARMOUR));
}

void
redact_learn_keys(const char *text, size_t len, unsigned *state)
{
    const size_t armour_len = strlen(REDACT_KEY_ARMOUR);
    const char *end = text + len;

    while (text < end) {
        size_t line = redact_line_len(text, (size_t)(end - text));
        const char *armour;

        if (*state == 0) {
            armour = redact_find_armour(text, (size_t)(end - text));
            if (armour == NULL)
                return;
            if (memmem(text, (size_t)(armour - text), "-----BEGIN ", 11) !=
                NULL)
                *state = REDACT_KEY_GAP_LINES + 1;
            text = armour + armour_len;
            continue;
        }
        armour = memmem(text, line, "-----END ", 9);
        line = armour == NULL ? line : (size_t)(armour - text);
        /* A program that merely contains the armour is binary. */
        if (memchr(text, '\0', line) != NULL)
            *state = 0;
        else if (redact_learn_material(text, line))
            *state = REDACT_KEY_GAP_LINES;
        else
            --*state;
        if (armour != NULL)
            *state = 0;
        text += line + (text + line < end);
    }
}

void
redact_log_line(char *line, size_t len, unsigned *state)
{
    const size_t armour_len = strlen(REDACT_KEY_ARMOUR);
    char *armour;

    if (len == 0)
        return;
    redact_learn_keys(line, len, state);
    redact(line, len);
    while ((armour = redact_find_armour(line, len)) != NULL)
        memset(armour, '*', armour_len);
}
