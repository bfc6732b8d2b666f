/* SPDX-License-Identifier: Apache-2.0 */
/* Loads manifests, and makes up for what those of older releases lack. */
#include "config.h"

#include "analyzer/analyzer.h"
#include "analyzer/result.h"
#include "artifacts/bundle.h"
#include "artifacts/manifest.h"
#include "base/file.h"

/* A list of BUNDLE_FILE_COUNT_MAX files is far smaller. */
static constexpr size_t MANIFEST_BYTES_MAX = (size_t)1 << 30;

/* These two get the whole reason, so that one without a cause stays so. */
static void
load_cause(const json_t *json, void *into)
{
    struct manifest_reason *r = into;

    r->has_cause = true;
    for (unsigned i = 0; report_causes[i] != NULL; i++)
        if (string_is(json_string_value(json), report_causes[i]))
            r->cause = i;
}

static json_t *
save_cause(const void *from)
{
    const struct manifest_reason *r = from;

    return r->has_cause ? json_string(report_causes[r->cause]) : NULL;
}

#define MEMBER_TEXT(m) MEMBER(m, .never_null = true)
#define MEMBER_ANALYSIS(m) MEMBER_AS(#m, analysis.m)

#define SCHEMA_OF struct manifest_reason
const struct schema manifest_reason_schema =
    SCHEMA(MEMBER_WORD(status, run_status_names), MEMBER_TEXT(text),
           {.key = "cause",
            .kind = SCHEMA_CUSTOM,
            .load = load_cause,
            .save = save_cause},
           MEMBER(name));
#undef SCHEMA_OF

#define SCHEMA_OF struct manifest_phase
static const struct schema phase_schema =
    SCHEMA(MEMBER_TEXT(phase), MEMBER_INT(start_ns), MEMBER_INT(duration_ns),
           MEMBER(problem));
#undef SCHEMA_OF

#define SCHEMA_OF struct manifest_attempts
static const struct schema attempts_schema = SCHEMA(
    MEMBER_INT(ok), MEMBER_INT(fail), MEMBER_INT(unknown), MEMBER_INT(open));
#undef SCHEMA_OF

#define SCHEMA_OF struct manifest_evidence
const struct schema manifest_evidence_schema = SCHEMA(
    MEMBER_TEXT(name), MEMBER_INT(value), MEMBER_INT(minimum), MEMBER(ok));
#undef SCHEMA_OF

#define SCHEMA_OF struct manifest_claim
static const struct schema claim_schema =
    SCHEMA(MEMBER_TEXT(claim), MEMBER_TEXT(shown), MEMBER_TEXT(text));
#undef SCHEMA_OF

#define SCHEMA_OF struct manifest_untested_fault
static const struct schema untested_schema =
    SCHEMA(MEMBER_TEXT(fault), MEMBER_TEXT(reason), MEMBER_TEXT(remedy));
#undef SCHEMA_OF

#define SCHEMA_OF struct manifest_file
static const struct schema file_schema =
    SCHEMA(MEMBER_TEXT(path), MEMBER_INT(size));
#undef SCHEMA_OF

#define SCHEMA_OF struct manifest_workload
static const struct schema workload_schema =
    SCHEMA(MEMBER_TEXT(name), MEMBER(verdict), MEMBER(window_operations));
#undef SCHEMA_OF

#define SCHEMA_OF struct manifest_figures
static const struct schema figures_schema = SCHEMA(MEMBER(throughput));
#undef SCHEMA_OF

#define SCHEMA_OF struct manifest
static const struct schema run_schema = SCHEMA(
    MEMBER(ordeal), MEMBER(run), MEMBER(scenario), MEMBER(seed), MEMBER(gate),
    MEMBER(system), MEMBER(workload), MEMBER(provider), MEMBER(bug),
    MEMBER(started_at), MEMBER(ended_at), MEMBER(options),
    MEMBER_AS("status", status_name),
    MEMBER_LIST(reasons, manifest_reason_schema),
    MEMBER_LIST(evidence, manifest_evidence_schema),
    MEMBER_LIST(claims, claim_schema), MEMBER(notes),
    MEMBER_LIST(phases, phase_schema), MEMBER_LIST(faults, bundle_fault_schema),
    MEMBER_LIST(untested_faults, untested_schema), MEMBER(untested),
    MEMBER_DICT(attempts, attempts_schema), MEMBER(ambiguous), MEMBER(resolved),
    MEMBER(errors), MEMBER(sometimes, .as_flags = true),
    MEMBER_LIST(workloads, workload_schema),
    MEMBER_POINTER(figures, figures_schema), MEMBER(host),
    MEMBER_LIST(files, file_schema), MEMBER(withheld));

static const struct schema analysis_schema =
    SCHEMA(MEMBER_ANALYSIS(checkers), MEMBER_ANALYSIS(findings),
           MEMBER_ANALYSIS(suspects), MEMBER_ANALYSIS(routine),
           MEMBER_ANALYSIS(properties), MEMBER_ANALYSIS(service),
           MEMBER_ANALYSIS(diagnosis));

/* Both are keys of one object. */
static const struct schema manifest_schema = SCHEMA(
    {.key = "", .kind = SCHEMA_STRUCT, .schema = &run_schema, .bare = true},
    {.key = "",
     .kind = SCHEMA_STRUCT,
     .schema = &analysis_schema,
     .bare = true});
#undef SCHEMA_OF

/* ---- loading ---- */

/* Older releases name no causes. Their violations are those of checkers, and
 * their last reasons those of the evidence that is not ok, in its order. */
static void
load_infer_causes(struct manifest *m)
{
    size_t left = m->evidence.count;

    for (size_t i = m->reasons.count; i-- > 0;) {
        struct manifest_reason *r = m->reasons.items[i];

        if (r->status == STATUS_VIOLATION) {
            r->cause = CAUSE_CHECKER;
            continue;
        }
        while (left > 0 && m->evidence.items[left - 1]->ok)
            left--;
        if (left == 0)
            continue;
        left--;
        if (r->status != STATUS_INSUFFICIENT)
            continue;
        r->cause = CAUSE_EVIDENCE;
        string_set(&r->name, m->evidence.items[left]->name);
    }
}

static struct manifest
load_complete(struct manifest m)
{
    if (!run_status_parse(m.status_name ?: "", &m.status))
        m.status = STATUS_INTERNAL;
    /* A pass is never a reason, so such a status could not be read. */
    FOR_EACH (r, m.reasons)
        if (r->status == STATUS_PASSED)
            r->status = STATUS_INTERNAL;
    if (m.reasons.count > 0 && !m.reasons.items[0]->has_cause)
        load_infer_causes(&m);
    return m;
}

struct manifest
manifest_from_json(const json_t *json)
{
    struct manifest m = {.found = json != NULL};
    json_auto_t *rest = json_copy((json_t *)json);

    for (const struct schema_field *f = analysis_schema.fields; f->key != NULL;
         f++) {
        json_t *part = json_object_get(json, f->key);

        if (!json_is_null(part))
            *(json_t **)((char *)&m + f->offset) = json_incref(part);
        json_object_del(rest, f->key);
    }
    schema_load(&run_schema, rest, &m);
    return load_complete(m);
}

/* The schema's parser is the faster one, but it limits nesting, which the
 * result of a user's checker may exceed. */
struct manifest
manifest_from_text(const char *text)
{
    struct manifest m = {.found = true};
    json_auto_t *json = NULL;

    if (schema_load_text(&manifest_schema, text, &m) != SCHEMA_UNREADABLE)
        return load_complete(m);
    json = text == NULL ? NULL : json_loads(text, 0, NULL);
    return manifest_from_json(json);
}

struct manifest
manifest_load(const char *dir)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, dir ?: "");
    CLEANUP_FREE char *text = dir == NULL ? NULL
                                          : file_read(path, MANIFEST_BYTES_MAX,
                                                      NULL, &(struct error){0});

    return manifest_from_text(text);
}

int
manifest_require(const char *dir, struct manifest *ret, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" BUNDLE_MANIFEST, dir);
    json_error_t why;
    json_auto_t *json = json_load_file(path, 0, &why);

    if (json == NULL)
        return error_set(err, ERROR_CONFIG, "%s: %s", path, why.text);
    *ret = manifest_from_json(json);
    return 0;
}

struct manifest
manifest_from_report(const struct run_report *r)
{
    json_auto_t *json = report_to_json(r);

    return manifest_from_json(json);
}

void
manifest_release(struct manifest *m)
{
    faults_release(&m->faults);
    schema_release(&manifest_schema, m);
    *m = (struct manifest){.status = STATUS_INTERNAL};
}

void
manifest_set_reasons(struct manifest *m, const struct report_reason *reasons,
                     size_t count)
{
    CLEANUP(manifest_release)
    struct manifest now = manifest_from_report(
        &(struct run_report){.reasons = reasons, .reason_count = count});
    struct list before = m->reasons.list;

    m->reasons.list = now.reasons.list;
    now.reasons.list = before;
    m->status = now.status;
    string_set(&m->status_name, now.status_name);
}

/* ---- the analysis ---- */

struct workload_result *
manifest_result(const struct manifest *m)
{
    json_auto_t *saved = schema_save(&analysis_schema, m);

    return result_load(saved);
}

struct workload_result *
manifest_result_with_findings(const struct manifest *m, const char *dir)
{
    struct workload_result *r = manifest_result(m);

    if (!json_is_array(m->analysis.findings))
        analyzer_add_findings(r, dir, m->workload ?: "", manifest_start_ns(m));
    return r;
}

/* ---- asking ---- */

const char *
manifest_option(const struct manifest *m, const char *name)
{
    CLEANUP_FREE char *option = xasprintf("--%s", name);

    for (size_t i = 0; i < m->options.count; i += 2)
        if (string_is(m->options.items[i], option))
            return m->options.items[i + 1];
    return NULL;
}

const struct manifest_phase *
manifest_phase(const struct manifest *m, const char *name)
{
    FOR_EACH (phase, m->phases)
        if (string_is(phase->phase, name))
            return phase;
    return NULL;
}

const struct manifest_evidence *
manifest_evidence(const struct manifest *m, const char *name)
{
    FOR_EACH (item, m->evidence)
        if (string_is(item->name, name))
            return item;
    return NULL;
}

int64_t
manifest_start_ns(const struct manifest *m)
{
    return m->phases.count == 0 ? 0 : m->phases.items[0]->start_ns;
}

bool
manifest_is_deterministic(const struct manifest *m)
{
    return string_is(m->provider, REPORT_DETERMINISTIC);
}

const char *
manifest_status_word(const struct manifest *m)
{
    return m->status_name ?: "unfinished";
}

struct report_reason
manifest_reason(const struct manifest_reason *r)
{
    return (struct report_reason){.status = r->status,
                                  .text = r->text,
                                  .cause = r->cause,
                                  .name = r->name};
}
