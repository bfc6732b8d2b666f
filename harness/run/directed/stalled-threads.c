/* SPDX-License-Identifier: Apache-2.0 */
/* A race needs many stalls, and other threads that have work meanwhile. The
 * restart shows what it did to the files. */
#include "config.h"

#include "harness/run/directed/steps.h"

#define STALLS_ROUND_MS 8000

static bool
stalled_threads_plan(struct directed_plan *p)
{
    static const char *const longest[] = {"500ms", "1s", "50ms"};
    unsigned rounds = p->context->rounds;
    unsigned count = MIN(1 + rounds, (unsigned)ARRAY_LEN(longest));
    int64_t ms = STALLS_ROUND_MS * (1 + rounds) / count;

    for (unsigned i = 0; i < count; i++)
        if (!directed_append(
                p, "thread-stall",
                json_pack("{s:s, s:o, s:s}", "target", "all", "duration",
                          sketch_duration(ms), "longest",
                          longest[(p->turn + i) % ARRAY_LEN(longest)])))
            return false;
    directed_append_blackout(p);
    return true;
}

const struct directed_trial directed_stalled_threads = {
    .name = "stalled-threads",
    .description = "single threads stall under heavy load",
    .traits = DIRECTED_EACH_WORKLOAD | DIRECTED_SHARED | DIRECTED_HEAVY,
    .weight = 1,
    .kind = "thread-stall",
    .plan = stalled_threads_plan,
};
