/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/arena.h"
#include "base/file.h"
#include "base/output.h"
#include "base/rng.h"
#include "base/self.h"
#include "base/signals.h"
#include "deployment/deployment.h"
#include "harness/run/readiness.h"
#include "harness/scenario/scenario.h"

/* A bundle of a long run with logs and consoles. */
#define READINESS_FREE_MIB 512

static void
readiness_replica(struct provider *p, struct diagnosis *ret)
{
    CLEANUP_FREE char *file = self_find_program("ordeal-replica");

    if (access(file, X_OK) < 0)
        diagnosis_fail(ret, "./bootstrap build",
                       "no ordeal-replica beside ordeal");
    else
        diagnosis_ok(ret, "%s", file);
}

/* The directory itself, or the nearest one above it that exists. */
static char *
readiness_existing(const char *dir)
{
    char *path = xstrdup(dir);

    while (!path_exists(path)) {
        char *slash = strrchr(path, '/');

        if (slash == NULL || slash == path) {
            free(path);
            return xstrdup(slash == NULL ? "." : "/");
        }
        *slash = '\0';
    }
    return path;
}

static void
readiness_output(struct provider *p, struct diagnosis *ret)
{
    CLEANUP_FREE char *dir = readiness_existing(output_chosen());
    struct statvfs fs;
    struct stat st;
    uint64_t free_mib;

    if (stat(dir, &st) < 0 || !S_ISDIR(st.st_mode) || access(dir, W_OK) < 0 ||
        statvfs(dir, &fs) < 0) {
        diagnosis_fail(ret, "choose another place: --output DIR",
                       "%s: cannot write there", dir);
        return;
    }
    free_mib = (uint64_t)fs.f_bavail * fs.f_frsize >> 20;
    if (free_mib < READINESS_FREE_MIB)
        diagnosis_fail(
            ret, "free some disk space, or choose another place: --output DIR",
            "%s: %" PRIu64 " MiB free", dir, free_mib);
    else
        diagnosis_ok(ret, "%s: %" PRIu64 " MiB free", dir, free_mib);
}

/* Everything together: one node, reached and asked.  Machines on a network that
 * is not our switch come as two, and their provider tests the way between them.
 * Given hosts are all tested.
 */
static void
readiness_boot(struct provider *p, struct diagnosis *ret)
{
    const char *const argv[] = {"/bin/true", NULL};
    struct error err = {0};
    struct clock *clock = clock_monotonic();
    CLEANUP_FREE char *id =
        xasprintf("doctor-%04x", (unsigned)(rng_fresh_seed() & 0xffff));
    json_auto_t *params = json_pack("{s:i}", "data_disk_mib", 64);
    bool pair =
        (p->ops->traits & (NODE_MACHINE | NODE_SWITCHED)) == NODE_MACHINE;
    unsigned count =
        p->ops->host_count != NULL ? p->ops->host_count(p) : 1u + pair;
    CLEANUP(deployment_close)
    struct deployment d = {
        .spec = {.provider = p->ops,
                 .system = system_find(SCENARIO_SYSTEM_DEFAULT),
                 .id = id,
                 .node_count = count,
                 .params = params,
                 .cancelled = signals_came}};
    int64_t started = clock_now_ns(clock);

    signals_catch();
    if (deployment_provision(&d, &err) < 0 ||
        remote_run(&d.remotes[0], argv, &err) < 0)
        diagnosis_fail(ret, "ordeal --debug all doctor shows each step", "%s",
                       err.text);
    else
        diagnosis_ok(
            ret, "%s after %.1f s",
            count == 1   ? "a node was started and answered"
            : count == 2 ? "two nodes were started and reached each other"
                         : "all nodes were started and reached each other",
            (double)(clock_now_ns(clock) - started) / (double)NS_PER_S);
}

static const struct provider_check readiness_checks[] = {
    {SCENARIO_SYSTEM_DEFAULT, true, readiness_replica},
    {"output", true, readiness_output},
    {"boot", false, readiness_boot},
    {NULL, false, NULL},
};

int
readiness_look(const struct provider_ops *provider, const json_t *params,
               bool quick,
               void (*tell)(void *ctx, const char *name,
                            const struct diagnosis *diagnosis),
               void *ctx, struct error *err)
{
    const struct provider_check *lists[] = {provider->checks, readiness_checks};
    struct provider p;
    bool good = true;

    if (provider_open(&p, provider, clock_monotonic(), params, err) < 0)
        return -1;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        for (const struct provider_check *c = lists[i];
             c != NULL && c->name != NULL; c++) {
            struct diagnosis diagnosis = {0};

            if (quick && !c->quick)
                continue;
            c->check(&p, &diagnosis);
            good = good && diagnosis.ok;
            tell(ctx, c->name, &diagnosis);
        }
    provider_close(&p);
    return good;
}

/* What is found may name the check and its fix already: once is enough. */
static void
readiness_first(void *ctx, const char *name, const struct diagnosis *f)
{
    struct error *first = ctx;
    bool named = strncmp(f->found, name, strlen(name)) == 0;
    bool told = strstr(f->found, f->fix) != NULL;

    if (f->ok || first->kind != ERROR_NONE)
        return;
    error_set(first, ERROR_ENVIRONMENT, "%s%s%s%s%s", named ? "" : name,
              named ? "" : ": ", f->found,
              told ? "" : "; fix: ", told ? "" : f->fix);
}

int
readiness_disk(struct error *err)
{
    struct diagnosis found = {0};
    struct error first = {0};

    readiness_output(NULL, &found);
    if (found.ok)
        return 0;
    readiness_first(&first, "output", &found);
    *err = first;
    return -1;
}

int
readiness_quick(const struct provider_ops *provider, const json_t *params,
                struct error *err)
{
    struct error first = {0};
    int good =
        readiness_look(provider, params, true, readiness_first, &first, err);

    if (good == 0)
        *err = first;
    return good > 0 ? 0 : -1;
}
