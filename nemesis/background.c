/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "base/json-get.h"
#include "devices/datafs/board.h"
#include "nemesis/background.h"

#define BACKGROUND_PAUSE_MIN_NS (150 * NS_PER_MS)

void
background_begin(struct background *b, const char *action, int64_t now_ns)
{
    *b = (struct background){.pauses = b->pauses ?: json_object(),
                             .routine_ns = b->routine_ns ?: now_ns,
                             .action = action,
                             .begun_ns = now_ns,
                             .pause_ns = json_get_int(b->pauses, action)};
}

static void
background_look(struct background *b, const struct cluster *c)
{
    int64_t last_ns = 0;

    for (unsigned i = 0; i < c->node_count; i++) {
        int64_t ns =
            board_last_use_ns(c->nodes[i].endpoint.directory, b->routine_ns);

        last_ns = MAX(last_ns, ns);
    }
    if (last_ns < b->begun_ns)
        return;
    if (last_ns > b->returned_ns)
        b->pause_ns = MAX(b->pause_ns, BACKGROUND_PAUSE_MIN_NS);
    if (b->used_ns != 0)
        b->pause_ns =
            MAX(b->pause_ns, last_ns - MAX(b->used_ns, b->returned_ns));
    b->used_ns = last_ns;
}

bool
background_is_over(struct background *b, const struct cluster *c, bool thorough,
                   int64_t now_ns)
{
    int64_t idle_ns = BACKGROUND_IDLE_NS;
    bool is_due;

    if (b->action == NULL)
        return true;
    b->returned_ns = b->returned_ns ?: now_ns;
    background_look(b, c);
    is_due = b->pause_ns > 0 && b->used_ns == 0;
    if (!thorough && !is_due && json_object_get(b->pauses, b->action) != NULL)
        idle_ns = MIN(idle_ns, 2 * b->pause_ns);
    if (now_ns - b->returned_ns >= BACKGROUND_MAX_NS) {
        b->routine_ns = now_ns;
        b->pause_ns = 0;
    } else if (now_ns - MAX(b->used_ns, b->returned_ns) < idle_ns) {
        return false;
    }
    json_object_set_new(b->pauses, TAKE(b->action), json_integer(b->pause_ns));
    return true;
}

void
background_release(struct background *b)
{
    json_decref(b->pauses);
}
