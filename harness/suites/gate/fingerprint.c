/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "harness/deployment/inventory.h"
#include "harness/suites/gate/fingerprint.h"

/* Writes what a bundle has of the system, and reads it as the ledger does. */
static const char *
fingerprint_take(const struct system *s, const char *below, struct arena *a)
{
    const char *dir = arena_printf(a, "%s/fingerprint", below);
    struct ledger_build b = {0};
    struct error ignored = {0}; /* the pool fails on such a disk, too */

    dir_remove(dir, &ignored);
    if (dir_make(dir, 0700, &ignored) < 0)
        return NULL;
    inventory_hash(s->params, dir);
    json_dump_file(s->params, arena_printf(a, "%s/system.json", dir), 0);
    ledger_build_read_inputs(&b, dir, a);
    dir_remove(dir, &ignored);
    if (b.parts[BUILD_DEFINITION] == NULL)
        return NULL;
    return arena_printf(a, "%s-%s", b.parts[BUILD_DEFINITION],
                        b.parts[BUILD_FILES] == NULL ? ""
                                                     : b.parts[BUILD_FILES]);
}

/* Sets the object's fingerprint. A change outdates the trials of the system
 * that the row tested; row 0 stands for any. */
static void
fingerprint_note(struct pool *pool, int64_t row, json_t *object,
                 const char *now)
{
    struct ledger_trial mark = {.purpose = PURPOSE_CALIBRATION,
                                .state = LEDGER_INTERRUPTED,
                                .started_ns = clock_wall_ns(),
                                .status = STATUS_INSUFFICIENT,
                                .build.parts[BUILD_DEFINITION] = now};

    for (size_t i = 0; i < pool->ledger.count; i++) {
        const struct ledger_trial *t = pool->ledger.trials[i];

        if (t->build.subject != NULL && (row == 0 || t->row == row))
            mark.build.subject = t->build.subject;
    }
    if (now != NULL && json_object_get(object, "fingerprint") != NULL &&
        !json_get_is(object, "fingerprint", now))
        pool_record(pool, &mark);
    json_object_set_new(object, "fingerprint", json_string(now));
}

void
fingerprint_check(const struct subject *s, struct pool *pool, json_t *state)
{
    CLEANUP(arena_release) struct arena a = {0};

    fingerprint_note(pool, 0, state,
                     fingerprint_take(s->system, pool->dir, &a));
}

void
fingerprint_warn(const json_t *object, const struct error *why)
{
    if (json_object_get(object, "fingerprint") != NULL)
        log_warning("gate", "cannot tell whether the system has changed: %s",
                    why->text);
}

void
fingerprint_check_rows(struct pool *pool, json_t *rows)
{
    CLEANUP(arena_release) struct arena a = {0};
    json_auto_t *taken = json_object(); /* by the system's parameters */
    json_t *row;
    size_t i;

    json_array_foreach (rows, i, row) {
        struct error why = {0};
        CLEANUP(system_free_p)
        struct system *s =
            target_load_system(json_get_text(row, "scenario"),
                               json_object_get(row, "definition"), &why);
        CLEANUP_FREE char *key = s == NULL ? NULL : json_dumps(s->params, 0);

        if (s == NULL)
            fingerprint_warn(row, &why);
        if (key == NULL)
            continue;
        if (json_object_get(taken, key) == NULL)
            json_object_set_new(
                taken, key, json_string(fingerprint_take(s, pool->dir, &a)));
        fingerprint_note(pool, json_get_int(row, "number"), row,
                         json_get_string(taken, key));
    }
}
