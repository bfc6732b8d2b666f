/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/bundle.h"
#include "artifacts/serve/plain-runs.h"
#include "base/arena.h"
#include "base/json-get.h"
#include "base/yaml.h"

static const char plain_runs_sql[] =
    "SELECT path, scenario, reason, started FROM run WHERE started >= ?3"
    " AND status = 'violation' AND bug IS NULL AND knobs = ?2"
    " AND instr(', ' || ?1 || ', ', ', ' || system || ', ') > 0"
    " AND substr(path, -21) NOT IN"
    "  (SELECT name FROM attempt WHERE name IS NOT NULL)"
    " AND NOT EXISTS (SELECT 1 FROM campaign AS c"
    "  WHERE instr(run.path, c.path || '/') = 1)"
    " ORDER BY started DESC";

static bool
plain_runs_meant_to_fail(const char *dir)
{
    CLEANUP_FREE char *path = xasprintf("%s/scenario.yaml", dir);
    json_auto_t *scenario = yaml_load_file(path, &(struct error){0});

    return json_get_string(scenario, "expect") != NULL ||
           json_object_get(scenario, "tamper") != NULL ||
           (json_get_is(scenario, "id", "by-hand") &&
            json_object_get(scenario, "steps") != NULL) ||
           json_get_bool(json_object_get(scenario, "nemesis"), "beyond_budget");
}

json_t *
plain_runs_find_violations(struct runs_index *x, const char *system,
                           const char *knobs, const char *since)
{
    static const char *const keys[] = {"path", "scenario", "reason",
                                       "started_at"};
    const char *texts[] = {system, knobs, since};
    sqlite3_stmt *row = runs_index_prepare(x, plain_runs_sql, texts, 3);
    json_t *runs = json_array();

    while (sqlite3_step(row) == SQLITE_ROW) {
        CLEANUP_FREE char *dir =
            xasprintf("%s/%s", runs_index_dir(x), runs_index_text(row, 0));
        CLEANUP(manifest_release) struct manifest manifest = {0};
        json_t *run;

        if (plain_runs_meant_to_fail(dir))
            continue;
        manifest = manifest_load(dir);
        run = json_pack("{s:O?}", "findings", manifest.analysis.findings);
        /* A path need not be UTF-8. */
        for (size_t i = 0; i < ARRAY_LEN(keys); i++)
            json_object_set_new(
                run, keys[i],
                json_string_nocheck(runs_index_text(row, (int)i)));
        json_array_append_new(runs, run);
    }
    sqlite3_finalize(row);
    return runs;
}
