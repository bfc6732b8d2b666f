/* SPDX-License-Identifier: Apache-2.0 */
/*
 * repro.sh: the same scenario, seed and options once more.  A scenario that
 * does not ship and a replayed plan are taken from the bundle itself, so the
 * script works from wherever the bundle was moved to.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/report.h"
#include "artifacts/state-record.h"
#include "base/collections.h"
#include "base/text/quote.h"

void
repro_render(const struct run_report *r, struct buf *out)
{
    buf_puts(out,
             "#!/bin/sh\n"
             "# SPDX-License-Identifier: Apache-2.0\n"
             "# Runs this scenario again with the same seed and options.  The "
             "seed fixes the\n"
             "# fault plan and what clients ask; timing is the machine's, so "
             "a rare failure may\n"
             "# take several runs.  ORDEAL names another program than the one "
             "on PATH; further\n"
             "# options given to this script are passed on.\n"
             "set -eu\n");
    if (report_is_deterministic(r))
        buf_puts(out, "# On this provider the seed also fixes the timing. "
                      "'ordeal replay' compares.\n");
    buf_puts(out, "here=$(cd \"$(dirname \"$0\")\" && pwd)\n");
    if (string_is(r->provider, "kubevirt"))
        buf_puts(out,
                 "# 'ordeal kubevirt fetch' saves the job's settings.\n"
                 "if [ -O \"$here/../job-settings.yaml\" ]; then\n"
                 "    export ORDEAL_KUBEVIRT=\"$here/../job-settings.yaml\"\n"
                 "fi\n");
    if (r->phase_count > 0 && strcmp(r->phases[0].name, STATE_PHASE) == 0) {
        buf_puts(out, "scenario=$here/" STATE_DIR "/" STATE_SCENARIO "\n"
                      "if [ ! -f \"$scenario\" ]; then\n"
                      "    echo 'The sweep saved no scenario for this crash. "
                      "Sweep again: "
                      "summary.md names the recorded run.' >&2\n"
                      "    exit 3\n"
                      "fi\n"
                      "exec \"${ORDEAL:-ordeal}\" run \"$scenario\" \"$@\"\n");
        return;
    }
    buf_puts(out, "exec \"${ORDEAL:-ordeal}\" run ");
    if (r->scenario_is_file || r->scenario_has_system)
        buf_puts(out, "\"$here/scenario.yaml\"");
    else
        text_shell(out, r->scenario);
    buf_printf(out, " --seed %" PRIu64, r->seed);
    for (size_t i = 0; i < r->option_count; i++) {
        if (r->scenario_has_system && strcmp(r->options[i], "--system") == 0) {
            i++;
            continue;
        }
        buf_puts(out, " \\\n    ");
        if (i > 0 && strcmp(r->options[i - 1], "--plan") == 0)
            buf_puts(out, "\"$here\"/");
        text_shell(out, r->options[i]);
    }
    buf_puts(out, " \"$@\"\n");
}
