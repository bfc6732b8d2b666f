/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/cleanup.h"
#include "base/output.h"

static char output_given[PATH_MAX];

const char *
output_choose(const char *given)
{
    snprintf(output_given, sizeof(output_given), "%s", output_directory(given));
    return output_directory(given);
}

const char *
output_chosen(void)
{
    return output_given[0] != '\0' ? output_given : output_directory(NULL);
}

const char *
output_directory(const char *given)
{
    const char *env = getenv("ORDEAL_OUTPUT");

    if (given != NULL)
        return given;
    return env != NULL && env[0] != '\0' ? env : "runs";
}

int
output_latest(const char *given, char **argv, int count)
{
    static char path[PATH_MAX];
    char real[PATH_MAX];
    bool named = count == 1 && realpath(*argv, real) == NULL &&
                 (!strcasecmp(*argv, "last") || !strcasecmp(*argv, "latest"));

    snprintf(path, sizeof(path), "%s/latest", output_directory(given));
    if (count > 1 || (count == 1 && !named) || realpath(path, real) == NULL)
        return count;
    fprintf(stderr, "using the latest bundle: %s\n", real);
    argv[0] = path;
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
