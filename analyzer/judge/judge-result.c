/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A judgement as JSON, and that as text.  The result names the engine that
 * decided and the one that confirmed it, so that a reader knows what the
 * verdict rests on.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "analyzer/calls/functions.h"
#include "analyzer/calls/txn.h"
#include "analyzer/checkers/checker.h"
#include "analyzer/engines/exact.h"
#include "analyzer/engines/txn/txn-catalog.h"
#include "analyzer/explain/explain.h"
#include "analyzer/explain/words.h"
#include "analyzer/judge/judge-result.h"
#include "analyzer/models/registry.h"
#include "base/json-get.h"
#include "base/text/terminal.h"

#define JUDGE_TEXT_MAX (64u << 10)
#define JUDGE_CORE_SHOWN_MAX 64

static bool
judge_tells(const struct calls *c, uint32_t call)
{
    const struct model_ops *m = c->model;
    struct txn_op op;

    if (c->complete[call] == CALL_OPEN)
        return false;
    if (!model_has_transactions(m))
        return (m->mute >> c->function[call] & 1) == 0 ||
               c->result[call] != VALUE_ABSENT;
    for (uint32_t at = 0; txn_next(c, call, &at, &op);)
        if (op.kind == TXN_READ && op.known)
            return true;
    return false;
}

/* Whether some answer could have contradicted the model. */
static bool
judge_has_tested(const struct calls *c)
{
    uint32_t call = 0;

    while (call < c->count && !judge_tells(c, call))
        call++;
    return call < c->count;
}

/* One operation id was given differing answers: seen while folding. */
static bool
judge_contradicted(const struct judgement *j)
{
    return j->calls->contradiction != NULL && !j->calls->model->forgets;
}

static json_t *
judge_operations(const struct calls *c)
{
    const char *const *names = c->model->functions;
    uint64_t by_function[UINT8_MAX + 1] = {0};
    json_t *functions = json_object();
    uint32_t open = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        by_function[c->function[i]]++;
        open += c->complete[i] == CALL_OPEN;
    }
    for (unsigned i = 0; i <= UINT8_MAX && names[i] != NULL; i++)
        if (by_function[i] > 0)
            json_object_set_new(functions, names[i],
                                json_integer((json_int_t)by_function[i]));
    return json_pack("{s:I, s:I, s:I, s:o}", "total", (json_int_t)c->count,
                     "ok", (json_int_t)(c->count - open), "unknown",
                     (json_int_t)open, "by_function", functions);
}

static json_t *
judge_core(const struct calls *c, const struct decision *d)
{
    json_t *core = json_array();

    for (uint32_t i = 0; i < d->core_count && i < JUDGE_CORE_SHOWN_MAX; i++) {
        uint32_t call = d->core[i];
        CLEANUP(buf_release) struct buf text;
        json_t *entry;

        buf_init(&text, JUDGE_TEXT_MAX);
        model_describe(c, call, &text);
        entry = json_pack(
            "{s:I, s:I, s:I, s:I}", "process", (json_int_t)c->process[call],
            "client", (json_int_t)call_client(c, call), "line",
            (json_int_t)c->line[call], "number", (json_int_t)i + 1);
        if (c->end_line[call] != 0)
            json_object_set_new(entry, "end_line",
                                json_integer(c->end_line[call]));
        json_object_set_new(entry, "text", json_string(buf_text(&text)));
        json_object_set_new(
            entry, "function",
            json_string(c->model->functions[c->function[call]]));
        for (uint32_t k = 0; k < d->txn.named_count; k++)
            if (d->txn.named[k] == call)
                json_object_set_new(entry, "transaction", json_integer(k + 1));
        json_object_set_new(entry, "contradicts",
                            json_boolean(words_firm(d, i)));
        json_array_append_new(core, entry);
    }
    return core;
}

/* The place of a call in the core, from 1; 0: it is not in it. */
static json_int_t
judge_core_number(const struct decision *d, uint32_t call)
{
    for (uint32_t i = 0; i < d->core_count; i++)
        if (d->core[i] == call)
            return (json_int_t)i + 1;
    return 0;
}

static json_t *
judge_edges(const struct decision *d)
{
    json_t *edges = json_array();

    for (uint32_t i = 0; i < d->edge_count; i++) {
        const struct edge *e = &d->edges[i];

        json_array_append_new(
            edges, json_pack("{s:I, s:I, s:s, s:s*}", "from",
                             judge_core_number(d, e->from), "to",
                             judge_core_number(d, e->to), "kind",
                             edge_kind_name(e->kind), "text", e->text));
    }
    return edges;
}

static void
judge_due(const struct judgement *j, json_t *ret)
{
    CLEANUP(buf_release) struct buf text;

    buf_init(&text, JUDGE_TEXT_MAX);
    if (explain_due(&j->result.problem, &j->result.decision, &text))
        json_object_set_new(ret, "due", json_string(buf_text(&text)));
}

static json_t *
judge_witness(const struct judgement *j)
{
    const struct decision *d = &j->result.decision;
    json_t *lines = json_array();

    for (uint32_t i = 0; i < d->core_count && i < JUDGE_CORE_SHOWN_MAX; i++)
        json_array_append_new(lines, json_integer(j->calls->line[d->core[i]]));
    return json_pack("{s:s, s:o}", "text", d->headline, "lines", lines);
}

/* Returns the id of the decision's anomaly. */
static json_t *
judge_anomaly(const struct calls *c, const struct decision *d)
{
    enum anomaly a = d->anomaly;

    if (c->model->step != NULL && a == FOUND_ABORTED_READ)
        return json_string(anomaly_info(FOUND_FAILED_WRITE)->id);
    if (c->model->step != NULL && (a == FOUND_NONE || a == FOUND_NO_ORDER))
        a = FOUND_NON_LINEARIZABLE;
    return json_sprintf("%s%s", anomaly_info(a)->id,
                        d->txn.suffix == NULL ? "" : d->txn.suffix);
}

/* Returns an item of the checker's "witnesses". It keeps the last calls of a
 * large core, because the last response shows the anomaly. */
static json_t *
judge_example(const struct calls *c, const struct decision *d)
{
    json_t *lines = json_array();
    char key[EXACT_TEXT_MAX];
    uint32_t from = d->core_count;

    for (uint32_t firm = 0; from > 0 && firm < JUDGE_CORE_SHOWN_MAX;)
        firm += words_firm(d, --from);
    for (uint32_t i = from; i < d->core_count; i++) {
        if (!words_firm(d, i))
            continue;
        json_array_append_new(lines, json_integer(c->line[d->core[i]]));
        if (c->end_line[d->core[i]] > c->line[d->core[i]])
            json_array_append_new(lines, json_integer(c->end_line[d->core[i]]));
    }
    return json_pack(
        "{s:o, s:o*, s:o, s:o?}", "anomaly", judge_anomaly(c, d), "key",
        d->key == VALUE_ABSENT
            ? NULL
            : json_string(value_print(c, d->key, key, sizeof(key))),
        "lines", lines, "text", json_string(d->headline));
}

#define JUDGE_LONG_CHAIN 200

/* Returns whether the witness follows a long run of compare-and-sets without a
 * plain write. Users have stored those as a non-linearizable response. */
static bool
judge_follows_long_chain(const struct calls *c, const struct decision *d)
{
    if ((c->model != &model_cas_register && c->model != &model_kv) ||
        (d->anomaly != FOUND_STALE_READ && d->anomaly != FOUND_TWO_WINNERS &&
         d->anomaly != FOUND_STALE_CAS && d->anomaly != FOUND_REFUSED_CAS))
        return false;
    for (uint32_t i = 0, at = 0, length = 0; i < c->count && at < d->core_count;
         i++) {
        if (i == d->core[at] && length >= JUDGE_LONG_CHAIN)
            return true;
        at += i == d->core[at];
        if (c->key[i] != c->key[d->core[0]] || c->complete[i] == CALL_OPEN)
            continue;
        if (c->function[i] == REGISTER_WRITE)
            length = 0;
        length += c->function[i] == REGISTER_CAS && c->result[i] != 0;
    }
    return false;
}

/* Users have stored a lost append under the name of its worst cycle. If that
 * type remains without the lost appends, it names another bug. */
static void
judge_add_former(const struct calls *c, const struct decision *d,
                 const json_t *catalog, json_t *example)
{
    CLEANUP_FREE char *type = NULL;
    enum anomaly former =
        judge_follows_long_chain(c, d) ? FOUND_NON_LINEARIZABLE : d->former;

    if (former == FOUND_NONE)
        return;
    type = xasprintf("%s%s", anomaly_info(former)->signature,
                     d->former_suffix ?: "");
    json_object_set_new(
        example, "former",
        json_string(json_array_find(catalog, "type", type) == NULL
                        ? type
                        : "G0-realtime"));
}

/* Returns an example of each anomaly; 'catalog' is that of transactions, or
 * NULL. */
static json_t *
judge_examples(const struct judgement *j, const json_t *catalog)
{
    json_t *all = json_array(), *item, *txn;
    size_t i, k;

    for (const struct decision *d = &j->result.decision; d != NULL;
         d = d->more) {
        json_t *example = judge_example(j->calls, d);

        judge_add_former(j->calls, d, catalog, example);
        json_array_append_new(all, example);
    }
    json_array_foreach ((json_t *)catalog, i, item) {
        const char *type = json_get_text(item, "type");
        json_t *lines;

        if (json_get_is(json_array_get(all, 0), "anomaly", type))
            continue;
        lines = json_array();
        json_array_foreach (json_object_get(item, "transactions"), k, txn)
            json_array_append_new(lines,
                                  json_integer(json_get_int(txn, "line")));
        json_array_append_new(
            all, json_pack("{s:s, s:o, s:s++}", "anomaly", type, "lines", lines,
                           "text", type, ": ", json_get_text(item, "text")));
    }
    json_array_foreach (all, i, item) {
        const json_t *entry =
            json_array_find(catalog, "type", json_get_text(item, "anomaly"));

        if (json_get_int(entry, "first_line") > 0)
            json_object_set(item, "first_line",
                            json_object_get(entry, "first_line"));
    }
    return all;
}

static json_t *
judge_checker(const struct judgement *j)
{
    const struct model_ops *model = j->calls->model;
    const struct check_result *r = &j->result;
    const char *advice = j->options->brief ? r->decision.advice : NULL;
    uint32_t unchecked =
        r->abandoned_parts + (model->step != NULL ? r->unknown_parts : 0);
    json_t *checker = json_pack(
        "{s:s, s:s, s:I}", "checker",
        model->step != NULL ? "linearizable" : model->name, "verdict",
        verdict_name(r->verdict), "count",
        (json_int_t)(r->verdict == VERDICT_INVALID   ? r->invalid_parts
                     : r->verdict == VERDICT_UNKNOWN ? r->unknown_parts
                                                     : 0));

    if (r->verdict == VERDICT_UNKNOWN)
        json_object_set_new(checker, "reason",
                            json_string(advice ?: r->decision.reason));
    if (r->verdict == VERDICT_INVALID) {
        json_object_set_new(checker, "anomaly",
                            judge_anomaly(j->calls, &r->decision));
        json_object_set_new(checker, "witness", judge_witness(j));
    }
    if (r->verdict == VERDICT_INVALID && unchecked > 0)
        json_object_set_new(
            checker, "unchecked",
            json_sprintf(
                "%u of %u keys could not be checked to the end, so "
                "there may be other anomalies; run it with fewer clients or a "
                "shorter window, and write no value twice",
                unchecked, r->parts.count));
    return checker;
}

static size_t
judge_peak_rss(void)
{
    struct rusage usage = {0};

    getrusage(RUSAGE_SELF, &usage);
    return (size_t)usage.ru_maxrss * 1024;
}

/* The catalog gets the time that the verdict has left. */
static void
judge_anomalies(const struct judgement *j, json_t *ret)
{
    const struct analyzer_options *o = j->options;
    struct budget b = {
        .clock = clock_monotonic(),
        .deadline_ns =
            clock_now_ns(clock_monotonic()) +
            read_limit_left_ns(o->limit, (o->deadline_ns > 0
                                              ? o->deadline_ns
                                              : CHECK_DEADLINE_DEFAULT_NS) -
                                             j->check_ns),
        .memory_bytes =
            o->memory_bytes > 0 ? o->memory_bytes : CHECK_MEMORY_DEFAULT,
        .cancel = (atomic_bool *)o->stop};

    if (model_has_transactions(j->calls->model) && !j->no_shrink)
        json_object_set_new(ret, "anomalies",
                            txn_catalog(j->calls, &j->result.decision, &b));
}

static void
judge_describe_decision(const struct judgement *j, json_t *ret)
{
    const struct check_result *r = &j->result;
    const struct decision *d = &r->decision;

    if (d->engine != NULL)
        json_object_set_new(ret, "engine", json_string(d->engine));
    if (r->confirmed)
        json_object_set_new(ret, "confirmed_by", json_string(r->confirmed_by));
    if (r->verdict == VERDICT_INVALID) {
        json_object_set_new(ret, "core_size", json_integer(d->core_count));
        if (r->unfinished)
            json_object_set_new(ret, "core_unfinished", json_true());
        json_object_set_new(ret, "core", judge_core(j->calls, d));
        json_object_set_new(ret, "because", judge_edges(d));
        judge_due(j, ret);
        judge_anomalies(j, ret);
    }
    if (r->verdict == VERDICT_UNKNOWN) {
        json_object_set_new(ret, "decided_prefix",
                            json_integer(d->decided_prefix));
        json_object_set_new(ret, "open_undecided", json_integer(d->open_count));
    }
    json_object_set_new(ret, "parts",
                        json_pack("{s:I, s:I, s:I}", "total",
                                  (json_int_t)r->parts.count, "invalid",
                                  (json_int_t)r->invalid_parts, "unknown",
                                  (json_int_t)r->unknown_parts));
    json_object_set_new(ret, "engine_peak_bytes",
                        json_integer((json_int_t)r->peak_bytes));
}

/* Differing answers of one operation: no engine is needed to see it. */
static json_t *
judge_contradiction(const struct judgement *j)
{
    const struct calls *c = j->calls;

    return json_pack("{s:s, s:s, s:i, s:s, s:{s:s, s:[I, I]}}", "checker",
                     "duplicate_execution", "verdict", "invalid", "count", 1,
                     "anomaly", anomaly_info(FOUND_DUPLICATE_EXECUTION)->id,
                     "witness", "text", c->contradiction, "lines",
                     (json_int_t)c->contradiction_lines[0],
                     (json_int_t)c->contradiction_lines[1]);
}

/* What the state began with, where the history says it and not the user. */
static void
judge_began(const struct judgement *j, json_t *ret)
{
    const struct calls *c = j->calls;
    char value[64], text[160];

    if (c->remark != NULL)
        json_object_set_new(ret, "remark", json_string(c->remark));
    if (c->initial == VALUE_ABSENT || c->model->initial == NULL ||
        j->options->initial != NULL || c->from_empty)
        return;
    snprintf(text, sizeof(text),
             "the state began with %s, which was read and not written by "
             "then (--initial says otherwise)",
             value_print(c, c->initial, value, sizeof(value)));
    json_object_set_new(ret, "remark", json_string(text));
}

/* A single call contradicts the initial value of a register. */
static void
judge_initial(const struct judgement *j, json_t *ret)
{
    const struct calls *c = j->calls;
    const struct decision *d = &j->result.decision;

    if (j->result.verdict == VERDICT_INVALID && d->core_count == 1 &&
        (c->model == &model_register || c->model == &model_cas_register) &&
        j->options->initial == NULL && !c->from_empty)
        json_object_set_new(
            ret, "remark",
            json_string("if registers do not begin as nil, --initial names "
                        "their first value"));
}

/* A history of one process may be one client's part of a larger history. */
static void
judge_only_process(const struct calls *c, json_t *ret)
{
    uint32_t call = 0;

    while (call < c->count && c->process[call] == c->process[0])
        call++;
    if (call > 0 && call == c->count)
        json_object_set_new(ret, "only_process", json_integer(c->process[0]));
}

/* The other meaning of 'fail' may allow what this one forbids. */
static void
judge_meaning(const struct judgement *j, json_t *ret)
{
    const struct calls *c = j->calls;
    const struct decision *d = &j->result.decision;
    bool doubt = false;

    for (uint32_t i = 0; i < d->core_count; i++) {
        uint32_t call = d->core[i];
        const char *name = c->model->functions[c->function[call]];

        doubt |= (strcmp(name, "cas") == 0 && c->result[call] == 0) ||
                 (strcmp(name, "read") == 0 && c->result[call] == VALUE_NIL);
    }
    if (doubt && c->strict && !c->from_empty)
        json_object_set_new(
            ret, "remark",
            json_string("a refused compare-and-set counts as one that found "
                        "another value, a read of nil as one that found "
                        "nothing; --semantics knossos: they tell nothing"));
}

/* Two acquisitions by one owner contradict each other only where the lock may
 * not be taken again. */
static void
judge_again(const struct judgement *j, json_t *ret)
{
    const struct calls *c = j->calls;
    const struct decision *d = &j->result.decision;

    if (d->core_count == 2 &&
        (c->model == &model_mutex || c->model == &model_fenced_lock) &&
        c->function[d->core[0]] == 0 && c->function[d->core[1]] == 0 &&
        c->a[d->core[0]] == c->a[d->core[1]])
        json_object_set_new(ret, "remark",
                            json_string("one owner got the lock again; --model "
                                        "reentrant-mutex: it may"));
}

/* Appends to the remark what limits the meaning of the verdict. */
static void
judge_caveats(const struct judgement *j, json_t *ret)
{
    CLEANUP(buf_release) struct buf text = {.max = JUDGE_TEXT_MAX};

    buf_puts(&text, json_get_text(ret, "remark"));
    if (j->result.verdict == VERDICT_VALID && !j->calls->from_empty)
        coverage_remarks(j->calls, &text);
    if (j->result.verdict == VERDICT_INVALID)
        coverage_violation_remarks(j->calls, &j->result.decision, &text);
    if (text.len > 0)
        json_object_set_new(ret, "remark", json_string(buf_text(&text)));
}

json_t *
judge_result(const struct judgement *j)
{
    const struct calls *c = j->calls;
    json_t *checkers = json_array(), *ret;
    bool contradicted = judge_contradicted(j);
    CLEANUP(buf_release) struct buf text;

    buf_init(&text, JUDGE_TEXT_MAX);
    json_array_append_new(checkers, contradicted ? judge_contradiction(j)
                                                 : judge_checker(j));
    ret = json_pack(
        "{s:s, s:s, s:s, s:s, s:o, s:o}", "verdict",
        verdict_name(contradicted ? VERDICT_INVALID : j->result.verdict),
        "model", c->model->name, "format", j->format->name, "semantics",
        c->strict ? "strict" : "knossos", "checkers", checkers, "operations",
        judge_operations(c));
    judge_describe_decision(j, ret);
    if (!contradicted && j->result.verdict == VERDICT_INVALID)
        json_object_set_new(
            json_array_get(checkers, 0), "witnesses",
            judge_examples(j, json_object_get(ret, "anomalies")));
    json_object_set_new(ret, "timings",
                        json_pack("{s:f, s:f}", "read_seconds",
                                  (double)j->read_ns / (double)NS_PER_S,
                                  "check_seconds",
                                  (double)j->check_ns / (double)NS_PER_S));
    json_object_set_new(ret, "memory_bytes",
                        json_integer((json_int_t)judge_peak_rss()));
    if (j->result.verdict == VERDICT_VALID && !judge_has_tested(c))
        json_object_set_new(
            ret, "remark",
            json_string("nothing was read: whatever the system had done would "
                        "be valid"));
    judge_only_process(c, ret);
    judge_initial(j, ret);
    judge_meaning(j, ret);
    judge_again(j, ret);
    judge_began(j, ret);
    if (c->unjudged.names[0] != '\0')
        json_object_set_new(ret, "unjudged_fields",
                            json_string(c->unjudged.names));
    if (!j->doubt_told && c->unjudged.why[DOUBT_HISTORY][0] != '\0')
        json_object_set_new(ret, "remark",
                            json_string(c->unjudged.why[DOUBT_HISTORY]));
    if (c->reading.by_time && !c->reading.joined)
        json_object_set_new(ret, "remark",
                            json_string("the lines are not in the order of "
                                        "their times, which counts"));
    judge_caveats(j, ret);
    if (j->result.verdict != VERDICT_VALID) {
        explain_text(c, &j->result, j->options->brief, j->options->columns,
                     &text);
        json_object_set_new(ret, "explanation", json_string(buf_text(&text)));
    }
    return ret;
}

/* ---- text ---- */

static void
judge_print_anomalies(const json_t *anomalies, FILE *out)
{
    const json_t *anomaly;
    size_t i;

    if (json_array_size(anomalies) < 2)
        return;
    fputs("\nAnomaly types found, each with one example\n", out);
    json_array_foreach ((json_t *)anomalies, i, anomaly)
        fprintf(out, "  %s: %s\n", json_get_text(anomaly, "type"),
                json_get_text(anomaly, "text"));
}

void
judge_model_print_how(const json_t *result, FILE *out)
{
    const char *engine = json_get_string(result, "engine");
    const char *second = json_get_string(result, "confirmed_by");
    const char *why = json_get_string(result, "explanation");
    const char *remark = json_get_string(result, "remark");
    const char *fields = json_get_string(result, "unjudged_fields");
    const char *unchecked =
        json_get_string(json_array_find(json_object_get(result, "checkers"),
                                        "checker", "linearizable"),
                        "unchecked");

    if (json_object_get(result, "run_settings") != NULL)
        fprintf(out, "  from the settings of the run: %s\n",
                json_get_string(result, "run_settings"));
    if (remark != NULL)
        fprintf(out, "  %s\n", remark);
    if (unchecked != NULL)
        fprintf(out, "  %s\n", unchecked);
    if (fields != NULL)
        fprintf(out, "  unknown fields, not judged: %s\n", fields);
    if (json_get_bool(result, "core_unfinished"))
        fprintf(out, "  the core may be larger than it need be: making it "
                     "smaller took too long\n");
    if (engine != NULL && terminal_is_verbose())
        fprintf(out, "  %s by %s%s%s\n",
                json_object_get(result, "decided_prefix") == NULL
                    ? "decided"
                    : "not decided, at last",
                engine, second != NULL ? ", confirmed by " : "",
                second != NULL ? second : "");
    if (why != NULL)
        fprintf(out, "\n%s", why);
    judge_print_anomalies(json_object_get(result, "anomalies"), out);
}

void
judge_model_print(const json_t *result, const char *path, FILE *out)
{
    const json_t *operations = json_object_get(result, "operations");
    const json_t *timings = json_object_get(result, "timings");
    const json_t *checker;
    size_t i;

    fprintf(out, "%s: %s\n", json_get_string(result, "verdict"), path);
    if (json_get_string(result, "reason") != NULL)
        fprintf(out, "  %s\n", json_get_string(result, "reason"));
    json_array_foreach (json_object_get(result, "checkers"), i, checker) {
        const char *text =
            json_get_string(json_object_get(checker, "witness"), "text");

        if (json_get_is(checker, "verdict", "not_applicable")) {
            fprintf(out, "  %-8s %s: not applicable: %s\n", "-",
                    json_get_text(checker, "checker"),
                    json_get_text(checker, "reason"));
            continue;
        }
        fprintf(out, "  %-8s %s\n", json_get_string(checker, "verdict"),
                json_get_string(checker, "checker"));
        /* The explanation is about the first checker, which is the model. */
        if (text != NULL &&
            (i > 0 || json_object_get(result, "explanation") == NULL))
            fprintf(out, "           %s\n", text);
    }
    fprintf(
        out,
        "  %s, meaning of fail: %s, read as %s\n"
        "  operations: %lld (%lld of unknown outcome); read %.3f s, checked "
        "%.3f s\n",
        json_get_string(result, "model"), json_get_string(result, "semantics"),
        json_get_string(result, "format"),
        (long long)json_get_int(operations, "total"),
        (long long)json_get_int(operations, "unknown"),
        json_real_value(json_object_get(timings, "read_seconds")),
        json_real_value(json_object_get(timings, "check_seconds")));
    judge_model_print_how(result, out);
}
