/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the models, reads and checks the history by each, and writes the
 * evidence of the one that counts.
 *
 * Failure modes: a history that cannot be read, or that the model does not
 * understand, is an error with its line; what cannot be decided is a result.
 */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "analyzer/calls/txn.h"
#include "analyzer/explain/explain.h"
#include "analyzer/judge/judge-import.h"
#include "analyzer/models/registry.h"
#include "analyzer/opportunities/opportunities.h"

/* One answer may fit by chance. */
#define JUDGE_FITTING_MIN 2
/* How much of a history is searched for answers that fit. */
#define JUDGE_FITTING_CALLS 200
#define JUDGE_FITTING_STEPS 1000000

/* The models that come into question; how many, or -1. */
static int
judge_choose(struct guess **ret_guess, const char *path,
             const struct analyzer_options *o,
             const struct model_ops *ret[MODEL_GUESSES_MAX], struct error *err)
{
    if (o->model == NULL)
        return guess_first(ret_guess, path, o, ret, err);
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
                                  .reading.ignore = o->ignore,
                                  .reading.limit = o->limit,
                                  .reading.version_order = o->version_order,
                                  .reading.idempotency_key = o->idempotency_key,
                                  .reading.joined = o->joined,
                                  .reading.by_time = o->joined,
                                  .reading.unversioned =
                                      model != &model_kv_versioned,
                                  .initial = o->initial};
}

static int
judge_read(struct judgement *j, const struct model_ops *model,
           struct error *err)
{
    struct calls_options options = judge_reading(j->options, model, j->guessed);
    int64_t started = clock_now_ns(clock_monotonic());

    check_progress_enter(j->options->progress, CHECK_READING);
    options.leave_unread = true;
    options.watch = j->guess == NULL ? NULL : guess_watch;
    options.watch_arg = j->guess;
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
                     "without 'strong' and 'strict', can be checked",
                     j->path, j->format->name);
}

static void
judge_check(struct judgement *j)
{
    const struct check_options options = {
        .deadline_ns =
            read_limit_left_ns(j->options->limit, j->options->deadline_ns),
        .memory_bytes = j->options->memory_bytes,
        .jobs = j->options->jobs,
        .no_shrink = j->no_shrink,
        /* The catalog lists those of transactions. */
        .all_anomalies =
            !j->no_shrink && !model_has_transactions(j->calls->model),
        .progress = j->options->progress,
        .stop = j->options->stop,
    };
    int64_t started = clock_now_ns(clock_monotonic());

    check_decide(j->calls, &options, &j->result);
    j->check_ns = clock_now_ns(clock_monotonic()) - started;
}

static void
judge_explain(struct judgement *j)
{
    int64_t started = clock_now_ns(clock_monotonic());

    check_explain(&j->result);
    j->check_ns += clock_now_ns(clock_monotonic()) - started;
}

/* Whether clients tried to change the state, and the history is explained
 * without any change. */
static bool
judge_is_unchanged(const struct judgement *j)
{
    const struct check_result *r = &j->result;
    const struct calls *c = j->calls;

    if (c->changed || !c->change_open)
        return !c->changed && c->change_failed;
    for (uint32_t i = 0; i < r->order_count; i++)
        if (c->complete[r->order[i]] == CALL_OPEN)
            return false;
    return r->order != NULL;
}

/* What nothing came of is no evidence, whatever the system does. */
static void
judge_untested(struct judgement *j)
{
    struct check_result *r = &j->result;
    const char *reason = j->calls->mismatch ?: j->calls->unproven;

    if (r->verdict != VERDICT_VALID)
        return;
    if (j->calls->answered == 0)
        reason = "nothing was tested: no operation succeeded";
    else if (reason == NULL && judge_is_unchanged(j))
        reason = "nothing was tested: no change succeeded";
    if (reason == NULL)
        return;
    r->verdict = r->decision.verdict = VERDICT_UNKNOWN;
    r->decision.engine = "none";
    r->decision.advice = NULL;
    r->unknown_parts = r->parts.count;
    snprintf(r->decision.reason, sizeof(r->decision.reason), "%s", reason);
}

/* Turns INVALID into UNKNOWN. */
static void
judge_withdraw(struct judgement *j, const char *reason)
{
    struct check_result *r = &j->result;
    const char *engine = r->decision.engine;

    decision_release(&r->decision);
    r->verdict = r->decision.verdict = VERDICT_UNKNOWN;
    r->decision.engine = engine;
    r->confirmed = false;
    r->confirmed_by = NULL;
    snprintf(r->decision.reason, sizeof(r->decision.reason), "%s", reason);
}

/* The checkers proved an order of more than the model knows of: executions
 * after the system forgot an operation id, as a rule. */
static void
judge_doubt(struct judgement *j)
{
    char reason[REASON_TEXT_MAX];

    if (!j->options->explained || j->result.verdict != VERDICT_INVALID)
        return;
    snprintf(reason, sizeof(reason),
             "the checkers of the history found an order that explains it, "
             "which model '%s' cannot follow",
             j->calls->model->name);
    judge_withdraw(j, reason);
}

static void
judge_release(struct judgement *j)
{
    if (j->calls != NULL)
        check_result_release(&j->result);
    calls_free(j->calls);
    j->calls = NULL;
}

/* ---- parts that the model leaves out (unjudged.h) ---- */

/* Whether the history is invalid also where unsure calls are open, and the
 * fields in 'split' (or NULL) name the objects. */
static bool
judge_stays_invalid(const struct judgement *j, const char *split)
{
    struct calls_options options =
        judge_reading(j->options, j->calls->model, j->guessed);
    struct judgement lenient = {.options = j->options, .no_shrink = true};
    struct error ignored;
    bool invalid;

    options.reading = j->calls->reading;
    options.reading.split = split;
    options.lenient = true;
    lenient.calls = calls_read(&options, j->path, j->format->name,
                               &lenient.format, &ignored);
    if (lenient.calls == NULL)
        return false;
    judge_check(&lenient);
    invalid = lenient.result.verdict == VERDICT_INVALID;
    judge_release(&lenient);
    return invalid;
}

/* Whether an unknown field that names the objects would explain the violation;
 * 'ret' gets its name.  Transactions name their objects themselves. */
static bool
judge_split(const struct judgement *j, char ret[static NAMES_LIST_SIZE])
{
    const char *all = j->calls->unjudged.objects;

    if (model_has_transactions(j->calls->model) ||
        j->calls->model->touches != NULL)
        return false;
    for (const char *at = all; *at != '\0'; at += *at == ' ') {
        int len = (int)strcspn(at, " ");

        snprintf(ret, NAMES_LIST_SIZE, "%.*s", len, at);
        if (!judge_stays_invalid(j, ret))
            return true;
        at += len;
    }
    memcpy(ret, all, NAMES_LIST_SIZE);
    return strchr(all, ' ') != NULL && !judge_stays_invalid(j, ret);
}

/* A violation that an unjudged part could explain is not proven, and neither is
 * one at a stronger level than the run's. */
static void
judge_unjudged(struct judgement *j, const struct run_effect *run)
{
    const struct unjudged *u = &j->calls->unjudged;
    const char *why = u->why[DOUBT_HISTORY];
    char field[NAMES_LIST_SIZE], text[REASON_TEXT_MAX];

    if (j->result.verdict != VERDICT_INVALID)
        return;
    /* A core of one call has read a value that no call wrote. */
    if (*why == '\0' && j->result.decision.core_count == 1)
        why = u->why[DOUBT_WRITTEN];
    if (*why == '\0' && u->why[DOUBT_OUTCOME][0] != '\0' &&
        !judge_stays_invalid(j, NULL))
        why = u->why[DOUBT_OUTCOME];
    if (*why != '\0')
        snprintf(text, sizeof(text), "invalid only as it was read; %s", why);
    else if (run->unknown_level)
        snprintf(text, sizeof(text),
                 "not strict serializable, but the run asks for '%s', which is "
                 "not known here; name a level with --model %s:LEVEL",
                 j->options->run->levels, j->calls->model->name);
    else if (judge_split(j, field))
        snprintf(text, sizeof(text),
                 "invalid only if the field '%s' does not name the object; if "
                 "it does, rename it to 'key'; if not: --ignore '%.*s'",
                 field, (int)strcspn(field, " "), field);
    else
        return;
    judge_withdraw(j, text);
    j->doubt_told = u->why[DOUBT_HISTORY][0] != '\0';
    j->result.unknown_parts += j->result.invalid_parts;
    j->result.invalid_parts = 0;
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
        if (strcmp(*names, CHECKER_LINEARIZABLE) != 0 &&
            (o->idempotency_key == NULL ||
             strcmp(*names, "duplicate_execution") != 0))
            return error_set(err, ERROR_CONFIG,
                             "%s: the checker '%s' is for runs of allocators "
                             "recorded by Ordeal; a model checks this history: "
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
judge_conclude(const struct judgement *j, struct workload_result **ret,
               struct error *err)
{
    if (judge_write(j, err) < 0)
        return -1;
    if (j->options->opportunities != NULL)
        opportunities_count_calls(j->options->opportunities, j->calls,
                                  j->format->untimed);
    CLEANUP(result_free_p) struct workload_result *result = judge_result(j);

    if (j->options->idempotency_key != NULL &&
        judge_import_retries(j, result, err) < 0)
        return -1;
    if (j->result.verdict != VERDICT_INVALID &&
        result_verdict(result) == VERDICT_INVALID &&
        (j->options->core != NULL || j->options->certificate != NULL))
        fputs("ordeal check: only the retries are wrong; a core or certificate "
              "covers only the model\n",
              stderr);
    *ret = TAKE(result);
    return 0;
}

/* ---- answers that the model does not use ---- */

/* The rank of the first answer that nothing explains; 0: it is not known. */
static uint32_t
judge_first_wrong(const struct problem *p)
{
    struct budget b = {.clock = clock_monotonic(),
                       .deadline_ns = INT64_MAX,
                       .memory_bytes = CHECK_MEMORY_DEFAULT,
                       .steps_max = JUDGE_FITTING_STEPS};
    struct decision d;
    uint32_t rank = 0;

    engine_decide(&engine_portfolio, p, &b, &d);
    if (d.verdict == VERDICT_VALID)
        rank = CALL_OPEN;
    else if (d.verdict == VERDICT_INVALID && d.culprit != 0)
        rank = p->calls->complete[d.culprit - 1];
    decision_release(&d);
    return rank;
}

/* How many answers of changes fit the model at the beginning of the invalid
 * part; 0 if they all repeat their argument.  UINT32_MAX: no part is invalid.
 */
static uint32_t
judge_fitting(const struct judgement *j)
{
    const struct calls *c = j->calls;
    struct problem first = j->result.problem;
    uint32_t end, count = 0;
    bool tells = false;

    if (j->result.verdict != VERDICT_INVALID)
        return UINT32_MAX;
    if (first.count > JUDGE_FITTING_CALLS)
        first.count = JUDGE_FITTING_CALLS;
    end = judge_first_wrong(&first);
    for (uint32_t i = 0; i < first.count; i++) {
        uint32_t call = problem_call(&first, i);

        if (c->complete[call] < end && c->a[call] != VALUE_ABSENT &&
            c->b[call] == VALUE_ABSENT && c->result[call] != VALUE_ABSENT) {
            count++;
            tells |= c->result[call] != c->a[call];
        }
    }
    return tells ? count : 0;
}

/* Of the models that use the answers the one that fits best; its calls are NULL
 * if none understands them. */
static struct judgement
judge_answering(const struct judgement *j)
{
    struct judgement best = {0};

    for (const struct model_ops *const *m = j->calls->model->answering;
         *m != NULL; m++) {
        struct judgement other = {.path = j->path, .options = j->options};
        struct error ignored;

        if (judge_read(&other, *m, &ignored) < 0)
            continue;
        if (other.calls->partial && !j->calls->partial) {
            calls_free(other.calls);
            continue;
        }
        judge_verdict(&other);
        if (best.calls != NULL && other.result.verdict != VERDICT_VALID &&
            judge_fitting(&other) <= judge_fitting(&best)) {
            judge_release(&other);
            continue;
        }
        judge_release(&best);
        best = other;
        if (best.result.verdict == VERDICT_VALID)
            break;
    }
    return best;
}

static void
judge_replace(struct judgement *j, struct judgement *other)
{
    judge_release(j);
    *j = *other;
    other->calls = NULL;
}

/* What the model took for the state after a change may be that before it.
 * Runs and cores, which begin empty, mean what their model says. */
static void
judge_assumed(struct judgement *j)
{
    judge_verdict(j);
    if (j->result.verdict != VERDICT_INVALID || !j->calls->unread.allowed ||
        !j->calls->unread.assumed || j->calls->from_empty)
        return;
    CLEANUP(judge_release) struct judgement best = judge_answering(j);

    if (best.calls != NULL && judge_fitting(&best) > judge_fitting(j))
        judge_replace(j, &best);
}

/*
 * The history does not say what the answers are.  They are the state if that
 * explains the history; or its beginning, and they cannot be versions.  Other
 * answers are left out.
 */
static void
judge_unread(struct judgement *j)
{
    struct calls *c = j->calls;
    CLEANUP(judge_release) struct judgement best = judge_answering(j);
    bool fits = best.calls != NULL && judge_fitting(&best) >= JUDGE_FITTING_MIN;

    if (best.calls != NULL &&
        (best.result.verdict == VERDICT_VALID || (!c->unread.rise && fits))) {
        if (best.result.verdict != VERDICT_VALID)
            best.calls->remark = "the answers of changes were judged, too; if "
                                 "they mean something else: --ignore answer";
        judge_replace(j, &best);
        return;
    }
    judge_verdict(j);
    if (c->unread.rise && j->result.verdict == VERDICT_INVALID)
        return;
    names_add(c->unjudged.names, "answer");
    if (fits)
        c->remark = "the answers of changes were not judged; they begin like "
                    "the state before or after each change, which a variant "
                    "of the model judges (--list-models)";
}

/* ---- several models ---- */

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

static bool
judge_uses_all(const struct judgement *j)
{
    return j->calls != NULL && !j->calls->partial &&
           j->calls->unjudged.why[DOUBT_HISTORY][0] == '\0';
}

/* Models that leave out a part of the history give way to those that do not. */
static void
judge_prefer(struct judgement *all, int count)
{
    bool any = false;

    for (int i = 0; i < count; i++)
        any |= judge_uses_all(&all[i]);
    for (int i = 0; any && i < count; i++)
        if (!judge_uses_all(&all[i]))
            judge_release(&all[i]);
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

/* Chooses the models and applies the run's settings to *o. Reads the history by
 * the first model, which leaves first->calls NULL if it fails. Returns the
 * number of models, or -1. */
static int
judge_begin(struct judgement *first, struct analyzer_options *o,
            const struct model_ops *models[MODEL_GUESSES_MAX],
            struct run_effect *run, struct error *err)
{
    CLEANUP(guess_free_p) struct guess *guess = NULL;
    const struct analyzer_options given = *o;
    int count = judge_choose(&guess, first->path, o, models, err);
    const struct model_ops *tried;

    if ((count = judge_apply_run(o, models, count, run)) < 0)
        return -1;
    first->guess = guess;
    first->guessed = count > 1;
    judge_read(first, tried = models[0], err);
    first->guess = NULL;
    if (guess == NULL)
        return count;
    *o = given;
    count = judge_apply_run(o, models,
                            guess_final(guess, first->path, models, err), run);
    if (count > 0 && models[0] == tried && first->guessed == (count > 1))
        return count;
    judge_release(first);
    first->guessed = count > 1;
    if (count > 0)
        judge_read(first, models[0], err);
    return count;
}

int
judge_model(const char *path, const struct analyzer_options *given,
            struct workload_result **ret, struct error *err)
{
    struct analyzer_options settled = *given, *options = &settled;
    struct run_effect run;
    const struct model_ops *models[MODEL_GUESSES_MAX];
    struct judgement all[MODEL_GUESSES_MAX] = {
        {.path = path, .options = options}};
    int count, chosen, result = -1;

    if (judge_names(path, options, err) < 0)
        return -1;
    count = judge_begin(&all[0], options, models, &run, err);
    for (int i = 0; i < count; i++) {
        if (i > 0) {
            all[i] = (struct judgement){
                .path = path, .options = options, .guessed = true};
            judge_read(&all[i], models[i], err);
        }
        if (all[i].calls == NULL)
            continue;
        if (all[i].calls->unread.line == 0)
            judge_assumed(&all[i]);
        else
            judge_unread(&all[i]);
    }
    judge_prefer(all, count);
    chosen = count < 0 ? -1 : judge_agree(path, all, (unsigned)count, err);
    if (chosen >= 0) {
        judge_explain(&all[chosen]);
        judge_unjudged(&all[chosen], &run);
    }
    /* A reading that was cut off may have been the one that counts. */
    if (options->limit != NULL && options->limit->reached != NULL)
        error_set(err, ERROR_CONFIG, "%s: %s", path, options->limit->reached);
    else if (chosen >= 0)
        result = judge_conclude(&all[chosen], ret, err);
    if (result == 0 && run.said[0] != '\0')
        (*ret)->by_model->run_settings = result_text(run.said);
    for (int i = 0; i < count; i++)
        judge_release(&all[i]);
    return result;
}

bool
judge_is_literal(const char *path, const struct analyzer_options *options)
{
    const struct model_ops *models[MODEL_GUESSES_MAX];
    CLEANUP(judge_release)
    struct judgement j = {.path = path, .options = options};
    CLEANUP(guess_free_p) struct guess *guess = NULL;
    struct error ignored;

    return judge_choose(&guess, path, options, models, &ignored) > 0 &&
           judge_read(&j, models[0], &ignored) == 0 && j.calls->reading.literal;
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
            const struct format_ops *format, struct calls *calls,
            struct workload_result **ret, struct error *err)
{
    CLEANUP(judge_release)
    struct judgement j = {
        .path = path, .options = options, .format = format, .calls = calls};

    judge_verdict(&j);
    judge_explain(&j);
    return judge_conclude(&j, ret, err);
}
