/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal pin': its options. harness/suites/pin does the work. */
#include "config.h"

#include "base/activity.h"
#include "base/output.h"
#include "harness/cli/commands.h"
#include "harness/suites/jobs/lanes-auto.h"
#include "harness/suites/pin/pin.h"

static int
pin_main(const struct command *self, int argc, char **argv)
{
    const char *lanes = "auto";
    struct pin_options o = {.runner = command_globals.runner,
                            .budget_ns = PIN_BUDGET_NS};
    uint64_t seed = UINT64_MAX;
    const struct option_spec specs[] = {
        {"budget", 0, OPTION_DURATION, &o.budget_ns, "DURATION",
         "time limit (default: 15m)"},
        {"lanes", 'l', OPTION_STRING, &lanes, "NUMBER|auto",
         "seeds at the same time (default: one for each core)"},
        {"seed", 's', OPTION_UINT, &seed, "NUMBER",
         "the first seed to try (default: the bundle's)"},
        {"signature", 0, OPTION_STRING, &o.signature, "TEXT",
         "only a finding with this signature counts"},
        {"output", 'o', OPTION_STRING, &o.output, "DIR",
         "where bundles go (default: runs, or $ORDEAL_OUTPUT)"},
        {"quiet", 'q', OPTION_FLAG, &o.quiet, NULL, "no progress"},
        {"format", 0, OPTION_FORMAT, &o.as_json, "text|json",
         "how to print the result"},
    };
    struct error err = {0};
    enum run_status result;
    int count, status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &status) != OPTIONS_OK)
        return status;
    if (output_latest(o.output, argv, count) != 1)
        return usage_error(self, "which bundle, shrink or hunt? Name one");
    if (o.quiet)
        activity_show(false);
    o.path = argv[0];
    o.output = output_directory(o.output);
    o.seed = seed == UINT64_MAX ? NULL : &seed;
    if (lanes_parse(lanes, &o.lanes, &err) < 0 ||
        pin_run(&o, &result, &err) < 0)
        return command_failed(self, &err);
    return run_status_exit(result);
}

const struct command command_pin = {
    .name = "pin",
    .synopsis = "[BUNDLE|SHRINK|FINDING|HUNT] [options]",
    .summary = "find a violation again in a run that replays exactly",
    .details =
        "Runs the violation's scenario with one seed after another on the "
        "provider\n'deterministic', until its signature comes back. An "
        "unshrunk "
        "finding is first\nshrunk on the host. The default is runs/latest. The "
        "exit status is 0 if the\nviolation is pinned, and 4 if time ran out "
        "(docs/HUNT.md).",
    .run = pin_main,
};
