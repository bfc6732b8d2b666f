/* SPDX-License-Identifier: Apache-2.0 */
/* gate.json of any release. The same tables load, save and free a state. */
#include "config.h"

#include <errno.h>
#include <sys/param.h>

#include "artifacts/hunt/report.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/schema.h"
#include "harness/suites/rows/state.h"

const char *const finding_state_names[] = {"new", "expired", "known",
                                           "not seen", NULL};
const char *const cell_state_names[] = {"untested", "violated", "partial",
                                        "proven", NULL};
const char *const canary_state_names[] = {"not run", "detected", "missed",
                                          "none", NULL};
const char *const claim_state_names[] = {"PROVEN", "PARTIAL", "NOT PROVEN",
                                         "BLOCKED", NULL};
static const char *const row_state_names[] = {"waiting", "running", "done",
                                              "blocked", "skipped", NULL};
static const char *const progress_names[] = {"running", "interrupted",
                                             "finished", NULL};

/* ---- values with conversions of their own ---- */

static void
time_load(const json_t *json, void *into)
{
    *(int64_t *)into = MIN(MAX(json_integer_value(json), 0), INT64_MAX / 2);
}

static json_t *
time_save(const void *from)
{
    return json_integer(*(const int64_t *)from);
}

static void
outcome_load(const json_t *json, void *into)
{
    struct gate_outcome *o = into;

    *o = gate_outcome_of(STATUS_INTERNAL);
    o->interrupted = json_string_is(json, "interrupted");
    run_status_parse(json_string_value(json) ?: "", &o->status);
}

static json_t *
outcome_save(const void *from)
{
    const struct gate_outcome *o = from;

    return o->ended ? json_string(gate_outcome_name(*o)) : NULL;
}

static void
calibration_load(const json_t *json, void *into)
{
    *(struct calibration *)into = calibration_from_json(json);
}

static json_t *
calibration_save(const void *from)
{
    const struct calibration *c = from;

    return c->scale_ns == 0 ? NULL : calibration_to_json(c);
}

static void
roles_load(const json_t *json, void *into)
{
    *(struct gap_roles *)into = gap_roles_from_json(json);
}

static json_t *
roles_save(const void *from)
{
    return gap_roles_to_json(from);
}

/* A view of the scope. Gates without a "scope" have only this. */
static void
obstacles_load(const json_t *json, void *into)
{
    const char *class;
    json_t *why;

    json_object_foreach ((json_t *)json, class, why)
        scope_put(into, NULL, class, json_string_value(why));
}

static json_t *
obstacles_save(const void *from)
{
    json_auto_t *all = json_object();

    FOR_EACH (p, *(const struct scope *)from)
        if (p->obstacle != NULL)
            json_object_set_new(all, p->class, json_string(p->obstacle));
    return json_object_size(all) == 0 ? NULL : TAKE(all);
}

static void
gaps_load(const json_t *json, void *into)
{
    *(struct gaps *)into = gaps_from_json(json);
}

static json_t *
gaps_save(const void *from)
{
    return gaps_to_json(from);
}

/* A merge is never continued, so it is enough to know that it is one. */
static void
merged_load(const json_t *json, void *into)
{
    ((struct part_summary *)into)->count =
        MAX((int)json_get_int(json, "count"), 1);
}

static json_t *
merged_save(const void *from)
{
    return part_summary_to_json(from);
}

/* ---- the tables ---- */

/* clang-format off */
#define CUSTOM(key, m, type, ...) \
    MEMBER_AT(key, m, .kind = SCHEMA_CUSTOM, .load = type##_load, \
              .save = type##_save, __VA_ARGS__)
#define TIME(m) CUSTOM(#m, m, time)
#define TEXT(m) MEMBER(m, .never_null = true)
#define NULLABLE(m) MEMBER(m, .nullable = true)
#define IN(outer, m, ...) MEMBER_AS(#m, outer.m, __VA_ARGS__)

static const struct schema number_schema = {
    sizeof(int64_t),
    (const struct schema_field[]){
        {.key = "", .kind = SCHEMA_COUNT, .bare = true}, {0}}};

#define SCHEMA_OF struct gate_attempt
static const struct schema attempt_schema = SCHEMA(
    MEMBER(trial), TEXT(seed), TIME(started_ns), MEMBER(pid),
    TIME(start_ticks), MEMBER(log), MEMBER(bundle),
    IN(manifest, findings),
    MEMBER_AT("evidence", manifest.evidence, .kind = SCHEMA_POINTER,
              .schema = &gate_evidence_schema),
    MEMBER_AT("reasons", manifest.reasons, .kind = SCHEMA_POINTER,
              .schema = &gate_reasons_schema),
    IN(manifest, ambiguous), IN(manifest, resolved), IN(manifest, diagnosis),
    IN(manifest, failure), MEMBER(sometimes, .as_flags = true, .sparse = true),
    MEMBER_DICT(checkers, named_text_schema), MEMBER(faults_confirmed),
    CUSTOM("status", outcome, outcome), MEMBER(text), TIME(seconds));
#undef SCHEMA_OF

#define SCHEMA_OF struct gate_row
static const struct schema row_schema = SCHEMA(
    MEMBER(number), TEXT(scenario), TEXT(system), TEXT(workload),
    TEXT(provider), NULLABLE(bug), NULLABLE(must), MEMBER(may),
    TIME(window_ns), MEMBER(shortened), MEMBER(faults), MEMBER(blocking),
    NULLABLE(blocked), MEMBER_WORD(state, row_state_names),
    MEMBER_LIST(attempts, attempt_schema), TIME(min_window_ns), MEMBER(class),
    MEMBER(canary), MEMBER(source), MEMBER(definition),
    MEMBER(subject), MEMBER(fingerprint),
    MEMBER_WORD(skipped, row_skip_names), MEMBER_SPARSE(doubled),
    MEMBER_SPARSE(no_retry), MEMBER_SPARSE(calibration), MEMBER_SPARSE(tries),
    MEMBER_SPARSE(other_build), CUSTOM("status", outcome, outcome),
    MEMBER_SPARSE(known), MEMBER_SPARSE(decisive_attempt),
    MEMBER_SPARSE(setup_ns), MEMBER_SPARSE(boots_ns),
    MEMBER_SPARSE(boots_per_s_ns), MEMBER_SPARSE(group),
    MEMBER_SPARSE(throughput), MEMBER_SPARSE(waits));
#undef SCHEMA_OF

#define SCHEMA_OF struct gate_pending
static const struct schema pending_schema = SCHEMA(
    TEXT(suite), MEMBER(only), IN(target, system, .never_null = true),
    IN(target, provider), IN(target, nodes), IN(target, knobs),
    TIME(window_ns), MEMBER(repeat));
#undef SCHEMA_OF

#define SCHEMA_OF struct gate_scope
static const struct schema scope_schema = SCHEMA(
    MEMBER(release), MEMBER(whole), MEMBER_SPARSE(cells));
#undef SCHEMA_OF

#define SCHEMA_OF struct gate_share
static const struct schema share_schema = SCHEMA(
    MEMBER(rows), MEMBER(expecting, .as_flags = true, .sparse = true),
    MEMBER_STRUCT(gate, scope_schema),
    MEMBER_DICT(systems, named_text_schema, .sparse = true));
#undef SCHEMA_OF

#define SCHEMA_OF struct gate_hunt
static const struct schema hunt_schema = SCHEMA(
    MEMBER(done), MEMBER(directory), CUSTOM("status", outcome, outcome),
    MEMBER(text), MEMBER(suspect_bundles), MEMBER_SPARSE(in_ledger));
#undef SCHEMA_OF

#define SCHEMA_OF struct gate_finding
static const struct schema finding_schema = SCHEMA(
    TEXT(signature), MEMBER_WORD(state, finding_state_names), MEMBER(runs),
    MEMBER_LIST(rows, number_schema), MEMBER(link), MEMBER(expires),
    MEMBER(covered_by), MEMBER_SPARSE(needs), MEMBER(setting));
#undef SCHEMA_OF

#define SCHEMA_OF struct promise_cell
static const struct schema cell_schema = SCHEMA(
    MEMBER(untestable), MEMBER_WORD(state, cell_state_names), MEMBER(known),
    MEMBER_LIST(rows, number_schema), TEXT(why));
#undef SCHEMA_OF

#define SCHEMA_OF struct gate_promise
static const struct schema cells_schema = SCHEMA(
    TEXT(workload), TEXT(promise), MEMBER_DICT(cells, cell_schema),
    MEMBER_WORD(canary, canary_state_names), MEMBER(omits));
#undef SCHEMA_OF

#define SCHEMA_OF struct claim_proof
static const struct schema proof_schema = SCHEMA(
    TEXT(level), MEMBER(proven), TEXT(text));
#undef SCHEMA_OF

#define SCHEMA_OF struct gate_claim
static const struct schema claim_schema = SCHEMA(
    TEXT(id), TEXT(claim), MEMBER_WORD(state, claim_state_names),
    MEMBER_LIST(levels, proof_schema), TEXT(missing), TEXT(residual),
    TEXT(owner), TEXT(closes));
#undef SCHEMA_OF

#define SCHEMA_OF struct gate_state
static const struct schema state_schema = SCHEMA(
    MEMBER(schema), TEXT(ordeal), IN(plan, suite, .never_null = true),
    IN(plan, description), IN(plan.scope, release), IN(plan, only),
    IN(plan, nemesis),
    IN(plan, seed, .never_null = true), TEXT(started_at),
    MEMBER_AT("state", progress, .kind = SCHEMA_WORD, .words = progress_names),
    MEMBER_LIST(rows, row_schema), MEMBER_AS("part", stored_part),
    CUSTOM("budget_ns", plan.budget_ns, time, .sparse = true),
    IN(plan.target, system), IN(plan.target, provider), IN(plan.target, knobs),
    IN(plan.target, nodes, .sparse = true),
    MEMBER_LIST(promises, cells_schema, .sparse = true),
    CUSTOM("roles", plan.roles, roles), IN(plan.scope, whole),
    IN(plan.scope, cells, .sparse = true),
    IN(plan, hunts, .sparse = true), IN(plan, known_file), IN(plan, untested),
    CUSTOM("calibration", plan.calibration, calibration),
    MEMBER_AT("pending", plan.pending, .kind = SCHEMA_POINTER,
              .schema = &pending_schema),
    IN(plan, strict), IN(plan, fingerprint), TIME(spent_ns),
    IN(plan, cwd), IN(plan, coverage), MEMBER(stale), MEMBER_SPARSE(error),
    MEMBER_AS("commit", plan.commit.id),
    MEMBER_AS("commit_subject", plan.commit.subject),
    MEMBER_AS("commit_dirty", plan.commit.dirty, .sparse = true),
    MEMBER_AT("sources", plan.sources, .kind = SCHEMA_DICT,
              .schema = &named_text_schema, .sparse = true),
    MEMBER_AT(MATRIX_NOT_TESTED, plan.not_tested, .kind = SCHEMA_DICT,
              .schema = &named_text_schema, .sparse = true),
    MEMBER_AT("scope", plan.promises.list, .kind = SCHEMA_LIST,
              .schema = &promise_schema, .sparse = true),
    CUSTOM("untestable", plan.promises, obstacles),
    CUSTOM("gaps", gaps, gaps), MEMBER(suspects),
    MEMBER_LIST(properties, exposure_item_schema),
    MEMBER_LIST(outages, outage_row_schema, .sparse = true),
    MEMBER_STRUCT(longest, result_longest_schema),
    MEMBER_LIST(findings, finding_schema), MEMBER(unused_faults),
    MEMBER_TRACKED(tracked), MEMBER_SPARSE(regressions_left_out),
    MEMBER(never_ran), MEMBER(no_fault_tested), MEMBER(other_build_trials),
    MEMBER(build_change), MEMBER_POINTER(hunt, hunt_schema),
    CUSTOM("parts", merged, merged), MEMBER_SPARSE(seeds_differ),
    CUSTOM("status", outcome, outcome), MEMBER(ended_at),
    MEMBER_LIST(claims, claim_schema));
#undef SCHEMA_OF
/* clang-format on */

/* ---- loading and saving ---- */

static bool
gate_state_rows_rise(const struct gate_state *state)
{
    int64_t last = 0;

    FOR_EACH (row, state->rows) {
        if (row->number <= last)
            return false;
        last = row->number;
    }
    return true;
}

struct gate_state *
gate_state_load(const char *dir, struct error *err)
{
    CLEANUP(gate_state_free_p)
    struct gate_state *state = xcalloc(1, sizeof(*state));
    CLEANUP_FREE char *path = xasprintf("%s/" GATE_FILE, dir);
    enum schema_result result =
        schema_load_file(&state_schema, dir, GATE_FILE, state);

    state->plan.part = part_from_json(state->stored_part);
    schema_load(&share_schema, state->stored_part, &state->plan.share);
    if (access(path, R_OK) < 0)
        error_errno(err, ERROR_CONFIG, errno, "%s", path);
    else if (result != SCHEMA_UNREADABLE &&
             state->schema != GATE_SCHEMA_VERSION)
        error_set(err, ERROR_CONFIG, "%s: not a gate of this version", path);
    else if (result != SCHEMA_WHOLE || !gate_state_rows_rise(state) ||
             (state->stored_part != NULL && state->plan.part.count == 0))
        error_set(err, ERROR_CONFIG, "%s: the file is damaged", path);
    else
        return TAKE(state);
    return NULL;
}

json_t *
gate_state_to_json(const struct gate_state *state)
{
    json_t *json = schema_save(&state_schema, state);
    json_t *part = part_to_json(&state->plan.part), *row;
    size_t i;

    json_array_foreach (json_object_get(json, "rows"), i, row)
        if (gate_outcome_is(state->rows.items[i]->outcome, STATUS_VIOLATION))
            json_object_set_new(row, "known", json_false());
    json_object_del(json, "part");
    if (part != NULL) {
        json_object_update_new(part,
                               schema_save(&share_schema, &state->plan.share));
        json_object_set_new(json, "part", part);
    }
    return json;
}

json_t *
gate_attempt_to_json(const struct gate_attempt *attempt)
{
    return schema_save(&attempt_schema, attempt);
}

int
gate_state_save(const char *dir, const struct gate_state *state,
                struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" GATE_FILE, dir);
    json_auto_t *json = gate_state_to_json(state);
    CLEANUP_FREE char *text = json_dumps(json, JSON_INDENT(2));

    if (text == NULL)
        return error_set(err, ERROR_BUG, "%s cannot be written as JSON", path);
    return file_write_atomic(path, text, strlen(text), 0644, err);
}

/* ---- freeing ---- */

void
gate_state_free_p(struct gate_state **state)
{
    if (*state == NULL)
        return;
    schema_release(&share_schema, &(*state)->plan.share);
    dict_release(&(*state)->outage_norms.dict);
    counts_release(&(*state)->outage_medians);
    schema_free(&state_schema, TAKE(*state));
}

void
gate_row_free(struct gate_row *row)
{
    schema_free(&row_schema, row);
}

void
gate_state_clear_hunt(struct gate_state *state)
{
    schema_free(&hunt_schema, TAKE(state->hunt));
}

void
gate_state_clear_pending(struct gate_state *state)
{
    schema_free(&pending_schema, TAKE(state->plan.pending));
}

void
gate_state_clear_findings(struct gate_state *state)
{
    FOR_EACH (finding, state->findings)
        schema_free(&finding_schema, finding);
    list_release(&state->findings.list);
}

void
gate_state_clear_claims(struct gate_state *state)
{
    FOR_EACH (claim, state->claims)
        schema_free(&claim_schema, claim);
    list_release(&state->claims.list);
}

json_t *
gate_hunt_load(const struct gate_hunt *record)
{
    CLEANUP_FREE char *path =
        xasprintf("%s/" HUNT_FILE, record->directory ?: "");

    return json_load_file(path, 0, NULL);
}
