/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules that make a difference a violation (docs/dev/SOUNDNESS.md).
 *
 * A changed scalar counts only if a replay gives the first value again. That
 * leaves out all that does not follow from the calls: times, terms, statistics,
 * leaders and random ids.
 *
 * Between replicas, the field must have agreed at some time, and the difference
 * must outlast the time to settle. It need not return in a replay, since a
 * fault may have caused it.
 *
 * Across a disturbance, a control must not show it although it lasts as long.
 * Two replays must show it, and one of them after the time to settle. Others
 * may fail to, since a snapshot can hide what the log lacks. An upgrade happens
 * only once, so there the replay must give the old answer.
 *
 * A retry that names another object needs no control, but a replay that does so
 * too.
 */
#include "config.h"

#include "analyzer/rests/diff.h"
#include "analyzer/rests/progress.h"
#include "base/json-get.h"
#include "base/text/quote.h"

constexpr unsigned JUDGE_REPEATS = 2;
/* So many replays without it dismiss a difference, and one more after a repeat.
 */
constexpr unsigned JUDGE_MISSES = 2;
constexpr size_t JUDGE_VALUE_MAX = 300;
constexpr size_t JUDGE_STRING_MAX = 72;

const struct rest_difference *
rests_find(const struct rest_episode *e, const struct rest_field *f,
           enum rest_stage stage)
{
    FOR_EACH (d, e->differences)
        if (d->field == f && d->stage == stage)
            return d;
    return nullptr;
}

struct repeats {
    unsigned count;
    bool waited;
};

static struct repeats
judge_count_repeats(const struct rest_difference *d)
{
    struct repeats all = {};

    FOR_EACH (replay, d->episode->replays) {
        const struct rest_difference *again =
            replay->partial ? nullptr : rests_find(replay, d->field, d->stage);

        all.count += again != nullptr;
        all.waited |= again != nullptr && again->waited;
    }
    return all;
}

unsigned
rests_count_repeats(const struct rest_difference *d)
{
    return judge_count_repeats(d).count;
}

static enum rest_state
judge_dismiss(const char *why, const char **ret_why)
{
    *ret_why = why;
    return DIFFERENCE_DISMISSED;
}

static enum rest_state
judge_replicas(const struct rest_difference *d, const char **ret_why)
{
    unsigned sides = (d->reproduced[0] > 0) + (d->reproduced[1] > 0);

    if (rest_field_is_local(d->field, d->scalar))
        return judge_dismiss(IGNORED_LOCAL, ret_why);
    if (d->scalar && sides < (judge_count_repeats(d).count > 0 ? 2 : 1))
        return judge_dismiss(IGNORED_ARBITRARY, ret_why);
    return d->waited ? DIFFERENCE_CONFIRMED : DIFFERENCE_UNSETTLED;
}

static enum rest_state
judge_disturbed(const struct rest_difference *d, const char **ret_why)
{
    const struct repeats repeats = judge_count_repeats(d);
    bool controlled =
        d->control_ns >= d->answers[1].time_ns - d->episode->began_ns;

    if (d->in_control)
        return judge_dismiss(IGNORED_MOVES, ret_why);
    if ((d->scalar || d->unrepeatable) && d->reproduced[0] < d->replays)
        return judge_dismiss(IGNORED_ARBITRARY, ret_why);
    if (d->control_ns == 0) /* its replays have served another difference */
        return DIFFERENCE_UNTRIED;
    if (d->unrepeatable)
        return controlled && d->waited ? DIFFERENCE_CONFIRMED
                                       : DIFFERENCE_UNSETTLED;
    if (controlled && repeats.count >= JUDGE_REPEATS && repeats.waited)
        return DIFFERENCE_CONFIRMED;
    return d->disturbed_replays >=
                   repeats.count + JUDGE_MISSES + (repeats.count > 0)
               ? judge_dismiss(IGNORED_ONCE, ret_why)
               : DIFFERENCE_UNSETTLED;
}

static enum rest_state
judge_retried(const struct rest_difference *d, const char **ret_why)
{
    unsigned resent = 0;

    FOR_EACH (replay, d->episode->replays)
        resent += !replay->partial && replay->resent;
    if (judge_count_repeats(d).count > 0)
        return DIFFERENCE_CONFIRMED;
    if (resent >= JUDGE_MISSES)
        return judge_dismiss(IGNORED_ONCE, ret_why);
    return d->episode->replay_rested ? DIFFERENCE_UNSETTLED
                                     : DIFFERENCE_UNTRIED;
}

enum rest_state
rests_judge(const struct rest_difference *d, const char **ret_why)
{
    if (json_get_bool(d->read, "mutation"))
        return judge_retried(d, ret_why);
    if (d->stage == STAGE_BEFORE && d->scalar && !d->field->agreed &&
        d->field->differed >= RESTS_LOCAL_MIN)
        return judge_dismiss(IGNORED_LOCAL, ret_why);
    /* The ids of a replay may lead to other reads. */
    if (d->replays == 0 && d->episode->replay_rested)
        return judge_dismiss(IGNORED_ONCE, ret_why);
    if (d->replays == 0)
        return DIFFERENCE_UNTRIED;
    return d->stage == STAGE_BEFORE ? judge_replicas(d, ret_why)
                                    : judge_disturbed(d, ret_why);
}

bool
rests_is_flawed(const struct rest_episode *e)
{
    FOR_EACH (c, e->calls)
        if (!c->settled && json_get_bool(c->call, "mutation"))
            return true;
    return e->resent_early;
}

/* An expiry and a lost object look the same, so an absence speaks only for
 * itself. So does a value that all episodes share, since another may have
 * written it. */
bool
rests_dismiss_field(const struct rest_difference *d)
{
    const char *why;

    if (rests_judge(d, &why) != DIFFERENCE_DISMISSED || !d->scalar)
        return false;
    if (string_is(why, IGNORED_ARBITRARY))
        return (rest_read_is_own(d->read, d->episode) ||
                d->stage == STAGE_BEFORE) &&
               !rests_is_flawed(d->episode);
    return !string_is(why, IGNORED_ONCE);
}

/* What shows without any call was left by earlier episodes, so then a shorter
 * replay proves nothing. */
const struct rest_difference *
rests_find_shortest(const struct rest_difference *d)
{
    const struct rest_difference *best = d;

    FOR_EACH (replay, d->episode->replays) {
        const struct rest_difference *again =
            rests_find(replay, d->field, d->stage);

        if (again != nullptr && replay->calls.count == 0)
            return d;
        if (again != nullptr &&
            replay->calls.count < best->episode->calls.count)
            best = again;
    }
    return best;
}

/* ---- findings ---- */

static int
judge_order_findings(const void *a, const void *b)
{
    const struct rest_finding *x = *(void *const *)a, *y = *(void *const *)b;
    size_t x_calls = x->shortest->episode->calls.count;
    size_t y_calls = y->shortest->episode->calls.count;

    if (x_calls != y_calls)
        return x_calls < y_calls ? -1 : 1;
    if (x->episodes != y->episodes)
        return x->episodes > y->episodes ? -1 : 1;
    return strcmp(x->original->field->name, y->original->field->name);
}

static void
judge_add_finding(struct rest_findings *all, const struct rest_difference *d)
{
    const struct rest_difference *shortest = rests_find_shortest(d);

    FOR_EACH (f, *all) {
        if (f->original->field != d->field)
            continue;
        if (shortest->episode->calls.count < f->shortest->episode->calls.count)
            *f = (struct rest_finding){.original = d, .shortest = shortest};
        return;
    }
    *LIST_NEW(*all) =
        (struct rest_finding){.original = d, .shortest = shortest};
}

/* Returns whether few calls show both, or no episode has 'f' without 'cause'.
 */
static bool
judge_has_cause(const struct rests *r, const struct rest_finding *f,
                const struct rest_finding *cause)
{
    const struct rest_episode *shortest = cause->shortest->episode;
    enum rest_stage stage = f->original->stage;
    const char *why;

    if (shortest->calls.count <= RESTS_ONE_CAUSE_CALLS &&
        rests_find(shortest, f->original->field, stage) != nullptr)
        return true;
    FOR_EACH (e, r->episodes) {
        const struct rest_difference *d =
            rests_find(e, f->original->field, stage);

        if (d != nullptr &&
            rests_find(e, cause->original->field, stage) == nullptr &&
            (e->origin != nullptr ||
             rests_judge(d, &why) != DIFFERENCE_DISMISSED))
            return false;
    }
    return true;
}

struct rest_findings
rests_list_findings(const struct rests *r, enum rest_stage stage)
{
    struct rest_findings all = {}, causes = {};
    const char *why;

    FOR_EACH (e, r->episodes)
        FOR_EACH (d, e->differences)
            if (e->origin == nullptr && d->stage == stage &&
                rests_judge(d, &why) == DIFFERENCE_CONFIRMED)
                judge_add_finding(&all, d);
    FOR_EACH (f, all)
        FOR_EACH (e, r->episodes)
            f->episodes += rests_find(e, f->original->field, stage) != nullptr;
    list_sort(&all.list, judge_order_findings);
    FOR_EACH (f, all) {
        struct rest_finding *same = nullptr;

        FOR_EACH (cause, causes)
            if (same == nullptr && judge_has_cause(r, f, cause))
                same = cause;
        if (same == nullptr)
            *LIST_NEW(causes) = *f;
        else
            strings_add(&same->also, f->original->field->name);
    }
    rest_findings_release(&all);
    return causes;
}

void
rest_findings_release(struct rest_findings *all)
{
    FOR_EACH (f, *all) {
        strings_release(&f->also);
        free(f);
    }
    list_release(&all->list);
}

/* Returns a copy in which no long string crowds out the other values. */
static json_t *
judge_shorten(const json_t *value)
{
    const char *text = json_string_value(value), *key;
    json_t *copy = json_copy((json_t *)value), *item;
    size_t i, len = JUDGE_STRING_MAX / 2;

    json_array_foreach (value, i, item)
        json_array_set_new(copy, i, judge_shorten(item));
    json_object_foreach ((json_t *)value, key, item)
        json_object_set_new(copy, key, judge_shorten(item));
    if (json_string_length(value) <= JUDGE_STRING_MAX)
        return copy;
    while (len > 0 && (text[len] & 0xc0) == 0x80)
        len--;
    json_decref(copy);
    return json_sprintf("%.*s... (%zu bytes)", (int)len, text,
                        json_string_length(value));
}

void
rests_put_json(const json_t *value, struct buf *out)
{
    json_auto_t *shortened = json_is_string(value)
                                 ? json_incref((json_t *)value)
                                 : judge_shorten(value);
    CLEANUP_FREE char *text =
        json_dumps(shortened, JSON_COMPACT | JSON_ENCODE_ANY |
                                  JSON_ENSURE_ASCII | JSON_REAL_PRECISION(15));

    if (text == nullptr)
        buf_puts(out, "nothing");
    else
        buf_printf(out, "%.*s%s", (int)JUDGE_VALUE_MAX, text,
                   strlen(text) > JUDGE_VALUE_MAX ? "..." : "");
}

/* The name says as much as a subject, and often has the method and the path. */
void
rests_put_call(const json_t *call, struct buf *out)
{
    json_auto_t *request = json_copy(json_object_get(call, "request"));
    const json_t *command = json_object_get(request, "command");
    const char *name = json_get_text(call, "name"), *key;
    json_t *value;
    void *next;

    json_object_del(request, "subject");
    json_object_foreach_safe(request, next, key,
                             value) if (json_string_length(value) > 2 &&
                                        strstr(name, json_string_value(value)))
        json_object_del(request, key);
    if (command == nullptr) {
        text_plain(out, name, strlen(name));
        buf_puts(out, " ");
    }
    rests_put_json(command ?: request, out);
}

static void
judge_put_side(const struct rest_difference *d, unsigned side, struct buf *out)
{
    const json_t *response = d->answers[side].response;

    if (string_is(rest_field_path(d->field), DIFF_STATUS) &&
        json_object_get(response, "error") == nullptr)
        buf_puts(out, "success with ");
    rests_put_json(d->values[side], out);
    buf_printf(out, " on n%u", d->answers[side].node + 1);
}

void
rests_describe(const struct rest_difference *d, struct buf *out)
{
    bool lists = json_is_array(d->values[0]) && json_is_array(d->values[1]);
    const char *name = d->field->operation->name;

    text_plain(out, name, strlen(name));
    buf_printf(out, " differs in '%s'%s: ", rest_field_path(d->field),
               lists ? ", by these items" : "");
    judge_put_side(d, 0, out);
    buf_puts(out, ", but ");
    judge_put_side(d, 1, out);
    if (d->disturbance == nullptr)
        return;
    buf_puts(out, " after ");
    text_plain(out, d->disturbance, strlen(d->disturbance));
    if (d->stage == STAGE_RESENT)
        buf_printf(out, "%sretries with the same keys",
                   d->disturbance[0] == '\0' ? "" : " and ");
}
