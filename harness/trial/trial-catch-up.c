/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Catch-up: once writes succeed again, each replica must reach the commit
 * position that its shard had then. A cluster can serve with a stuck replica,
 * but it has lost its redundancy. The note "stuck" names a replica that did not
 * move at all within the recovery time.
 *
 * Only replicas with a digest take part, because their positions are
 * comparable. Some protocols announce a commit only with the next write, so
 * writes go on meanwhile.
 */
#include "config.h"

#include "base/signals.h"
#include "deployment/monitor.h"
#include "deployment/note.h"
#include "harness/trial/trial-internal.h"

#define CATCH_UP_ASK_TIMEOUT_NS (2 * NS_PER_S)
#define CATCH_UP_POLL_NS (50 * NS_PER_MS)
#define CATCH_UP_WRITE_NS NS_PER_S

/* A witness stays at position 0 by design. A backup that was further has fallen
 * back to it, as most do in a restart. */
static bool
catch_up_is_comparable(struct trial *t, unsigned node,
                       const struct system_status *s)
{
    struct monitor *monitor = t->deployment->monitor;

    if (s->commit_index > 0)
        return s->digest.index > 0 &&
               (s->digest.text[0] != '\0' ||
                system_at(trial_system(t), node)->digest != NULL);
    return s->role == ROLE_BACKUP && s->digest.text[0] != '\0' &&
           monitor != NULL && monitor_has_committed(monitor, node);
}

/* Returns the nodes that report a comparable position. */
static node_set
catch_up_ask(struct trial *t, struct system_status *ret)
{
    node_set nodes = 0;

    system_ask_nodes(trial_system(t), trial_cluster(t), CATCH_UP_ASK_TIMEOUT_NS,
                     ret);
    for (unsigned i = 0; i < trial_cluster(t)->node_count; i++)
        if (catch_up_is_comparable(t, i, &ret[i]))
            nodes |= (node_set)1 << i;
    return nodes;
}

/* Returns the node of this one's shard with the highest commit position. */
static unsigned
catch_up_leader(struct trial *t, const struct system_status *statuses,
                unsigned node)
{
    unsigned count = trial_cluster(t)->node_count, best = node;
    node_set shard = system_shard(trial_system(t), statuses, count, node);

    for (unsigned i = 0; i < count; i++)
        if (node_set_has(shard, i) &&
            statuses[i].commit_index > statuses[best].commit_index)
            best = i;
    return best;
}

/* Returns those of 'nodes' that are behind, and have not moved since 'first'.
 */
static node_set
catch_up_stuck(struct trial *t, node_set nodes,
               const struct system_status *first,
               const struct system_status *now)
{
    for (unsigned i = 0; i < trial_cluster(t)->node_count; i++)
        if (now[i].commit_index != first[i].commit_index ||
            catch_up_leader(t, now, i) == i)
            nodes &= ~((node_set)1 << i);
    return nodes;
}

int
trial_await_catch_up(struct trial *t, struct error *err)
{
    struct system_status first[NODE_COUNT_MAX], now[NODE_COUNT_MAX];
    struct clock *clock = clock_monotonic();
    struct patience wait = patience_for_recovery(t, trial_recovery_ns(t),
                                                 "a replica began to catch up");
    int64_t wrote_ns = wait.began_ns;
    node_set stuck = catch_up_ask(t, first);
    struct note note = {.name = "stuck"};
    unsigned node, leader;

    stuck = catch_up_stuck(t, stuck, first, first);
    for (bool last = false; stuck != 0 && !last && !signals_came();) {
        enum load_probed ignored;

        clock_sleep_ns(clock, CATCH_UP_POLL_NS);
        last = patience_is_over(&wait);
        if (clock_now_ns(clock) - wrote_ns >= CATCH_UP_WRITE_NS) {
            leader = catch_up_leader(t, first, node_set_at(stuck, 0));
            if (load_probe(t->load, leader, &ignored, err) < 0)
                return -1;
            wrote_ns = clock_now_ns(clock);
        }
        stuck &= catch_up_ask(t, now);
        stuck = catch_up_stuck(t, stuck, first, now);
    }
    if (stuck == 0)
        patience_met(&wait);
    if (stuck == 0 || signals_came())
        return 0;
    node = node_set_at(stuck, 0);
    leader = catch_up_leader(t, now, node);
    note.node = trial_cluster(t)->nodes[node].name;
    note_int(&note, "waited_ns", clock_now_ns(clock) - wait.began_ns);
    patience_note(&wait, &note);
    note_int(&note, "commit", (int64_t)now[node].commit_index);
    note_int(&note, "highest", (int64_t)now[leader].commit_index);
    note_record(&note, t->records.history);
    t->ending.troubled = true;
    return 0;
}
