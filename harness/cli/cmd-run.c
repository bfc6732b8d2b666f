/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal run': one or more scenarios, one after the other. */
#include "config.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "artifacts/functions.h"
#include "base/activity.h"
#include "base/arena.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/output.h"
#include "base/rng.h"
#include "base/text/terminal.h"
#include "harness/cli/adhoc-options.h"
#include "harness/cli/commands.h"
#include "harness/cli/target-options.h"
#include "harness/run/run.h"
#include "harness/suites/ledger/suspects.h"
#include "harness/suites/ledger/unproven.h"
#include "harness/suites/shrink/repeat.h"
#include "nodes/supervise.h"

struct run_command {
    const struct command *self;
    struct run_options options;
    struct adhoc adhoc;
    struct strings workloads; /* each gets a run; or empty */
    char **scenarios;
    int scenario_count;
    uint64_t repeat; /* each so often, or REPEAT_AUTO */
};

static enum run_status
run_command_status(const struct run_command *c, const struct run_result *result)
{
    return c->options.strict && result->suspected ? STATUS_VIOLATION
                                                  : result->status;
}

/* In a run, known findings silence suspects and change nothing else. */
static json_t *
run_command_suspects(const struct run_options *o, const char *system,
                     const struct manifest *manifest)
{
    CLEANUP(known_release) struct known known = {0};
    CLEANUP(ledger_release) struct ledger l = {0};
    CLEANUP(arena_release) struct arena a = {0};
    struct ledger_trial t = {
        .id = "run", .purpose = PURPOSE_REPEAT, .state = LEDGER_FINISHED};
    struct error err = {0};
    json_t *list, *item;
    size_t i;

    if (json_array_size(manifest->analysis.suspects) == 0)
        return NULL;
    if (known_load(&known, o->known, system, clock_wall_ns(), &err) < 0) {
        log_warning("run", "%s, continuing", err.text);
        known_release(&known);
    }
    ledger_trial_read(&t, manifest, &a);
    ledger_append(&l, &t, NULL, &err);
    list = suspects_list(&l, &(struct verdict_plan){0}, &known, NULL);
    json_array_foreach (list, i, item)
        json_object_del(item, "runs");
    return list;
}

/* Runs the scenario, or with NULL the one that the options describe. */
static int
run_command_one(struct run_command *c, const char *name,
                struct run_result *result, struct error *err)
{
    struct run_options o = c->options;
    CLEANUP(scenario_free_p) struct scenario *s = NULL;
    CLEANUP(scope_release) struct scope scope = {0};
    const struct verdict_plan plan = {
        .scope = &scope,
        .brief = name != NULL || c->adhoc.nemesis != NULL || o.window_ns != 0 ||
                 o.plan != NULL};

    if (name == NULL &&
        ((s = adhoc_scenario(&c->adhoc, &o.target, err)) == NULL ||
         (o.plan == NULL &&
          adhoc_scope(s, &o.target, plan.brief, &scope, err) < 0)))
        return -1;
    o.scenario = name;
    o.limit = (struct report_limits){unproven_check_run, &plan};
    return c->scenario_count == 1 && c->repeat == 1 && o.trial_count == 1
               ? run_scenario(&o, result, err)
               : repeat_run(&o, c->repeat, name ?: s->id, result, err);
}

/* The child of the reaping parent: all runs, the worst status wins. A system's
 * workloads stop at the first that does not pass. */
static int
run_command_child(void *arg)
{
    struct run_command *c = arg;
    size_t count = c->workloads.count ?: (size_t)c->scenario_count;
    enum run_status worst = STATUS_PASSED;
    struct run_result result = {0};

    for (size_t i = 0; i < count; i++) {
        struct error err = {0};
        int returned;

        if (result.interrupted ||
            (c->workloads.count > 0 && worst != STATUS_PASSED))
            return run_status_exit(
                run_status_worst(worst, STATUS_INSUFFICIENT));
        if (c->workloads.count > 0)
            c->adhoc.workload = c->workloads.items[i];
        if (c->workloads.count > 1 && !c->options.quiet)
            fprintf(stderr, "workload %zu of %zu: %s\n", i + 1, count,
                    c->adhoc.workload);
        returned = run_command_one(
            c, c->options.adhoc != NULL ? NULL : c->scenarios[i], &result,
            &err);
        worst = run_status_worst(worst, run_command_status(c, &result));
        if (returned < 0) {
            returned = command_failed(c->self, &err);
            return worst == STATUS_VIOLATION ? run_status_exit(worst)
                                             : returned;
        }
    }
    return run_status_exit(worst);
}

static int
run_command_queue(void *arg)
{
    struct run_command *c = arg;
    struct run_result result = {.status = STATUS_INSUFFICIENT};
    struct error err = {0};

    if (c->repeat > 1 || c->options.trial_count > 1 || c->options.keep)
        return usage_error(c->self,
                           "'-' goes without --repeat, --trials and --keep");
    return run_queue(&c->options, stdin, &result, &err) < 0
               ? command_failed(c->self, &err)
               : run_status_exit(run_command_status(c, &result));
}

/* Returns 0, or the exit status of a usage error. */
static int
run_command_check(const struct run_command *c)
{
    CLEANUP(known_release) struct known known = {0};
    uint64_t trials = c->options.trial_count;
    struct error err = {0};

    if (known_load(&known, c->options.known, NULL, clock_wall_ns(), &err) < 0)
        return command_failed(c->self, &err);
    if (trials < 1 || trials > REPEAT_MAX)
        return usage_error(c->self, "--trials: from 1 to %d", REPEAT_MAX);
    if (trials > 1 && (c->repeat > 1 || c->scenario_count > 1))
        return usage_error(c->self,
                           "--trials takes one scenario, and no --repeat");
    if (trials > 1 && c->options.record_disks)
        return usage_error(c->self, "--record-disks needs new nodes for each "
                                    "run: use --repeat instead of --trials");
    return 0;
}

/* Returns whether the user names their own system, and no single run of it. */
static bool
run_command_takes_all_workloads(const struct run_command *c)
{
    const struct run_options *o = &c->options;

    return o->target.system != NULL && scenario_is_file(o->target.system) &&
           c->adhoc.workload == NULL && c->adhoc.nemesis == NULL &&
           o->window_ns == 0 && o->plan == NULL && o->bug == NULL && !o->keep;
}

/* Without a scenario among the operands, the options describe one. */
static int
run_command_operands(struct run_command *c)
{
    struct run_options *o = &c->options;
    CLEANUP(scenario_free_p) struct scenario *s = NULL;
    struct error err = {0};
    int status = adhoc_take_operands(c->self, &c->adhoc, &o->target,
                                     c->scenarios, &c->scenario_count);

    if (status != 0 || c->scenario_count > 0)
        return status;
    if (o->target.system == NULL && c->adhoc.workload == NULL)
        return usage_error(c->self, "which scenario or system? Try 'ordeal run "
                                    "etcd', or 'ordeal list'");
    c->adhoc.window_ns = o->window_ns;
    s = adhoc_scenario(&c->adhoc, &o->target, &err);
    if (s == NULL)
        return command_failed(c->self, &err);
    if (o->window_ns != 0 && o->window_ns < s->window_ns) {
        log_warning(
            "run",
            "the steps of '%s' take up to %g s, which is more than --time",
            c->adhoc.nemesis, (double)s->window_ns / 1e9);
        o->window_ns = s->window_ns;
    }
    if (run_command_takes_all_workloads(c)) {
        strings_append(&c->workloads, s->workload);
        if (adhoc_add_workloads(s, &o->target, &c->workloads, &err) < 0)
            return command_failed(c->self, &err);
    }
    o->adhoc = &c->adhoc;
    c->scenario_count = 1;
    return 0;
}

/* "2n" is Jepsen's way to say two clients for each node. */
static int
run_command_numbers(struct run_command *c, const char *clients,
                    const char *rate, const char *repeat)
{
    struct run_options *o = &c->options;
    char *end = NULL;

    o->client_count = strtoull(clients, &end, 0);
    o->clients_per_node = strcmp(end, "n") == 0;
    if (!isdigit((unsigned char)*clients) ||
        (*end != '\0' && !o->clients_per_node))
        return usage_error(c->self, "--clients: '%s' is no NUMBER", clients);
    o->rate = rate == NULL ? -1 : strtod(rate, &end);
    if (rate != NULL && (*end != '\0' || o->rate < 0 || end == rate))
        return usage_error(c->self, "--rate: '%s' is not a number", rate);
    c->repeat = strtoull(repeat, &end, 0);
    if (strcmp(repeat, "auto") == 0)
        c->repeat = REPEAT_AUTO;
    else if (*end != '\0' || c->repeat < 1 || c->repeat > REPEAT_MAX)
        return usage_error(c->self, "--repeat: from 1 to %d, or auto",
                           REPEAT_MAX);
    return 0;
}

static int
run_command_start(struct run_command *c, uint64_t seed)
{
    bool queue = c->scenario_count == 1 && strcmp(c->scenarios[0], "-") == 0;
    int status = queue ? 0 : run_command_operands(c);

    if (c->options.quiet && !terminal_is_verbose())
        activity_show(false);
    c->options.seed_given = seed != UINT64_MAX;
    c->options.seed = seed;
    c->options.output = output_choose(c->options.output);
    if (status == 0)
        status = run_command_check(c);
    if (status == 0)
        status =
            supervise_main(queue ? run_command_queue : run_command_child, c);
    if (c->options.functions != NULL && !queue)
        functions_save(c->options.functions);
    strings_release(&c->workloads);
    return status;
}

static int
run_main(const struct command *self, int argc, char **argv)
{
    struct run_command c = {.self = self,
                            .scenarios = argv,
                            .options.trial_count = 1,
                            .options.suspects = run_command_suspects,
                            .options.target = target_default()};
    struct run_options *o = &c.options;
    const char *rate = NULL, *clients = "0", *repeat = "1";
    uint64_t seed = UINT64_MAX;
    const struct option_spec specs[] = {
        ADHOC_OPTIONS(&c.adhoc),
        {"window", 'w', OPTION_DURATION, &o->window_ns, "DURATION",
         "how long clients and faults run (60s, 15m, 2h)"},
        {"seed", 's', OPTION_UINT, &seed, "NUMBER",
         "fixes the fault plan and the clients' requests (default: fresh)"},
        {"plan", 'p', OPTION_STRING, &o->plan, "FILE",
         "replay the faults of this plan.json at their offsets"},
        {"clients", 'c', OPTION_STRING, &clients, "NUMBER",
         "concurrent clients; 2n: two for each node"},
        {"rate", 'r', OPTION_STRING, &rate, "NUMBER",
         "fixed operations per second over all clients, 0: no limit"},
        {"bug", 'b', OPTION_STRING, &o->bug, "NAME",
         "plant a bug in the replicas (ordeal-replica --list-bugs)"},
        {"output", 'o', OPTION_STRING, &o->output, "DIR",
         "where bundles go (default: runs, or $ORDEAL_OUTPUT)"},
        {"quiet", 'q', OPTION_FLAG, &o->quiet, NULL, "no progress"},
        {"format", 0, OPTION_FORMAT, &o->as_json, "text|json",
         "how to print the verdict; json: one line at the start, one at the "
         "end"},
        {"repeat", 0, OPTION_STRING, &repeat, "NUMBER|auto",
         "run this many times and count each failure; with --seed the same "
         "plan each time. auto: often enough to show a fix"},
        {"trials", 0, OPTION_UINT, &o->trial_count, "NUMBER",
         "like --repeat, but on the same nodes, which are reset in between"},
        {"strict", 0, OPTION_FLAG, &o->strict, NULL,
         "exit with 1 if there is a suspect that is not known"},
        {"known", 0, OPTION_STRING, &o->known, "FILE",
         "silences suspects (default: " KNOWN_FILE " beside the system)"},
        {"liveness", 0, OPTION_STRING, &o->liveness, "healed|quorum",
         "quorum: a majority must accept writes while the last faults stay on "
         "the other nodes"},
        {"disk-model", 0, OPTION_STRING, &o->disk_model, "ext4|posix",
         "what a power cut of a local node keeps (default: the scenario's)"},
        {"record-disks", 0, OPTION_FLAG, &o->record_disks, NULL,
         "record what local nodes write and flush, for 'ordeal crash-states'"},
        {"functions", 0, OPTION_STRING, &o->functions, "DIR",
         "add the functions that ran to DIR, which gets a list and lcov.info"},
        {"stop-on-violation", 0, OPTION_FLAG, &o->stop, NULL,
         "check while clients run, and pause all nodes at the first "
         "violation; --keep leaves them paused for inspection"},
        {"end-on-violation", 0, OPTION_FLAG, &o->end_on_violation, NULL,
         "end a window with faults soon after a wrong response"},
        {"keep-memory", 0, OPTION_FLAG, &o->keep_memory, NULL,
         "with --stop-on-violation: also save the memory of virtual machines"},
        {"keep", 'k', OPTION_FLAG, &o->keep, NULL,
         "after the verdict keep the cluster up until Ctrl-C"},
    };
    int exit_status;

    if (target_options_parse(self, specs, ARRAY_LEN(specs), &o->target, argc,
                             argv, &c.scenario_count,
                             &exit_status) != OPTIONS_OK)
        return exit_status;
    exit_status = run_command_numbers(&c, clients, rate, repeat);
    return exit_status != 0 ? exit_status : run_command_start(&c, seed);
}

const struct command command_run = {
    .name = "run",
    .synopsis = "SYSTEM [--workload NAME] [--nemesis NAME,...] [options]\n"
                "       ordeal run SCENARIO... [options]",
    .summary = "test a system under load and faults, and check its history",
    .details =
        "A SYSTEM is one that ships or the directory of yours. It runs for 75 "
        "s "
        "on local\nnodes, unless a fault needs virtual machines. Without "
        "--workload, --nemesis\nand --time, each workload of your system gets "
        "such a run:\n\n"
        "    ordeal run ./kv\n"
        "    ordeal run etcd --workload register --nemesis partition,kill "
        "--time 30s\n"
        "    ordeal run etcd --nemesis partition:shape=one_way,node-clock\n"
        "    ordeal run etcd --nemesis crash-points\n\n"
        "A SCENARIO is an id or a YAML file. It has its own system, workload, "
        "faults and\nwindow, and runs on virtual machines by default. 'ordeal "
        "list' has all names.\nWith '-', each line of standard input is a "
        "SCENARIO; all use the same nodes.\n\n"
        "Progress goes to standard error; the last lines on "
        "standard output are the\nverdict and the bundle. Ctrl-C ends the load "
        "early and still checks the history\n(status 'insufficient'); a "
        "second one goes straight to the end.",
    .run = run_main,
};
