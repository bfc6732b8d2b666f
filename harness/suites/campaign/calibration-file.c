/* SPDX-License-Identifier: Apache-2.0 */
/* The figures in state files, and in a manifest. */
#include "config.h"

#include "base/json-get.h"
#include "harness/suites/campaign/calibration.h"
#include "harness/trial/trial-restart.h"
#include "nodes/machine.h"

json_t *
calibration_to_json(const struct calibration *c)
{
    return json_pack(
        "{s:b, s:b, s:I, s:I, s:I, s:I, s:I, s:I, s:f}", "measured",
        c->measured, "stalled", c->stalled, "start_ns", (json_int_t)c->start_ns,
        "restart_ns", (json_int_t)c->restart_ns, "overhead_ns",
        (json_int_t)c->overhead_ns, "boot_ns", (json_int_t)c->boot_ns,
        "failover_ns", (json_int_t)c->failover_ns, "scale_ns",
        (json_int_t)c->scale_ns, "throughput", c->throughput);
}

struct calibration
calibration_from_json(const json_t *json)
{
    return (struct calibration){
        .measured = json_get_bool(json, "measured"),
        .stalled = json_get_bool(json, "stalled"),
        .start_ns = json_get_int(json, "start_ns"),
        .restart_ns = json_get_int(json, "restart_ns"),
        .overhead_ns = json_get_int(json, "overhead_ns"),
        .boot_ns = json_get_int(json, "boot_ns"),
        .failover_ns = json_get_int(json, "failover_ns"),
        .scale_ns = json_get_int(json, "scale_ns"),
        .throughput = json_get_number(json, "throughput")};
}

void
calibration_read_phases(const struct manifest *manifest, struct calibration *c)
{
    c->overhead_ns = NS_PER_S; /* the process, and the end of its nodes */
    c->boot_ns = json_get_int(manifest->host, MACHINE_BOOT_FACT) * NS_PER_MS;
    FOR_EACH (phase, manifest->phases) {
        int64_t ns = phase->duration_ns;

        if (trial_phase_is_start(phase->phase))
            c->start_ns += ns;
        if (string_is(phase->phase, TRIAL_PHASE_RESTART))
            c->restart_ns = ns < c->start_ns ? ns : 0;
        else if (!string_is(phase->phase, "load"))
            c->overhead_ns += ns;
    }
}
