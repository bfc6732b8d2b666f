/* SPDX-License-Identifier: Apache-2.0 */
/* 'ordeal serve': the runs of a directory in a browser. */
#include "config.h"

#include <stdio.h>
#include <string.h>

#include "artifacts/serve/serve.h"
#include "base/output.h"
#include "base/signals.h"
#include "harness/cli/commands.h"
#include "harness/suites/gate/reports.h"
#include "harness/suites/tracking/tracker.h"

#define SERVE_PORT 7420
#define SERVE_POLL_NS (200 * NS_PER_MS)

static int
serve_main(const struct command *self, int argc, char **argv)
{
    CLEANUP(tracker_views_release) struct tracker_views views = {0};
    struct serve_options o = {.tracker = {tracker_view, &views},
                              .read_gate = gate_report_load,
                              .address = "127.0.0.1",
                              .port = SERVE_PORT};
    const struct option_spec specs[] = {
        {"port", 'p', OPTION_UINT, &o.port, "NUMBER",
         "where it listens; 0: any that is free (default: 7420)"},
        {"address", 0, OPTION_STRING, &o.address, "ADDRESS",
         "of an interface (default: 127.0.0.1, for this machine only)"},
        {"name", 0, OPTION_STRING, &o.name, "HOST",
         "a host name to accept, besides addresses and localhost"},
    };
    struct error err = {0};
    struct serve *s;
    int count, status;

    if (options_parse(self, specs, ARRAY_LEN(specs), false, argc, argv, &count,
                      &status) != OPTIONS_OK)
        return status;
    if (count > 1)
        return usage_error(self, "one directory, please");
    if (o.port > UINT16_MAX)
        return usage_error(self, "--port: at most %d", UINT16_MAX);
    o.dir = output_directory(count == 1 ? argv[0] : NULL);
    signals_catch();
    s = serve_start(&o, &err);
    if (s == NULL)
        return command_failed(self, &err);
    printf(strchr(o.address, ':') == NULL ? "http://%s:%u/\n"
                                          : "http://[%s]:%u/\n",
           o.address, serve_port(s));
    fflush(stdout);
    while (!signals_came())
        clock_sleep_ns(clock_monotonic(), SERVE_POLL_NS);
    serve_stop(s);
    return 0;
}

const struct command command_serve = {
    .name = "serve",
    .synopsis = "[DIR] [options]",
    .summary = "show the runs of a directory in a browser",
    .details =
        "Lists, filters and compares the runs below DIR (default: runs, or "
        "$ORDEAL_OUTPUT),\nwith trends over nights, reports, files and whole "
        "bundles. It changes nothing there.\nIt has no passwords: everyone "
        "who reaches --address reads all of it. Ctrl-C ends it.",
    .run = serve_main,
};
