/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <fcntl.h>
#include <stdckdint.h>
#include <string.h>
#include <time.h>

#include "analyzer/analysis.h"
#include "analyzer/analyzer.h"
#include "artifacts/bundle.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/suites/campaign/calibration.h"
#include "harness/suites/tracking/leftovers.h"

const char *
leftovers_locate(const char *dir, const char *bundle, struct arena *a)
{
    static const char *const places[] = {"", ("/" CALIBRATION_DIR), "/../.."};
    const char *run = bundle == NULL ? NULL : strrchr(bundle, '/');
    const char *scenario =
        run == NULL ? NULL : memrchr(bundle, '/', (size_t)(run - bundle));

    for (size_t i = 0; scenario != NULL && i < ARRAY_LEN(places); i++) {
        CLEANUP_FREE char *moved =
            xasprintf("%s%s%s", dir, places[i], scenario);
        CLEANUP_FREE char *real =
            path_exists(moved) ? realpath(moved, NULL) : NULL;

        if (real != NULL)
            return arena_strdup(a, real);
    }
    return bundle;
}

/* Returns the findings of a bundle that could not be finished, as on a full
 * disk, or NULL. The analysis is written before the manifest, and the history
 * before both. */
static json_t *
leftovers_find_findings(const char *bundle)
{
    CLEANUP_FREE char *path = xasprintf("%s/analysis.json", bundle);
    json_auto_t *saved = json_load_file(path, 0, NULL);
    CLEANUP(analysis_free_p) struct analysis *analysis = NULL;
    CLEANUP_FREE char *phase = NULL;

    if (saved == NULL && bundle_state(bundle, &phase) != BUNDLE_RUNNING &&
        analyzer_run(bundle, &(struct analyzer_options){.origin = ORIGIN_RUN},
                     &analysis, &(struct error){0}) == 0)
        saved = analysis_save(analysis);
    return json_array_size(json_object_get(saved, "findings")) > 0
               ? json_incref(json_object_get(saved, "findings"))
               : NULL;
}

static void
leftovers_settle_trial(const char *dir, struct ledger *l, struct ledger_trial t)
{
    CLEANUP(arena_release) struct arena a = {0};
    CLEANUP_CLOSE int fd = open(
        arena_printf(&a, "%s/%s.out", dir, t.stem ?: ""), O_RDONLY | O_CLOEXEC);
    int64_t offset = t.offset;
    json_auto_t *first = lane_next_line(fd, &offset);
    json_auto_t *last = lane_next_line(fd, &offset);
    CLEANUP(manifest_release) struct manifest manifest = {0};

    t.state = LEDGER_INTERRUPTED;
    t.status = STATUS_INSUFFICIENT;
    t.ended_ns = t.started_ns;
    t.bundle = leftovers_locate(dir, json_get_string(first, "bundle"), &a);
    manifest = manifest_load(t.bundle);
    if (!manifest.found && t.bundle != NULL) {
        manifest.analysis.findings = leftovers_find_findings(t.bundle);
        manifest.found = manifest.analysis.findings != NULL;
        manifest.status = STATUS_VIOLATION;
    }
    if (manifest.found) {
        ledger_trial_read(&t, &manifest, &a);
    } else if (json_get_is(last, "status", run_status_name(STATUS_VIOLATION))) {
        t.bundle = NULL;
        manifest = manifest_from_json(last);
        ledger_trial_read(&t, &manifest, &a);
    }
    ledger_append(l, &t, NULL, &(struct error){0});
}

void
leftovers_settle(const char *dir, struct ledger *l)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->trials[i]->state == LEDGER_STARTED)
            leftovers_settle_trial(dir, l, *l->trials[i]);
}

int64_t
leftovers_parse_utc(const char *text)
{
    struct tm tm = {0};
    int64_t ns;

    if (text == NULL || strptime(text, "%Y-%m-%dT%H:%M:%SZ", &tm) == NULL ||
        ckd_mul(&ns, timegm(&tm), NS_PER_S))
        return 0;
    return ns;
}
