/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kubevirt-bench CLUSTERS LANES: makes that many clusters of three machines and
 * removes them, so many beside each other, each in a namespace of its own.  One
 * process does what the processes of a gate do.
 */
#include "config.h"

#include <stdatomic.h>
#include <sys/resource.h>

#include "nodes/cluster.h"
#include "nodes/runtime-dir.h"
#include "tests/lib/kube-guests.h"

#define NODES 3
#define LANES_MAX 256

static struct {
    unsigned clusters;
    atomic_uint next;
    atomic_llong made_ns, removed_ns; /* of all clusters together */
} bench;

static void
must(int rc, const struct error *e)
{
    if (rc == 0)
        return;
    fprintf(stderr, "kubevirt-bench: %s\n", e->text);
    exit(1);
}

static void
one_cluster(unsigned number)
{
    CLEANUP_FREE char *run = xasprintf("bench-%u", number);
    char runtime_dir[RUNTIME_DIR_SIZE];
    struct cluster_spec spec = {
        .node_count = NODES, .run_id = run, .runtime_dir = runtime_dir};
    json_t *params = json_pack("{s:s, s:s}", "kubeconfig", kubeconfig, "image",
                               "registry.example/ordeal:1");
    struct clock *clock = clock_monotonic();
    int64_t start_ns = clock_now_ns(clock), made_ns;
    struct error e = {0};
    struct provider p;

    must(runtime_dir_create(run, runtime_dir, &e), &e);
    must(provider_open(&p, &provider_kubevirt_ops, clock, params, &e), &e);
    for (const struct provider_check *c = p.ops->checks; c->name != NULL; c++) {
        struct diagnosis d = {0};

        c->check(&p, &d);
        if (!d.ok)
            must(error_set(&e, ERROR_ENVIRONMENT, "%s", d.found), &e);
    }
    must(provider_create(&p, &spec, &e), &e);
    made_ns = clock_now_ns(clock);
    must(provider_destroy(&p, &e), &e);
    bench.made_ns += made_ns - start_ns;
    bench.removed_ns += clock_now_ns(clock) - made_ns;
    provider_close(&p);
    json_decref(params);
}

static void *
lane(void *arg)
{
    unsigned number;

    while ((number = bench.next++) < bench.clusters)
        one_cluster(number);
    return NULL;
}

/* Lines of the fake's log, without the orders of its guests. */
static unsigned
requests(void)
{
    CLEANUP_FREE char *path = xasprintf("%s/log", dir);
    FILE *log = fopen(path, "re");
    char line[8192];
    unsigned count = 0;

    while (log != NULL && fgets(line, sizeof(line), log) != NULL)
        count += strstr(line, " /fake ") == NULL;
    if (log != NULL)
        fclose(log);
    return count;
}

int
main(int argc, char **argv)
{
    unsigned lanes = argc < 3 ? 0 : (unsigned)strtoul(argv[2], NULL, 10);
    struct clock *clock = clock_monotonic();
    pthread_t threads[LANES_MAX];
    struct rusage usage;
    int64_t start_ns;
    double seconds;
    const char *why;

    bench.clusters = argc < 2 ? 0 : (unsigned)strtoul(argv[1], NULL, 10);
    if (lanes == 0 || lanes > LANES_MAX ||
        bench.clusters * NODES > GUESTS_MAX) {
        fputs("usage: kubevirt-bench CLUSTERS LANES\n", stderr);
        return 64;
    }
    why = guests_begin();
    if (why != NULL) {
        fprintf(stderr, "kubevirt-bench: %s\n", why);
        return 77;
    }
    start_ns = clock_now_ns(clock);
    for (unsigned i = 0; i < lanes; i++)
        if (pthread_create(&threads[i], NULL, lane, NULL) != 0)
            return 1;
    for (unsigned i = 0; i < lanes; i++)
        pthread_join(threads[i], NULL);
    seconds = (double)(clock_now_ns(clock) - start_ns) / NS_PER_S;
    getrusage(RUSAGE_SELF, &usage);
    printf("machines               %8u  in %u namespaces, %u lanes\n",
           bench.clusters * NODES, bench.clusters, lanes);
    printf("time                   %8.1f s  (a cluster: made in %.1f s, "
           "removed in %.1f s)\n",
           seconds, (double)bench.made_ns / NS_PER_S / bench.clusters,
           (double)bench.removed_ns / NS_PER_S / bench.clusters);
    printf("requests               %8u  (%.1f for a cluster)\n", requests(),
           (double)requests() / bench.clusters);
    printf("requests a second      %8.1f\n", requests() / seconds);
    printf("processor, the driver  %8.1f s\n",
           (double)usage.ru_utime.tv_sec + (double)usage.ru_stime.tv_sec +
               (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6);
    printf("memory, the driver     %8ld MiB at most\n", usage.ru_maxrss >> 10);
    printf("complaints             %8s", complaints());
    guests_end();
    return tap_done();
}
