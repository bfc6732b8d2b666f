/* SPDX-License-Identifier: Apache-2.0 */
/* What cannot be done now is logged, and looked at again. */
#include "config.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/log.h"
#include "harness/deployment/keeper.h"

struct keeper {
    const struct system *system;
    const struct cluster *cluster;
    const struct system_keeper_ops *ops;
    struct clock *clock;
    struct remote remotes[NODE_COUNT_MAX];
    _Atomic bool stopping;
    unsigned acts;
    pthread_t thread;
};

static void *
keeper_main(void *arg)
{
    struct keeper *k = arg;
    struct system_watch memory = {0};
    struct error last = {0};

    while (!atomic_load(&k->stopping)) {
        char said[SYSTEM_MISSING_MAX] = "";
        struct error err = {0};

        if (k->ops->tend(k->system, k->cluster, k->remotes, &memory, said,
                         &err) < 0 &&
            strcmp(err.text, last.text) != 0)
            log_warning("keeper", "%s, continuing", err.text);
        last = err;
        if (said[0] != '\0') {
            log_info("keeper", "%s", said);
            k->acts++;
        }
        clock_sleep_ns(k->clock, k->ops->interval_ns);
    }
    return NULL;
}

struct keeper *
keeper_start(struct provider *provider, const struct system *system,
             struct clock *clock)
{
    const struct system_keeper_ops *ops = system->keeper;
    struct keeper *k;

    if (ops == NULL)
        return NULL;
    k = xcalloc(1, sizeof(*k));
    k->cluster = &provider->cluster;
    k->system = system;
    k->ops = ops;
    k->clock = clock;
    for (unsigned i = 0; i < k->cluster->node_count; i++)
        provider_remote(provider, i, &k->remotes[i]);
    if (pthread_create(&k->thread, NULL, keeper_main, k) != 0)
        assert(!"cannot start a thread");
    return k;
}

unsigned
keeper_stop(struct keeper *k)
{
    unsigned acts;

    if (k == NULL)
        return 0;
    atomic_store(&k->stopping, true);
    pthread_join(k->thread, NULL);
    for (unsigned i = 0; i < k->cluster->node_count; i++)
        remote_close(&k->remotes[i]);
    acts = k->acts;
    free(k);
    return acts;
}
