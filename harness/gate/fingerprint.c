/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/deployment/inventory.h"
#include "harness/gate/fingerprint.h"

/* Writes what a bundle has of the system, and reads it as the ledger does. */
static const char *
fingerprint_take(const struct subject *s, const char *below, struct arena *a)
{
    const char *dir = arena_printf(a, "%s/fingerprint", below);
    struct ledger_build b = {0};
    struct error ignored = {0}; /* the pool fails on such a disk, too */

    dir_remove(dir, &ignored);
    if (dir_make(dir, 0700, &ignored) < 0)
        return NULL;
    inventory_hash(s->system->params, dir);
    json_dump_file(s->system->params, arena_printf(a, "%s/system.json", dir),
                   0);
    ledger_build_read_inputs(&b, dir, a);
    dir_remove(dir, &ignored);
    if (b.parts[BUILD_DEFINITION] == NULL)
        return NULL;
    return arena_printf(a, "%s-%s", b.parts[BUILD_DEFINITION],
                        b.parts[BUILD_FILES] == NULL ? ""
                                                     : b.parts[BUILD_FILES]);
}

void
fingerprint_check(const struct subject *s, struct pool *pool, json_t *state)
{
    CLEANUP(arena_release) struct arena a = {0};
    const char *now = fingerprint_take(s, pool->dir, &a);
    struct ledger_trial mark = {.purpose = PURPOSE_CALIBRATION,
                                .state = LEDGER_INTERRUPTED,
                                .started_ns = clock_wall_ns(),
                                .status = STATUS_INSUFFICIENT,
                                .build.parts[BUILD_DEFINITION] = now};

    for (size_t i = 0; i < pool->ledger.count; i++)
        if (pool->ledger.trials[i]->build.subject != NULL)
            mark.build.subject = pool->ledger.trials[i]->build.subject;
    if (now != NULL && json_object_get(state, "fingerprint") != NULL &&
        !json_get_is(state, "fingerprint", now))
        pool_record(pool, &mark);
    json_object_set_new(state, "fingerprint", json_string(now));
}
