/* SPDX-License-Identifier: Apache-2.0 */
/* Repeats the failing drafts of an earlier hunt, and those of optional checks
 * without their option. */
#include "config.h"

#include "harness/suites/hunt/sources/source.h"

static struct draft *
retry_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    struct draft *draft = NULL;

    while (draft == NULL && h->retries.count > 0) {
        CLEANUP_DRAFT struct draft *old = drafts_shift(&h->retries);

        draft = swarm_adopt(&h->swarm, old);
    }
    return draft;
}

static void
retry_release(struct hunt *h, void *state)
{
    drafts_release(&h->retries);
}

const struct source source_retry = {
    .name = "retry",
    .next = retry_next,
    .release = retry_release,
};
