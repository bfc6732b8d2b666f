/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A row takes the faults of its class in turn, one each period. A fault lasts
 * longer than a failover, and the rest of the period is for the recovery.
 *
 * A row has a count of faults, and is paced by its evidence. So a release has
 * one soak for the bugs that need time. A row that reboots machines keeps its
 * gaps, in which the system serves in proportion to a boot.
 */
#include "config.h"

#include <sys/param.h>

#include "base/faults/fault-traits.h"
#include "base/json-get.h"
#include "base/params.h"
#include "base/text/quantity.h"
#include "base/yaml.h"
#include "harness/run/aimed.h"
#include "harness/run/directed/table.h"
#include "harness/run/hurry.h"
#include "harness/run/subject/episodes.h"
#include "harness/run/subject/sketch.h"
#include "harness/run/walk.h"
#include "harness/suites/campaign/roles.h"
#include "harness/suites/ledger/outages.h"
#include "harness/suites/rows/derive.h"
#include "harness/suites/rows/long-outages.h"
#include "harness/suites/rows/matrix.h"
#include "harness/suites/rows/reboots.h"
#include "harness/suites/rows/sharing.h"
#include "nemesis/plan/schedule.h"
#include "systems/knobs.h"
#include "systems/release.h"
#include "workloads/catalog.h"

#define DERIVE_TABLE "scenarios/derived/suites.yaml"
#define DERIVE_SMALL_KNOBS "small-knobs"
#define DERIVE_LONG_OUTAGE "long-outage"
#define DERIVE_LATE_CRASH_NS (63 * NS_PER_S) /* after a timer of a minute */
#define DERIVE_QUIET_NS (2 * NS_PER_S)
#define DERIVE_CALM_WINDOW_NS (8 * NS_PER_S)
#define DERIVE_UPTIME_MIN_NS (70 * NS_PER_S) /* that a budget leaves */
#define DERIVE_WAITING_RATE 20 /* of a row that runs beside the others */
#define DERIVE_DISK_MIB 256    /* a machine's data disk, by default */
#define DERIVE_RATE_MAX 200    /* more costs lanes, and finds little more */
/* A combined row has the first faults of each class, and so many at least. */
#define DERIVE_COMBINED_RANKS 2
#define DERIVE_COMBINED_FAULTS_MIN 4
#define DERIVE_FAULTS_MIN 2
#define DERIVE_WALK_MIN_NS (30 * NS_PER_S) /* of a part */
#define DERIVE_WALK_PART_NS (300 * NS_PER_S)
/* The ratio of load time to boot time, in a suite with a 'window'. Other suites
 * serve for as long as they boot. */
#define DERIVE_SERVICE_RATIO 2

enum derive_form { FORM_USUAL, FORM_SMALL_KNOBS, FORM_SOAK };

struct derive {
    const struct subject *subject;
    const struct calibration *calibration;
    const json_t *spec;
    int64_t window_ns;            /* the least of the suite */
    int64_t walk_ns;              /* the window of its crash walk; 0: none */
    int64_t uptime_ns, outage_ns; /* of the rows that wait */
    int64_t hold_ns, period_ns;   /* of a fault */
    int64_t service_ns;           /* that a row owes for each boot */
    enum derive_form form;        /* of the row that is being added */
    bool roles_reached;
    bool everything; /* also the rows that the suite leaves out */
    const struct kinds *kinds;
    json_t *runs;
    json_t *untested; /* a reason for each directed trial that has no row */
};

bool
derive_applies(const char *suite, const struct target *target)
{
    struct error ignored = {0}; /* loading the suite reports it */
    json_auto_t *specs = yaml_load_data(DERIVE_TABLE, &ignored);
    json_auto_t *root = json_pack("{s:s, s:s}", "id", "x", "workload", "x");
    CLEANUP(scenario_free_p)
    struct scenario *s = scenario_from_json("", root, &ignored);

    return s != NULL && suite != NULL && target->system != NULL &&
           json_object_get(specs, suite) != NULL &&
           scenario_use_system(s, target->system, &ignored) == 0 &&
           !system_is_reference(s->system);
}

/* Rounds up to 100 ms. */
static json_t *
derive_duration(int64_t ns)
{
    return quantity_format(roundup(ns, 100 * NS_PER_MS), QUANTITY_SHORT);
}

static int64_t
derive_whole_seconds(int64_t ns)
{
    return (ns + NS_PER_S - 1) / NS_PER_S * NS_PER_S;
}

/* ---- rows ---- */

/* A tenth of the throughput leaves the system time for its recovery. */
static void
derive_rate(const struct derive *d, json_t *workload)
{
    int64_t throughput = (int64_t)d->calibration->throughput;
    int64_t rate = MAX(json_get_int(workload, "rate"), throughput / 10);

    if (json_object_get(workload, "rate") == NULL)
        return;
    rate = rate > DERIVE_RATE_MAX ? DERIVE_RATE_MAX : rate;
    rate = rate > throughput / 2 ? MAX(throughput / 2, 2) : rate;
    json_object_set_new(workload, "rate", json_integer(rate));
}

/* Appends a row and returns it. Half of the planned faults must be proven. */
static json_t *
derive_add(struct derive *d, const char *family, const char *name,
           int64_t window_ns, int64_t fault_count)
{
    CLEANUP_FREE char *id =
        xasprintf("%s-%s-%s", d->subject->system->name, family, name);
    json_t *scenario = subject_scenario(d->subject, family, id);
    json_t *row = json_pack("{s:o}", "scenario", scenario);

    json_object_del(scenario, "system"); /* the suite has these */
    json_object_del(scenario, "provider");
    json_object_del(scenario, "nodes");
    derive_rate(d, json_object_get(scenario, "workload"));
    json_object_set_new(scenario, SCENARIO_ADAPTIVE_KEY, json_true());
    json_object_set_new(scenario, "window",
                        derive_duration(derive_whole_seconds(window_ns)));
    json_object_set_new(
        scenario, "evidence",
        json_pack("{s:I, s:I}", "operations",
                  (json_int_t)(subject_is_command(d->subject, family)
                                   ? 1
                                   : window_ns / NS_PER_S / 2),
                  "faults", (json_int_t)(fault_count + 1) / 2));
    json_array_append_new(d->runs, row);
    return row;
}

static int64_t
derive_window(int64_t period_ns, int64_t fault_count)
{
    return derive_whole_seconds(DERIVE_QUIET_NS + fault_count * period_ns +
                                PLAN_HEAL_RESERVE_NS);
}

static bool
derive_is_local(const struct derive *d)
{
    return (d->subject->provider->traits & NODE_MACHINE) == 0;
}

/* Returns whether the row lasts for the suite's window at least. Jobs wait for
 * leases and schedules, and a test command takes as long as it likes. */
static bool
derive_needs_window(const struct derive *d, const char *family)
{
    return d->form == FORM_SOAK || subject_is_command(d->subject, family) ||
           workload_has_effects(d->subject->system, family);
}

/* Clients cannot see when a new member is done. */
static bool
derive_is_paced(const struct derive *d, const char *family, const char *class)
{
    const struct subject *s = d->subject;
    const struct subject_class *own = DICT_GET(s->classes, class);

    return d->form != FORM_SOAK &&
           hurry_suits(s->system, family,
                       json_object_get(s->families, family)) &&
           (own == NULL || !own->preset->alone);
}

/* Emulated machines may not keep up with so many snapshots. */
static bool
derive_has_small_knobs(const struct derive *d, const char *class)
{
    const struct subject_class *own = DICT_GET(d->subject->classes, class);
    json_auto_t *probe = json_object();

    if (d->form != FORM_SOAK && derive_is_local(d) && own != NULL &&
        own->preset->small_knobs)
        sketch_lower_thresholds(probe, d->subject);
    return json_object_size(probe) > 0;
}

/* The default values of the knobs and the small ones share a class's rounds. */
static int64_t
derive_count_rounds(const struct derive *d, const char *class)
{
    int64_t rounds = json_get_int(d->spec, "rounds");

    return derive_has_small_knobs(d, class) ? (rounds + 1) / 2 : rounds;
}

/* Takes 'schedule'. Returns the row's minimum of evidence. */
static json_t *
derive_add_faults(struct derive *d, const char *family, const char *class,
                  json_t *schedule, const struct reboots_pace *pace,
                  int64_t count_min)
{
    int64_t rounds = derive_count_rounds(d, class);
    /* A longer period brings fewer rounds, and so no longer a row. */
    int64_t wanted =
        MAX(MIN(rounds, 1) * pace->round_count,
            rounds * pace->round_count * (pace->period_ns - pace->service_ns) /
                pace->period_ns);
    int64_t least_ns = derive_needs_window(d, family) ? d->window_ns : 0;
    int64_t planned = MAX(MAX(count_min, wanted), least_ns / pace->period_ns);
    int64_t window_ns = MAX(derive_window(pace->period_ns, planned), least_ns);
    CLEANUP_FREE char *name = xasprintf(
        "%s%s", d->form == FORM_SMALL_KNOBS ? DERIVE_SMALL_KNOBS "-" : "",
        d->form == FORM_SOAK ? "soak" : class);
    json_t *row = derive_add(d, family, name, window_ns, planned);
    json_t *evidence = json_get_path(row, "scenario", "evidence");

    /* A budget had better keep one reboot than lose the row. */
    if (pace->service_ns > 0 && count_min == DERIVE_FAULTS_MIN)
        count_min = 1;
    json_object_set_new(schedule, "start_after",
                        derive_duration(DERIVE_QUIET_NS + pace->service_ns));
    json_object_set_new(json_object_get(row, "scenario"), "nemesis", schedule);
    json_object_set_new(json_object_get(row, "scenario"), "await_restarts",
                        json_true());
    if (d->form == FORM_SMALL_KNOBS) {
        sketch_lower_thresholds(json_object_get(row, "scenario"), d->subject);
        json_object_set_new(row, "source", json_string(DERIVE_SMALL_KNOBS));
    }
    if (derive_is_paced(d, family, class) && !pace->reboots)
        json_object_set_new(json_object_get(row, "scenario"),
                            SCENARIO_PACED_KEY, json_true());
    json_object_set_new(row, "class", json_string(class));
    json_object_set_new(
        row, "min_window",
        derive_duration(derive_window(pace->period_ns, count_min)));
    json_object_set_new(
        evidence, "window_operations",
        json_integer(subject_window_operations(d->subject, family, window_ns)));
    return evidence;
}

/* Returns a copy of the entry with a duration. */
static json_t *
derive_entry(const struct derive *d, const json_t *entry)
{
    int64_t step_ns = aimed_tick_step_ns(d->subject->system);
    json_t *copy = json_deep_copy(entry);

    if (step_ns > 0 && json_get_is(copy, "fault", "clock-bump"))
        json_object_set_new(copy, "step", json_integer(-step_ns / NS_PER_MS));
    if (json_object_get(copy, "duration") == NULL)
        json_object_set_new(copy, "duration",
                            json_get_bool(d->spec, "vary")
                                ? json_pack("[o, o]",
                                            derive_duration(d->hold_ns / 3),
                                            derive_duration(d->hold_ns * 4 / 3))
                                : derive_duration(d->hold_ns));
    return copy;
}

static struct reboots_pace
derive_pace(const struct derive *d, json_t *faults)
{
    return reboots_space(faults, d->period_ns, d->calibration->boot_ns,
                         d->service_ns);
}

static json_t *
derive_track(json_t *faults, int64_t period_ns)
{
    return json_pack("{s:{s:o, s:O}}", "flip_flop", "period",
                     derive_duration(period_ns), "faults", faults);
}

/* Whether one of the faults that even the shortest row has is aimed so. */
static bool
derive_aims(const json_t *faults, const char *target)
{
    for (size_t i = 0; i < DERIVE_FAULTS_MIN; i++)
        if (json_get_is(json_array_get(faults, i), "target", target))
            return true;
    return false;
}

/* Unless some class hits all nodes, the first row hits each role in turn. */
static void
derive_reach_roles(struct derive *d, json_t *faults)
{
    const struct gap_roles roles = subject_roles(d->subject);
    const json_t *model = NULL;
    json_t *item;
    size_t i;

    FOR_EACH (class, d->subject->classes)
        d->roles_reached |= derive_aims(class->faults, "all");
    json_array_foreach (faults, i, item)
        model =
            model == NULL && json_get_is(item, "target", "one") ? item : model;
    if (d->roles_reached || model == NULL)
        return;
    for (i = 0; i < roles.count; i++) {
        json_t *entry = json_deep_copy(model);

        json_object_set_new(entry, "target",
                            json_sprintf("one of %s", roles.names[i]));
        json_array_insert_new(faults, 1, entry);
    }
    d->roles_reached = true;
}

/* Aims the first fault on any one node at each role, so early that even the
 * shortest row has them all. Returns the number of faults in that row. */
static size_t
derive_spread(const struct derive *d, const struct preset_class *class,
              json_t *faults)
{
    const struct system *s = d->subject->system;
    bool sparse = json_get_bool(d->spec, "sparse");
    json_auto_t *each = NULL;
    size_t at = 0, i;
    json_t *entry;

    while ((entry = json_array_get(faults, at)) != NULL &&
           !json_get_is(entry, "target", "one"))
        at++;
    if (entry == NULL || (sparse && !class->each_role))
        return DERIVE_FAULTS_MIN;
    each = aimed_at_roles(
        s, entry, class->name,
        derive_aims(faults, "primary") ? aimed_primary_candidates(s) : 0,
        sparse ? AIMED_ROLE_FAULTS_MAX : NODE_COUNT_MAX);
    if (json_array_size(subject_filter_entries(d->subject, each)) == 0)
        return DERIVE_FAULTS_MIN;
    at = MIN(at, DERIVE_FAULTS_MIN);
    json_array_foreach (each, i, entry)
        json_array_insert(faults, at++, entry);
    return MAX(at, DERIVE_FAULTS_MIN);
}

/* ---- directed trials ---- */

static struct directed_context
derive_context(const struct derive *d, const char *family)
{
    struct directed_context c = directed_context_of(d->kinds, family);

    c.rounds = (unsigned)json_get_int(d->spec, "rounds");
    c.period_ns = d->period_ns;
    if (json_get_bool(d->spec, "sparse"))
        c.sharers = (unsigned)json_object_size(d->subject->families);
    return c;
}

/* A row's id fixes its draws, so all parts of a gate derive the same row. */
static void
derive_variant(struct derive *d, const struct directed_trial *t,
               const struct directed_context *c,
               const struct directed_variant *v)
{
    json_t *row = derive_add(d, c->workload, v->name, 0, 0);
    struct rng rng;
    CLEANUP(directed_plan_release)
    struct directed_plan p = {.context = c,
                              .variant = v,
                              .scenario = json_object_get(row, "scenario"),
                              .rng = &rng};

    rng = directed_rng_of(json_get_text(p.scenario, "id"));
    json_object_set_new(
        p.scenario, "nodes",
        json_integer((json_int_t)d->subject->target.node_count));
    if ((t->traits & DIRECTED_BASIC) == 0)
        directed_adapt_load(t, &p);
    if (!directed_plan(t, &p)) {
        json_array_remove(d->runs, json_array_size(d->runs) - 1);
        json_object_set_new(d->untested, v->name,
                            json_string(DIRECTED_IMPOSSIBLE));
        return;
    }
    json_object_del(p.scenario, "nodes");
    json_object_set_new(row, "class", json_string(p.class));
    json_object_set_new(row, "source", json_string(t->name));
    if (!p.elastic)
        json_object_set(row, "min_window",
                        json_object_get(p.scenario, "window"));
}

/* Adds the trial's extra variants, or else its others. */
static void
derive_trial(struct derive *d, const struct directed_trial *t,
             const char *family, bool extra)
{
    const struct directed_context c = derive_context(d, family);
    CLEANUP(directed_variants_release) struct directed_variants all = {0};

    directed_offer(t, &c, &all);
    FOR_EACH (v, all)
        if (v->extra == extra)
            derive_variant(d, t, &c, v);
    FOR_EACH (name, all.barred)
        if (extra)
            json_object_set_new(d->untested, name,
                                json_string(DIRECTED_IMPOSSIBLE));
}

/* Adds the first paths that the system allows. They are the rows of a class. */
static void
derive_upgrades(struct derive *d, const char *family, const char *class,
                size_t count_max)
{
    const struct directed_context c = derive_context(d, family);
    CLEANUP(directed_variants_release) struct directed_variants all = {0};
    size_t count = 0;

    directed_offer(&directed_upgrade, &c, &all);
    FOR_EACH (v, all)
        if (string_is(v->class, class) && count++ < count_max)
            derive_variant(d, &directed_upgrade, &c, v);
}

static void
derive_basic_trials(struct derive *d, const char *family)
{
    bool first = string_is(family, subject_first_family(d->subject));

    FOR_EACH (t, directed_table)
        if ((t->traits & DIRECTED_BASIC) != 0 && t != &directed_upgrade &&
            (first || (t->traits & DIRECTED_EACH_WORKLOAD) != 0))
            derive_trial(d, t, family, false);
}

/* Names the variants that the other workloads of such a trial lack. */
static void
derive_note_extras(struct derive *d, const struct directed_trial *t,
                   const char *best)
{
    const struct directed_context c = derive_context(d, best);
    CLEANUP(directed_variants_release) struct directed_variants all = {0};
    CLEANUP_FREE char *what = xasprintf("the rest of %s", t->name);

    directed_offer(t, &c, &all);
    FOR_EACH (v, all)
        if (v->extra)
            json_object_set_new(
                d->untested, what,
                json_sprintf("only the workload '%s' has all variants", best));
}

/* Adds the trials that are not basic, or else the extra variants of all. Only
 * the best workload gets those. */
static void
derive_further_trials(struct derive *d, bool extra)
{
    if (!d->everything && !json_get_bool(d->spec, "directed"))
        return;
    FOR_EACH (t, directed_table) {
        CLEANUP(strings_release)
        struct strings families = directed_workloads(t, d->kinds, NULL);
        const struct directed_context c =
            derive_context(d, subject_first_family(d->subject));
        CLEANUP(directed_variants_release) struct directed_variants none = {0};
        bool each = d->everything ||
                    (!extra && (t->traits & DIRECTED_EACH_WORKLOAD) != 0);

        if (families.count == 0)
            json_object_set_new(d->untested, t->name,
                                json_string(directed_offer(t, &c, &none)));
        FOR_EACH (family, families)
            if ((extra || (t->traits & DIRECTED_BASIC) == 0) &&
                (each || family == families.items[0]))
                derive_trial(d, t, family, extra);
        if (!each && families.count > 1 &&
            (t->traits & DIRECTED_EACH_WORKLOAD) != 0)
            derive_note_extras(d, t, families.items[0]);
    }
}

static bool
derive_is_tolerated(const struct derive *d, const json_t *row)
{
    json_t *entry;
    size_t i;

    json_array_foreach (json_get_path(row, "scenario", "nemesis", "faults"), i,
                        entry)
        if (!system_tolerates(d->subject->system,
                              fault_class(json_get_text(entry, "fault"))))
            return false;
    return true;
}

/* A suite without all trials has a few short sequences, where they cost no
 * boots. They aim at a primary that the nodes elect. */
static void
derive_sequences(struct derive *d, const char *family)
{
    const struct directed_context c = derive_context(d, family);
    const struct system *s = d->subject->system;
    CLEANUP(directed_variants_release) struct directed_variants all = {0};
    size_t count = json_array_size(d->runs), i;
    json_t *name;

    if (d->everything || !derive_is_local(d) || s->status == NULL ||
        s->keeper != NULL || subject_is_command(d->subject, family))
        return;
    directed_offer(&directed_sequences, &c, &all);
    json_array_foreach (json_object_get(d->spec, "sequences"), i, name)
        FOR_EACH (v, all)
            if (json_string_is(name, v->name))
                derive_variant(d, &directed_sequences, &c, v);
    for (i = json_array_size(d->runs); i-- > count;)
        if (!derive_is_tolerated(d, json_array_get(d->runs, i)))
            json_array_remove(d->runs, i);
}

static void
derive_note_timeouts(struct derive *d)
{
    json_auto_t *timeouts = system_short_timeouts(d->subject->system);
    json_auto_t *knobs = system_knobs(d->subject->system);
    const char *name;
    json_t *unused;

    json_object_foreach (timeouts, name, unused) {
        CLEANUP_FREE char *what = xasprintf("other values of %s", name);

        if (json_array_size(json_object_get(knobs, name)) > 1)
            json_object_set_new(
                d->untested, what,
                json_string("faults are scaled to one value of a timeout; "
                            "choose another with --knob"));
    }
}

/* ---- classes ---- */

/* A sparse suite has more than the cells only for its first workload. */
static bool
derive_is_brief(const struct derive *d, const char *family)
{
    return json_get_bool(d->spec, "sparse") && !d->everything &&
           !string_is(family, subject_first_family(d->subject));
}

/* Puts the first faults of a row in front, and returns their number. */
static size_t
derive_start(const struct derive *d, const struct preset_class *class,
             json_t *faults)
{
    json_auto_t *first = json_array();
    json_t *entry;
    size_t i;

    FOR_EACH (turn, class->turns) {
        json_auto_t *apart = NULL;

        if (turn->gate != PRESET_FIRST ||
            subject_node_count(d->subject) < turn->min_nodes)
            continue;
        apart = aimed_at_callers(d->subject->system, turn->entry);
        json_array_append_new(first, json_deep_copy(turn->entry));
        json_array_extend(first, apart);
    }
    subject_filter_entries(d->subject, first);
    json_array_foreach (first, i, entry)
        json_array_insert(faults, i, entry);
    return json_array_size(first);
}

/* The default budget, a minority, keeps a change of members from starting while
 * another node is down. */
static void
derive_class(struct derive *d, const char *family, const char *name)
{
    const struct subject_class *class = DICT_GET(d->subject->classes, name);
    json_auto_t *faults = json_array();
    json_t *entry, *schedule, *evidence;
    struct reboots_pace pace;
    size_t i, count_min;

    if (subject_untested(d->subject, family, name) != NULL)
        return;
    derive_upgrades(d, family, name, derive_is_brief(d, family) ? 1 : SIZE_MAX);
    if (release_declares(d->subject->system, name))
        return;
    json_array_foreach (class->faults, i, entry)
        if (subject_may_choose(d->subject, family,
                               json_get_text(entry, "fault")))
            json_array_append_new(faults, derive_entry(d, entry));
    i = json_array_size(faults);
    if (!class->preset->alone)
        derive_reach_roles(d, faults);
    count_min = DERIVE_FAULTS_MIN + json_array_size(faults) - i;
    if (!class->preset->minority && count_min == DERIVE_FAULTS_MIN)
        count_min = derive_spread(d, class->preset, faults);
    count_min += derive_start(d, class->preset, faults);
    pace = derive_pace(d, faults);
    if (derive_is_paced(d, family, name) && !pace.reboots)
        hurry_end_at_effect(faults, roundup(d->hold_ns, 100 * NS_PER_MS));
    schedule = derive_track(faults, pace.period_ns);
    if (!class->preset->minority || subject_node_count(d->subject) < 3)
        json_object_set_new(schedule, "budget",
                            json_pack("{s:s}", "nodes_down", "all"));
    evidence =
        derive_add_faults(d, family, name, schedule, &pace, (int64_t)count_min);
    if (derive_aims(class->faults, "primary"))
        json_object_set_new(evidence, "primary_hits", json_integer(1));
}

/* Sorts the faults of one rank into the two tracks, and notes their kinds. */
static void
derive_deal(const struct derive *d, const char *family, size_t rank,
            json_t *const tracks[2], json_t *kinds)
{
    FOR_EACH (class, d->subject->classes) {
        const json_t *entry = json_array_get(class->faults, rank);

        if (entry == NULL || class->preset->alone || class->lack != NULL ||
            !subject_may_choose(d->subject, family,
                                json_get_text(entry, "fault")) ||
            subject_untested(d->subject, family, class->name) != NULL)
            continue;
        json_array_append_new(tracks[class->preset->background],
                              derive_entry(d, entry));
        json_object_set_new(kinds, json_get_text(entry, "fault"), json_true());
    }
}

/* Two tracks with different periods overlap in ever new ways. Returns false if
 * there is nothing to combine. */
static bool
derive_combined(struct derive *d, const char *family)
{
    json_auto_t *front = json_array(), *back = json_array();
    json_auto_t *kinds = json_object(), *names = json_array();
    struct reboots_pace pace;
    const char *name;
    json_t *unused, *second;

    for (size_t rank = 0; rank < DERIVE_COMBINED_RANKS; rank++)
        derive_deal(d, family, rank, (json_t *const[]){front, back}, kinds);
    if (json_array_size(front) == 0 || json_array_size(back) == 0)
        return false;
    json_object_foreach (kinds, name, unused)
        json_array_append_new(names, json_string(name));
    pace = derive_pace(d, front);
    /* Faults that are a boot apart would soon drift out of their overlap. */
    second = derive_track(back, pace.period_ns + d->period_ns / 8);
    json_object_set_new(second, "start_after", derive_duration(d->hold_ns / 2));
    derive_add_faults(d, family, CLASS_COMBINED,
                      json_pack("{s:i, s:{s:s}, s:[O], s:[o, o]}",
                                "max_concurrent", 2, "budget", "nodes_down",
                                "all", "share_nodes", names, "tracks",
                                derive_track(front, pace.period_ns), second),
                      &pace, DERIVE_COMBINED_FAULTS_MIN);
    return true;
}

/* Small values let faults meet snapshots. They can also mask a bug of the
 * default, which is what users run, so these rows only add to the others. */
static void
derive_small_knobs(struct derive *d, const char *family)
{
    d->form = FORM_SMALL_KNOBS;
    FOR_EACH (class, d->subject->classes)
        if (derive_has_small_knobs(d, class->name))
            derive_class(d, family, class->name);
    d->form = FORM_USUAL;
}

/* It has the combined faults, or else those of the first class. */
static void
derive_soak(struct derive *d, const char *family)
{
    size_t count = json_array_size(d->runs);

    if (!json_get_bool(d->spec, "release") || derive_needs_window(d, family))
        return;
    d->form = FORM_SOAK;
    derive_combined(d, family);
    FOR_EACH (class, d->subject->classes)
        if (json_array_size(d->runs) == count && !class->preset->alone)
            derive_class(d, family, class->name);
    d->form = FORM_USUAL;
}

/* Lanes share the walk by its episodes. The parts have one id, so --only
 * selects all. They need no crash point to pass: a system may write no file. */
static void
derive_walk(struct derive *d, const char *family)
{
    const struct walk_spec spec = {
        .system = d->subject->system,
        .node_count = (unsigned)d->subject->target.node_count,
        .workload = family,
        .memo = d->kinds->walks,
        .failover_ns = calibration_step_ns(d->calibration)};
    json_auto_t *parts = NULL;
    json_t *part;
    size_t i;

    if (d->walk_ns == 0 || (d->subject->provider->traits & NODE_FILES) == 0)
        return;
    parts = walk_divide(&spec, (size_t)(d->walk_ns / DERIVE_WALK_PART_NS));
    json_array_foreach (parts, i, part) {
        json_t *row =
            derive_add(d, family, WALK_NAME,
                       d->walk_ns / (int64_t)json_array_size(parts), 1);
        json_t *scenario = json_object_get(row, "scenario");

        json_object_set(scenario, "nemesis", json_object_get(part, "schedule"));
        if (json_get_int(part, "length") > 0)
            episode_shrink_knobs(scenario, d->subject,
                                 json_get_int(part, "length"));
        walk_adapt_workload(sketch_workload(scenario));
        json_object_set_new(row, "class", json_string(WALK_NAME));
        json_object_set_new(row, "min_window",
                            derive_duration(DERIVE_WALK_MIN_NS));
    }
}

/* Returns whether it is the first workload, or can share that one's run. */
static bool
derive_joins_first(const struct derive *d, const char *family)
{
    const char *first = subject_first_family(d->subject);

    return string_is(family, first) ||
           (!json_is_true(
                json_get_path(d->subject->families, family, "timed")) &&
            sharing_allows(d->subject, first) &&
            sharing_allows(d->subject, family));
}

/* Each workload has its own data to damage. A walk is too long to repeat, so
 * it has those that can share the run of the first. */
static void
derive_walks(struct derive *d)
{
    const char *name;
    json_t *family;

    json_object_foreach (d->subject->families, name, family) {
        if (!derive_joins_first(d, name))
            continue;
        if (json_get_bool(d->spec, "sparse") && !d->everything)
            derive_trial(d, &directed_short_walk, name, false);
        derive_walk(d, name);
    }
}

/* ---- rows that wait ---- */

/* Further local nodes cost little while they wait, but further machines do. */
static bool
derive_may_wait(const struct derive *d, const char *family)
{
    return derive_is_local(d) || derive_joins_first(d, family);
}

static void
derive_let_wait(json_t *row)
{
    json_t *workload = sketch_workload(json_object_get(row, "scenario"));

    json_object_set_new(row, MATRIX_WAITS, json_true());
    json_object_del(json_object_get(row, "scenario"), SCENARIO_ADAPTIVE_KEY);
    if (json_get_number(workload, "rate") > DERIVE_WAITING_RATE)
        json_object_set_new(workload, "rate",
                            json_integer(DERIVE_WAITING_RATE));
}

/* Without faults, each process lives until its timers have fired. */
static void
derive_calm(struct derive *d, const char *family)
{
    bool waits = derive_may_wait(d, family);
    json_t *row = derive_add(
        d, family, CLASS_NONE,
        waits ? d->uptime_ns : DERIVE_CALM_WINDOW_NS + d->window_ns / 8, 0);

    json_object_set_new(row, "class", json_string(CLASS_NONE));
    json_object_set_new(
        row, "min_window",
        derive_duration(waits ? DERIVE_UPTIME_MIN_NS : DERIVE_CALM_WINDOW_NS));
    if (waits)
        derive_let_wait(row);
}

static void
derive_one_fault(struct derive *d, const char *family, const char *name,
                 json_t *entry, int64_t at_ns, int64_t duration_ns)
{
    json_t *row = derive_add(d, family, name,
                             at_ns - DERIVE_QUIET_NS + duration_ns +
                                 derive_window(d->period_ns, 1),
                             1);
    json_t *scenario = json_object_get(row, "scenario");

    json_object_set_new(entry, "at", derive_duration(at_ns));
    json_object_set_new(entry, "duration", derive_duration(duration_ns));
    json_object_set_new(scenario, "nemesis",
                        json_pack("{s:{s:s}, s:[O]}", "budget", "nodes_down",
                                  "all", "faults", entry));
    json_object_set_new(scenario, "await_restarts", json_true());
    json_object_set_new(
        row, "class", json_string(fault_class(json_get_text(entry, "fault"))));
    json_object_set_new(row, "source",
                        json_string(at_ns > DERIVE_QUIET_NS
                                        ? ROW_AFTER_TIMERS
                                        : DERIVE_LONG_OUTAGE));
    json_object_set(row, "min_window", json_object_get(scenario, "window"));
    derive_let_wait(row);
}

/* Each workload has its own code for a store that does not answer. */
static void
derive_outages(struct derive *d, const char *family)
{
    json_auto_t *all = long_outages_of_stores(d->subject, family);
    const char *name;
    json_t *entry;

    if (!derive_may_wait(d, family))
        return;
    if (string_is(family, subject_first_family(d->subject)))
        json_object_update_new(all, long_outages_of_peers(d->subject, family));
    json_object_foreach (all, name, entry)
        derive_one_fault(d, family, name, entry, DERIVE_QUIET_NS, d->outage_ns);
}

/* Timers write snapshots and cut logs, and only a restart shows what they have
 * left. It could also mend what they broke in memory, so the calm row has none.
 */
static void
derive_late_crash(struct derive *d, const char *family)
{
    json_auto_t *entry = long_outages_final_crash(d->subject, family);

    if (entry != NULL && derive_may_wait(d, family))
        derive_one_fault(d, family, ROW_AFTER_TIMERS, entry,
                         DERIVE_LATE_CRASH_NS, NS_PER_S);
}

/* ---- canaries ---- */

/* The copy pauses the nodes, so a failover may precede the doomed writes. */
static void
derive_rollback(const struct derive *d, json_t *scenario)
{
    int64_t age_ns = d->hold_ns < 120 * NS_PER_S ? d->hold_ns : 120 * NS_PER_S;

    if ((d->subject->provider->traits & NODE_KERNEL) != 0)
        json_object_set_new(
            scenario, "data_disk_mib",
            json_integer(2 * MAX(d->subject->system->size.data_disk_mib,
                                 DERIVE_DISK_MIB)));
    json_object_set_new(
        scenario, "nemesis",
        json_pack("{s:b, s:{s:s}, s:[{s:s, s:s, s:o, s:o, s:o}]}",
                  "beyond_budget", true, "budget", "nodes_down", "all",
                  "faults", "fault", "data-rollback", "target", "all", "at",
                  derive_duration(DERIVE_QUIET_NS), "duration",
                  derive_duration(d->period_ns), "age",
                  derive_duration(age_ns)));
}

static void
derive_canary(struct derive *d, const char *family)
{
    const json_t *own = json_object_get(d->subject->families, family);
    const json_t *weak = json_object_get(own, "weak_canary");
    const json_t *canary =
        weak != NULL && d->subject->system->promises.isolation != NULL
            ? weak
            : json_object_get(own, "canary");
    json_t *tamper = json_object_get(canary, "tamper");
    json_t *row =
        tamper != NULL
            ? derive_add(d, family, "canary", DERIVE_CALM_WINDOW_NS, 0)
            : derive_add(d, family, "canary", derive_window(d->period_ns, 2),
                         1);
    json_t *scenario = json_object_get(row, "scenario");

    json_object_set_new(
        row, "canary",
        json_string(json_get_string_or(canary, "does",
                                       "rolled all nodes back to a backup")));
    json_object_update(json_object_get(scenario, "workload"),
                       json_object_get(canary, "workload"));
    /* The workload's checker must notice the rollback, not a provoked retry. */
    if (tamper == NULL && d->subject->system->promises.retries != NULL &&
        !subject_is_command(d->subject, family))
        json_object_set_new(json_object_get(scenario, "workload"),
                            "duplicate_percent", json_integer(0));
    if (tamper != NULL) {
        json_object_set(scenario, "tamper", tamper);
        return;
    }
    derive_rollback(d, scenario);
    if (derive_is_paced(d, family, CLASS_NONE))
        json_object_set_new(scenario, SCENARIO_PACED_KEY, json_true());
}

/* ---- the order ---- */

/*
 * The first workload under each class; a canary and a combined row for each
 * further one; the rest of the matrix by diagonals, so that any prefix covers
 * workloads and classes evenly. A pass needs all these, so what only adds to
 * them and takes long comes last.
 */
static void
derive_rows(struct derive *d)
{
    CLEANUP(strings_release) struct strings classes = {0}, later = {0};
    const char *first = subject_first_family(d->subject), *name;
    json_t *item;

    if (subject_has_canary(d->subject, first))
        derive_canary(d, first);
    FOR_EACH (class, d->subject->classes) {
        if (class->untested == NULL)
            strings_append(&classes, class->name);
        derive_class(d, first, class->name);
    }
    derive_basic_trials(d, first);
    json_object_foreach (d->subject->families, name, item) {
        if (name != first && subject_has_canary(d->subject, name))
            derive_canary(d, name);
        derive_combined(d, name);
        if (name != first)
            strings_append(&later, name);
    }
    for (size_t k = 0; k < classes.count; k++)
        for (size_t i = 0; i < later.count; i++)
            derive_class(d, later.items[i],
                         classes.items[(i + k) % classes.count]);
    json_object_foreach (d->subject->families, name, item)
        derive_calm(d, name);
    json_object_foreach (d->subject->families, name, item)
        derive_outages(d, name);
    json_object_foreach (d->subject->families, name, item)
        if (!derive_is_brief(d, name))
            derive_small_knobs(d, name);
    FOR_EACH (family, later)
        derive_basic_trials(d, family);
    derive_sequences(d, first);
    derive_further_trials(d, false);
    json_object_foreach (d->subject->families, name, item)
        derive_late_crash(d, name);
    derive_walks(d);
    derive_soak(d, first);
    derive_further_trials(d, true);
}

json_t *
derive_suite(const char *suite, const struct subject *s,
             const struct calibration *c, bool everything, struct error *err)
{
    json_auto_t *specs = yaml_load_data(DERIVE_TABLE, err);
    json_auto_t *untested = json_object();
    CLEANUP(kinds_release) struct kinds kinds = {0};
    struct derive d = {.subject = s,
                       .calibration = c,
                       .spec = json_object_get(specs, suite),
                       .hold_ns = calibration_hold_ns(c),
                       .everything = everything,
                       .kinds = &kinds,
                       .untested = untested};

    if (specs == NULL || params_duration(d.spec, "walk", &d.walk_ns, err) < 0 ||
        params_duration(d.spec, "window", &d.window_ns, err) < 0 ||
        params_duration(d.spec, "uptime", &d.uptime_ns, err) < 0 ||
        params_duration(d.spec, "outage", &d.outage_ns, err) < 0 ||
        kinds_open(&kinds, s, c, KINDS_DEFAULT, err) < 0)
        return NULL;
    d.period_ns = calibration_period_ns(
        c, d.hold_ns * (json_get_bool(d.spec, "vary") ? 4 : 3) / 3);
    d.service_ns = (d.window_ns > 0 ? DERIVE_SERVICE_RATIO : 1) * c->boot_ns;
    d.runs = json_array();
    derive_rows(&d);
    derive_note_timeouts(&d);
    return json_pack("{s:s, s:s, s:b, s:s, s:s, s:I, s:O*, s:o}", "id", suite,
                     "description", json_get_text(d.spec, "description"),
                     "release", json_get_bool(d.spec, "release"), "system",
                     s->target.system, "provider", s->target.provider, "nodes",
                     (json_int_t)s->target.node_count, MATRIX_NOT_TESTED,
                     json_get_bool(d.spec, "directed") ? untested : NULL,
                     "runs", d.runs);
}
