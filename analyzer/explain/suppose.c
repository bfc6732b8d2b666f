/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>

#include "analyzer/engines/search/search.h"
#include "analyzer/explain/suppose.h"

#define SPACE_BYTES_MAX ((size_t)256 << 20)
#define STEPS_REMEMBERED (1u << 20)

void
suppose_init(struct suppose *s, const struct problem *p)
{
    assert(p->calls->model->step != NULL);
    s->memory = (struct budget){.memory_bytes = SPACE_BYTES_MAX};
    bool room = space_init(&s->space, p, &s->memory);

    assert(room);
    s->space.steps_max = STEPS_REMEMBERED;
}

void
suppose_release(struct suppose *s)
{
    space_release(&s->space);
}

/* Whatever follows the last answer to a firm call is explained. */
static uint32_t
suppose_end(const struct problem *p, const uint8_t *role, uint32_t end)
{
    uint32_t last = 0;

    for (uint32_t i = 0; i < p->count; i++)
        if (role[i] == SUPPOSED_FIRM &&
            p->calls->complete[problem_call(p, i)] > last)
            last = p->calls->complete[problem_call(p, i)];
    return last < end ? last : end;
}

enum verdict
suppose_decide(struct suppose *s, const uint8_t *role, uint32_t end,
               struct budget *b, uint32_t **ret_order, uint32_t *ret_count)
{
    const struct problem *p = s->space.p;
    enum search_status status = SEARCH_MEMORY;
    struct window w;

    assert(end != CALL_OPEN);
    if (window_suppose(&w, p, role, suppose_end(p, role, end), b))
        status = search_supposed(&w, &s->space, b, ret_order, ret_count);
    window_release(&w, b);
    if (status == SEARCH_MEMORY) { /* the next question may need less */
        suppose_release(s);
        suppose_init(s, p);
    }
    return status == SEARCH_VALID     ? VERDICT_VALID
           : status == SEARCH_INVALID ? VERDICT_INVALID
                                      : VERDICT_UNKNOWN;
}
