/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <string.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/suggest.h"
#include "base/yaml.h"
#include "harness/cli/adhoc-options.h"
#include "harness/cli/target-options.h"
#include "harness/run/parts.h"
#include "harness/scenario/catalog.h"
#include "nemesis/plan/fault-names.h"

bool
adhoc_is_given(const struct adhoc *a)
{
    return a->workload != NULL || a->nemesis != NULL || a->interval_ns != 0;
}

static bool
adhoc_is_system_path(const char *path)
{
    struct error ignored = {0};
    json_auto_t *root = NULL;
    struct stat st;

    if (stat(path, &st) < 0)
        return false;
    if (S_ISREG(st.st_mode))
        root = yaml_load_file(path, &ignored);
    return S_ISDIR(st.st_mode) ||
           (json_is_object(root) && json_object_get(root, "id") == NULL &&
            json_object_get(root, "workload") == NULL &&
            (json_object_get(root, "name") != NULL ||
             json_object_get(root, "client") != NULL ||
             json_object_get(root, "protocol") != NULL ||
             json_object_get(root, "binary") != NULL));
}

bool
adhoc_is_system(const char *word)
{
    CLEANUP_FREE char *own = xasprintf("%s/system.yaml", word);
    CLEANUP_FREE char *dir = xasprintf("%s/.", word);

    return path_exists(own) || parts_has_system(word) ||
           (scenario_is_file(word) && !path_exists(dir) &&
            adhoc_is_system_path(word));
}

bool
adhoc_is_suite(const char *word)
{
    json_auto_t *suite = suite_load(word, &(struct error){0});

    return suite != NULL;
}

/* Before a suite it stands for a system, whose loader then names the mistake.
 */
static bool
adhoc_is_broken_file(const char *path)
{
    json_auto_t *root = NULL;

    return scenario_is_file(path) && path_exists(path) &&
           (root = yaml_load_file(path, &(struct error){0})) == NULL;
}

const char *
adhoc_take_suite(struct target *target, char **argv, int count)
{
    bool first = count > 0 && !adhoc_is_suite(argv[0]) &&
                 (adhoc_is_system(argv[0]) || adhoc_is_system_path(argv[0]) ||
                  (count == 2 && adhoc_is_broken_file(argv[0]) &&
                   adhoc_is_suite(argv[1])));

    if (count > 2 || target->system != NULL ||
        (!first && (count < 2 || !adhoc_is_system(argv[1]))))
        return NULL;
    target->system = target_system_path(argv[!first]);
    if (target->provider == NULL && target->uri == NULL)
        target->provider = TARGET_LOCAL;
    return count == 1 ? "ci" : argv[first];
}

static bool
adhoc_is_scenario(const char *word)
{
    struct error ignored = {0};
    CLEANUP(scenario_free_p) struct scenario *s = scenario_load(word, &ignored);

    return s != NULL;
}

/* Returns the field that the operand is for; NULL: it is a scenario. */
static const char **
adhoc_field(const char *word, struct adhoc *a, struct target *target)
{
    struct error ignored = {0};

    if (scenario_is_file(word))
        return adhoc_is_system_path(word) ? &target->system : NULL;
    /* A few names are those of a scenario and of a system. */
    if (!adhoc_is_given(a) && adhoc_is_scenario(word))
        return NULL;
    if (target->system == NULL && adhoc_is_system(word))
        return &target->system;
    if (parts_check_workload_name(word, &ignored) == 0)
        return &a->workload;
    return parts_has_system(word) ? &target->system : NULL;
}

/* Returns the option that an operand looks like a value of, or NULL. */
static const char *
adhoc_guess_option(const char *word)
{
    CLEANUP_FREE char *first =
        xasprintf("%.*s", (int)strcspn(word, ",:"), word);

    if (fault_names_resolve(first) != NULL)
        return "nemesis";
    if (strchr(word, '=') != NULL)
        return "knob";
    return duration_parse(word, &(int64_t){0}) ? "time" : NULL;
}

static int
adhoc_check_scenario(const struct command *command, const char *word,
                     const struct adhoc *a)
{
    struct suggestion s = {.word = word, .guesses = "systems"};

    if (!scenario_is_file(word) && !adhoc_is_scenario(word)) {
        const char *option = adhoc_guess_option(word);

        if (adhoc_is_suite(word))
            return usage_error(
                command,
                "'%s' is a suite: use 'ordeal gate SYSTEM %s', or 'ordeal plan "
                "SYSTEM %s' without --nemesis and --workload",
                word, word, word);
        if (option != NULL)
            return usage_error(command,
                               "no scenario '%s'; did you mean '--%s %s'?",
                               word, option, word);
        suggest_consider_all(&s, parts_system_names());
        suggest_consider_all(&s, catalog_families());
        if (strcmp(command->name, "plan") == 0)
            suggest_consider_all(&s, catalog_suites());
        if (s.text[0] != '\0' || adhoc_is_given(a))
            return usage_error(command,
                               "no system or scenario '%s' ('ordeal list "
                               "systems')%s",
                               word, s.text);
    }
    if (!adhoc_is_given(a))
        return 0;
    return usage_error(command,
                       "'%s' is no system, and a scenario has its own workload "
                       "and faults: use 'ordeal %s SYSTEM --workload NAME "
                       "--nemesis NAME'",
                       word, command->name);
}

int
adhoc_take_operands(const struct command *command, struct adhoc *a,
                    struct target *target, char **argv, int *count)
{
    int left = 0, status = 0;

    for (int i = 0; i < *count; i++) {
        const char **field = adhoc_field(argv[i], a, target);

        if (field == NULL)
            argv[left++] = argv[i];
        else if (*field != NULL)
            return usage_error(command, "'%s' and '%s': give one %s", *field,
                               argv[i],
                               field == &a->workload ? "workload" : "system");
        else
            *field =
                field == &a->workload ? argv[i] : target_system_path(argv[i]);
    }
    *count = left;
    for (int i = 0; status == 0 && i < left; i++)
        status = adhoc_check_scenario(command, argv[i], a);
    return status;
}
