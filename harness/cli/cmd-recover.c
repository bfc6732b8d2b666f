/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal recover': finish what a dead driver left. */
#include "config.h"

#include <stdio.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/output.h"
#include "harness/cli/commands.h"
#include "harness/run/run.h"
#include "harness/suites/bisect/bisect.h"
#include "harness/suites/tracking/collect.h"

/* A CI job keeps only the record, so no later gate could add these findings. */
static int
recover_findings(const char *output, struct error *err)
{
    CLEANUP(night_store_release)
    struct night_store store = {.dir = xasprintf("%s/" STORE_DIR, output)};

    if (path_exists(store.dir))
        collect_output(&store, output, NULL);
    if (store.failure.kind == ERROR_NONE)
        return 0;
    *err = store.failure;
    return -1;
}

static int
recover_main(const struct command *self, int argc, char **argv)
{
    const char *output = NULL;
    const struct option_spec specs[] = {
        {"output", 'o', OPTION_STRING, &output, "DIR",
         "where bundles are (default: runs, or $ORDEAL_OUTPUT)"},
    };
    struct error err = {0};
    unsigned recovered = 0;
    int count, exit_status, result;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &exit_status) != OPTIONS_OK)
        return exit_status;
    if (count > 1)
        return usage_error(self, "one directory of bundles at a time");
    if (count == 1)
        output = argv[0];
    result = run_recover(output_directory(output), &recovered, &err);
    recovered += bisect_recover(output_directory(output));
    if (recovered == 0)
        printf("nothing was left behind\n");
    else
        printf("%u left behind, %s\n", recovered,
               result == 0 ? "all ended" : "NOT ALL ENDED");
    if (recover_findings(output_directory(output), &err) < 0)
        result = -1;
    return result == 0 ? 0 : command_failed(self, &err);
}

const struct command command_recover = {
    .name = "recover",
    .synopsis = "[DIR] [options]",
    .summary = "clean up after a killed driver: heal, collect, tear down",
    .details =
        "Looks at the bundles in DIR and at this user's private runtime "
        "directories.\nWhat a living driver owns is left alone. Harmless when "
        "there is nothing to do.\nWhat a killed gate or hunt has found goes on "
        "record.",
    .run = recover_main,
};
