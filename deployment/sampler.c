/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "agent/follow.h"
#include "artifacts/page/resources.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/host/disk-usage.h"
#include "base/log.h"
#include "deployment/sampler.h"
#include "devices/datafs/datafs.h"
#include "nodes/runtime-dir.h"

#define SAMPLER_INTERVAL_MIN_NS NS_PER_S
#define SAMPLER_RUN_PER_INTERVAL 600
#define SAMPLER_INTERVAL_PER_COST 50
#define SAMPLER_COST_MAX_NS NS_PER_S

static char *
sampler_path(const struct cluster *c, unsigned node)
{
    return xasprintf("%s/%s-" RESOURCES_FILE, c->runtime_dir,
                     c->nodes[node].name);
}

void
sampler_init(struct sampler *s, const struct cluster *c, unsigned node,
             struct clock *clock)
{
    CLEANUP_FREE char *path = sampler_path(c, node);

    *s = (struct sampler){.cluster = c, .node = node, .clock = clock};
    unlink(path);
}

bool
sampler_is_due(struct sampler *s)
{
    s->asked_ns = clock_now_ns(s->clock);
    return s->asked_ns >= s->due_ns;
}

/* A local node's /data is measured from outside: a walk through its mount would
 * make the disk model open every file. */
static int64_t
sampler_measure_disk(const struct sampler *s)
{
    CLEANUP_FREE char *data = NULL;

    if (s->cluster->shared_dir[0] == '\0')
        return FOLLOW_DISK_UNKNOWN;
    data = xasprintf("%s/" DATAFS_DATA,
                     s->cluster->nodes[s->node].endpoint.directory);
    return disk_usage_bytes(data);
}

static void
sampler_write(const struct sampler *s, int64_t now_ns, const char *lines,
              int64_t disk_bytes)
{
    CLEANUP_FREE char *path = sampler_path(s->cluster, s->node);
    FILE *out = fopen(path, "ae");
    int64_t processes, memory_bytes, descriptors;
    char name[33];
    int pid, len;

    if (out == NULL)
        return;
    if (ftello(out) == 0)
        fputs(RESOURCES_HEADER "\n", out);
    for (;
         sscanf(lines,
                " %32[A-Za-z0-9._-] %d %" SCNd64 " %" SCNd64 " %" SCNd64 "%n",
                name, &pid, &processes, &memory_bytes, &descriptors, &len) == 5;
         lines += len)
        fprintf(out,
                "%.3f,%s,%d,%" PRId64 ",%" PRId64 ",%" PRId64 ",%" PRId64 "\n",
                (double)now_ns / 1e9, name, pid, processes, memory_bytes,
                descriptors, disk_bytes);
    fclose(out);
}

void
sampler_record(struct sampler *s, const char *text)
{
    int64_t now_ns = clock_now_ns(s->clock), disk_bytes, cost_ns, usual_ns;
    int len;

    if (sscanf(text, "%" SCNd64 " %" SCNd64 "%n", &disk_bytes, &cost_ns,
               &len) != 2)
        return;
    if (disk_bytes == FOLLOW_DISK_UNKNOWN)
        disk_bytes = sampler_measure_disk(s);
    sampler_write(s, now_ns, text + len, disk_bytes);
    cost_ns = MAX(MIN(cost_ns, SAMPLER_COST_MAX_NS), 0) +
              clock_now_ns(s->clock) - now_ns;
    /* One slow sample proves nothing: the node may have been paused. */
    usual_ns = MIN(cost_ns, s->last_cost_ns);
    s->last_cost_ns = cost_ns;
    s->due_ns = s->asked_ns + MAX(MAX(SAMPLER_INTERVAL_MIN_NS,
                                      now_ns / SAMPLER_RUN_PER_INTERVAL),
                                  usual_ns * SAMPLER_INTERVAL_PER_COST);
}

void
sampler_collect(const struct cluster *c, unsigned node, const char *dir)
{
    CLEANUP_FREE char *from = sampler_path(c, node);
    CLEANUP_FREE char *to = xasprintf("%s/" RESOURCES_FILE, dir);
    struct error err = {0};

    if (path_exists(from) && runtime_dir_copy_out(from, to, &err) < 0)
        log_warning("collect", "%s, continuing", err.text);
}
