/* SPDX-License-Identifier: Apache-2.0 */
/* Eight hours of samples stay small, in the bundle and in its page. */
#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "artifacts/page/resources.h"
#include "base/arena.h"
#include "base/file.h"
#include "base/json-get.h"
#include "deployment/sampler.h"
#include "tests/lib/tap.h"

#define RUN_S (8 * 3600)

static struct cluster cluster = {.runtime_dir = "/tmp/ordeal-sampler-XXXXXX",
                                 .nodes = {{.name = "n1"}}};
static int64_t virtual_s;

static int64_t
read_clock(struct clock *clock)
{
    return virtual_s * NS_PER_S;
}

/* The daemon leaks a KiB a second. Returns the number of samples. */
static int
play(int64_t seconds, int64_t first_cost_ns, int64_t cost_ns)
{
    struct clock clock = {.now_ns = read_clock};
    struct sampler s;
    int count = 0;

    sampler_init(&s, &cluster, 0, &clock);
    for (virtual_s = 0; virtual_s < seconds; virtual_s++) {
        CLEANUP_FREE char *text = xasprintf(
            "4096 %" PRId64 "\ndb 7 2 %" PRId64 " 9\n</script> 8 1 1 1\n",
            count == 0 ? first_cost_ns : cost_ns, virtual_s << 10);

        if (!sampler_is_due(&s))
            continue;
        sampler_record(&s, text);
        count++;
    }
    return count;
}

static void
test_a_long_run_is_bounded_and_shows_its_leak(void)
{
    CLEANUP_FREE char *dir = xasprintf("%s/nodes/n1", cluster.runtime_dir);
    CLEANUP(buf_release) struct buf out = {.max = 20000};
    json_auto_t *page = NULL;
    const json_t *services, *memory;
    struct error err = {0};

    CHECK(play(RUN_S, 0, 0) < 3000);
    CHECK_OK(dir_make(dir, 0755, &err), &err);
    sampler_collect(&cluster, 0, dir);
    page_resources(cluster.runtime_dir, RUN_S * NS_PER_S, &out);
    page = json_loads(buf_text(&out), 0, NULL);
    services = json_object_get(
        json_array_get(json_object_get(page, "nodes"), 0), "services");
    CHECK_INT(json_object_size(services), 1);
    memory = json_get_path(services, "db", "memory_kib");
    CHECK_INT(json_integer_value(json_array_get(memory, 0)), 47);
    CHECK(json_integer_value(json_array_get(memory, 599)) >= RUN_S - 48);
}

static void
test_only_lasting_slowness_thins_samples(void)
{
    CHECK_INT(play(100, 30 * NS_PER_S, 0), 100);
    CHECK_INT(play(100, NS_PER_S / 5, NS_PER_S / 5), 11);
}

int
main(void)
{
    if (mkdtemp(cluster.runtime_dir) == NULL)
        return 1;
    RUN(test_a_long_run_is_bounded_and_shows_its_leak);
    RUN(test_only_lasting_slowness_thins_samples);
    dir_remove(cluster.runtime_dir, &(struct error){0});
    return tap_done();
}
