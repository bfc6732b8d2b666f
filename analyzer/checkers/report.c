/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>

#include "analyzer/analyzer.h"
#include "analyzer/checkers/report.h"
#include "analyzer/workloads.h"
#include "base/tally.h"

static void
count_operations(const struct table *t, json_t *ret)
{
    static const char *const names[] = {[OUTCOME_OK] = "ok",
                                        [OUTCOME_FAIL] = "fail",
                                        [OUTCOME_UNKNOWN] = "unknown"};
    uint64_t outcomes[3] = {0}, functions[FUNCTION_COUNT] = {0};
    json_t *by_function = json_object();

    for (uint32_t op = 0; op < t->operations.count; op++) {
        outcomes[t->operations.outcome[op]]++;
        if (t->promises.own)
            tally_add(by_function, operation_name(t, op), 1);
        else
            functions[t->operations.function[op]]++;
    }
    json_object_set_new(ret, "total", json_integer(t->operations.count));
    for (unsigned i = 0; i < 3; i++)
        json_object_set_new(ret, names[i],
                            json_integer((json_int_t)outcomes[i]));
    for (unsigned i = 0; i < FUNCTION_COUNT; i++)
        if (functions[i] > 0)
            json_object_set_new(by_function, function_name((enum function)i),
                                json_integer((json_int_t)functions[i]));
    json_object_set_new(ret, "by_function", by_function);
}

json_t *
report_new(const struct table *t)
{
    json_t *result = json_object(), *operations = json_object();

    count_operations(t, operations);
    json_object_set_new(result, "verdict",
                        json_string(verdict_name(VERDICT_VALID)));
    json_object_set_new(result, "checkers", json_array());
    json_object_set_new(result, "operations", operations);
    json_object_set_new(result, "evidence", evidence_new(t));
    return result;
}

static enum verdict
verdict_of(const json_t *object)
{
    const char *name = json_get_string(object, "verdict");

    if (json_get_is(object, "verdict", REPORT_NOT_APPLICABLE))
        return VERDICT_VALID;
    for (int v = VERDICT_VALID; v <= VERDICT_INVALID; v++)
        if (name != NULL && strcmp(name, verdict_name((enum verdict)v)) == 0)
            return (enum verdict)v;
    return VERDICT_UNKNOWN;
}

static const char *
report_anomaly(const struct checker_ops *ops, const struct finding *f,
               enum anomaly rule)
{
    return checker_anomaly(ops, rule != FOUND_NONE ? rule : f->anomaly)->id;
}

static json_t *
report_events(const uint32_t *events, uint32_t count)
{
    json_t *all = json_array();

    for (uint32_t i = 0; i < count; i++)
        json_array_append_new(all, json_integer(events[i]));
    return all;
}

/* Lists the broken rules, unless only the checker's main rule is broken. */
static void
report_add_rules(json_t *entry, const struct checker_ops *ops,
                 const struct finding *f)
{
    json_t *all;

    if (f->rule_count <= 1 && f->rules[0].anomaly == FOUND_NONE)
        return;
    all = json_array();
    for (uint32_t i = 0; i < f->rule_count; i++) {
        const struct rule_witness *w = &f->rules[i];
        bool first = i == f->first_rule;

        json_array_insert_new(
            all, first ? 0 : i,
            json_pack("{s:s, s:o, s:o?}", "anomaly",
                      report_anomaly(ops, f, w->anomaly), "events",
                      first ? report_events(f->events, f->event_count)
                            : report_events(w->events, w->event_count),
                      "text", json_string(first ? f->text : w->text)));
    }
    json_object_set_new(entry, "witnesses", all);
}

void
report_add(json_t *result, const struct checker_ops *ops,
           const struct finding *f)
{
    json_t *entry = json_object(),
           *events = report_events(f->events, f->event_count);
    bool skipped = f->not_applicable && f->verdict == VERDICT_VALID;

    json_object_set_new(entry, "checker", json_string(ops->name));
    json_object_set_new(entry, "verdict",
                        json_string(skipped ? REPORT_NOT_APPLICABLE
                                            : verdict_name(f->verdict)));
    json_object_set_new(entry, "count", json_integer((json_int_t)f->count));
    if (f->verdict == VERDICT_UNKNOWN || skipped)
        json_object_set_new(entry, "reason", json_string(f->reason));
    if (f->verdict == VERDICT_INVALID || json_get_bool(f->details, "infra")) {
        json_object_set_new(entry, "anomaly",
                            json_string(report_anomaly(ops, f, FOUND_NONE)));
        report_add_rules(entry, ops, f);
    }
    if (f->timed)
        json_object_set_new(entry, "timed",
                            json_pack("{s:I, s:I}", "from_ns",
                                      (json_int_t)f->from_ns, "to_ns",
                                      (json_int_t)f->to_ns));
    if (f->verdict == VERDICT_INVALID || f->event_count > 0)
        json_object_set_new(
            entry, "witness",
            json_pack("{s:s, s:o}", "text",
                      f->verdict == VERDICT_INVALID ? f->text : f->reason,
                      "events", events));
    else
        json_decref(events);
    if (f->details != NULL)
        json_object_update_missing_new(entry, f->details);
    json_array_append_new(json_object_get(result, "checkers"), entry);
    json_object_set_new(result, "verdict",
                        json_string(verdict_name(
                            verdict_worst(verdict_of(result), f->verdict))));
}

int
analyzer_exit_status(const json_t *result)
{
    static const int exits[] = {
        [VERDICT_VALID] = 0, [VERDICT_UNKNOWN] = 2, [VERDICT_INVALID] = 1};

    return exits[verdict_of(result)];
}

static void
report_worsen(json_t *result, enum verdict verdict)
{
    json_object_set_new(
        result, "verdict",
        json_string(verdict_name(verdict_worst(verdict_of(result), verdict))));
}

void
report_add_unknown(json_t *result, const char *name, const char *reason)
{
    json_array_append_new(json_object_get(result, "checkers"),
                          json_pack("{s:s, s:s, s:i, s:s}", "checker", name,
                                    "verdict", "unknown", "count", 1, "reason",
                                    reason));
    report_worsen(result, VERDICT_UNKNOWN);
}

void
report_add_entry(json_t *result, json_t *checker)
{
    json_array_append_new(json_object_get(result, "checkers"), checker);
    report_worsen(result, verdict_of(checker));
}

void
report_undecided(json_t *result, const char *reason)
{
    json_object_set_new(result, "reason", json_string(reason));
    report_worsen(result, VERDICT_UNKNOWN);
}

/* The place of the checker, or how many there are. */
static size_t
report_find(const json_t *result, const char *checker)
{
    const json_t *all = json_object_get(result, "checkers"), *entry;
    size_t i;

    json_array_foreach ((json_t *)all, i, entry) {
        if (json_get_is(entry, "checker", checker))
            return i;
    }
    return json_array_size(all);
}

bool
report_has(const json_t *result, const char *checker)
{
    return report_find(result, checker) <
           json_array_size(json_object_get(result, "checkers"));
}

bool
report_is(const json_t *result, const char *checker, enum verdict verdict)
{
    const json_t *all = json_object_get(result, "checkers");
    size_t at = report_find(result, checker);

    return at < json_array_size(all) &&
           verdict_of(json_array_get(all, at)) == verdict;
}

/* Of our own histories a line is the number of an event; in their JSONL two
 * lines below it, for there the meta has the first one. */
static void
report_name_events(json_t *witness, const json_t *judged)
{
    const char *format = json_get_string(judged, "format");
    json_int_t before =
        format != NULL && strcmp(format, "ordeal-jsonl") == 0 ? 2 : 0;
    json_t *lines = json_object_get(witness, "lines"), *line;
    size_t i;

    if (lines == NULL)
        return;
    json_array_foreach (lines, i, line) {
        json_integer_set(line, json_integer_value(line) - before);
    }
    json_object_set(witness, "events", lines);
    json_object_del(witness, "lines");
    if (json_object_get(witness, "first_line") != NULL)
        json_object_set_new(
            witness, "first_event",
            json_integer(json_get_int(witness, "first_line") - before));
    json_object_del(witness, "first_line");
}

static void
report_merge_checker(json_t *result, const json_t *checker,
                     const json_t *judged, bool proven)
{
    static const char *const keys[] = {"engine", "confirmed_by"};
    json_t *all = json_object_get(result, "checkers");
    json_t *entry = json_deep_copy(checker);
    json_t *witnesses = json_object_get(entry, "witnesses");
    size_t at = report_find(result, json_get_string(checker, "checker"));

    report_name_events(json_object_get(entry, "witness"), judged);
    for (size_t i = 0; i < json_array_size(witnesses); i++)
        report_name_events(json_array_get(witnesses, i), judged);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        if (json_object_get(judged, keys[i]) != NULL)
            json_object_set(entry, keys[i], json_object_get(judged, keys[i]));
    if (at == json_array_size(all))
        json_array_append(all, entry);
    else if (!proven && verdict_of(entry) > verdict_of(json_array_get(all, at)))
        json_array_set(all, at, entry);
    json_decref(entry);
}

void
report_merge(json_t *result, const json_t *judged, bool proven)
{
    const json_t *checker, *value;
    const char *key;
    size_t i;

    json_array_foreach (json_object_get(judged, "checkers"), i, checker) {
        report_merge_checker(result, checker, judged, proven);
    }
    json_object_foreach ((json_t *)judged, key, value) {
        if (json_object_get(result, key) == NULL)
            json_object_set(result, key, (json_t *)value);
    }
    json_array_foreach (json_object_get(result, "checkers"), i, checker) {
        report_worsen(result, verdict_of(checker));
    }
}

/* ---- text ---- */

static void
print_checker(const json_t *c, FILE *out)
{
    const json_t *witness = json_object_get(c, "witness"), *event;
    const json_t *events = json_object_get(witness, "events");
    const char *reason = json_get_string(c, "reason");
    long long count = json_get_int(c, "count");
    size_t i;

    if (json_get_is(c, "verdict", REPORT_NOT_APPLICABLE)) {
        fprintf(out, "  %-8s %s: not applicable: %s\n", "-",
                json_get_string(c, "checker"), json_get_text(c, "reason"));
        return;
    }
    fprintf(out, "  %-8s %s", json_get_string(c, "verdict"),
            json_get_string(c, "checker"));
    if (count > 1)
        fprintf(out, " (%lld)", count);
    if (json_get_string(c, "workload") != NULL &&
        verdict_of(c) != VERDICT_VALID)
        fprintf(out, ", in workload %s", json_get_text(c, "workload"));
    if (json_get_bool(c, "recorded"))
        fputs(", as the run recorded it (--program checks again)", out);
    fputc('\n', out);
    if (reason != NULL && *reason != '\0')
        fprintf(out, "           %s\n", reason);
    if (witness == NULL)
        return;
    if (reason == NULL)
        fprintf(out, "           %s\n", json_get_string(witness, "text"));
    json_array_foreach (
        json_object_get(json_array_get(json_object_get(c, "crashes"), 0),
                        "quote"),
        i, event) {
        if (json_is_string(event))
            fprintf(out, "           | %s\n", json_string_value(event));
    }
    if (json_object_get(c, "workload") != NULL)
        return;
    fprintf(out, "           events:");
    json_array_foreach ((json_t *)events, i, event) {
        fprintf(out, " %lld", (long long)json_integer_value(event));
    }
    fputc('\n', out);
}

static void
print_faults(const json_t *evidence, FILE *out)
{
    const json_t *faults = json_object_get(evidence, "faults"), *fault;
    long long confirmed = 0, covered = 0;
    size_t i;

    json_array_foreach ((json_t *)faults, i, fault) {
        bool sure = json_get_bool(fault, "confirmed");

        confirmed += sure;
        covered += sure && json_get_int(json_object_get(fault, "attempts"),
                                        "total") > 0;
    }
    fprintf(out,
            "  faults: %zu, confirmed %lld, with attempts during it %lld\n",
            json_array_size(faults), confirmed, covered);
}

static void
print_workloads(const json_t *workloads, FILE *out)
{
    const json_t *w;
    size_t i;

    json_array_foreach (workloads, i, w)
        fprintf(out, "%s%s (%s)%s", i == 0 ? "  workloads: " : "",
                json_get_text(w, "name"), json_get_text(w, "verdict"),
                i + 1 < json_array_size(workloads) ? ", " : "\n");
}

void
report_print(const json_t *result, const char *path, FILE *out)
{
    const json_t *evidence = json_object_get(result, "evidence"), *checker;
    const json_t *ambiguities = json_object_get(evidence, "ambiguities");
    const json_t *operations = json_object_get(result, "operations");
    const char *cut = json_get_string(evidence, "cut");
    const char *reason = json_get_string(result, "reason");
    size_t i;

    fprintf(out, "%s: %s\n", json_get_string(result, "verdict"), path);
    if (reason != NULL)
        fprintf(out, "  %s\n", reason);
    json_array_foreach (json_object_get(result, "checkers"), i, checker) {
        print_checker(checker, out);
    }
    print_workloads(json_object_get(result, ANALYZER_WORKLOADS), out);
    fprintf(out, "  operations: %lld (ok %lld, fail %lld, unknown %lld)\n",
            (long long)json_get_int(operations, "total"),
            (long long)json_get_int(operations, "ok"),
            (long long)json_get_int(operations, "fail"),
            (long long)json_get_int(operations, "unknown"));
    fprintf(out,
            "  ambiguities: %lld, resolved %lld; leader changes seen: %lld\n",
            (long long)json_get_int(ambiguities, "total"),
            (long long)json_get_int(ambiguities, "resolved"),
            (long long)json_get_int(evidence, "leader_changes"));
    print_faults(evidence, out);
    if (cut != NULL)
        fprintf(out, "  %s\n", cut);
    else if (!json_get_bool(evidence, "sealed"))
        fprintf(out, "  the history is not sealed: its writer was killed\n");
}
