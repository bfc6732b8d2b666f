/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <dirent.h>
#include <string.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/paths.h"
#include "harness/scenario/catalog.h"

/* Returns each NAME for which DIR/NAME followed by 'suffix' exists. */
static json_t *
catalog_names(const char *relative, const char *suffix)
{
    CLEANUP_FREE char *dir = paths_data(relative);
    struct dirent **entries = NULL;
    int count = scandir(dir, &entries, NULL, alphasort);
    json_t *names = json_array();

    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name, *rest = strchrnul(name, '.');
        CLEANUP_FREE char *path = xasprintf("%s/%s%s", dir, name, suffix);

        if (rest > name && (strcmp(rest, suffix) == 0 || path_exists(path)))
            json_array_append_new(names,
                                  json_stringn(name, (size_t)(rest - name)));
        free(entries[i]);
    }
    free(entries);
    return names;
}

json_t *
catalog_families(void)
{
    return catalog_names("scenarios/families", ".yaml");
}

json_t *
catalog_nemeses(void)
{
    return catalog_names("scenarios/nemesis", ".yaml");
}

json_t *
catalog_suites(void)
{
    return catalog_names("scenarios/suites", ".yaml");
}

json_t *
catalog_scenario_files(void)
{
    static const char *const others[] = {"bugs", "claims", "failure-matrix"};
    json_t *names = catalog_names("scenarios", ".yaml"), *name;
    size_t at;

    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        json_array_foreach (names, at, name)
            if (strcmp(json_string_value(name), others[i]) == 0)
                json_array_remove(names, at);
    return names;
}

json_t *
catalog_systems(void)
{
    return catalog_names("systems", "/system.yaml");
}
