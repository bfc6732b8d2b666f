/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the manifests of a row's attempts, and its scenario. */
#include "config.h"

#include "analyzer/analyzer.h"
#include "artifacts/bundle.h"
#include "base/json-get.h"
#include "harness/suites/ledger/exposure.h"
#include "harness/suites/rows/row.h"
#include "nemesis/plan/trigger.h"

#define SCHEMA_OF struct gate_evidence
const struct schema gate_evidence_schema =
    SCHEMA(MEMBER_AT("", list, .kind = SCHEMA_LIST,
                     .schema = &manifest_evidence_schema, .bare = true));
#undef SCHEMA_OF

#define SCHEMA_OF struct gate_reasons
const struct schema gate_reasons_schema =
    SCHEMA(MEMBER_AT("", list, .kind = SCHEMA_LIST,
                     .schema = &manifest_reason_schema, .bare = true));
#undef SCHEMA_OF

static void
row_copy(json_t **into, json_t *value)
{
    if (value == NULL)
        return;
    json_decref(*into);
    *into = json_incref(value);
}

static void
row_copy_reasons(struct gate_attempt *a, const struct manifest *m)
{
    schema_free(&gate_reasons_schema, a->manifest.reasons);
    a->manifest.reasons = schema_copy(
        &gate_reasons_schema, &(struct gate_reasons){.list = m->reasons.list});
}

static void
row_copy_manifest(struct gate_attempt *a, const struct manifest *m)
{
    json_t *item;
    size_t i;

    schema_free(&gate_evidence_schema, a->manifest.evidence);
    a->manifest.evidence =
        schema_copy(&gate_evidence_schema,
                    &(struct gate_evidence){.list = m->evidence.list});
    a->manifest.ambiguous = m->ambiguous;
    a->manifest.resolved = m->resolved;
    counts_add_all(&a->sometimes, &m->sometimes);
    json_array_foreach (m->analysis.checkers, i, item) {
        string_set(&DICT_PUT(a->checkers, json_get_text(item, "checker"))->text,
                   json_get_string(item, "verdict"));
        if (json_get_is(item, "checker", FAILURE_CHECKER))
            row_copy(&a->manifest.failure, item);
    }
}

void
gate_attempt_load(struct gate_attempt *a, const struct ledger_trial *t)
{
    CLEANUP(manifest_release) struct manifest m = manifest_load(t->bundle);
    json_auto_t *record = ledger_trial_to_json(t);
    bool leads = t->share == NULL || string_is(m.workload, t->share);

    if (t->bundle != NULL)
        string_set(&a->bundle, t->bundle);
    if (!m.found && t->reason_count > 0)
        string_set(&a->text, t->reasons[0].text);
    /* The run itself passes if it only exceeds the limit for outages. */
    if (t->status == STATUS_VIOLATION && m.found &&
        m.status != STATUS_VIOLATION && t->finding_count > 0)
        string_set(&a->text, t->findings[t->finding_count - 1].text);
    /* The diagnosis of a shared run is about its leading workload. */
    if (!leads && t->finding_count > 0)
        string_set(&a->text, t->findings[0].text);
    row_copy(&a->manifest.findings, json_object_get(record, "findings"));
    if (m.found)
        row_copy_manifest(a, &m);
    if (leads)
        row_copy(&a->manifest.diagnosis, m.analysis.diagnosis);
    else
        manifest_set_reasons(&m, t->reasons, t->reason_count);
    if (m.found || !leads)
        row_copy_reasons(a, &m);
    a->faults_confirmed = 0;
    for (size_t i = 0; i < t->fault_count; i++)
        a->faults_confirmed += t->faults[i].confirmed;
}

int64_t
gate_attempt_evidence(const struct gate_attempt *a, const char *name)
{
    if (a->manifest.evidence != NULL)
        FOR_EACH (item, *a->manifest.evidence)
            if (string_is(item->name, name))
                return item->value;
    return -1;
}

const char *
gate_attempt_reason(const struct gate_attempt *a, struct gate_outcome o)
{
    const struct gate_reasons *reasons = a->manifest.reasons;

    if (gate_outcome_is(o, STATUS_VIOLATION) && a->manifest.diagnosis != NULL)
        return json_get_text(a->manifest.diagnosis, "headline");
    if (reasons == NULL || reasons->count == 0)
        return "";
    FOR_EACH (reason, *reasons)
        if (gate_outcome_is(o, reason->status))
            return reason->text;
    return reasons->items[0]->text;
}

struct gate_failure
gate_attempt_failure(const struct gate_attempt *a)
{
    const json_t *f = a->manifest.failure;

    return (struct gate_failure){
        .name = f == NULL ? NULL : json_get_text(f, "failure"),
        .expected = json_get_text(f, "expected"),
        .observed = json_get_text(f, "observed"),
        .reason = json_get_text(f, "reason")};
}

bool
gate_attempt_fault_was_idle(const struct gate_attempt *a)
{
    CLEANUP_FREE char *path = xasprintf("%s/analysis.json", a->bundle ?: "");
    json_auto_t *analysis = json_load_file(path, 0, NULL);
    const json_t *fault =
        json_array_get(json_get_path(analysis, "evidence", "faults"), 0);

    return fault != NULL && json_get_int(fault, "acknowledged") == 0;
}

const char *
gate_row_subject(const struct gate_row *row, struct arena *a)
{
    if (row->subject != NULL || row->definition == NULL)
        return row->subject;
    return build_subject(json_object_get(row->definition, "system"), a);
}

bool
gate_row_must_hit_primary(const struct gate_row *row)
{
    return json_integer_value(
               json_get_path(row->definition, "evidence", "primary_hits")) > 0;
}

bool
gate_row_is_derived(const struct gate_row *row)
{
    return json_integer_value(json_get_path(row->definition, "evidence",
                                            "window_operations")) > 0;
}

unsigned
gate_row_moments(const struct gate_row *row)
{
    const json_t *first =
        json_array_get(json_get_path(row->definition, "nemesis", "faults"), 0);
    json_t *on = json_object_get(first, "on");

    /* A combined row is too short to bring each fault to each role. */
    if (gate_row_is_derived(row))
        return string_is(row->class, CLASS_COMBINED)
                   ? 1u << AT_FAULT_CRASH
                   : 1u << AT_FAULT_CRASH | 1u << AT_FAULT_PAUSE |
                         1u << AT_FAULT_PARTITION |
                         (unsigned)gate_row_must_hit_primary(row)
                             << AT_ISOLATED_READ;
    if (row->class == NULL || on == NULL || !json_get_bool(first, "optional"))
        return 0;
    if (json_object_get(trigger_last_link(on), "early_ack") != NULL)
        return 1u << AT_HELD_FSYNC | 1u << AT_HELD_WRITE;
    return string_is(row->class, "crash") ? 1u << AT_COMMIT_CRASH : 0;
}

void
gate_row_list_faults(const struct gate_row *row, struct strings *kinds)
{
    json_t *faults =
               json_get_path(row->definition, "nemesis", "flip_flop", "faults"),
           *entry;
    size_t i;

    json_array_foreach (faults, i, entry)
        if (json_get_string(entry, "fault") != NULL)
            strings_add(kinds, json_get_string(entry, "fault"));
}
