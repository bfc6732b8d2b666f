/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal list': the names that other commands take, each with one line. */
#include "config.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/json-get.h"
#include "base/print.h"
#include "base/suggest.h"
#include "base/yaml.h"
#include "harness/cli/adhoc-options.h"
#include "harness/cli/commands.h"
#include "harness/cli/help.h"
#include "harness/cli/target-options.h"
#include "harness/run/parts.h"
#include "harness/run/starter.h"
#include "harness/run/walk.h"
#include "harness/scenario/catalog.h"
#include "nemesis/plan/fault-names.h"
#include "nemesis/plan/schedule.h"
#include "systems/knobs.h"
#include "systems/program/protocol.h"
#include "systems/registry.h"
#include "workloads/catalog.h"

#define LIST_DESCRIPTION_MIN 30 /* columns, on a narrow terminal */

struct listing {
    json_t *rows;
    const struct system *system; /* only what it supports; NULL: everything */
    const char *system_name;     /* as the user gave it */
};

static void
list_add(struct listing *l, const char *name, const char *description)
{
    json_array_append_new(l->rows, json_pack("{s:s, s:s}", "name", name,
                                             "description", description));
}

/* Adds the files DIR/NAME followed by 'suffix'. Takes 'names'. */
static void
list_files(struct listing *l, json_t *names, const char *dir,
           const char *suffix)
{
    json_t *name;
    size_t i;

    json_array_foreach (names, i, name) {
        CLEANUP_FREE char *relative =
            xasprintf("%s/%s%s", dir, json_string_value(name), suffix);
        struct error err = {0};
        json_auto_t *file = yaml_load_data(relative, &err);

        list_add(l, json_string_value(name),
                 json_get_string_or(file, "description", err.text));
    }
    json_decref(names);
}

static void
list_systems(struct listing *l)
{
    for (const struct system_entry *e = system_registry; e->system != NULL; e++)
        list_add(l, e->system->name, e->description);
    list_files(l, catalog_systems(), "systems", "/system.yaml");
}

static void
list_workloads(struct listing *l)
{
    json_auto_t *served = l->system == NULL ? NULL : workloads_of(l->system);
    const char *name;
    json_t *description;

    json_object_foreach (served, name, description)
        list_add(l, name, json_string_value(description));
    for (const struct workload_ops *const *w = workload_registry;
         served == NULL && *w != NULL; w++)
        list_add(l, (*w)->name, (*w)->description);
}

static void
list_faults(struct listing *l)
{
    for (const struct fault_ops *const *f = fault_all(); *f != NULL; f++) {
        struct plan_entry entry = {.ops = *f};
        const struct plan plan = {.entries = &entry, .entry_count = 1};
        CLEANUP_FREE char *text =
            xasprintf("%s%s", (*f)->description,
                      ((*f)->nodes & ~provider_find(TARGET_LOCAL)->traits) != 0
                          ? " (VMs only)"
                          : "");
        struct error why = {0};

        if (l->system == NULL || plan_check_system(&plan, l->system, &why) == 0)
            list_add(l, (*f)->name, text);
    }
    for (const struct fault_ops *const *f = fault_controls(); *f != NULL; f++)
        list_add(l, (*f)->name, (*f)->description);
}

static void
list_classes(struct listing *l)
{
    const struct fault_names *all = fault_names_all();

    FOR_EACH (name, *all) {
        CLEANUP(buf_release) struct buf text = {.max = ERROR_TEXT_MAX};

        FOR_EACH (fault, name->faults)
            buf_printf(&text, "%s%s", text.len == 0 ? "" : ", ", fault);
        if (strcmp(buf_text(&text), name->name) != 0)
            list_add(l, name->name, buf_text(&text));
    }
}

static void
list_nemeses(struct listing *l)
{
    list_files(l, catalog_nemeses(), "scenarios/nemesis", ".yaml");
    list_add(l, WALK_NAME, "a crash at each class of file operation in turn");
}

static void
list_trials(struct listing *l)
{
    json_auto_t *all = adhoc_list_trials(
        l->system == NULL ? NULL : target_system_path(l->system_name));
    const char *name;
    json_t *description;

    json_object_foreach (all, name, description)
        list_add(l, name, json_string_value(description));
}

static void
list_scenarios(struct listing *l)
{
    struct error err = {0};
    json_auto_t *ids = scenario_ids(&err);
    json_t *id;
    size_t i;

    json_array_foreach (ids, i, id) {
        CLEANUP(scenario_free_p)
        struct scenario *s = scenario_load(json_string_value(id), &err);
        const struct workload_ops *w =
            s == NULL ? NULL : workload_find(s->workload);
        CLEANUP_FREE char *text = NULL;

        if (w == NULL ||
            (l->system != NULL && !system_serves(l->system, w->capability)))
            continue;
        text = xasprintf("%s, %lld s: %s", s->system,
                         (long long)(s->window_ns / NS_PER_S), s->description);
        list_add(l, s->id, text);
    }
}

static void
list_suites(struct listing *l)
{
    list_files(l, catalog_suites(), "scenarios/suites", ".yaml");
}

static void
list_protocols(struct listing *l)
{
    const char *name;
    json_t *entry;

    json_object_foreach (protocol_table(), name, entry)
        list_add(l, name, json_get_text(entry, "description"));
}

static void
list_examples(struct listing *l)
{
    json_auto_t *all = yaml_load_data(STARTER_EXAMPLES, &(struct error){0});
    const char *name;
    json_t *languages;

    json_object_foreach (all, name, languages) {
        void *first = json_object_iter(json_object_get(languages, "python"));
        CLEANUP_FREE char *relative =
            xasprintf("systems/example/%s", json_object_iter_key(first));
        json_auto_t *keys = yaml_load_data(relative, &(struct error){0});

        /* The tutorial's example has no system.yaml. */
        list_add(l, name,
                 json_get_string(keys, "description")
                     ?: json_string_value(json_object_iter_value(first)));
    }
}

static void
list_knobs(struct listing *l)
{
    json_auto_t *knobs = l->system == NULL ? NULL : system_knobs(l->system);
    const char *name;
    json_t *values;

    json_object_foreach (knobs, name, values) {
        CLEANUP_FREE char *text = json_dumps(values, JSON_REAL_PRECISION(15));

        list_add(l, name, text);
    }
}

static const struct list_kind {
    const char *name, *description;
    void (*fill)(struct listing *l);
} list_kinds[] = {
    {"systems", "what can be tested: ordeal run SYSTEM", list_systems},
    {"workloads", "what clients do: --workload NAME", list_workloads},
    {"faults", "kinds of faults: --nemesis NAME,NAME", list_faults},
    {"classes", "names for groups of faults: --nemesis NAME", list_classes},
    {"nemeses", "fault schedules: --nemesis NAME", list_nemeses},
    {"trials", "plans for one kind of bug each: --nemesis NAME", list_trials},
    {"scenarios", "complete tests: ordeal run SCENARIO", list_scenarios},
    {"suites", "lists of scenarios: ordeal gate SUITE", list_suites},
    {"protocols", "built-in clients: ordeal system new --protocol NAME",
     list_protocols},
    {"examples", "small systems: ordeal system new --example NAME",
     list_examples},
    {"knobs", "a system's settings: --knob NAME=VALUE", list_knobs},
};

/* A terminal gets lines that do not wrap. */
static void
list_print(const json_t *rows)
{
    struct winsize terminal = {0};
    int width = 0, room = INT_MAX;
    json_t *row;
    size_t i;

    json_array_foreach ((json_t *)rows, i, row)
        width = MAX(width, (int)strlen(json_get_text(row, "name")));
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &terminal) == 0 && terminal.ws_col > 0)
        room = MAX(terminal.ws_col - width - 2, LIST_DESCRIPTION_MIN);
    json_array_foreach ((json_t *)rows, i, row) {
        const char *text = json_get_text(row, "description");
        int len = (int)strcspn(text, "\n");

        printf("%-*s  %.*s%s\n", width, json_get_text(row, "name"),
               len > room ? room - 3 : len, text, len > room ? "..." : "");
    }
}

static struct system *
list_load_system(const char *name, struct error *err)
{
    const struct target target = {.system = target_system_path(name)};
    json_auto_t *root = json_pack("{s:s, s:s}", "id", "list", "workload", "");
    CLEANUP(scenario_free_p)
    struct scenario *s = scenario_from_json(NULL, root, err);

    return s == NULL || target_apply(&target, s, err) < 0
               ? NULL
               : parts_system(s, err);
}

/* 'kind' NULL lists the kinds. Returns false if there is no such kind. */
static bool
list_fill(struct listing *l, const char *kind, struct suggestion *s)
{
    for (size_t i = 0; i < ARRAY_LEN(list_kinds); i++) {
        const struct list_kind *k = &list_kinds[i];

        if (kind == NULL) {
            list_add(l, k->name, k->description);
        } else if (strcmp(kind, k->name) == 0) {
            k->fill(l);
            return true;
        } else {
            suggest_consider(s, k->name);
        }
    }
    return kind == NULL;
}

json_t *
command_list_rows(const char *kind, const char *system_name)
{
    CLEANUP(system_free_p)
    struct system *system =
        system_name == NULL ? NULL
                            : list_load_system(system_name, &(struct error){0});
    struct listing l = {.system = system, .system_name = system_name};

    if (system_name != NULL && system == NULL)
        return NULL;
    l.rows = json_array();
    list_fill(&l, kind, &(struct suggestion){.word = kind});
    return l.rows;
}

static int
list_main(const struct command *self, int argc, char **argv)
{
    const char *name = NULL;
    bool as_json = false;
    const struct option_spec specs[] = {
        {"system", 0, OPTION_STRING, &name, "NAME|FILE",
         "only the workloads, faults or scenarios that this system supports"},
        {"format", 0, OPTION_FORMAT, &as_json, "text|json", "how to print"},
    };
    CLEANUP(system_free_p) struct system *system = NULL;
    json_auto_t *rows = json_array();
    struct error err = {0};
    struct suggestion s = {.guesses = "lists", .parts = true};
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count == 2 && name == NULL && adhoc_is_system(argv[1]))
        name = argv[--count];
    if (count == 1 && name == NULL && strcmp(argv[0], "knobs") == 0)
        return usage_error(self, "name a system: 'ordeal list knobs SYSTEM'");
    if (count > 1)
        return usage_error(self, "'%s': one list at a time", argv[1]);
    if (name != NULL && (system = list_load_system(name, &err)) == NULL)
        return command_failed(self, &err);
    s.word = count == 0 ? NULL : argv[0];
    if (!list_fill(&(struct listing){rows, system, name}, s.word, &s)) {
        if (s.text[0] == '\0')
            help_suggest(&s, s.word);
        return usage_error(self, "no list '%s'%s", s.word, s.text);
    }
    signal(SIGPIPE, SIG_DFL); /* '| head' is no error */
    if (as_json)
        print_json(stdout, rows);
    else
        list_print(rows);
    return 0;
}

const struct command command_list = {
    .name = "list",
    .synopsis = "[KIND [SYSTEM]] [options]",
    .summary = "list systems, workloads, faults, protocols and other names",
    .details = "KIND is systems, workloads, faults, classes, nemeses, "
               "trials, scenarios,\nsuites, protocols, examples or knobs. "
               "'ordeal help "
               "NAME' explains an entry.",
    .run = list_main,
};
