/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "analyzer/table/notes.h"
#include "base/compare.h"

const struct remark *
notes_next(const struct table *t, const char *const *names,
           const struct remark *after)
{
    for (size_t i = after == NULL ? 0 : (size_t)(after - t->remarks) + 1;
         i < t->remark_count; i++)
        for (const char *const *name = names; *name != NULL; name++)
            if (remark_is_note(&t->remarks[i], *name))
                return &t->remarks[i];
    return NULL;
}

const struct remark *
notes_at(const struct table *t, int64_t event)
{
    uint32_t at = LOWER_BOUND(t->remark_count, i, t->remarks[i].event < event);

    return at < t->remark_count && t->remarks[at].event == event
               ? &t->remarks[at]
               : NULL;
}

uint32_t
notes_load_event(const struct table *t)
{
    FOR_EACH_NOTE (r, t, "phase")
        if (strcmp(fields_text(&r->fields, "name"), "load") == 0)
            return r->event;
    return 0;
}
