/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The checkers of the workload "api". Three report the differences that
 * analyzer/rests.h confirms, and api_reach says how much was tested.
 */
#include "config.h"

#include <sys/param.h>

#include "analyzer/checkers/checker.h"
#include "analyzer/rests.h"
#include "base/json-get.h"
#include "base/text/quote.h"

/* A witness lists the calls of an episode that has no more. */
constexpr size_t API_CALLS_LISTED = 12;
/* The verdict names so many of each list, and analysis.json has all. */
constexpr size_t API_NAMED_MAX = 3;
constexpr size_t API_REASON_MAX = 90;

static void
api_put_plain(struct buf *out, const char *before, const char *text)
{
    buf_puts(out, before);
    text_plain(out, text, strlen(text));
}

static void
api_put_acceptance(struct buf *out, const struct rest_finding *f)
{
    json_auto_t *fields = json_pack("[s]", f->original->field->name);
    CLEANUP_FREE char *list = nullptr;

    FOR_EACH (name, f->also)
        json_array_append_new(fields, json_string(name));
    list = json_dumps(fields, JSON_ENSURE_ASCII);
    buf_printf(out,
               "\nif that is by design, add to system.yaml: "
               "api: {volatile: %s}",
               list ?: "[]");
}

static struct result_witness *
api_witness(const struct checker_ops *ops, const struct rest_finding *f)
{
    const struct rest_difference *d = f->shortest;
    const struct rest_episode *e = d->episode;
    CLEANUP(buf_release) struct buf text = {.max = 2 * WITNESS_TEXT_MAX};
    bool listed = e->calls.count <= API_CALLS_LISTED;
    struct result_witness *w;

    rests_describe(d, &text);
    if (!listed)
        buf_printf(&text, "\nit follows the %zu calls with the prefix %s",
                   e->calls.count, e->name);
    for (size_t i = 0; listed && i < e->calls.count; i++) {
        buf_puts(&text, "\n  ");
        rests_put_call(e->calls.items[i]->call, &text);
    }
    buf_puts(&text, "\n  the read: ");
    rests_put_call(d->read, &text);
    if (e->scripts[d->stage] != nullptr)
        api_put_plain(&text, "\nscript in the bundle: ", e->scripts[d->stage]);
    api_put_acceptance(&text, f);
    w = result_witness_new(ops->anomalies[0].id, buf_text(&text));
    w->shape = result_text(d->field->name);
    w->key = result_text(e->name);
    w->events.present = true;
    for (size_t i = 0; listed && i < e->calls.count; i++)
        event_list_add(&w->events, e->calls.items[i]->event);
    event_list_add(&w->events, d->answers[0].event);
    event_list_add(&w->events, d->answers[1].event);
    return w;
}

/* Adds the workload's parameters that play only these calls, for a shrink. A
 * difference that no replay showed may need any of the episodes before it. */
static void
api_add_replay(struct checker_result *entry, const struct checker_ops *ops,
               const struct rest_finding *f)
{
    const struct rest_episode *e = f->shortest->episode;
    json_auto_t *calls = json_array();
    CLEANUP_FREE char *signature =
        xasprintf("%s: %s", ops->name, f->original->field->name);

    FOR_EACH (c, e->calls)
        json_array_append(calls, json_object_get(c->call, "n"));
    if (json_array_size(calls) == 0 || rests_count_repeats(f->original) == 0)
        return;
    if (entry->details == nullptr)
        entry->details = json_pack("{s:{}}", RESTS_REPLAYS);
    json_object_set_new(json_object_get(entry->details, RESTS_REPLAYS),
                        signature,
                        json_pack("{s:I, s:O}", "sequence", (json_int_t)e->seed,
                                  "calls", calls));
}

/* One dismissed difference speaks for the others of its field. */
static const struct rest_difference *
api_find_undecided(const struct rests *r, enum rest_stage stage)
{
    CLEANUP(counts_release) struct counts decided = {};
    const char *why;

    for (unsigned pass = 0; pass < 2; pass++)
        FOR_EACH (e, r->episodes)
            FOR_EACH (d, e->differences) {
                if (e->origin != nullptr || d->stage != stage)
                    continue;
                if (rests_judge(d, &why) >= DIFFERENCE_DISMISSED)
                    counts_add(&decided, d->field->name, 1);
                else if (pass == 1 && counts_get(&decided, d->field->name) == 0)
                    return d;
            }
    return nullptr;
}

static void
api_check_stage(struct checker_run *run, const struct checker_ops *ops,
                enum rest_stage stage, const char *lack)
{
    const struct rests *r = run->table->rests;
    CLEANUP(rest_findings_release)
    struct rest_findings all = rests_list_findings(r, stage);
    const struct rest_difference *open = api_find_undecided(r, stage);
    CLEANUP(buf_release) struct buf text = {.max = WITNESS_TEXT_MAX};
    bool blind = all.count == 0 && !rests_see_calls(r), compared = false;

    FOR_EACH (c, r->comparisons) {
        if (c->stage != stage || blind || !c->episode->seen)
            continue;
        compared = true;
        opportunities_add(run->opportunities, run->property, c->from, c->to);
    }
    FOR_EACH (f, all) {
        const struct result_witness *w =
            LIST_ADD(run->finding.entry.witnesses, api_witness(ops, f));

        api_add_replay(&run->finding.entry, ops, f);
        if (checker_violation(run, "%s", w->text))
            for (size_t i = 0; i < w->events.count; i++)
                witness_event(run, (uint32_t)w->events.items[i]);
    }
    if (open != nullptr) {
        rests_describe(open, &text);
        checker_unknown(run, "a difference could not be tried again: %s",
                        buf_text(&text));
    }
    if (!compared)
        checker_not_applicable(
            run, "%s", blind ? "no read showed an effect of a mutation" : lack);
}

extern const struct checker_ops checker_api_replicas_ops,
    checker_api_durability_ops, checker_api_retries_ops;

static void
api_replicas_check(struct checker_run *run)
{
    api_check_stage(run, &checker_api_replicas_ops, STAGE_BEFORE,
                    "no two replicas answered the same read");
}

static void
api_durability_check(struct checker_run *run)
{
    api_check_stage(run, &checker_api_durability_ops, STAGE_AFTER,
                    "no reads were compared across a restart or an action");
}

static void
api_retries_check(struct checker_run *run)
{
    api_check_stage(run, &checker_api_retries_ops, STAGE_RESENT,
                    "no mutation with an idempotency key was sent again");
}

/* ---- the reach ---- */

static const char *
api_commonest_error(const struct rest_operation *op)
{
    const struct named_count *most = nullptr;

    if (op == nullptr)
        return "not drawn";
    FOR_EACH (error, op->errors)
        if (most == nullptr || error->value > most->value)
            most = error;
    return most == nullptr ? "no response" : most->name;
}

/* Returns {OPERATION: its most frequent error}, with those first that were
 * sent. */
static json_t *
api_list_unreached(const struct rests *r)
{
    json_t *all = json_object(), *name;
    size_t i;

    for (unsigned pass = 0; pass < 2; pass++)
        json_array_foreach (json_object_get(r->api, "operations"), i, name) {
            const struct rest_operation *op =
                DICT_GET(r->operations, json_string_value(name));

            if (pass == 0 ? op != nullptr && op->succeeded == 0 : op == nullptr)
                json_object_set_new(all, json_string_value(name),
                                    json_string(api_commonest_error(op)));
        }
    return all;
}

/* Returns {FIELD: why}. */
static json_t *
api_list_ignored(const struct rests *r)
{
    json_t *all = json_object();
    const char *why;

    FOR_EACH (e, r->episodes)
        FOR_EACH (d, e->differences)
            if (e->origin == nullptr &&
                rests_judge(d, &why) == DIFFERENCE_DISMISSED)
                json_object_set_new(all, d->field->name, json_string(why));
    FOR_EACH (f, r->fields)
        if (f->ignored != nullptr && json_object_get(all, f->name) == nullptr)
            json_object_set_new(all, f->name, json_string(f->ignored));
    return all;
}

static void
api_put_list(struct buf *out, const char *title, json_t *all)
{
    size_t named = 0;
    const char *name;
    json_t *why;

    json_object_foreach (all, name, why) {
        if (named == API_NAMED_MAX) {
            buf_printf(out, " and %zu more", json_object_size(all) - named);
            break;
        }
        api_put_plain(out, named++ == 0 ? title : ", ", name);
        buf_puts(out, " (");
        text_plain(out, json_string_value(why) ?: "",
                   MIN(json_string_length(why), API_REASON_MAX));
        buf_puts(out, ")");
    }
}

static bool
api_has_begun(const struct table *t)
{
    return t->rests != nullptr && t->rests->api != nullptr;
}

static void
api_reach_check(struct checker_run *run)
{
    const struct rests *r = run->table->rests;
    json_t *unreached = api_list_unreached(r), *ignored = api_list_ignored(r);
    json_t *left_out = json_object_get(r->api, "left_out");
    size_t count = json_array_size(json_object_get(r->api, "operations"));
    size_t reached = count - json_object_size(unreached);
    CLEANUP(buf_release) struct buf note = {.max = WITNESS_TEXT_MAX};

    buf_printf(&note, "%zu of %zu operations of the API succeeded", reached,
               count);
    api_put_list(&note, "; never succeeded: ", unreached);
    api_put_list(&note, "; left out unless 'api.allow' names them: ", left_out);
    api_put_list(&note, "; ignored: ", ignored);
    if (json_object_size(left_out) > API_NAMED_MAX ||
        count - reached > API_NAMED_MAX ||
        json_object_size(ignored) > API_NAMED_MAX)
        buf_puts(&note, "; analysis.json lists all");
    run->finding.entry.details = json_pack(
        "{s:s, s:I, s:I, s:I, s:o, s:O*, s:o}", "note", buf_text(&note),
        "operations", (json_int_t)count, "succeeded", (json_int_t)reached,
        "sequences", (json_int_t)r->episodes.count, "never_succeeded",
        unreached, "left_out", left_out, "ignored", ignored);
}

#define API_PROPERTY_FLAGS                                                     \
    (PROPERTY_OF_DATA | PROPERTY_MAJOR | PROPERTY_COUNTED_IN_CHECK)

const struct checker_ops checker_api_replicas_ops = {
    .name = "api_replicas",
    .description = "replicas give the same responses",
    .model = RESTS_MODEL,
    .expects = "Once the load rests, all replicas give the same response to "
               "the same read.",
    .kind = CHECKER_DATA,
    .property = {.id = "api_replicas",
                 .text = "same responses on all replicas",
                 .reason = "no replicas were compared",
                 .remedy = "let each replica answer reads",
                 .flags = API_PROPERTY_FLAGS | PROPERTY_NEEDS_PEERS},
    .anomalies = {{.id = "replicas-differ",
                   .signature = "replicas differ",
                   .name = "replica divergence",
                   .rank = RANK_CAUSE}},
    .check = api_replicas_check,
};

const struct checker_ops checker_api_durability_ops = {
    .name = "api_durability",
    .description = "a restart or an action changes no response",
    .model = RESTS_MODEL,
    .expects = "A read gets the same response before and after a restart, an "
               "action or an upgrade.",
    .kind = CHECKER_DATA,
    .property = {.id = "api_durability",
                 .text = "same responses after a restart",
                 .reason = "no reads were compared across a restart",
                 .remedy = "add a kill or a power cut",
                 .flags = API_PROPERTY_FLAGS},
    .anomalies = {{.id = "not-durable",
                   .signature = "changed",
                   .name = "state that is not durable",
                   .rank = RANK_CAUSE}},
    .check = api_durability_check,
};

const struct checker_ops checker_api_retries_ops = {
    .name = "api_retries",
    .description = "a retry under its idempotency key changes no response",
    .model = RESTS_MODEL,
    .expects = "An acknowledged mutation has no effect when it is sent again "
               "with its idempotency key.",
    .kind = CHECKER_DATA,
    .property = {.id = "api_retries",
                 .text = "same responses after retries",
                 .reason = "no mutation was sent again",
                 .remedy = "declare the API's idempotency key",
                 .flags = PROPERTY_OF_DATA | PROPERTY_OPTIONAL |
                          PROPERTY_COUNTED_IN_CHECK},
    .anomalies = {{.id = "retry-has-effect",
                   .signature = "changed",
                   .name = "duplicate execution",
                   .rank = RANK_CAUSE}},
    .check = api_retries_check,
};

const struct checker_ops checker_api_reach_ops = {
    .name = "api_reach",
    .description =
        "says which operations never succeeded, and what was ignored",
    .model = RESTS_MODEL,
    .expects = "Each operation of the API succeeds at least once; the verdict "
               "names the others, and does not fail for them.",
    .applies = api_has_begun,
    .never_invalid = true,
    .kind = CHECKER_DATA,
    .claims_nothing = true,
    .check = api_reach_check,
};
