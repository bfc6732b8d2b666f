/* SPDX-License-Identifier: Apache-2.0 */
/* What all checkers share: findings and deadlines. */
#include "config.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "analyzer/checkers/checker.h"

const char *
verdict_name(enum verdict v)
{
    static const char *const names[] = {[VERDICT_VALID] = "valid",
                                        [VERDICT_UNKNOWN] = "unknown",
                                        [VERDICT_INVALID] = "invalid"};

    assert((unsigned)v < ARRAY_LEN(names));
    return names[v];
}

enum verdict
verdict_worst(enum verdict a, enum verdict b)
{
    return a > b ? a : b;
}

const struct checker_ops *
checker_find(const char *name)
{
    for (unsigned i = 0; checker_registry[i] != NULL; i++)
        if (strcmp(checker_registry[i]->name, name) == 0)
            return checker_registry[i];
    return NULL;
}

bool
checker_judges(const struct checker_ops *ops, const struct table *t)
{
    if ((ops->needs_memory && !t->promises.remembers) ||
        (ops->applies != NULL && !ops->applies(t)) ||
        (ops->note != NULL && table_last_note(t, ops->note) == NULL))
        return false;
    return strcmp(ops->model, CHECKER_EVERY_MODEL) == 0 ||
           strcmp(ops->model, t->model) == 0;
}

bool
checker_expired_now(struct checker_run *run)
{
    if (clock_now_ns(run->clock) < run->deadline_ns)
        return false;
    checker_unknown(run, "the deadline passed before the check was complete");
    run->polls--; /* stays expired */
    return true;
}

/* Keeps the first witness as that of its rule, before another replaces it. */
static void
checker_demote(struct finding *f)
{
    struct rule_witness *w = &f->rules[f->first_rule];

    memcpy(w->text, f->text, sizeof(w->text));
    memcpy(w->events, f->events, sizeof(w->events));
    w->event_count = f->event_count;
}

PRINTF_LIKE(3, 0)
static bool
checker_record(struct checker_run *run, uint32_t event, const char *fmt,
               va_list ap)
{
    struct finding *f = &run->finding;
    bool first = f->verdict != VERDICT_INVALID;
    enum anomaly rule = run->rule;
    uint32_t at = 0;

    run->rule = FOUND_NONE;
    f->count = first ? 1 : f->count + 1;
    f->rule_count = first ? 0 : f->rule_count;
    while (at < f->rule_count && f->rules[at].anomaly != rule)
        at++;
    assert(at < CHECKER_RULES_MAX);
    if (at < f->rule_count && event >= f->rules[at].shown_at)
        return false;
    f->rule_count += at == f->rule_count;
    f->rules[at].anomaly = rule;
    f->rules[at].shown_at = event;
    f->rules[at].event_count = f->rules[at].accused_count = 0;
    if (!first && event >= f->shown_at) {
        f->open_rule = at + 1;
        anomaly_vsay(f->rules[at].text, WITNESS_TEXT_MAX, fmt, ap);
        return true;
    }
    if (!first && at != f->first_rule)
        checker_demote(f);
    f->verdict = VERDICT_INVALID;
    f->shown_at = event;
    f->first_rule = at;
    f->open_rule = 0;
    f->reason[0] = '\0';
    anomaly_vsay(f->text, sizeof(f->text), fmt, ap);
    return true;
}

bool
checker_violation(struct checker_run *run, const char *fmt, ...)
{
    va_list ap;
    bool kept;

    va_start(ap, fmt);
    kept = checker_record(run, TABLE_NONE, fmt, ap);
    va_end(ap);
    return kept;
}

bool
checker_violation_at(struct checker_run *run, uint32_t event, uint32_t other,
                     const char *fmt, ...)
{
    va_list ap;
    bool kept;

    if (event == TABLE_NONE || (other != TABLE_NONE && other > event))
        event = other;
    va_start(ap, fmt);
    kept = checker_record(run, event, fmt, ap);
    va_end(ap);
    if (kept && run->finding.open_rule == 0)
        run->finding.event_count = 0;
    return kept;
}

void
checker_unknown(struct checker_run *run, const char *fmt, ...)
{
    struct finding *f = &run->finding;
    va_list ap;

    if (f->verdict == VERDICT_INVALID)
        return;
    f->count++;
    if (f->verdict == VERDICT_UNKNOWN)
        return;
    f->verdict = VERDICT_UNKNOWN;
    va_start(ap, fmt);
    vsnprintf(f->reason, sizeof(f->reason), fmt, ap);
    va_end(ap);
}

void
checker_not_applicable(struct checker_run *run, const char *fmt, ...)
{
    struct finding *f = &run->finding;
    va_list ap;

    if (f->verdict != VERDICT_VALID)
        return;
    f->not_applicable = true;
    va_start(ap, fmt);
    vsnprintf(f->reason, sizeof(f->reason), fmt, ap);
    va_end(ap);
}

void
checker_timed(struct checker_run *run, int64_t from_ns, int64_t to_ns,
              int64_t excess_ns)
{
    run->finding.timed = true;
    run->finding.from_ns = from_ns;
    run->finding.to_ns = to_ns;
    run->finding.excess_ns = excess_ns;
}

/* A wait that owes the system no time has made up for any host. One that an
 * older release has stored keeps its verdict: it could spare a quarter. */
void
checker_waited(struct checker_run *run, const struct remark *note)
{
    int64_t excess_ns = fields_number(&note->fields, "extended_ns"), owed_ns;

    if (!fields_int(&note->fields, "owed_ns", &owed_ns))
        excess_ns =
            excess_ns / 4 * 3 + fields_number(&note->fields, "waited_ns") / 4;
    else if (owed_ns == 0)
        excess_ns = INT64_MAX;
    checker_timed(run, remark_began_ns(note), note->time_ns, excess_ns);
}

void
checker_postpone(struct checker_run *run, double until_ns)
{
    int64_t *ns = &run->finding.entry.excused_until_ns;

    if (until_ns > (double)*ns && until_ns < (double)INT64_MAX)
        *ns = (int64_t)until_ns;
}

/* Kept in order and once each. */
void
witness_event(struct checker_run *run, uint32_t event)
{
    struct finding *f = &run->finding;
    struct rule_witness *w =
        f->open_rule == 0 ? NULL : &f->rules[f->open_rule - 1];
    uint32_t *events = w == NULL ? f->events : w->events;
    uint32_t *count = w == NULL ? &f->event_count : &w->event_count;
    uint32_t at = *count;

    if (event == TABLE_NONE || at == WITNESS_EVENTS_MAX)
        return;
    for (uint32_t i = 0; i < at; i++)
        if (events[i] == event)
            return;
    while (at > 0 && events[at - 1] > event) {
        events[at] = events[at - 1];
        at--;
    }
    events[at] = event;
    ++*count;
}

void
witness_accuse(struct checker_run *run, uint32_t op)
{
    struct finding *f = &run->finding;
    struct rule_witness *w =
        &f->rules[f->open_rule == 0 ? f->first_rule : f->open_rule - 1];

    if (op == TABLE_NONE || !run->table->promises.run ||
        id128_is_zero(run->table->operations.id[op]))
        w->accused_count = WITNESS_ACCUSED_MAX;
    if (w->accused_count < WITNESS_ACCUSED_MAX)
        w->accused[w->accused_count] = run->table->operations.id[op];
    w->accused_count++;
}

void
witness_operation(struct checker_run *run, uint32_t op)
{
    const struct table *t = run->table;

    if (op == TABLE_NONE)
        return;
    witness_event(run, t->operations.invoke[op]);
    witness_event(run, t->operations.end[op]);
    for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
         at = attempt_next(t, at)) {
        if (run->finding.open_rule == 0 &&
            run->finding.event_count == WITNESS_EVENTS_MAX)
            return;
        witness_event(run, t->attempts.invoke[at]);
        witness_event(run, t->attempts.complete[at]);
    }
}
