/* SPDX-License-Identifier: Apache-2.0 */
/*
 * agreement: the nodes of an eventually consistent system converge, so that all
 * answer every final read alike (note "converged").
 */
#include "config.h"

#include "analyzer/checkers/checker.h"

static void
agreement_check(struct checker_run *run)
{
    const struct remark *note = table_last_note(run->table, "converged");
    const char *difference = fields_text(&note->fields, "difference");

    run->finding.entry.reason = result_text(difference);
    if (fields_get(&note->fields, "difference") == NULL)
        return;
    checker_violation(run, "%.0f s after the last fault was healed, %s",
                      (double)fields_number(&note->fields, "waited_ns") / 1e9,
                      difference);
    checker_waited(run, note);
    witness_event(run, note->event);
}

static void
agreement_count(struct opportunities *o, enum property p)
{
    const struct table *t = o->table;
    const struct remark *note = table_last_note(t, "converged");
    bool compared =
        note != NULL && fields_get(&note->fields, "difference") != NULL;
    uint32_t write = 0;

    /* The only node that serves clients always agrees with itself. */
    for (uint32_t i = 1; i < t->attempts.count && !compared; i++)
        compared = t->attempts.node[i] != t->attempts.node[0];
    o->of[p].listed &= compared;
    while (write < t->answer_count &&
           !t->operations.mutation[t->answers[write].operation])
        write++;
    if (write < t->answer_count)
        opportunities_add_run(o, p);
}

const struct checker_ops checker_agreement_ops = {
    .name = "agreement",
    .description = "eventually consistent nodes converge after the last heal",
    .model = CHECKER_EVERY_MODEL,
    .note = "converged",
    .applies = table_knows_nodes,
    .expects = "Replicas converge after the last write.",
    .kind = CHECKER_DATA,
    .setting = "recovery_s",
    .property = {.id = "convergence",
                 .text = "convergence",
                 .reason = "no write succeeded",
                 .remedy = "look at the client's errors",
                 .flags = PROPERTY_OF_RUN | PROPERTY_MAJOR |
                          PROPERTY_NEEDS_PEERS | PROPERTY_PROMISED,
                 .count = agreement_count},
    .anomalies = {{.id = "no-convergence",
                   .signature = "no-convergence",
                   .name = "no convergence",
                   .rank = RANK_SYMPTOM,
                   .released = "agreement"}},
    .check = agreement_check,
};
