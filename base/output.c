/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/arena.h"
#include "base/cleanup.h"
#include "base/file.h"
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

/* The lanes of a suite write below the suite's own directory. Returns what the
 * user chose, without links; NULL if it does not exist. */
static char *
output_find_top(void)
{
    char *real = realpath(output_chosen(), NULL);

    for (size_t i = real == NULL ? 0 : strlen(real); i-- > 0;)
        if (fnmatch("/@(gates|hunts|shrinks|repeats|pins)/*[0-9]T[0-9]*Z*",
                    real + i, FNM_EXTMATCH) == 0)
            real[i] = '\0';
    return real;
}

static bool
output_has(const char *dir, const char *pattern)
{
    glob_t found;

    if (dir_glob(dir, pattern, &found) != 0)
        return false;
    globfree(&found);
    return true;
}

bool
output_is_in(const char *dir)
{
    static const char *const signs[] = {
        "gates/*/gate.json", "hunts/*/hunt.json", "latest/history.ordeal"};
    CLEANUP_FREE char *real = realpath(dir, NULL), *top = output_find_top();

    for (size_t i = 0; i < ARRAY_LEN(signs); i++)
        if (output_has(dir, signs[i]))
            return true;
    return real != NULL && top != NULL && strcmp(real, top) == 0;
}

bool
output_owns(const char *path)
{
    static const char files[] =
        "@(.latest.*|.current.*|*.@(log|prom)|*junit*.xml)";

    /* It holds bundles or suites, or is a bundle that was moved there. */
    return output_has(path, "*[0-9]T[0-9]*Z-*") ||
           output_has(path, "manifest.json") ||
           output_name_is_reserved(basename(path)) ||
           fnmatch(files, basename(path), FNM_EXTMATCH) == 0;
}

char *
output_below(const char *dir)
{
    CLEANUP_FREE char *real = realpath(dir, NULL), *top = output_find_top();
    size_t len = real == NULL ? 0 : strlen(real);

    return len > 0 && top != NULL && strncmp(real, top, len) == 0 &&
                   top[len] == '/'
               ? xstrdup(top + len + 1)
               : NULL;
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
