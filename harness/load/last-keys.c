/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A power cut loses the newest writes, and the next write to the same key hides
 * that. So the first clients that get a response after a cut read the keys that
 * were written last. They send nothing extra while the system is down, which
 * would delay their writes and so lengthen the measured outage.
 */
#include "config.h"

#include <string.h>

#include "harness/load/load-internal.h"

/* Moves the key to the end. */
static void
last_keys_add(struct key_list *list, int64_t key)
{
    unsigned at = 0;

    while (at < list->count && list->keys[at] != key)
        at++;
    if (at == LAST_KEYS_MAX)
        at = 0;
    list->count += at == list->count;
    memmove(&list->keys[at], &list->keys[at + 1],
            (list->count - at - 1) * sizeof(key));
    list->keys[list->count - 1] = key;
}

static bool
last_keys_take(struct load *l, int64_t *ret)
{
    struct key_list *due = &l->last_keys.due;
    bool any;

    pthread_mutex_lock(&l->lock);
    any = due->count > 0;
    if (any)
        *ret = due->keys[--due->count];
    pthread_mutex_unlock(&l->lock);
    return any;
}

void
last_keys_step(const struct delivery *p)
{
    struct load_client *c = p->by;
    struct load *l = c->load;
    struct last_keys *k = &l->last_keys;
    int64_t key;

    if (l->o.faults == NULL || l->o.workload->ops->key_read == NULL)
        return;
    pthread_mutex_lock(&l->lock);
    if (k->power_cuts != l->o.faults->power_cuts) {
        k->power_cuts = l->o.faults->power_cuts;
        k->due = k->written;
    }
    if (p->op->mutation && fields_int(&p->op->args, "key", &key))
        last_keys_add(&k->written, key);
    pthread_mutex_unlock(&l->lock);
    while (!load_over(l) && last_keys_take(l, &key)) {
        struct operation write = {0};

        fields_set_int(&c->arena, &write.args, "key", key);
        if (!late_read_key(c, &write, load_first_node(c, ROUTE_PRIMARY)))
            break;
    }
}
