/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/digest.h"
#include "harness/suites/ledger/build.h"

static const char *const build_part_names[BUILD_PART_COUNT] = {
    [BUILD_DEFINITION] = "the definition",
    [BUILD_FILES] = "its files",
    [BUILD_IMAGES] = "its images",
    [BUILD_VERSION] = "the output of 'version', or a package",
    [BUILD_INPUTS] = "its files or definition",
};

static bool
build_part_differs(const struct build *a, const struct build *b,
                   enum build_part part)
{
    return a->parts[part] != NULL && b->parts[part] != NULL &&
           strcmp(a->parts[part], b->parts[part]) != 0;
}

/* Returns the most telling part that differs, or BUILD_PART_COUNT. */
static enum build_part
build_compare(const struct build *a, const struct build *b)
{
    bool have_inputs =
        a->parts[BUILD_INPUTS] != NULL && b->parts[BUILD_INPUTS] != NULL;
    enum build_part part = have_inputs ? BUILD_IMAGES : BUILD_DEFINITION;

    if (build_part_differs(a, b, BUILD_INPUTS))
        return BUILD_INPUTS;
    while (part < BUILD_PART_COUNT && !build_part_differs(a, b, part))
        part++;
    return part;
}

bool
build_differs(const struct build *a, const struct build *b)
{
    return build_compare(a, b) != BUILD_PART_COUNT;
}

/* A line of a build's hashes. At the end, 'name' is NULL. */
struct build_input {
    const char *digest, *name;
};

static struct build_input
build_next_input(char **rest)
{
    const char *line = strsep(rest, "\n");

    if (line == NULL || strlen(line) <= DIGEST_HEX_LEN + 2)
        return (struct build_input){0};
    return (struct build_input){line, line + DIGEST_HEX_LEN + 2};
}

/* Walks both sorted lists. Returns NULL if no input was changed, added or
 * removed. */
static char *
build_name_inputs(const char *one, const char *other)
{
    CLEANUP_FREE char *copy_a = xstrdup(one), *copy_b = xstrdup(other);
    char *rest_a = copy_a, *rest_b = copy_b;
    struct build_input a = build_next_input(&rest_a),
                       b = build_next_input(&rest_b);
    const char *first = NULL;
    size_t count = 0;

    while (a.name != NULL || b.name != NULL) {
        int order = a.name == NULL   ? 1
                    : b.name == NULL ? -1
                                     : strcmp(a.name, b.name);

        if ((order != 0 || memcmp(a.digest, b.digest, DIGEST_HEX_LEN) != 0) &&
            count++ == 0)
            first = order <= 0 ? a.name : b.name;
        if (order <= 0)
            a = build_next_input(&rest_a);
        if (order >= 0)
            b = build_next_input(&rest_b);
    }
    if (count <= 1)
        return xstrdup_or_null(first);
    return xasprintf("%s and %zu more %s", first, count - 1,
                     count == 2 ? "file" : "files");
}

char *
build_name_change(const struct build *a, const struct build *b)
{
    enum build_part part = build_compare(a, b);
    char *files = NULL;

    if (part == BUILD_PART_COUNT)
        return NULL;
    if (part == BUILD_INPUTS && a->hashes != NULL && b->hashes != NULL)
        files = build_name_inputs(a->hashes, b->hashes);
    return files != NULL ? files : xstrdup(build_part_names[part]);
}
