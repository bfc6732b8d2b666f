/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the words of --nemesis into a schedule. All fault kinds form one mix.
 * Each shipped nemesis is a phase of its own, and the phases share the window.
 */
#include "config.h"

#include <string.h>
#include <sys/param.h>

#include "base/json-get.h"
#include "base/program/downstream.h"
#include "base/text/quantity.h"
#include "base/yaml.h"
#include "harness/run/adhoc.h"
#include "harness/run/aimed.h"
#include "harness/run/call-faults.h"
#include "harness/run/directed/table.h"
#include "harness/run/hurry.h"
#include "harness/run/walk.h"
#include "harness/scenario/catalog.h"
#include "harness/scenario/scenario-compose.h"
#include "nemesis/plan/fault-names.h"
#include "nemesis/plan/plan-machines.h"
#include "systems/release.h"
#include "workloads/catalog.h"

#define ADHOC_INTERVAL_NS (8 * NS_PER_S)
#define ADHOC_INTERVAL_NS_MIN NS_PER_S
#define ADHOC_START_NS (2 * NS_PER_S)
/* A system's recovery time allows for so many fault intervals. */
#define ADHOC_INTERVALS_PER_RECOVERY 6
/* A walk assumes this many failovers in an interval. */
#define ADHOC_FAILOVERS_PER_INTERVAL 4

/* The shares of a standard run's window for its aimed phases: for one alone,
 * and for each of two. */
#define ADHOC_AIMED_SHARE 3
#define ADHOC_AIMED_SHARE_OF_TWO 4
#define ADHOC_AIMED_WINDOW_NS_MIN (15 * NS_PER_S)
#define ADHOC_ROLE_PERIOD_NS_MIN (2 * NS_PER_S)

/* The cut that drops all: writes precede it, and reads follow its restart. */
#define ADHOC_DROP_AT_NS (NS_PER_S / 2)
#define ADHOC_DROP_NS (3 * NS_PER_S)

/* A store's pause outlasts the usual timeouts of its callers, up to 10 s. */
#define ADHOC_STORE_PAUSE_NS (11 * NS_PER_S)
#define ADHOC_SLOW_GAP_NS (2 * NS_PER_S)
#define ADHOC_SLOW_SHARE 4 /* of a user's window */

/* The phases without faults have these lengths in a window of so many seconds,
 * and shrink with it. The calm end comes before the reserve for heals. */
#define ADHOC_BURST_S 8
#define ADHOC_CALM_S 4
#define ADHOC_FAULTLESS_WINDOW_S 60
#define ADHOC_FAULTLESS_WINDOW_S_MIN 24

struct adhoc_schedule {
    const struct presets *presets;
    const struct system *system;
    const struct provider_ops *provider;
    unsigned node_count;
    json_t *kinds;  /* entries of the mix */
    json_t *blocks; /* schedules of shipped nemeses */
    struct buf id;
    json_t *untested; /* default faults that host or provider cannot inject */
    struct buf *dropped;  /* what a standard run has no time for */
    const json_t *exempt; /* the classes that the workload need not survive */
    bool hurries;         /* a standard run's faults end on evidence */
};

/* A system that names no primary gets the same faults on any nodes. */
static void
adhoc_drop_roles(json_t *json)
{
    const char *key;
    json_t *value;
    size_t i;

    if (json_get_is(json, "target", "primary") ||
        json_get_is(json, "target", "one-backup"))
        json_object_set_new(json, "target", json_string("one"));
    if (json_get_is(json, "target", "backups"))
        json_object_set_new(json, "target", json_string("majority"));
    json_object_foreach (json, key, value)
        adhoc_drop_roles(value);
    json_array_foreach (json, i, value)
        adhoc_drop_roles(value);
}

/* 'text' is "KEY=VALUE:KEY=VALUE", or NULL. */
static int
adhoc_set_params(json_t *entry, const char *text, struct error *err)
{
    CLEANUP_FREE char *copy = text == NULL ? NULL : xstrdup(text);

    for (char *params = copy; params != NULL;) {
        char *value = strsep(&params, ":"), *key = strsep(&value, "=");
        json_t *parsed;

        if (value == NULL)
            return error_set(err, ERROR_CONFIG,
                             "'%s': write a parameter as FAULT:KEY=VALUE", key);
        parsed = json_loads(value, JSON_DECODE_ANY, NULL);
        json_object_set_new(entry, key,
                            parsed != NULL ? parsed : json_string(value));
    }
    return 0;
}

/* Adds the entry if system, nodes and provider support it. Sets *lack if only
 * the provider or its host does not. */
static bool
adhoc_try_entry(struct adhoc_schedule *s, json_t *entry, struct error *lack)
{
    CLEANUP(plan_release) struct plan p = {0};
    struct error why = {0};

    return plan_probe(s->system, entry, s->node_count, &p, &why) == 0 &&
           plan_check_system(&p, s->system, &why) == 0 &&
           plan_check_provider(&p, s->provider, lack ?: &why) == 0 &&
           plan_check_machines(&p, s->system, s->provider, NULL,
                               lack ?: &why) == 0 &&
           json_array_append(s->kinds, entry) == 0;
}

static bool
adhoc_try_stand_in(struct adhoc_schedule *s, const struct preset_class *class)
{
    FOR_EACH (turn, class->turns) {
        json_auto_t *entry = json_deep_copy(turn->entry);

        if (turn->stand_in && adhoc_try_entry(s, entry, NULL))
            return true;
    }
    return false;
}

/* Takes the entry. */
static void
adhoc_add_main_kind(struct adhoc_schedule *s, const struct preset_class *class,
                    json_t *taken)
{
    json_auto_t *entry = taken;
    struct error lack = {0};

    adhoc_try_entry(s, entry, &lack);
    if (lack.kind != ERROR_NONE && !adhoc_try_stand_in(s, class))
        json_array_append_new(
            s->untested,
            json_pack("{s:s, s:s, s:s, s:s}", "fault",
                      json_get_text(entry, "fault"), "class", class->name,
                      "reason", lack.text, "remedy",
                      lack.kind == ERROR_ENVIRONMENT
                          ? "fix this host, or use another --provider"
                          : "use another --provider"));
}

static bool
adhoc_must_survive(const struct adhoc_schedule *s, const char *class)
{
    return system_tolerates(s->system, class) &&
           json_object_get(s->exempt, class) == NULL;
}

/* Adds the main kinds of those classes that the workload must survive. */
static void
adhoc_add_main_kinds(struct adhoc_schedule *s, const struct strings *classes)
{
    FOR_EACH (name, *classes) {
        const struct preset_class *class = DICT_GET(s->presets->classes, name);

        FOR_EACH (turn, class->turns)
            if (turn->main && adhoc_must_survive(s, name))
                adhoc_add_main_kind(s, class,
                                    presets_main_entry(s->presets, turn));
    }
}

/* Adds the possible variants of a template. Returns whether there is one. */
static bool
adhoc_try_variants(struct adhoc_schedule *s, const json_t *template)
{
    json_auto_t *variants = presets_variants(s->presets, template);
    bool added = false;
    json_t *entry;
    size_t i;

    json_array_foreach (variants, i, entry)
        added |= adhoc_try_entry(s, entry, NULL);
    return added;
}

static void
adhoc_add_fault(struct adhoc_schedule *s, const char *fault)
{
    json_array_append_new(s->kinds, presets_entry(s->presets, fault));
}

/* Adds the faults of a class or a kind; else the word is unknown. */
static int
adhoc_add_class(struct adhoc_schedule *s, const char *word, struct error *err)
{
    const struct fault_name *name = fault_names_resolve(word);
    struct suggestion close = fault_names_suggest(word);
    bool added = false;

    if (name != NULL) {
        FOR_EACH (kind, name->kinds)
            added |= adhoc_try_variants(s, kind->entry) ||
                     adhoc_try_variants(s, kind->fallback);
        return added ? 0
                     : error_set(err, ERROR_CONFIG,
                                 "no fault of '%s' applies to this system on "
                                 "provider '%s' ('ordeal list classes')",
                                 word, s->provider->name);
    }
    if (directed_find(word) != NULL)
        return error_set(err, ERROR_CONFIG,
                         "the directed trial '%s' brings its own faults; name "
                         "no other, and no parameters",
                         word);
    FOR_EACH (trial, directed_table)
        suggest_consider(&close, trial->name);
    suggest_consider(&close, WALK_NAME);
    suggest_consider_all(&close, catalog_nemeses());
    return error_set(err, ERROR_CONFIG,
                     "no fault or nemesis '%.80s' ('ordeal list faults', "
                     "'ordeal list nemeses', 'ordeal list trials SYSTEM')%s",
                     word, close.text);
}

static int
adhoc_add_word(struct adhoc_schedule *s, char *params, struct error *err)
{
    CLEANUP_FREE char *word =
        fault_names_translate(strsep(&params, ":"), FAULT_NAMES_RUN);
    size_t at = json_array_size(s->kinds);
    struct error none = {0};
    json_auto_t *block = NULL;

    if (strcmp(word, WALK_NAME) == 0)
        return error_set(err, ERROR_CONFIG,
                         "'" WALK_NAME
                         "' brings its own faults; name no other");
    buf_printf(&s->id, "-%s", word);
    if (release_declares(s->system, word)) {
        adhoc_add_fault(s, "release-upgrade");
        if (strcmp(word, RELEASE_CLASS_ROLLBACK) == 0)
            adhoc_add_fault(s, "release-rollback");
    } else if (fault_find(word) != NULL) {
        adhoc_add_fault(s, word);
    } else if (strcmp(word, "all") == 0) {
        adhoc_add_main_kinds(s, &s->presets->run.standard);
        adhoc_add_main_kinds(s, &s->presets->run.further);
    } else if ((block = scenario_nemesis(word, &none)) == NULL &&
               adhoc_add_class(s, word, err) < 0) {
        return -1;
    }
    if (json_array_size(s->kinds) == at + 1 && strcmp(word, "all") != 0)
        return adhoc_set_params(json_array_get(s->kinds, at), params, err);
    if (params != NULL)
        return error_set(err, ERROR_CONFIG,
                         "'%s' is no single fault, and takes no parameters",
                         word);
    if (s->system->status == NULL)
        adhoc_drop_roles(block);
    if (json_object_size(block) > 0)
        json_array_append(s->blocks, block);
    return 0;
}

/*
 * Returns the block of the fault kinds. The interval shrinks until each kind
 * occurs once in 'length_ns'. Kinds without a target hit the primary if the
 * system names one, and also any node if there is time for both.
 */
static json_t *
adhoc_mix(const struct adhoc_schedule *s, int64_t wanted_ns, int64_t length_ns)
{
    int64_t count = (int64_t)json_array_size(s->kinds);
    int64_t fit_ns =
        (length_ns - ADHOC_START_NS - PLAN_HEAL_RESERVE_NS) / count;
    int64_t interval_ns = MIN(wanted_ns, MAX(fit_ns, ADHOC_INTERVAL_NS_MIN));
    bool roles = s->system->status != NULL;
    json_t *faults = json_array(), *kind;
    size_t i;

    json_array_foreach (s->kinds, i, kind) {
        json_auto_t *any = json_pack("{s:s, s:o}", "target", "one", "duration",
                                     quantity_of_ns(interval_ns / 2));
        bool aim = roles && json_object_get(kind, "target") == NULL;
        json_t *primary;

        json_object_update(any, kind);
        if (!aim || fit_ns >= 2 * interval_ns)
            json_array_append(faults, any);
        if (!aim)
            continue;
        primary = json_copy(any);
        json_object_set_new(primary, "target", json_string("primary"));
        json_array_append_new(faults, primary);
    }
    return json_pack("{s:{s:s}, s:o, s:o, s:f, s:o}", "budget", "nodes_down",
                     "all", "start_after", quantity_of_ns(ADHOC_START_NS),
                     "interval", quantity_of_ns(interval_ns), "jitter", 0.1,
                     "faults", faults);
}

/* Limits belong to the whole schedule, which gets the widest of each. */
static json_t *
adhoc_phases(json_t *blocks, int64_t length_ns)
{
    json_t *whole = json_pack("{s:{s:s}, s:i, s:O}", "budget", "nodes_down",
                              "all", "max_concurrent", 1, "phases", blocks);
    json_t *block;
    size_t i;

    json_array_foreach (blocks, i, block) {
        static const char *const limits[] = {"budget", "max_concurrent",
                                             "share_nodes", "beyond_budget"};

        if (json_get_int(block, "max_concurrent") >
            json_get_int(whole, "max_concurrent"))
            json_object_del(whole, "max_concurrent");
        for (size_t k = 0; k < ARRAY_LEN(limits); k++) {
            json_t *limit = json_object_get(block, limits[k]);

            if (limit != NULL && json_object_get(whole, limits[k]) == NULL)
                json_object_set(whole, limits[k], limit);
            json_object_del(block, limits[k]);
        }
        json_object_set_new(block, "length", quantity_of_ns(length_ns));
    }
    return whole;
}

static int64_t
adhoc_interval_ns(const struct adhoc *a, const struct system *system)
{
    return a->interval_ns > 0
               ? a->interval_ns
               : MAX(ADHOC_INTERVAL_NS,
                     system->recovery_ns / ADHOC_INTERVALS_PER_RECOVERY);
}

bool
adhoc_walks(const struct adhoc *a)
{
    return a->nemesis != NULL && strchr(a->nemesis, ',') == NULL &&
           strcspn(a->nemesis, ":") == strlen(WALK_NAME) &&
           strncmp(a->nemesis, WALK_NAME, strlen(WALK_NAME)) == 0;
}

static int
adhoc_set_walk(json_t *root, const struct adhoc_schedule *s,
               const struct adhoc *a, struct error *err)
{
    static const char key[] = ":episodes=";
    const struct walk_spec spec = {.system = s->system,
                                   .node_count = s->node_count,
                                   .workload = a->workload,
                                   .failover_ns =
                                       adhoc_interval_ns(a, s->system) /
                                       ADHOC_FAILOVERS_PER_INTERVAL};
    const char *params = strchr(a->nemesis, ':');

    if (params != NULL && strncmp(params, key, strlen(key)) != 0)
        return error_set(err, ERROR_CONFIG,
                         "write it as " WALK_NAME ", or " WALK_NAME
                         ":episodes=NAME+NAME");
    json_object_set_new(
        root, "id", json_sprintf("%s-" WALK_NAME, json_get_text(root, "id")));
    walk_adapt_workload(json_object_get(root, "workload"));
    json_object_set_new(json_object_get(root, "evidence"), "crash_points",
                        json_integer(1));
    return json_object_set_new(
        root, "nemesis",
        walk_schedule(&spec, params == NULL ? NULL : params + strlen(key),
                      err));
}

/* Takes the entries, and returns those that the nodes support. */
static json_t *
adhoc_filter(const struct adhoc_schedule *s, json_t *entries)
{
    struct adhoc_schedule own = *s;
    json_t *entry;
    size_t i;

    own.kinds = json_array();
    json_array_foreach (entries, i, entry)
        adhoc_try_entry(&own, entry, NULL);
    json_decref(entries);
    return own.kinds;
}

/* Returns a phase in which each kind of fault hits the roles that the mix may
 * miss, or NULL. The mix surely hits only the primary. */
static json_t *
adhoc_role_phase(const struct adhoc_schedule *s, int64_t length_ns)
{
    node_set reached = aimed_primary_candidates(s->system);
    json_auto_t *faults = json_array();
    int64_t period_ns = 0;
    json_t *entry;
    size_t i;

    for (unsigned most = AIMED_ROLE_FAULTS_MAX;
         most > 0 && period_ns < ADHOC_ROLE_PERIOD_NS_MIN; most--) {
        json_array_clear(faults);
        json_array_foreach (s->kinds, i, entry) {
            const char *class =
                fault_names_class(json_get_text(entry, "fault"));
            bool stops = json_get_is(entry, "fault", "stop");
            json_auto_t *each =
                adhoc_filter(s, stops ? aimed_at_callers(s->system, entry)
                                      : aimed_at_roles(s->system, entry, class,
                                                       reached, most));

            if (stops || json_object_get(entry, "target") == NULL)
                json_array_extend(faults, each);
        }
        if (json_array_size(faults) == 0)
            return NULL;
        period_ns = length_ns / (int64_t)json_array_size(faults);
    }
    json_array_foreach (faults, i, entry)
        json_object_set_new(entry, "duration", quantity_of_ns(period_ns / 2));
    return json_pack("{s:o, s:{s:o, s:O}}", "length", quantity_of_ns(length_ns),
                     "flip_flop", "period", quantity_of_ns(period_ns), "faults",
                     faults);
}

static void
adhoc_drop(const struct adhoc_schedule *s, const char *what)
{
    buf_printf(s->dropped, "%s%s", s->dropped->len == 0 ? "" : ", ", what);
}

/* Drops the last kinds of a mix that is too short for all. A run without time
 * for any keeps them, and cannot pass. */
static void
adhoc_fit_kinds(const struct adhoc_schedule *s, int64_t length_ns)
{
    int64_t fit = (length_ns - ADHOC_START_NS - PLAN_HEAL_RESERVE_NS) /
                  ADHOC_INTERVAL_NS_MIN;
    json_t *entry;

    while (fit > 0 && (entry = json_array_get(s->kinds, (size_t)fit)) != NULL) {
        adhoc_drop(s, json_get_text(entry, "fault"));
        json_array_remove(s->kinds, (size_t)fit);
    }
}

/* A shortened interval has no time to spare. A further fault would extend the
 * window of machines. */
static void
adhoc_hurry(const struct adhoc_schedule *s, json_t *mix, int64_t length_ns)
{
    json_t *faults = json_object_get(mix, "faults");
    int64_t interval_ns = 0;

    duration_parse(json_get_text(mix, "interval"), &interval_ns);
    if (!s->hurries || interval_ns < ADHOC_INTERVAL_NS / 2 ||
        (s->provider->traits & NODE_MACHINE) != 0)
        return;
    hurry_end_at_effect(faults, interval_ns / 2);
    hurry_fill_gaps(faults, length_ns);
}

/*
 * Returns the usual faults of a run without --nemesis. It looks for early
 * acknowledgements until its mix begins. A window that is long enough ends with
 * the other roles, and with kills between commit and reply.
 */
static json_t *
adhoc_standard(const struct adhoc_schedule *s, const struct adhoc *a)
{
    json_auto_t *cuts = adhoc_filter(s, aimed_early_acks(s->system, "power"));
    json_auto_t *kills = NULL, *roles = NULL, *phases = json_array();
    int64_t share_ns = a->window_ns / ADHOC_AIMED_SHARE, mix_ns = a->window_ns;
    int64_t shared_ns = a->window_ns / ADHOC_AIMED_SHARE_OF_TWO;
    json_t *mix, *whole;

    kills = adhoc_filter(s, aimed_commit_kills(s->system, a->workload));
    roles = adhoc_role_phase(s, json_array_size(kills) > 0
                                    ? shared_ns
                                    : share_ns - PLAN_HEAL_RESERVE_NS);
    if (a->window_ns < ADHOC_AIMED_WINDOW_NS_MIN) {
        if (json_array_size(kills) > 0)
            adhoc_drop(s, directed_commit_kills.name);
        if (roles != NULL)
            adhoc_drop(s, "the faults for each role");
        json_decref(TAKE(kills));
        json_decref(TAKE(roles));
    }
    if (roles != NULL && json_array_size(kills) > 0)
        mix_ns -= 2 * shared_ns;
    else if (roles != NULL || json_array_size(kills) > 0)
        mix_ns -= share_ns;
    if (mix_ns == a->window_ns)
        adhoc_fit_kinds(s, mix_ns);
    mix = adhoc_mix(s, adhoc_interval_ns(a, s->system), mix_ns);
    adhoc_hurry(s, mix, mix_ns);
    json_array_append_new(phases, mix);
    if (mix_ns == a->window_ns && json_array_size(cuts) == 0)
        return json_incref(mix);
    whole = adhoc_phases(phases, mix_ns);
    if (mix_ns == a->window_ns)
        json_object_del(mix, "length");
    if (json_array_size(cuts) > 0)
        json_object_set_new(whole, "tracks",
                            json_pack("[{s:[{s:o, s:O}]}]", "phases", "length",
                                      quantity_of_ns(ADHOC_START_NS), "faults",
                                      cuts));
    json_array_append(phases, roles);
    if (json_array_size(kills) > 0)
        json_array_append_new(phases, json_pack("{s:O}", "faults", kills));
    return whole;
}

/*
 * The usual cut tears unflushed data, for which a local node mostly keeps the
 * unflushed names. Returns a phase with a cut that drops both, or NULL.
 */
static json_t *
adhoc_drop_phase(const struct adhoc_schedule *s)
{
    json_t *cuts;

    if ((s->provider->traits & NODE_FILES) == 0 ||
        json_array_find(s->kinds, "fault", "power-cut") == NULL)
        return NULL;
    cuts = json_pack("[{s:s, s:s, s:s, s:o, s:s}]", "fault", "power-cut",
                     "target", "all", "policy", "drop", "at",
                     quantity_of_ns(ADHOC_DROP_AT_NS), "duration", "100ms");
    return json_pack("{s:o, s:o}", "length", quantity_of_ns(ADHOC_DROP_NS),
                     "faults", cuts);
}

/* Returns the faults that wait for a timer of the system: a pause of each
 * store, and a step back of the clock over a schedule's last tick.
 */
static json_t *
adhoc_slow_faults(const struct adhoc_schedule *s, const char *workload)
{
    int64_t step_ns = aimed_tick_step_ns(s->system);
    json_auto_t *pause = json_pack("{s:s, s:o}", "fault", "pause", "duration",
                                   quantity_of_ns(ADHOC_STORE_PAUSE_NS));
    struct adhoc_schedule own = *s;

    own.kinds =
        adhoc_must_survive(s, "pause")
            ? adhoc_filter(s, aimed_at_stores(s->system, pause, "pause"))
            : json_array();
    if (step_ns > 0 && workload_has_effects(s->system, workload) &&
        adhoc_must_survive(s, "clock"))
        adhoc_add_main_kind(
            &own, DICT_GET(s->presets->classes, "clock"),
            json_pack("{s:s, s:s, s:o, s:o}", "fault", "clock-bump", "target",
                      "all", "step",
                      json_sprintf("-%lldms", (long long)(step_ns / NS_PER_MS)),
                      "duration", quantity_of_ns(step_ns)));
    return own.kinds;
}

/* Returns a phase for each of those faults, and adds up their lengths. */
static json_t *
adhoc_slow_phases(const struct adhoc_schedule *s, const struct adhoc *a,
                  int64_t *sum_ns)
{
    json_auto_t *faults = adhoc_slow_faults(s, a->workload);
    json_t *phases = json_array(), *entry;
    size_t i;

    json_array_foreach (faults, i, entry) {
        int64_t ns = 0;

        quantity_duration(json_object_get(entry, "duration"), &ns);
        ns += ADHOC_SLOW_GAP_NS;
        if (!a->window_may_grow &&
            *sum_ns + ns > a->window_ns / ADHOC_SLOW_SHARE) {
            adhoc_drop(s, json_get_is(entry, "fault", "pause")
                              ? "a long pause of a store"
                              : "a clock fault");
            continue;
        }
        *sum_ns += ns;
        json_object_set_new(entry, "at", json_string("0s"));
        json_array_append_new(phases,
                              json_pack("{s:o, s:[O]}", "length",
                                        quantity_of_ns(ns), "faults", entry));
    }
    return phases;
}

static json_t *
adhoc_load_phase(const char *rate, int64_t length_ns)
{
    return json_pack("{s:o, s:[{s:s, s:s, s:s, s:o, s:b}]}", "length",
                     quantity_of_ns(length_ns), "faults", "fault", "load",
                     "rate", rate, "at", "0s", "duration",
                     quantity_of_ns(length_ns), "optional", true);
}

/* Returns the length of a phase without faults, in whole seconds. */
static int64_t
adhoc_faultless_ns(const struct adhoc_schedule *s, int64_t window_ns,
                   const char *name, int64_t full_s)
{
    int64_t window_s = MIN(window_ns / NS_PER_S, ADHOC_FAULTLESS_WINDOW_S);

    if (window_s >= ADHOC_FAULTLESS_WINDOW_S_MIN)
        return howmany(full_s * window_s, ADHOC_FAULTLESS_WINDOW_S) * NS_PER_S;
    adhoc_drop(s, name);
    return 0;
}

static void
adhoc_insert_before(json_t *phases, const json_t *later, const json_t *early)
{
    size_t at = 0, i;
    json_t *phase;

    while (json_array_get(phases, at) != later)
        at++;
    json_array_foreach (early, i, phase)
        json_array_insert(phases, at + i, phase);
}

/*
 * Returns the schedule of a run without --nemesis: a burst, the faults, and a
 * calm end. That end has a control, so that a slow restart postpones it. Burst,
 * calm end, the slow faults and those for a downstream service add to the
 * default window. The last take up to half of a user's window. Only the default
 * window has the cut that drops all.
 */
static json_t *
adhoc_default(json_t *root, const struct adhoc_schedule *s,
              const struct adhoc *a)
{
    CLEANUP(call_faults_release)
    struct call_faults calls = call_faults_of(
        s->system, s->node_count, a->workload,
        a->window_may_grow ? CALL_FAULTS_USUAL_NS : a->window_ns / 2);
    int64_t slow_ns = 0;
    json_auto_t *early = adhoc_slow_phases(s, a, &slow_ns);
    int64_t aimed_ns = slow_ns + (calls.count > 0 ? calls.length_ns : 0);
    int64_t left_ns = a->window_ns - (a->window_may_grow ? 0 : aimed_ns);
    int64_t burst_ns =
        workload_can_burst(s->system, a->workload)
            ? adhoc_faultless_ns(s, left_ns, "the burst", ADHOC_BURST_S)
            : 0;
    int64_t calm_ns =
        adhoc_faultless_ns(s, left_ns, "the calm end", ADHOC_CALM_S);
    json_auto_t *drop = a->window_may_grow ? adhoc_drop_phase(s) : NULL;
    int64_t added_ns =
        burst_ns + aimed_ns + calm_ns + (drop == NULL ? 0 : ADHOC_DROP_NS);
    json_auto_t *usual = NULL;
    struct adhoc rest = *a;
    json_t *whole, *phases;

    FOR_EACH (class, calls.dropped) {
        CLEANUP_FREE char *what =
            xasprintf("faults of %s-%s", directed_calls.name, class);

        adhoc_drop(s, what);
    }
    if (a->window_may_grow)
        json_object_set_new(root, "window",
                            quantity_of_ns(a->window_ns + added_ns));
    else
        rest.window_ns -= added_ns;
    usual = json_array_size(s->kinds) > 0 ? adhoc_standard(s, &rest)
                                          : json_object();
    if (added_ns == 0)
        return TAKE(usual);
    json_object_del(usual, "budget");
    json_object_del(usual, "max_concurrent");
    json_object_set_new(
        usual, "length",
        quantity_of_ns(rest.window_ns -
                       (calm_ns > 0 ? PLAN_HEAL_RESERVE_NS : 0)));
    whole = calls.count > 0 ? call_faults_schedule(&calls, NULL, usual)
                            : json_pack("{s:{s:s}, s:[O]}", "budget",
                                        "nodes_down", "all", "phases", usual);
    phases = json_object_get(whole, "phases");
    /* They precede the usual faults, but not the calm start of the calls. */
    json_array_append(early, drop);
    adhoc_insert_before(phases, usual, early);
    if (burst_ns > 0)
        json_array_insert_new(phases, 0, adhoc_load_phase("burst", burst_ns));
    if (calm_ns > 0)
        json_array_append_new(phases, adhoc_load_phase("usual", calm_ns));
    return whole;
}

static void
adhoc_set_schedule(json_t *root, struct adhoc_schedule *s,
                   const struct adhoc *a)
{
    bool mixes = json_array_size(s->kinds) > 0 || a->nemesis == NULL;
    size_t nemeses = json_array_size(s->blocks), count = nemeses + mixes;
    int64_t length_ns = a->window_ns / (int64_t)MAX(count, 1);

    if (mixes)
        json_array_append_new(
            s->blocks,
            a->nemesis == NULL
                ? adhoc_default(root, s, a)
                : adhoc_mix(s, adhoc_interval_ns(a, s->system), length_ns));
    if (count > 0)
        json_object_set_new(root, "nemesis",
                            count == 1
                                ? json_incref(json_array_get(s->blocks, 0))
                                : adhoc_phases(s->blocks, length_ns));
    json_object_set_new(
        json_object_get(root, "evidence"), "faults",
        json_integer((json_int_t)(json_array_size(s->kinds) + nemeses)));
    json_object_set_new(root, "id", json_string(buf_text(&s->id)));
}

/* Commas and spaces part words, but "target=one of db" is one up to a comma. */
static char *
adhoc_next_word(char **rest)
{
    char *word = *rest + strspn(*rest, ", ");
    size_t len = strcspn(word, ", ");

    if (strncmp(word + len, " of ", strlen(" of ")) == 0)
        len = strcspn(word, ",");
    *rest = word + len + (word[len] != '\0');
    word[len] = '\0';
    return len == 0 ? NULL : word;
}

int
adhoc_add_nemesis(json_t *root, const struct adhoc *a,
                  const struct system *system,
                  const struct provider_ops *provider, unsigned node_count,
                  json_t *untested, struct error *err)
{
    json_auto_t *kinds = json_array(), *blocks = json_array();
    json_auto_t *table = yaml_load_data(ADHOC_WORKLOADS, &(struct error){0});
    CLEANUP(buf_release) struct buf dropped = {.max = ERROR_TEXT_MAX};
    struct adhoc_schedule s = {.presets = presets_get(err),
                               .system = system,
                               .provider = provider,
                               .node_count = node_count,
                               .kinds = kinds,
                               .blocks = blocks,
                               .id = {.max = ERROR_TEXT_MAX},
                               .untested = untested,
                               .dropped = &dropped};
    CLEANUP_FREE char *words = a->nemesis == NULL ? NULL : xstrdup(a->nemesis);
    char *rest = words, *word = NULL;
    int result = 0;

    if (s.presets == NULL)
        return -1;
    workload_settle_clock(system, a->workload,
                          json_object_get(table, a->workload));
    s.exempt = json_get_path(table, a->workload, "exempt");
    if (adhoc_walks(a))
        return adhoc_set_walk(root, &s, a, err);
    buf_puts(&s.id, json_get_string(root, "id"));
    if (words == NULL) {
        buf_puts(&s.id, "-standard");
        s.hurries = a->interval_ns == 0 &&
                    workload_can_burst(system, a->workload) &&
                    hurry_suits(system, a->workload,
                                json_object_get(table, a->workload));
        adhoc_add_main_kinds(&s, &s.presets->run.standard);
    } else if ((word = adhoc_next_word(&rest)) == NULL) {
        result = error_set(err, ERROR_CONFIG, "name a fault, or 'none'");
    }
    for (; result == 0 && word != NULL; word = adhoc_next_word(&rest))
        result = adhoc_add_word(&s, word, err);
    if (result == 0)
        adhoc_set_schedule(root, &s, a);
    if (dropped.len > 0)
        json_array_append_new(
            untested, json_pack("{s:s, s:s, s:s+, s:s}", "fault",
                                "a part of the default plan", "class", "aimed",
                                "reason", "the window is too short for ",
                                buf_text(&dropped), "remedy", "raise --time"));
    buf_release(&s.id);
    return result;
}
