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
 * Two replays must show it, and one of them after the time to settle. An
 * upgrade happens only once, so there the replay must give the old answer.
 */
#include "config.h"

#include "analyzer/rests/progress.h"
#include "base/json-get.h"
#include "base/text/quote.h"

constexpr unsigned JUDGE_REPEATS = 2;
constexpr size_t JUDGE_VALUE_MAX = 240;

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
    return repeats.count < d->disturbed_replays
               ? judge_dismiss(IGNORED_ONCE, ret_why)
               : DIFFERENCE_UNSETTLED;
}

enum rest_state
rests_judge(const struct rest_difference *d, const char **ret_why)
{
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
    list_sort(&all.list, judge_order_findings);
    FOR_EACH (f, all) {
        struct rest_finding *same = nullptr;

        FOR_EACH (cause, causes)
            if (same == nullptr &&
                cause->shortest->episode->calls.count <=
                    RESTS_ONE_CAUSE_CALLS &&
                rests_find(cause->shortest->episode, f->original->field, stage))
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

void
rests_put_json(const json_t *value, struct buf *out)
{
    CLEANUP_FREE char *text =
        json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY | JSON_ENSURE_ASCII |
                              JSON_REAL_PRECISION(15));

    if (text == nullptr)
        buf_puts(out, "nothing");
    else
        buf_printf(out, "%.*s%s", (int)JUDGE_VALUE_MAX, text,
                   strlen(text) > JUDGE_VALUE_MAX ? "..." : "");
}

void
rests_describe(const struct rest_difference *d, struct buf *out)
{
    bool lists = json_is_array(d->values[0]) && json_is_array(d->values[1]);
    const char *name = d->field->operation->name;

    text_plain(out, name, strlen(name));
    buf_printf(out, " differs in '%s'%s: ", rest_field_path(d->field),
               lists ? ", by these items" : "");
    rests_put_json(d->values[0], out);
    buf_printf(out, " on n%u, but ", d->answers[0].node + 1);
    rests_put_json(d->values[1], out);
    buf_printf(out, " on n%u", d->answers[1].node + 1);
    if (d->disturbance == nullptr)
        return;
    buf_puts(out, " after ");
    text_plain(out, d->disturbance, strlen(d->disturbance));
    if (d->stage == STAGE_RESENT)
        buf_printf(out, "%sretries with the same keys",
                   d->disturbance[0] == '\0' ? "" : " and ");
}
