/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The work that an action leaves running when it returns, as BGREWRITEAOF does.
 *
 * On local nodes it shows in classes of file operations that no node had before
 * the first action. It is over when those have been idle for a while: for
 * BACKGROUND_IDLE_NS after an action's first run. Later runs wait as long for
 * the work to begin, and then for twice its longest pause. Without files, only
 * that time passes.
 *
 * Threads: one. All times are monotonic.
 */
#ifndef ORDEAL_NEMESIS_BACKGROUND_H
#define ORDEAL_NEMESIS_BACKGROUND_H

#include "nemesis/fault/fault.h"

#define BACKGROUND_IDLE_NS (2 * NS_PER_S)
/* Operations that go on for longer count as those of the load. */
#define BACKGROUND_MAX_NS (10 * NS_PER_S)

/* Zero is its initial state. */
struct background {
    json_t *pauses;     /* {action: ns}, of those whose work was awaited */
    int64_t routine_ns; /* older classes are those of the load */
    const char *action; /* borrowed; NULL: none is awaited */
    int64_t begun_ns, returned_ns, used_ns; /* of this run; 0: not yet */
    int64_t pause_ns; /* 0: it has used no file after its return */
};

void background_begin(struct background *b, const char *action, int64_t now_ns);

/* Call it often, from the action's return on. With 'thorough', it waits as long
 * as after a first run. */
bool background_is_over(struct background *b, const struct cluster *c,
                        bool thorough, int64_t now_ns);

void background_release(struct background *b);

#endif
