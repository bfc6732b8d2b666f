/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <openssl/evp.h>
#include <stdio.h>

#include "base/text/utf8.h"
#include "systems/requests/text.h"

#define TEXT_SPACES " \t\n\v\f\r\x1c\x1d\x1e\x1f"
constexpr uint32_t TEXT_REPLACEMENT = 0xfffd;

/* Reads one character. Bytes that begin none give one replacement. */
static uint32_t
text_next(const char **at, const char *end)
{
    unsigned char first = (unsigned char)*(*at)++;
    unsigned more = first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : 1;
    unsigned low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
    unsigned high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
    uint32_t c = first & (0x3fu >> more);

    if (first < 0x80)
        return first;
    if (first < 0xc2 || first > 0xf4)
        return TEXT_REPLACEMENT;
    for (; more > 0; more--, low = 0x80, high = 0xbf) {
        if (*at == end || (unsigned char)**at < low ||
            (unsigned char)**at > high)
            return TEXT_REPLACEMENT;
        c = c << 6 | (*(*at)++ & 0x3f);
    }
    return c;
}

static bool
text_is_in(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* ---- writing ---- */

void
text_put_escaped(struct buf *out, const char *text, size_t len)
{
    static const char special[] = "\"\\\b\f\n\r\t", letter[] = "\"\\bfnrt";

    for (const char *end = text + len; text < end;) {
        const char *from = text;
        uint32_t c;

        while (text < end && *text >= ' ' && *text <= '~' && *text != '"' &&
               *text != '\\')
            text++;
        buf_append(out, from, (size_t)(text - from));
        if (text == end)
            break;
        c = text_next(&text, end);
        if (c < 0x80 && text_is_in((char)c, special))
            buf_printf(out, "\\%c", letter[strchr(special, (int)c) - special]);
        else if (c < 0x10000)
            buf_printf(out, "\\u%04x", c);
        else
            buf_printf(out, "\\u%04x\\u%04x", 0xd7c0 + (c >> 10),
                       0xdc00 + (c & 0x3ff));
    }
}

static void
text_put_real(struct buf *out, double real)
{
    char text[40];
    int decimals = -1, exponent;

    do
        snprintf(text, sizeof(text), "%.*e", ++decimals, real);
    while (decimals < 16 && strtod(text, NULL) != real);
    exponent = (int)strtol(strchr(text, 'e') + 1, NULL, 10);
    if (exponent < -4 || exponent >= 16)
        buf_puts(out, text);
    else
        buf_printf(out, "%.*f", decimals > exponent ? decimals - exponent : 1,
                   real);
}

static void
text_put_string(struct buf *out, const char *text, size_t len)
{
    buf_puts(out, "\"");
    text_put_escaped(out, text, len);
    buf_puts(out, "\"");
}

void
text_put_json(struct buf *out, const json_t *value)
{
    const char *key, *comma = "";
    json_t *item;
    size_t i;

    switch (value == NULL ? JSON_NULL : json_typeof(value)) {
    case JSON_OBJECT:
        buf_puts(out, "{");
        json_object_foreach ((json_t *)value, key, item) {
            buf_puts(out, comma);
            text_put_string(out, key, strlen(key));
            buf_puts(out, ":");
            text_put_json(out, item);
            comma = ",";
        }
        buf_puts(out, "}");
        break;
    case JSON_ARRAY:
        buf_puts(out, "[");
        json_array_foreach (value, i, item) {
            buf_puts(out, i == 0 ? "" : ",");
            text_put_json(out, item);
        }
        buf_puts(out, "]");
        break;
    case JSON_STRING:
        text_put_string(out, json_string_value(value),
                        json_string_length(value));
        break;
    case JSON_INTEGER:
        buf_printf(out, "%lld", (long long)json_integer_value(value));
        break;
    case JSON_REAL:
        text_put_real(out, json_real_value(value));
        break;
    case JSON_TRUE:
    case JSON_FALSE:
        buf_puts(out, json_is_true(value) ? "true" : "false");
        break;
    case JSON_NULL:
        buf_puts(out, "null");
        break;
    }
}

void
text_put_quoted(struct buf *out, const char *text, size_t len, const char *safe)
{
    for (const char *end = text + len; text < end;) {
        const char *from = text;

        while (text < end &&
               ((isascii(*text) && isalnum(*text)) ||
                text_is_in(*text, "_.-~") || text_is_in(*text, safe)))
            text++;
        buf_append(out, from, (size_t)(text - from));
        if (text < end)
            buf_printf(out, "%%%02X", (unsigned char)*text++);
    }
}

void
text_put_base64(struct buf *out, const char *data, size_t len)
{
    constexpr size_t step = 768;
    unsigned char block[step / 3 * 4 + 1];

    for (size_t at = 0; at < len; at += step)
        buf_append(
            out, block,
            (size_t)EVP_EncodeBlock(block, (const unsigned char *)data + at,
                                    (int)(len - at < step ? len - at : step)));
}

void
text_put_valid(struct buf *out, const char *data, size_t len)
{
    const char *end = data + len, *from = data;

    while (data < end) {
        const char *before = data;

        if (text_next(&data, end) != TEXT_REPLACEMENT)
            continue;
        buf_append(out, from, (size_t)(before - from));
        buf_puts(out, "\ufffd");
        from = data;
    }
    buf_append(out, from, (size_t)(end - from));
}

bool
text_put_latin1(struct buf *out, const char *text)
{
    for (const char *end = text + strlen(text); text < end;) {
        const char *from = text;
        uint32_t c;

        while (text < end && isascii(*text))
            text++;
        buf_append(out, from, (size_t)(text - from));
        if (text == end)
            break;
        if ((c = text_next(&text, end)) > 0xff)
            return false;
        buf_append(out, &(unsigned char){(unsigned char)c}, 1);
    }
    return true;
}

void
text_put_from_latin1(struct buf *out, const char *data, size_t len)
{
    for (const char *end = data + len; data < end;) {
        const char *from = data;

        while (data < end && isascii(*data))
            data++;
        buf_append(out, from, (size_t)(data - from));
        if (data < end) {
            unsigned c = (unsigned char)*data++;

            buf_printf(out, "%c%c", 0xc0 | c >> 6, 0x80 | (c & 0x3f));
        }
    }
}

static struct span
text_keep(struct mempool *p, struct buf *text)
{
    size_t len = text->len;

    return (struct span){mempool_take(p, text), len};
}

struct span
text_of(struct mempool *p, const json_t *value)
{
    SCOPED_BUF(text);

    if (json_is_string(value))
        return (struct span){json_string_value(value),
                             json_string_length(value)};
    text_put_json(&text, value);
    return text_keep(p, &text);
}

struct span
text_word_of(struct mempool *p, const json_t *value)
{
    if (value == NULL || json_is_null(value))
        return text_span("None");
    if (json_is_boolean(value))
        return text_span(json_is_true(value) ? "True" : "False");
    return text_of(p, value);
}

void
text_uuid(struct span text, char ret[static TEXT_UUID_SIZE])
{
    static const char form[] = "xxxxxxxx-xxxx-4xxx-axxx-xxxxxxxxxxxx";
    unsigned char hash[EVP_MAX_MD_SIZE] = {0};

    if (!EVP_Digest(text.text, text.len, hash, NULL, EVP_blake2s256(), NULL))
        /* A library in FIPS mode has no BLAKE2. */
        EVP_Digest(text.text, text.len, hash, NULL, EVP_sha256(), NULL);
    memcpy(ret, form, sizeof(form));
    for (unsigned digit = 0; (ret = strchr(ret, 'x')) != NULL; digit++)
        *ret = "0123456789abcdef"[hash[digit / 2] >> (digit % 2 ? 0 : 4) & 15];
}

/* ---- reading ---- */

bool
text_is_among(const char *word, const char *list)
{
    size_t len = strlen(word);

    while (*list != '\0') {
        size_t one = strcspn(list, " ");

        if (one == len && memcmp(list, word, len) == 0)
            return true;
        list += one + (list[one] == ' ');
    }
    return false;
}

bool
text_is_digits(struct span text)
{
    for (size_t i = 0; i < text.len; i++)
        if (text.text[i] < '0' || text.text[i] > '9')
            return false;
    return text.len > 0;
}

bool
text_is_printable(struct span text)
{
    return !pattern_next(PATTERN("(?! )[\\p{C}\\p{Z}]"), text.text, text.len,
                         &(struct match){0});
}

struct span
text_trim_set(struct span text, const char *set)
{
    for (; text.len > 0 && text_is_in(text.text[0], set); text.len--)
        text.text++;
    while (text.len > 0 && text_is_in(text.text[text.len - 1], set))
        text.len--;
    return text;
}

struct span
text_trim(struct span text)
{
    return text_trim_set(text, TEXT_SPACES);
}

char *
text_lower(struct mempool *p, struct span text)
{
    char *lower = mempool_copy(p, text.text, text.len);

    for (size_t i = 0; i < text.len; i++)
        if (isascii(lower[i]))
            lower[i] = (char)tolower(lower[i]);
    return lower;
}

char *
text_letters(struct mempool *p, const char *text)
{
    char *letters = text_lower(p, text_span(text ?: "")), *to = letters;

    for (const char *c = letters; *c != '\0'; c++)
        if (*c >= 'a' && *c <= 'z')
            *to++ = *c;
    *to = '\0';
    return letters;
}

const char *
text_one_line(struct mempool *p, struct span text)
{
    const char *end = text.text;
    struct span line;
    SCOPED_BUF(out);

    for (size_t i = 0; i < TEXT_QUOTED_MAX && end < text.text + text.len; i++)
        text_next(&end, text.text + text.len);
    pattern_replace(&out, PATTERN("[\\p{C}\\p{Z}]+"), text.text,
                    (size_t)(end - text.text), " ");
    line = text_trim((struct span){buf_text(&out), out.len});
    return mempool_copy(p, line.text, line.len);
}

struct span
text_unquote(struct mempool *p, struct span text)
{
    SCOPED_BUF(bytes);
    SCOPED_BUF(valid);

    for (size_t i = 0; i < text.len; i++) {
        const char *at = text.text + i;
        char c = *at;

        if (c == '%' && i + 2 < text.len && isxdigit((unsigned char)at[1]) &&
            isxdigit((unsigned char)at[2])) {
            c = (char)strtol((char[]){at[1], at[2], '\0'}, NULL, 16);
            i += 2;
        }
        buf_append(&bytes, &c, 1);
    }
    text_put_valid(&valid, buf_text(&bytes), bytes.len);
    return text_keep(p, &valid);
}

json_t *
text_from_base64(struct mempool *p, struct span text)
{
    size_t digits = 0, len;
    char *bytes;

    while (digits < text.len &&
           ((isascii(text.text[digits]) && isalnum(text.text[digits])) ||
            text_is_in(text.text[digits], "+/")))
        digits++;
    if (text.len % 4 != 0 || text.len - digits > 2 ||
        memcmp(text.text + digits, "==", text.len - digits) != 0)
        return NULL;
    len = text.len / 4 * 3 - (text.len - digits);
    bytes = mempool_alloc(p, text.len + 1, 1);
    EVP_DecodeBlock((unsigned char *)bytes, (const unsigned char *)text.text,
                    (int)text.len);
    return mempool_json(p, json_stringn(bytes, len));
}

/* Returns the UTF-16 unit of a \uXXXX, or -1. */
static long
text_escaped_unit(const char *at, const char *end)
{
    char digits[5] = "";

    if (end - at < 6 || at[0] != '\\' || at[1] != 'u')
        return -1;
    memcpy(digits, at + 2, 4);
    return strspn(digits, "0123456789abcdefABCDEF") == 4
               ? strtol(digits, NULL, 16)
               : -1;
}

/* Copies a string, and replaces half of a surrogate pair, or NUL in a key. */
static const char *
text_mend_string(struct buf *out, const char *at, const char *end)
{
    const char *close = at + 1, *after;
    bool is_key;

    while (close < end && *close != '"')
        close += *close == '\\' && close + 1 < end ? 2 : 1;
    close += close < end;
    for (after = close; after < end && text_is_in(*after, " \t\r\n");)
        after++;
    is_key = after < end && *after == ':';
    while (at < close) {
        long unit = text_escaped_unit(at, close);
        size_t len = unit >= 0 ? 6 : *at == '\\' && at + 1 < close ? 2 : 1;

        if (unit >> 10 == 0x36 &&
            text_escaped_unit(at + 6, close) >> 10 == 0x37)
            buf_append(out, at, len = 12);
        else if (unit >> 11 == 0x1b || (unit == 0 && is_key))
            buf_puts(out, "\\ufffd");
        else
            buf_append(out, at, len);
        at += len;
    }
    return close;
}

/* Copies a number or a word, in quotes if jansson cannot hold it. */
static const char *
text_mend_word(struct buf *out, const char *at, const char *end)
{
    SCOPED_BUF(word);
    const char *stop = at + 1;
    bool quoted;
    char *rest;

    while (stop < end &&
           (isalnum((unsigned char)*stop) || text_is_in(*stop, "+-.")))
        stop++;
    buf_append(&word, at, (size_t)(stop - at));
    errno = 0;
    (void)strtoll(word.data, &rest, 10);
    quoted = *rest == '\0'
                 ? errno == ERANGE
                 : text_is_among(word.data, "NaN Infinity -Infinity") ||
                       (isinf(strtod(word.data, &rest)) && errno == ERANGE &&
                        *rest == '\0');
    buf_printf(out, quoted ? "\"%s\"" : "%s", word.data);
    return stop;
}

json_t *
text_parse_json(struct mempool *p, struct span text)
{
    constexpr size_t flags = JSON_DECODE_ANY | JSON_ALLOW_NUL;
    const char *end = text.text + text.len, *at = text.text;
    json_t *value;
    SCOPED_BUF(mended);

    if (text.len >= 3 && memcmp(at, "\ufeff", 3) == 0)
        at += 3;
    /* jansson takes a NUL after a number or a word for the end. */
    if (memchr(at, '\0', (size_t)(end - at)) != NULL)
        return NULL;
    value = json_loadb(at, (size_t)(end - at), flags, NULL);
    if (value != NULL)
        return mempool_json(p, value);
    while (at < end) {
        if (*at == '"')
            at = text_mend_string(&mended, at, end);
        else if (isalnum((unsigned char)*at) || *at == '-')
            at = text_mend_word(&mended, at, end);
        else
            buf_append(&mended, at++, 1);
    }
    return mempool_json(p,
                        json_loadb(buf_text(&mended), mended.len, flags, NULL));
}
