/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>

#include "analyzer/obligations.h"
#include "base/schema.h"

#define SCHEMA_OF struct obligations
const struct schema obligations_schema =
    SCHEMA(MEMBER_SPARSE(met), MEMBER_SPARSE(broken), MEMBER_SPARSE(excused));
#undef SCHEMA_OF

struct obligations
obligations_load(const json_t *item)
{
    struct obligations o = {0};

    schema_load(&obligations_schema, json_object_get(item, "obligations"), &o);
    return o;
}

void
obligations_add(struct obligations *sum, const struct obligations *more)
{
    sum->met += more->met;
    sum->broken += more->broken;
    sum->excused += more->excused;
}

bool
obligations_mostly_excused(const struct obligations *o)
{
    return o->excused > o->met + o->broken;
}

void
obligations_put(struct buf *out, const char *before,
                const struct obligations *o)
{
    if (o->broken == 0 && o->excused == 0)
        return;
    buf_printf(out, "%s%" PRId64 " met", before, o->met);
    if (o->broken > 0)
        buf_printf(out, ", %" PRId64 " broken", o->broken);
    if (o->excused > 0)
        buf_printf(out, ", %" PRId64 " excused", o->excused);
}

char *
obligations_explain(const struct obligations *o)
{
    return xasprintf("mostly excused (%" PRId64 " met, %" PRId64 " excused)",
                     o->met, o->excused);
}
