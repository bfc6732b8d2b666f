/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <pthread.h>
#include <string.h>

#include "base/arena.h"
#include "base/json-get.h"
#include "base/secrets/description.h"
#include "base/text/json-redact.h"
#include "base/text/redact.h"
#include "base/yaml.h"
#include "harness/scenario/system-path.h"
#include "harness/scenario/system-secrets.h"

#define STARS "***"

/* Each text that this process has restored, with its stars. */
static json_t *restored_texts;
static pthread_mutex_t restored_lock = PTHREAD_MUTEX_INITIALIZER;

/* A bare name is one of Ordeal's words, even if a secret is spelled alike. */
bool
system_secrets_spelled_out(const json_t *json)
{
    CLEANUP_FREE char *text = xstrdup(json_string_value(json) ?: "");
    bool found = !redact_is_name(text) && redact_declared(text, strlen(text));
    const char *key;
    json_t *inner;
    size_t i;

    json_object_foreach ((json_t *)json, key, inner)
        found |= system_secrets_spelled_out(inner);
    json_array_foreach (json, i, inner)
        found |= system_secrets_spelled_out(inner);
    return found;
}

static bool
system_secrets_hide_system(json_t *scenario, const char *file)
{
    const json_t *system = json_object_get(scenario, "system");
    CLEANUP_FREE char *real = realpath(file, NULL);
    json_t *masked;

    if (!json_is_object(system) || real == NULL ||
        json_object_get(system, SYSTEM_SECRETS_KEY) != NULL)
        return false;
    redact_keep(json_get_text(system, "name"));
    if (!secrets_add_description(system) && !system_secrets_spelled_out(system))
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

/* ---- the rest of a scenario ---- */

/*
 * Plans and smaller scenarios reorder faults, so a text is found again by its
 * masked form and not by its place. A pair is [masked, original], and further
 * stars tell apart the texts that differ only in their passwords.
 */

/* Returns the other keys, with which it shares the values. */
static json_t *
rest_of(const json_t *scenario)
{
    static const char *const others[] = {"id", "system", "provider", "runs",
                                         SYSTEM_SECRETS_KEY};
    json_t *rest = json_object();

    json_object_update(rest, (json_t *)scenario);
    for (size_t i = 0; i < ARRAY_LEN(others); i++)
        json_object_del(rest, others[i]);
    return rest;
}

/* Returns the other half of the pair that has the value at 'side', or NULL. */
static json_t *
rest_find(const json_t *pairs, size_t side, const json_t *value)
{
    json_t *pair;
    size_t i;

    json_array_foreach (pairs, i, pair)
        if (json_equal(json_array_get(pair, side), value))
            return json_array_get(pair, 1 - side);
    return NULL;
}

static void
rest_add_pairs(json_t *pairs, json_t *masked, json_t *original)
{
    const char *key, *text;
    json_t *inner;
    size_t i;

    json_object_foreach (masked, key, inner)
        rest_add_pairs(pairs, inner, json_object_get(original, key));
    json_array_foreach (masked, i, inner)
        rest_add_pairs(pairs, inner, json_array_get(original, i));
    if (!json_is_string(masked) || rest_find(pairs, 1, original) != NULL)
        return;
    while (!json_equal(masked, original) &&
           (strstr(text = json_string_value(masked), STARS) == NULL ||
            rest_find(pairs, 0, masked) != NULL)) {
        int at = (int)strcspn(text, "*");
        CLEANUP_FREE char *longer = xasprintf("%.*s*%s", at, text, text + at);

        json_string_set_nocheck(masked, longer);
    }
    json_array_append_new(pairs, json_pack("[OO]", masked, original));
}

/* Returns a pair for each text of a scenario or a suite, and lists its
 * passwords. */
static json_t *
rest_pairs(const json_t *root)
{
    const json_t *runs = json_object_get(root, "runs");
    json_t *pairs = json_array();

    for (size_t i = 0; i <= json_array_size(runs); i++) {
        json_auto_t *rest = rest_of(
            json_object_get(json_array_get(runs, i), "scenario") ?: root);
        json_auto_t *masked = secrets_mask_description(rest);

        secrets_add_description(rest);
        json_redact(masked); /* a command may repeat one without its name */
        rest_add_pairs(pairs, masked, rest);
    }
    return pairs;
}

/* Returns what replaces a value, borrowed. NULL is a failure. */
typedef json_t *rest_replace_fn(const json_t *pairs, json_t *value);

static bool
rest_replace(json_t *json, rest_replace_fn *replace, const json_t *pairs)
{
    const char *key;
    bool ok = true;
    json_t *inner;
    size_t i;

    json_object_foreach (json, key, inner)
        ok &= rest_replace(inner, replace, pairs) &&
              json_object_set(json, key, replace(pairs, inner)) == 0;
    json_array_foreach (json, i, inner)
        ok &= rest_replace(inner, replace, pairs) &&
              json_array_set(json, i, replace(pairs, inner)) == 0;
    return ok;
}

static json_t *
rest_masked(const json_t *pairs, json_t *value)
{
    return rest_find(pairs, 1, value) ?: value;
}

static bool
rest_has_only_stars(const json_t *value)
{
    const char *text = json_string_value(value);

    return text[0] == '*' && text[strspn(text, "*")] == '\0';
}

/* A password may have changed since. Returns NULL unless one text fits. */
static json_t *
rest_only_fit(const json_t *pairs, json_t *value)
{
    json_t *pair, *found = NULL;
    size_t i, count = 0;

    json_array_foreach (pairs, i, pair) {
        json_auto_t *stored = json_pack("[O]", value);
        json_auto_t *original = json_pack("[O]", json_array_get(pair, 1));

        secrets_unmask(stored, original);
        if (json_equal(stored, original) &&
            rest_has_only_stars(value) ==
                rest_has_only_stars(json_array_get(pair, 0))) {
            found = json_array_get(pair, 1);
            count++;
        }
    }
    return count == 1 ? found : NULL;
}

static json_t *
rest_original(const json_t *pairs, json_t *value)
{
    json_t *found;

    if (strstr(json_string_value(value) ?: "", STARS) == NULL)
        return value;
    found = rest_find(pairs, 0, value) ?: rest_only_fit(pairs, value);
    if (json_is_string(found)) {
        pthread_mutex_lock(&restored_lock);
        restored_texts = restored_texts ?: json_object();
        json_object_set_new(restored_texts, json_string_value(found),
                            json_copy(value));
        pthread_mutex_unlock(&restored_lock);
    }
    return found;
}

static json_t *
rest_as_stored(const json_t *texts, json_t *value)
{
    return json_object_get(texts, json_string_value(value) ?: "") ?: value;
}

/* Returns NULL if stars stand where a password would. */
static json_t *
rest_unless_masked(const json_t *pairs, json_t *value)
{
    CLEANUP_FREE char *text = xstrdup(json_string_value(value) ?: "");
    json_auto_t *filled = NULL, *masked = NULL;

    if (strstr(text, STARS) == NULL || rest_find(pairs, 1, value) != NULL)
        return value;
    for (char *at = text; (at = strchr(at, '*')) != NULL;)
        *at = 'x';
    filled = json_string(text);
    masked = secrets_mask_description(filled);
    return json_equal(masked, filled) ? value : NULL;
}

static bool
rest_hide(json_t *scenario, const char *file, bool system_has_one)
{
    CLEANUP_FREE char *real = realpath(file, NULL);
    json_auto_t *rest = rest_of(scenario), *before = json_deep_copy(rest);
    json_auto_t *root = NULL, *pairs = NULL;

    if (!(secrets_add_description(rest) || system_has_one ||
          system_secrets_spelled_out(rest)) ||
        real == NULL || json_object_get(scenario, SYSTEM_SECRETS_KEY) != NULL)
        return false;
    root = yaml_load_file(real, &(struct error){0});
    pairs = rest_pairs(root);
    rest_replace(rest, rest_masked, pairs);
    if (json_equal(rest, before))
        return false;
    json_object_update(scenario, rest);
    json_object_set_new(scenario, SYSTEM_SECRETS_KEY, system_path_pinned(real));
    return true;
}

bool
system_secrets_hide(json_t *scenario, const char *file)
{
    bool changed = system_secrets_hide_system(scenario, file);

    return rest_hide(scenario, file, changed) || changed;
}

char *
scenario_secrets_file(const json_t *scenario, const char *file)
{
    json_auto_t *holder =
        json_pack("{s:s*}", SYSTEM_SECRETS_KEY,
                  json_get_string(scenario, SYSTEM_SECRETS_KEY));

    system_paths_resolve(holder, file, &(struct error){0});
    return xstrdup_or_null(json_get_string(holder, SYSTEM_SECRETS_KEY));
}

static int
rest_restore(json_t *json, const char *source, struct error *err)
{
    json_auto_t *root = yaml_load_file(source, &(struct error){0});
    json_auto_t *pairs = rest_pairs(root);

    if (rest_replace(json, rest_original, pairs))
        return 0;
    return error_key(err, SYSTEM_SECRETS_KEY,
                     "it has stars for passwords, and '%s' no longer has "
                     "those; write them in, and remove '" SYSTEM_SECRETS_KEY
                     "'",
                     source);
}

int
scenario_secrets_restore(json_t *scenario, const char *file, struct error *err)
{
    CLEANUP_FREE char *source = scenario_secrets_file(scenario, file);
    json_auto_t *rest = rest_of(scenario);

    json_object_del(scenario, SYSTEM_SECRETS_KEY);
    if (source != NULL && rest_restore(rest, source, err) < 0)
        return -1;
    secrets_add_description(rest);
    return json_object_update(scenario, rest);
}

json_t *
scenario_secrets_mask(const json_t *part)
{
    json_t *copy = json_deep_copy(part);

    pthread_mutex_lock(&restored_lock);
    rest_replace(copy, rest_as_stored, restored_texts);
    pthread_mutex_unlock(&restored_lock);
    return copy;
}

json_t *
plan_secrets_hide(json_t *plan)
{
    json_t *fault;
    size_t i;

    json_array_foreach (json_object_get(plan, "faults"), i, fault)
        json_object_set_new(
            fault, "params",
            scenario_secrets_mask(json_object_get(fault, "params")));
    return plan;
}

int
plan_secrets_restore(json_t *plan, const char *text, const char *file,
                     struct error *err)
{
    json_auto_t *scenario =
        yaml_load_text("", text, strlen(text), &(struct error){0});
    CLEANUP_FREE char *source =
        scenario_secrets_file(scenario, file[0] == '\0' ? NULL : file);
    json_auto_t *pairs = NULL;

    if (source != NULL)
        return rest_restore(plan, source, err);
    pairs = rest_pairs(scenario);
    if (rest_replace(plan, rest_unless_masked, pairs))
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "it has stars for passwords; write them in, or run it "
                     "with the scenario that it was made from");
}
