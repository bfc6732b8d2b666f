/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/cleanup.h"
#include "base/output.h"

const char *
output_directory(const char *given)
{
    const char *env = getenv("ORDEAL_OUTPUT");

    if (given != NULL)
        return given;
    return env != NULL && env[0] != '\0' ? env : "runs";
}

int
output_latest(const char *given, char **ret)
{
    static char path[PATH_MAX];
    char real[PATH_MAX];

    snprintf(path, sizeof(path), "%s/latest", output_directory(given));
    if (realpath(path, real) == NULL)
        return 0;
    fprintf(stderr, "using the latest bundle: %s\n", real);
    *ret = path;
    return 1;
}

bool
output_name_is_reserved(const char *name)
{
    static const char *const names[] = {"latest", "current", "gates", "shrinks",
                                        "hunts"};

    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (strcasecmp(name, names[i]) == 0)
            return true;
    return false;
}
