/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/rng.h"
#include "harness/suites/campaign/part.h"

int
part_parse(const char *text, struct part *ret, struct error *err)
{
    struct part part = {0};
    int len = 0;

    if (text != NULL &&
        (sscanf(text, "%5d/%5d%n", &part.index, &part.count, &len) != 2 ||
         text[len] != '\0' || part.index < 1 || part.index > part.count ||
         part.count > PART_COUNT_MAX))
        return error_set(err, ERROR_CONFIG,
                         "--part: '%s' is not I/N with 1 <= I <= N <= %d", text,
                         PART_COUNT_MAX);
    if (text != NULL)
        snprintf(part.id, sizeof(part.id), "%016" PRIx64, rng_fresh_seed());
    *ret = part;
    return 0;
}

bool
part_owns(const struct part *part, size_t place)
{
    return part->count == 0 ||
           place % (size_t)part->count + 1 == (size_t)part->index;
}

/* Stored parts have this text in the digest of their plan. It is not the
 * version of Ordeal, so a later release continues and merges them. */
#define PART_PLAN_FORMAT "0.1.0"

void
part_begin(struct part *part, json_t *plan, const char *system, int64_t wall_ns)
{
    json_auto_t *all =
        json_pack("[s, i, o]", PART_PLAN_FORMAT, part->count, plan);
    CLEANUP_FREE char *place = system == NULL ? NULL : realpath(system, NULL);

    if (place == NULL)
        place = realpath(".", NULL);
    if (place != NULL)
        part->place = digest_of(place, strlen(place));
    part->plan = digest_of_json(all);
    part->started_ns = wall_ns;
}

bool
part_same_plan(const struct part *a, const struct part *b)
{
    return strcmp(a->plan.hex, b->plan.hex) == 0 &&
           (a->settings.hex[0] == '\0' || b->settings.hex[0] == '\0' ||
            strcmp(a->settings.hex, b->settings.hex) == 0);
}

void
part_seal(struct part *part, const char *dir, const struct known *known)
{
    CLEANUP_FREE char *path = xasprintf("%s/" LEDGER_FILE, dir);

    if (part->count == 0)
        return;
    part->ledger = digest_of_file(path);
    part->known = known->file;
}
