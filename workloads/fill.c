/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <sys/param.h>

#include "systems/functions.h"
#include "workloads/fill.h"
#include "workloads/plain.h"

#define FILL_CHANGING_SHARE 4
/* A prime above FILL_OBJECTS_MAX, so that its multiples reach each key in turn.
 */
#define FILL_STRIDE UINT64_C(2654435761)
/* A restart can repair damage in memory, so reads follow the last changes. */
#define FILL_READ_PERCENT 40
#define FILL_RECENT_CHANGES 128
#define FILL_DELETE_PERCENT 15

static const struct fill_ops *
fill_ops_of(const struct fill *f)
{
    return f->plain->base.ops->fill;
}

static int64_t
fill_key_count(const struct fill *f)
{
    return howmany(f->created, fill_ops_of(f)->objects_per_key);
}

static int64_t
fill_key_name(const struct fill *f, const struct fill_key *k)
{
    return f->plain->first_key + FILL_FIRST_KEY + (k - f->keys);
}

struct fill *
fill_new(struct plain *p, int64_t objects, int64_t limit_ns)
{
    struct fill *f =
        xcalloc(1, sizeof(*f) + (size_t)objects * sizeof(*f->keys));

    f->plain = p;
    f->wanted = objects;
    f->limit_ns = limit_ns;
    return f;
}

static void
fill_write(struct fill *f, unsigned client, struct fill_key *k, struct arena *a,
           struct workload_step *ret)
{
    fill_ops_of(f)->write(f->plain, client, fill_key_name(f, k), ++k->writes, a,
                          ret);
}

int64_t
fill_create(struct fill *f, unsigned client, struct arena *a,
            struct workload_step *ret)
{
    if (f->created == f->wanted)
        return -1;
    fill_write(f, client,
               &f->keys[f->created / fill_ops_of(f)->objects_per_key], a, ret);
    return f->created++;
}

void
fill_confirm(struct fill *f, int64_t object)
{
    f->keys[object / fill_ops_of(f)->objects_per_key].stored = true;
    f->stored++;
}

/* Returns the key of the n-th change. A system may not serve one that it has
 * refused. */
static struct fill_key *
fill_changing_key(struct fill *f, uint64_t n)
{
    uint64_t count = (uint64_t)fill_key_count(f);
    uint64_t at = n * FILL_STRIDE % howmany(count, FILL_CHANGING_SHARE) *
                  FILL_CHANGING_SHARE;

    while (!f->keys[at].stored)
        at = (at + 1) % count;
    return &f->keys[at];
}

static void
fill_change(struct fill *f, unsigned client, struct fill_key *k,
            struct arena *a, struct workload_step *ret)
{
    struct plain *p = f->plain;

    if (p->base.deletes &&
        json_object_get(functions_of(p->base.ops->capability), "delete") !=
            NULL &&
        !workload_omits(&p->base, "delete") &&
        rng_below(&p->clients[client].rng, 100) < FILL_DELETE_PERCENT) {
        plain_mutation(p, client, "delete", ret);
        fields_set_int(a, &ret->op.args, "key", fill_key_name(f, k));
    } else {
        fill_write(f, client, k, a, ret);
    }
    ret->races = false; /* evenly spread writes meet more of an action */
    k->changed = true;
}

bool
fill_next(struct fill *f, unsigned client, struct arena *a,
          struct workload_step *ret)
{
    struct fill_key *k;
    struct rng *rng;

    if (f == NULL || f->stored == 0)
        return false;
    if (!f->answered[client])
        f->due[client] = NULL;
    f->answered[client] = false;
    if (f->due[client] != NULL) {
        fill_change(f, client, TAKE(f->due[client]), a, ret);
        return true;
    }
    rng = &f->plain->clients[client].rng;
    if (workload_role(&f->plain->base, client, f->plain->client_count) ==
            WORKLOAD_READER ||
        rng_below(rng, 100) < FILL_READ_PERCENT)
        k = fill_changing_key(
            f, f->changes -
                   rng_below(rng, MIN(f->changes + 1, FILL_RECENT_CHANGES)));
    else
        k = f->due[client] = fill_changing_key(f, ++f->changes);
    fill_ops_of(f)->read(fill_key_name(f, k), a, ret);
    return true;
}

int64_t
fill_sweep_key(const struct fill *f, int64_t key)
{
    for (int64_t at = key - FILL_FIRST_KEY; f != NULL && at < fill_key_count(f);
         at++)
        if (f->verified ? f->keys[at].changed : f->keys[at].stored)
            return FILL_FIRST_KEY + at;
    return -1;
}
