/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal pin': its options. harness/replay does the work. */
#include "config.h"

#include <inttypes.h>

#include "base/output.h"
#include "harness/cli/commands.h"
#include "harness/run/guest.h"
#include "harness/suites/jobs/lanes-auto.h"

static int
pin_main(const struct command *self, int argc, char **argv)
{
    const char *lanes = "auto", *signature = NULL, *output = NULL;
    int64_t budget_ns = 900 * NS_PER_S;
    uint64_t seed = UINT64_MAX;
    bool quiet = false, as_json = false;
    const struct option_spec specs[] = {
        {"budget", 0, OPTION_DURATION, &budget_ns, "DURATION",
         "time limit (default: 15m)"},
        {"lanes", 'l', OPTION_STRING, &lanes, "NUMBER|auto",
         "seeds at the same time (default: one for each core)"},
        {"seed", 's', OPTION_UINT, &seed, "NUMBER",
         "the first seed to try (default: the bundle's)"},
        {"signature", 0, OPTION_STRING, &signature, "TEXT",
         "only a finding with this signature counts"},
        {"output", 'o', OPTION_STRING, &output, "DIR",
         "where bundles go (default: runs, or $ORDEAL_OUTPUT)"},
        {"quiet", 'q', OPTION_FLAG, &quiet, NULL, "no progress"},
        {"format", 0, OPTION_FORMAT, &as_json, "text|json",
         "how to print the result"},
    };
    struct error err = {0};
    unsigned lane_count;
    int count, status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &status) != OPTIONS_OK)
        return status;
    if (output_latest(output, argv, count) != 1)
        return usage_error(self, "which bundle, shrink or hunt? Name one");
    if (lanes_parse(lanes, &lane_count, &err) == 0)
        guest_become(
            "pin",
            json_pack(
                "{s:s, s:I, s:i, s:o?, s:s?, s:s, s:b, s:b}", "bundle", argv[0],
                "budget_ns", (json_int_t)budget_ns, "lanes", lane_count, "seed",
                seed == UINT64_MAX ? NULL : json_sprintf("%" PRIu64, seed),
                "signature", signature, "output", output_directory(output),
                "quiet", quiet, "json", as_json),
            &err);
    return command_failed(self, &err);
}

const struct command command_pin = {
    .name = "pin",
    .synopsis = "[BUNDLE|SHRINK|FINDING|HUNT] [options]",
    .summary = "find a violation again in a run that replays exactly",
    .details =
        "Runs the violation's scenario with one seed after another on the "
        "provider\n'deterministic', until its signature comes back. It takes "
        "the shrunk scenario if\nthere is one. The default is runs/latest. The "
        "exit status is 0 if the violation is\npinned, and 4 if time ran out "
        "(docs/REPLAY.md).",
    .run = pin_main,
};
