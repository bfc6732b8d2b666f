/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "artifacts/state-record.h"
#include "base/arena.h"
#include "base/json-get.h"

bool
state_is_swept(const struct manifest *manifest)
{
    return manifest_phase(manifest, STATE_PHASE) != NULL;
}

json_t *
state_record_load(const char *bundle)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" STATE_DIR "/" STATE_RECORD, bundle ?: "");
    json_auto_t *record = bundle == NULL ? NULL : json_load_file(path, 0, NULL);

    return json_get_int(record, "ordeal-state") == STATE_FORMAT ? TAKE(record)
                                                                : NULL;
}

json_t *
state_record_summary(const char *bundle)
{
    static const char *const files[][2] = {{"archive", STATE_ARCHIVE},
                                           {"story", STATE_STORY},
                                           {"script", STATE_SCRIPT},
                                           {"scenario", STATE_SCENARIO}};
    json_auto_t *record = state_record_load(bundle);
    json_t *summary;

    if (record == NULL)
        return NULL;
    summary = json_pack("{s:s}", "shape", json_get_text(record, "shape"));
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        if (!json_is_false(json_object_get(record, files[i][0])))
            json_object_set_new(
                summary, files[i][0],
                json_sprintf("%s/" STATE_DIR "/%s", bundle, files[i][1]));
    return summary;
}
