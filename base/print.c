/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <errno.h>

#include "base/print.h"

static void
print_json_as(FILE *out, const json_t *json, size_t flags)
{
    json_dumpf(json, out, flags);
    putc('\n', out);
}

void
print_json(FILE *out, const json_t *json)
{
    /* More digits of seconds are noise of doubles. */
    print_json_as(out, json, JSON_INDENT(2) | JSON_REAL_PRECISION(9));
}

void
print_json_line(FILE *out, const json_t *json)
{
    print_json_as(out, json, JSON_COMPACT);
}

int
print_finish(FILE *out, struct error *err)
{
    int error = fflush(out) == 0 ? 0 : errno;

    if (error == 0 && !ferror(out))
        return 0;
    clearerr(out);
    /* Of a write before this one nobody knows the reason any more. */
    return error == 0 ? error_set(err, ERROR_ENVIRONMENT,
                                  "output: part of it could not be written")
                      : error_errno(err, ERROR_ENVIRONMENT, error, "output");
}
