/* SPDX-License-Identifier: Apache-2.0 */
/* Manifests and fault records of any release load, and save as they were. */
#include "config.h"

#include <string.h>

#include "analyzer/result.h"
#include "artifacts/manifest.h"
#include "tests/lib/tap.h"

#define MANIFEST CLEANUP(manifest_release) struct manifest

/* Returns the text with double quotes for its single ones. The caller frees. */
static char *
quoted(const char *text)
{
    char *copy = xstrdup(text);

    for (char *c = copy; (c = strchr(c, '\'')) != NULL;)
        *c = '"';
    return copy;
}

static struct manifest
load(const char *text)
{
    CLEANUP_FREE char *json = quoted(text);

    return manifest_from_text(json);
}

static void
check_saved(json_t *saved, const char *expected)
{
    CLEANUP_FREE char *text = json_dumps(saved, JSON_COMPACT);
    CLEANUP_FREE char *json = quoted(expected);

    CHECK_STR(text, json);
    json_decref(saved);
}

static void
test_damage_is_never_a_pass(void)
{
    static const char *const texts[] = {
        "",   "{'status': 'passed'", "[]",
        "{}", "{'status': 0}",       "{'status': 'fine'}"};
    MANIFEST absent = manifest_load(NULL);
    MANIFEST odd = load("{'reasons': [{'status': 'fine'}, 7], 'seed': 1, "
                        "'faults': [null], 'options': ['--bug']}");

    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        MANIFEST m = load(texts[i]);

        CHECK_INT(m.status, STATUS_INTERNAL);
        CHECK_INT(m.found, i > 1);
    }
    CHECK(!absent.found && absent.status == STATUS_INTERNAL);
    CHECK_INT(odd.reasons.count, 2);
    FOR_EACH (reason, odd.reasons)
        CHECK(reason->status == STATUS_INTERNAL && reason->text != NULL);
    CHECK_STR(odd.faults.items[0]->fault, "");
    CHECK(odd.seed == NULL && manifest_option(&odd, "bug") == NULL);
}

static void
test_older_releases(void)
{
    MANIFEST m = load(
        "{'status': 'violation', 'workload': 'register', 'reasons': ["
        "{'status': 'infra', 'text': 'a'}, {'status': 'violation', 'text': "
        "'b'},"
        "{'status': 'insufficient', 'text': 'c'}], 'evidence': ["
        "{'name': 'operations', 'ok': false}, {'name': 'changes', 'ok': true}],"
        "'checkers': [{'checker': 'stale_read', 'verdict': 'invalid'}],"
        "'faults': [{'id': 1, 'fault': 'kill', 'injected_ns': 5}]}");
    CLEANUP(result_free_p) struct workload_result *stored = manifest_result(&m);
    CLEANUP(result_free_p)
    struct workload_result *whole = manifest_result_with_findings(&m, NULL);

    CHECK_INT(m.reasons.items[0]->cause, CAUSE_OTHER);
    CHECK_INT(m.reasons.items[1]->cause, CAUSE_CHECKER);
    CHECK_INT(m.reasons.items[2]->cause, CAUSE_EVIDENCE);
    CHECK_STR(m.reasons.items[2]->name, "operations");
    check_saved(schema_save(&manifest_reason_schema, m.reasons.items[0]),
                "{'status':'infra','text':'a'}");
    CHECK_INT(stored->findings.count, 0);
    CHECK_INT(whole->findings.count, 1);
    CHECK_INT(faults_began_ns(m.faults.items[0]), 5);
    CHECK(faults_ended_ns(m.faults.items[0]) == INT64_MAX);
}

/* Times may be negative, or beyond the limit of a count. */
static void
test_any_time_loads(void)
{
    MANIFEST m = load("{'phases': [{'phase': 'load', 'start_ns': -3, "
                      "'duration_ns': 604800000000000}],"
                      " 'faults': [{'healed_ns': 604800000000000}]}");

    CHECK_INT(manifest_start_ns(&m), -3);
    CHECK_INT(manifest_phase(&m, "load")->duration_ns, 604800000000000);
    CHECK_INT(faults_ended_ns(m.faults.items[0]), 604800000000000);
}

static void
test_a_deep_result_keeps_the_status(void)
{
    char open[101] = "", close[101] = "";
    CLEANUP_FREE char *text = xasprintf(
        "{'status': 'violation', 'checkers': %s%s}",
        (char *)memset(open, '[', 100), (char *)memset(close, ']', 100));
    MANIFEST m = load(text);

    CHECK(m.found && m.status == STATUS_VIOLATION);
    CHECK_INT(json_array_size(m.analysis.checkers), 1);
}

static void
add_line(struct fault_lines *lines, const char *text)
{
    CLEANUP_FREE char *json = quoted(text);

    fault_lines_parse(lines, json);
}

/* The second fault begins first, and 'ordeal recover' ends it. */
static void
test_lines_fold_into_faults(void)
{
    CLEANUP(fault_lines_release) struct fault_lines lines = {0};
    CLEANUP(faults_release) struct bundle_faults faults = {0};

    add_line(&lines,
             "{'time_ns':1,'id':2,'fault':'pause','stage':'journalled'}");
    add_line(&lines,
             "{'time_ns':2,'id':3,'fault':'kill','stage':'journalled'}");
    add_line(&lines, "{'time_ns':2,'id':4,'fault':'kill','stage':'skipped'}");
    add_line(&lines, "{'time_ns':3,'id':1,'fault':'kill','stage':'injected', "
                     "'nodes':['n1'],'role':'db'}");
    add_line(&lines, "{'time_ns':4,'id':2,'fault':'pause','stage':'injected', "
                     "'nodes':['n2'],'primary':true}");
    add_line(&lines,
             "{'time_ns':5,'id':1,'stage':'proved','result':'confirmed'}");
    add_line(&lines, "{'time_ns':6,'id':1,'stage':'proved_before_heal', "
                     "'result':'mismatch'}");
    add_line(&lines, "{'time_ns':7,'id':1,'stage':'hea");
    add_line(&lines,
             "{'id':2,'undone':true,'fault':'pause','stage':'recovered'}");
    faults = faults_fold(&lines);
    check_saved(
        faults_save(&faults),
        "[{'id':1,'fault':'kill','nodes':['n1'],'primary':false,'role':'db',"
        "'injected_ns':3,'effect':'mismatch'},"
        "{'id':2,'fault':'pause','nodes':['n2'],'primary':true,'begun_ns':1,"
        "'injected_ns':4}]");
}

static void
test_a_log_keeps_what_it_writes(void)
{
    CLEANUP_FREE char *text = NULL;
    CLEANUP_FREE char *expected = quoted(
        "{'time_ns':0,'id':1,'fault':'kill','stage':'planned','target':'all'}\n"
        "{'time_ns':0,'id':1,'stage':'proved','nodes':[],'primary':false,"
        "'result':'inconclusive','proven_ms':0}\n"
        "{'id':1,'undone':true,'stage':'recovered'}\n");
    struct strings none = {0};
    size_t len;
    CLEANUP(fault_log_close)
    struct fault_log log = {.file = open_memstream(&text, &len)};
    CLEANUP(fault_lines_release) struct fault_lines old = {0};
    const struct fault_line lines[] = {{.id = 1,
                                        .fault = (char *)"kill",
                                        .stage = FAULT_STAGE_PLANNED,
                                        .target = (char *)"all"},
                                       {.id = 1,
                                        .stage = FAULT_STAGE_PROVED,
                                        .nodes = &none,
                                        .result = FAULT_RESULT_INCONCLUSIVE,
                                        .proven_ms = {true, 0}}};
    struct error err = {0};

    add_line(&old, "{'id':1,'undone':true,'stage':'recovered'}\n");
    CHECK_OK(fault_log_append(&log, &lines[0], &err), &err);
    CHECK_OK(fault_log_append(&log, &lines[1], &err), &err);
    CHECK_OK(fault_log_append(&log, old.items[0], &err), &err);
    CHECK_STR(text, expected);
    CHECK_INT(log.lines.count, 3);
    CHECK_INT(log.lines.items[1]->result, FAULT_RESULT_INCONCLUSIVE);
}

struct pair {
    enum fault_result first, second;
    bool flag;
};

#define SCHEMA_OF struct pair
static const struct schema pair_schema =
    SCHEMA(MEMBER(flag), MEMBER_WORD(second, fault_result_names),
           MEMBER_WORD(first, fault_result_names));
#undef SCHEMA_OF

/* An enum of one byte leaves its neighbours alone. */
static void
test_small_enums(void)
{
    struct pair pair = {0};
    const char *expected =
        "{'flag':true,'second':'mismatch','first':'confirmed'}";
    CLEANUP_FREE char *text = quoted(expected);

    CHECK_INT(schema_load_text(&pair_schema, text, &pair), SCHEMA_WHOLE);
    check_saved(schema_save(&pair_schema, &pair), expected);
}

int
main(void)
{
    RUN(test_damage_is_never_a_pass);
    RUN(test_older_releases);
    RUN(test_any_time_loads);
    RUN(test_a_deep_result_keeps_the_status);
    RUN(test_lines_fold_into_faults);
    RUN(test_a_log_keeps_what_it_writes);
    RUN(test_small_enums);
    return tap_done();
}
