/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dual_primary: a term of a shard has one primary. A node is the primary of a
 * term if its status says so (notes "primary"), or if it committed a write in
 * that term. Only answers count that the answering node must have committed
 * itself: not cached, to an operation of which no other attempt can have been
 * under way; and whose term is told.
 */
#include "config.h"

#include <stdlib.h>

#include "analyzer/checkers/checker.h"
#include "analyzer/checkers/order.h"
#include "analyzer/checkers/shard.h"
#include "analyzer/table/notes.h"
#include "base/compare.h"
#include "base/json-get.h"

struct commit {
    uint64_t term;
    uint32_t answer;
};

COMPARATOR(commit_compare, struct commit, ASC(term) || ASC(answer));

/* Every attempt before the one that was answered certainly did not happen. */
static bool
alone(const struct table *t, const struct answer *a)
{
    for (uint32_t at = attempt_first(t, a->operation);
         t->attempts.complete[at] != a->event; at = attempt_next(t, at))
        if (t->attempts.outcome[at] != OUTCOME_FAIL)
            return false;
    return true;
}

/* Whether it says that its node committed. */
static bool
commits(const struct table *t, const struct answer *a)
{
    return !function_is_read(
               (enum function)t->operations.function[a->operation]) &&
           answer_index(t, a) != INDEX_NONE && answer_term(t, a) != 0 &&
           !a->cached && a->node != 0 && alone(t, a);
}

/* Terms never fall and each has one node: the whole check of a history that
 * nothing is wrong with, without sorting it. */
static bool
one_node_a_term(struct checker_run *run, bool *ret_any)
{
    const struct table *t = run->table;
    const struct answer *last = NULL;

    for (uint32_t i = 0; i < t->answer_count && !checker_expired(run); i++) {
        const struct answer *a = &t->answers[i];

        if (!commits(t, a))
            continue;
        *ret_any = true;
        if (last != NULL && (answer_term(t, a) < answer_term(t, last) ||
                             (answer_term(t, a) == answer_term(t, last) &&
                              a->node != last->node)))
            return false;
        last = a;
    }
    return true;
}

/* Returns whether any answer shows a commit. */
static bool
check_commits(struct checker_run *run)
{
    const struct table *t = run->table;
    CLEANUP_FREE struct commit *c = NULL;
    size_t count = 0;
    bool any = false;

    if (!t->promises.primary || !t->promises.positions ||
        one_node_a_term(run, &any))
        return any;
    c = xcalloc(t->answer_count + 1ul, sizeof(*c));
    for (uint32_t i = 0; i < t->answer_count && !checker_expired(run); i++) {
        if (commits(t, &t->answers[i]))
            c[count++] = (struct commit){answer_term(t, &t->answers[i]), i};
    }
    order_nearly(c, count, sizeof(*c), commit_compare);
    for (size_t i = 1; i < count && !checker_expired(run); i++) {
        const struct answer *a = &t->answers[c[i - 1].answer];
        const struct answer *b = &t->answers[c[i].answer];
        struct text first, second;

        if (answer_term(t, a) != answer_term(t, b) || a->node == b->node)
            continue;
        first = describe_answer(t, c[i - 1].answer);
        second = describe_answer(t, c[i].answer);
        if (checker_violation_at(
                run, a->event, b->event,
                "in term %llu both %s and %s committed: %s and "
                "%s",
                (unsigned long long)answer_term(t, a), t->names[a->node],
                t->names[b->node], first.s, second.s)) {
            witness_operation(run, a->operation);
            witness_operation(run, b->operation);
        }
    }
    return true;
}

/* Returns whether any node reported itself primary of a term. */
static bool
check_statuses(struct checker_run *run)
{
    const struct table *t = run->table;
    CLEANUP(map_release) struct map first = {0};

    FOR_EACH_NOTE (r, t, "primary") {
        const struct remark *other;
        uint32_t *at;
        int64_t term;

        if (checker_expired(run))
            break;
        if (!fields_int(&r->fields, "term", &term))
            continue;
        at = map_put(&first, (struct id128){remark_shard(r), (uint64_t)term});
        if (*at == MAP_NONE)
            *at = r->event;
        other = notes_at(t, *at);
        if (other->node != r->node &&
            checker_violation_at(
                run, r->event, TABLE_NONE,
                "split brain: term %lld%s has two primaries, %s at "
                "%.1f s and %s at %.1f s, by their own status",
                (long long)term, describe_shard(r).s, t->names[other->node],
                (double)other->time_ns / 1e9, t->names[r->node],
                (double)r->time_ns / 1e9)) {
            witness_event(run, other->event);
            witness_event(run, r->event);
        }
    }
    return first.count > 0;
}

static void
dual_primary_check(struct checker_run *run)
{
    bool commits = check_commits(run), statuses = check_statuses(run);

    if (!commits && !statuses)
        checker_not_applicable(run, "no status reports a primary with a unique "
                                    "term, and no write has a primary's term");
}

/* Counts the elections: each term after a shard's first could have got two
 * primaries. */
static void
dual_primary_count(struct opportunities *o, enum property p)
{
    const struct table *t = o->table;
    json_auto_t *terms = json_object();

    FOR_EACH_NOTE (r, t, "primary", "view") {
        CLEANUP_FREE char *shard = NULL;
        int64_t term;

        if (!fields_int(&r->fields, "term", &term))
            continue;
        shard = xasprintf("%s/%s", fields_text(&r->fields, "group"),
                          fields_text(&r->fields, "shard"));
        if (json_object_get(terms, shard) != NULL) {
            if (term <= json_get_int(terms, shard))
                continue;
            opportunities_add(o, p, r->event, r->event);
        }
        json_object_set_new(terms, shard, json_integer(term));
    }
}

const struct checker_ops checker_dual_primary_ops = {
    .name = "dual_primary",
    .description = "a term has one primary",
    .model = CHECKER_EVERY_MODEL,
    .anomaly = FOUND_SPLIT_BRAIN,
    .expects = "A term has at most one primary.",
    .kind = CHECKER_PROTOCOL,
    .property =
        {.id = "split_brain",
         .text = "no split brain",
         .reason = "no election was seen",
         .remedy =
             "report 'role' and 'term' in 'status', and partition the primary",
         .flags = PROPERTY_OF_CLUSTER | PROPERTY_NEEDS_PEERS,
         .count = dual_primary_count},
    .check = dual_primary_check,
};
