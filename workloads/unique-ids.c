/* SPDX-License-Identifier: Apache-2.0 */
/* Ids that are asked for, none of which may be given twice. */
#include "config.h"

#include "workloads/plain.h"

static const char *const unique_ids_actions[] = {"generate"};
static const int unique_ids_weights[] = {1};

static struct workload *
unique_ids_new(const json_t *params, uint64_t seed, unsigned client_count,
               struct error *err)
{
    struct plain *p = xcalloc(1, sizeof(*p));
    const struct plain_words words = {unique_ids_actions, unique_ids_weights,
                                      ARRAY_LEN(unique_ids_weights), NULL, 0};

    p->keys = 1;
    if (plain_begin(p, &workload_unique_ids_ops, &words, params, seed,
                    client_count, err) == 0)
        return &p->base;
    free(p);
    return NULL;
}

static void
unique_ids_next(struct workload *base, unsigned client, struct arena *a,
                struct workload_step *ret)
{
    (void)a;
    plain_mutation((struct plain *)base, client, "generate", ret);
}

static const char *const unique_ids_checkers[] = {"unique-ids", NULL};

const struct workload_ops workload_unique_ids_ops = {
    .name = "unique_ids",
    .description = "generated ids; checks that they are unique",
    .capability = "unique_ids",
    .model = "unique-ids",
    .checkers = unique_ids_checkers,
    .new_ = unique_ids_new,
    .setup = plain_no_setup,
    .next = unique_ids_next,
    .done = plain_done,
    .free = plain_free,
};
