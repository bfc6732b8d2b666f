/* SPDX-License-Identifier: Apache-2.0 */
/* What a trial adds for users' own workloads and checkers. */
#include "config.h"

#include "analyzer/analyzer.h"
#include "base/json-get.h"
#include "base/params.h"
#include "deployment/note.h"
#include "harness/trial/trial-internal.h"
#include "systems/own.h"
#include "systems/program/environment.h"

static const json_t *
trial_declaration(const struct trial *t)
{
    return own_declaration(trial_system(t)->params, t->workload->ops->name);
}

/* A scenario's checker replaces that of the workload. */
static const char *
trial_checker(const struct trial *t)
{
    return t->spec.scenario->checker != NULL
               ? t->spec.scenario->checker
               : json_get_string(trial_declaration(t), "checker");
}

void
trial_add_own_meta(const struct trial *t, json_t *meta)
{
    const json_t *own = t->workload->own;

    if (own != NULL)
        json_object_set_new(
            meta, "own",
            json_string(own_is_command(own) ? "command" : "operations"));
    if (trial_checker(t) != NULL)
        json_object_set_new(meta, "checker_program",
                            json_string(trial_checker(t)));
}

void
trial_note_final_reads(struct trial *t)
{
    struct note note = {.name = "phase"};

    note_text(&note, "name", "final");
    note_record(&note, t->records.history);
}

void
trial_note_broken_workload(struct trial *t)
{
    struct note note = {.name = "workload_broken"};

    if (t->workload->broken == NULL || t->records.history == NULL)
        return;
    note_text(&note, "text", t->workload->broken);
    note_record(&note, t->records.history);
}

static bool
trial_has_command(const struct trial *t)
{
    return t->workload->own != NULL && own_is_command(t->workload->own);
}

bool
trial_command_requests(const struct trial *t, uint64_t *ret_count,
                       uint64_t *ret_minimum)
{
    if (!trial_has_command(t) || trial_network_requests(t) < 0)
        return false;
    *ret_count = (uint64_t)trial_network_requests(t);
    /* A command that never ran to its end has another reason already. */
    *ret_minimum = trial_result(t)->operations.ok > 0;
    return true;
}

/* The checker has one verdict, so a failed test hides a run that broke. */
static bool
trial_command_hides_break(const struct trial *t)
{
    return trial_has_command(t) && t->workload->broken != NULL &&
           !result_checker_is(trial_result(t), "test_command", CHECKED_UNKNOWN);
}

void
trial_explain_command(struct trial *t)
{
    uint64_t count, minimum;

    if (trial_command_hides_break(t))
        trial_mark(t, STATUS_UNKNOWN, "%s", t->workload->broken);
    if (trial_command_requests(t, &count, &minimum) && count < minimum)
        trial_mark(t, STATUS_INSUFFICIENT,
                   "the test command sent no request to any node; check that "
                   "it connects to $ORDEAL_HOST:$ORDEAL_PORT, not to localhost "
                   "or a mock, and that it does not skip its tests (its output "
                   "is in " SYSTEM_CLIENTS_DIR "/ of the bundle)");
}

int
trial_analyse(struct trial *t, struct analyzer_options options,
              struct error *err)
{
    const json_t *params = trial_system(t)->params, *own = trial_declaration(t);
    const char *history = t->records.history_path;
    CLEANUP_FREE char *command = NULL, *log = NULL;

    if (trial_checker(t) != NULL) {
        options.program = command =
            environment_command(params, trial_checker(t));
        if (t->first->records.bundle != NULL)
            options.program_log = log =
                xasprintf("%.*s/checker.log",
                          (int)(strrchr(history, '/') - history), history);
        if (t->spec.scenario->checker == NULL)
            options.program_directory = json_get_string_or(
                own, "directory", json_get_string(params, "directory"));
        if (params_duration(own, "timeout", &options.program_timeout_ns, err) <
            0)
            return -1;
    }
    return analyzer_run(history, &options, &t->verdict.analysis, err);
}
