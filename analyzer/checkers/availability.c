/* SPDX-License-Identifier: Apache-2.0 */
/*
 * availability: all nodes serve again in time after the last heal (note
 * "ready"), and writes succeed (note "progress"), and no replica is stuck (note
 * "stuck"), and the final reads are answered (note "unread"), and each key
 * and function works again (note "outage"), and no idempotency key stays in
 * progress (note "unresolved"). The driver writes these notes only after every
 * heal is proven, so a failure is the system's. runtime/outages.c has the
 * rules for the time before.
 *
 * quorum_liveness: writes succeed on a connected majority while the faults on
 * the other nodes stay active (note "quorum").
 */
#include "config.h"

#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/table/disturbances.h"
#include "analyzer/table/errors.h"
#include "analyzer/table/notes.h"
#include "analyzer/unset-keys.h"
#include "base/json-get.h"

enum { STUCK_REPLICA, NO_READS, PARTIAL_OUTAGE, STUCK_KEY };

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
               "them back: without final reads lost_write could use only "
               "earlier ones",
               acknowledged);
}

static void
availability_explain_last_write(const struct table *t,
                                const struct remark *note, struct buf *text)
{
    for (uint32_t i = t->answer_count; i-- > 0;) {
        const struct answer *a = &t->answers[i];

        if (a->event < note->event && a->code == CODE_OK &&
            t->operations.mutation[a->operation]) {
            buf_printf(text, "; the last write succeeded at %.1f s",
                       (double)table_time(t, a->event) / 1e9);
            return;
        }
    }
}

/* The first broken rule names the checker's anomaly, and sets its time. */
static void
availability_break(struct checker_run *run, enum anomaly anomaly,
                   const struct remark *note)
{
    if (run->finding.verdict == VERDICT_INVALID)
        checker_rule(run, anomaly);
    else
        run->finding.anomaly = anomaly;
    if (!run->finding.timed)
        checker_waited(run, note);
}

/* 'when' ends the sentence "no write succeeded in 10 s". */
static void
availability_check_progress(struct checker_run *run, const struct remark *note,
                            const char *when)
{
    CLEANUP(buf_release) struct buf more = {.max = WITNESS_TEXT_MAX};
    const char *nodes = fields_text(&note->fields, "nodes"), *untested;
    enum anomaly anomaly =
        nodes[0] == '\0' ? FOUND_NO_PROGRESS : FOUND_NO_PROGRESS_ON_NODE;

    if (fields_string(&note->fields, "untested", &untested))
        checker_not_applicable(run, "progress was not tested: %s", untested);
    if (!fields_flag(&note->fields, "stalled"))
        return;
    errors_describe(run->table, note, &more);
    if (nodes[0] == '\0')
        availability_explain_last_write(run->table, note, &more);
    availability_break(run, anomaly, note);
    checker_violation(run, "no progress: no write succeeded%s%s in %.0f s %s%s",
                      nodes[0] == '\0' ? "" : " through ", nodes,
                      (double)fields_number(&note->fields, "waited_ns") / 1e9,
                      when, buf_text(&more));
    witness_event(run, note->event);
}

static void
availability_check_catch_up(struct checker_run *run, const struct remark *note)
{
    checker_violation(run,
                      "stuck replica: %s stayed at commit position %lld for "
                      "%.0f s after the last heal, while others reached %lld",
                      run->table->names[note->node],
                      (long long)fields_number(&note->fields, "commit"),
                      (double)fields_number(&note->fields, "waited_ns") / 1e9,
                      (long long)fields_number(&note->fields, "highest"));
    run->finding.anomaly = FOUND_OWN(STUCK_REPLICA);
    checker_waited(run, note);
    witness_event(run, note->event);
}

/* Only a note with "refused" had the whole recovery time. A client program that
 * broke says nothing about the system. */
static void
availability_check_reads(struct checker_run *run, const struct remark *note)
{
    CLEANUP(buf_release) struct buf more = {.max = WITNESS_TEXT_MAX};

    if (!fields_flag(&note->fields, "refused") ||
        errors_blame_client(run->table, note))
        return;
    errors_describe(run->table, note, &more);
    availability_break(run, FOUND_OWN(NO_READS), note);
    checker_violation(run, "no reads: %s for %.0f s after the last heal%s",
                      fields_text(&note->fields, "text"),
                      (double)fields_number(&note->fields, "waited_ns") / 1e9,
                      buf_text(&more));
    witness_event(run, note->event);
}

static void
availability_check_outage(struct checker_run *run, const struct remark *note)
{
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};
    int64_t key;

    if (note == NULL || errors_blame_client(run->table, note))
        return;
    buf_printf(&text, "'%s'", fields_text(&note->fields, "function"));
    if (fields_int(&note->fields, "key", &key))
        buf_printf(&text, " on key %lld", (long long)key);
    buf_printf(&text,
               " had worked, but failed for %.0f s after the last heal, "
               "although another write succeeded",
               (double)fields_number(&note->fields, "waited_ns") / 1e9);
    errors_describe(run->table, note, &text);
    availability_break(run, FOUND_OWN(PARTIAL_OUTAGE), note);
    checker_violation(run, "partial outage: %s", buf_text(&text));
    witness_event(run, note->event);
}

/* Returns whether the system still called the operation in progress in the last
 * quarter of the wait. Any other error may be a stored response. */
static bool
availability_key_is_stuck(const struct table *t, uint32_t op,
                          const struct remark *note)
{
    uint32_t last = t->operations.attempt_last[op];

    return t->operations.outcome[op] != OUTCOME_FAIL &&
           strcmp(t->names[t->attempts.error[last]], REMEMBERS_IN_PROGRESS) ==
               0 &&
           (double)note->time_ns -
                   (double)table_time(t, t->attempts.invoke[last]) <
               (double)fields_number(&note->fields, "waited_ns") / 4;
}

static void
availability_check_keys(struct checker_run *run, const struct remark *note)
{
    const struct table *t = run->table;

    for (uint32_t op = 0; note != NULL && op < t->operations.count; op++) {
        struct text who;

        if (!availability_key_is_stuck(t, op, note))
            continue;
        who = describe_operation(t, op);
        availability_break(run, FOUND_OWN(STUCK_KEY), note);
        checker_violation(
            run,
            "stuck idempotency key: %s was still in progress "
            "after %.0f s of retries without a fault",
            who.s, (double)fields_number(&note->fields, "waited_ns") / 1e9);
        witness_event(run, t->operations.invoke[op]);
        witness_event(run,
                      t->attempts.complete[t->operations.attempt_last[op]]);
        witness_event(run, note->event);
        witness_accuse(run, op);
        return;
    }
}

/* The driver has waited beyond the recovery time, because its key is unset. */
static void
availability_check_late(struct checker_run *run)
{
    const struct remark *note =
        NOTES_NEXT(run->table, NULL, RECOVERY_LATE_NOTE);

    if (note == NULL || run->finding.verdict == VERDICT_INVALID ||
        !json_get_is(run->table->meta, RECOVERY_KEY, KEY_UNDECLARED))
        return;
    run->finding.anomaly = FOUND_NO_RECOVERY;
    checker_violation(run, "%s only after %.0f s",
                      fields_text(&note->fields, "text"),
                      (double)fields_number(&note->fields, "waited_ns") / 1e9);
    checker_timed(run, remark_began_ns(note), note->time_ns, INT64_MAX);
    witness_event(run, note->event);
}

static void
availability_check(struct checker_run *run)
{
    const struct remark *note = table_last_note(run->table, "ready");
    const struct remark *progress = table_last_note(run->table, "progress");
    const struct remark *stuck = table_last_note(run->table, "stuck");
    const char *missing = fields_text(&note->fields, "missing");
    CLEANUP(buf_release) struct buf unread = {.max = WITNESS_TEXT_MAX};

    run->finding.entry.reason = result_text(missing);
    run->finding.entry.details =
        json_pack("{s:f}", "recovery_seconds",
                  (double)fields_number(&note->fields, "waited_ns") / 1e9);
    if (fields_get(&note->fields, "missing") == NULL) {
        if (stuck != NULL)
            availability_check_catch_up(run, stuck);
        if (progress != NULL)
            availability_check_progress(run, progress, "after the last heal");
        if (run->finding.verdict != VERDICT_INVALID) {
            availability_check_outage(run,
                                      table_last_note(run->table, "outage"));
            availability_check_keys(run,
                                    table_last_note(run->table, "unresolved"));
        }
        FOR_EACH_NOTE (r, run->table, "unread")
            availability_check_reads(run, r);
        availability_check_late(run);
        outages_check(run, FOUND_OWN(PARTIAL_OUTAGE));
        if (run->finding.verdict == VERDICT_INVALID)
            string_set(&run->finding.entry.reason, run->finding.text);
        return;
    }
    if (!fields_flag(&note->fields, "serves"))
        availability_explain_unread(run->table, &unread);
    checker_violation(run, "every fault was healed, with proof, but: %s%s",
                      missing, buf_text(&unread));
    run->finding.anomaly = FOUND_NO_RECOVERY;
    checker_waited(run, note);
    witness_event(run, note->event);
}

static bool
availability_has_error(const struct table *t, const char *error)
{
    for (uint32_t i = 1; i < t->name_count; i++)
        if (strcmp(t->names[i], error) == 0)
            return true;
    return false;
}

/* A workload may only read, and a pool may be empty by design. A full disk must
 * not pass for either. */
static void
availability_count(struct opportunities *o, enum property p)
{
    const struct table *t = o->table;
    const struct remark *note = table_last_note(t, "progress");
    const char *why;

    if (note == NULL)
        return;
    if (!fields_string(&note->fields, "untested", &why)) {
        o->of[p].promised = true;
        opportunities_add_run(o, p);
    } else if (availability_has_error(t, "no_space")) {
        o->of[p].promised = true;
        opportunities_explain(
            o, p, "give it more space, or write less",
            "the system refused all writes after the last heal with the error "
            "no_space, so its recovery was not tested");
    } else {
        opportunities_explain(o, p, NULL, "%s", why);
    }
}

const struct checker_ops checker_availability_ops = {
    .name = "availability",
    .description =
        "all nodes serve and writes succeed while no fault is active",
    .anomaly = FOUND_NO_PROGRESS,
    .model = CHECKER_EVERY_MODEL,
    .note = "ready",
    .applies = table_knows_nodes,
    .expects = "The cluster serves again after all faults are healed.",
    .kind = CHECKER_OUTAGE,
    .setting = "recovery_s",
    .property =
        {.id = "progress",
         .text = "progress",
         .reason = "no write was sent after the last heal",
         .remedy = "let the workload write, and leave the system space for it",
         .flags = PROPERTY_OF_RUN,
         .count = availability_count},
    .anomalies = {[STUCK_REPLICA] = {.id = "stuck-replica",
                                     .signature = "stuck-replica",
                                     .name = "stuck replica",
                                     .rank = RANK_OUTAGE,
                                     .released = "availability"},
                  [NO_READS] = {.id = "no-reads",
                                .signature = "no-reads",
                                .name = "no reads",
                                .rank = RANK_OUTAGE,
                                .released = "availability"},
                  [PARTIAL_OUTAGE] = {.id = "partial-outage",
                                      .signature = "partial-outage",
                                      .name = "partial outage",
                                      .rank = RANK_OUTAGE,
                                      .released = "availability"},
                  [STUCK_KEY] = {.id = "stuck-key",
                                 .signature = "stuck-key",
                                 .name = "stuck idempotency key",
                                 .rank = RANK_OUTAGE,
                                 .released = "availability"}},
    .check = availability_check,
    .excuse = outages_excuse,
};

/* Returns whether a fault that outlasted the note had hit a primary. */
static bool
quorum_lacks_primary(const struct table *t, const struct remark *note)
{
    FOR_EACH_DISTURBANCE (d, t, REACH_FAULT, .from = moment_of(t, note->event))
        if (d->fault->primary)
            return true;
    return false;
}

static void
quorum_liveness_check(struct checker_run *run)
{
    const struct remark *note = table_last_note(run->table, "quorum");
    CLEANUP_FREE char *when =
        xasprintf("with a healthy majority, and faults only on %s",
                  fields_text(&note->fields, "faulty"));

    if (json_is_false(json_object_get(run->table->meta, "failover")) &&
        quorum_lacks_primary(run->table, note))
        checker_not_applicable(run, "the primary was faulty, and system.yaml "
                                    "has 'failover: false'");
    else
        availability_check_progress(run, note, when);
}

static void
quorum_liveness_count(struct opportunities *o, enum property p)
{
    const struct table *t = o->table;
    const char *why;

    if (fields_string(&table_last_note(t, "quorum")->fields, "untested", &why))
        opportunities_explain(o, p, NULL, "%s", why);
    else
        opportunities_add_run(o, p);
}

const struct checker_ops checker_quorum_liveness_ops = {
    .name = "quorum_liveness",
    .description = "writes succeed on a majority while a minority stays faulty",
    .anomaly = FOUND_NO_PROGRESS,
    .model = CHECKER_EVERY_MODEL,
    .note = "quorum",
    .expects = "A connected majority makes progress.",
    .kind = CHECKER_OUTAGE,
    .setting = "recovery_s",
    .property = {.id = "quorum_progress",
                 .text = "progress with a quorum",
                 .reason = "no fault stayed on a minority",
                 .remedy = "end the schedule with a fault on a minority",
                 .flags = PROPERTY_OF_RUN | PROPERTY_MAJOR | PROPERTY_PROMISED,
                 .count = quorum_liveness_count},
    .check = quorum_liveness_check,
};
