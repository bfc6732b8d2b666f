/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fnmatch.h>
#include <sys/param.h>

#include "base/collections.h"
#include "base/json-get.h"
#include "base/keys/keys.h"
#include "deployment/inputs.h"
#include "deployment/same-releases.h"
#include "systems/program/containers.h"
#include "systems/release.h"

/* Returns what identifies the image or the files that a value names, or NULL.
 */
static char *
release_identify(const struct system *s, const struct key *k,
                 const json_t *value)
{
    const char *name = json_string_value(value);

    if (name != NULL && (k->type & KEY_IMAGE) != 0)
        return container_image_id(s, name);
    if (name != NULL && k->build == KEY_BUILD_COPIED)
        return inputs_hash_path(s->params, name);
    return NULL;
}

static bool
release_values_equal(const struct system *s, const struct key *k,
                     const json_t *a, const json_t *b)
{
    CLEANUP_FREE char *one = NULL, *other = NULL;

    if (json_equal(a, b))
        return true;
    one = release_identify(s, k, a);
    other = release_identify(s, k, b);
    return other != NULL && string_is(one, other);
}

/* A search path chooses the code without being named in it. */
static bool
release_ignores_entry(const struct system *s, const struct key *k,
                      const char *name)
{
    return string_is(k->name, "env") && fnmatch("*PATH", name, 0) != 0 &&
           !inputs_mention(s->params, name);
}

/* Returns whether "previous" only repeats these keys of a node or service. */
static bool
release_repeats_keys(const struct system *s, const json_t *keys)
{
    FOR_EACH_KEY (k, AT_PREVIOUS) {
        json_t *old = json_get_path(keys, RELEASE_KEY, k->name), *value;
        const json_t *own = json_object_get(keys, k->name);
        const char *name;

        if (old == NULL || (k->places & AT_TOP) == 0)
            continue;
        if ((k->flags & KEY_MERGED) == 0 &&
            !release_values_equal(s, k, old, own))
            return false;
        json_object_foreach (old, name, value)
            if (!release_values_equal(s, k, value,
                                      json_object_get(own, name)) &&
                !release_ignores_entry(s, k, name))
                return false;
    }
    return true;
}

bool
releases_are_identical(const struct system *s)
{
    for (unsigned i = 0; i < MAX(s->layout.role_count, 1); i++) {
        const struct system *part = s->parts == NULL ? s : &s->parts[i];
        const char *name;
        json_t *keys;

        if (part->releases == NULL)
            continue;
        if (!release_repeats_keys(part, part->params))
            return false;
        json_object_foreach (json_object_get(part->params, "services"), name,
                             keys)
            if (!release_repeats_keys(part, keys))
                return false;
    }
    return s->releases != NULL;
}
