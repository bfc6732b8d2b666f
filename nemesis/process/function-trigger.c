/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The trigger "function": a thread enters a function, or releases a lock in it.
 *
 * Happy path: the pattern becomes addresses. While the trigger waits at a node,
 * a thread of ours has its tracer catch the next caller, fires, and renews the
 * hold until the nemesis releases it.
 *
 * Failure modes: a node that is down is asked again. The tracer ends a hold
 * that is not renewed.
 */
#include "config.h"

#include "nemesis/process/function-trigger.h"

#include <assert.h>
#include <inttypes.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <string.h>

#include "base/json-get.h"
#include "base/params.h"
#include "nemesis/fault/registry.h"
#include "nemesis/node/traced.h"

constexpr size_t FUNCTION_PATTERN_MAX = 1000;
constexpr int FUNCTION_CATCH_MS = 300;
constexpr int64_t FUNCTION_POLL_NS = 20 * NS_PER_MS;
constexpr int64_t FUNCTION_RETRY_NS = 200 * NS_PER_MS;
constexpr int64_t FUNCTION_RENEW_NS = TRACER_LEASE_NS / 10;
constexpr unsigned FUNCTION_EACH_UNLOCK = UINT32_MAX;

struct function_watch {
    struct trigger_wait *wait;
    unsigned node;
    struct remote remotes[NODE_COUNT_MAX]; /* only the node's is used */
    struct fault_world world;
    struct buf sites;      /* for the tracer */
    struct strings causes; /* one for each site */
    atomic_bool stopping, released;
    sem_t wake;
    pthread_t thread;
};

/* A run's triggers mostly name functions of the same programs. */
struct function_tables {
    LIST_OF(struct function_table);
    struct strings unmeasured;
    node_set read;
};

/* ---- the keys ---- */

/* Sets 0 for the entry, the number of a release, or FUNCTION_EACH_UNLOCK. */
static int
function_parse_unlock(const json_t *spec, unsigned *ret, struct error *err)
{
    *ret = json_get_is(spec, "unlock", "any") ? FUNCTION_EACH_UNLOCK : 0;
    if (*ret == 0 && params_whole(spec, "unlock", 1, 64, ret, err) < 0)
        return error_key(err, "unlock",
                         "unlock: must be 'any', or a number from 1 to 64");
    return 0;
}

static int
function_check(const json_t *spec, struct error *err)
{
    const char *pattern = "", *source;
    unsigned unlock;

    if (params_string(spec, "function", &pattern, err) < 0 ||
        params_string(spec, "defined_in", &source, err) < 0)
        return -1;
    if (pattern[0] == '\0' || strlen(pattern) > FUNCTION_PATTERN_MAX)
        return error_key(err, "function",
                         "function: must be a pattern of 1 to %zu bytes",
                         FUNCTION_PATTERN_MAX);
    return function_parse_unlock(spec, &unlock, err);
}

/* ---- from the pattern to sites ---- */

static void
function_free_tables(void *shared)
{
    struct function_tables *all = shared;

    FOR_EACH (t, *all) {
        function_table_release(t);
        free(t);
    }
    list_release(&all->list);
    strings_release(&all->unmeasured);
    free(all);
}

static int
function_read_tables(struct function_tables *all, const struct fault_world *w,
                     unsigned node, struct error *err)
{
    CLEANUP(traced_log_release) struct traced_log log;

    if (traced_read_log(w, node, &log, err) < 0)
        return -1;
    strings_add_all(&all->unmeasured, &log.unmeasured);
    FOR_EACH (p, log.programs) {
        bool known = false;

        FOR_EACH (t, *all)
            known |= t->id == p->program;
        if (!known && traced_load_table(w, node, p, w->function_record,
                                        LIST_NEW(*all), err) < 0)
            return -1;
    }
    all->read |= (node_set)1 << node;
    return 0;
}

static void
function_add_site(struct function_watch *f, const struct function_table *t,
                  const struct function *function, unsigned unlock)
{
    CLEANUP(buf_release) struct buf cause = {.max = FUNCTION_PATTERN_MAX};
    const char *name = function->name;

    /* The record of a cause is short, and a Go package's path is long. */
    if (strchr(name, '[') == NULL && strchr(name, '<') == NULL)
        name = basename(name);
    buf_printf(&f->sites, "%s%" PRIx64 ":%" PRIx64, f->sites.len ? "," : "",
               t->id,
               unlock == 0 ? function->address : function->unlocks[unlock - 1]);
    if (unlock > 0)
        buf_printf(&cause, "unlock %u in ", unlock);
    buf_printf(&cause, "function %.80s", name);
    if (function->file[0] != '\0')
        buf_printf(&cause, ", %s:%" PRIu32, basename(function->file),
                   function->line);
    strings_append(&f->causes, buf_text(&cause));
}

/* The line of "defined_in" does not count, since any edit moves it. */
static bool
function_is_meant(const struct function *g, const json_t *spec)
{
    const char *source = json_get_text(spec, "defined_in");
    size_t len = strcspn(source, ":"), whole = strlen(g->file);
    const char *tail = g->file + whole - (len < whole ? len : whole);

    return g->origin != FUNCTION_STANDARD &&
           (len == 0 || whole == 0 ||
            (strncmp(tail, source, len) == 0 &&
             (tail == g->file || tail[-1] == '/'))) &&
           function_matches(g, json_get_text(spec, "function"));
}

static int
function_find_sites(struct function_watch *f, const struct function_tables *all,
                    struct error *err)
{
    const char *pattern = json_get_text(f->wait->spec, "function");
    bool matched = false;
    unsigned unlock;

    if (function_parse_unlock(f->wait->spec, &unlock, err) < 0)
        return -1;
    FOR_EACH (t, *all)
        for (const struct function *g = t->items; g < t->items + t->count;
             g++) {
            if (!function_is_meant(g, f->wait->spec))
                continue;
            matched = true;
            for (unsigned i = unlock != 0; i <= g->unlock_count; i++)
                if (i == unlock || unlock == FUNCTION_EACH_UNLOCK)
                    function_add_site(f, t, g, i);
        }
    if (all->count == 0)
        return error_set(err, ERROR_ENVIRONMENT, "no program has functions: %s",
                         all->unmeasured.count == 0 ? "none was traced"
                                                    : all->unmeasured.items[0]);
    if (f->causes.count > TRACER_SITES_MAX)
        return error_set(err, ERROR_CONFIG,
                         "'%.100s' matches %zu places; the limit is %zu",
                         pattern, f->causes.count, TRACER_SITES_MAX);
    if (f->causes.count == 0)
        return error_set(err, ERROR_CONFIG,
                         matched ? "no function '%.100s' has that unlock"
                                 : "no function matches '%.100s'; it may be "
                                   "inlined, or of the standard library",
                         pattern);
    return 0;
}

/* ---- watching ---- */

static void
function_sleep(struct function_watch *f, int64_t ns)
{
    int64_t until_ns = clock_now_ns(clock_monotonic()) + ns;

    sem_clockwait(&f->wake, CLOCK_MONOTONIC,
                  &(struct timespec){until_ns / NS_PER_S, until_ns % NS_PER_S});
}

static bool
function_is_awaited(const struct function_watch *f)
{
    return !f->stopping && node_set_has(f->wait->awaited(f->wait), f->node);
}

/* Returns the index of the site at which a thread is held, or -1. */
static int64_t
function_catch(struct function_watch *f, uint64_t call)
{
    json_auto_t *reply = traced_call(&f->world, f->node, &(struct error){0},
                                     "catch %" PRIu64 " %d %s", call,
                                     FUNCTION_CATCH_MS, buf_text(&f->sites));
    uint64_t site = (uint64_t)json_get_int(reply, "site");

    if (reply == NULL)
        function_sleep(f, FUNCTION_RETRY_NS);
    return json_object_get(reply, "site") != NULL && site < f->causes.count
               ? (int64_t)site
               : -1;
}

/* Returns false if the trigger has no use for further events. */
static bool
function_hold_one(struct function_watch *f)
{
    static _Atomic uint64_t calls;
    enum trigger_answer answer = TRIGGER_PASS;
    uint64_t call = ++calls;
    int64_t site = -1;

    while (site < 0 && function_is_awaited(f))
        site = function_catch(f, call);
    f->released = false;
    if (site >= 0)
        answer = trigger_fire(f->wait, f->node, f->causes.items[site], call);
    while (answer == TRIGGER_HOLD && !f->released && !f->stopping) {
        function_sleep(f, FUNCTION_RENEW_NS);
        if (!f->released)
            json_decref(function_trigger_look(
                &f->world, &(struct trigger_call){f->wait, f->node, call},
                &(struct error){0}));
    }
    json_decref(traced_call(&f->world, f->node, &(struct error){0},
                            "release %" PRIu64, call));
    return answer != TRIGGER_DONE;
}

static void *
function_watch(void *arg)
{
    struct function_watch *f = arg;

    provider_remote(f->world.provider, f->node, &f->remotes[f->node]);
    while (!f->stopping) {
        if (!function_is_awaited(f))
            function_sleep(f, FUNCTION_POLL_NS);
        else if (!function_hold_one(f))
            break;
    }
    remote_close(&f->remotes[f->node]);
    return NULL;
}

json_t *
function_trigger_look(const struct fault_world *w,
                      const struct trigger_call *call, struct error *err)
{
    return traced_call(w, call->node, err, "holding %" PRIu64, call->call);
}

/* ---- the source ---- */

static void
function_disarm(struct trigger_wait *w)
{
    struct function_watch *all = TAKE(w->state);

    for (struct function_watch *f = all; f < all + NODE_COUNT_MAX; f++) {
        f->stopping = true;
        if (f->world.remotes != NULL) {
            sem_post(&f->wake);
            pthread_join(f->thread, NULL);
            sem_destroy(&f->wake);
        }
        buf_release(&f->sites);
        strings_release(&f->causes);
    }
    free(all);
}

/* Each node has the sites of all programs; its tracer ignores the others. */
static int
function_arm(struct trigger_wait *w, struct error *err)
{
    struct function_watch *all = w->state =
        xcalloc(NODE_COUNT_MAX, sizeof(*all));
    struct function_tables *tables = *w->shared ?: xcalloc(1, sizeof(*tables));
    unsigned count = w->world->cluster->node_count;
    int result = 0;

    *w->shared = tables;
    for (unsigned i = 0; result == 0 && i < count; i++)
        if (!node_set_has(tables->read, i))
            result = function_read_tables(tables, w->world, i, err);
    all->wait = w;
    all->sites.max = TRACER_MESSAGE_MAX;
    if (result < 0 || function_find_sites(all, tables, err) < 0) {
        function_disarm(w);
        return -1;
    }
    for (struct function_watch *f = all + 1; f < all + count; f++) {
        f->sites.max = TRACER_MESSAGE_MAX;
        buf_puts(&f->sites, buf_text(&all->sites));
        FOR_EACH (cause, all->causes)
            strings_append(&f->causes, cause);
    }
    for (struct function_watch *f = all; f < all + count; f++) {
        f->wait = w;
        f->node = (unsigned)(f - all);
        f->world = *w->world;
        f->world.remotes = f->remotes;
        sem_init(&f->wake, 0, 0);
        if (pthread_create(&f->thread, NULL, function_watch, f) != 0)
            assert(!"cannot start a thread");
    }
    return 0;
}

static void
function_release(struct trigger_wait *w, unsigned node, uint64_t call,
                 bool killed)
{
    struct function_watch *f = &((struct function_watch *)w->state)[node];

    f->released = true;
    sem_post(&f->wake);
}

const struct trigger_source trigger_source_function = {
    .keys = FAULT_KEYS("function", "unlock", "defined_in"),
    .holds_until_healed = true,
    .check = function_check,
    .arm = function_arm,
    .release = function_release,
    .disarm = function_disarm,
    .free_shared = function_free_tables,
};
