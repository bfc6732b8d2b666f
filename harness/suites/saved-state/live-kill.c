/* SPDX-License-Identifier: Apache-2.0 */
/* Kills all nodes of a live cluster. When a sweep's control fails, that tells a
 * bug of the system from a recording that lacks some of its data. */
#include "config.h"

#include "artifacts/bundle.h"
#include "artifacts/status.h"
#include "base/process.h"
#include "base/signals.h"
#include "harness/suites/saved-state/live-kill.h"
#include "harness/suites/shrink/state.h"

#define LIVE_KILL_TIMEOUT_NS (900 * NS_PER_S)
#define LIVE_KILL_OUTPUT_MAX (64u << 10)

static const char live_kill_schedule[] =
    "{\"start_after\": \"0s\", \"max_concurrent\": 2, \"optional\": true,"
    " \"budget\": {\"nodes_down\": \"all\"}, \"faults\": ["
    "{\"fault\": \"kill\", \"target\": \"all\", \"duration\": \"100ms\","
    " \"on\": {\"event\": \"ok\", \"every\": 30, \"limit\": 3}},"
    "{\"fault\": \"end-window\", \"duration\": \"100ms\","
    " \"on\": {\"fault\": \"kill\", \"step\": \"healed\", \"nth\": 3}}]}";

int
live_kill_run(const struct recording *r, const char *output, struct buf *report,
              struct error *err)
{
    CLEANUP(manifest_release)
    struct manifest manifest = manifest_load(r->bundle);
    json_auto_t *scenario = shrink_bundle_scenario(r->bundle, &manifest, err);
    CLEANUP_FREE char *path = xasprintf("%s/kill-all.yaml", r->dir);
    CLEANUP_FREE char *latest = xasprintf("%s/latest", output);
    CLEANUP(manifest_release) struct manifest killed = {0};
    CLEANUP_FREE char *self = realpath("/proc/self/exe", NULL);
    const char *const argv[] = {self ?: "ordeal", "run",  path, "--quiet",
                                "--output",       output, NULL};
    const struct process_options options = {.output_max = LIVE_KILL_OUTPUT_MAX,
                                            .given_up = signals_came};
    CLEANUP(process_result_release) struct process_result result;

    process_result_init(&result);
    if (scenario == NULL)
        return -1;
    json_object_del(scenario, "evidence"); /* it is about other faults */
    json_object_update_new(
        scenario, json_pack("{s:s, s:s, s:s, s:i, s:o}", "id", "kill-all",
                            "window", "30s", "provider", r->provider->name,
                            "nodes", (int)r->node_count, "nemesis",
                            json_loads(live_kill_schedule, 0, NULL)));
    if (json_dump_file(scenario, path, JSON_INDENT(2)) < 0)
        return error_set(err, ERROR_ENVIRONMENT, "cannot write %s", path);
    if (process_run(argv, &options,
                    clock_now_ns(clock_monotonic()) + LIVE_KILL_TIMEOUT_NS,
                    &result, err) < 0)
        return -1;
    buf_puts(report, buf_text(result.out.len > 0 ? &result.out : &result.err));
    /* An outage above the system's limit has that exit status too. */
    killed = manifest_load(latest);
    return result.status == run_status_exit(STATUS_VIOLATION) &&
           json_array_size(killed.analysis.findings) > 0;
}
