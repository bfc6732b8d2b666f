/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reading a schedule: the tree of blocks becomes a list of tracks.
 *
 * Happy path: budgets first, then block by block; a block's part of the window
 * and its timing go down to the blocks in it.
 *
 * Failure modes: whatever a person may write wrongly is ERROR_CONFIG with the
 * key; a fault that could never fit the budgets is found before planning.
 */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "base/json-get.h"
#include "base/params.h"
#include "nemesis/fault/scope.h"
#include "nemesis/plan/budget.h"
#include "nemesis/plan/schedule-internal.h"

/* What a block hands down. */
struct block {
    int64_t begin_ns, until_ns; /* its part of the window */
    int64_t interval_ns;
    double jitter;
    unsigned depth;
};

/* ---- one fault ---- */

/* "2s", ["1s","3s"] or "end". */
static int
schedule_read_duration(struct schedule_entry *e, const json_t *entry,
                       struct error *err)
{
    const json_t *value = json_object_get(entry, "duration");
    int64_t *bounds[] = {&e->duration_min_ns, &e->duration_max_ns};

    e->fault.to_end =
        value == NULL ? e->fault.until != NULL : json_string_is(value, "end");
    if (value == NULL || e->fault.to_end)
        return 0;
    for (size_t i = 0; i < ARRAY_LEN(bounds); i++) {
        const json_t *text =
            json_is_array(value) ? json_array_get(value, i) : value;

        if (!json_is_string(text) ||
            !duration_parse(json_string_value(text), bounds[i]))
            return error_key(
                err, "duration",
                "duration must be like \"2s\" or [\"1s\",\"3s\"], or \"end\"");
    }
    if (json_is_array(value) && json_array_size(value) != 2)
        return error_key(err, "duration",
                         "duration must be one duration or two");
    if (e->duration_min_ns < NS_PER_MS ||
        e->duration_max_ns < e->duration_min_ns)
        return error_key(err, "duration",
                         "duration must be at least 1 ms, and the second of "
                         "two not shorter than the first");
    return 0;
}

/* The entry without the keys of the schedule. */
static json_t *
schedule_read_params(const json_t *entry)
{
    static const char *const keys[] = {"fault", "target",  "weight", "duration",
                                       "at",    "on",      "until",  "label",
                                       "wait",  "optional"};
    json_t *params = json_deep_copy(entry);

    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        json_object_del(params, keys[i]);
    return params;
}

static int
schedule_wrap_item(struct error *err, const char *list, size_t index)
{
    error_wrap(err, "%s[%zu]", list, index);
    error_at_index(err, index);
    return error_at(err, list);
}

/* Reads "wait" and "optional" of an entry, or of the whole schedule. */
static int
schedule_read_patience(const json_t *json, struct plan_entry *e,
                       struct error *err)
{
    const json_t *optional = json_object_get(json, "optional");

    if (optional != NULL && !json_is_boolean(optional))
        return error_key(err, "optional", "optional must be true or false");
    if (optional != NULL)
        e->required = json_is_false(optional);
    e->has_wait |= json_object_get(json, "wait") != NULL;
    if (params_duration(json, "wait", &e->wait_ns, err) < 0)
        return -1;
    e->wait_ns -= e->wait_ns % NS_PER_MS;
    return 0;
}

static enum track_kind
entry_kind(const json_t *entry)
{
    if (json_object_get(entry, "on") != NULL)
        return TRACK_ON;
    return json_object_get(entry, "at") != NULL ? TRACK_AT : TRACK_MIX;
}

/* Fills *e, which must be released also on failure; its durations are the
 * default. */
static int
schedule_read_entry(const struct planner *p, const json_t *entry,
                    struct schedule_entry *e, struct error *err)
{
    struct plan_entry *fault = &e->fault;

    e->weight = 1;
    fault->required = true;
    if (!json_is_object(entry))
        return error_set(err, ERROR_CONFIG, "not an object");
    fault->params = schedule_read_params(entry);
    if (plan_entry_read(entry, &p->plan, fault, err) < 0 ||
        params_number(entry, "weight", 0.001, 1e6, &e->weight, err) < 0 ||
        schedule_read_duration(e, entry, err) < 0 ||
        schedule_read_patience(p->schedule, fault, err) < 0 ||
        schedule_read_patience(entry, fault, err) < 0 ||
        fault_check_params(fault->ops, fault->params, err) < 0)
        return -1;
    fault->required &= entry_kind(entry) != TRACK_MIX;
    fault->essential =
        fault->required && json_object_get(entry, "optional") != NULL;
    return plan_check_fit(&p->plan, fault, err);
}

/* A new entry behind the others; NULL: there are too many. */
static struct schedule_entry *
schedule_add_entry(struct planner *p, int64_t duration_ns, struct error *err)
{
    struct schedule_entry *e;

    if (p->entry_count == SCHEDULE_ENTRIES_MAX) {
        error_set(err, ERROR_CONFIG, "more than %d faults",
                  SCHEDULE_ENTRIES_MAX);
        return NULL;
    }
    if (p->entries == NULL) /* most of it stays untouched */
        p->entries = xrealloc(NULL, SCHEDULE_ENTRIES_MAX * sizeof(*p->entries));
    e = &p->entries[p->entry_count++];
    *e = (struct schedule_entry){.duration_min_ns = duration_ns,
                                 .duration_max_ns = duration_ns};
    return e;
}

/* ---- tracks ---- */

static struct track *
schedule_add_track(struct planner *p, const struct block *b, int64_t from_ns,
                   enum track_kind kind, struct error *err)
{
    struct track *t;

    if (p->track_count == SCHEDULE_TRACKS_MAX) {
        error_set(err, ERROR_CONFIG, "more than %d tracks",
                  SCHEDULE_TRACKS_MAX);
        return NULL;
    }
    if (p->tracks == NULL)
        p->tracks = xrealloc(NULL, SCHEDULE_TRACKS_MAX * sizeof(*p->tracks));
    t = &p->tracks[p->track_count++];
    *t = (struct track){.kind = kind,
                        .from_ns = from_ns,
                        .until_ns = b->until_ns,
                        .interval_ns = b->interval_ns,
                        .jitter = b->jitter,
                        .first = p->entry_count,
                        .next_ns = from_ns};
    return t;
}

/* "at": "12s" or a list of such; one entry for each. */
static int
schedule_read_at(struct planner *p, const struct block *b, const json_t *entry,
                 struct error *err)
{
    const json_t *at = json_object_get(entry, "at");
    size_t count = json_is_array(at) ? json_array_size(at) : 1;

    if (json_object_get(entry, "weight") != NULL)
        return error_key(err, "at", "at: leave out 'weight'");
    if (count > SCHEDULE_LIST_MAX)
        return error_key(err, "at", "at: more than %d times",
                         SCHEDULE_LIST_MAX);
    for (size_t i = 0; i < count; i++) {
        const json_t *one = json_is_array(at) ? json_array_get(at, i) : at;
        struct schedule_entry *e = schedule_add_entry(p, 2 * NS_PER_S, err);

        if (e == NULL || schedule_read_entry(p, entry, e, err) < 0)
            return -1;
        if (!json_is_string(one) ||
            !duration_parse(json_string_value(one), &e->at_ns))
            return error_key(
                err, "at",
                "at must be a duration like \"12s\", or a list of them");
        e->at_ns += b->begin_ns;
    }
    return 0;
}

/* With "on", "at" is the time from which the trigger listens. */
static int
schedule_read_listening(const struct block *b, int64_t from_ns,
                        const json_t *entry, struct schedule_entry *e,
                        struct error *err)
{
    e->at_ns = from_ns - b->begin_ns;
    if (params_duration(entry, "at", &e->at_ns, err) < 0)
        return -1;
    e->at_ns += b->begin_ns;
    return 0;
}

/* One node has no peers: what would cut it off from them is left out. */
static bool
schedule_is_void(const struct plan *plan, const json_t *entry)
{
    const char *name = json_get_string(entry, "fault");
    const struct fault_ops *ops = name == NULL ? NULL : fault_find(name);

    return plan_target_count(plan) == 1 && ops != NULL && ops->cuts_nodes_apart;
}

static int
schedule_check_void(const struct plan *plan, const json_t *faults,
                    struct error *err)
{
    size_t index, count = 0;
    json_t *entry;

    json_array_foreach ((json_t *)faults, index, entry)
        count += schedule_is_void(plan, entry);
    if (count == 0 || count < json_array_size(faults))
        return 0;
    return error_set(err, ERROR_CONFIG,
                     "one node has no peers that it could be cut off from; the "
                     "nemesis 'node-outages' has other faults");
}

/* The entries of 'faults' of one kind, on a track of their own. */
static int
schedule_read_list(struct planner *p, const struct block *b,
                   const json_t *faults, enum track_kind kind, int64_t from_ns,
                   int64_t duration_ns, struct error *err)
{
    struct track *t = schedule_add_track(p, b, from_ns, kind, err);
    size_t index;
    json_t *entry;

    if (t == NULL)
        return -1;
    json_array_foreach ((json_t *)faults, index, entry) {
        struct schedule_entry *e;
        int result;

        if ((entry_kind(entry) != kind && kind != TRACK_IN_TURN) ||
            schedule_is_void(&p->plan, entry))
            continue;
        if (kind == TRACK_AT) {
            result = schedule_read_at(p, b, entry, err);
        } else {
            e = schedule_add_entry(p, duration_ns, err);
            result = e == NULL ? -1 : schedule_read_entry(p, entry, e, err);
            if (result == 0 && kind == TRACK_ON)
                result = schedule_read_listening(b, from_ns, entry, e, err);
        }
        if (result < 0)
            return schedule_wrap_item(err, "faults", index);
    }
    t->count = p->entry_count - t->first;
    if (t->count == 0)
        p->track_count--;
    return 0;
}

static int
schedule_check_list(const json_t *list, const char *key, struct error *err)
{
    if (json_is_array(list) && json_array_size(list) <= SCHEDULE_LIST_MAX)
        return 0;
    return error_key(err, key, "%s must be a list of at most %d entries", key,
                     SCHEDULE_LIST_MAX);
}

static int
schedule_read_faults(struct planner *p, const struct block *b, int64_t from_ns,
                     const json_t *block, struct error *err)
{
    const json_t *faults = json_object_get(block, "faults");

    if (faults == NULL)
        return 0;
    if (schedule_check_list(faults, "faults", err) < 0 ||
        schedule_check_void(&p->plan, faults, err) < 0 ||
        schedule_read_list(p, b, faults, TRACK_MIX, from_ns, 2 * NS_PER_S,
                           err) < 0 ||
        schedule_read_list(p, b, faults, TRACK_AT, from_ns, 2 * NS_PER_S, err) <
            0)
        return -1;
    return schedule_read_list(p, b, faults, TRACK_ON, from_ns, 2 * NS_PER_S,
                              err);
}

/* A, B, A, B ..., each for a period; one alone for half of each. */
static int
schedule_read_flip_flop(struct planner *p, const struct block *b,
                        int64_t from_ns, const json_t *block, struct error *err)
{
    static const char *const keys[] = {"period", "faults", NULL};
    const json_t *flip = json_object_get(block, "flip_flop");
    const json_t *faults = json_object_get(flip, "faults");
    struct block inner = *b;
    int64_t duration_ns;
    size_t index;
    json_t *entry;

    if (flip == NULL)
        return 0;
    inner.interval_ns = 10 * NS_PER_S;
    inner.jitter = 0;
    if (params_check_keys(flip, keys, err) < 0 ||
        params_duration(flip, "period", &inner.interval_ns, err) < 0 ||
        schedule_check_list(faults, "faults", err) < 0)
        return error_wrap_key(err, "flip_flop");
    if (inner.interval_ns < 100 * NS_PER_MS)
        return error_key(err, "flip_flop",
                         "flip_flop: period must be at least 100 ms");
    json_array_foreach ((json_t *)faults, index, entry) {
        if (entry_kind(entry) != TRACK_MIX ||
            json_object_get(entry, "weight") != NULL)
            return error_key(
                err, "flip_flop",
                "flip_flop: faults[%zu]: leave out 'at', 'on' and 'weight'",
                index);
    }
    duration_ns = json_array_size(faults) == 1 ? inner.interval_ns / 2
                                               : inner.interval_ns;
    if (schedule_read_list(p, &inner, faults, TRACK_IN_TURN, from_ns,
                           duration_ns, err) < 0)
        return error_wrap_key(err, "flip_flop");
    return 0;
}

/* The same fault on one node after the other. */
static int
schedule_read_stagger(struct planner *p, const struct block *b, int64_t from_ns,
                      const json_t *block, struct error *err)
{
    static const char *const orders[] = {"drawn", "given", NULL};
    const json_t *stagger = json_object_get(block, "stagger");
    const char *target = "all";
    struct target_spec spec;
    unsigned order = 0;
    struct track *t;

    if (stagger == NULL)
        return 0;
    t = schedule_add_track(p, b, from_ns, TRACK_ROUND, err);
    if (t == NULL)
        return -1;
    t->step_ns = 3 * NS_PER_S;
    if (params_duration(stagger, "step", &t->step_ns, err) < 0 ||
        params_choice(stagger, "order", orders, &order, err) < 0 ||
        params_string(stagger, "target", &target, err) < 0 ||
        scope_parse(target, &p->plan.layout, p->plan.node_count, &spec, err) <
            0)
        return error_wrap_key(err, "stagger");
    if (spec.kind == TARGET_ALL && spec.shards == SHARDS_ALL)
        spec.nodes = target_scope(&spec, p->plan.node_count);
    else if (spec.kind != TARGET_NODES)
        return error_key(
            err, "stagger",
            "stagger: target must be all or a list of nodes, not '%s'", target);
    if (t->step_ns < 100 * NS_PER_MS || entry_kind(stagger) != TRACK_MIX ||
        json_object_get(stagger, "weight") != NULL)
        return error_key(err, "stagger",
                         "stagger: the step must be at least 100 ms; leave out "
                         "'at', 'on' and 'weight'");
    t->drawn_order = order == 0;
    for (unsigned i = 0; i < p->plan.node_count; i++) {
        struct schedule_entry *e;
        json_t *copy;
        int result;

        if (!(spec.nodes >> i & 1))
            continue;
        copy = json_copy((json_t *)stagger);
        json_object_set_new(copy, "target", json_sprintf("n%u", i + 1));
        json_object_del(copy, "step");
        json_object_del(copy, "order");
        e = schedule_add_entry(p, 2 * NS_PER_S, err);
        result = e == NULL ? -1 : schedule_read_entry(p, copy, e, err);
        json_decref(copy);
        if (result < 0)
            return error_wrap_key(err, "stagger");
    }
    t->count = p->entry_count - t->first;
    return 0;
}

/* ---- blocks ---- */

static int schedule_read_block(struct planner *p, const struct block *outer,
                               const json_t *block, struct error *err);

static int
schedule_read_tracks(struct planner *p, const struct block *b,
                     const json_t *block, struct error *err)
{
    const json_t *tracks = json_object_get(block, "tracks");
    size_t index;
    json_t *track;

    if (tracks == NULL)
        return 0;
    if (schedule_check_list(tracks, "tracks", err) < 0)
        return -1;
    json_array_foreach ((json_t *)tracks, index, track) {
        if (json_object_get(track, "length") != NULL) {
            error_key(err, "length", "length: only phases have one");
            return schedule_wrap_item(err, "tracks", index);
        }
        if (schedule_read_block(p, b, track, err) < 0)
            return schedule_wrap_item(err, "tracks", index);
    }
    return 0;
}

static int
schedule_read_phases(struct planner *p, const struct block *b,
                     const json_t *block, struct error *err)
{
    const json_t *phases = json_object_get(block, "phases");
    struct block phase = *b;
    size_t index;
    json_t *object;

    if (phases == NULL)
        return 0;
    if (schedule_check_list(phases, "phases", err) < 0)
        return -1;
    json_array_foreach ((json_t *)phases, index, object) {
        int64_t length_ns = 0;

        if (params_duration(object, "length", &length_ns, err) < 0)
            return schedule_wrap_item(err, "phases", index);
        if (length_ns <= 0 && index + 1 < json_array_size(phases)) {
            error_key(err, "length",
                      "length must be given, except for the last phase");
            return schedule_wrap_item(err, "phases", index);
        }
        phase.until_ns =
            length_ns <= 0 ? b->until_ns : phase.begin_ns + length_ns;
        if (phase.until_ns > b->until_ns)
            phase.until_ns = b->until_ns; /* a shorter window ends it */
        if (schedule_read_block(p, &phase, object, err) < 0)
            return schedule_wrap_item(err, "phases", index);
        phase.begin_ns += length_ns;
    }
    return 0;
}

/* "interval", or "rate" as faults per minute. */
static int
schedule_read_interval(struct block *b, const json_t *block, struct error *err)
{
    double rate = 0;

    if (params_duration(block, "interval", &b->interval_ns, err) < 0 ||
        params_number(block, "rate", 0.01, 600, &rate, err) < 0 ||
        params_number(block, "jitter", 0, 1, &b->jitter, err) < 0)
        return -1;
    if (rate > 0 && json_object_get(block, "interval") != NULL)
        return error_key(err, "rate", "give 'rate' or 'interval', not both");
    if (rate > 0)
        b->interval_ns = (int64_t)(60 * (double)NS_PER_S / rate);
    if (b->interval_ns < 100 * NS_PER_MS)
        return error_key(err, "interval", "interval must be at least 100 ms");
    return 0;
}

static int
schedule_read_block(struct planner *p, const struct block *outer,
                    const json_t *block, struct error *err)
{
    static const char *const keys[] = {
        "name", "length", "start_after", "interval", "rate", "jitter", "faults",
        "tracks", "phases", "stagger", "flip_flop",
        /* of the whole schedule */
        "max_concurrent", "budget", "beyond_budget", "share_nodes", "wait",
        "optional", NULL};
    static const char *const inner_keys[] = {
        "name",   "length", "start_after", "interval", "rate",      "jitter",
        "faults", "tracks", "phases",      "stagger",  "flip_flop", NULL};
    bool top = outer->depth == 0;
    struct block b = *outer;
    int64_t start_after_ns = top ? 3 * NS_PER_S : 0;
    const char *name;

    if (++b.depth > SCHEDULE_DEPTH_MAX)
        return error_set(err, ERROR_CONFIG, "more than %d blocks in blocks",
                         SCHEDULE_DEPTH_MAX);
    if (params_check_keys(block, top ? keys : inner_keys, err) < 0 ||
        params_string(block, "name", &name, err) < 0 ||
        params_duration(block, "start_after", &start_after_ns, err) < 0 ||
        schedule_read_interval(&b, block, err) < 0)
        return -1;
    if (top && json_object_get(block, "length") != NULL)
        return error_key(err, "length", "length: only phases have one");
    start_after_ns -= start_after_ns % NS_PER_MS;
    if (schedule_read_faults(p, &b, b.begin_ns + start_after_ns, block, err) <
            0 ||
        schedule_read_flip_flop(p, &b, b.begin_ns + start_after_ns, block,
                                err) < 0 ||
        schedule_read_stagger(p, &b, b.begin_ns + start_after_ns, block, err) <
            0)
        return -1;
    b.begin_ns +=
        json_object_get(block, "start_after") == NULL ? 0 : start_after_ns;
    if (schedule_read_tracks(p, &b, block, err) < 0)
        return -1;
    return schedule_read_phases(p, &b, block, err);
}

static int
schedule_check_names(const struct planner *p, struct error *err)
{
    json_auto_t *labels = json_object();

    for (size_t i = 0; i < p->entry_count; i++)
        json_object_set_new(labels, p->entries[i].fault.label, json_true());
    for (size_t i = 0; i < p->entry_count; i++)
        if (plan_check_names(&p->entries[i].fault, labels, err) < 0)
            return -1;
    return 0;
}

/* One node has no backup. A schedule with other faults runs and skips these,
 * because a nemesis serves systems of all sizes. */
static int
schedule_check_backups(const struct planner *p, struct error *err)
{
    if (p->plan.node_count > 1 || p->entry_count == 0)
        return 0;
    for (size_t i = 0; i < p->entry_count; i++)
        if (p->entries[i].fault.spec.kind != TARGET_ONE_BACKUP &&
            p->entries[i].fault.spec.kind != TARGET_OTHER_BACKUP &&
            p->entries[i].fault.spec.kind != TARGET_FURTHEST_BEHIND)
            return 0;
    return error_key(err, p->entries[0].fault.target,
                     "fault '%s' targets '%s', but one node has no backup: aim "
                     "it at 'one', or use more nodes",
                     p->entries[0].fault.ops->name, p->entries[0].fault.target);
}

int
schedule_read(struct planner *p, const json_t *schedule, struct error *err)
{
    const struct block whole = {.until_ns =
                                    p->plan.window_ns - PLAN_HEAL_RESERVE_NS,
                                .interval_ns = 6 * NS_PER_S,
                                .jitter = 0.3};
    const json_t *share = json_object_get(schedule, "share_nodes");
    double concurrent_max = 1;

    if (!json_is_object(schedule))
        return error_set(err, ERROR_CONFIG, "not an object");
    if (params_number(schedule, "max_concurrent", 1, PLAN_CONCURRENT_MAX,
                      &concurrent_max, err) < 0 ||
        budget_read(&p->plan, schedule, err) < 0 ||
        schedule_read_patience(schedule, &(struct plan_entry){0}, err) < 0 ||
        (share != NULL && plan_check_share(share, err) < 0))
        return -1;
    p->plan.concurrent_max = (unsigned)concurrent_max;
    p->plan.share_nodes = share == NULL ? NULL : json_deep_copy(share);
    p->schedule = schedule;
    if (schedule_read_block(p, &whole, schedule, err) < 0 ||
        schedule_check_backups(p, err) < 0)
        return -1;
    return schedule_check_names(p, err);
}
