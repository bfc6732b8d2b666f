/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <nettle/base16.h>
#include <nettle/sha2.h>
#include <string.h>

#include "base/json-get.h"
#include "harness/suites/ledger/builds.h"

static void
builds_compare_part(const struct ledger *l, enum ledger_build_part part,
                    bool *counts)
{
    json_auto_t *newest = json_object(); /* subject -> index of a trial */

    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_build *b = &l->trials[i]->build;

        if (b->subject != NULL && b->parts[part] != NULL &&
            (json_object_get(newest, b->subject) == NULL ||
             ledger_trial_is_newer(
                 l->trials[i], l->trials[json_get_int(newest, b->subject)])))
            json_object_set_new(newest, b->subject,
                                json_integer((json_int_t)i));
    }
    for (size_t i = 0; i < l->count; i++) {
        const struct ledger_build *b = &l->trials[i]->build;

        if (b->subject != NULL && b->parts[part] != NULL)
            counts[i] &= strcmp(b->parts[part],
                                l->trials[json_get_int(newest, b->subject)]
                                    ->build.parts[part]) == 0;
    }
}

bool *
builds_newest_trials(const struct ledger *l)
{
    bool *counts = xcalloc(l->count + 1, sizeof(*counts));

    for (size_t i = 0; i < l->count; i++)
        counts[i] = l->trials[i]->state == LEDGER_FINISHED;
    for (enum ledger_build_part part = 0; part < BUILD_PART_COUNT; part++)
        builds_compare_part(l, part, counts);
    return counts;
}

json_t *
builds_digest(const char *data, size_t len)
{
    char hex[2 * SHA256_DIGEST_SIZE];
    uint8_t digest[SHA256_DIGEST_SIZE];
    struct sha256_ctx md;

    sha256_init(&md);
    sha256_update(&md, len, (const uint8_t *)data);
    sha256_digest(&md, sizeof(digest), digest);
    base16_encode_update(hex, sizeof(digest), digest);
    return json_stringn(hex, sizeof(hex));
}
