/* SPDX-License-Identifier: Apache-2.0 */
/*
 * availability: all nodes serve again in time after the last heal. The driver
 * writes the note "ready" only after every heal is proven, so a node that does
 * not serve is the system's fault.
 */
#include "config.h"

#include "analyzer/checkers/checker.h"

/* Without final reads, lost writes can go unnoticed: the witness says so. */
static void
availability_explain_unread(const struct table *t, struct buf *text)
{
    unsigned refusers = 0, acknowledged = 0;

    for (uint32_t i = 1; i < t->name_count; i++)
        if (exits_refused(t, t->names[i]))
            buf_printf(text, "%s%s", refusers++ == 0 ? "; " : ", ",
                       t->names[i]);
    if (refusers > 0)
        buf_puts(text, " refused to start on what was found there");
    for (uint32_t op = 0; op < t->operations.count; op++)
        acknowledged += t->operations.outcome[op] == OUTCOME_OK;
    buf_printf(text,
               "; %u operations were acknowledged, and no node serves to read "
               "them back: without final reads lost_write could judge only by "
               "earlier ones",
               acknowledged);
}

static void
availability_check(struct checker_run *run)
{
    const struct remark *note = table_last_note(run->table, "ready");
    const char *missing = fields_text(&note->fields, "missing");
    CLEANUP(buf_release) struct buf unread = {.max = WITNESS_TEXT_MAX};

    run->finding.details =
        json_pack("{s:s, s:f}", "reason", missing, "recovery_seconds",
                  (double)fields_number(&note->fields, "waited_ns") / 1e9);
    if (fields_get(&note->fields, "missing") == NULL)
        return;
    if (!fields_flag(&note->fields, "serves"))
        availability_explain_unread(run->table, &unread);
    checker_violation(run, "every fault was healed, with proof, but: %s%s",
                      missing, buf_text(&unread));
    witness_event(run, note->event);
}

const struct checker_ops checker_availability_ops = {
    .name = "availability",
    .description = "all nodes serve again after the last heal",
    .model = CHECKER_EVERY_MODEL,
    .note = "ready",
    .check = availability_check,
};
