/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Counts the retried operations whose second execution would have shown, and so
 * decides what a valid verdict may claim. A result shows it only if executions
 * differ in it: not if it is constant, echoes the request, or follows from an
 * argument.
 */
#include "config.h"

#include "analyzer/calls/access.h"
#include "analyzer/checkers/retries/retries.h"
#include "analyzer/models/registry.h"
#include "analyzer/table/results.h"
#include "base/json-get.h"

/* The first scalars of a request, and as the last one all of them together. */
#define ARGUMENTS_TRIED 8
/* So many equal arguments with equal results are no coincidence. */
#define ARGUMENT_AGREEMENTS_MIN 3

/* Of a function as clients send it: a server may deduplicate 'put' and not
 * 'delete', though both are a 'write' to the model. */
struct function_facts {
    const char *name, *model_name;
    uint64_t first_news;
    bool varies;
    /* Pairs of operations that are equal in an argument, by their results. */
    uint32_t agree[ARGUMENTS_TRIED + 1], differ[ARGUMENTS_TRIED + 1];
    /* Two results of one operation that differ where they need not repeat. */
    const struct result *unstable[2];
    uint32_t acknowledged, opportunities;
};

struct retried {
    const struct table *table;
    struct opportunities *out;
    bool opaque;     /* no model reads the results */
    bool overwrites; /* two executions in a row have the effect of one */
    struct function_facts *functions;
    uint32_t function_count;
    uint32_t retried, answered_twice, count;
    bool reuse_answered, in_effects;
    uint16_t
        error; /* of the last retry after an acknowledgement that had one */
};

static struct function_facts *
facts_of(const struct retried *o, uint32_t op)
{
    return &o->functions[o->table->operations.name[op]];
}

/* Where no field must repeat, all of them count as long as they do repeat. */
static bool
compares_all(const struct retried *o, const struct result *r)
{
    return o->opaque && r->same_news == 0;
}

static void
measure_arguments(const struct retried *o, uint32_t op, uint64_t news,
                  struct map *seen)
{
    const struct table *t = o->table;
    struct function_facts *f = facts_of(o, op);
    struct span args = t->operations.arguments[op];
    uint32_t result = (uint32_t)news >> 1;
    uint64_t all = 0;

    for (uint32_t i = 0; i < args.count; i++) {
        bool last = i + 1 == args.count; /* it is the operation's id */
        uint32_t at = last ? ARGUMENTS_TRIED : i, *earlier;

        if (!last)
            all = all * 1000003 + t->lists[args.first + i];
        if (!last && i >= ARGUMENTS_TRIED)
            continue;
        earlier = map_put(
            seen, (struct id128){(uint64_t)(f - o->functions) << 32 | at,
                                 last ? all : t->lists[args.first + i]});
        if (*earlier != MAP_NONE)
            (*earlier == result ? f->agree : f->differ)[at]++;
        *earlier = result;
    }
}

static void
measure_results(const struct retried *o)
{
    const struct table *t = o->table;
    CLEANUP(map_release) struct map seen = {0};

    for (uint32_t i = 0; i < t->result_count; i++) {
        const struct result *r = &t->results[i];
        uint32_t op = t->answers[r->answer].operation;
        const struct result *first = results_find(t, t->operations.answer[op]);
        uint64_t news = compares_all(o, r) ? r->all_news : r->same_news;
        struct function_facts *f = facts_of(o, op);

        if (compares_all(o, first) && r->all != first->all) {
            f->unstable[0] = first;
            f->unstable[1] = r;
        }
        if (r != first || news == 0)
            continue;
        f->first_news = f->first_news ?: news;
        f->varies |= news != f->first_news;
        if (o->opaque)
            measure_arguments(o, op, news, &seen);
    }
}

static bool
results_tell_executions_apart(const struct function_facts *f)
{
    for (size_t i = 0; i < ARRAY_LEN(f->agree); i++)
        if (f->agree[i] >= ARGUMENT_AGREEMENTS_MIN && f->differ[i] == 0)
            return false;
    return f->varies && f->unstable[0] == NULL;
}

/* Returns whether a retry was answered in a way that can be compared. */
static bool
was_answered_twice(struct retried *o, uint32_t op)
{
    const struct table *t = o->table;
    const struct attempts *a = &t->attempts;
    const struct result *first = results_find(t, t->operations.answer[op]);
    unsigned responses = 0;

    for (uint32_t at = attempt_first(t, op); at != TABLE_NONE;
         at = attempt_next(t, at)) {
        if (a->outcome[at] == OUTCOME_OK)
            responses +=
                first == NULL ||
                results_find(t, a->answer[at])->same_keys == first->same_keys;
        else if (strcmp(t->names[a->error[at]], REMEMBERS_DUPLICATE) == 0)
            responses++;
        else if (a->invoke[at] > t->operations.end[op])
            o->error = a->error[at];
    }
    return responses > 1 && t->operations.outcome[op] == OUTCOME_OK;
}

static void
count_operation(struct retried *o, uint32_t op, bool observed)
{
    const struct table *t = o->table;
    struct function_facts *f = facts_of(o, op);
    bool reuses = operation_same_id(t, op) != TABLE_NONE, twice, shows;
    struct visibility visible = {.in_effects = observed && !o->overwrites};

    f->name = t->names[t->operations.name[op]];
    f->model_name = operation_name(t, op);
    f->acknowledged += !id128_is_zero(t->operations.id[op]) &&
                       t->operations.outcome[op] == OUTCOME_OK;
    if (!reuses && attempt_first(t, op) == t->operations.attempt_last[op])
        return;
    twice = was_answered_twice(o, op);
    visible.in_results = twice && results_tell_executions_apart(f);
    shows =
        results_are_kept(t) ? observed || visible.in_results : twice || reuses;
    if (shows && results_are_kept(t) && t->promises.run)
        moments_count(o->out, op, visible);
    o->reuse_answered |= reuses && t->operations.outcome[op] != OUTCOME_UNKNOWN;
    o->in_effects |= observed;
    o->retried++;
    o->answered_twice += twice;
    o->count += shows;
    f->opportunities += shows;
    if (shows)
        opportunities_add(o->out, PROPERTY_DUPLICATE_EXECUTION,
                          t->operations.invoke[op],
                          t->attempts.invoke[t->operations.attempt_last[op]]);
}

static void
opportunities_describe(const struct retried *o, struct checker_result *entry)
{
    struct strings *untested = xcalloc(1, sizeof(*untested));

    for (const struct function_facts *f = o->functions;
         f < o->functions + o->function_count; f++)
        if (f->acknowledged > 0 && f->opportunities == 0 &&
            results_are_kept(o->table))
            strings_append(untested, f->name);
    if (o->table->remembers.reuse != KEY_REUSE_UNSTATED && !o->reuse_answered)
        strings_append(untested, "reused keys");
    entry->untested = untested;
    entry->details = json_pack("{s:I, s:I}", "retried", (json_int_t)o->retried,
                               "opportunities", (json_int_t)o->count);
}

static void
list_triggers(const struct retried *o)
{
    const struct table *t = o->table;

    for (const struct function_facts *f = o->functions;
         f < o->functions + o->function_count; f++)
        if (f->acknowledged > 0 && results_are_kept(t) &&
            remembers_function(&t->remembers,
                               json_get_text(t->meta, "workload"), f->name))
            moments_list(o->out, f->model_name);
}

static bool
any_is_remembered(const struct retried *o)
{
    const struct table *t = o->table;

    for (const struct function_facts *f = o->functions;
         f < o->functions + o->function_count; f++)
        if (f->name != NULL &&
            remembers_function(&t->remembers,
                               json_get_text(t->meta, "workload"), f->name))
            return true;
    return t->remembers.functions == NULL;
}

static void
explain_lack(struct checker_run *run, const struct retried *o)
{
    if (o->retried == 0)
        checker_not_applicable(run, "no operation id was sent twice");
    else if (!any_is_remembered(o))
        checker_not_applicable(
            run, "'remembers.functions' names no function of this workload");
    else if (o->answered_twice == 0 && o->error != 0)
        checker_not_applicable(run,
                               "retries of acknowledged operations got the "
                               "error '%s' instead of the first result",
                               o->table->names[o->error]);
    else if (o->answered_twice == 0)
        checker_not_applicable(
            run, "no retry was answered with the fields of the first result");
    else
        checker_not_applicable(
            run,
            "%u operations were retried, but no result and no read would show "
            "a second execution (docs/WORKLOADS.md)",
            o->retried);
}

/* Some workloads cannot show a second execution, whatever the system does. They
 * make no promise, and nor do jobs, whose redeliveries can hide one. */
static void
list_property(const struct retried *o, const struct calls *calls)
{
    struct property_count *n = opportunities_list(
        o->out, PROPERTY_DUPLICATE_EXECUTION,
        o->table->promises.retries && !(o->opaque && o->in_effects) &&
            (o->count > 0 || (o->answered_twice == 0 && o->error != 0)));

    if (o->table->promises.imported)
        n->remedy =
            "record retries with their results, and read before and after them";
    /* Other anomalies of the model can hide a second effect. */
    n->by_model = results_are_kept(o->table);
    /* Without a model, a result that the key determines looks the same. An id
     * or a slot whose response was lost shows nowhere. */
    if (calls == NULL
            ? o->opaque && !o->in_effects
            : access_shape(calls) == SHAPE_IDS || calls->model == &model_slots)
        n->text = "one result for all retries";
}

void
opportunities_count(struct checker_run *run, const bool *observed)
{
    const struct table *t = run->table;
    uint32_t count = t->name_count;
    CLEANUP_FREE struct function_facts *functions =
        xcalloc(count, sizeof(*functions));
    struct retried o = {.table = t,
                        .out = run->opportunities,
                        .opaque = results_are_opaque(t),
                        .overwrites =
                            run->calls != NULL &&
                            run->calls->model->access == access_register,
                        .functions = functions,
                        .function_count = count};

    measure_results(&o);
    for (uint32_t op = 0; op < t->operations.count; op++)
        count_operation(&o, op, observed[op]);
    opportunities_describe(&o, &run->finding.entry);
    list_property(&o, run->calls);
    if (t->promises.run)
        list_triggers(&o);
    if (o.count == 0)
        explain_lack(run, &o);
    /* This may be a timestamp, or the very bug. */
    for (const struct function_facts *f = functions; f < functions + count; f++)
        if (f->unstable[0] != NULL && !t->promises.imported &&
            (o.count == 0 || t->remembers.same == NULL))
            checker_not_applicable(
                run,
                "one operation got %s and %s; list the fields that must repeat "
                "in 'remembers: {same: [...]}'",
                f->unstable[0]->text, f->unstable[1]->text);
}
