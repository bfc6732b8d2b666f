/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a build from a bundle of any release, or from the checkout. */
#include "config.h"

#include <ctype.h>
#include <stdio.h>

#include "artifacts/bundle.h"
#include "artifacts/issue/issue.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/secrets/description.h"
#include "base/text/json-redact.h"
#include "base/yaml.h"
#include "deployment/inputs.h"
#include "deployment/inventory.h"
#include "harness/scenario/system-secrets.h"
#include "harness/suites/ledger/ledger.h"

/* A ledger keeps the hashes of about 30,000 inputs. A change among more is
 * noticed, but not named. */
#define BUILD_HASHES_BYTES_MAX (4u << 20)
#define BUILD_EPOCH_DIGITS 10 /* of a Unix time in seconds */

/* Takes the value. Returns NULL without one. */
static const char *
build_digest(json_t *value, struct arena *a)
{
    json_auto_t *taken = value;
    struct digest d;

    inputs_strip_definition(taken);
    d = digest_of_json(taken);
    return taken == NULL ? NULL : arena_strdup(a, d.hex);
}

const char *
build_subject(const json_t *system, struct arena *a)
{
    json_t *copy = json_is_object(system) ? json_deep_copy(system)
                                          : json_pack("{s:O?}", "name", system);

    json_object_del(copy, SYSTEM_SECRETS_KEY);
    return build_digest(copy, a);
}

/* BUILD_FILES is compared with stored records, so this rule must not change. It
 * leaves out each file that may be the report of a test command. */
static bool
build_may_be_report(const char *hash_line, const char *definition)
{
    static const char *const endings[] = {".xml", ".json", ".html", ".log",
                                          ".txt", ".out",  ".tap"};
    const char *path = strstr(hash_line, "  ./"),
               *ending = strrchr(hash_line, '.');
    CLEANUP_FREE char *word = path == NULL ? NULL : xasprintf(" %s", path + 4);

    for (size_t i = 0; word != NULL && i < ARRAY_LEN(endings); i++)
        if (strcmp(ending, endings[i]) == 0)
            return strstr(definition, word) != NULL ||
                   strstr(definition, path + 1) != NULL;
    return false;
}

/* 'hashes.all' is NULL in a bundle of an older release. */
static struct build
build_from_inputs(const char *definition, struct input_hashes hashes,
                  struct arena *a)
{
    json_auto_t *given = json_loads(definition, 0, NULL);
    json_t *masked = secrets_mask_description(given);
    struct build b = {0};
    CLEANUP_FREE char *lines = xstrdup(hashes.named);
    json_auto_t *files = json_array();
    struct digest all;

    json_redact(masked); /* as a bundle has it */
    b.parts[BUILD_DEFINITION] = build_digest(masked, a);
    for (char *rest = lines, *line;
         (line = strtok_r(rest, "\n", &rest)) != NULL;)
        if (!build_may_be_report(line, definition))
            json_array_append_new(files,
                                  json_stringn(line, strcspn(line, " ")));
    if (json_array_size(files) > 0)
        b.parts[BUILD_FILES] = build_digest(TAKE(files), a);
    if (hashes.all == NULL)
        return b;
    all = digest_of(hashes.all, strlen(hashes.all));
    b.parts[BUILD_INPUTS] = arena_strdup(a, all.hex);
    if (strlen(hashes.all) <= BUILD_HASHES_BYTES_MAX)
        b.hashes = arena_strdup(a, hashes.all);
    return b;
}

struct build
build_of_checkout(const json_t *params, struct arena *a)
{
    CLEANUP_FREE char *definition = json_dumps(params, 0);

    return build_from_inputs(definition == NULL ? "" : definition,
                             inputs_hash(params, a), a);
}

struct build
build_load(const char *bundle, const struct manifest *manifest, struct arena *a)
{
    struct error absent = {0};
    CLEANUP_FREE char *definition = issue_read(bundle, "system.json");
    CLEANUP_FREE char *named = issue_read(bundle, ISSUE_HASHES);
    CLEANUP_FREE char *all = file_read(
        arena_printf(a, "%s/" INPUTS_FILE, bundle), INT32_MAX, NULL, &absent);
    struct build b =
        build_from_inputs(definition, (struct input_hashes){all, named}, a);
    json_auto_t *scenario = NULL;

    b.subject = LEDGER_GIVEN_SYSTEM;
    if (manifest_option(manifest, "system") != NULL)
        return b;
    scenario =
        yaml_load_file(arena_printf(a, "%s/scenario.yaml", bundle), &absent);
    b.subject = build_subject(json_object_get(scenario, "system"), a);
    return b;
}

/* Returns the length of a time of day at 'text', or of a Unix time in any unit
 * that lies within the trial; else 0. The time of a build lies before it. */
static size_t
build_timestamp_len(const char *text, int64_t started_ns, int64_t ended_ns)
{
    long long seconds = 0;
    int len = 0;

    if (!isdigit((unsigned char)*text))
        return 0;
    if (sscanf(text, "%10lld%n", &seconds, &len) == 1 &&
        len == BUILD_EPOCH_DIGITS && started_ns > 0 &&
        seconds >= started_ns / NS_PER_S && seconds <= ended_ns / NS_PER_S)
        return strspn(text, "0123456789.");
    len = 0;
    sscanf(text, "%*2[0-9]:%*2[0-9]:%*[0-9.,]%n", &len);
    return (size_t)len;
}

void
build_load_reported(struct build *b, const char *bundle, int64_t started_ns,
                    int64_t ended_ns, struct arena *a)
{
    json_auto_t *facts = json_object();
    const char *images, *version;
    char *masked;

    inventory_facts(bundle, facts);
    images = json_get_string(facts, "system_images");
    version = json_get_string(facts, "system_version");
    if (images != NULL)
        b->parts[BUILD_IMAGES] = arena_strdup(a, images);
    if (version == NULL)
        return;
    /* A program may log while it prints its version. */
    b->parts[BUILD_VERSION] = masked = arena_alloc(a, strlen(version) + 1);
    while (*version != '\0') {
        size_t len = build_timestamp_len(version, started_ns, ended_ns);

        *masked++ = len > 0 ? '#' : *version;
        version += len > 0 ? len : 1;
    }
}

const char *
build_to_fingerprint(const struct build *b, struct arena *a)
{
    return arena_printf(a, "%s-%s-%s", b->parts[BUILD_DEFINITION] ?: "",
                        b->parts[BUILD_FILES] ?: "",
                        b->parts[BUILD_INPUTS] ?: "");
}

struct build
build_from_fingerprint(const char *text, struct arena *a)
{
    static const enum build_part order[] = {BUILD_DEFINITION, BUILD_FILES,
                                            BUILD_INPUTS};
    char *rest = text == NULL ? NULL : arena_strdup(a, text);
    struct build b = {0};

    for (size_t i = 0; i < ARRAY_LEN(order) && rest != NULL; i++) {
        const char *part = strsep(&rest, "-");

        b.parts[order[i]] = part[0] == '\0' ? NULL : part;
    }
    return b;
}
