/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>

#include "nemesis/fault/others.h"
#include "nemesis/fault/target.h"

void
others_remove(struct others *o, const struct fault *f)
{
    for (unsigned i = 0; i < o->count; i++) {
        if (o->list[i].ops != f->ops)
            continue;
        o->list[i] = o->list[--o->count];
        return;
    }
}

void
others_add(struct others *o, const struct fault *f)
{
    others_remove(o, f);
    assert(o->count < OTHERS_MAX);
    o->list[o->count].ops = f->ops;
    o->list[o->count++].targets = f->targets;
}

node_set
others_hide(const struct fault *f, unsigned what)
{
    const struct others *o = f->world->others;
    node_set nodes = 0;

    if (what != FAULT_HOLDS_DAEMON) /* which cannot be seen either */
        what |= FAULT_HIDES_GUEST;
    for (unsigned i = 0; o != NULL && i < o->count; i++)
        if (o->list[i].ops != f->ops && (o->list[i].ops->hides & what) != 0)
            nodes |= o->list[i].targets;
    return nodes;
}

json_t *
others_to_json(const struct fault *f)
{
    const struct others *o = f->world->others;
    json_t *all = NULL;

    for (unsigned i = 0; o != NULL && i < o->count; i++) {
        if (o->list[i].ops == f->ops)
            continue;
        if (all == NULL)
            all = json_object();
        json_object_set_new(
            all, o->list[i].ops->name,
            node_set_to_json(f->world->cluster, o->list[i].targets));
    }
    return all;
}
