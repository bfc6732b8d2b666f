/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/file.h"
#include "base/json-get.h"
#include "base/yaml.h"
#include "harness/scenario/failure-rate.h"
#include "harness/suites/ledger/known.h"
#include "harness/suites/rows/saved-rows.h"

#define SAVED_ROWS_REPEATS_MAX 5u

bool
suite_retests(const char *id, bool release)
{
    return release || strstr(id, "nightly") != NULL;
}

char *
saved_rows_directory(const char *system)
{
    CLEANUP_FREE char *known = known_path(system);

    return xasprintf("%.*s" SAVED_ROWS_DIR,
                     (int)(strlen(known) - strlen(KNOWN_FILE)), known);
}

int
saved_rows_add(json_t *suite, const char *system, struct error *err)
{
    bool repeats = suite_retests(json_get_text(suite, "id"),
                                 json_get_bool(suite, "release"));
    CLEANUP_FREE char *dir = saved_rows_directory(system);
    CLEANUP(globfree) glob_t found;
    size_t count = 0;

    dir_glob(dir, "*.y*ml", &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *path = found.gl_pathv[i];
        json_auto_t *root = yaml_load_file_or_null(path, err);
        CLEANUP(failure_rate_release)
        struct failure_rate rate = failure_rate_load(path);
        unsigned times =
            repeats ? MIN(failure_rate_tries(&rate), SAVED_ROWS_REPEATS_MAX)
                    : 1;

        if (root == NULL)
            return -1;
        /* The directory may also hold a suite, or files of other tools. */
        if (json_object_get(root, "workload") == NULL &&
            json_object_get(root, "nemesis") == NULL &&
            json_object_get(root, "steps") == NULL)
            continue;
        while (times-- > 0)
            json_array_insert_new(json_object_get(suite, "runs"), count++,
                                  json_pack("{s:s}", "scenario", path));
    }
    return 0;
}
