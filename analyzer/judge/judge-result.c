/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A judgement as a result, and that as text.  The result names the engine that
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

static void
judge_operations(const struct calls *c, struct result_operations *ret)
{
    const char *const *names = c->model->functions;
    int64_t by_function[UINT8_MAX + 1] = {0};
    uint32_t open = 0;

    for (uint32_t i = 0; i < c->count; i++) {
        by_function[c->function[i]]++;
        open += c->complete[i] == CALL_OPEN;
    }
    for (unsigned i = 0; i <= UINT8_MAX && names[i] != NULL; i++)
        if (by_function[i] > 0)
            counts_add(&ret->by_function, names[i], by_function[i]);
    ret->total = c->count;
    ret->ok = c->count - open;
    ret->unknown = open;
}

/* Returns the i-th call of the core. */
static struct result_call
judge_core_call(const struct calls *c, const struct decision *d, uint32_t i)
{
    CLEANUP(buf_release) struct buf text = {.max = JUDGE_TEXT_MAX};
    uint32_t call = d->core[i];
    struct result_call ret = {
        .number = i + 1,
        .process = c->process[call],
        .client = call_client(c, call),
        .line = c->line[call],
        .end_line = c->end_line[call],
        .function = xstrdup(c->model->functions[c->function[call]]),
        .contradicts = words_firm(d, i)};

    model_describe(c, call, &text);
    ret.text = result_text(buf_text(&text));
    for (uint32_t k = 0; k < d->txn.named_count; k++)
        if (d->txn.named[k] == call)
            ret.transaction = k + 1;
    return ret;
}

/* The place of a call in the core, from 1; 0: it is not in it. */
static int64_t
judge_core_number(const struct decision *d, uint32_t call)
{
    for (uint32_t i = 0; i < d->core_count; i++)
        if (d->core[i] == call)
            return (int64_t)i + 1;
    return 0;
}

static struct result_core *
judge_core(const struct judgement *j)
{
    CLEANUP(buf_release) struct buf due = {.max = JUDGE_TEXT_MAX};
    const struct decision *d = &j->result.decision;
    struct result_core *core = xcalloc(1, sizeof(*core));

    core->size = d->core_count;
    core->unfinished = j->result.unfinished;
    for (uint32_t i = 0; i < d->core_count && i < JUDGE_CORE_SHOWN_MAX; i++)
        *LIST_NEW(core->calls) = judge_core_call(j->calls, d, i);
    for (uint32_t i = 0; i < d->edge_count; i++)
        *LIST_NEW(core->because) = (struct result_edge){
            .from = judge_core_number(d, d->edges[i].from),
            .to = judge_core_number(d, d->edges[i].to),
            .kind = xstrdup(edge_kind_name(d->edges[i].kind)),
            .text = result_text(d->edges[i].text)};
    if (explain_due(&j->result.problem, d, &due))
        core->due = result_text(buf_text(&due));
    return core;
}

/* Returns a witness that names lines instead of events. */
static struct result_witness *
judge_witness_new(const char *anomaly, const char *text)
{
    struct result_witness *w = result_witness_new(anomaly, text);

    w->lines.present = true;
    return w;
}

static struct result_witness *
judge_witness(const struct judgement *j)
{
    const struct decision *d = &j->result.decision;
    struct result_witness *w = judge_witness_new(NULL, d->headline);

    for (uint32_t i = 0; i < d->core_count && i < JUDGE_CORE_SHOWN_MAX; i++)
        event_list_add(&w->lines, j->calls->line[d->core[i]]);
    return w;
}

/* Returns the id of the decision's anomaly. The caller frees. */
static char *
judge_anomaly(const struct calls *c, const struct decision *d)
{
    enum anomaly a = d->anomaly;

    if (c->model->step != NULL && a == FOUND_ABORTED_READ)
        return xstrdup(anomaly_info(FOUND_FAILED_WRITE)->id);
    if (c->model->step != NULL && (a == FOUND_NONE || a == FOUND_NO_ORDER))
        a = FOUND_NON_LINEARIZABLE;
    return xasprintf("%s%s", anomaly_info(a)->id,
                     d->txn.suffix == NULL ? "" : d->txn.suffix);
}

/* Returns an item of the checker's "witnesses". It keeps the last calls of a
 * large core, because the last response shows the anomaly. */
static struct result_witness *
judge_example(const struct calls *c, const struct decision *d)
{
    struct result_witness *w = judge_witness_new(NULL, d->headline);
    char key[EXACT_TEXT_MAX];
    uint32_t from = d->core_count;

    for (uint32_t firm = 0; from > 0 && firm < JUDGE_CORE_SHOWN_MAX;)
        firm += words_firm(d, --from);
    for (uint32_t i = from; i < d->core_count; i++) {
        if (!words_firm(d, i))
            continue;
        event_list_add(&w->lines, c->line[d->core[i]]);
        if (c->end_line[d->core[i]] > c->line[d->core[i]])
            event_list_add(&w->lines, c->end_line[d->core[i]]);
    }
    w->anomaly = judge_anomaly(c, d);
    if (d->key != VALUE_ABSENT)
        w->key = result_text(value_print(c, d->key, key, sizeof(key)));
    return w;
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
                 const struct result_anomalies *catalog,
                 struct result_witness *example)
{
    CLEANUP_FREE char *type = NULL;
    enum anomaly former =
        judge_follows_long_chain(c, d) ? FOUND_NON_LINEARIZABLE : d->former;

    if (former == FOUND_NONE)
        return;
    type = xasprintf("%s%s", anomaly_info(former)->signature,
                     d->former_suffix ?: "");
    example->former =
        xstrdup(result_anomaly(catalog, type) == NULL ? type : "G0-realtime");
}

/* Adds an example of each anomaly; 'catalog' is that of transactions, or NULL.
 */
static void
judge_examples(const struct judgement *j,
               const struct result_anomalies *catalog,
               struct result_witnesses *all)
{
    for (const struct decision *d = &j->result.decision; d != NULL; d = d->more)
        judge_add_former(j->calls, d, catalog,
                         LIST_ADD(*all, judge_example(j->calls, d)));
    if (catalog == NULL)
        return;
    FOR_EACH (item, *catalog) {
        CLEANUP_FREE char *text = xasprintf("%s: %s", item->type, item->text);
        struct result_witness *w;

        if (string_is(all->items[0]->anomaly, item->type))
            continue;
        w = LIST_ADD(*all, judge_witness_new(item->type, text));
        FOR_EACH (txn, item->transactions)
            event_list_add(&w->lines, txn->line);
    }
    FOR_EACH (w, *all) {
        const struct result_anomaly *item = result_anomaly(catalog, w->anomaly);

        if (item != NULL)
            w->first_line = item->first_line;
    }
}

static void
judge_checker(const struct judgement *j, struct workload_result *ret)
{
    const struct model_ops *model = j->calls->model;
    const struct check_result *r = &j->result;
    const char *advice = j->options->brief ? r->decision.advice : NULL;
    uint32_t unchecked =
        r->abandoned_parts + (model->step != NULL ? r->unknown_parts : 0);
    struct checker_result *entry = result_add_checker(
        ret, model->step != NULL ? CHECKER_LINEARIZABLE : model->name,
        checked_from(r->verdict));

    if (r->verdict == VERDICT_UNKNOWN) {
        entry->count = r->unknown_parts;
        entry->reason = result_text(advice ?: r->decision.reason);
    }
    if (r->verdict != VERDICT_INVALID)
        return;
    entry->count = r->invalid_parts;
    entry->anomaly = judge_anomaly(j->calls, &r->decision);
    entry->witness = judge_witness(j);
    judge_examples(j, ret->core->anomalies, &entry->witnesses);
    if (unchecked > 0)
        entry->unchecked = xasprintf(
            "%u of %u keys could not be checked to the end, so "
            "there may be other anomalies; run it with fewer clients or a "
            "shorter window, and write no value twice",
            unchecked, r->parts.count);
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
judge_anomalies(const struct judgement *j, struct result_core *core)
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
        core->anomalies = txn_catalog(j->calls, &j->result.decision, &b);
}

static void
judge_describe_decision(const struct judgement *j, struct model_result *ret)
{
    const struct check_result *r = &j->result;
    const struct decision *d = &r->decision;

    ret->format = xstrdup(j->format->name);
    ret->semantics = xstrdup(j->calls->strict ? "strict" : "knossos");
    ret->engine = result_text(d->engine);
    if (r->confirmed)
        ret->confirmed_by = result_text(r->confirmed_by);
    if (r->verdict == VERDICT_UNKNOWN) {
        ret->decided_prefix = optional_int_of(d->decided_prefix);
        ret->open_undecided = optional_int_of(d->open_count);
    }
    ret->parts = (struct model_parts){.total = r->parts.count,
                                      .invalid = r->invalid_parts,
                                      .unknown = r->unknown_parts};
    ret->engine_peak_bytes = (int64_t)r->peak_bytes;
    ret->timings.read_seconds = (double)j->read_ns / (double)NS_PER_S;
    ret->timings.check_seconds = (double)j->check_ns / (double)NS_PER_S;
    ret->memory_bytes = (int64_t)judge_peak_rss();
}

/* Differing answers of one operation: no engine is needed to see it. */
static void
judge_contradiction(const struct calls *c, struct workload_result *ret)
{
    struct checker_result *entry =
        result_add_checker(ret, "duplicate_execution", CHECKED_INVALID);

    entry->count = 1;
    entry->anomaly = xstrdup(anomaly_info(FOUND_DUPLICATE_EXECUTION)->id);
    entry->witness = judge_witness_new(NULL, c->contradiction);
    event_list_add(&entry->witness->lines, c->contradiction_lines[0]);
    event_list_add(&entry->witness->lines, c->contradiction_lines[1]);
}

/* What the state began with, where the history says it and not the user. */
static void
judge_began(const struct judgement *j, struct model_result *ret)
{
    const struct calls *c = j->calls;
    char value[64], text[160];

    if (c->remark != NULL)
        string_set(&ret->remark, c->remark);
    if (c->initial == VALUE_ABSENT || c->model->initial == NULL ||
        j->options->initial != NULL || c->from_empty)
        return;
    snprintf(text, sizeof(text),
             "the state began with %s, which was read and not written by "
             "then (--initial says otherwise)",
             value_print(c, c->initial, value, sizeof(value)));
    string_set(&ret->remark, text);
}

/* A single call contradicts the initial value of a register. */
static void
judge_initial(const struct judgement *j, struct model_result *ret)
{
    const struct calls *c = j->calls;
    const struct decision *d = &j->result.decision;

    if (j->result.verdict == VERDICT_INVALID && d->core_count == 1 &&
        (c->model == &model_register || c->model == &model_cas_register) &&
        j->options->initial == NULL && !c->from_empty)
        string_set(&ret->remark,
                   "if registers do not begin as nil, --initial names "
                   "their first value");
}

/* A history of one process may be one client's part of a larger history. */
static void
judge_only_process(const struct calls *c, struct model_result *ret)
{
    uint32_t call = 0;

    while (call < c->count && c->process[call] == c->process[0])
        call++;
    if (call > 0 && call == c->count)
        ret->only_process = optional_int_of(c->process[0]);
}

/* The other meaning of 'fail' may allow what this one forbids. */
static void
judge_meaning(const struct judgement *j, struct model_result *ret)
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
        string_set(&ret->remark,
                   "a refused compare-and-set counts as one that found "
                   "another value, a read of nil as one that found "
                   "nothing; --semantics knossos: they tell nothing");
}

/* Two acquisitions by one owner contradict each other only where the lock may
 * not be taken again. */
static void
judge_again(const struct judgement *j, struct model_result *ret)
{
    const struct calls *c = j->calls;
    const struct decision *d = &j->result.decision;

    if (d->core_count == 2 &&
        (c->model == &model_mutex || c->model == &model_fenced_lock) &&
        c->function[d->core[0]] == 0 && c->function[d->core[1]] == 0 &&
        c->a[d->core[0]] == c->a[d->core[1]])
        string_set(&ret->remark, "one owner got the lock again; --model "
                                 "reentrant-mutex: it may");
}

/* Appends to the remark what limits the meaning of the verdict. */
static void
judge_caveats(const struct judgement *j, struct model_result *ret)
{
    CLEANUP(buf_release) struct buf text = {.max = JUDGE_TEXT_MAX};

    buf_puts(&text, ret->remark ?: "");
    if (j->result.verdict == VERDICT_VALID && !j->calls->from_empty)
        coverage_remarks(j->calls, &text);
    if (j->result.verdict == VERDICT_INVALID)
        coverage_violation_remarks(j->calls, &j->result.decision, &text);
    if (text.len > 0)
        string_set(&ret->remark, buf_text(&text));
}

struct workload_result *
judge_result(const struct judgement *j)
{
    const struct calls *c = j->calls;
    struct workload_result *result = xcalloc(1, sizeof(*result));
    struct model_result *ret = result->by_model = xcalloc(1, sizeof(*ret));
    CLEANUP(buf_release) struct buf text = {.max = JUDGE_TEXT_MAX};

    result->model = xstrdup(c->model->name);
    judge_operations(c, &result->operations);
    if (j->result.verdict == VERDICT_INVALID) {
        result->core = judge_core(j);
        judge_anomalies(j, result->core);
    }
    if (judge_contradicted(j))
        judge_contradiction(c, result);
    else
        judge_checker(j, result);
    judge_describe_decision(j, ret);
    if (j->result.verdict == VERDICT_VALID && !judge_has_tested(c))
        string_set(&ret->remark,
                   "nothing was read: whatever the system had done would "
                   "be valid");
    judge_only_process(c, ret);
    judge_initial(j, ret);
    judge_meaning(j, ret);
    judge_again(j, ret);
    judge_began(j, ret);
    if (c->unjudged.names[0] != '\0')
        string_set(&ret->unjudged_fields, c->unjudged.names);
    if (!j->doubt_told && c->unjudged.why[DOUBT_HISTORY][0] != '\0')
        string_set(&ret->remark, c->unjudged.why[DOUBT_HISTORY]);
    if (c->reading.by_time && !c->reading.joined)
        string_set(&ret->remark, "the lines are not in the order of "
                                 "their times, which counts");
    judge_caveats(j, ret);
    if (j->result.verdict != VERDICT_VALID) {
        explain_text(c, &j->result, j->options->brief, j->options->columns,
                     &text);
        ret->explanation = result_text(buf_text(&text));
    }
    return result;
}

/* ---- text ---- */

static void
judge_print_anomalies(const struct result_core *core, FILE *out)
{
    if (core == NULL || core->anomalies == NULL || core->anomalies->count < 2)
        return;
    fputs("\nAnomaly types found, each with one example\n", out);
    FOR_EACH (anomaly, *core->anomalies)
        fprintf(out, "  %s: %s\n", anomaly->type, anomaly->text);
}

void
judge_model_print_how(const struct workload_result *result, FILE *out)
{
    static const struct model_result none;
    const struct model_result *m = result->by_model ?: &none;

    if (m->run_settings != NULL)
        fprintf(out, "  from the settings of the run: %s\n", m->run_settings);
    if (m->remark != NULL)
        fprintf(out, "  %s\n", m->remark);
    FOR_EACH (entry, result->checkers)
        if (entry->unchecked != NULL)
            fprintf(out, "  %s\n", entry->unchecked);
    if (m->unjudged_fields != NULL)
        fprintf(out, "  unknown fields, not judged: %s\n", m->unjudged_fields);
    if (result->core != NULL && result->core->unfinished)
        fprintf(out, "  the core may be larger than it need be: making it "
                     "smaller took too long\n");
    if (m->engine != NULL && terminal_is_verbose())
        fprintf(out, "  %s by %s%s%s\n",
                m->decided_prefix.present ? "not decided, at last" : "decided",
                m->engine, m->confirmed_by != NULL ? ", confirmed by " : "",
                m->confirmed_by ?: "");
    if (m->explanation != NULL)
        fprintf(out, "\n%s", m->explanation);
    judge_print_anomalies(result->core, out);
    if (m->decided_prefix.present && result->findings.count > 0)
        fprintf(out, "INVALID  the model is undecided, but '%s' is proven\n",
                result->findings.items[0]->signature);
}

void
judge_model_print(const struct workload_result *result, const char *path,
                  FILE *out)
{
    const struct model_result *m = result->by_model;

    fprintf(out, "%s: %s\n", verdict_name(result_verdict(result)), path);
    if (result->reason != NULL)
        fprintf(out, "  %s\n", result->reason);
    FOR_EACH (c, result->checkers) {
        if (c->verdict == CHECKED_NOT_APPLICABLE) {
            fprintf(out, "  %-8s %s: not applicable: %s\n", "-", c->checker,
                    c->reason);
            continue;
        }
        fprintf(out, "  %-8s %s\n", checked_names[c->verdict], c->checker);
        /* The explanation is about the first checker, which is the model. */
        if ((c->witness != NULL || c->reason != NULL) &&
            (c != result->checkers.items[0] || m->explanation == NULL))
            fprintf(out, "           %s\n",
                    c->witness != NULL ? c->witness->text : c->reason);
    }
    fprintf(
        out,
        "  %s, meaning of fail: %s, read as %s\n"
        "  operations: %lld (%lld of unknown outcome); read %.3f s, checked "
        "%.3f s\n",
        result->model, m->semantics, m->format,
        (long long)result->operations.total,
        (long long)result->operations.unknown, m->timings.read_seconds,
        m->timings.check_seconds);
    judge_model_print_how(result, out);
}
