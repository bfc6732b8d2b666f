/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "nemesis/fault/others.h"
#include "nemesis/fault/target.h"
#include "systems/interlock.h"

void
others_remove(struct others *o, struct fault *f)
{
    unsigned kept = 0;

    pthread_mutex_lock(&o->lock);
    for (unsigned i = 0; i < o->count; i++) {
        for (unsigned bit = 0; bit < OTHERS_HIDES_BITS; bit++)
            if (f->ops->hides >> bit & 1)
                o->list[i].hidden[bit] |= f->targets;
        if (o->list[i].number != f->listed)
            o->list[kept++] = o->list[i];
    }
    o->count = kept;
    f->listed = 0;
    pthread_mutex_unlock(&o->lock);
}

void
others_add(struct others *o, struct fault *f)
{
    pthread_mutex_lock(&o->lock);
    assert(o->count < OTHERS_MAX);
    f->listed = ++o->numbers;
    o->list[o->count++] = (struct other){
        .number = f->listed, .ops = f->ops, .targets = f->targets};
    pthread_mutex_unlock(&o->lock);
}

node_set
others_hide(const struct fault *f, unsigned what)
{
    struct others *o = f->world->others;
    node_set nodes = 0;

    if (o == NULL)
        return 0;
    if (what & (FAULT_HIDES_SERVICE | FAULT_HOLDS_DAEMON))
        nodes = interlock_fenced(f->world->cluster);
    if (what & ((1u << OTHERS_HIDES_BITS) - 1)) /* cannot be seen either */
        what |= FAULT_HIDES_GUEST;
    pthread_mutex_lock(&o->lock);
    for (const struct other *e = o->list; e < o->list + o->count; e++) {
        if (e->number != f->listed && (e->ops->hides & what) != 0)
            nodes |= e->targets;
        for (unsigned bit = 0; bit < OTHERS_HIDES_BITS; bit++)
            if (e->number == f->listed && (what >> bit & 1))
                nodes |= e->hidden[bit];
    }
    pthread_mutex_unlock(&o->lock);
    return nodes;
}

json_t *
others_begin_proof(const struct fault *f)
{
    struct others *o = f->world->others;
    json_t *all = NULL;

    if (o == NULL)
        return NULL;
    pthread_mutex_lock(&o->lock);
    for (struct other *e = o->list; e < o->list + o->count; e++) {
        node_set nodes = 0;

        if (e->number == f->listed) {
            memset(e->hidden, 0, sizeof(e->hidden));
            continue;
        }
        for (const struct other *kin = o->list; kin <= e; kin++)
            if (kin->ops == e->ops && kin->number != f->listed)
                nodes |= kin->targets;
        if (all == NULL)
            all = json_object();
        json_object_set_new(all, e->ops->name,
                            node_set_to_json(f->world->cluster, nodes));
    }
    pthread_mutex_unlock(&o->lock);
    return all;
}
