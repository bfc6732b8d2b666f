/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal merge': one result from the parts of a hunt or a gate. */
#include "config.h"

#include "base/activity.h"
#include "base/output.h"
#include "harness/cli/commands.h"
#include "harness/suites/merge/merge.h"

static int
merge_main(const struct command *self, int argc, char **argv)
{
    ACTIVITY("merging the parts");
    struct merge_options o = {.runner = command_globals.runner};
    const struct option_spec specs[] = {
        {"known", 0, OPTION_STRING, &o.known, "FILE",
         "accepted findings (default: those that every part accepted)"},
        {"strict", 0, OPTION_FLAG, &o.strict, NULL,
         "suspects that are not known fail the merge, too"},
        {"output", 'o', OPTION_STRING, &o.output, "DIR",
         "where the result goes (default: runs, or $ORDEAL_OUTPUT)"},
        {"format", 0, OPTION_FORMAT, &o.as_json, "text|json",
         "how to print the result"},
    };
    enum run_status status = STATUS_INTERNAL;
    struct error err = {0};
    int count, exit_status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count == 0)
        return usage_error(self, "give the directories that hold the parts");
    o.dirs = (const char *const *)argv;
    o.dir_count = (size_t)count;
    o.output = output_directory(o.output);
    if (merge_run(&o, &status, &err) < 0)
        return command_failed(self, &err);
    return run_status_exit(status);
}

const struct command command_merge = {
    .name = "merge",
    .synopsis = "DIR... [options]",
    .summary = "join the parts of a hunt or a gate into one verdict",
    .details =
        "Searches the directories, at any depth, for results of 'hunt --part' "
        "or\n"
        "'gate --part'. A violation in any part is a violation. A missing, "
        "unfinished or\ndamaged part makes the result 'insufficient' "
        "(docs/CI.md).",
    .run = merge_main,
};
