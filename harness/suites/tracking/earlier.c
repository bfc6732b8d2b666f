/* SPDX-License-Identifier: Apache-2.0 */
/* Records the gates and hunts that did not record themselves. */
#include "config.h"

#include <string.h>

#include "artifacts/hunt/report.h"
#include "base/file.h"
#include "base/json-get.h"
#include "harness/suites/tracking/collect.h"
#include "harness/suites/tracking/leftovers.h"

static void
earlier_add_entry(json_t *entries, json_t *signatures, const char *link)
{
    json_array_append_new(entries,
                          json_pack("{s:O, s:s, s:b}", "signature", signatures,
                                    "link", link, "exact", true));
}

/* Returns the known findings that it had, as far as its state tells. */
static json_t *
earlier_known(struct night_store *store, const struct night_source *s)
{
    const struct night *old = night_store_find_directory(store, s->dir);
    json_t *entries, *finding;
    size_t i;

    if (old != NULL)
        return json_incref(night_store_get_file(store, old->known))
                   ?: json_array();
    entries = json_array();
    json_array_foreach (json_object_get(s->hunt, "findings"), i, finding)
        earlier_add_entry(entries, json_object_get(finding, "signatures"),
                          json_get_string(finding, "known"));
    if (s->gate != NULL)
        FOR_EACH (f, s->gate->findings) {
            json_auto_t *signature = json_string(f->signature);

            if (f->state >= FINDING_KNOWN)
                earlier_add_entry(entries, signature, f->link);
        }
    return entries;
}

static void
earlier_record(struct night_store *store, const char *dir,
               struct gate_state *gate, const json_t *hunt)
{
    CLEANUP(pool_release) struct pool pool = {.lock_fd = -1};
    CLEANUP(known_release) struct known known = {0};
    CLEANUP_FREE char *path = xasprintf("%s/" LEDGER_FILE, dir);
    struct ledger *l = &pool.ledger;
    const struct night_source source = {
        .dir = dir, .gate = gate, .hunt = hunt, .ledger = l, .known = &known};
    CLEANUP(night_free_p) struct night *n = NULL;
    const struct night *old;
    bool unsettled = false;
    size_t len = 0;
    CLEANUP_FREE char *text =
        file_read(path, SIZE_MAX / 2, &len, &(struct error){0});

    ledger_scan(l, text, len);
    if (gate != NULL)
        gate_import(dir, gate, &pool);
    for (size_t i = 0; i < l->count; i++)
        unsettled |= l->trials[i]->state == LEDGER_STARTED;
    leftovers_settle(dir, l);
    if (known_from_json(&known, earlier_known(store, &source), "", 0,
                        &(struct error){0}) < 0)
        known_release(&known);
    n = collect_night(store, &source);
    old = night_store_find(store, n->directory, n->seed);
    if (old != NULL && (n->runs.count < old->runs.count ||
                        (int64_t)len + old->unsettled <= old->ledger_bytes))
        return;
    n->ledger_bytes = (int64_t)len;
    n->unsettled = unsettled;
    night_store_put(store, TAKE(n));
}

static void
earlier_add_directory(struct night_store *store, const char *dir)
{
    CLEANUP_FREE char *gate_file = xasprintf("%s/" GATE_FILE, dir);
    CLEANUP_FREE char *hunt_file = xasprintf("%s/" HUNT_FILE, dir);
    json_auto_t *hunt = json_load_file(hunt_file, 0, NULL);
    CLEANUP(gate_state_free_p)
    struct gate_state *gate = gate_state_load(dir, &(struct error){0});

    if (json_is_string(json_get_path(hunt, "options", "bug")))
        return;
    if (gate != NULL || hunt != NULL)
        earlier_record(store, dir, gate, gate == NULL ? hunt : NULL);
    else if (path_exists(gate_file) || path_exists(hunt_file))
        strings_add(&store->damaged,
                    path_exists(gate_file) ? gate_file : hunt_file);
}

void
collect_output(struct night_store *store, const char *output, const char *own)
{
    /* A gate leaves the trials of its hunt to the hunt's night. */
    static const char *const patterns[] = {HUNT_KIND "/*", "gates/*"};
    CLEANUP(counts_release) struct counts bytes = {0};
    CLEANUP_FREE char *real = own == NULL ? NULL : realpath(own, NULL);

    night_store_read(store, output);
    FOR_EACH (stored, store->nights)
        DICT_PUT(bytes, stored->night->directory)->value =
            stored->night->ledger_bytes + !stored->night->unsettled;
    for (size_t k = 0; k < ARRAY_LEN(patterns); k++) {
        CLEANUP(globfree) glob_t found;

        dir_glob(output, patterns[k], &found);
        for (size_t i = 0; i < found.gl_pathc; i++) {
            const char *dir = found.gl_pathv[i];

            if (!string_is(basename(dir), basename(real ?: "")) &&
                collect_ledger_bytes(dir) >= counts_get(&bytes, basename(dir)))
                earlier_add_directory(store, dir);
        }
    }
}
