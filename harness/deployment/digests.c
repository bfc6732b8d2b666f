/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "harness/base/log.h"
#include "harness/deployment/digests.h"
#include "harness/deployment/note.h"

#define DIGESTS_ASK_TIMEOUT_NS (2 * NS_PER_S)

/* False: a node does not say how far it is. */
static bool
digests_common(const struct system *system, const struct cluster *c,
               uint64_t *ret)
{
    struct error err = {0};

    *ret = UINT64_MAX;
    for (unsigned i = 0; i < c->node_count; i++) {
        struct system_status status = {0};

        if (system_ask(system, c, i, DIGESTS_ASK_TIMEOUT_NS, &status, &err) <
                0 ||
            status.role == ROLE_UNKNOWN)
            return false;
        if (status.commit_index < *ret)
            *ret = status.commit_index;
    }
    return true;
}

void
digests_note(const struct system *system, const struct cluster *c,
             struct history_writer *history)
{
    struct error err = {0};
    uint64_t common;

    if (system->digest == NULL || !digests_common(system, c, &common))
        return;
    for (unsigned i = 0; i < c->node_count; i++) {
        struct note note = {.name = "digest", .node = c->nodes[i].name};
        char digest[SYSTEM_DIGEST_SIZE];

        if (system->digest(c, i, common, DIGESTS_ASK_TIMEOUT_NS, digest, &err) <
            0) {
            log_warning("collect", "%s, continuing", err.text);
            continue;
        }
        note_int(&note, "index", (int64_t)common);
        note_text(&note, "digest", digest);
        note_record(&note, history);
    }
}
