/* SPDX-License-Identifier: Apache-2.0 */
/* Tells by its shape whether a value can be a secret. A mask for PORT=8080 or
 * NODE_ENV=production would make logs useless. */
#include "config.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena.h"
#include "base/secrets/recognize.h"
#include "base/text/redact.h"

#define VALUES_LOWER "abcdefghijklmnopqrstuvwxyz"
#define VALUES_UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define VALUES_DIGITS "0123456789"
#define VALUES_ALNUM VALUES_LOWER VALUES_UPPER VALUES_DIGITS

/* No word of a name or a path is this long and has digits. */
static constexpr size_t VALUES_RANDOM_MIN = 16;
static constexpr size_t VALUES_NUMBER_MIN = 8;
static constexpr size_t VALUES_TITLE_WORDS_MAX = 3;
static constexpr size_t VALUES_WORD_MIN = 3;  /* of a passphrase */
static constexpr size_t VALUES_UNIT_MAX = 3;  /* "MiB", "ms" */
static constexpr size_t VALUES_NAME_MAX = 32; /* "transaction-events-retry" */

static bool
values_has_only(const char *value, const char *set)
{
    return value[strspn(value, set)] == '\0';
}

static size_t
values_count(const char *value, size_t len, const char *set)
{
    size_t count = 0;

    for (size_t i = 0; i < len; i++)
        count += strchr(set, value[i]) != NULL;
    return count;
}

bool
secrets_looks_random(const char *value)
{
    for (size_t len; *value != '\0'; value += len ?: 1) {
        size_t digits;

        len = strspn(value, VALUES_ALNUM "+");
        digits = values_count(value, len, VALUES_DIGITS);
        if (len >= VALUES_RANDOM_MIN && digits < len &&
            (digits > 1 || (values_count(value, len, VALUES_UPPER) > len / 3 &&
                            values_count(value, len, VALUES_LOWER) > len / 4)))
            return true;
    }
    return false;
}

bool
secrets_is_common(const char *value)
{
    size_t len = strlen(value);

    return len < REDACT_SECRET_MIN ||
           (len < REDACT_WINDOW &&
            (values_has_only(value, VALUES_UPPER "_") ||
             (isalpha((unsigned char)*value) &&
              values_has_only(value + 1, VALUES_LOWER "_"))));
}

/* A path, a host with its port, an e-mail address, a class or a time zone. */
static bool
values_is_address(const char *value)
{
    const char *port = strrchr(value, ':');

    if (!values_has_only(value, VALUES_ALNUM "._-/:@,~*[]") ||
        secrets_looks_random(value))
        return false;
    return port != NULL ? values_has_only(port + 1, VALUES_DIGITS)
                        : strpbrk(value, "./") != NULL;
}

bool
secrets_is_label(const char *value)
{
    return strchr(value, ' ') != NULL ||
           (values_is_address(value) && strpbrk(value, VALUES_DIGITS) == NULL);
}

bool
secrets_is_list(const char *value)
{
    for (const char *at = value; (at = strpbrk(at, " ;&")) != NULL;) {
        size_t len = strspn(++at, VALUES_LOWER VALUES_UPPER "_ ");

        if (len > 1 && at[len] == '=')
            return true;
    }
    return false;
}

/* A title, or options such as -Xmx1g. More words may be a passphrase. */
static bool
values_is_title(const char *value)
{
    CLEANUP_FREE char *copy = xstrdup(value);
    size_t words = 0;

    for (char *rest = copy, *word; (word = strsep(&rest, " \t\n")) != NULL;) {
        if (strlen(word) < VALUES_WORD_MIN || word[0] == '-' ||
            strchr(word, '=') != NULL)
            continue;
        if (++words > VALUES_TITLE_WORDS_MAX ||
            (strpbrk(word, VALUES_DIGITS) != NULL &&
             !secrets_is_ordinary(word)))
            return false;
    }
    return true;
}

/* Sizes and durations are round, and account numbers and PINs are not. */
static bool
values_is_long_number(const char *value)
{
    unsigned long long number = strtoull(value, NULL, 10);

    return strlen(value) >= VALUES_NUMBER_MIN &&
           values_has_only(value, VALUES_DIGITS) && number % 1000 != 0 &&
           (number + 1) % 1024 > 1;
}

bool
secrets_is_ordinary(const char *value)
{
    size_t len = strlen(value), number = strspn(value, VALUES_DIGITS "._,:-");

    if (secrets_is_common(value) || strstr(value, "://") != NULL ||
        strstr(value, "${") != NULL || strchr("[{", *value) != NULL ||
        values_is_address(value))
        return true;
    if (strpbrk(value, " \t\n") != NULL)
        return values_is_title(value);
    if (number > 0 && len - number <= VALUES_UNIT_MAX && len < REDACT_WINDOW)
        return !values_is_long_number(value);
    /* READ_COMMITTED, order-events, us-east-1 */
    return len <= VALUES_NAME_MAX && strpbrk(value, "_-,") != NULL &&
           (values_has_only(value, VALUES_UPPER "_,") ||
            (values_has_only(value, VALUES_LOWER VALUES_DIGITS "_-,") &&
             values_count(value, len, VALUES_DIGITS) <= 1));
}
