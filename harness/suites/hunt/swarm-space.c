/* SPDX-License-Identifier: Apache-2.0 */
/* The space of a swarm: which trials are allowed and possible. */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "base/yaml.h"
#include "harness/run/walk.h"
#include "harness/scenario/expectation.h"
#include "harness/suites/hunt/swarm-internal.h"
#include "nemesis/plan/fault-names.h"
#include "nemesis/plan/schedule.h"
#include "systems/knobs.h"
#include "workloads/workload.h"

/* Enough draws to meet a possible variant of a kind. */
#define SWARM_PROBES 8
#define SWARM_FAULT_WEIGHT 4 /* that of a typical kind */
#define SWARM_ACTION_WEIGHT 4
#define SWARM_ALL "default"

static int
swarm_check_schedule(const struct swarm *s, const json_t *schedule,
                     int64_t window_ns, unsigned node_count, struct error *err)
{
    CLEANUP(plan_release) struct plan plan = {0};

    if (plan_build_for(s->subject->system, schedule, 0, window_ns, node_count,
                       &plan, err) < 0 ||
        plan_check_provider(&plan, s->subject->provider, err) < 0)
        return -1;
    return plan_check_system(&plan, s->subject->system, err);
}

/* Whether this entry alone can be planned. */
static bool
swarm_is_possible(const struct swarm *s, const json_t *entry)
{
    json_auto_t *alone = json_deep_copy(entry);
    json_auto_t *schedule = json_pack("{s:{s:s}, s:[O]}", "budget",
                                      "nodes_down", "all", "faults", alone);
    struct error ignored = {0};

    return swarm_check_schedule(s, schedule, 3600 * NS_PER_S,
                                (unsigned)s->subject->target.node_count,
                                &ignored) == 0;
}

bool
swarm_can_trigger(const struct swarm *s, const json_t *on)
{
    json_auto_t *entry =
        json_pack("{s:s, s:o}", "fault", "null", "on", json_deep_copy(on));

    return swarm_is_possible(s, entry);
}

int
swarm_check(const struct swarm *s, const json_t *draft, struct error *err)
{
    const json_t *scenario = json_object_get(draft, "scenario");

    return swarm_check_schedule(s, json_object_get(scenario, "nemesis"),
                                swarm_ms(scenario, "window") * NS_PER_MS,
                                (unsigned)json_get_int(scenario, "nodes"), err);
}

json_t *
swarm_empty_draft(const struct swarm *s, const char *family,
                  unsigned node_count)
{
    json_t *scenario = subject_scenario(s->subject, family, SWARM_SCENARIO_ID);
    json_t *system = json_object_get(scenario, "system");
    CLEANUP_FREE char *feature = xasprintf("workload %s", family);

    if (json_is_string(system))
        json_object_set_new(scenario, "system",
                            json_pack("{s:O}", "name", system));
    json_object_set_new(scenario, "nodes", json_integer(node_count));
    json_object_update(scenario, s->extra);
    return json_pack("{s:o, s:s, s:{s:b}}", "scenario", scenario, "family",
                     family, "features", feature, 1);
}

json_t *
swarm_adopt(const struct swarm *s, const json_t *old)
{
    static const char *const kept[] = {"workload", "window", "links", "nemesis",
                                       "skip_crash_points"};
    const json_t *from = json_object_get(old, "scenario");
    unsigned nodes = (unsigned)json_get_int(from, "nodes");
    const char *family = json_get_text(old, "family"), *name;
    json_auto_t *knobs = system_knobs(s->subject->system), *draft = NULL;
    json_t *to, *value, *chosen = json_get_path(from, "system", KNOBS_KEY);
    const struct walk_spec spec = {.system = s->subject->system,
                                   .kinds = s->whole_walk ? NULL : s->kinds};
    /* The features of a walk do not list its kinds of fault. */
    bool walks =
        json_object_get(old, "leg") != NULL || json_get_bool(old, "of_walk");
    struct error ignored = {0};

    if (walks && !walk_allows_schedule(&spec, json_object_get(from, "nemesis")))
        return NULL;
    if (json_object_get(s->families, family) == NULL || nodes < 1 ||
        nodes > NODE_COUNT_MAX ||
        (!s->vary_nodes && nodes != s->subject->target.node_count))
        return NULL;
    json_object_foreach (json_object_get(old, "features"), name, value) {
        if (strncmp(name, "kind ", 5) == 0 && swarm_kind(s, name + 5) == NULL)
            return NULL;
    }
    json_object_foreach (chosen, name, value) {
        if (json_object_get(knobs, name) == NULL)
            return NULL;
    }
    draft = swarm_empty_draft(s, family, nodes);
    to = json_object_get(draft, "scenario");
    for (size_t i = 0; i < ARRAY_LEN(kept); i++)
        json_object_set_new(to, kept[i],
                            json_deep_copy(json_object_get(from, kept[i])));
    json_object_set_new(json_object_get(to, "system"), KNOBS_KEY,
                        json_deep_copy(chosen));
    if (walks) {
        json_object_set_new(draft, "of_walk", json_true());
        json_object_del(to, "liveness");
    }
    json_object_update(json_object_get(draft, "features"),
                       json_object_get(old, "features"));
    return swarm_check(s, draft, &ignored) == 0 ? TAKE(draft) : NULL;
}

/* ---- what the options enable ---- */

bool
swarm_lists(const char *list, const char *name)
{
    for (const char *p = list; *p != '\0'; p += *p == ',') {
        size_t len;

        p += strspn(p, " ");
        len = strcspn(p, ", ");
        if (len == strlen(name) && strncmp(p, name, len) == 0)
            return true;
        p += len;
    }
    return false;
}

/* Every name in the list must be a key of 'names'. */
static int
swarm_check_list(const char *option, const char *list, const json_t *names,
                 struct error *err)
{
    CLEANUP(buf_release) struct buf all = {.max = ERROR_TEXT_MAX};
    CLEANUP_FREE char *copy = xstrdup(list);
    char *save = NULL, *word = strtok_r(copy, ", ", &save);
    const char *name;
    json_t *value;

    while (word != NULL && json_object_get(names, word) != NULL)
        word = strtok_r(NULL, ", ", &save);
    if (word == NULL)
        return 0;
    json_object_foreach ((json_t *)names, name, value)
        buf_printf(&all, "%s%s", all.len == 0 ? "" : ", ", name);
    return error_set(
        err, ERROR_CONFIG, "--%s: no '%.40s' here; there are: %s%s", option,
        word, buf_text(&all),
        strcmp(option, "nemesis") == 0 ? fault_names_suggest(word).text : "");
}

static bool
swarm_can_draw(const struct swarm *s, const json_t *template)
{
    bool possible = false;
    struct rng rng;

    rng_init(&rng, 1);
    for (unsigned i = 0; template != NULL && i < SWARM_PROBES && !possible;
         i++) {
        json_auto_t *entry = swarm_fill(s, template, &rng);

        possible = swarm_is_possible(s, entry);
    }
    return possible;
}

/* With roles there may be shards, whose maintenance may run at the same time.
 */
static json_t *
swarm_action_targets(const struct swarm *s, const json_t *action)
{
    const char *target = json_get_string_or(action, "target", "one");

    if (s->subject->system->layout.role_count == 0 ||
        strcmp(target, "all") == 0)
        return json_string(target);
    return json_pack("[s, o]", target,
                     json_sprintf("%s of each shard", target));
}

/* Each action of the system is a kind of its own. */
static void
swarm_add_actions(const struct swarm *s, json_t *kinds)
{
    json_auto_t *actions = system_actions(s->subject->system);
    const char *name;
    json_t *action;

    json_object_foreach (actions, name, action) {
        CLEANUP_FREE char *kind = xasprintf("action:%s", name);

        json_object_set_new(
            kinds, kind,
            json_pack("{s:s, s:i, s:O*, s:{s:s, s:s, s:o, s:s}}", "class",
                      "actions", "weight", SWARM_ACTION_WEIGHT, "except",
                      json_object_get(action, "except"), "entry", "fault",
                      "action", "name", name, "target",
                      swarm_action_targets(s, action), "duration", "1ms"));
    }
}

/* Enables those variants of a kind whose fault the list names. */
static void
swarm_narrow_kind(struct swarm *s, const char *name, json_t *kind,
                  const char *wanted, json_t *names)
{
    json_t *entry = json_object_get(kind, "entry");
    json_auto_t *named = json_array();

    for (size_t i = 0; i == 0 || i < json_array_size(entry); i++) {
        json_t *one = json_is_array(entry) ? json_array_get(entry, i) : entry;
        const char *fault = json_get_text(one, "fault");

        if (swarm_lists(wanted, fault) && swarm_can_draw(s, one)) {
            json_array_append(named, one);
            json_object_set_new(names, fault, json_null());
        }
    }
    if (json_array_size(named) > 0 && json_object_get(s->kinds, name) == NULL) {
        json_object_set(kind, "entry", named);
        json_object_set(s->kinds, name, kind);
    }
}

static int
swarm_find_kinds(struct swarm *s, const char *wanted, struct error *err)
{
    json_auto_t *names =
        json_pack("{s:n, s:n, s:n}", SWARM_ALL, "none", "first-start");
    json_auto_t *point = json_pack("{s:s}", "crash_point", "*");
    json_t *kinds = json_object_get(s->table, "kinds"), *kind;
    const char *name;

    s->first_start = swarm_lists(wanted, "first-start");
    s->whole_walk = swarm_lists(wanted, WALK_NAME);
    s->can_walk = swarm_can_trigger(s, point);
    if (s->can_walk)
        json_object_set_new(names, WALK_NAME, json_null());
    swarm_add_actions(s, kinds);
    json_object_foreach (kinds, name, kind) {
        const char *class = json_get_text(kind, "class");
        const json_t *row = json_object_get(s->subject->classes, class);
        bool promised =
            strcmp(class, "actions") == 0 ||
            (row != NULL && system_tolerates(s->subject->system, class));

        if (!swarm_can_draw(s, json_object_get(kind, "entry")))
            json_object_set(kind, "entry", json_object_get(kind, "fallback"));
        if (!swarm_can_draw(s, json_object_get(kind, "entry")))
            continue;
        json_object_set_new(names, class, json_null());
        json_object_set_new(names, name, json_null());
        if (swarm_lists(wanted, name) || swarm_lists(wanted, class) ||
            (promised && swarm_lists(wanted, SWARM_ALL)))
            json_object_set(s->kinds, name, kind);
        swarm_narrow_kind(s, name, kind, wanted, names);
    }
    /* A fault that no kind has is a kind of its own. */
    for (const struct fault_ops *const *f = fault_all(); *f != NULL; f++) {
        json_auto_t *own = json_pack("{s:s, s:i, s:o}", "class", (*f)->name,
                                     "weight", SWARM_FAULT_WEIGHT, "entry",
                                     fault_names_entry((*f)->name));

        if (json_object_get(names, (*f)->name) == NULL)
            swarm_narrow_kind(s, (*f)->name, own, wanted, names);
    }
    return swarm_check_list("nemesis", wanted, names, err);
}

json_t *
swarm_unused_options(const struct swarm *s)
{
    CLEANUP(buf_release) struct buf names = {.max = ERROR_TEXT_MAX};
    json_auto_t *seen = json_object();
    json_t *options = json_array(), *kind;
    const char *name;

    json_object_foreach (s->kinds, name, kind)
        json_object_set(seen, json_get_text(kind, "class"), kind);
    json_object_foreach (json_object_get(s->table, "kinds"), name, kind) {
        const char *class = json_get_text(kind, "class");

        if (json_object_get(seen, class) != NULL ||
            !swarm_can_draw(s, json_object_get(kind, "entry")))
            continue;
        json_object_set(seen, class, kind);
        buf_printf(&names, ",%s", class);
    }
    buf_puts(&names, s->can_walk && !s->first_start ? ",first-start" : "");
    if (names.len > 0)
        json_array_append_new(
            options, json_sprintf("--nemesis %s", buf_text(&names) + 1));
    if (s->can_walk && !json_get_is(s->extra, "disk_model", "posix"))
        json_array_append_new(options, json_string("--disk-model posix"));
    if (s->subject->target.node_count > 2 &&
        !json_get_is(s->extra, "liveness", "quorum"))
        json_array_append_new(options, json_string("--liveness quorum"));
    return options;
}

static int
swarm_find_families(struct swarm *s, const json_t *options, struct error *err)
{
    const char *wanted = json_get_string(options, "workload"), *name;
    const char *bug = json_get_string(options, "bug");
    json_auto_t *expected = bug == NULL ? NULL : expectation_of_bug(bug, err);
    struct error why = {0};
    json_t *family;

    if ((bug != NULL && expected == NULL) ||
        (wanted != NULL &&
         swarm_check_list("workload", wanted, s->subject->families, err) < 0))
        return -1;
    error_set(&why, ERROR_CONFIG, "--workload: name at least one");
    json_object_foreach (s->subject->families, name, family) {
        const struct workload_ops *stock = workload_find(name);

        if ((wanted == NULL || swarm_lists(wanted, name)) &&
            (bug == NULL ||
             expectation_check(expected, bug, s->subject->system->name,
                               stock == NULL ? NULL : stock->capability,
                               &why) == 0))
            json_object_set(s->families, name, family);
    }
    if (json_object_size(s->families) > 0)
        return 0;
    *err = why;
    return -1;
}

/* Outages of one role's quorum, which targets of the whole cluster rarely mean.
 */
static void
swarm_add_role_targets(const struct swarm *s, json_t *targets)
{
    const struct layout *l = &s->subject->system->layout;
    node_set all = layout_targets(l, l->node_count);

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++) {
        node_set group = layout_named(l, r->group);

        if (r->helper || group == all || node_set_count(group) < 2 ||
            !node_set_has(r->nodes, node_set_at(group, 0)))
            continue;
        json_array_append_new(targets, json_sprintf("all of %s", r->group));
        if (node_set_count(group) > 2)
            json_array_append_new(targets,
                                  json_sprintf("majority of %s", r->group));
    }
}

static void
swarm_find_targets(struct swarm *s)
{
    json_t *target;
    size_t i;

    swarm_add_role_targets(s, json_object_get(s->table, "targets"));
    json_array_foreach (json_object_get(s->table, "targets"), i, target) {
        json_auto_t *entry =
            json_pack("{s:s, s:O}", "fault", "null", "target", target);

        if (swarm_is_possible(s, entry))
            json_array_append(s->targets, target);
    }
}

int
swarm_open(struct swarm *s, const struct subject *subject,
           const json_t *options, struct error *err)
{
    *s = (struct swarm){.subject = subject,
                        .calibration = calibration_assumed(subject),
                        .table =
                            yaml_load_data("scenarios/derived/hunt.yaml", err),
                        .kinds = json_object(),
                        .families = json_object(),
                        .targets = json_array(),
                        .extra = json_incref(json_object_get(options, "extra")),
                        .features = json_object(),
                        .vary_nodes = json_get_int(options, "nodes") == 0};
    s->sequences =
        s->table == NULL
            ? NULL
            : yaml_load_data("scenarios/derived/sequences.yaml", err);
    s->moves = s->sequences == NULL
                   ? NULL
                   : yaml_load_data("scenarios/derived/moves.yaml", err);
    if (s->moves == NULL || swarm_find_families(s, options, err) < 0)
        return -1;
    swarm_find_targets(s);
    return swarm_find_kinds(
        s, json_get_string_or(options, "nemesis", SWARM_ALL), err);
}

void
swarm_release(struct swarm *s)
{
    json_t *all[] = {s->table,   s->sequences, s->kinds,    s->families,
                     s->targets, s->extra,     s->features, s->moves};

    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        json_decref(all[i]);
    *s = (struct swarm){0};
}
