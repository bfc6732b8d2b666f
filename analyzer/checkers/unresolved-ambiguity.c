/* SPDX-License-Identifier: Apache-2.0 */
/*
 * unresolved_ambiguity: after the resolve phase of a run no mutation is left
 * whose outcome nobody knows.  Never a violation of the system.
 */
#include "config.h"

#include "analyzer/checkers/checker.h"

static void
unresolved_ambiguity_check(struct checker_run *run)
{
    const struct table *t = run->table;
    const struct operations *o = &t->operations;

    for (uint32_t op = 0; op < o->count && !checker_expired(run); op++) {
        const char *error = t->names[t->attempts.error[o->attempt_last[op]]];
        struct text who;

        if (!o->mutation[op] || o->outcome[op] != OUTCOME_UNKNOWN ||
            o->unresolvable[op] || operation_id_was_taken(t, op))
            continue;
        who = describe_operation(t, op);
        checker_unknown(
            run, "the outcome of %s was never resolved%s%s", who.s,
            error[0] == '\0' ? "" : "; its last attempt ended with ", error);
        witness_event(run, o->invoke[op]);
    }
}

const struct checker_ops checker_unresolved_ambiguity_ops = {
    .name = "unresolved_ambiguity",
    .description = "every mutation of a run ends with a recorded answer",
    .runs_only = true,
    .model = CHECKER_EVERY_MODEL,
    .needs_memory = true,
    .never_invalid = true,
    .kind = CHECKER_DATA,
    .claims_nothing = true,
    .check = unresolved_ambiguity_check,
};
