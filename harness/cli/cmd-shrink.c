/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal shrink' and 'ordeal bisect': the faults and commit of a failure. */
#include "config.h"

#include "base/activity.h"
#include "base/output.h"
#include "harness/cli/adhoc-options.h"
#include "harness/cli/commands.h"
#include "harness/cli/target-options.h"
#include "harness/suites/bisect/bisect.h"
#include "harness/suites/jobs/lanes-auto.h"
#include "harness/suites/shrink/shrink.h"

static int
shrink_main(const struct command *self, int argc, char **argv)
{
    struct shrink_options o = {.runner = command_globals.runner,
                               .budget_ns = SHRINK_BUDGET_DEFAULT};
    const char *lanes = "auto";
    const struct option_spec specs[] = {
        {"budget", 0, OPTION_DURATION, &o.budget_ns, "DURATION",
         "time limit, with the time before --resume (default: 30m, or what an "
         "interrupted shrink had)"},
        {"lanes", 'l', OPTION_STRING, &lanes, "NUMBER|auto",
         "clusters at the same time (default: on local nodes as many as the "
         "host carries, else 1)"},
        {"checker", 0, OPTION_STRING, &o.checker, "NAME",
         "only a violation that this checker finds counts (default: each that "
         "found one in the bundle)"},
        {"signature", 0, OPTION_STRING, &o.signature, "TEXT",
         "only a finding with this signature counts"},
        {"resume", 0, OPTION_STRING, &o.resume, "DIR|last",
         "continue an interrupted shrink"},
        {"output", 'o', OPTION_STRING, &o.output, "DIR",
         "where bundles go (default: runs, or $ORDEAL_OUTPUT)"},
        {"quiet", 'q', OPTION_FLAG, &o.quiet, NULL, "no progress"},
        {"format", 0, OPTION_FORMAT, &o.as_json, "text|json",
         "how to print the report"},
    };
    enum run_status status = STATUS_INTERNAL;
    struct error err = {0};
    int count, exit_status;

    if (target_options_parse(self, specs, ARRAY_LEN(specs), &o.target, argc,
                             argv, &count, &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count > 0 && o.target.system == NULL && adhoc_is_system(argv[0])) {
        o.target.system = target_system_path(*argv);
        argv[0] = argv[--count];
    }
    if (o.resume == NULL)
        count = output_latest(o.output, argv, count);
    if (count + (o.resume != NULL) != 1)
        return usage_error(self, "one bundle, or one shrink to resume");
    if (o.resume != NULL &&
        (o.target.system != NULL || o.target.provider != NULL ||
         o.target.node_count != 0))
        return usage_error(
            self,
            "--resume keeps the system, provider and nodes of the first start");
    if (o.target.knobs != NULL)
        return usage_error(
            self, "a shrink keeps the knobs of its run: leave out --knob");
    if (lanes_parse(lanes, &o.lanes, &err) < 0)
        return command_failed(self, &err);
    if (o.quiet)
        activity_show(false);
    o.bundle = argv[0];
    o.output = output_choose(o.output);
    if (shrink_run(&o, &status, &err) < 0)
        return command_failed(self, &err);
    return run_status_exit(status);
}

const struct command command_shrink = {
    .name = "shrink",
    .synopsis = "[SYSTEM] [BUNDLE] | --resume DIR|last [options]",
    .summary = "find the few faults that a run's violation needs",
    .details =
        "Runs the scenario of BUNDLE again and again with fewer and shorter "
        "faults, less time\nbetween them, fewer nodes and clients, and ends "
        "with a scenario that shows the\nviolation by itself, and how often. "
        "Failures are random: a smaller plan is discarded\nonly after several "
        "runs without it (docs/HUNT.md). The exit status is 0 when "
        "the\nviolation is shrunk, 2 when no result fails as often, 4 when "
        "time "
        "ran out. The default BUNDLE is runs/latest;\na SYSTEM replaces the "
        "one that it ran on.",
    .run = shrink_main,
};

static bool
bisect_changes_question(const struct bisect_options *o)
{
    return o->good != NULL || o->bad != NULL || o->signature != NULL ||
           o->target.system != NULL || o->target.provider != NULL ||
           o->target.node_count != 0 || o->target.knobs != NULL;
}

static int
bisect_main(const struct command *self, int argc, char **argv)
{
    struct bisect_options o = {.runner = command_globals.runner};
    const char *lanes = "auto";
    const struct option_spec specs[] = {
        {"good", 0, OPTION_STRING, &o.good, "COMMIT",
         "probably lacks the bug; if it fails, the search goes further back"},
        {"bad", 0, OPTION_STRING, &o.bad, "COMMIT",
         "has the bug (default: HEAD)"},
        {"build", 0, OPTION_STRING, &o.build, "COMMAND",
         "builds a commit, at the top of a clean worktree (default: the key "
         "'build' of system.yaml)"},
        {"signature", 0, OPTION_STRING, &o.signature, "TEXT",
         "only a finding with this signature is the bug"},
        {"budget", 0, OPTION_DURATION, &o.budget_ns, "DURATION",
         "stop after this time, with the range so far"},
        {"lanes", 'l', OPTION_STRING, &lanes, "NUMBER|auto",
         "clusters at the same time (default: on local nodes as many as the "
         "host carries, else 1)"},
        {"resume", 0, OPTION_STRING, &o.resume, "DIR|last",
         "continue a bisection, and try its skipped commits again"},
        {"output", 'o', OPTION_STRING, &o.output, "DIR",
         "where results go (default: runs, or $ORDEAL_OUTPUT)"},
        {"quiet", 'q', OPTION_FLAG, &o.quiet, NULL, "no progress"},
        {"format", 0, OPTION_FORMAT, &o.as_json, "text|json",
         "how to print the answer"},
    };
    enum run_status status = STATUS_INTERNAL;
    struct error err = {0};
    int count, exit_status;

    if (target_options_parse(self, specs, ARRAY_LEN(specs), &o.target, argc,
                             argv, &count, &exit_status) != OPTIONS_OK)
        return exit_status;
    if (o.resume == NULL)
        count = output_latest(o.output, argv, count);
    if (count != (o.resume == NULL))
        return usage_error(self, "give one bundle or scenario file, or "
                                 "--resume; commits follow --good and --bad");
    if (o.resume != NULL && bisect_changes_question(&o))
        return usage_error(self, "--resume keeps the commits, the signature "
                                 "and the target of the first start");
    if (lanes_parse(lanes, &o.lanes, &err) < 0)
        return command_failed(self, &err);
    if (o.quiet)
        activity_show(false);
    o.source = count > 0 ? argv[0] : NULL;
    o.output = output_choose(o.output);
    return bisect_run(&o, &status, &err) < 0 ? command_failed(self, &err)
                                             : run_status_exit(status);
}

const struct command command_bisect = {
    .name = "bisect",
    .synopsis = "[BUNDLE|FILE] [--good COMMIT] [options]\n"
                "       ordeal bisect --resume DIR|last [options]",
    .summary = "find the commit that brought a violation",
    .details =
        "Builds older commits in git worktrees of its own, and runs the "
        "scenario of\nBUNDLE (default: runs/latest) or FILE on them. The rarer "
        "the failure, the more\npasses it asks of a good commit. It skips "
        "commits that do not build or start\n(docs/HUNT.md).\n\n"
        "    ordeal bisect runs/latest --good v1.4\n\n"
        "The exit status is 0 if it names one commit, 2 if it cannot, and 4 if "
        "it was\ncut short.",
    .run = bisect_main,
};
