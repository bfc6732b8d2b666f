/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Holds a thread at each function in turn, and pairs that with a fault. The
 * functions are those that earlier trials ran under load.
 *
 * Each pairing has a queue. Sites with the fewest turns come first; among them
 * changed code, then what only the primary runs, then what only faults bring
 * about. Libraries that have nothing to do with replication come last. The next
 * hunt inherits the turns, and a function that has changed loses its own.
 */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "base/crc32c.h"
#include "base/file.h"
#include "base/json-get.h"
#include "devices/tracer/record.h"
#include "harness/suites/hunt/sources/source.h"
#include "harness/suites/hunt/swarm-internal.h"

/* {"functions": {NAME: FINGERPRINT}, "turns": {"PAIRING UNLOCK NAME": N}} */
#define HOLDS_FILE "holds.json"
#define HOLDS_STALL "thread-stall"

constexpr int64_t HOLDS_WARM_UP_MS = 1000;
constexpr int64_t HOLDS_RESERVE_MS = 3000;
constexpr int64_t HOLDS_ACTIVE_MS =
    20000; /* of a trial, unless one site needs more */
constexpr size_t HOLDS_SITES_MAX = 8; /* of a trial */
/* A race needs many short holds, since the next requests must be the right
 * ones. */
constexpr int64_t HOLDS_RACE_MS = 2500;
constexpr int HOLDS_RACE_COUNT = 12;
constexpr size_t HOLDS_SOURCE_BYTES_MAX = 8 << 20;

enum pairing : uint8_t {
    /* The node is cut off, and its thread goes on after a failover. */
    PAIRING_DEPOSE,
    PAIRING_RACE, /* other threads overtake it */
    PAIRING_CRASH,
};

static const char *const pairing_names[] = {"depose", "race", "crash"};

/* Crashes at functions find little that the crash walk does not. */
static const enum pairing pairing_cycle[] = {
    PAIRING_DEPOSE, PAIRING_RACE, PAIRING_DEPOSE, PAIRING_RACE, PAIRING_CRASH};

enum site_rank : uint8_t {
    RANK_CHANGED,
    RANK_PRIMARY,
    RANK_RARE,
    RANK_COMMON,
    RANK_LIBRARY, /* added to the others */
};

struct site {
    const struct function *function;
    uint8_t flags;
    unsigned unlock; /* 0: its entry */
    int64_t turns;
    unsigned rank;
    uint32_t lot; /* orders equals, and divides them among parts */
};

struct sites {
    struct site *items;
    size_t count;
};

struct holds {
    json_t *fingerprints, *turns;
    struct counts changed; /* 1 or 0 for each function that was compared */
    bool inherits;
    unsigned trials;
};

/* ---- what earlier hunts have tried ---- */

static bool
holds_load(struct holds *s, const char *dir)
{
    CLEANUP_FREE char *path = xasprintf("%s/" HOLDS_FILE, dir);
    json_auto_t *saved = json_load_file(path, 0, NULL);
    const char *key;
    json_t *count;

    s->fingerprints = s->fingerprints ?: json_object();
    s->turns = s->turns ?: json_object();
    json_object_update(s->fingerprints, json_object_get(saved, "functions"));
    json_object_foreach (json_object_get(saved, "turns"), key, count)
        if (json_integer_value(count) > json_get_int(s->turns, key))
            json_object_set(s->turns, key, count);
    return saved != NULL;
}

static void
holds_save(struct hunt *h, const struct holds *s)
{
    json_auto_t *all = json_pack("{s:O, s:O}", "functions", s->fingerprints,
                                 "turns", s->turns);
    CLEANUP_FREE char *text = json_dumps(all, JSON_COMPACT);

    hunt_write(h, HOLDS_FILE, text);
}

static void
holds_open(struct hunt *h, void *state)
{
    struct holds *s = state;
    CLEANUP_FREE char *earlier =
        xasprintf("%s/../%s", h->pool.dir, h->state.continues ?: "");

    s->inherits = holds_load(s, h->pool.dir);
    if (s->inherits || h->state.continues == NULL)
        return;
    s->inherits = holds_load(s, earlier);
    if (s->inherits)
        holds_save(h, s);
}

static void
holds_join(struct hunt *all, void *state, const struct source_part *p)
{
    if (holds_load(state, p->dir))
        holds_save(all, state);
}

static void
holds_release(struct hunt *h, void *state)
{
    struct holds *s = state;

    json_decref(s->fingerprints);
    json_decref(s->turns);
    counts_release(&s->changed);
}

static char *
holds_name_turn(enum pairing pairing, const struct function *f, unsigned unlock)
{
    return xasprintf("%s %u %s", pairing_names[pairing], unlock, f->name);
}

/* Machine code changes with each link. So the size stands for it, and the
 * source up to the next closing brace in the first column, if this host has it.
 */
static int64_t
holds_fingerprint(const struct function *f)
{
    CLEANUP_FREE char *text =
        file_read(f->file, HOLDS_SOURCE_BYTES_MAX, NULL, &(struct error){0});
    const char *at = text, *end;

    for (uint32_t line = 1; at != NULL && line < f->line; line++)
        at = (end = strchr(at, '\n')) == NULL ? NULL : end + 1;
    if (at == NULL)
        return (int64_t)f->size;
    end = strstr(at, "\n}");
    return crc32c((uint32_t)f->size, at,
                  end == NULL ? strlen(at) : (size_t)(end - at));
}

/* Instances of a template share a name, and only the first is compared. */
static bool
holds_has_changed(struct holds *s, const struct function *f)
{
    int64_t now;
    bool changed;

    if (DICT_GET(s->changed, f->name) != NULL)
        return counts_get(&s->changed, f->name) != 0;
    now = holds_fingerprint(f);
    changed = s->inherits && now != json_get_int(s->fingerprints, f->name);
    counts_add(&s->changed, f->name, changed);
    json_object_set_new(s->fingerprints, f->name, json_integer(now));
    for (size_t i = 0; changed && i < ARRAY_LEN(pairing_names); i++)
        for (unsigned unlock = 0; unlock <= f->unlock_count; unlock++) {
            CLEANUP_FREE char *key = holds_name_turn(i, f, unlock);

            json_object_del(s->turns, key);
        }
    return changed;
}

/* ---- the queue ---- */

static unsigned
holds_rank(struct holds *s, const struct function *f, uint8_t flags)
{
    bool replicates =
        f->origin == FUNCTION_OWN || ((strcasestr(f->unit, "raft") != NULL ||
                                       strcasestr(f->unit, "paxos") != NULL) &&
                                      strstr(f->file, ".pb.") == NULL);
    enum site_rank rank = holds_has_changed(s, f)         ? RANK_CHANGED
                          : (flags & FUNCTION_ON_BACKUP)  ? RANK_COMMON
                          : (flags & FUNCTION_ON_PRIMARY) ? RANK_PRIMARY
                                                          : RANK_RARE;

    return rank + (replicates ? 0 : RANK_LIBRARY);
}

/* A library gets its turn after two turns of all else. */
static int
holds_compare(const void *pa, const void *pb)
{
    const struct site *a = pa, *b = pb;
    int64_t x = a->turns + 2 * (a->rank >= RANK_LIBRARY);
    int64_t y = b->turns + 2 * (b->rank >= RANK_LIBRARY);

    return (x > y) - (x < y)
               ?: (int)a->rank - (int)b->rank
               ?: (a->unlock == 0) - (b->unlock == 0)
               ?: (a->lot > b->lot) - (a->lot < b->lot);
}

static void
holds_add_sites(const struct hunt *h, struct holds *s, enum pairing pairing,
                const struct function *f, uint8_t flags, struct sites *all)
{
    unsigned rank = holds_rank(s, f, flags);
    unsigned unlocks = pairing == PAIRING_RACE ? f->unlock_count : 0;

    all->items =
        xrealloc(all->items, (all->count + unlocks + 1) * sizeof(*all->items));
    for (unsigned unlock = 0; unlock <= unlocks; unlock++) {
        CLEANUP_FREE char *key = holds_name_turn(pairing, f, unlock);
        uint32_t lot = crc32c(0, key, strlen(key));

        if (part_owns(&h->state.part, lot))
            all->items[all->count++] = (struct site){
                f, flags, unlock, json_get_int(s->turns, key), rank, lot};
    }
}

/* A scenario is UTF-8, and a long name may be cut within a character. */
static bool
holds_can_name(const struct function *f)
{
    json_auto_t *both = json_pack("[s, s]", f->name, f->file);

    return both != NULL && f->name[0] != '\0';
}

static struct sites
holds_list_sites(const struct hunt *h, struct holds *s,
                 const struct function_record *r, enum pairing pairing)
{
    CLEANUP(counts_release) struct counts names = {0};
    struct sites all = {0};

    FOR_EACH (p, r->programs)
        for (size_t i = 0; i < p->table.count; i++)
            counts_add(&names, p->table.items[i].name, 1);
    FOR_EACH (p, r->programs)
        for (size_t i = 0; i < p->table.count; i++) {
            const struct function *f = &p->table.items[i];
            uint8_t flags = p->flags[i] & FUNCTION_RAN;
            int64_t count = counts_get(&names, f->name);

            if (f->origin == FUNCTION_STANDARD ||
                count > (int64_t)HOLDS_SITES_MAX || count == 0 ||
                !holds_can_name(f) ||
                ((flags & (FUNCTION_ON_PRIMARY | FUNCTION_ON_BACKUP)) == 0 &&
                 flags != FUNCTION_AFTER_FAULT))
                continue;
            counts_add(&names, f->name, -count);
            holds_add_sites(h, s, pairing, f, flags, &all);
        }
    if (all.count > 0)
        qsort(all.items, all.count, sizeof(*all.items), holds_compare);
    return all;
}

/* ---- the trial ---- */

/* Returns the kind of fault that the pairing adds, or NULL if it has none. */
static const struct kind *
holds_find_kind(const struct hunt *h, enum pairing pairing)
{
    const struct kinds *k = &h->swarm.kinds;

    if (pairing == PAIRING_CRASH)
        return kinds_strongest_crash(k);
    if (pairing == PAIRING_RACE || kinds_get(k, HOLDS_STALL) == NULL)
        return kinds_get(k, HOLDS_STALL);
    if (h->subject.target.node_count == 1)
        return NULL;
    return kinds_get(k, "hold") ?: kinds_get(k, "isolate");
}

static json_t *
holds_make_trigger(const struct hunt *h, const struct site *site)
{
    const struct function *f = site->function;
    json_t *on = json_pack("{s:s}", "function", f->name);

    if (site->unlock > 0)
        json_object_set_new(on, "unlock", json_integer(site->unlock));
    if (f->file[0] != '\0')
        json_object_set_new(
            on, "defined_in",
            json_sprintf("%s:%" PRIu32, basename(f->file), f->line));
    if ((site->flags & FUNCTION_ON_PRIMARY) &&
        h->subject.system->status != NULL && h->subject.target.node_count > 1)
        json_object_set_new(on, "node", json_string("primary"));
    return on;
}

static bool
holds_add_fault(struct hunt *h, struct draft *draft, const char *kind,
                const json_t *on, int64_t at_ms, int64_t ms)
{
    json_t *keys =
        json_pack("{s:s, s:o, s:o, s:o*}", "target",
                  on == NULL ? "one" : "event", "at", sketch_duration(at_ms),
                  "duration", sketch_duration(ms), "on", json_deep_copy(on));

    if (strcmp(kind, "hold") == 0)
        json_object_update_new(keys, json_pack("{s:s, s:s, s:s}", "direction",
                                               "both", "connections", "all",
                                               "frames", "all"));
    return swarm_add_fault(&h->swarm, draft, kind, keys, &h->rng);
}

static int64_t
holds_measure_ms(const struct calibration *c, enum pairing pairing)
{
    return pairing == PAIRING_RACE
               ? HOLDS_RACE_MS
               : calibration_period_ns(c, pairing == PAIRING_CRASH
                                              ? 0
                                              : calibration_hold_ns(c) +
                                                    c->scale_ns) /
                     NS_PER_MS;
}

static bool
holds_add_site(struct hunt *h, struct draft *draft, enum pairing pairing,
               const struct site *site, int64_t at_ms)
{
    const struct calibration *c = &h->swarm.calibration;
    const char *kind = holds_find_kind(h, pairing)->name;
    int64_t cut_ms = calibration_hold_ns(c) / NS_PER_MS;
    json_auto_t *on = holds_make_trigger(h, site);
    bool added;

    if (pairing == PAIRING_RACE) {
        json_object_update_new(on, json_pack("{s:i, s:s}", "limit",
                                             HOLDS_RACE_COUNT, "cooldown",
                                             "200ms"));
        added = holds_add_fault(h, draft, kind, on, at_ms, 50);
    } else if (pairing == PAIRING_CRASH) {
        added = holds_add_fault(h, draft, kind, on, at_ms, 10);
    } else {
        /* The thread goes on when its node has heard of the new primary. */
        added = holds_add_fault(h, draft, HOLDS_STALL, on, at_ms,
                                cut_ms + c->scale_ns / NS_PER_MS) &&
                holds_add_fault(h, draft, kind, on, at_ms, cut_ms);
    }
    if (added && site->flags == FUNCTION_AFTER_FAULT)
        holds_add_fault(h, draft, "kill", NULL, at_ms, 10);
    return added;
}

static struct draft *
holds_draw(struct hunt *h, struct holds *s, enum pairing pairing,
           const struct sites *sites, int64_t window_max_ms)
{
    CLEANUP(setting_release) struct setting set = {0};
    int64_t site_ms = holds_measure_ms(&h->swarm.calibration, pairing);
    int64_t at_ms = HOLDS_WARM_UP_MS;
    CLEANUP_DRAFT struct draft *draft =
        swarm_draw_setting(&h->swarm, &set,
                           SWARM_DEFAULTS | SWARM_SHARED |
                               (pairing == PAIRING_RACE ? SWARM_HEAVY : 0),
                           &h->rng);

    draft_set_window(draft, HOLDS_ACTIVE_MS + 2 * site_ms + HOLDS_RESERVE_MS);
    for (size_t i = 0;
         i < sites->count && i < HOLDS_SITES_MAX && at_ms < HOLDS_ACTIVE_MS &&
         at_ms + site_ms + HOLDS_RESERVE_MS <= window_max_ms;
         i++) {
        const struct site *site = &sites->items[i];
        CLEANUP_FREE char *key =
            holds_name_turn(pairing, site->function, site->unlock);

        if (!holds_add_site(h, draft, pairing, site, at_ms))
            continue;
        json_object_set_new(s->turns, key, json_integer(site->turns + 1));
        at_ms += site_ms;
    }
    draft_set_window(draft, at_ms + HOLDS_RESERVE_MS);
    return at_ms == HOLDS_WARM_UP_MS ? NULL : TAKE(draft);
}

static struct draft *
holds_next(struct hunt *h, void *state, const struct source_turn *turn)
{
    CLEANUP_FREE char *dir = xasprintf("%s/" FUNCTION_RECORD, h->pool.dir);
    CLEANUP(function_record_release) struct function_record record;
    struct holds *s = state;
    struct draft *draft = NULL;

    function_record_load(dir, &record);
    for (size_t i = 0; draft == NULL && i < ARRAY_LEN(pairing_cycle); i++) {
        enum pairing pairing =
            pairing_cycle[s->trials++ % ARRAY_LEN(pairing_cycle)];
        struct sites sites = {0};

        if (holds_find_kind(h, pairing) != NULL)
            sites = holds_list_sites(h, s, &record, pairing);
        if (sites.count > 0)
            draft = holds_draw(h, s, pairing, &sites, turn->window_max_ms);
        free(sites.items);
    }
    if (draft != NULL)
        holds_save(h, s);
    return draft;
}

const struct source source_holds = {
    .name = "holds",
    .state_size = sizeof(struct holds),
    .next = holds_next,
    .join = holds_join,
    .open = holds_open,
    .release = holds_release,
};
