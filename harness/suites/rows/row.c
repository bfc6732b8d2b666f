/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "harness/suites/rows/row.h"

const char *const row_skip_names[] = {"", "left out", "not available", NULL};

const char *
gate_outcome_name(struct gate_outcome o)
{
    if (!o.ended)
        return "";
    return o.interrupted ? "interrupted" : run_status_name(o.status);
}

void
gate_row_skip(struct gate_row *row, enum row_skip kind, const char *why)
{
    if (row->outcome.ended) {
        row->state = ROW_DONE;
        row->no_retry = true;
        return;
    }
    row->state = ROW_SKIPPED;
    row->skipped = kind;
    string_set(&row->blocked, why);
}

const struct gate_attempt *
gate_row_attempt(const struct gate_row *row)
{
    static const struct gate_attempt none;
    size_t number = row->attempts.count;

    if (row->state == ROW_DONE && row->decisive_attempt > 0 &&
        (size_t)row->decisive_attempt < number)
        number = (size_t)row->decisive_attempt;
    return number == 0 ? &none : row->attempts.items[number - 1];
}

struct gate_attempt *
gate_row_attempt_of(const struct gate_row *row, const struct ledger_trial *t)
{
    FOR_EACH (a, row->attempts)
        if (a->trial != NULL && strcmp(a->trial, t->id) == 0)
            return a;
    return NULL;
}

struct gate_attempt *
gate_row_add_attempt(struct gate_row *row, const struct ledger_trial *t)
{
    struct gate_attempt *a = LIST_NEW(row->attempts);

    *a = (struct gate_attempt){.trial = xstrdup(t->id),
                               .seed = xstrdup(t->seed ?: ""),
                               .started_ns = t->started_ns,
                               .pid = t->pid,
                               .start_ticks = t->start_ticks};
    return a;
}

bool
gate_row_is_untried(const struct gate_row *row)
{
    FOR_EACH (a, row->attempts)
        if (!a->outcome.interrupted)
            return false;
    return true;
}

bool
gate_row_is_known(const struct gate_row *row)
{
    return row->known && gate_outcome_is(row->outcome, STATUS_PASSED);
}

const char *
gate_row_word(const struct gate_row *row)
{
    switch (row->state) {
    case ROW_BLOCKED:
        return row->other_build ? "outdated" : "BLOCKED";
    case ROW_SKIPPED:
        return row_skip_names[row->skipped];
    case ROW_DONE:
        return gate_row_is_known(row) ? "known"
                                      : gate_outcome_name(row->outcome);
    default:
        return "missing";
    }
}

const char *
gate_row_reason(const struct gate_row *row)
{
    const struct gate_attempt *a = gate_row_attempt(row);

    if (row->state == ROW_BLOCKED || row->state == ROW_SKIPPED)
        return row->blocked ?: "";
    return a->text != NULL && a->text[0] != '\0'
               ? a->text
               : gate_attempt_reason(a, row->outcome);
}
