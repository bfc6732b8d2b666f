/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "analyzer/formats/version.h"

#define DIGITS "0123456789"
#define WORD_DIGITS (VERSION_DIGITS_MAX / 2)
/* Added to the minutes since 1970, so that the year 0 is positive. */
#define MINUTES_BIAS (INT64_C(1) << 32)

/* Adds digits whose first stands at 'place'. The point is before the place
 * VERSION_DIGITS_MAX. Returns false if a digit other than 0 has no place. */
static bool
version_add_digits(struct commit_version *v, const char *digits, size_t count,
                   int64_t place)
{
    for (size_t i = 0; i < count; i++, place++) {
        uint64_t n = (uint64_t)(digits[i] - '0');

        if (n == 0)
            continue;
        if (place < 0 || place >= 2 * VERSION_DIGITS_MAX)
            return false;
        for (int64_t k = place % WORD_DIGITS + 1; k < WORD_DIGITS; k++)
            n *= 10;
        v->words[place / WORD_DIGITS] += n;
    }
    return true;
}

static bool
version_parse_number(const char *text, struct commit_version *v)
{
    size_t whole = strspn(text, DIGITS);
    const char *fraction = text + whole + (text[whole] == '.');
    size_t count = strspn(fraction, DIGITS);
    const char *p = fraction + count;
    int64_t point = VERSION_DIGITS_MAX;

    if (*p == 'e' || *p == 'E') {
        const char *exponent = p + 1 + (p[1] == '+' || p[1] == '-');
        size_t len = strspn(exponent, DIGITS);

        if (len == 0 || len > 3)
            return false;
        point -= strtol(p + 1, NULL, 10);
        p = exponent + len;
    }
    return whole > 0 && *p == '\0' &&
           version_add_digits(v, text, whole, point - (int64_t)whole) &&
           version_add_digits(v, fraction, count, point);
}

static bool
version_parse_lsn(const char *text, struct commit_version *v)
{
    for (unsigned half = 0; half < 2; half++) {
        size_t len = strspn(text, DIGITS "abcdefABCDEF");

        if (len == 0 || len > 8 || text[len] != (half == 0 ? '/' : '\0'))
            return false;
        v->words[half] = strtoull(text, NULL, 16);
        text += len + 1;
    }
    return true;
}

/* Reads 'count' digits, and one of the separators if there are any. */
static bool
version_read_part(const char **p, unsigned count, int max,
                  const char *separators, int *ret)
{
    for (*ret = 0; count > 0 && isdigit((unsigned char)**p); count--)
        *ret = *ret * 10 + *(*p)++ - '0';
    if (count > 0 || *ret > max)
        return false;
    return *separators == '\0' ||
           (**p != '\0' && strchr(separators, *(*p)++) != NULL);
}

/* SQL also writes "+01" and "+0100". */
static bool
version_parse_offset(const char *p, int *ret_minutes)
{
    char sign = *p++;
    int hours, minutes = 0;

    *ret_minutes = 0;
    if (sign == 'Z' || sign == 'z')
        return *p == '\0';
    if ((sign != '+' && sign != '-') ||
        !version_read_part(&p, 2, 23, "", &hours))
        return false;
    if (*p != '\0') {
        p += *p == ':';
        if (!version_read_part(&p, 2, 59, "", &minutes))
            return false;
    }
    *ret_minutes = (sign == '-' ? -1 : 1) * (60 * hours + minutes);
    return *p == '\0';
}

/* Minutes and seconds are apart, so that a leap second has its place. */
static bool
version_parse_time(const char *p, struct commit_version *v)
{
    int month, second, offset;
    struct tm tm = {0};

    if (!version_read_part(&p, 4, 9999, "-", &tm.tm_year) ||
        !version_read_part(&p, 2, 12, "-", &month) ||
        !version_read_part(&p, 2, 31, "Tt ", &tm.tm_mday) ||
        !version_read_part(&p, 2, 23, ":", &tm.tm_hour) ||
        !version_read_part(&p, 2, 59, ":", &tm.tm_min) ||
        !version_read_part(&p, 2, 60, "", &second))
        return false;
    if (*p == '.') {
        size_t count = strspn(++p, DIGITS);

        if (count == 0 || !version_add_digits(v, p, count, VERSION_DIGITS_MAX))
            return false;
        p += count;
    }
    if (!version_parse_offset(p, &offset))
        return false;
    tm.tm_year -= 1900;
    tm.tm_mon = month - 1;
    v->words[0] = (uint64_t)(timegm(&tm) / 60 - offset + MINUTES_BIAS);
    v->words[1] = (uint64_t)second;
    return tm.tm_mon == month - 1; /* timegm moves February 30 to March */
}

bool
version_parse(const char *text, struct commit_version *ret)
{
    struct commit_version v = {.kind = strchr(text, '/') != NULL ? VERSION_LSN
                                       : strchr(text, ':') != NULL
                                           ? VERSION_TIME
                                           : VERSION_NUMBER};
    bool good = v.kind == VERSION_LSN    ? version_parse_lsn(text, &v)
                : v.kind == VERSION_TIME ? version_parse_time(text, &v)
                                         : version_parse_number(text, &v);

    if (good)
        *ret = v;
    return good;
}

int
version_order(const struct commit_version *a, const struct commit_version *b)
{
    for (size_t i = 0; i < sizeof(a->words) / sizeof(*a->words); i++)
        if (a->words[i] != b->words[i])
            return a->words[i] < b->words[i] ? -1 : 1;
    return 0;
}
