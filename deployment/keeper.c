/* SPDX-License-Identifier: Apache-2.0 */
/* What cannot be done now is logged, and looked at again. */
#include "config.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/log.h"
#include "base/signals.h"
#include "deployment/keeper.h"
#include "deployment/monitor.h"
#include "deployment/note.h"

#define KEEPER_NOTE "operator"
#define KEEPER_RETRY_NS NS_PER_S

static const char *const keeper_actions[] = {
    [KEEPER_WATCH] = "watch",     [KEEPER_FENCE] = "fence",
    [KEEPER_PROMOTE] = "promote", [KEEPER_REJOIN] = "rejoin",
    [KEEPER_REPAIR] = "repair",   [KEEPER_FAILED] = "failed"};

struct keeper {
    struct keeper_site site; /* the first member */
    struct deployment *deployment;
    struct interlock interlock;
    struct remote remotes[NODE_COUNT_MAX];
    atomic_bool running;
    pthread_t thread;
    pthread_mutex_t lock; /* guards: */
    struct keeper_summary summary;
};

bool
keeper_noted(const struct event *e, enum keeper_action action)
{
    return e->kind == EVENT_NOTE && strcmp(e->function, KEEPER_NOTE) == 0 &&
           strcmp(fields_text(&e->fields, "action"), keeper_actions[action]) ==
               0;
}

static void
keeper_report(const struct keeper_site *site, enum keeper_action action,
              unsigned node, const char *why)
{
    struct keeper *k = (struct keeper *)site;
    struct note note = {.name = KEEPER_NOTE};

    pthread_mutex_lock(&k->lock);
    k->summary.counts[action]++;
    snprintf(k->summary.failure, sizeof(k->summary.failure), "%s",
             action == KEEPER_FAILED ? why : "");
    pthread_mutex_unlock(&k->lock);
    if (node != KEEPER_NO_NODE) {
        note.node = site->cluster->nodes[node].name;
        log_info("operator", "%s %s%s%s", keeper_actions[action], note.node,
                 why[0] == '\0' ? "" : ": ", why);
    }
    if (k->deployment->monitor == NULL)
        return;
    note_text(&note, "action", keeper_actions[action]);
    if (why[0] != '\0')
        note_text(&note, "text", why);
    monitor_add_note(k->deployment->monitor, &note);
    if (action ==
        KEEPER_PROMOTE) /* the next regular sample may be seconds away */
        monitor_sample(k->deployment->monitor, node, MONITOR_STATUS_TIMEOUT_NS);
}

static void *
keeper_main(void *arg)
{
    struct keeper *k = arg;
    const struct system_keeper_ops *ops = k->site.system->keeper;
    struct error last = {0};

    while (atomic_load(&k->running)) {
        struct error err = {0};

        if (ops->tend(&k->site, &err) == 0) {
            clock_sleep_ns(clock_monotonic(), ops->interval_ns);
            continue;
        }
        if (strcmp(err.text, last.text) != 0)
            log_warning("operator", "%s, continuing", err.text);
        if (err.kind == ERROR_CONFIG)
            keeper_report(&k->site, KEEPER_FAILED, KEEPER_NO_NODE, err.text);
        last = err;
        clock_sleep_ns(clock_monotonic(), KEEPER_RETRY_NS);
    }
    return NULL;
}

struct keeper *
keeper_new(struct deployment *d)
{
    const struct system *system = d->spec.system;
    struct keeper *k;

    if (system->keeper == NULL)
        return NULL;
    k = xcalloc(1, sizeof(*k));
    k->site =
        (struct keeper_site){.system = system,
                             .cluster = &d->provider.cluster,
                             .remotes = k->remotes,
                             .memory = xcalloc(1, system->keeper->memory_size),
                             .report = keeper_report};
    k->deployment = d;
    pthread_mutex_init(&k->lock, NULL);
    pthread_mutex_init(&k->interlock.lock, NULL);
    d->provider.cluster.interlock = &k->interlock;
    return k;
}

void
keeper_start(struct keeper *k)
{
    if (k == NULL)
        return;
    for (unsigned i = 0; i < k->site.cluster->node_count; i++) {
        provider_remote(&k->deployment->provider, i, &k->remotes[i]);
        k->remotes[i].given_up = signals_hurry;
    }
    keeper_report(&k->site, KEEPER_WATCH, KEEPER_NO_NODE, "");
    /* The operator must know the primary before a fault can take it away. */
    k->site.system->keeper->tend(&k->site, &(struct error){0});
    atomic_store(&k->running, true);
    if (pthread_create(&k->thread, NULL, keeper_main, k) != 0)
        assert(!"cannot start a thread");
}

bool
keeper_stop(struct keeper *k)
{
    if (k == NULL || !atomic_exchange(&k->running, false))
        return false;
    pthread_join(k->thread, NULL);
    for (unsigned i = 0; i < k->site.cluster->node_count; i++)
        remote_close(&k->remotes[i]);
    return true;
}

void
keeper_free(struct keeper *k)
{
    if (k == NULL)
        return;
    keeper_stop(k);
    k->deployment->provider.cluster.interlock = NULL;
    pthread_mutex_destroy(&k->interlock.lock);
    pthread_mutex_destroy(&k->lock);
    free(k->site.memory);
    free(k);
}

struct keeper_summary
keeper_summary(struct keeper *k)
{
    struct keeper_summary summary = {0};

    if (k == NULL)
        return summary;
    pthread_mutex_lock(&k->lock);
    summary = k->summary;
    pthread_mutex_unlock(&k->lock);
    return summary;
}
