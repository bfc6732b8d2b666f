/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads, folds, checks, and writes down what came of it.  The result names the
 * engine that decided and the one that confirmed it, so that a reader knows
 * what the verdict rests on.
 *
 * Failure modes: a history that cannot be read, or that the model does not
 * understand, is an error with its line; what cannot be decided is a result.
 */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "analyzer/explain/explain.h"
#include "analyzer/explain/words.h"
#include "analyzer/judge-model.h"
#include "analyzer/models/registry.h"
#include "analyzer/models/txn-level.h"
#include "analyzer/models/txn.h"

#define JUDGE_TEXT_MAX (64u << 10)
#define JUDGE_CORE_SHOWN_MAX 64

/* Everything between the file and the result. */
struct judgement {
    const char *path;
    const struct analyzer_options *options;
    const struct format_ops *format;
    struct calls *calls;
    struct check_result result;
    int64_t read_ns, check_ns;
    bool guessed; /* the model is one of several */
};

/* The models that come into question; how many, or -1. */
static int
judge_choose(const char *path, const struct analyzer_options *o,
             const struct model_ops *ret[MODEL_GUESSES_MAX], struct error *err)
{
    if (o->model == NULL)
        return model_guess(path, o, ret, err);
    ret[0] = model_find(o->model);
    if (ret[0] == NULL)
        return error_set(err, ERROR_CONFIG,
                         "there is no model '%s'; 'ordeal check --list-models' "
                         "shows all",
                         o->model);
    return 1;
}

static struct calls_options
judge_reading(const struct analyzer_options *o, const struct model_ops *model,
              bool guessed)
{
    return (struct calls_options){.model = model,
                                  .knossos = o->knossos,
                                  .overdrafts = o->overdrafts,
                                  .guessed = guessed,
                                  .ignore = o->ignore,
                                  .initial = o->initial};
}

static int
judge_read(struct judgement *j, const struct model_ops *model,
           struct error *err)
{
    struct calls_options options = judge_reading(j->options, model, j->guessed);
    int64_t started = clock_now_ns(clock_monotonic());

    j->calls = calls_read(&options, j->path, j->options->from, &j->format, err);
    j->read_ns = clock_now_ns(clock_monotonic()) - started;
    if (j->calls == NULL)
        return -1;
    if (!j->format->untimed ||
        txn_level_info(txn_level_of(model))->order != ORDER_REAL_TIME)
        return 0;
    calls_free(TAKE(j->calls));
    return error_set(err, ERROR_CONFIG,
                     "%s: files of %s have no times, which this level is "
                     "about; --model rw-register:session-ser, or another level "
                     "without 'strong' and 'strict', can be judged",
                     j->path, j->format->name);
}

static void
judge_check(struct judgement *j)
{
    const struct check_options options = {
        .deadline_ns = j->options->deadline_ns,
        .memory_bytes = j->options->memory_bytes,
        .jobs = j->options->jobs,
        .stop = j->options->stop,
    };
    int64_t started = clock_now_ns(clock_monotonic());

    check_calls(j->calls, &options, &j->result);
    j->check_ns = clock_now_ns(clock_monotonic()) - started;
}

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

/* What nothing came of is no evidence, whatever the system does. */
static void
judge_untested(struct judgement *j)
{
    struct check_result *r = &j->result;

    if (r->verdict != VERDICT_VALID || j->calls->answered > 0)
        return;
    r->verdict = r->decision.verdict = VERDICT_UNKNOWN;
    r->decision.engine = "none";
    r->unknown_parts = r->parts.count;
    snprintf(r->decision.reason, sizeof(r->decision.reason),
             "nothing was tested: no operation succeeded");
}

/* The checkers proved an order of more than the model knows of: executions
 * after the system forgot an operation id, as a rule. */
static void
judge_doubt(struct judgement *j)
{
    struct check_result *r = &j->result;
    const char *engine = r->decision.engine;

    if (!j->options->explained || r->verdict != VERDICT_INVALID)
        return;
    decision_release(&r->decision);
    r->verdict = r->decision.verdict = VERDICT_UNKNOWN;
    r->decision.engine = engine;
    r->confirmed = false;
    r->confirmed_by = NULL;
    snprintf(r->decision.reason, sizeof(r->decision.reason),
             "the checkers of the history found an order that explains it, "
             "which model '%s' cannot follow",
             j->calls->model->name);
}

/* ---- the result as JSON ---- */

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
            "{s:I, s:I, s:I}", "process", (json_int_t)c->process[call], "line",
            (json_int_t)c->line[call], "number", (json_int_t)i + 1);
        if (c->end_line[call] != 0)
            json_object_set_new(entry, "end_line",
                                json_integer(c->end_line[call]));
        json_object_set_new(entry, "text", json_string(buf_text(&text)));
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

static json_t *
judge_checker(const struct judgement *j)
{
    const struct model_ops *model = j->calls->model;
    const struct check_result *r = &j->result;
    json_t *checker = json_pack(
        "{s:s, s:s, s:I}", "checker",
        model->step != NULL ? "linearizable" : model->name, "verdict",
        verdict_name(r->verdict), "count",
        (json_int_t)(r->verdict == VERDICT_INVALID   ? r->invalid_parts
                     : r->verdict == VERDICT_UNKNOWN ? r->unknown_parts
                                                     : 0));

    if (r->verdict == VERDICT_UNKNOWN)
        json_object_set_new(checker, "reason", json_string(r->decision.reason));
    if (r->verdict == VERDICT_INVALID)
        json_object_set_new(checker, "witness", judge_witness(j));
    return checker;
}

static size_t
judge_peak_rss(void)
{
    struct rusage usage = {0};

    getrusage(RUSAGE_SELF, &usage);
    return (size_t)usage.ru_maxrss * 1024;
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

    return json_pack("{s:s, s:s, s:i, s:{s:s, s:[I, I]}}", "checker",
                     "duplicate_execution", "verdict", "invalid", "count", 1,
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

static json_t *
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
    judge_meaning(j, ret);
    judge_again(j, ret);
    judge_began(j, ret);
    if (c->by_time)
        json_object_set_new(ret, "remark",
                            json_string("the lines are not in the order of "
                                        "their times, which counts"));
    if (j->result.verdict != VERDICT_VALID) {
        explain_text(c, &j->result, &text);
        json_object_set_new(ret, "explanation", json_string(buf_text(&text)));
    }
    return ret;
}

/* ---- evidence in files ---- */

/* A file that is not whole proves nothing and goes; what stands for another
 * one (/dev/stdout) stays. */
static int
judge_close(FILE *out, const char *path, int result, struct error *err)
{
    bool bad = ferror(out) != 0;
    struct stat st;

    if ((fclose(out) != 0 || bad) && result == 0)
        result = error_errno(err, ERROR_ENVIRONMENT, errno, "'%s'", path);
    if (result < 0 && lstat(path, &st) == 0 && S_ISREG(st.st_mode))
        unlink(path);
    return result;
}

static FILE *
judge_open(const char *path, struct error *err)
{
    FILE *out = fopen(path, "we");

    if (out == NULL)
        error_errno(err, ERROR_CONFIG, errno, "'%s'", path);
    return out;
}

/* By the ending of the file's name; ours without one. */
static const char *
judge_core_format(const char *path)
{
    const char *dot = strrchr(path, '.');

    if (dot != NULL && strcmp(dot, ".edn") == 0)
        return "edn";
    return dot != NULL && strcmp(dot, ".json") == 0 ? "json" : "jsonl";
}

static int
judge_write_core(const struct judgement *j, struct error *err)
{
    const char *path = j->options->core;
    FILE *out = judge_open(path, err);

    if (out == NULL)
        return -1;
    return judge_close(out, path,
                       explain_core_history(j->calls, &j->result, j->path,
                                            j->format->name, out,
                                            judge_core_format(path), err),
                       err);
}

static int
judge_write_html(const struct judgement *j, struct error *err)
{
    const char *path = j->options->html;
    FILE *out = judge_open(path, err);
    CLEANUP(buf_release) struct buf html;

    buf_init(&html, EXPLAIN_HTML_MAX);
    if (out == NULL)
        return -1;
    explain_html(j->calls, &j->result,
                 j->options->name != NULL ? j->options->name : j->path, &html);
    fputs(buf_text(&html), out);
    return judge_close(out, path, 0, err);
}

static int
judge_write_certificate(const struct judgement *j, struct error *err)
{
    const char *path = j->options->certificate;
    FILE *out = judge_open(path, err);

    if (out == NULL)
        return -1;
    return judge_close(
        out, path, explain_certificate(j->calls, &j->result, j->path, out, err),
        err);
}

static int
judge_write(const struct judgement *j, struct error *err)
{
    const struct analyzer_options *o = j->options;

    if (o->core != NULL && j->result.verdict == VERDICT_INVALID &&
        judge_write_core(j, err) < 0)
        return -1;
    if (o->html != NULL && judge_write_html(j, err) < 0)
        return -1;
    if (o->certificate != NULL && judge_write_certificate(j, err) < 0)
        return -1;
    return 0;
}

/* A model's judgement is one check; the domain checkers cannot be asked. */
static int
judge_names(const char *path, const struct analyzer_options *o,
            struct error *err)
{
    const char *const *names = o->checkers;

    for (; names != NULL && *names != NULL; names++)
        if (strcmp(*names, "linearizable") != 0)
            return error_set(err, ERROR_CONFIG,
                             "%s: the checker '%s' is for runs of allocators "
                             "recorded by Ordeal; a model judges this history: "
                             "use --checker linearizable",
                             path, *names);
    return 0;
}

static void
judge_verdict(struct judgement *j)
{
    judge_check(j);
    judge_untested(j);
    judge_doubt(j);
}

static int
judge_conclude(const struct judgement *j, json_t **ret, struct error *err)
{
    if (judge_write(j, err) < 0)
        return -1;
    *ret = judge_result(j);
    return 0;
}

static void
judge_release(struct judgement *j)
{
    if (j->calls != NULL)
        check_result_release(&j->result);
    calls_free(j->calls);
    j->calls = NULL;
}

/* The models differ: the user has to say which one the system promises. */
static int
judge_ask(const char *path, const struct judgement *all, unsigned count,
          struct error *err)
{
    char text[256] = "";
    size_t len = 0;

    for (unsigned i = 0; i < count && len < sizeof(text); i++)
        if (all[i].calls != NULL)
            len += (size_t)snprintf(text + len, sizeof(text) - len,
                                    "%s%s as a %s", len == 0 ? "" : ", ",
                                    verdict_name(all[i].result.verdict),
                                    all[i].calls->model->name);
    return error_set(err, ERROR_CONFIG,
                     "%s: %s; say with --model which of them the system "
                     "promises",
                     path, text);
}

/*
 * The verdict on which all models agree; of the strongest valid, or of the
 * weakest invalid, is agreement enough.  -1: they differ, or none understands
 * the history.
 */
static int
judge_agree(const char *path, const struct judgement *all, unsigned count,
            struct error *err)
{
    bool seen[VERDICT_INVALID + 1] = {false};
    int first = -1, last = -1;

    for (unsigned i = 0; i < count; i++)
        if (all[i].calls != NULL) {
            seen[all[i].result.verdict] = true;
            first = first < 0 ? (int)i : first;
            last = (int)i;
        }
    if (first < 0)
        return -1;
    if (seen[VERDICT_VALID] && seen[VERDICT_INVALID])
        return judge_ask(path, all, count, err);
    if (all[last].result.verdict == VERDICT_INVALID)
        return last;
    if (all[first].result.verdict == VERDICT_VALID ||
        (!seen[VERDICT_VALID] && !seen[VERDICT_INVALID]))
        return first;
    return judge_ask(path, all, count, err);
}

int
judge_model(const char *path, const struct analyzer_options *options,
            json_t **ret, struct error *err)
{
    const struct model_ops *models[MODEL_GUESSES_MAX];
    struct judgement all[MODEL_GUESSES_MAX] = {{0}};
    int count, chosen, result = -1;

    if (judge_names(path, options, err) < 0)
        return -1;
    count = judge_choose(path, options, models, err);
    for (int i = 0; i < count; i++) {
        all[i] = (struct judgement){
            .path = path, .options = options, .guessed = count > 1};
        if (judge_read(&all[i], models[i], err) == 0)
            judge_verdict(&all[i]);
    }
    chosen = count < 0 ? -1 : judge_agree(path, all, (unsigned)count, err);
    if (chosen >= 0)
        result = judge_conclude(&all[chosen], ret, err);
    for (int i = 0; i < count; i++)
        judge_release(&all[i]);
    return result;
}

struct calls *
judge_calls_new(const struct analyzer_options *o)
{
    struct calls_options options =
        judge_reading(o, model_find(o->model), false);
    struct error ignored;

    return options.model == NULL || o->from != NULL
               ? NULL
               : calls_new(&options, &ignored);
}

int
judge_calls(const char *path, const struct analyzer_options *options,
            const struct format_ops *format, struct calls *calls, json_t **ret,
            struct error *err)
{
    CLEANUP(judge_release)
    struct judgement j = {
        .path = path, .options = options, .format = format, .calls = calls};

    judge_verdict(&j);
    return judge_conclude(&j, ret, err);
}

/* ---- text ---- */

void
judge_model_print_how(const json_t *result, FILE *out)
{
    const char *engine = json_string_value(json_object_get(result, "engine"));
    const char *second =
        json_string_value(json_object_get(result, "confirmed_by"));
    const char *why = json_string_value(json_object_get(result, "explanation"));
    const char *remark = json_string_value(json_object_get(result, "remark"));

    if (remark != NULL)
        fprintf(out, "  %s\n", remark);
    if (json_is_true(json_object_get(result, "core_unfinished")))
        fprintf(out, "  the core may be larger than it need be: making it "
                     "smaller took too long\n");
    if (engine != NULL)
        fprintf(out, "  %s by %s%s%s\n",
                json_object_get(result, "decided_prefix") == NULL
                    ? "decided"
                    : "not decided, at last",
                engine, second != NULL ? ", confirmed by " : "",
                second != NULL ? second : "");
    if (why != NULL)
        fprintf(out, "\n%s", why);
}

void
judge_model_print(const json_t *result, const char *path, FILE *out)
{
    const json_t *operations = json_object_get(result, "operations");
    const json_t *timings = json_object_get(result, "timings");
    const json_t *checker;
    size_t i;

    fprintf(out, "%s: %s\n",
            json_string_value(json_object_get(result, "verdict")), path);
    json_array_foreach (json_object_get(result, "checkers"), i, checker) {
        const char *text = json_string_value(
            json_object_get(json_object_get(checker, "witness"), "text"));

        fprintf(out, "  %-8s %s\n",
                json_string_value(json_object_get(checker, "verdict")),
                json_string_value(json_object_get(checker, "checker")));
        if (text != NULL && json_object_get(result, "explanation") == NULL)
            fprintf(out, "           %s\n", text);
    }
    fprintf(
        out,
        "  %s, meaning of fail: %s, read as %s\n"
        "  operations: %lld (%lld of unknown outcome); read %.3f s, checked "
        "%.3f s\n",
        json_string_value(json_object_get(result, "model")),
        json_string_value(json_object_get(result, "semantics")),
        json_string_value(json_object_get(result, "format")),
        (long long)json_integer_value(json_object_get(operations, "total")),
        (long long)json_integer_value(json_object_get(operations, "unknown")),
        json_real_value(json_object_get(timings, "read_seconds")),
        json_real_value(json_object_get(timings, "check_seconds")));
    judge_model_print_how(result, out);
}
