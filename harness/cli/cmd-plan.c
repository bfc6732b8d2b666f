/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal plan': the run matrix of a suite, and whether it can run here. */
#include "config.h"

#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/print.h"
#include "base/rng.h"
#include "harness/cli/adhoc-options.h"
#include "harness/cli/commands.h"
#include "harness/cli/plan-suite.h"
#include "harness/cli/target-options.h"
#include "harness/run/default-seed.h"
#include "harness/run/parts.h"
#include "harness/run/session/playback.h"
#include "harness/run/slips.h"
#include "harness/scenario/scenario.h"
#include "harness/scenario/steps.h"
#include "harness/scenario/system-secrets.h"
#include "nemesis/plan/plan-machines.h"
#include "nemesis/plan/schedule.h"

struct plan_options {
    struct target target;
    struct adhoc adhoc;
    bool as_json;
    uint64_t seed;
    int64_t window_ns;
};

static void
plan_print_faults(const struct scenario *s, const struct plan *p)
{
    json_t *item;
    size_t i;

    printf("%s: %u nodes, %lld s, seed %" PRIu64 ", %u faults\n", s->id,
           p->node_count, (long long)(p->window_ns / NS_PER_S), p->seed,
           plan_fault_count(p) + (unsigned)steps_count(s->steps, STEP_FAULT));
    plan_print(p, stdout);
    playback_print(s, stdout);
    if (p->beyond_budget)
        printf("beyond budget: it may break the durable state of %u of %u "
               "nodes at once\n",
               p->durability_max, p->node_count);
    if (p->overflow[0] != '\0')
        printf("%s\n", p->overflow);
    json_array_foreach (s->untested_faults, i, item)
        printf("not tested: %s: %s\n", json_get_text(item, "fault"),
               json_get_text(item, "reason"));
}

/* 'name' NULL: the ad hoc scenario of the options. */
static int
plan_scenario(const char *name, const struct plan_options *o, struct error *err)
{
    CLEANUP(scenario_free_p)
    struct scenario *s = name == NULL
                             ? adhoc_scenario(&o->adhoc, &o->target, err)
                             : scenario_load_for(name, o->target.system, err);
    CLEANUP(plan_release) struct plan plan = {0};
    CLEANUP(system_free_p) struct system *system = NULL;
    int result;

    if (s == NULL || (name != NULL && target_apply(&o->target, s, err) < 0))
        return -1;
    if (parts_check(s, err) < 0 ||
        (system = system_new(s->system, s->system_params, err)) == NULL) {
        scenario_locate_error(s, err);
        return -1;
    }
    if (slips_check(s, s->workload, err) < 0)
        return -1;
    result = plan_build_for(
        system, s->schedule,
        o->seed == UINT64_MAX ? default_seed("plan") : o->seed,
        name != NULL && o->window_ns != 0 ? o->window_ns : s->window_ns,
        (unsigned)s->node_count, &plan, err);
    if (result == 0)
        result = plan_check_system(&plan, system, err);
    if (result == 0)
        result = plan_check_provider(&plan, provider_find(s->provider), err);
    if (result == 0)
        result = plan_check_machines(&plan, system, provider_find(s->provider),
                                     s->provider_params, err);
    if (result < 0) {
        error_wrap_key(err, "nemesis");
        scenario_locate_error(s, err);
    } else if (o->as_json) {
        json_auto_t *json = plan_secrets_hide(plan_to_json(&plan));

        print_json(stdout, json);
    } else {
        plan_print_faults(s, &plan);
    }
    if (result == 0 && plan.unfit[0] != '\0')
        log_warning("plan", "%s", plan.unfit);
    if (result == 0 && o->as_json && plan.overflow[0] != '\0')
        log_warning("plan", "%s", plan.overflow);
    return result;
}

/* A suite wins over a scenario of that name; a file is what it holds. A system
 * alone means a suite only with an option that is for suites. */
static bool
plan_is_suite(struct matrix_options *m, bool wanted, char **argv, int count)
{
    if (count == 2 || wanted)
        m->suite = adhoc_take_suite(&m->target, argv, count);
    if (m->suite == NULL && count == 1)
        m->suite = argv[0];
    return count == 0 || (m->suite != NULL && adhoc_is_suite(m->suite));
}

static int
plan_one(const struct command *self, struct plan_options *o, char **argv,
         int count)
{
    struct error err = {0};
    int status = adhoc_take_operands(self, &o->adhoc, &o->target, argv, &count);

    if (status != 0)
        return status;
    if (count > 1)
        return usage_error(self, "one suite or scenario at a time");
    o->adhoc.window_ns = o->window_ns;
    return plan_scenario(count == 0 ? NULL : argv[0], o, &err) < 0
               ? command_failed(self, &err)
               : 0;
}

static int
plan_main(const struct command *self, int argc, char **argv)
{
    struct plan_options o = {.seed = UINT64_MAX, .target = target_default()};
    struct plan_suite suite = {0};
    const struct option_spec specs[] = {
        {"format", 0, OPTION_FORMAT, &o.as_json, "text|json", "how to print"},
        {"seed", 's', OPTION_UINT, &o.seed, "NUMBER",
         "of a scenario's faults (default: fresh)"},
        {"window", 'w', OPTION_DURATION, &o.window_ns, "DURATION",
         "of the scenario, or every run (default: their own)"},
        {"budget", 0, OPTION_DURATION, &suite.budget_ns, "DURATION",
         "fit a suite's rows into this time, as a gate would"},
        {"split", 0, OPTION_DURATION, &suite.split_ns, "DURATION",
         "print the least N with which each 'gate --part I/N' fits this time"},
        {"lanes", 'l', OPTION_STRING, &suite.lanes, "NUMBER",
         "parallel jobs that the budget assumes (default: 1)"},
        {"measure", 0, OPTION_FLAG, &suite.measure, NULL,
         "measure the failover time for a derived suite, by a short run"},
        {"write", 0, OPTION_STRING, &suite.write, "FILE",
         "write the rows as a suite file, to edit and to give to 'ordeal "
         "gate'"},
        ADHOC_OPTIONS(&o.adhoc),
    };
    struct error err = {0};
    int count, exit_status;
    bool wanted;

    if (target_options_parse(self, specs, ARRAY_LEN(specs), &o.target, argc,
                             argv, &count, &exit_status) != OPTIONS_OK)
        return exit_status;
    signal(SIGPIPE, SIG_DFL); /* '| head' has enough: nothing went wrong */
    wanted = suite.budget_ns != 0 || suite.split_ns != 0 || suite.measure ||
             suite.write != NULL;
    suite.matrix =
        (struct matrix_options){.target = o.target, .window_ns = o.window_ns};
    if (adhoc_is_given(&o.adhoc) ||
        !plan_is_suite(&suite.matrix, wanted, argv, count))
        return wanted ? usage_error(self,
                                    "--budget, --split, --measure and --write "
                                    "are for a suite ('ordeal list suites')")
                      : plan_one(self, &o, argv, count);
    if (o.seed != UINT64_MAX)
        return usage_error(self, "--seed is for one scenario");
    if (suite.write != NULL && o.target.knobs != NULL)
        return usage_error(
            self, "a suite file has no knobs: give --knob to 'ordeal gate'");
    if (suite.split_ns != 0 && (suite.budget_ns != 0 || suite.write != NULL))
        return usage_error(self, "--split takes neither --budget nor --write");
    suite.as_json = o.as_json;
    return plan_suite(&suite, &err) < 0 ? command_failed(self, &err) : 0;
}

const struct command command_plan = {
    .name = "plan",
    .synopsis = "[SUITE | SCENARIO [--seed N] | SYSTEM [SUITE]] [options]",
    .summary = "print a suite's runs, or the numbered faults of a scenario",
    .details = "Without SUITE: every scenario that ships.  A row is RUNNABLE, "
               "or BLOCKED with\nthe reason; 'ordeal doctor' prints the fix. "
               "With --system, the suites ci, smoke, nightly "
               "and\nrelease-gate are derived for that system.\nWith SCENARIO: "
               "the faults that a seed plans; as JSON "
               "the plan.json that\n'ordeal run --plan' replays.",
    .run = plan_main,
};
