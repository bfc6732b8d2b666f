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

    run->finding.details = json_pack("{s:s}", "reason", difference);
    if (fields_get(&note->fields, "difference") == NULL)
        return;
    checker_violation(run, "%.0f s after the last fault was healed, %s",
                      (double)fields_number(&note->fields, "waited_ns") / 1e9,
                      difference);
    checker_timed(run, remark_began_ns(note), note->time_ns);
    witness_event(run, note->event);
}

const struct checker_ops checker_agreement_ops = {
    .name = "agreement",
    .description = "eventually consistent nodes converge after the last heal",
    .model = CHECKER_EVERY_MODEL,
    .note = "converged",
    .anomaly = FOUND_NO_CONVERGENCE,
    .check = agreement_check,
};
