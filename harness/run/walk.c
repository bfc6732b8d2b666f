/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "base/text/quantity.h"
#include "base/yaml.h"
#include "harness/run/subject/template.h"
#include "harness/run/walk.h"
#include "nemesis/plan/fault-names.h"
#include "nemesis/plan/schedule.h"
#include "systems/knobs.h"

#define WALK_TABLE "scenarios/derived/walk.yaml"
#define WALK_REPEATS_MAX 40 /* of an episode */
#define WALK_OPERATION_MS 10
#define WALK_PATIENCE_FAILOVERS 4

/* Returns the table, which callers must not change. */
static json_t *
walk_table(const struct walk_spec *spec, struct error *err)
{
    json_t *table = json_incref(json_object_get(spec->memo, WALK_TABLE));

    if (table == NULL && (table = yaml_load_data(WALK_TABLE, err)) != NULL)
        json_object_set(spec->memo, WALK_TABLE, table);
    return table;
}

/* Returns a copy with each "$NAME" and exact scaled time replaced. A key whose
 * "$NAME" has no value is left out. */
static json_t *
walk_expand(const struct walk_spec *spec, json_t *template,
            const json_t *values)
{
    const char *text =
                   json_is_string(template) ? json_string_value(template) : "",
               *key;
    json_t *copy = template_scale_time(template, spec->failover_ns, NULL),
           *item;
    size_t i;

    if (text[0] == '$')
        return json_incref(json_object_get(values, text + 1));
    if (copy != NULL)
        return copy;
    copy = json_copy(template);
    json_object_foreach (template, key, item) {
        if (json_object_set_new(copy, key, walk_expand(spec, item, values)) < 0)
            json_object_del(copy, key);
    }
    json_array_foreach (template, i, item)
        json_array_set_new(copy, i, walk_expand(spec, item, values));
    return copy;
}

static bool
walk_allows(const struct walk_spec *spec, const json_t *table,
            const json_t *step)
{
    const json_t *row =
        json_get_path(table, "faults", json_get_text(step, "fault"));
    CLEANUP_FREE char *action =
        xasprintf("action:%s", json_get_text(step, "name"));

    if (spec->kinds == NULL)
        return row == NULL ||
               system_tolerates(spec->system, fault_names_class(json_get_text(
                                                  step, "fault")));
    if (json_get_is(step, "fault", "action"))
        return strings_have(spec->kinds, action);
    return row == NULL || strings_have(spec->kinds, json_string_value(row));
}

bool
walk_allows_schedule(const struct walk_spec *spec, const json_t *schedule)
{
    json_auto_t *table = walk_table(spec, &(struct error){0});
    json_t *step;
    size_t i;

    json_array_foreach (json_object_get(schedule, "faults"), i, step)
        if (!walk_allows(spec, table, step))
            return false;
    return true;
}

/* Appends a crash of the table, and returns its trigger. */
static json_t *
walk_add_crash(const struct walk_spec *spec, json_t *crash, const char *during,
               json_t *faults)
{
    json_t *on = json_pack(
        "{s:s, s:s*, s:i}", "crash_point",
        spec->points == NULL ? "*" : spec->points, "during", during, "limit",
        spec->limit > 0 ? (int)spec->limit : TRIGGER_LIMIT_MAX);
    json_t *entry = json_pack("{s:s, s:s, s:s, s:o}", "label", WALK_LABEL,
                              "target", "event", "duration", "1ms", "on", on);

    json_object_update(on, spec->share);
    json_object_update_recursive(entry, crash);
    json_array_append_new(faults, entry);
    return on;
}

/* Appends the entries that crash a node. A lone kind takes all operations. */
static void
walk_add_crashes(const struct walk_spec *spec, const json_t *table,
                 const char *during, json_t *faults)
{
    const json_t *rounds = json_object_get(table, "rounds");
    size_t first = json_array_size(faults), i;
    json_t *crash, *on = NULL;

    for (size_t k = 0; on == NULL && k < json_array_size(rounds); k++)
        json_array_foreach (
            json_array_get(rounds, (spec->round + k) % json_array_size(rounds)),
            i, crash) {
            if (walk_allows(spec, table, crash))
                on = walk_add_crash(spec, crash, during, faults);
        }
    if (json_equal(
            json_get_path(json_array_get(faults, first), "fault"),
            json_get_path(json_array_get(faults, json_array_size(faults) - 1),
                          "fault")))
        json_object_del(on, "operation");
    json_array_foreach (json_object_get(table, "after_commit"), i, crash) {
        if (walk_allows(spec, table, crash)) {
            walk_add_crash(spec, crash, during, faults);
            break;
        }
    }
}

static void
walk_add_aftermath(const struct walk_spec *spec, const json_t *table,
                   json_t *faults)
{
    json_auto_t *values = json_pack("{s:s, s:i}", "runs", spec->aftermath,
                                    "limit", WALK_REPEATS_MAX);
    json_t *step = json_object_get(table, "aftermath");

    if (walk_allows(spec, table, step))
        json_array_append_new(faults, walk_expand(spec, step, values));
}

static json_t *
walk_assemble(const struct walk_spec *spec, const json_t *table,
              json_t *episodes)
{
    json_t *schedule = json_deep_copy(json_object_get(table, "schedule"));
    json_t *faults = json_array(), *episode;
    json_t *interruption = json_object_get(table, "interruption");
    const char *name;

    json_object_foreach (episodes, name, episode)
        json_array_extend(faults, json_object_get(episode, "steps"));
    if (spec->aftermath != NULL)
        walk_add_aftermath(spec, table, faults);
    if (string_is(spec->aftermath, "each") &&
        walk_allows(spec, table, interruption))
        walk_add_crash(spec, interruption, "serving", faults);
    else if (!spec->no_crashes)
        walk_add_crashes(spec, table, NULL, faults);
    if (json_object_get(episodes, WALK_FIRST_START) != NULL)
        walk_add_crashes(spec, table, WALK_FIRST_START, faults);
    json_object_set_new(schedule, "faults", faults);
    return schedule;
}

static int
walk_check(struct walk_spec spec, const json_t *table, json_t *episodes,
           struct error *err)
{
    CLEANUP(plan_release) struct plan plan = {0};
    json_auto_t *schedule = NULL;

    spec.limit = 1;
    spec.no_crashes = false;
    schedule = walk_assemble(&spec, table, episodes);
    if (plan_build_for(spec.system, schedule, 0, 3600 * NS_PER_S,
                       spec.node_count, &plan, err) < 0)
        return -1;
    if (plan.entry_count == 0)
        return error_set(
            err, ERROR_CONFIG,
            "'tolerates' of the system lists neither crash nor power");
    return plan_check_system(&plan, spec.system, err);
}

static void
walk_set_repeats(json_t *steps, int count)
{
    json_t *step;
    size_t i;

    json_array_foreach (steps, i, step)
        json_object_set_new(trigger_last_link(json_object_get(step, "on")),
                            "limit", json_integer(count));
}

/* Adds the episode values["episode"] if it can be planned. Takes 'values'. */
static void
walk_add_episode(const struct walk_spec *spec, const json_t *table,
                 const json_t *row, json_t *values, json_t *episodes)
{
    static const char *const labels[] = {"a", "b", "c", "d", NULL};
    int64_t patience_ms =
        json_get_int(values, "length") *
            MAX(spec->operation_ms, WALK_OPERATION_MS) +
        WALK_PATIENCE_FAILOVERS * spec->failover_ns / NS_PER_MS;
    size_t number = json_object_size(episodes) + 1, i;
    json_auto_t *taken = values, *one = NULL;
    struct error ignored = {0};
    json_t *steps, *step;

    for (const char *const *label = labels; *label != NULL; label++)
        json_object_set_new(taken, *label,
                            json_sprintf("%s%zu", *label, number));
    json_object_update_new(
        taken, json_pack("{s:o, s:s*}", "patience",
                         quantity_of_ns(patience_ms * NS_PER_MS), "delete",
                         spec->deletes ? "delete" : NULL));
    if (!spec->no_crashes)
        json_object_set_new(taken, "crashes", json_true());
    steps = walk_expand(spec, json_object_get(row, "steps"), taken);
    one = json_pack("{s:{s:o, s:O*, s:I, s:b, s:O*, s:b, s:b}}",
                    json_get_text(taken, "episode"), "steps", steps, "length",
                    json_object_get(taken, "length"), "patience_ms",
                    (json_int_t)patience_ms, "opt_in",
                    json_get_bool(row, "opt_in") ||
                        json_object_get(taken, "extends") != NULL,
                    "extends", json_object_get(taken, "extends"), "follow_up",
                    json_get_bool(row, "follow_up"), "each_knob",
                    json_get_bool(row, "each_knob"));
    json_object_update_new(
        json_object_get(one, json_get_text(taken, "episode")),
        json_pack("{s:O*, s:O*, s:O*, s:O*, s:O*, s:O*}", "idle",
                  json_object_get(row, "idle"), "workload",
                  json_object_get(row, "workload"), "maintains",
                  json_object_get(row, "maintains"), "absence",
                  json_object_get(row, "absence"), "min_nodes",
                  json_object_get(row, "min_nodes"), "max_nodes",
                  json_object_get(row, "max_nodes")));
    json_array_foreach (steps, i, step)
        if (!walk_allows(spec, table, step))
            return;
    /* A plan has an entry for each repetition, and one shows as much as all. */
    walk_set_repeats(steps, 1);
    if (walk_check(*spec, table, one, &ignored) < 0)
        return;
    walk_set_repeats(steps, WALK_REPEATS_MAX);
    json_object_update(episodes, one);
}

static bool
walk_may_act(const struct walk_spec *spec, const json_t *action)
{
    return !json_array_has(json_object_get(action, "except"), spec->workload);
}

static void
walk_add_row(const struct walk_spec *spec, const json_t *table,
             const char *name, const json_t *row, json_t *episodes)
{
    json_auto_t *actions =
        json_get_bool(row, "actions") ? system_actions(spec->system) : NULL;
    json_auto_t *lengths = json_copy(json_object_get(row, "lengths")),
                *shorter = NULL;
    size_t usual = json_array_size(lengths), i;
    const char *action;
    json_t *item;

    if (actions == NULL && lengths == NULL)
        walk_add_episode(spec, table, row, json_pack("{s:s}", "episode", name),
                         episodes);
    json_object_foreach (actions, action, item) {
        if (walk_may_act(spec, item))
            walk_add_episode(
                spec, table, row,
                json_pack("{s:s++, s:s, s:s}", "episode", name, "-", action,
                          "action", action, "target",
                          json_get_string_or(item, "target", "one")),
                episodes);
    }
    json_array_extend(lengths, json_object_get(row, "further_lengths"));
    json_array_foreach (lengths, i, item) {
        json_auto_t *previous = shorter;

        shorter =
            json_sprintf("%s/%lld", name, (long long)json_integer_value(item));
        walk_add_episode(spec, table, row,
                         json_pack("{s:O, s:O, s:O*}", "episode", shorter,
                                   "length", item, "extends",
                                   i < usual ? NULL : previous),
                         episodes);
    }
}

static json_t *
walk_find_episodes(const struct walk_spec *spec, const json_t *table,
                   struct error *err)
{
    int64_t nodes =
        node_set_count(layout_targets(&spec->system->layout, spec->node_count));
    json_t *episodes, *row;
    const char *name;

    if (table == NULL || walk_check(*spec, table, NULL, err) < 0)
        return NULL;
    episodes = json_object();
    json_object_foreach (json_object_get(table, "episodes"), name, row) {
        int64_t max = json_get_int(row, "max_nodes");

        if (nodes >= json_get_int(row, "min_nodes") &&
            (spec->every_episode ||
             !json_get_is(row, "only",
                          spec->no_crashes ? "live" : "recorded")) &&
            (max == 0 || nodes <= max))
            walk_add_row(spec, table, name, row, episodes);
    }
    return episodes;
}

/* Returns all of the spec that its episodes depend on, but for the system. Most
 * workloads have the same episodes. */
static char *
walk_memo_key(const struct walk_spec *spec)
{
    json_auto_t *actions = system_actions(spec->system);
    json_auto_t *key =
        json_pack("[i, b, I, I, b, b, s?, s?, O?, i, b]", (int)spec->node_count,
                  spec->deletes, (json_int_t)spec->failover_ns,
                  (json_int_t)spec->operation_ms, spec->no_crashes,
                  spec->every_episode, spec->points, spec->aftermath,
                  spec->share, (int)spec->round, spec->kinds != NULL);
    const char *name;
    json_t *action;

    json_object_foreach (actions, name, action)
        json_array_append_new(key, json_boolean(walk_may_act(spec, action)));
    if (spec->kinds != NULL)
        FOR_EACH (kind, *spec->kinds)
            json_array_append_new(key, json_string(kind));
    return json_dumps(key, JSON_COMPACT);
}

void
walk_adapt_workload(json_t *workload)
{
    struct error ignored = {0}; /* the schedule has it */
    json_auto_t *table = yaml_load_data(WALK_TABLE, &ignored);

    json_object_update_missing(
        workload,
        json_get_path(table, "workloads", json_get_text(workload, "name")));
}

json_t *
walk_episodes(const struct walk_spec *spec, struct error *err)
{
    CLEANUP_FREE char *key = walk_memo_key(spec);
    json_t *all = json_incref(json_object_get(spec->memo, key));
    json_auto_t *table = NULL;

    if (all != NULL)
        return all;
    table = walk_table(spec, err);
    all = walk_find_episodes(spec, table, err);
    json_object_set(spec->memo, key, all);
    return all;
}

/* Adds the episodes that 'word' names; NULL names the usual ones. A name
 * without a length means its usual lengths. */
static int
walk_choose(json_t *all, const char *word, json_t *chosen, struct error *err)
{
    CLEANUP(buf_release) struct buf names = {.max = ERROR_TEXT_MAX};
    bool found = word == NULL;
    const char *name;
    json_t *episode;

    json_object_foreach (all, name, episode) {
        size_t len = strcspn(name, "/");
        bool meant = word == NULL ||
                     (strlen(word) == len && strncmp(word, name, len) == 0);

        buf_printf(&names, "%s%s", names.len == 0 ? "" : ", ", name);
        if ((meant && !json_get_bool(episode, "opt_in")) ||
            (word != NULL && strcmp(word, name) == 0))
            found |= json_object_set(chosen, name, episode) == 0;
    }
    return found ? 0
                 : error_set(
                       err, ERROR_CONFIG,
                       "no situation '%.64s' for this system; there are: %s",
                       word, buf_text(&names));
}

json_t *
walk_schedule(const struct walk_spec *spec, const char *names,
              struct error *err)
{
    json_auto_t *table = walk_table(spec, err), *chosen = json_object();
    json_auto_t *all = walk_episodes(spec, err), *schedule = NULL;
    CLEANUP_FREE char *words = names == NULL ? NULL : xstrdup(names);
    char *rest = words;

    do {
        if (all == NULL ||
            walk_choose(all, strsep(&rest, "+"), chosen, err) < 0)
            return NULL;
    } while (rest != NULL);
    schedule = walk_assemble(spec, table, chosen);
    return json_deep_copy(schedule);
}

json_t *
walk_divide(const struct walk_spec *spec, size_t count_max)
{
    struct error intolerant = {0};
    json_auto_t *table = walk_table(spec, &intolerant), *usual = json_object();
    json_auto_t *all = walk_episodes(spec, &intolerant);
    json_t *parts = json_array(), *episode;
    const char *name;
    size_t count;

    if (all == NULL || walk_choose(all, NULL, usual, &intolerant) < 0)
        return parts;
    count = MAX(MIN(count_max, json_object_size(usual)), 1);
    for (size_t part = 0; part < count; part++) {
        json_auto_t *chosen = json_object(), *schedule = NULL;
        int64_t least = 0;
        size_t place = 0;

        json_object_foreach (usual, name, episode) {
            int64_t length = json_get_int(episode, "length");

            if (place++ % count != part)
                continue;
            json_object_set(chosen, name, episode);
            if (length > 0)
                least = MIN(least ?: length, length);
        }
        schedule = walk_assemble(spec, table, chosen);
        json_array_append_new(parts, json_pack("{s:o, s:I}", "schedule",
                                               json_deep_copy(schedule),
                                               "length", (json_int_t)least));
    }
    return parts;
}
