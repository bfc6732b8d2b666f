/* SPDX-License-Identifier: Apache-2.0 */
/* Whether "status" gives faults a primary and backups to aim at, and checkers a
 * digest to compare. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/signals.h"
#include "harness/run/system-test-internal.h"
#include "systems/program/program.h"

#define STATUS_TIMEOUT_NS (5 * NS_PER_S)
#define STATUS_ELECTION_NS (10 * NS_PER_S) /* after all nodes serve */
#define STATUS_POLL_NS (250 * NS_PER_MS)
#define STATUS_SAMPLES_MAX 40
/* A digest that is the same at so many positions does not follow the state. */
#define STATUS_POSITIONS_MIN 10

static void
status_ask_all(struct system_test *t, struct system_status *ret)
{
    system_ask_nodes(t->system, &t->deployment.provider.cluster,
                     STATUS_TIMEOUT_NS, ret);
}

/* Returns the fields that the client program gives, which may be none. */
static struct fields
status_fields(struct system_test *t, unsigned node, struct arena *a)
{
    const struct system *part = system_at(t->system, node);
    struct attempt_result result;
    struct error ignored = {0};

    if (part->status != &program_status_ops ||
        program_ask_status(part, &t->deployment.provider.cluster, node,
                           STATUS_TIMEOUT_NS, a, &result, &ignored) < 0)
        return (struct fields){0};
    return result.fields;
}

/* Returns the nodes that have "status: true". */
static node_set
status_nodes(const struct system_test *t)
{
    node_set nodes = 0;

    for (unsigned i = 0; i < t->node_count; i++)
        nodes |= (node_set)(system_at(t->system, i)->status != NULL) << i;
    return nodes;
}

/* ---- roles ---- */

/* Returns the nodes without a known role whose shard lacks a primary, or has no
 * backup. A witness beside a primary and a backup is fine. */
static node_set
status_unclear(struct system_test *t, const struct system_status *statuses)
{
    node_set primaries = 0, backups = 0, unclear = 0;

    for (unsigned i = 0; i < t->node_count; i++) {
        primaries |= (node_set)(statuses[i].role == ROLE_PRIMARY) << i;
        backups |= (node_set)(statuses[i].role == ROLE_BACKUP) << i;
    }
    if (primaries == 0)
        return status_nodes(t);
    for (unsigned i = 0; i < t->node_count; i++) {
        node_set shard = system_shard(t->system, statuses, t->node_count, i);

        if ((shard & primaries) != 0 && (shard & backups) == 0)
            unclear |= shard & ~primaries;
    }
    return unclear & status_nodes(t);
}

static void
status_try_roles(struct system_test *t, struct system_status *statuses)
{
    int64_t deadline_ns = clock_now_ns(clock_monotonic()) + STATUS_ELECTION_NS;
    CLEANUP(buf_release) struct buf said = {.max = 1024};
    CLEANUP(arena_release) struct arena a = {0};
    node_set unclear, primaries;

    system_awaits(t, "'status' to name a primary and its backups");
    for (;;) {
        status_ask_all(t, statuses);
        unclear = status_unclear(t, statuses);
        if (unclear == 0 || signals_came() ||
            clock_now_ns(clock_monotonic()) >= deadline_ns)
            break;
        clock_sleep_ns(clock_monotonic(), STATUS_POLL_NS);
    }
    primaries = system_primaries(t->system, statuses, t->node_count);
    if (unclear == 0) {
        system_point(t, true, "'status' names n%u as %s primary",
                     node_set_at(primaries, 0) + 1,
                     node_set_count(primaries) == 1 ? "the" : "a");
        return;
    }
    for (unsigned i = 0; i < t->node_count && !signals_came(); i++) {
        struct fields f;

        if (!node_set_has(unclear, i))
            continue;
        f = status_fields(t, i, &a);
        buf_printf(&said, "%sn%u: '%.32s'", said.len == 0 ? "" : ", ", i + 1,
                   fields_text(&f, "role"));
    }
    system_point(t, false,
                 "'status' names no %s (%s): 'role' must be 'primary' or "
                 "'backup'; a system without a primary needs 'status: serves'",
                 primaries == 0 ? "primary" : "backup", buf_text(&said));
}

/* ---- digests ---- */

void
system_sample_digest(struct system_test *t)
{
    struct system_digest *last = &t->digests.last;
    struct system_status s;
    struct error ignored = {0};

    if (status_nodes(t) == 0 || t->digests.changed ||
        t->digests.samples++ >= STATUS_SAMPLES_MAX ||
        system_ask(t->system, &t->deployment.provider.cluster,
                   node_set_at(status_nodes(t), 0), STATUS_TIMEOUT_NS, &s,
                   &ignored) < 0 ||
        s.digest.text[0] == '\0')
        return;
    t->digests.changed =
        last->text[0] != '\0' && strcmp(last->text, s.digest.text) != 0;
    t->digests.positions += s.digest.index != last->index;
    *last = s.digest;
}

/* Compares each digest with all of its shard, of now and of a moment before.
 * Returns false if it has reported a difference. */
static bool
status_digests_agree(struct system_test *t, const struct system_status *before,
                     const struct system_status *now)
{
    for (unsigned i = 0; i < t->node_count; i++) {
        node_set shard = system_shard(t->system, now, t->node_count, i);
        const struct system_digest *a = &now[i].digest;

        for (unsigned k = 0; k < 2 * t->node_count; k++) {
            const struct system_digest *b =
                &(k % 2 ? before : now)[k / 2].digest;

            if (!node_set_has(shard, k / 2) || a->text[0] == '\0' ||
                b->text[0] == '\0' || a->index == 0 || a->index != b->index ||
                strcmp(a->text, b->text) == 0)
                continue;
            system_point(t, false,
                         "'digest' at position %llu is '%s' on n%u, and '%s' "
                         "on n%u: it must hash only replicated state, and be "
                         "read atomically with its position",
                         (unsigned long long)a->index, a->text, i + 1, b->text,
                         k / 2 + 1);
            return false;
        }
    }
    return true;
}

static void
status_try_digests(struct system_test *t, const struct system_status *before)
{
    struct system_status now[NODE_COUNT_MAX] = {0};
    CLEANUP(arena_release) struct arena a = {0};
    bool any = false, declared = false;
    int64_t position;

    system_awaits(t, "the 'digest' of each node");
    for (unsigned i = 0; i < t->node_count; i++) {
        const struct fields f = status_fields(t, i, &a);
        const struct value *digest = fields_get(&f, "digest");

        if (digest == NULL || digest->type == VALUE_NULL)
            continue;
        declared = true;
        if (digest->type == VALUE_STRING && digest->string.text[0] == '\0')
            continue;
        any = true;
        if (fields_int(&f, "applied", &position) ||
            fields_int(&f, "commit", &position))
            continue;
        system_point(t, false,
                     "'digest' of n%u has no position, so it is never "
                     "compared: add the number 'commit' or 'applied'",
                     i + 1);
        return;
    }
    if (declared && !any)
        system_point(t, false,
                     "'status' declares a 'digest', but no response has one: "
                     "check its place");
    if (!any)
        return;
    clock_sleep_ns(clock_monotonic(), STATUS_POLL_NS); /* backups catch up */
    status_ask_all(t, now);
    if (!status_digests_agree(t, before, now))
        return;
    if (!t->digests.changed && t->digests.positions >= STATUS_POSITIONS_MIN)
        system_point(t, false,
                     "'digest' was '%s' at %u positions with writes between "
                     "them: it must be a hash of the node's state",
                     t->digests.last.text, t->digests.positions);
    else
        system_point(t, true, "'digest' is the same at the same position%s",
                     t->digests.changed
                         ? ""
                         : "; but no write changed it, so check that it "
                           "follows the data");
}

void
system_try_status(struct system_test *t)
{
    struct system_status statuses[NODE_COUNT_MAX] = {0};

    if (status_nodes(t) == 0)
        return;
    status_try_roles(t, statuses);
    if (!signals_came())
        status_try_digests(t, statuses);
}
