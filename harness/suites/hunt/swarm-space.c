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
#include "systems/knobs.h"
#include "workloads/catalog.h"

#define SWARM_USUAL_SIZE 3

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
                                   .kinds = s->whole_walk ? NULL
                                                          : &s->kinds.enabled};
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
            kinds_get(&s->kinds, feature->name + 5) == NULL)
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
        "workload",          "window",         "links",     "nemesis",
        "skip_crash_points", "await_restarts", "secrets_in"};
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
    return kinds_check(&s->kinds, draft->scenario, &(struct error){0}) == 0
               ? TAKE(draft)
               : NULL;
}

/* ---- what the options enable ---- */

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

static void
swarm_find_upgrades(struct swarm *s, const char *wanted, struct strings *valid)
{
    for (enum upgrade_path path = 0; path < UPGRADE_PATH_COUNT; path++) {
        if (!upgrades_allow(s->subject, path))
            continue;
        strings_add(valid, upgrades_class(path));
        if (kinds_listed(wanted, upgrades_class(path)) ||
            kinds_listed(wanted, KINDS_DEFAULT))
            s->upgrade_paths |= 1u << path;
    }
}

static int
swarm_find_kinds(struct swarm *s, const char *wanted, struct error *err)
{
    CLEANUP(strings_release) struct strings valid = {0};

    s->first_start = kinds_listed(wanted, WALK_FIRST_START);
    s->whole_walk = kinds_listed(wanted, WALK_NAME);
    s->can_walk = s->kinds.crash_points;
    strings_add(&valid, KINDS_DEFAULT);
    strings_add(&valid, "none");
    strings_add(&valid, WALK_FIRST_START);
    if (s->can_walk)
        strings_add(&valid, WALK_NAME);
    swarm_find_upgrades(s, wanted, &valid);
    strings_add_all(&valid, &s->kinds.names);
    return swarm_check_list("nemesis", wanted, &valid, err);
}

struct strings
swarm_unused_options(const struct swarm *s)
{
    CLEANUP(buf_release) struct buf names = {.max = ERROR_TEXT_MAX};
    CLEANUP(strings_release) struct strings classes = {0};
    const struct swarm_extra *extra = &s->options->extra;
    struct strings options = {0};

    FOR_EACH (name, s->kinds.enabled)
        strings_add(&classes, kinds_get(&s->kinds, name)->class);
    FOR_EACH (kind, s->kinds.all) {
        if (strings_have(&classes, kind->class) ||
            !kinds_can_draw(&s->kinds, kind->entry))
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

        if ((wanted == NULL || kinds_listed(wanted, name)) &&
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

int
swarm_open(struct swarm *s, const struct subject *subject,
           const struct swarm_options *options, struct error *err)
{
    const char *wanted = options->nemesis ?: KINDS_DEFAULT;

    *s = (struct swarm){.subject = subject,
                        .options = options,
                        .workload_count_max = SWARM_WORKLOADS_MAX,
                        .calibration = calibration_assumed(subject)};
    if (kinds_open(&s->kinds, subject, &s->calibration, wanted, err) < 0 ||
        tables_load(&s->tables, &s->kinds, err) < 0 ||
        swarm_find_families(s, err) < 0)
        return -1;
    return swarm_find_kinds(s, wanted, err);
}

void
swarm_release(struct swarm *s)
{
    tables_release(&s->tables);
    kinds_release(&s->kinds);
    strings_release(&s->families);
    strings_release(&s->sharing);
    free(s->pair_tries);
    dict_release(&s->features.dict);
    counts_release(&s->running);
    *s = (struct swarm){0};
}
