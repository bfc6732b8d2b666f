/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal hunt': searches a system for bugs. */
#include "config.h"

#include <string.h>

#include "base/activity.h"
#include "base/clock.h"
#include "base/output.h"
#include "base/params.h"
#include "base/rng.h"
#include "devices/datafs/disk-model.h"
#include "harness/cli/commands.h"
#include "harness/cli/target-options.h"
#include "harness/run/default-seed.h"
#include "harness/run/guest.h"
#include "harness/suites/hunt/hunt.h"
#include "harness/suites/jobs/lanes-auto.h"
#include "nemesis/plan/fault-names.h"

#define HUNT_BUDGET_NS (3600 * NS_PER_S)

static int
hunt_command(const struct command *self, struct hunt_options *o,
             const char *lanes, const char *strategy, const char *share)
{
    static const char *const strategies[] = {HUNT_STRATEGIES, NULL};
    static const char *const liveness[] = {"healed", "quorum", NULL};
    enum run_status status = STATUS_INTERNAL;
    unsigned stage = HUNT_AIMED, unused = 0;
    CLEANUP_FREE char *nemesis =
        o->nemesis == NULL
            ? NULL
            : fault_names_translate(o->nemesis, FAULT_NAMES_SUITE);
    json_auto_t *emulator = NULL;
    struct error err = {0};

    if (lanes_parse(lanes, &o->lanes, &err) < 0 ||
        part_parse(share, &o->part, &err) < 0 ||
        params_word("--strategy", strategy, strategies, &stage, &err) < 0 ||
        params_word("--disk-model", o->disk_model, DISK_MODEL_NAMES, &unused,
                    &err) < 0 ||
        params_word("--liveness", o->liveness, liveness, &unused, &err) < 0)
        return command_failed(self, &err);
    if (o->pin &&
        (emulator = guest_call("emulator", json_object(), &err)) == NULL)
        return command_failed(self, &err);
    if (o->quiet)
        activity_show(false);
    o->strategy = stage;
    o->nemesis = nemesis;
    o->output = output_choose(o->output);
    if (o->resume == NULL && o->budget_ns == 0)
        o->budget_ns = HUNT_BUDGET_NS;
    if (o->target.provider == NULL)
        o->target.provider = o->target.uri == NULL ? "local" : PROVIDER_DEFAULT;
    if (hunt_run(o, &status, &err) < 0)
        return command_failed(self, &err);
    return run_status_exit(status);
}

static int
hunt_main(const struct command *self, int argc, char **argv)
{
    struct hunt_options o = {.runner = command_globals.runner,
                             .target = target_default(),
                             .seed = default_seed("hunt") >> 16};
    const char *lanes = "auto", *strategy = NULL, *part = NULL;
    const struct option_spec specs[] = {
        {"budget", 0, OPTION_DURATION, &o.budget_ns, "DURATION",
         "time limit, with the time before --resume (default: 1h)"},
        {"lanes", 'l', OPTION_STRING, &lanes, "NUMBER|auto",
         "clusters at the same time (default: as many as the host carries)"},
        {"workload", 0, OPTION_STRING, &o.workload, "NAME,...",
         "only these (default: all that the system serves)"},
        {"nemesis", 0, OPTION_STRING, &o.nemesis, "NAME,...",
         "only these faults, kinds or classes; 'default' is all that the "
         "promises must survive"},
        {"disk-model", 0, OPTION_STRING, &o.disk_model, "ext4|posix",
         "what a power cut of a local node keeps"},
        {"liveness", 0, OPTION_STRING, &o.liveness, "healed|quorum",
         "quorum: a majority must accept writes while other faults stay"},
        {"known", 0, OPTION_STRING, &o.known, "FILE",
         "accepted findings (default: known-findings.yaml beside the system)"},
        {"strict", 0, OPTION_FLAG, &o.strict, NULL,
         "suspects that are not known fail the hunt, too"},
        {"max-findings", 0, OPTION_UINT, &o.findings_max, "NUMBER",
         "stop the search at this many new findings, and shrink them"},
        {"no-shrink", 0, OPTION_FLAG, &o.no_shrink, NULL,
         "leave the findings as they were found"},
        {"pin", 0, OPTION_FLAG, &o.pin, NULL,
         "then spend up to 15 minutes to find the findings again in runs that "
         "replay exactly"},
        {"resume", 0, OPTION_STRING, &o.resume, "DIR|last",
         "continue a hunt, with its own options except --lanes"},
        {"part", 0, OPTION_STRING, &part, "I/N",
         "run or continue this share of the hunt, for 'ordeal merge'"},
        {"fresh", 0, OPTION_FLAG, &o.fresh, NULL,
         "ignore what earlier hunts of the system learned"},
        {"strategy", 0, OPTION_STRING, &strategy, "NAME",
         "aimed (default), or swarm: independent faults only"},
        {"seed", 's', OPTION_UINT, &o.seed, "NUMBER",
         "of the draws (default: fresh)"},
        {"bug", 'b', OPTION_STRING, &o.bug, "NAME",
         "plant a bug in the replicas"},
        {"output", 'o', OPTION_STRING, &o.output, "DIR",
         "where the hunt's directory goes (default: runs, or $ORDEAL_OUTPUT)"},
        {"quiet", 'q', OPTION_FLAG, &o.quiet, NULL, "no progress"},
        {"format", 0, OPTION_FORMAT, &o.as_json, "text|json",
         "how to print the report"},
    };
    int count, exit_status;

    if (target_options_parse(self, specs, ARRAY_LEN(specs), &o.target, argc,
                             argv, &count, &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count + (o.target.system != NULL) + (o.resume != NULL) != 1)
        return usage_error(
            self, "one system, such as ./kv or etcd, or one hunt to --resume");
    if (count == 1)
        o.target.system = target_system_path(argv[0]);
    return target_check_resume(self, &o.target, o.resume)
               ?: hunt_command(self, &o, lanes, strategy, part);
}

const struct command command_hunt = {
    .name = "hunt",
    .synopsis = "SYSTEM [--budget DURATION] [options]\n"
                "       ordeal hunt --resume DIR|last",
    .summary = "search a system for bugs, and shrink what is found",
    .details = "Measures the system, then runs short trials with faults, "
               "workloads and settings that it\ndraws itself, on local nodes "
               "by default. It aims faults at the log lines and "
               "file\noperations that it sees. Each finding has a bundle and a "
               "scenario for 'ordeal run'\n(docs/HUNT.md). Exit "
               "statuses are those of a gate: 1 for a new finding, 0 for none.",
    .run = hunt_main,
};
