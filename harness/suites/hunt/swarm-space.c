/* SPDX-License-Identifier: Apache-2.0 */
/* The space of a swarm: which trials are allowed and possible. */
#include "config.h"

#include <string.h>

#include "base/json-get.h"
#include "harness/run/walk.h"
#include "harness/scenario/expectation.h"
#include "harness/scenario/more-workloads.h"
#include "harness/suites/hunt/swarm-internal.h"
#include "nemesis/plan/fault-names.h"
#include "nemesis/plan/plan-machines.h"
#include "systems/knobs.h"
#include "workloads/catalog.h"

/* Enough draws to meet a possible variant of a kind. */
#define SWARM_PROBES 8
#define SWARM_FAULT_WEIGHT 4 /* that of a typical kind */
#define SWARM_ACTION_WEIGHT 4
#define SWARM_USUAL_SIZE 3
#define SWARM_ACTION_CLASS "actions"

static int
swarm_check_schedule(const struct swarm *s, const json_t *schedule,
                     int64_t window_ns, unsigned node_count, struct error *err)
{
    CLEANUP(plan_release) struct plan plan = {0};

    if (plan_build_for(s->subject->system, schedule, 0, window_ns, node_count,
                       &plan, err) < 0 ||
        plan_check_provider(&plan, s->subject->provider, err) < 0 ||
        plan_check_machines(&plan, s->subject->system, s->subject->provider,
                            s->subject->provider_params, err) < 0)
        return -1;
    return plan_check_system(&plan, s->subject->system, err);
}

/* Returns whether this entry alone can be planned. The long interval keeps the
 * plan short. */
static bool
swarm_is_possible(const struct swarm *s, const json_t *entry)
{
    json_auto_t *alone = json_deep_copy(entry);
    json_auto_t *schedule =
        json_pack("{s:s, s:{s:s}, s:[O]}", "interval", "20m", "budget",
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
swarm_check(const struct swarm *s, const struct draft *draft, struct error *err)
{
    return swarm_check_schedule(s, draft_schedule(draft),
                                draft_window_ms(draft) * NS_PER_MS,
                                draft_node_count(draft), err);
}

struct draft *
swarm_empty_draft(const struct swarm *s, const char *family,
                  unsigned node_count)
{
    const struct swarm_extra *extra = &s->options->extra;
    struct draft *draft = xcalloc(1, sizeof(*draft));
    json_t *system;

    draft->family = xstrdup(family);
    draft->scenario = subject_scenario(s->subject, family, SWARM_SCENARIO_ID);
    system = json_object_get(draft->scenario, "system");
    if (json_is_string(system))
        json_object_set_new(draft->scenario, "system",
                            json_pack("{s:O}", "name", system));
    json_object_update_new(
        draft->scenario,
        json_pack("{s:i, s:s*, s:s*}", "nodes", (int)node_count, "disk_model",
                  extra->disk_model, "liveness", extra->liveness));
    draft_add_feature(draft, "workload", family);
    return draft;
}

static bool
swarm_may_adopt(const struct swarm *s, const struct draft *old, bool walks)
{
    const struct walk_spec spec = {.system = s->subject->system,
                                   .kinds = s->whole_walk ? NULL : &s->kinds};
    json_auto_t *knobs = system_knobs(s->subject->system);
    unsigned nodes = draft_node_count(old);
    const char *name;
    json_t *value;

    if (!strings_have(&s->families, old->family) || nodes < 1 ||
        nodes > NODE_COUNT_MAX ||
        (s->options->nodes != 0 && nodes != s->subject->target.node_count))
        return false;
    if (draft_changes_release(old) && s->upgrade_paths == 0)
        return false;
    FOR_EACH (feature, old->features)
        if (strncmp(feature->name, "kind ", 5) == 0 &&
            swarm_kind(s, feature->name + 5) == NULL)
            return false;
    json_object_foreach (draft_knobs(old), name, value)
        if (json_object_get(knobs, name) == NULL)
            return false;
    /* The features of a walk do not list its kinds of fault. */
    return !walks || walk_allows_schedule(&spec, draft_schedule(old));
}

/* Keeps those further workloads that this hunt has. */
static void
swarm_adopt_workloads(const struct swarm *s, struct draft *draft,
                      const struct draft *old)
{
    json_t *all = json_object_get(old->scenario, MORE_WORKLOADS_KEY), *one;
    json_auto_t *kept = json_array();
    size_t i;

    json_array_foreach (all, i, one)
        if (strings_have(&s->sharing, json_get_string(one, "name")))
            json_array_append_new(kept, json_deep_copy(one));
    if (json_array_size(kept) > 0 && strings_have(&s->sharing, old->family))
        json_object_set(draft->scenario, MORE_WORKLOADS_KEY, kept);
}

struct draft *
swarm_adopt(const struct swarm *s, const struct draft *old)
{
    static const char *const kept[] = {
        "workload",          "window",        "links", "nemesis",
        "skip_crash_points", "await_restarts"};
    bool walks = old->leg != NULL || old->of_walk;
    CLEANUP_DRAFT struct draft *draft = NULL;
    const char *name;
    json_t *value;

    if (!swarm_may_adopt(s, old, walks))
        return NULL;
    draft = swarm_empty_draft(s, old->family, draft_node_count(old));
    for (size_t i = 0; i < ARRAY_LEN(kept); i++)
        if ((value = json_object_get(old->scenario, kept[i])) != NULL)
            json_object_set_new(draft->scenario, kept[i],
                                json_deep_copy(value));
    json_object_foreach (draft_knobs(old), name, value)
        draft_set_knob(draft, name, value);
    swarm_adopt_workloads(s, draft, old);
    draft->of_walk = walks;
    if (walks)
        json_object_del(draft->scenario, "liveness");
    counts_add_all(&draft->features, &old->features);
    return swarm_check(s, draft, &(struct error){0}) == 0 ? TAKE(draft) : NULL;
}

/* ---- what the options enable ---- */

bool
swarm_lists(const char *list, const char *name)
{
    for (const char *p = list; p != NULL && *p != '\0'; p += *p == ',') {
        size_t len;

        p += strspn(p, " ");
        len = strcspn(p, ", ");
        if (len == strlen(name) && strncmp(p, name, len) == 0)
            return true;
        p += len;
    }
    return false;
}

bool
swarm_allows_size(const struct swarm *s, const char *size)
{
    uint64_t allowed = s->subject->system->node_counts;
    unsigned long count = strtoul(size, NULL, 10);
    bool quorum = string_is(s->options->extra.liveness, "quorum");

    return s->options->nodes == 0 &&
           s->subject->target.node_count == SWARM_USUAL_SIZE &&
           (s->subject->provider->traits & NODE_MACHINE) == 0 &&
           count >= (quorum ? SWARM_USUAL_SIZE : 1) &&
           (allowed == 0 || (allowed >> count & 1) != 0);
}

/* Every name in the list must be one of 'names'. */
static int
swarm_check_list(const char *option, const char *list,
                 const struct strings *names, struct error *err)
{
    CLEANUP(buf_release) struct buf all = {.max = ERROR_TEXT_MAX};
    CLEANUP_FREE char *copy = xstrdup(list);
    char *save = NULL, *word = strtok_r(copy, ", ", &save);

    while (strings_have(names, word))
        word = strtok_r(NULL, ", ", &save);
    if (word == NULL)
        return 0;
    FOR_EACH (name, *names)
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
swarm_action_targets(const struct swarm *s, const struct system_action *action)
{
    const char *target = action->target == NULL ? "one" : action->target;

    if (s->subject->system->layout.role_count == 0 ||
        strcmp(target, "all") == 0)
        return json_string(target);
    return json_pack("[s, o]", target,
                     json_sprintf("%s of each shard", target));
}

/* Takes the entry. */
static void
swarm_set_entry(struct swarm_kind *kind, json_t *entry)
{
    json_decref(kind->entry);
    kind->entry = entry;
}

/* Takes the entry. */
static struct swarm_kind *
swarm_define_kind(struct swarm *s, const char *name, const char *class,
                  double weight, json_t *entry)
{
    struct swarm_kind *kind = DICT_PUT(s->tables.kinds, name);

    string_set(&kind->class, class);
    kind->weight = weight;
    swarm_set_entry(kind, entry);
    return kind;
}

/* Each action of the system is a kind of its own. */
static void
swarm_define_actions(struct swarm *s)
{
    FOR_EACH (action, s->tables.actions) {
        CLEANUP_FREE char *name = xasprintf("action:%s", action->name);
        struct swarm_kind *kind = swarm_define_kind(
            s, name, SWARM_ACTION_CLASS, SWARM_ACTION_WEIGHT,
            json_pack("{s:s, s:s, s:o, s:s}", "fault", "action", "name",
                      action->name, "target", swarm_action_targets(s, action),
                      "duration", "1ms"));

        strings_add_all(&kind->except, &action->except);
    }
}

/* Enables those variants of a kind whose fault the list names, and adds their
 * faults to 'valid'. */
static void
swarm_narrow_kind(struct swarm *s, struct swarm_kind *kind, const char *wanted,
                  struct strings *valid)
{
    json_t *entry = kind->entry;
    json_auto_t *named = json_array();

    for (size_t i = 0; i == 0 || i < json_array_size(entry); i++) {
        json_t *one = json_is_array(entry) ? json_array_get(entry, i) : entry;
        const char *fault = json_get_text(one, "fault");

        if (swarm_lists(wanted, fault) && swarm_can_draw(s, one)) {
            json_array_append(named, one);
            strings_add(valid, fault);
        }
    }
    if (json_array_size(named) > 0 && strings_add(&s->kinds, kind->name))
        swarm_set_entry(kind, TAKE(named));
}

static bool
swarm_is_promised(const struct swarm *s, const char *class)
{
    return strcmp(class, SWARM_ACTION_CLASS) == 0 ||
           (DICT_GET(s->tables.classes, class) != NULL &&
            system_tolerates(s->subject->system, class));
}

/* Keeps those variants of the fallback that the nodes can have. */
static void
swarm_use_fallback(const struct swarm *s, struct swarm_kind *kind)
{
    swarm_set_entry(kind, TAKE(kind->fallback));
    for (size_t i = json_array_size(kind->entry); i-- > 0;)
        if (json_array_size(kind->entry) > 1 &&
            !swarm_can_draw(s, json_array_get(kind->entry, i)))
            json_array_remove(kind->entry, i);
}

/* Enables a kind because of its class, for the workloads that it suits. */
static void
swarm_choose_kind(struct swarm *s, struct swarm_kind *kind)
{
    const char *fault = json_get_string(kind->entry, "fault");

    if (fault != NULL && !subject_may_choose(s->subject, NULL, fault))
        return;
    strings_add(&s->kinds, kind->name);
    FOR_EACH (family, s->families)
        if (fault != NULL && !subject_may_choose(s->subject, family, fault))
            strings_add(&kind->except, family);
}

static void
swarm_find_upgrades(struct swarm *s, const char *wanted, struct strings *valid)
{
    for (enum upgrade_path path = 0; path < UPGRADE_PATH_COUNT; path++) {
        if (!upgrades_allow(s->subject, path))
            continue;
        strings_add(valid, upgrades_class(path));
        if (swarm_lists(wanted, upgrades_class(path)) ||
            swarm_lists(wanted, SWARM_DEFAULT_KINDS))
            s->upgrade_paths |= 1u << path;
    }
}

static int
swarm_find_kinds(struct swarm *s, const char *wanted, struct error *err)
{
    CLEANUP(strings_release) struct strings valid = {0};
    json_auto_t *point = json_pack("{s:s}", "crash_point", "*");

    s->first_start = swarm_lists(wanted, WALK_FIRST_START);
    s->whole_walk = swarm_lists(wanted, WALK_NAME);
    s->can_walk = swarm_can_trigger(s, point);
    strings_add(&valid, SWARM_DEFAULT_KINDS);
    strings_add(&valid, "none");
    strings_add(&valid, WALK_FIRST_START);
    if (s->can_walk)
        strings_add(&valid, WALK_NAME);
    swarm_define_actions(s);
    swarm_find_upgrades(s, wanted, &valid);
    FOR_EACH (kind, s->tables.kinds) {
        if (kind->fallback != NULL && !swarm_can_draw(s, kind->entry))
            swarm_use_fallback(s, kind);
        if (!swarm_can_draw(s, kind->entry))
            continue;
        strings_add(&valid, kind->class);
        strings_add(&valid, kind->name);
        if (swarm_lists(wanted, kind->name))
            strings_add(&s->kinds, kind->name);
        else if (swarm_lists(wanted, kind->class) ||
                 (swarm_lists(wanted, SWARM_DEFAULT_KINDS) &&
                  swarm_is_promised(s, kind->class)))
            swarm_choose_kind(s, kind);
        swarm_narrow_kind(s, kind, wanted, &valid);
    }
    /* A fault that no kind has is a kind of its own. */
    for (const struct fault_ops *const *f = fault_all(); *f != NULL; f++) {
        const char *name = (*f)->name;

        if (swarm_lists(wanted, name) && !strings_have(&valid, name))
            swarm_narrow_kind(s,
                              swarm_define_kind(s, name, name,
                                                SWARM_FAULT_WEIGHT,
                                                fault_names_entry(name)),
                              wanted, &valid);
    }
    return swarm_check_list("nemesis", wanted, &valid, err);
}

struct strings
swarm_unused_options(const struct swarm *s)
{
    CLEANUP(buf_release) struct buf names = {.max = ERROR_TEXT_MAX};
    CLEANUP(strings_release) struct strings classes = {0};
    const struct swarm_extra *extra = &s->options->extra;
    struct strings options = {0};

    FOR_EACH (name, s->kinds)
        strings_add(&classes, swarm_kind(s, name)->class);
    FOR_EACH (kind, s->tables.kinds) {
        if (strings_have(&classes, kind->class) ||
            !swarm_can_draw(s, kind->entry))
            continue;
        strings_append(&classes, kind->class);
        buf_printf(&names, ",%s", kind->class);
    }
    if (s->can_walk && !s->first_start)
        buf_puts(&names, "," WALK_FIRST_START);
    if (names.len > 0)
        LIST_ADD(options, xasprintf("--nemesis %s", buf_text(&names) + 1));
    if (s->can_walk && !string_is(extra->disk_model, "posix"))
        strings_append(&options, "--disk-model posix");
    if (s->subject->target.node_count > 2 &&
        !string_is(extra->liveness, "quorum"))
        strings_append(&options, "--liveness quorum");
    return options;
}

static int
swarm_find_families(struct swarm *s, struct error *err)
{
    CLEANUP(strings_release) struct strings shared = {0}; /* capabilities */
    const char *wanted = s->options->workload, *bug = s->options->bug;
    json_auto_t *expected = bug == NULL ? NULL : expectation_of_bug(bug, err);
    CLEANUP(strings_release) struct strings all = {0};
    struct error why = {0};

    FOR_EACH (family, s->tables.families)
        strings_append(&all, family->name);
    if ((bug != NULL && expected == NULL) ||
        (wanted != NULL && swarm_check_list("workload", wanted, &all, err) < 0))
        return -1;
    error_set(&why, ERROR_CONFIG, "--workload: name at least one");
    FOR_EACH (name, all) {
        const struct workload_ops *stock = workload_find(name);

        if ((wanted == NULL || swarm_lists(wanted, name)) &&
            (bug == NULL ||
             expectation_check(expected, bug, s->subject->system->name,
                               stock == NULL ? NULL : stock->capability,
                               &why) == 0))
            strings_append(&s->families, name);
    }
    FOR_EACH (name, s->families) {
        const json_t *slip = json_get_path(s->subject->families, name, "slip");

        if (slip != NULL)
            return error_set(err, ERROR_CONFIG, "%s", json_string_value(slip));
        if (json_get_path(s->subject->families, name, "system") == NULL &&
            workload_check_sharing(s->subject->system, name,
                                   &(struct error){0}) == 0 &&
            strings_add(&shared, workload_capability(s->subject->system, name)))
            strings_append(&s->sharing, name);
    }
    if (s->families.count > 0)
        return 0;
    *err = why;
    return -1;
}

/* Outages of one role's quorum, which targets of the whole cluster rarely mean.
 */
static void
swarm_add_role_targets(const struct swarm *s, struct strings *targets)
{
    const struct layout *l = &s->subject->system->layout;
    node_set all = layout_targets(l, l->node_count);

    for (const struct role *r = l->roles; r < l->roles + l->role_count; r++) {
        node_set group = layout_named(l, r->group);

        if (r->helper || group == all || node_set_count(group) < 2 ||
            !node_set_has(r->nodes, node_set_at(group, 0)))
            continue;
        LIST_ADD(*targets, xasprintf("all of %s", r->group));
        if (node_set_count(group) > 2)
            LIST_ADD(*targets, xasprintf("majority of %s", r->group));
    }
}

static void
swarm_find_targets(struct swarm *s)
{
    swarm_add_role_targets(s, &s->tables.targets);
    FOR_EACH (target, s->tables.targets) {
        json_auto_t *entry =
            json_pack("{s:s, s:s}", "fault", "null", "target", target);

        if (swarm_is_possible(s, entry))
            strings_append(&s->targets, target);
    }
}

int
swarm_open(struct swarm *s, const struct subject *subject,
           const struct swarm_options *options, struct error *err)
{
    *s = (struct swarm){.subject = subject,
                        .options = options,
                        .workload_count_max = SWARM_WORKLOADS_MAX,
                        .calibration = calibration_assumed(subject)};
    if (tables_load(&s->tables, subject, err) < 0 ||
        swarm_find_families(s, err) < 0)
        return -1;
    swarm_find_targets(s);
    return swarm_find_kinds(
        s, options->nemesis == NULL ? SWARM_DEFAULT_KINDS : options->nemesis,
        err);
}

void
swarm_release(struct swarm *s)
{
    tables_release(&s->tables);
    call_faults_release(&s->calls);
    strings_release(&s->kinds);
    strings_release(&s->families);
    strings_release(&s->targets);
    strings_release(&s->sharing);
    free(s->pair_tries);
    dict_release(&s->features.dict);
    counts_release(&s->running);
    *s = (struct swarm){0};
}
