/* SPDX-License-Identifier: Apache-2.0 */
/* Each checker declares all its parts, and a new one needs nothing else. */
#include "config.h"

#define BY_TESTS(X) X(sample)
#include "analyzer/checkers/registry.c"

#include "analyzer/analysis.h"
#include "tests/lib/tap.h"

static const char *
property_flaw(const struct checker_ops *ops)
{
    const struct property_info *p = &ops->property;
    unsigned scope =
        p->flags & (PROPERTY_OF_DATA | PROPERTY_OF_RUN | PROPERTY_OF_CLUSTER);
    bool in_check = (p->flags & PROPERTY_COUNTED_IN_CHECK) != 0;

    if ((p->id != NULL) + (ops->decides != 0) + ops->claims_nothing != 1)
        return "needs one of .property.id, .decides and .claims_nothing";
    if (p->id == NULL)
        return NULL;
    if (p->text == NULL || p->reason == NULL || p->remedy == NULL)
        return "its property needs .text, .reason and .remedy";
    if (__builtin_popcount(scope) != 1)
        return "its property needs one of the flags PROPERTY_OF_*";
    if ((p->count != NULL) + (p->tested_by != NULL) + in_check != 1)
        return "its property needs one of .count, .tested_by and "
               "PROPERTY_COUNTED_IN_CHECK";
    return NULL;
}

static const char *
anomaly_flaw(const struct checker_ops *ops)
{
    if (!ops->never_invalid && !ops->names_anomalies &&
        ops->anomaly == FOUND_NONE && ops->anomalies[0].id == NULL)
        return "needs .anomalies or .anomaly";
    for (unsigned i = 0; i < CHECKER_RULES_MAX; i++) {
        const struct anomaly_info *a = &ops->anomalies[i];

        if ((a->id != NULL || a->signature != NULL) &&
            (a->id == NULL || a->signature == NULL || a->rank < RANK_CAUSE))
            return "each anomaly needs .id, .signature and a .rank from "
                   "RANK_CAUSE on";
    }
    return NULL;
}

static const char *
flaw(const struct checker_ops *ops)
{
    if (ops->name == NULL || ops->description == NULL)
        return "needs .name and .description";
    if (ops->expects == NULL && !ops->never_invalid)
        return "needs .expects";
    if (__builtin_popcount(ops->kind) != 1)
        return "needs one .kind";
    if (ops->check == NULL && !ops->by_user)
        return "needs .check";
    if (ops->model == NULL && !ops->by_user)
        return "needs .model, or CHECKER_EVERY_MODEL there";
    return property_flaw(ops) ?: anomaly_flaw(ops);
}

/* Checkers of different models may share a name, if they mean the same. */
static const char *
clash(const struct checker_ops *ops)
{
    const struct checker_ops *first = checker_declaration(ops->name);
    const char *suffix;

    if (first != ops && (ops->decides == 0 || first->decides != ops->decides ||
                         first->kind != ops->kind))
        return "its name is taken";
    if (ops->property.id != NULL &&
        property_find(ops->property.id) != checker_property(ops))
        return "the id of its property is taken";
    for (unsigned i = 0; i < CHECKER_RULES_MAX; i++) {
        const struct anomaly_info *a = &ops->anomalies[i];

        if (a->id != NULL && (anomaly_lookup(a->id) != a ||
                              anomaly_find(a->id, &suffix) != FOUND_NONE))
            return "the id of its anomaly is taken";
    }
    return NULL;
}

static void
test_declarations_are_whole(void)
{
    for (unsigned i = 0; checker_declarations[i] != NULL; i++) {
        const struct checker_ops *ops = checker_declarations[i];
        const char *wrong = flaw(ops) ?: clash(ops);

        if (wrong != NULL)
            printf("# checker %s: %s\n", ops->name ?: "without a name", wrong);
        CHECK(wrong == NULL);
    }
    for (enum property p = 0; p < PROPERTY_OWN; p++)
        CHECK(property_has(p, PROPERTY_OF_DATA | PROPERTY_OF_RUN));
}

#define CHECK_MISSED(member)                                                   \
    do {                                                                       \
        struct checker_ops ops = checker_sample_ops;                           \
        memset(&ops.member, 0, sizeof(ops.member));                            \
        CHECK(flaw(&ops) != NULL);                                             \
    } while (0)

static void
test_a_forgotten_part_is_noticed(void)
{
    CHECK_MISSED(description);
    CHECK_MISSED(expects);
    CHECK_MISSED(kind);
    CHECK_MISSED(model);
    CHECK_MISSED(check);
    CHECK_MISSED(property);
    CHECK_MISSED(property.remedy);
    CHECK_MISSED(property.flags);
    CHECK_MISSED(anomalies);
    CHECK_MISSED(anomalies[0].signature);
    CHECK_MISSED(anomalies[0].rank);
}

/* Checks a history of one write, which ends in this way after so long. */
static struct analysis *
analyse(const char *ending, int64_t took_ms)
{
    static const char *const names[] = {"sample", NULL};
    FILE *file = tmpfile();
    CLEANUP_FREE char *path = xasprintf("/proc/self/fd/%d", fileno(file));
    struct analysis *a = NULL;
    struct error err = {0};

    fprintf(file,
            "{\"ordeal-history\":1,\"meta\":{\"scenario\":\"s\",\"model\":"
            "\"set-full\",\"limit_ms\":100}}\n"
            "{\"time\":0,\"process\":1,\"type\":\"invoke\",\"f\":\"add\","
            "\"fields\":{\"key\":0,\"value\":1,\"mutation\":true}}\n"
            "{\"time\":%lld,\"process\":1,\"type\":\"%s\",\"f\":\"add\"}\n",
            (long long)(took_ms * NS_PER_MS), ending);
    fflush(file);
    CHECK_OK(analyzer_run(path, &(struct analyzer_options){.checkers = names},
                          &a, &err),
             &err);
    fclose(file);
    return a;
}

static void
test_the_sample_reaches_the_result(void)
{
    CLEANUP(analysis_free_p) struct analysis *fast = analyse("ok", 5);
    CLEANUP(analysis_free_p) struct analysis *slow = analyse("ok", 500);
    CLEANUP(analysis_free_p) struct analysis *none = analyse("fail", 500);
    enum rank rank;

    CHECK_INT(result_property(fast->whole, "sample")->state, PROPERTY_HELD);
    CHECK_INT(result_property(fast->whole, "sample")->opportunities, 1);
    CHECK_STR(result_property(none->whole, "sample")->reason,
              "no operation succeeded");
    CHECK_INT(result_property(slow->whole, "sample")->state, PROPERTY_VIOLATED);
    CHECK(result_finding(&slow->whole->findings, "sample: late response") !=
          NULL);
    CHECK_STR(anomaly_name("sample-late", &rank), "late response");
    CHECK(checker_is("sample", CHECKER_OUTAGE));
    CHECK_STR(checker_expects("sample"), checker_sample_ops.expects);
}

static void
test_a_join_keeps_each_workload(void)
{
    CLEANUP(analysis_free_p) struct analysis *a = analyse("ok", 5);
    struct workload_result **each;

    analysis_lead(a, "fast");
    analysis_join(a, "slow", analyse("ok", 500));
    analysis_join(a, "gone", analysis_undecided("no history"));
    each = a->workloads.items;
    CHECK_INT(result_verdict(each[0]), VERDICT_VALID);
    CHECK_INT(each[0]->operations.total, 1);
    CHECK_INT(each[1]->findings.items[0]->events.count, 2);
    CHECK_INT(result_verdict(each[2]), VERDICT_UNKNOWN);
    CHECK_INT(result_verdict(a->whole), VERDICT_INVALID);
    CHECK_INT(a->whole->operations.total, 2);
    CHECK_STR(a->whole->findings.items[0]->workload, "slow");
    CHECK_INT(a->whole->findings.items[0]->events.count, 0);
    CHECK_STR(result_first(a->whole, CHECKED_UNKNOWN)->workload, "gone");
}

static void
test_a_result_survives_its_file(void)
{
    CLEANUP(analysis_free_p) struct analysis *a = analyse("ok", 500);
    CLEANUP(result_free_p) struct workload_result *loaded = NULL;
    json_auto_t *saved = NULL, *again = NULL;

    result_add_unknown(a->whole, "other", "cut \xe2\x82")->details =
        json_pack("{s:n}", "own");
    saved = analysis_save(a);
    loaded = result_load(saved);
    again = result_save(loaded);
    CHECK(json_equal(saved, again));
    CHECK_STR(result_checker(loaded, "other")->reason, "cut ??");
    CHECK_INT(json_object_size(result_checker(loaded, "other")->details), 1);
}

static void
test_damage_claims_nothing(void)
{
    json_auto_t *json =
        json_pack("{s:s, s:[i, {s:i, s:s}], s:[{}, {s:s}]}", "verdict", "valid",
                  "checkers", 7, "checker", 7, "verdict", "fine", "properties",
                  "state", "fine");
    CLEANUP(result_free_p) struct workload_result *r = result_load(json);

    CHECK_INT(r->checkers.count + r->properties.count, 4);
    FOR_EACH (c, r->checkers)
        CHECK(c->verdict == CHECKED_UNKNOWN && string_is(c->checker, ""));
    FOR_EACH (p, r->properties)
        CHECK_INT(p->state, PROPERTY_UNKNOWN);
    CHECK_INT(result_verdict(analysis_whole(NULL)), VERDICT_UNKNOWN);
}

int
main(void)
{
    RUN(test_declarations_are_whole);
    RUN(test_a_forgotten_part_is_noticed);
    RUN(test_the_sample_reaches_the_result);
    RUN(test_a_join_keeps_each_workload);
    RUN(test_a_result_survives_its_file);
    RUN(test_damage_claims_nothing);
    return tap_done();
}
