/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "base/log.h"
#include "deployment/digests.h"
#include "deployment/note.h"

#define DIGESTS_ASK_TIMEOUT_NS (2 * NS_PER_S)
/* Backups learn of the last commit with the next heartbeat. */
#define DIGESTS_CATCH_UP_NS NS_PER_S
#define DIGESTS_POLL_NS (25 * NS_PER_MS)

void
digests_record(const struct system *system, const struct cluster *c,
               const struct system_status *statuses, int64_t timeout_ns,
               struct history_writer *history)
{
    uint64_t common = UINT64_MAX;

    for (unsigned i = 0; i < c->node_count; i++)
        if (statuses[i].digest.index > 0 && statuses[i].digest.index < common)
            common = statuses[i].digest.index;
    for (unsigned i = 0; i < c->node_count; i++) {
        struct note note = {.name = "digest", .node = c->nodes[i].name};
        struct system_digest digest = statuses[i].digest;
        struct error err = {0};

        if (digest.index == 0)
            continue;
        if (system->digest != NULL) {
            digest.index = common;
            if (system->digest(c, i, system_patience_ns(c, timeout_ns), &digest,
                               &err) < 0)
                log_debug("digests", "%s, continuing", err.text);
        }
        if (digest.text[0] != '\0') {
            note_int(&note, "index", (int64_t)digest.index);
            note_text(&note, "digest", digest.text);
        } else if (system_at(system, i)->digest == NULL) {
            note.name = "no_digest";
        } else {
            continue;
        }
        note_shard(&note, system_group(system, i), statuses[i].shard);
        note_record(&note, history);
    }
}

/* Returns whether the digests of each shard have the same position. */
static bool
digests_ask_statuses(const struct system *system, const struct cluster *c,
                     struct system_status *ret)
{
    bool level = true;

    system_ask_nodes(system, c, DIGESTS_ASK_TIMEOUT_NS, ret);
    for (unsigned i = 0; i < c->node_count; i++) {
        node_set shard = system_shard(system, ret, c->node_count, i);

        for (unsigned k = 0; k < i && ret[i].digest.text[0] != '\0'; k++)
            level &= !node_set_has(shard, k) || ret[k].digest.text[0] == '\0' ||
                     ret[k].digest.index == ret[i].digest.index;
    }
    return level;
}

void
digests_note(const struct system *system, const struct cluster *c,
             struct history_writer *history)
{
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + DIGESTS_CATCH_UP_NS;
    struct system_status statuses[NODE_COUNT_MAX] = {0};

    while (!digests_ask_statuses(system, c, statuses) &&
           clock_now_ns(clock_monotonic()) < deadline_ns)
        clock_sleep_ns(clock_monotonic(), DIGESTS_POLL_NS);
    digests_record(system, c, statuses, DIGESTS_ASK_TIMEOUT_NS, history);
}

bool
digests_find_divergence(const struct system *system, const struct cluster *c,
                        unsigned ret_nodes[static 2])
{
    struct system_status all[NODE_COUNT_MAX] = {};

    digests_ask_statuses(system, c, all);
    for (unsigned i = 0; i < c->node_count; i++)
        for (unsigned k = 0; k < i && all[i].digest.text[0] != '\0'; k++) {
            if (!node_set_has(system_shard(system, all, c->node_count, i), k) ||
                all[k].digest.text[0] == '\0' ||
                all[k].digest.index != all[i].digest.index ||
                strcmp(all[k].digest.text, all[i].digest.text) == 0)
                continue;
            ret_nodes[0] = k;
            ret_nodes[1] = i;
            return true;
        }
    return false;
}
