/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sdk_assertions: no Antithesis assertion in the system's own code fails (notes
 * "assertion"). Assertions that only have to be met at some time are coverage:
 * the result lists them, and they change no verdict.
 */
#include "config.h"

#include "analyzer/checkers/runtime/runtime.h"
#include "analyzer/table/notes.h"
#include "base/json-get.h"

static void
sdk_report(struct checker_run *run, const struct remark *r)
{
    const struct fields *f = &r->fields;
    const char *details = fields_text(f, "details");
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};

    buf_printf(&text, "%s: %s: ",
               r->node == 0 ? "a client program" : run->table->names[r->node],
               strcmp(fields_text(f, "type"), "unreachable") == 0
                   ? "an unreachable assertion was reached"
                   : "an always assertion is false");
    crash_describe(r, &text);
    if (details[0] != '\0')
        buf_printf(&text, ", with %s", details);
    if (checker_violation(run, "%s", buf_text(&text)))
        witness_event(run, r->event);
    crash_add(run, r, NULL, buf_text(&text));
}

static void
sdk_assertions_check(struct checker_run *run)
{
    const struct table *t = run->table;
    json_t *sometimes = json_object();

    FOR_EACH_NOTE (r, t, "assertion") {
        const char *result = fields_text(&r->fields, "result");
        const char *type = fields_text(&r->fields, "type");
        const char *message = fields_text(&r->fields, "text");

        if (strcmp(result, "failed") == 0)
            sdk_report(run, r);
        else if (strcmp(result, "unreadable") == 0)
            checker_unknown(run,
                            "an assertion is not valid JSON; give each process "
                            "an output file of its own");
        else if (strcmp(type, "sometimes") == 0 ||
                 strcmp(type, "reachable") == 0)
            json_object_set_new(
                sometimes, message,
                json_boolean(strcmp(result, "met") == 0 ||
                             json_get_bool(sometimes, message)));
    }
    if (table_last_note(t, "log_unread") != NULL)
        checker_unknown(run, "not all output of the nodes was read");
    run->finding.entry.details = json_pack("{s:o}", "sometimes", sometimes);
}

static void
sdk_assertions_count(struct opportunities *o, enum property p)
{
    const struct table *t = o->table;

    FOR_EACH_NOTE (r, t, "assertion")
        if (strcmp(fields_text(&r->fields, "result"), "unmet") != 0)
            opportunities_add(o, p, r->event, t->event_count);
}

const struct checker_ops checker_sdk_assertions_ops = {
    .name = "sdk_assertions",
    .description = "no Antithesis assertion in the system's own code fails",
    .model = CHECKER_EVERY_MODEL,
    .note = "assertion",
    .expects = "No assertion in the system's own code fails.",
    .kind = CHECKER_ASSERTION,
    .property = {.id = "assertions",
                 .text = "no failed assertion",
                 .reason = "no assertion was reached",
                 .remedy = "run longer, or with other faults",
                 .flags = PROPERTY_OF_CLUSTER | PROPERTY_MAJOR,
                 .count = sdk_assertions_count},
    .anomalies = {{.id = "sdk-assertions",
                   .signature = "sdk-assertions",
                   .name = "failed assertion",
                   .rank = RANK_CAUSE}},
    .check = sdk_assertions_check,
};
