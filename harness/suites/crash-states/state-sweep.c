/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/file.h"
#include "harness/suites/crash-states/candidates.h"
#include "harness/suites/crash-states/crash-start.h"
#include "harness/suites/crash-states/state-sweep.h"

/* A cluster costs as much as five to ten starts of one daemon. */
#define SWEEP_CLUSTER_TURN 8
#define SWEEP_SYMPTOMS_MAX 2000
/* Further recoveries of a round are not crashed. */
#define SWEEP_RECOVERY_BYTES_MAX (512LL << 20)

struct role_control {
    const char *name;
    enum crash_result result;
};

struct sweeper {
    struct recording *recording;
    struct state_sweep *sweep;
    const struct state_sweep_options *options;
    struct candidates candidates;
    struct candidate_source sources[NODE_COUNT_MAX];
    struct candidate undamaged[NODE_COUNT_MAX]; /* killed in the end */
    /* By role: how its daemon does alone on undamaged data. */
    DICT_OF(struct role_control) controls;
    bool all_lose_power;    /* every node tolerates that */
    const char *recoveries; /* their directory */
    int64_t recovery_count, recovery_bytes;
    bool failed; /* on a state, but not on undamaged disks */
    struct arena arena;
};

static void
sweeper_release(struct sweeper *s)
{
    candidates_release(&s->candidates);
    dict_release(&s->controls.dict);
    arena_release(&s->arena);
}

/* ---- one daemon ---- */

static int
sweep_list_recovery(struct sweeper *s, const struct candidate *c,
                    const char *log, struct error *err)
{
    struct candidate_source *source = arena_alloc(&s->arena, sizeof(*source));
    struct stat st;

    *source = *c->source;
    source->log = log;
    source->from_ns = 0;
    source->to_ns = INT64_MAX;
    source->above = memcpy(arena_alloc(&s->arena, sizeof(*c)), c, sizeof(*c));
    if (candidates_list(&s->candidates, source, err) < 0)
        return -1;
    FOR_EACH (one, s->candidates.all)
        if (one->source == source && stat(log, &st) == 0) {
            s->recovery_bytes += st.st_size;
            return 0;
        }
    unlink(log);
    return 0;
}

/* The recovery of the control is an ordinary restart, and its states stand for
 * those of all recorded restarts. So their recoveries are crashed too. */
static bool
sweep_wants_recovery(const struct sweeper *s, const struct crash_state *state)
{
    const struct candidate *control = &s->undamaged[state->node];
    bool after_control = state->crashes[0].at_ns == control->at_ns &&
                         state->crashes[0].policy == control->policy;

    return state->crash_count < CRASH_DEPTH_MAX - (after_control ? 0u : 1u) &&
           s->recovery_bytes < SWEEP_RECOVERY_BYTES_MAX;
}

static int
sweep_start_alone(struct sweeper *s, const struct candidate *c,
                  struct alone_start *start, struct error *err)
{
    const struct crash_state state = candidate_state(c);

    if (sweep_wants_recovery(s, &state))
        start->recovery = arena_printf(&s->arena, "%s/%" PRId64, s->recoveries,
                                       ++s->recovery_count);
    if (crash_start_alone(s->recording, &state, start, err) < 0)
        return -1;
    if (start->recovery == NULL)
        return 0;
    if (start->outcome.exited == 0)
        return sweep_list_recovery(s, c, start->recovery, err);
    unlink(start->recovery);
    return 0;
}

static void
sweep_remember(struct state_sweep *sweep, const struct strings *symptoms)
{
    FOR_EACH (symptom, *symptoms) {
        struct named_count *row =
            DICT_PUT_UP_TO(sweep->symptoms, symptom, SWEEP_SYMPTOMS_MAX);

        if (row != NULL)
            row->value = sweep->round + 1;
    }
}

static const struct role_control *
sweep_control_alone(struct sweeper *s, const struct candidate_source *source,
                    struct error *err)
{
    struct role_control *control = DICT_GET(s->controls, source->role);
    CLEANUP(alone_start_release) struct alone_start start = {0};

    if (control != NULL)
        return control;
    if (sweep_start_alone(s, &s->undamaged[source->node], &start, err) < 0)
        return NULL;
    sweep_remember(s->sweep, &start.errors);
    control = DICT_PUT(s->controls, source->role);
    control->result = start.outcome.result;
    return control;
}

/* ---- the whole cluster ---- */

static int
sweep_control_cluster(void *ctx, enum crash_result failure, struct error *err)
{
    struct sweeper *s = ctx;
    const struct crash_state state = candidate_state(&s->undamaged[0]);
    CLEANUP(cluster_start_release) struct cluster_start start = {0};
    const struct crash_outcome *o = &start.outcome;
    bool undecided;

    if (crash_start_cluster(s->recording, &state, &start, err) < 0)
        return -1;
    /* A starved host leaves an exit undecided, but the control has failed. */
    undecided = o->result == CRASH_UNDECIDED && o->exited == 0;
    /* The control of a failed start only needs to serve. */
    s->failed =
        o->result == CRASH_RECOVERS ||
        (undecided && start.all_serve && failure == CRASH_DOES_NOT_SERVE);
    if (s->failed)
        return 0;
    if (undecided)
        return error_set(err, ERROR_ENVIRONMENT,
                         "a state failed, but its control on undamaged disks "
                         "is undecided; sweep again: %.340s",
                         o->why);
    s->sweep->control_failed = true;
    return error_set(
        err, ERROR_ENVIRONMENT,
        "the cluster fails even on undamaged disks; it does not "
        "survive a kill of all nodes, or keeps data outside /data: %.340s",
        o->why);
}

/* ---- one state ---- */

struct visit {
    struct candidate candidate;
    struct crash_state state;
    struct alone_start alone;
    struct cluster_start cluster;
    enum crash_scope scope;
};

static void
visit_release(struct visit *v)
{
    alone_start_release(&v->alone);
    cluster_start_release(&v->cluster);
}

/* Two bugs can end a start with the same error, so the shape counts too. */
static void
sweep_name_failed_start(struct visit *v)
{
    struct strings *errors = &v->alone.errors;

    if (v->alone.outcome.result == CRASH_UNDECIDED)
        strings_append(errors, "closed port");
    for (size_t i = 0; i < errors->count; i++) {
        CLEANUP_FREE char *error = errors->items[i];

        errors->items[i] = xasprintf("%s: %s", v->state.shape, error);
    }
}

/* Starts the node alone, and decides whether the whole cluster follows. */
static int
sweep_screen(struct sweeper *s, struct visit *v, struct error *err)
{
    const struct role_control *control =
        sweep_control_alone(s, v->candidate.source, err);
    bool sampled = v->candidate.needs_reads || s->recording->node_count == 1 ||
                   (s->sweep->tally.tried + 1) % SWEEP_CLUSTER_TURN == 0;
    /* A single node is the cluster. Its start alone only records a recovery, or
     * recognises a failure of a hunt's earlier sweep. */
    bool redundant = s->recording->node_count == 1 && s->options->more_rounds &&
                     !sweep_wants_recovery(s, &v->state);
    bool suspect = false;

    if (control == NULL)
        return -1;
    v->alone.needs_peers = control->result == CRASH_UNDECIDED;
    if (control->result == CRASH_DOES_NOT_SERVE || redundant)
        sampled = true;
    else if (sweep_start_alone(s, &v->candidate, &v->alone, err) < 0)
        return -1;
    if (v->alone.outcome.result != CRASH_RECOVERS) {
        sweep_name_failed_start(v);
        v->alone.outcome.result = CRASH_UNDECIDED;
        sampled = false;
    }
    FOR_EACH (symptom, v->alone.errors)
        suspect |= counts_get(&s->sweep->symptoms, symptom) <= s->sweep->round;
    v->state.all_nodes =
        sampled && s->all_lose_power && v->state.crashes[0].policy != CUT_KEEP;
    v->scope = sampled || suspect ? CRASH_CLUSTER : CRASH_ALONE;
    return 0;
}

/* The failure counts without a bundle. Its features stay untried, so that a
 * resumed hunt finds it again. */
static int
sweep_fail_without_bundle(struct sweeper *s, const struct visit *v,
                          struct error *err)
{
    CLEANUP_FREE char *text = crash_state_text(&v->state);

    crash_tally_add(&s->sweep->tally, v->scope, v->cluster.outcome.result);
    return error_wrap(err, "%.200s: %s; cannot write its bundle", text,
                      v->cluster.outcome.checker);
}

static int
sweep_try(struct sweeper *s, const struct candidate *c, struct error *err)
{
    CLEANUP(visit_release)
    struct visit v = {.candidate = *c,
                      .state = candidate_state(c),
                      .cluster = {.output = s->options->output,
                                  .control = sweep_control_cluster,
                                  .ctx = s}};
    struct crash_report report = {.state = &v.state};

    if (crash_state_describe(&v.state, err) < 0 ||
        sweep_screen(s, &v, err) < 0 ||
        (v.scope == CRASH_CLUSTER &&
         crash_start_cluster(s->recording, &v.state, &v.cluster, err) < 0))
        return s->failed ? sweep_fail_without_bundle(s, &v, err) : -1;
    report.outcome =
        v.scope == CRASH_CLUSTER ? &v.cluster.outcome : &v.alone.outcome;
    report.losses =
        v.scope == CRASH_CLUSTER ? &v.cluster.losses : &v.alone.losses;
    if (report.outcome->result != CRASH_UNDECIDED)
        sweep_remember(s->sweep, &v.alone.errors);
    candidates_mark_tried(&s->candidates, &v.candidate);
    crash_tally_add(&s->sweep->tally, v.scope, report.outcome->result);
    report.number = (uint64_t)s->sweep->tally.tried;
    s->options->tried(s->options->ctx, &report, v.scope, v.cluster.bundle);
    return 0;
}

/* ---- rounds ---- */

/* Every state restarts all nodes. A power cut may lose nothing, so a system
 * that tolerates one also tolerates that. */
static int
sweep_choose_sources(struct sweeper *s, struct error *err)
{
    const struct recording *r = s->recording;
    int64_t to_ns = MIN(r->last_ns, r->intact_ns);
    /* Right before an intervention, the cluster is in need of one. */
    int64_t control_ns = r->system->keeper == NULL || r->calm_ns == 0
                             ? to_ns
                             : MIN(to_ns, r->calm_ns);

    s->all_lose_power = r->node_count > 1;
    for (unsigned i = 0; i < MIN(r->node_count, NODE_COUNT_MAX); i++) {
        const struct system *part = system_at(r->system, i);
        bool power = system_tolerates(part, "power");
        bool crashes = to_ns > r->first_ns &&
                       node_set_has(s->options->nodes, i) &&
                       (part->role == NULL || !part->role->helper);

        if (!power && !system_tolerates(part, "crash"))
            return error_set(err, ERROR_CONFIG,
                             "'tolerates' of %s lists neither crash nor power",
                             part->name);
        s->sources[i] = (struct candidate_source){
            .log = r->logs[i],
            .from_ns = r->first_ns,
            .to_ns = to_ns,
            .node = i,
            .role = part->name,
            .kills = crashes && s->sweep->kills,
            .power_cuts = crashes && s->sweep->power_cuts && power};
        s->undamaged[i] = (struct candidate){
            .source = &s->sources[i], .at_ns = control_ns, .policy = CUT_KEEP};
        s->all_lose_power &= s->sources[i].power_cuts;
    }
    return 0;
}

static int
sweep_begin_round(struct sweeper *s, struct error *err)
{
    candidates_begin_round(&s->candidates, s->sweep->round,
                           &s->sweep->features);
    dict_release(&s->controls.dict);
    s->recovery_bytes = 0;
    if (dir_remove(s->recoveries, err) < 0 ||
        dir_make(s->recoveries, 0755, err) < 0)
        return -1;
    for (unsigned i = 0; i < s->recording->node_count; i++)
        if ((s->sources[i].kills || s->sources[i].power_cuts) &&
            candidates_list(&s->candidates, &s->sources[i], err) < 0)
            return -1;
    return 0;
}

int
state_sweep_run(struct recording *r, struct state_sweep *sweep,
                const struct state_sweep_options *options, struct error *err)
{
    CLEANUP(sweeper_release)
    struct sweeper s = {.recording = r, .sweep = sweep, .options = options};
    int64_t begun_ns = clock_now_ns(clock_monotonic());
    int64_t tried_before_round = 0;

    s.recoveries = arena_printf(&s.arena, "%s/recoveries", r->dir);
    if (sweep_choose_sources(&s, err) < 0 || sweep_begin_round(&s, err) < 0)
        return -1;
    for (;;) {
        const struct candidate *best = candidates_best(&s.candidates);
        int64_t spent_ns = clock_now_ns(clock_monotonic()) - begun_ns;

        sweep->novelty = candidates_novelty(&s.candidates, best);
        if (s.failed || sweep->novelty < sweep->novelty_min ||
            (options->budget_ns > 0 && spent_ns >= options->budget_ns) ||
            (options->count > 0 &&
             (uint64_t)sweep->tally.tried >= options->count))
            return 0;
        if (best != NULL) {
            if (sweep_try(&s, best, err) < 0)
                return -1;
            continue;
        }
        if (!options->more_rounds || sweep->tally.tried == tried_before_round)
            return 0;
        tried_before_round = sweep->tally.tried;
        sweep->round++;
        if (sweep_begin_round(&s, err) < 0)
            return -1;
    }
}
