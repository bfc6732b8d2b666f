/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/arena.h"
#include "base/json-get.h"
#include "base/secrets/description.h"
#include "base/text/json-redact.h"
#include "base/text/redact.h"
#include "base/yaml.h"
#include "harness/scenario/system-path.h"
#include "harness/scenario/system-secrets.h"

bool
system_secrets_hide(json_t *scenario, const char *file)
{
    const json_t *system = json_object_get(scenario, "system");
    CLEANUP_FREE char *real = realpath(file, NULL);
    json_t *masked;

    if (!json_is_object(system) || real == NULL ||
        json_object_get(system, SYSTEM_SECRETS_KEY) != NULL)
        return false;
    redact_keep(json_get_text(system, "name"));
    if (!secrets_add_description(system))
        return false;
    masked = secrets_mask_description(system);
    json_redact(masked); /* a command may repeat one without its name */
    json_object_set_new(masked, SYSTEM_SECRETS_KEY, system_path_pinned(real));
    json_object_set_new(scenario, "system", masked);
    return true;
}

/* Of a suite's systems, the nearest has the fewest keys that differ. */
static size_t
system_secrets_distance(json_t *restored, const json_t *original)
{
    size_t distance = 0;
    const char *key;
    json_t *value;

    json_object_foreach (restored, key, value)
        distance += !json_equal(value, json_object_get(original, key));
    return distance;
}

int
system_secrets_restore(json_t *system, struct error *err)
{
    CLEANUP_FREE char *file =
        xstrdup(json_get_text(system, SYSTEM_SECRETS_KEY));
    json_auto_t *root = NULL, *best = NULL;
    const json_t *runs;
    size_t least = SIZE_MAX;

    if (json_object_del(system, SYSTEM_SECRETS_KEY) < 0)
        return 0;
    root = yaml_load_file(file, &(struct error){0});
    runs = json_object_get(root, "runs");
    for (size_t i = 0; i <= json_array_size(runs); i++) {
        const json_t *original = json_object_get(
            json_object_get(json_array_get(runs, i), "scenario") ?: root,
            "system");
        json_auto_t *copy = json_deep_copy(system);

        secrets_unmask(copy, original);
        if (!json_equal(copy, system) &&
            system_secrets_distance(copy, original) < least) {
            least = system_secrets_distance(copy, original);
            json_decref(best);
            best = json_incref(copy);
        }
    }
    if (best == NULL)
        return error_key(err, "system",
                         "system: it has stars for passwords, and '%s' no "
                         "longer has those; write them in, and remove "
                         "'" SYSTEM_SECRETS_KEY "'",
                         file);
    return json_object_update(system, best);
}
