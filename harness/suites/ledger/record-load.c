/* SPDX-License-Identifier: Apache-2.0 */
/* Makes a trial's record from its bundle. */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "analyzer/analyzer.h"
#include "analyzer/result.h"
#include "artifacts/bundle.h"
#include "base/faults/fault-traits.h"
#include "base/yaml.h"
#include "harness/suites/ledger/shares.h"
#include "harness/suites/ledger/suspects.h"
#include "nemesis/plan/fault-names.h"

/* Of one trial, and as many routine errors. */
#define BUNDLE_SUSPECTS_MAX 64

static const char *
bundle_copy(struct arena *a, const char *text)
{
    return text == NULL ? NULL : arena_strdup(a, text);
}

/* ---- the build ---- */

/* The nodes are asked for images and versions at the end. Then some may be
 * down, or run the other program of an upgrade. An upgrade that held has left
 * all of them on the candidate. */
static bool
build_was_seen_whole(const struct ledger_trial *t)
{
    bool upgraded = false;

    for (size_t i = 0; i < t->property_count; i++)
        upgraded |=
            property_find(t->properties[i].property) == PROPERTY_UPGRADE &&
            t->properties[i].state == PROPERTY_HELD;
    for (size_t i = 0; !upgraded && i < t->fault_count; i++)
        if (fault_has(t->faults[i].kind, FAULT_CHANGES_BUILD))
            return false;
    for (size_t i = 0; i < t->reason_count; i++)
        if (t->reasons[i].status >= STATUS_INFRA ||
            t->reasons[i].cause == CAUSE_INTERRUPTED)
            return false;
    for (size_t i = 0; i < t->finding_count; i++)
        if (strcmp(t->findings[i].checker, "availability") == 0)
            return false;
    return true;
}

/* ---- what the trial showed ---- */

static void
bundle_read_findings(struct ledger_trial *t, const struct workload_result *r,
                     struct arena *a)
{
    size_t most = r->findings.count + r->checkers.count + 1;

    t->findings = arena_alloc(a, most * sizeof(*t->findings));
    FOR_EACH (f, r->findings)
        t->findings[t->finding_count++] =
            (struct ledger_finding){.signature = bundle_copy(a, f->signature),
                                    .former = bundle_copy(a, f->former),
                                    .checker = bundle_copy(a, f->checker),
                                    .setting = bundle_copy(a, f->setting),
                                    .anomaly = bundle_copy(a, f->anomaly),
                                    .text = bundle_copy(a, f->text),
                                    .time_ns = MAX(f->time_ns.value, 0)};
    /* A verdict goes by the findings, so a violation must have one. */
    if (t->status == STATUS_VIOLATION && t->finding_count == 0)
        t->findings[t->finding_count++] =
            (struct ledger_finding){.signature = "violation", .checker = ""};
    FOR_EACH (c, r->checkers) {
        if (c->infra)
            t->findings[t->finding_count++] =
                (struct ledger_finding){.signature = bundle_copy(a, c->checker),
                                        .checker = bundle_copy(a, c->checker),
                                        .text = bundle_copy(a, c->reason),
                                        .excused = true};
    }
}

static void
bundle_read_suspects(struct ledger_trial *t, const struct workload_result *r,
                     struct arena *a)
{
    t->suspects =
        arena_alloc(a, (2 * BUNDLE_SUSPECTS_MAX + 1) * sizeof(*t->suspects));
    for (size_t i = 0; i < r->suspects.count; i++) {
        const struct result_suspect *s = r->suspects.items[i];

        if (i < BUNDLE_SUSPECTS_MAX)
            t->suspects[t->suspect_count++] = (struct ledger_suspect){
                .signature = bundle_copy(a, s->signature),
                .former = bundle_copy(a, s->former),
                .kind = bundle_copy(a, s->kind),
                .text = bundle_copy(a, s->text),
                .count = MIN(MAX(s->count, 1), INT32_MAX),
                .serious = s->serious};
        else if (i == BUNDLE_SUSPECTS_MAX)
            t->suspects[t->suspect_count++] = (struct ledger_suspect){
                .signature = "suspects: " FINDINGS_OVERFLOW,
                .kind = "error",
                .text = "the manifest has the rest",
                .count = 1};
    }
    for (size_t i = 0; i < r->routine.count && i < BUNDLE_SUSPECTS_MAX; i++)
        t->suspects[t->suspect_count++] = (struct ledger_suspect){
            .signature = bundle_copy(a, r->routine.items[i]), .routine = true};
}

static void
bundle_read_reasons(struct ledger_trial *t, const struct manifest *manifest,
                    struct arena *a)
{
    t->reasons =
        arena_alloc(a, (manifest->reasons.count + 1) * sizeof(*t->reasons));
    FOR_EACH (reason, manifest->reasons)
        if (reason->status != STATUS_VIOLATION)
            t->reasons[t->reason_count++] = manifest_reason(reason);
    /* Likewise, any other status must have a reason. */
    if (t->reason_count == 0 && t->status != STATUS_PASSED &&
        t->status != STATUS_VIOLATION)
        t->reasons[t->reason_count++] = (struct report_reason){
            .status = t->status, .text = "the manifest gives no reason"};
}

static bool
bundle_same_fault(const struct ledger_fault *a, const struct ledger_fault *b)
{
    return strcmp(a->kind, b->kind) == 0 && a->primary == b->primary &&
           a->first_start == b->first_start &&
           strcmp(a->role == NULL ? "" : a->role,
                  b->role == NULL ? "" : b->role) == 0;
}

static void
bundle_read_faults(struct ledger_trial *t, const struct manifest *manifest,
                   struct arena *a)
{
    const struct manifest_phase *deploy = manifest_phase(manifest, "deploy");
    int64_t deployed_ns =
        deploy == NULL ? 0 : deploy->start_ns + deploy->duration_ns;

    t->faults =
        arena_alloc(a, (manifest->faults.count + 1) * sizeof(*t->faults));
    FOR_EACH (item, manifest->faults) {
        int64_t begun_ns = MAX(item->begun_ns.value, 0);
        struct ledger_fault *f = t->faults;

        if (!item->injected_ns.present)
            continue;
        t->faults[t->fault_count] = (struct ledger_fault){
            .kind = item->fault,
            .role = item->role,
            .primary = item->primary,
            .begun_ns = begun_ns,
            .first_start = item->injected_ns.value < deployed_ns};
        while (!bundle_same_fault(f, &t->faults[t->fault_count]))
            f++;
        t->fault_count += f == &t->faults[t->fault_count];
        f->begun_ns = MIN(f->begun_ns, begun_ns);
        f->injected++;
        f->confirmed += item->effect == FAULT_RESULT_CONFIRMED;
    }
}

static struct ledger_property
bundle_read_property(const struct result_property *item, struct arena *a)
{
    struct ledger_property p = {.property = bundle_copy(a, item->property),
                                .workload = bundle_copy(a, item->workload),
                                .text = bundle_copy(a, item->text),
                                .reason = bundle_copy(a, item->reason),
                                .remedy = bundle_copy(a, item->remedy),
                                .state = item->state,
                                .promised = item->promised,
                                .blocked = item->blocked,
                                .uncut = item->uncut,
                                .opportunities = item->opportunities,
                                .obligations = item->obligations};

    FOR_EACH (fault, item->by_fault)
        ledger_counts_add(&p.by_class,
                          fault_names_class(bundle_copy(a, fault->name)),
                          fault->value, a);
    FOR_EACH (part, item->untested_for)
        ledger_counts_add(&p.untested_for, bundle_copy(a, part), 1, a);
    FOR_EACH (trigger, item->triggers)
        ledger_triggers_add(&p.triggers, trigger, a);
    /* Two faults of a class may have put the same observation at risk. */
    for (size_t i = 0; i < p.by_class.count; i++)
        p.by_class.items[i].value =
            MIN(p.by_class.items[i].value, p.opportunities);
    return p;
}

static void
bundle_read_properties(struct ledger_trial *t, const struct workload_result *r,
                       struct arena *a)
{
    t->properties =
        arena_alloc(a, (r->properties.count + 1) * sizeof(*t->properties));
    FOR_EACH (item, r->properties)
        t->properties[t->property_count++] = bundle_read_property(item, a);
}

/* A hunt removes most bundles, so the record keeps the scenario. */
static void
bundle_read_doubt(struct ledger_trial *t, const struct manifest *manifest,
                  struct arena *a)
{
    CLEANUP_FREE char *inputs = bundle_inputs(t->bundle);
    CLEANUP_FREE char *text = NULL;
    json_auto_t *scenario = yaml_load_file(
        arena_printf(a, "%s/scenario.yaml", inputs), &(struct error){0});

    if (string_is(inputs, t->bundle))
        json_object_set_new(scenario, "window",
                            json_string(manifest_option(manifest, "window")));
    text = json_dumps(scenario, JSON_COMPACT | JSON_REAL_PRECISION(15));
    t->doubt = bundle_copy(a, text);
}

void
ledger_trial_read(struct ledger_trial *t, const struct manifest *manifest,
                  struct arena *a)
{
    CLEANUP(result_free_p)
    struct workload_result *result =
        manifest_result_with_findings(manifest, t->bundle);
    CLEANUP(result_free_p)
    struct workload_result *own = shares_load_result(t, manifest);
    const struct manifest_evidence *operations =
        manifest_evidence(manifest, "operations");

    t->status = manifest->status;
    if (t->share == NULL)
        t->scenario = manifest->scenario ?: t->scenario;
    t->workload = manifest->workload ?: t->workload;
    t->seed = manifest->seed ?: t->seed;
    if (operations != NULL)
        t->operations = operations->value;
    if (result->service != NULL) {
        t->starved = result->service->starved;
        t->longest = result->service->longest;
    }
    if (own != NULL)
        shares_narrow(t, own, result);
    bundle_read_findings(t, result, a);
    bundle_read_suspects(t, result, a);
    bundle_read_reasons(t, manifest, a);
    bundle_read_faults(t, manifest, a);
    if (t->purpose != PURPOSE_SHRINK)
        bundle_read_properties(t, result, a);
    if (t->bundle != NULL)
        t->build = build_load(t->bundle, manifest, a);
    if (t->bundle != NULL && build_was_seen_whole(t))
        build_load_reported(&t->build, t->bundle, t->started_ns, t->ended_ns,
                            a);
    outages_read(t, result, manifest, a);
    if (own != NULL)
        shares_complete(t, own, manifest, a);
    if (t->option != NULL)
        suspects_demote_optional(t, a);
    if (t->bundle != NULL && ledger_trial_is_excused(t))
        bundle_read_doubt(t, manifest, a);
}

void
ledger_trial_fail(struct ledger_trial *t, enum run_status status,
                  const char *text, struct arena *a)
{
    t->status = status;
    t->reasons = arena_alloc(a, sizeof(*t->reasons));
    t->reasons[0] = (struct report_reason){.status = status, .text = text};
    t->reason_count = 1;
}
