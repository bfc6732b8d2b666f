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

struct strings
build_list_changed_inputs(const struct build *one, const struct build *other)
{
    bool listed = one->hashes != NULL && other->hashes != NULL;
    CLEANUP_FREE char *copy_a = xstrdup(listed ? one->hashes : "");
    CLEANUP_FREE char *copy_b = xstrdup(listed ? other->hashes : "");
    char *rest_a = copy_a, *rest_b = copy_b;
    struct build_input a = build_next_input(&rest_a),
                       b = build_next_input(&rest_b);
    struct strings names = {0};

    while (a.name != NULL || b.name != NULL) {
        int order = a.name == NULL   ? 1
                    : b.name == NULL ? -1
                                     : strcmp(a.name, b.name);

        if (order != 0 || memcmp(a.digest, b.digest, DIGEST_HEX_LEN) != 0)
            strings_append(&names, order <= 0 ? a.name : b.name);
        if (order <= 0)
            a = build_next_input(&rest_a);
        if (order >= 0)
            b = build_next_input(&rest_b);
    }
    return names;
}

char *
build_name_change(const struct build *a, const struct build *b)
{
    enum build_part part = build_compare(a, b);
    CLEANUP(strings_release) struct strings files = {0};

    if (part == BUILD_PART_COUNT)
        return NULL;
    if (part == BUILD_INPUTS)
        files = build_list_changed_inputs(a, b);
    if (files.count <= 1)
        return xstrdup(files.count == 0 ? build_part_names[part]
                                        : files.items[0]);
    return xasprintf("%s and %zu more %s", files.items[0], files.count - 1,
                     files.count == 2 ? "file" : "files");
}
