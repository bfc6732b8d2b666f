/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <inttypes.h>
#include <libgen.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "artifacts/page/page.h"
#include "artifacts/page/resources.h"
#include "base/arena.h"
#include "base/file.h"

#define RESOURCES_BUCKETS_MAX 600
#define RESOURCES_BUCKETS_OF_ALL_NODES 2000
#define RESOURCES_SERVICES_MAX 32 /* of a node, as its svc has it */

struct resources {
    double width_s;
    size_t bucket_count;
};

/* Raises a bucket of the series 'key' in 'owner', which it adds if need be. */
static void
resources_raise(const struct resources *r, json_t *owner, const char *key,
                size_t bucket, int64_t value)
{
    json_t *series = json_object_get(owner, key);

    if (value < 0)
        return;
    if (series == NULL) {
        series = json_array();
        json_object_set_new(owner, key, series);
    }
    while (json_array_size(series) < r->bucket_count)
        json_array_append_new(series, json_null());
    if (value >= json_integer_value(json_array_get(series, bucket)))
        json_array_set_new(series, bucket, json_integer(value));
}

static void
resources_add_row(const struct resources *r, json_t *node, const char *row)
{
    json_t *services = json_object_get(node, "services"), *service;
    int64_t memory_bytes, descriptors, disk_bytes;
    double time_s;
    char name[33];
    size_t bucket;

    if (sscanf(row,
               "%lf,%32[A-Za-z0-9._-],%*d,%*d,%" SCNd64 ",%" SCNd64 ",%" SCNd64,
               &time_s, name, &memory_bytes, &descriptors, &disk_bytes) != 5 ||
        !(time_s >= 0 && time_s / r->width_s < (double)r->bucket_count))
        return;
    bucket = (size_t)(time_s / r->width_s);
    if (json_object_get(services, name) == NULL &&
        json_object_size(services) < RESOURCES_SERVICES_MAX)
        json_object_set_new(services, name, json_object());
    service = json_object_get(services, name);
    if (service == NULL)
        return;
    resources_raise(r, service, "memory_kib", bucket, memory_bytes >> 10);
    resources_raise(r, service, "descriptors", bucket, descriptors);
    resources_raise(r, node, "disk_kib", bucket, disk_bytes >> 10);
}

/* This cuts 'path' short. */
static json_t *
resources_read_node(const struct resources *r, char *path)
{
    FILE *in = fopen(path, "re");
    json_t *node = json_pack("{s:o, s:{}}", "name",
                             page_string(basename(dirname(path))), "services");
    CLEANUP_FREE char *row = NULL;
    size_t cap = 0;

    while (in != NULL && getline(&row, &cap, in) > 0)
        resources_add_row(r, node, row);
    if (in != NULL)
        fclose(in);
    return node;
}

static int
resources_compare_paths(const void *a, const void *b)
{
    return strverscmp(*(char *const *)a, *(char *const *)b);
}

void
page_resources(const char *dir, int64_t end_ns, struct buf *out)
{
    double end_s = (double)MAX(end_ns, 0) / 1e9;
    json_t *nodes = json_array();
    struct resources r = {.width_s = 1};
    glob_t found;

    if (dir_glob(dir, "nodes/*/" RESOURCES_FILE, &found) == 0) {
        double most =
            fmin(RESOURCES_BUCKETS_MAX,
                 RESOURCES_BUCKETS_OF_ALL_NODES / (double)found.gl_pathc);

        r.width_s = fmax(1, ceil(end_s / most));
        r.bucket_count = (size_t)(end_s / r.width_s) + 1;
        qsort(found.gl_pathv, found.gl_pathc, sizeof(*found.gl_pathv),
              resources_compare_paths);
    }
    for (size_t i = 0; i < found.gl_pathc; i++)
        json_array_append_new(nodes,
                              resources_read_node(&r, found.gl_pathv[i]));
    globfree(&found);
    page_put_json(out, json_pack("{s:f, s:I, s:o}", "width", r.width_s, "count",
                                 (json_int_t)r.bucket_count, "nodes", nodes));
}
