/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/rng.h"
#include "harness/suites/gate/part.h"
#include "harness/suites/ledger/builds.h"

int
part_parse(const char *text, json_t **ret, struct error *err)
{
    int index = 0, count = 0, len = 0;

    if (text == NULL)
        return 0;
    if (sscanf(text, "%5d/%5d%n", &index, &count, &len) != 2 ||
        text[len] != '\0' || index < 1 || index > count ||
        count > PART_COUNT_MAX)
        return error_set(err, ERROR_CONFIG,
                         "--part: '%s' is not I/N with 1 <= I <= N <= %d", text,
                         PART_COUNT_MAX);
    *ret = json_pack("{s:i, s:i, s:i, s:o}", "format", PART_FORMAT, "index",
                     index, "count", count, "id",
                     json_sprintf("%016" PRIx64, rng_fresh_seed()));
    return 0;
}

bool
part_owns(const json_t *part, size_t place)
{
    int64_t count = json_get_int(part, "count");

    return count < 1 ||
           (int64_t)place % count + 1 == json_get_int(part, "index");
}

void
part_set_plan(json_t *part, json_t *plan)
{
    json_auto_t *all = json_pack("[s, O?, o]", PACKAGE_VERSION,
                                 json_object_get(part, "count"), plan);
    CLEANUP_FREE char *text = json_dumps(all, JSON_SORT_KEYS);

    json_object_set_new(part, "plan", builds_digest(text, strlen(text)));
}

char *
part_unfinished(const json_t *state, const char *system, const char *output,
                const char *pattern)
{
    json_t *part = json_object_get(state, "part");
    CLEANUP_FREE char *place = NULL;
    char *dir = NULL;
    glob_t found;

    if (part == NULL)
        return NULL;
    if (system == NULL || (place = realpath(system, NULL)) == NULL)
        place = realpath(".", NULL);
    if (place != NULL)
        json_object_set_new(part, "place", builds_digest(place, strlen(place)));
    if (dir_glob(output, pattern, &found) != 0)
        return NULL;
    for (size_t i = found.gl_pathc; i-- > 0 && dir == NULL;) {
        json_auto_t *old = json_load_file(found.gl_pathv[i], 0, NULL);
        const json_t *other = json_object_get(old, "part");

        if (!json_get_is(old, "state", "finished") &&
            json_get_int(other, "index") == json_get_int(part, "index") &&
            json_get_is(other, "place", json_get_text(part, "place")) &&
            json_get_is(other, "plan", json_get_text(part, "plan")))
            dir = xstrdup(dirname(found.gl_pathv[i]));
    }
    globfree(&found);
    if (dir != NULL)
        log_info("part", "continuing %s", dir);
    return dir;
}

json_t *
part_ledger_digest(const char *dir)
{
    CLEANUP_FREE char *path = xasprintf("%s/" LEDGER_FILE, dir);
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(path, INT32_MAX, &len, &(struct error){0});

    return text == NULL ? NULL : builds_digest(text, len);
}

void
part_seal(json_t *state, const char *dir, const struct known *known)
{
    json_t *part = json_object_get(state, "part");

    if (part != NULL)
        json_object_update_new(part, json_pack("{s:o?, s:O?}", "ledger",
                                               part_ledger_digest(dir), "known",
                                               known->file));
}
