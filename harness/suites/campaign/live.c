/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "artifacts/bundle.h"
#include "artifacts/phases.h"
#include "base/log.h"
#include "base/text/terminal.h"
#include "harness/suites/campaign/live.h"

#define LIVE_REDRAW_NS (250 * NS_PER_MS)

static void
gate_live_clear(struct gate_live *live)
{
    for (; live->drawn > 0; live->drawn--)
        terminal_control("\r\033[A\033[2K");
}

void
gate_live_say(struct gate_live *live, char *text)
{
    gate_live_clear(live);
    if (!live->quiet)
        terminal_print(stderr, text, 4);
    free(text);
}

static void
gate_live_log(void *live, enum log_level level, const char *line)
{
    (void)level;
    gate_live_say(live, xasprintf("%s\n", line));
}

void
gate_live_begin(struct gate_live *live, bool quiet)
{
    *live = (struct gate_live){.quiet = quiet,
                               .terminal = !quiet && isatty(STDERR_FILENO)};
    if (live->terminal)
        log_set_sink(gate_live_log, live);
}

void
gate_live_draw(struct gate_live *live, const struct pool *pool,
               const char *last)
{
    int64_t now_ns = pool_now_ns(pool);
    CLEANUP_FREE char *cut =
        terminal_cut(last, terminal_columns(STDERR_FILENO));

    if (!live->terminal || now_ns < live->drawn_ns + LIVE_REDRAW_NS)
        return;
    gate_live_clear(live);
    live->drawn_ns = now_ns;
    for (unsigned i = 0; i < LANES_MAX; i++) {
        const struct lane *lane = &pool->lanes[i];
        CLEANUP_FREE char *phase = NULL;

        if (lane->trial == NULL)
            continue;
        if (lane->bundle != NULL)
            bundle_state(lane->bundle, &phase);
        fprintf(stderr,
                "lane %u  %3.0" PRId64 " %-41.41s %-16.16s %5" PRId64 " s\n",
                i + 1, lane->trial->row,
                lane->trial->repeats != NULL ? "a run in doubt, again"
                : live->label == NULL        ? ""
                                             : live->label(lane->ctx),
                phase_label(phase ?: ""),
                (now_ns - lane->started_ns) / NS_PER_S);
        live->drawn++;
    }
    fprintf(stderr, "%.*s\n", (int)strcspn(cut, "\n"), cut);
    live->drawn++;
}

void
gate_live_end(struct gate_live *live)
{
    gate_live_clear(live);
    log_set_sink(NULL, NULL);
}
