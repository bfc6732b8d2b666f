/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "base/clock.h"
#include "base/text/quantity.h"

bool
quantity_duration(const json_t *value, int64_t *ret_ns)
{
    const char *text = json_string_value(value) ?: "";

    if (*text == '\0' || !isalpha((unsigned char)text[strlen(text) - 1]) ||
        !duration_parse(text + (*text == '-' || *text == '+'), ret_ns))
        return false;
    *ret_ns = *text == '-' ? -*ret_ns : *ret_ns;
    return true;
}

json_t *
quantity_format(int64_t ns, enum quantity_style style)
{
    long long ms = ns / NS_PER_MS;

    return style == QUANTITY_SHORT && ms % 1000 == 0
               ? json_sprintf("%llds", ms / 1000)
               : json_sprintf("%lldms", ms);
}

bool
quantity_whole(const char *key, const json_t *value, int64_t *ret)
{
    const char *suffix = strrchr(key, '_') ?: "";
    int64_t unit_ns = strcmp(suffix, "_s") == 0    ? NS_PER_S
                      : strcmp(suffix, "_ms") == 0 ? NS_PER_MS
                                                   : 0;
    int64_t ns;

    if (json_is_integer(value))
        *ret = json_integer_value(value);
    else if (unit_ns != 0 && quantity_duration(value, &ns) && ns % unit_ns == 0)
        *ret = ns / unit_ns;
    else
        return false;
    return true;
}

const char *
quantity_advice(const json_t *value)
{
    const char *text = json_string_value(value) ?: "";

    if (strstr(text, "\u00a0") != NULL)
        return "; it has a no-break space (U+00A0)";
    return *text != '\0' && text[strspn(text, "+-.0123456789")] == '\0'
               ? "; write the number without quotes"
               : "";
}
