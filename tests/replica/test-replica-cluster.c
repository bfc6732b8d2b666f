/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Three real replicas on loopback: they agree, they survive kills and pauses,
 * they refuse damaged state, and each planted bug shows what it is for.
 */
#include "config.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "tests/lib/replica-cluster.h"
#include "tests/lib/tap.h"

static struct replica_cluster cluster;

/* ---- answers ---- */

static void
create(uint64_t operation, unsigned resource)
{
    char fields[80];

    snprintf(fields, sizeof(fields),
             "\"command\":\"create_resource\",\"resource\":%u", resource);
    CHECK_STR(cluster_code(&cluster, operation, fields, NULL), "ok");
}

static const char *
reserve(uint64_t operation, unsigned resource, unsigned holder, unsigned ttl,
        json_t **ret)
{
    char fields[120];

    snprintf(fields, sizeof(fields),
             "\"command\":\"reserve\",\"resource\":%u,\"holder\":%u,"
             "\"ttl\":%u",
             resource, holder, ttl);
    return cluster_code(&cluster, operation, fields, ret);
}

static const char *
on_lease(uint64_t operation, const char *name, int64_t lease, unsigned holder,
         unsigned epoch)
{
    char fields[160];

    if (epoch > 0)
        snprintf(fields, sizeof(fields),
                 "\"command\":\"%s\",\"lease\":%" PRId64
                 ",\"holder\":%u,\"epoch\":%u",
                 name, lease, holder, epoch);
    else
        snprintf(fields, sizeof(fields),
                 "\"command\":\"%s\",\"lease\":%" PRId64, name, lease);
    return cluster_code(&cluster, operation, fields, NULL);
}

/* The state a node tells, or the error it answers. */
static const char *
resource_state(unsigned node, unsigned resource, const char *claim)
{
    static char state[40];
    char path[80];
    int status;
    json_t *json;

    snprintf(path, sizeof(path), "/v1/resource/%u?claim=%s", resource, claim);
    json = cluster_call(&cluster, node, "GET", path, "", &status);
    snprintf(state, sizeof(state), "%s",
             json == NULL    ? "no answer"
             : status == 200 ? cluster_text(json, "state")
                             : cluster_text(json, "error"));
    json_decref(json);
    return state;
}

/* ---- it works ---- */

static void
test_writes_and_reads(void)
{
    unsigned primary, backup;
    json_t *answer, *again;
    int64_t lease;

    cluster_init(&cluster, NULL);
    primary = CLUSTER_UP(&cluster);
    backup = (primary + 1) % CLUSTER_NODES;
    create(1, 7);
    CHECK_STR(reserve(2, 7, 3, 5, &answer), "ok");
    lease = cluster_integer(answer, "index");
    CHECK_INT(cluster_integer(answer, "deadline"), 5);
    CHECK(!json_is_true(json_object_get(answer, "cached")));
    CHECK_STR(reserve(2, 7, 3, 5, &again), "ok");
    CHECK(json_is_true(json_object_get(again, "cached")));
    CHECK_INT(cluster_integer(again, "index"), lease);
    CHECK_STR(cluster_text(again, "lease"), cluster_text(answer, "lease"));
    CHECK_STR(reserve(2, 7, 4, 5, NULL), "operation_conflict");
    CHECK_STR(resource_state(primary, 7, "linearizable"), "reserved");
    CHECK_STR(resource_state(backup, 7, "linearizable"), "not_primary");
    CHECK_STR(on_lease(3, "confirm", lease, 3, 1), "ok");
    CHECK(cluster_digests_agree(&cluster, primary));
    CHECK_STR(resource_state(backup, 7, "any"), "active");
    json_decref(answer);
    json_decref(again);
    cluster_release(&cluster);
}

static void
test_tick_expires_in_bounded_steps(void)
{
    json_t *tick;
    struct buf fields;

    cluster_init(&cluster, NULL);
    CLUSTER_UP(&cluster);
    for (unsigned i = 0; i < 70; i++) {
        create(100 + i, i);
        CHECK_STR(reserve(200 + i, i, 1, 10 - i % 2, NULL), "ok");
    }
    tick = cluster_tick(&cluster, 8);
    CHECK_INT(json_array_size(json_object_get(tick, "expired")), 0);
    json_decref(tick);
    tick = cluster_tick(&cluster, 10);
    CHECK_INT(json_array_size(json_object_get(tick, "expired")), 64);
    CHECK_INT(
        cluster_integer(json_array_get(json_object_get(tick, "expired"), 0),
                        "deadline"),
        9);
    json_decref(tick);
    tick = cluster_tick(&cluster, 3);
    CHECK_INT(cluster_integer(tick, "slot"), 10);
    CHECK_INT(json_array_size(json_object_get(tick, "expired")), 6);
    json_decref(tick);
    buf_init(&fields, 2048);
    buf_puts(&fields, "\"command\":\"reserve_bundle\",\"resources\":[0");
    for (unsigned i = 1; i < 64; i++)
        buf_printf(&fields, ",%u", i);
    buf_puts(&fields, "],\"holder\":2,\"ttl\":5");
    CHECK_STR(cluster_code(&cluster, 300, buf_text(&fields), NULL), "ok");
    buf_release(&fields);
    cluster_release(&cluster);
}

/*
 * The status and "error" of one request to the primary, or to a backup.  On
 * a busy machine the roles move between two requests: what was answered in
 * another view than it was sent in says nothing and is asked again.
 */
enum role { PRIMARY, BACKUP };
#define VIEWS_MAX 20

static void
check_refusal(enum role role, const char *method, const char *path,
              const char *body, int wanted_status, const char *wanted_error)
{
    for (unsigned i = 0; i < VIEWS_MAX; i++) {
        int status, primary = cluster_primary(&cluster, 5000);
        json_t *json;
        char view[24];
        bool same;

        CHECK(primary >= 0);
        snprintf(view, sizeof(view), "%s",
                 cluster_status_field(&cluster, (unsigned)primary, "view"));
        json = cluster_call(
            &cluster, ((unsigned)primary + (role == BACKUP)) % CLUSTER_NODES,
            method, path, body, &status);
        same = cluster_primary(&cluster, 5000) == primary &&
               strcmp(cluster_status_field(&cluster, (unsigned)primary, "view"),
                      view) == 0;
        if (same) {
            CHECK_INT(status, wanted_status);
            CHECK_STR(cluster_text(json, "error"), wanted_error);
            CHECK_STR(cluster_text(json, "certainty"), "fail");
        }
        json_decref(json);
        if (same)
            return;
    }
    CHECK(!"a view that lasts for one request");
}

static void
test_refusals(void)
{
    static const char *const bad[] = {
        "",
        "{",
        "[]",
        "{}",
        "{\"command\":\"fly\"}",
        "{\"command\":\"tick\"}",
        "{\"command\":\"revoke\",\"operation\":1,\"client\":1}",
        "{\"command\":\"revoke\",\"operation\":0,\"client\":1,\"lease\":1}",
        "{\"command\":\"revoke\",\"operation\":1,\"client\":-1,\"lease\":1}",
        "{\"command\":\"revoke\",\"operation\":1.5,\"client\":1,\"lease\":1}",
        "{\"command\":\"revoke\",\"operation\":\"12\",\"client\":1,"
        "\"lease\":1}",
        "{\"command\":\"revoke\",\"operation\":1,\"client\":1,\"lease\":1,"
        "\"lease\":2}",
        "{\"command\":\"revoke\",\"operation\":1,\"client\":1,\"lease\":1,"
        "\"slot\":2}",
    };
    CLEANUP_FREE char *large = xcalloc(1, 100000);

    cluster_init(&cluster, NULL);
    CLUSTER_UP(&cluster);
    for (unsigned i = 0; i < ARRAY_LEN(bad); i++)
        check_refusal(PRIMARY, "POST", "/v1/command", bad[i], 400,
                      "invalid_request");
    memset(large, ' ', 99999);
    check_refusal(PRIMARY, "POST", "/v1/command", large, 413, "too_large");
    check_refusal(PRIMARY, "POST", "/v1/tick", "{\"client\":1}", 400,
                  "invalid_request");
    check_refusal(PRIMARY, "GET", "/v1/resource/x", "", 400, "invalid_request");
    check_refusal(PRIMARY, "GET", "/v1/resource/1?claim=all", "", 400,
                  "invalid_request");
    check_refusal(PRIMARY, "GET", "/v1/lease/1?required=99", "", 409,
                  "fence_not_applied");
    check_refusal(PRIMARY, "GET", "/v1/nothing", "", 404, "no_such_route");
    check_refusal(PRIMARY, "PUT", "/v1/command", "{}", 404, "no_such_route");
    check_refusal(BACKUP, "POST", "/v1/tick", "{\"client\":1,\"slot\":1}", 421,
                  "not_primary");
    check_refusal(BACKUP, "POST", "/v1/command",
                  "{\"command\":\"revoke\",\"operation\":1,\"client\":1,"
                  "\"lease\":1}",
                  421, "not_primary");
    CHECK(cluster_caught_up(&cluster));
    cluster_release(&cluster);
}

static void
test_disk_reserve(void)
{
    static const char *const arguments[] = {"--disk-reserve-bytes",
                                            "1000000000000", NULL};
    unsigned primary;

    cluster_init(&cluster, arguments);
    primary = CLUSTER_UP(&cluster);
    CHECK_STR(resource_state(primary, 1, "linearizable"), "");
    cluster_sleep_ms(1200);
    check_refusal(PRIMARY, "POST", "/v1/command",
                  "{\"command\":\"revoke\",\"operation\":1,\"client\":1,"
                  "\"lease\":1}",
                  429, "overloaded");
    CHECK_STR(resource_state(primary, 1, "linearizable"), "");
    cluster_release(&cluster);
}

#define POSITIONS 12
#define CREATE_99                                                              \
    "{\"command\":\"create_resource\",\"operation\":99,\"client\":1,"          \
    "\"resource\":99}"

/* Resources until the log has no position for another: how many there are. */
static unsigned
create_until_the_end(void)
{
    unsigned count = 0;
    bool more = true;

    while (more && count <= POSITIONS) {
        char fields[80];
        json_t *answer;

        snprintf(fields, sizeof(fields),
                 "\"command\":\"create_resource\",\"resource\":%u", count + 1);
        answer = cluster_command(&cluster, count + 1, fields);
        more = strcmp(cluster_text(answer, "code"), "ok") == 0;
        json_decref(answer);
        count += more;
    }
    return count;
}

/* No position is left: nothing is accepted any more, nothing is lost, and views
 * still change. */
static void
test_positions_run_out(void)
{
    static const char *const arguments[] = {"--max-position", "12", NULL};
    unsigned primary, count;

    cluster_init(&cluster, arguments);
    primary = CLUSTER_UP(&cluster);
    count = create_until_the_end();
    CHECK(count > 0 && count < POSITIONS); /* views have positions, too */
    for (unsigned i = 0; i < 2; i++) {
        check_refusal(PRIMARY, "POST", "/v1/command", CREATE_99, 507,
                      "positions_exhausted");
        check_refusal(PRIMARY, "POST", "/v1/tick", "{\"client\":1,\"slot\":1}",
                      507, "positions_exhausted");
        primary = (unsigned)cluster_primary(&cluster, 5000);
        CHECK_STR(resource_state(primary, count, "linearizable"), "available");
        CHECK_STR(resource_state(primary, 99, "linearizable"), "");
        if (i == 0) {
            cluster_kill(&cluster, primary);
            CHECK(cluster_primary(&cluster, 10000) >= 0);
            cluster_start(&cluster, primary);
        }
    }
    CHECK(cluster_digests_agree(&cluster, primary));
    cluster_release(&cluster);
}

/* The last slot that there can be is never reached: time stays where it is. */
static void
test_slots_run_out(void)
{
    json_t *tick;

    cluster_init(&cluster, NULL);
    CLUSTER_UP(&cluster);
    create(1, 7);
    json_decref(cluster_tick(&cluster, 4));
    tick = cluster_tick(&cluster, INT64_MAX);
    CHECK_STR(cluster_text(tick, "code"), "slot_overflow");
    CHECK_INT(cluster_integer(tick, "slot"), 4);
    json_decref(tick);
    CHECK_STR(reserve(2, 7, 1, 5, &tick), "ok");
    CHECK_INT(cluster_integer(tick, "deadline"), 9);
    json_decref(tick);
    cluster_release(&cluster);
}

/* Clients that go away while their request waits. */
static void
test_impatient_clients(void)
{
    unsigned primary;

    cluster_init(&cluster, NULL);
    primary = CLUSTER_UP(&cluster);
    create(1, 7);
    for (unsigned i = 0; i < CLUSTER_NODES; i++)
        if (i != primary)
            cluster_pause(&cluster, i);
    for (unsigned i = 0; i < 20; i++) {
        struct http_client h = {-1, cluster_client_port(&cluster, primary)};
        char body[120];

        snprintf(body, sizeof(body),
                 "{\"operation\":%u,\"client\":1,"
                 "\"command\":\"create_resource\",\"resource\":%u}",
                 100 + i, 100 + i);
        CHECK(http_client_send(&h, "POST", "/v1/command", body) == 0);
        http_client_close(&h);
    }
    for (unsigned i = 0; i < CLUSTER_NODES; i++)
        if (i != primary)
            cluster_resume(&cluster, i);
    create(2, 8);
    CHECK(cluster_caught_up(&cluster));
    cluster_release(&cluster);
}

static void
test_strangers_on_the_ports(void)
{
    unsigned primary;

    cluster_init(&cluster, NULL);
    primary = CLUSTER_UP(&cluster);
    for (unsigned i = 0; i < 2 * CLUSTER_NODES; i++) {
        struct sockaddr_in a = {.sin_family = AF_INET,
                                .sin_port =
                                    htons((uint16_t)(cluster.base_port + i)),
                                .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        CLEANUP_CLOSE int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        char noise[3000];

        memset(noise, 0xa5 + (int)i, sizeof(noise));
        CHECK(connect(fd, (struct sockaddr *)&a, sizeof(a)) == 0);
        CHECK(send(fd, noise, sizeof(noise), MSG_NOSIGNAL) > 0);
    }
    create(1, 7);
    CHECK(cluster_digests_agree(&cluster, primary));
    cluster_release(&cluster);
}

/* One that names another cluster is let in by nobody. */
static void
test_stranger_cluster(void)
{
    static const char *const arguments[] = {"--cluster", "other", NULL};
    char path[128];
    struct error err;
    CLEANUP_FREE char *text = NULL;

    cluster_init(&cluster, NULL);
    cluster_start(&cluster, 0);
    cluster_start(&cluster, 1);
    CHECK(cluster_primary(&cluster, 10000) >= 0);
    for (unsigned i = 0; arguments[i] != NULL; i++)
        cluster.arguments[i] = arguments[i];
    cluster_start(&cluster, 2);
    for (unsigned i = 0; i < 20; i++)
        create(1 + i, 1 + i);
    cluster_sleep_ms(500);
    CHECK_STR(cluster_status_field(&cluster, 2, "op"), "0");
    CHECK_STR(cluster_status_field(&cluster, 2, "applied"), "0");
    snprintf(path, sizeof(path), "%s/n1.log", cluster.dir);
    text = file_read(path, 1u << 20, NULL, &err);
    CHECK(text != NULL && strstr(text, "another cluster") != NULL);
    cluster_release(&cluster);
}

/* ---- it survives ---- */

struct load {
    pthread_t thread;
    unsigned number;
    volatile bool stop;
    uint64_t acknowledged; /* operations number<<32|1.. up to here are ok */
};

static void *
load_run(void *arg)
{
    struct load *l = arg;

    while (!l->stop) {
        uint64_t next = l->acknowledged + 1;
        json_t *answer;
        char fields[80];

        snprintf(fields, sizeof(fields),
                 "\"command\":\"create_resource\",\"resource\":%" PRIu64,
                 (uint64_t)l->number * 200 + next % 200);
        answer =
            cluster_command(&cluster, (uint64_t)l->number << 32 | next, fields);
        if (answer != NULL)
            l->acknowledged = next;
        json_decref(answer);
    }
    return NULL;
}

static void
test_kill_of_the_primary_under_load(void)
{
    struct load loads[4] = {{0}};
    unsigned old, primary;
    int64_t began_ms;

    cluster_init(&cluster, NULL);
    old = CLUSTER_UP(&cluster);
    create(1, 5000);
    for (unsigned i = 0; i < ARRAY_LEN(loads); i++) {
        loads[i].number = i + 1;
        pthread_create(&loads[i].thread, NULL, load_run, &loads[i]);
    }
    cluster_sleep_ms(500);
    cluster_kill(&cluster, old);
    began_ms = cluster_now_ms();
    CHECK_STR(reserve(2, 5000, 1, 5, NULL), "ok");
    printf("# failover to the first write: %d ms\n",
           (int)(cluster_now_ms() - began_ms));
    cluster_start(&cluster, old);
    CHECK(cluster_wait_status(&cluster, old, "role", "backup", 10000));
    cluster_sleep_ms(500);
    for (unsigned i = 0; i < ARRAY_LEN(loads); i++) {
        loads[i].stop = true;
        pthread_join(loads[i].thread, NULL);
        CHECK(loads[i].acknowledged > 10);
    }
    /* The last operation of each is answered from the table, everywhere. */
    for (unsigned i = 0; i < ARRAY_LEN(loads); i++) {
        json_t *answer;
        char fields[80];

        snprintf(fields, sizeof(fields),
                 "\"command\":\"create_resource\",\"resource\":%" PRIu64,
                 (i + 1) * 200 + loads[i].acknowledged % 200);
        cluster_code(&cluster, (uint64_t)(i + 1) << 32 | loads[i].acknowledged,
                     fields, &answer);
        CHECK(json_is_true(json_object_get(answer, "cached")));
        json_decref(answer);
    }
    primary = (unsigned)cluster_primary(&cluster, 5000);
    CHECK(cluster_wait_status(&cluster, old, "recovery", "suffix", 5000) ||
          cluster_wait_status(&cluster, old, "recovery",
                              "divergent_suffix_discarded", 100));
    CHECK(cluster_digests_agree(&cluster, primary));
    cluster_release(&cluster);
}

/*
 * Bits are wrong between the replicas and nothing below them notices: they do,
 * and what they acknowledge is still the same everywhere.  A wrong length may
 * not leave one waiting for the rest of a frame that never comes.
 */
static void
test_damage_between_replicas_under_load(void)
{
    struct load load = {.number = 1};
    uint64_t acknowledged, corrupted;
    int64_t noticed = 0;

    cluster_init(&cluster, NULL);
    CLUSTER_UP(&cluster);
    pthread_create(&load.thread, NULL, load_run, &load);
    cluster_corrupt(&cluster, 40);
    cluster_sleep_ms(4000);
    cluster_corrupt(&cluster, 0);
    corrupted = cluster_corrupted(&cluster);
    acknowledged = load.acknowledged;
    for (unsigned i = 0; i < 200 && load.acknowledged < acknowledged + 10; i++)
        cluster_sleep_ms(50);
    CHECK(load.acknowledged >= acknowledged + 10);
    load.stop = true;
    pthread_join(load.thread, NULL);
    for (unsigned i = 0; i < CLUSTER_NODES; i++)
        noticed += cluster_metric(&cluster, i, "peer_frames_corrupt_total");
    printf("# %" PRIu64 " bits wrong, %" PRId64 " noticed, %" PRIu64
           " commands meanwhile\n",
           corrupted, noticed, acknowledged);
    CHECK(corrupted > 10 && noticed > 10);
    CHECK(cluster_caught_up(&cluster));
    cluster_release(&cluster);
}

static void
test_graceful_end_under_load(void)
{
    struct load loads[3] = {{0}};
    unsigned old;

    cluster_init(&cluster, NULL);
    old = CLUSTER_UP(&cluster);
    for (unsigned i = 0; i < ARRAY_LEN(loads); i++) {
        loads[i].number = i + 1;
        pthread_create(&loads[i].thread, NULL, load_run, &loads[i]);
    }
    cluster_sleep_ms(300);
    cluster_signal(&cluster, old, SIGTERM);
    CHECK_INT(cluster_wait(&cluster, old), 0);
    cluster_start(&cluster, old);
    CHECK(cluster_wait_status(&cluster, old, "role", "backup", 10000));
    for (unsigned i = 0; i < ARRAY_LEN(loads); i++) {
        loads[i].stop = true;
        pthread_join(loads[i].thread, NULL);
        CHECK(loads[i].acknowledged > 0);
    }
    CHECK(cluster_caught_up(&cluster));
    cluster_release(&cluster);
}

static void
test_restart_of_all(void)
{
    json_t *first, *second;
    unsigned primary;

    cluster_init(&cluster, NULL);
    CLUSTER_UP(&cluster);
    create(1, 7);
    CHECK_STR(reserve(2, 7, 3, 5, &first), "ok");
    CHECK(cluster_caught_up(&cluster));
    for (unsigned i = 0; i < CLUSTER_NODES; i++)
        cluster_kill(&cluster, i);
    primary = CLUSTER_UP(&cluster);
    CHECK_STR(reserve(2, 7, 3, 5, &second), "ok");
    CHECK(json_is_true(json_object_get(second, "cached")));
    CHECK_INT(cluster_integer(second, "index"),
              cluster_integer(first, "index"));
    CHECK_STR(resource_state(primary, 7, "linearizable"), "reserved");
    CHECK_STR(cluster_status_field(&cluster, primary, "recovery_start"), "log");
    json_decref(first);
    json_decref(second);
    cluster_release(&cluster);
}

static const char *const small_snapshots[] = {"--snapshot-interval", "64",
                                              "--retain-entries", "0", NULL};

static void
test_rejoin_by_snapshot(void)
{
    unsigned primary, late;

    cluster_init(&cluster, small_snapshots);
    primary = CLUSTER_UP(&cluster);
    late = (primary + 1) % CLUSTER_NODES;
    create(1, 1);
    CHECK(cluster_caught_up(&cluster));
    cluster_kill(&cluster, late);
    for (unsigned i = 0; i < 300; i++)
        create(100 + i, 100 + i);
    CHECK(strtol(cluster_status_field(&cluster, primary, "snapshot"), NULL,
                 10) > 100);
    cluster_start(&cluster, late);
    CHECK(cluster_wait_status(&cluster, late, "recovery", "snapshot_install",
                              10000));
    CHECK(cluster_digests_agree(&cluster, primary));
    /* It comes back from what it installed. */
    cluster_kill(&cluster, late);
    cluster_start(&cluster, late);
    CHECK(cluster_wait_status(&cluster, late, "role", "backup", 10000));
    CHECK(cluster_digests_agree(&cluster, primary));
    cluster_release(&cluster);
}

static void
test_lost_disk(void)
{
    unsigned primary, lost;
    struct error err;
    char path[128];

    cluster_init(&cluster, NULL);
    primary = CLUSTER_UP(&cluster);
    lost = (primary + 1) % CLUSTER_NODES;
    create(1, 1);
    cluster_kill(&cluster, lost);
    snprintf(path, sizeof(path), "%s/n%u", cluster.dir, lost + 1);
    CHECK_OK(dir_remove(path, &err), &err);
    cluster_start_as(&cluster, lost, false);
    CHECK(cluster_wait_status(&cluster, lost, "role", "backup", 10000));
    CHECK(cluster_digests_agree(&cluster, primary));
    cluster_release(&cluster);
}

/* ---- a deposed primary ---- */

/* A linearizable read at 'node', sent now, answered after 'then'. */
static const char *
read_late(unsigned node, unsigned resource, void (*then)(unsigned node))
{
    static char state[40];
    struct http_client h = {-1, cluster_client_port(&cluster, node)};
    json_t *json = NULL;
    char path[64];
    int status = 0;

    snprintf(path, sizeof(path), "/v1/resource/%u", resource);
    CHECK(http_client_send(&h, "GET", path, "") == 0);
    if (then != NULL)
        then(node);
    CHECK(http_client_receive(&h, 8000, &status, &json) == 0);
    http_client_close(&h);
    snprintf(state, sizeof(state), "%s",
             cluster_text(json, status == 200 ? "state" : "error"));
    json_decref(json);
    return state;
}

static void
resume(unsigned node)
{
    cluster_resume(&cluster, node);
}

/* Waits until another node than 'old' leads. */
static unsigned
successor(unsigned old)
{
    int64_t deadline_ms = cluster_now_ms() + 10000;
    int primary;

    do {
        primary = cluster_primary(&cluster, 1000);
    } while ((primary < 0 || (unsigned)primary == old) &&
             cluster_now_ms() < deadline_ms);
    CHECK(primary >= 0 && (unsigned)primary != old);
    return (unsigned)primary;
}

static void
test_read_at_a_primary_that_slept(void)
{
    const char *told;
    json_t *answer;
    unsigned old;
    int64_t lease;

    cluster_init(&cluster, NULL);
    old = CLUSTER_UP(&cluster);
    create(1, 7);
    CHECK_STR(reserve(2, 7, 3, 5, &answer), "ok");
    lease = cluster_integer(answer, "index");
    json_decref(answer);
    cluster_pause(&cluster, old);
    successor(old);
    CHECK_STR(on_lease(3, "release", lease, 3, 1), "ok");
    told = read_late(old, 7, resume);
    printf("# the old primary told: %s\n", told);
    CHECK(strcmp(told, "reserved") != 0);
    CHECK(cluster_wait_status(&cluster, old, "role", "backup", 10000));
    CHECK(cluster_caught_up(&cluster));
    cluster_release(&cluster);
}

/* What an isolated primary tells after its successor freed the resource. */
static const char *
read_at_isolated_primary(const char *const *arguments)
{
    static char told[40];
    json_t *answer;
    unsigned old;
    int64_t lease;

    cluster_init(&cluster, arguments);
    old = CLUSTER_UP(&cluster);
    create(1, 7);
    CHECK_STR(reserve(2, 7, 3, 5, &answer), "ok");
    lease = cluster_integer(answer, "index");
    json_decref(answer);
    cluster_isolate(&cluster, old);
    successor(old);
    CHECK_STR(on_lease(3, "release", lease, 3, 1), "ok");
    snprintf(told, sizeof(told), "%s", read_late(old, 7, NULL));
    cluster_heal(&cluster);
    CHECK(cluster_wait_status(&cluster, old, "role", "backup", 10000));
    CHECK(cluster_caught_up(&cluster));
    cluster_release(&cluster);
    return told;
}

static void
test_read_at_an_isolated_primary(void)
{
    const char *told = read_at_isolated_primary(NULL);

    printf("# the isolated primary told: %s\n", told);
    CHECK(strcmp(told, "reserved") != 0 && strcmp(told, "available") != 0);
}

/* A write that an isolated primary takes is unknown, and leaves no trace. */
static void
test_write_at_an_isolated_primary(void)
{
    static const char *const arguments[] = {"--request-timeout-ms", "400",
                                            NULL};
    unsigned old;
    json_t *json;
    int status;

    cluster_init(&cluster, arguments);
    old = CLUSTER_UP(&cluster);
    create(1, 7);
    cluster_isolate(&cluster, old);
    json = cluster_call(&cluster, old, "POST", "/v1/command",
                        "{\"operation\":2,\"client\":1,\"command\":\"reserve\","
                        "\"resource\":7,\"holder\":1,\"ttl\":5}",
                        &status);
    CHECK(status == 504 || status == 503);
    CHECK_STR(cluster_text(json, "certainty"),
              status == 504 ? "unknown" : "fail");
    json_decref(json);
    successor(old);
    create(3, 8);
    cluster_heal(&cluster);
    CHECK(cluster_wait_status(&cluster, old, "role", "backup", 10000));
    CHECK(cluster_caught_up(&cluster));
    cluster_release(&cluster);
}

/* ---- durable state ---- */

static void
check_refused(const char *file, int64_t at, bool cut, const char *needle)
{
    unsigned primary;

    cluster_init(&cluster, small_snapshots);
    primary = CLUSTER_UP(&cluster);
    for (unsigned i = 0; i < 100; i++)
        create(100 + i, 100 + i);
    CHECK(cluster_digests_agree(&cluster, primary));
    cluster_kill(&cluster, primary);
    CHECK(cluster_damage(cluster_path(&cluster, primary, file), at, cut));
    cluster_start(&cluster, primary);
    CHECK_INT(cluster_wait(&cluster, primary), 76);
    CHECK(cluster_log_has(&cluster, primary, "refusing to start"));
    CHECK(cluster_log_has(&cluster, primary, needle));
    /* The others go on without it. */
    create(1000, 1000);
    cluster_release(&cluster);
}

#define FIRST_SEGMENT "log/00000000000000000001.log"

static void
test_flipped_bit_in_the_log(void)
{
    check_refused(FIRST_SEGMENT, 300, false, FIRST_SEGMENT);
}

static void
test_flipped_bit_in_the_last_frame(void)
{
    check_refused(FIRST_SEGMENT, -5, false, "bad checksum at byte");
}

static void
test_cut_log(void)
{
    check_refused(FIRST_SEGMENT, -5, true, "frame is cut at byte");
}

static void
test_damaged_meta(void)
{
    check_refused("meta", 150, false, "meta: bad checksum");
}

static void
test_damaged_snapshot(void)
{
    check_refused("snapshot", -100, false, "snapshot: bad checksum");
}

static void
test_directory_of_another(void)
{
    char from[128], to[128];
    unsigned primary, other;

    cluster_init(&cluster, NULL);
    primary = CLUSTER_UP(&cluster);
    other = (primary + 1) % CLUSTER_NODES;
    create(1, 1);
    cluster_kill(&cluster, primary);
    cluster_kill(&cluster, other);
    snprintf(from, sizeof(from), "%s/n%u", cluster.dir, primary + 1);
    snprintf(to, sizeof(to), "%s/n%u", cluster.dir, other + 1);
    {
        struct error err;

        CHECK_OK(dir_remove(to, &err), &err);
    }
    CHECK(rename(from, to) == 0);
    cluster_start(&cluster, other);
    CHECK_INT(cluster_wait(&cluster, other), 77);
    CHECK(cluster_log_has(&cluster, other, "belongs to node"));
    cluster_release(&cluster);
}

static void
test_failed_write_ends_the_process(void)
{
    unsigned primary, full;

    cluster_init(&cluster, NULL);
    primary = CLUSTER_UP(&cluster);
    full = (primary + 1) % CLUSTER_NODES;
    CHECK(cluster_caught_up(&cluster));
    cluster_kill(&cluster, full);
    cluster.file_bytes_max = 12000;
    cluster_start(&cluster, full);
    cluster.file_bytes_max = 0;
    for (unsigned i = 0; i < 200; i++)
        create(100 + i, 100 + i);
    CHECK_INT(cluster_wait(&cluster, full), 74);
    cluster_start(&cluster, full);
    CHECK(cluster_wait_status(&cluster, full, "role", "backup", 10000));
    CHECK(cluster_digests_agree(&cluster, primary));
    cluster_release(&cluster);
}

static void
test_exit_codes(void)
{
    static const char *const unknown[] = {"--no-such-option", NULL};
    static const char *const bug[] = {"--bug", "no-such-bug", NULL};
    struct replica_cluster twin;

    cluster_init(&cluster, unknown);
    cluster_start(&cluster, 0);
    CHECK_INT(cluster_wait(&cluster, 0), 64);
    cluster_release(&cluster);
    cluster_init(&cluster, bug);
    cluster_start(&cluster, 0);
    CHECK_INT(cluster_wait(&cluster, 0), 64);
    cluster_release(&cluster);
    cluster_init(&cluster, NULL);
    CLUSTER_UP(&cluster);
    /* A second process on the same directory and ports. */
    twin = cluster;
    twin.pids[0] = 0;
    cluster_start(&twin, 0);
    CHECK_INT(cluster_wait(&twin, 0), 64);
    CHECK(cluster_caught_up(&cluster));
    for (unsigned i = 0; i < CLUSTER_NODES; i++)
        cluster_signal(&cluster, i, SIGTERM);
    for (unsigned i = 0; i < CLUSTER_NODES; i++)
        CHECK_INT(cluster_wait(&cluster, i), 0);
    cluster_release(&cluster);
}

/* ---- planted bugs ---- */

static void
test_bug_stale_read(void)
{
    static const char *const arguments[] = {"--bug", "stale-read", NULL};

    CHECK_STR(read_at_isolated_primary(arguments), "reserved");
}

static void
test_bug_double_allocation(void)
{
    static const char *const arguments[] = {"--bug", "double-allocation", NULL};
    unsigned primary;

    cluster_init(&cluster, arguments);
    primary = CLUSTER_UP(&cluster);
    create(1, 7);
    CHECK_STR(reserve(2, 7, 1, 100, NULL), "ok");
    for (unsigned i = 0; i < 4; i++)
        CHECK_STR(reserve(3 + i, 7, 2, 100, NULL), "resource_busy");
    CHECK_STR(reserve(7, 7, 2, 100, NULL), "ok");
    CHECK(cluster_digests_agree(&cluster, primary));
    cluster_release(&cluster);
}

static void
test_bug_forget_operations(void)
{
    static const char *const arguments[] = {"--bug", "forget-operations", NULL};
    json_t *first, *again;

    cluster_init(&cluster, arguments);
    CLUSTER_UP(&cluster);
    create(1, 7);
    CHECK_STR(reserve(2, 7, 3, 5, &first), "ok");
    CHECK_STR(on_lease(3, "release", cluster_integer(first, "index"), 3, 1),
              "ok");
    CHECK(cluster_caught_up(&cluster));
    for (unsigned i = 0; i < CLUSTER_NODES; i++)
        cluster_kill(&cluster, i);
    CLUSTER_UP(&cluster);
    /* Executed a second time: another lease for one operation. */
    CHECK_STR(reserve(2, 7, 3, 5, &again), "ok");
    CHECK(!json_is_true(json_object_get(again, "cached")));
    CHECK(cluster_integer(again, "index") > cluster_integer(first, "index"));
    json_decref(first);
    json_decref(again);
    cluster_release(&cluster);
}

/* One that forgot beside two that did not: they part, and none ends. */
static void
test_bug_forget_operations_diverges(void)
{
    static const char *const arguments[] = {"--bug", "forget-operations", NULL};
    unsigned primary, forgot;
    json_t *first;

    cluster_init(&cluster, arguments);
    primary = CLUSTER_UP(&cluster);
    forgot = (primary + 1) % CLUSTER_NODES;
    create(1, 7);
    CHECK_STR(reserve(2, 7, 3, 5, &first), "ok");
    CHECK_STR(on_lease(3, "release", cluster_integer(first, "index"), 3, 1),
              "ok");
    json_decref(first);
    CHECK(cluster_caught_up(&cluster));
    cluster_kill(&cluster, forgot);
    cluster_start(&cluster, forgot);
    CHECK(cluster_wait_status(&cluster, forgot, "role", "backup", 10000));
    CHECK_STR(reserve(2, 7, 3, 5, NULL), "ok");
    CHECK_STR(resource_state(primary, 7, "linearizable"), "available");
    CHECK(cluster_wait_status(
        &cluster, forgot, "applied",
        cluster_status_field(&cluster, primary, "applied"), 5000));
    CHECK_STR(resource_state(forgot, 7, "any"), "reserved");
    json_decref(cluster_tick(&cluster, 500));
    create(9, 9);
    CHECK(cluster_wait_status(
        &cluster, forgot, "applied",
        cluster_status_field(&cluster, primary, "applied"), 5000));
    cluster_release(&cluster);
}

static void
test_bug_early_expiry(void)
{
    static const char *const arguments[] = {"--bug", "early-expiry", NULL};
    unsigned primary;

    cluster_init(&cluster, arguments);
    CLUSTER_UP(&cluster);
    create(1, 7);
    CHECK_STR(reserve(2, 7, 3, 10, NULL), "ok");
    json_decref(cluster_tick(&cluster, 7));
    /* A tick that was asked for twice tells nothing the second time. */
    primary = (unsigned)cluster_primary(&cluster, 10000);
    CHECK_STR(resource_state(primary, 7, "linearizable"), "available");
    cluster_release(&cluster);
}

static void
test_bug_ignore_epoch(void)
{
    static const char *const arguments[] = {"--bug", "ignore-epoch", NULL};
    json_t *answer;
    int64_t lease;

    cluster_init(&cluster, arguments);
    CLUSTER_UP(&cluster);
    create(1, 7);
    CHECK_STR(reserve(2, 7, 3, 10, &answer), "ok");
    lease = cluster_integer(answer, "index");
    json_decref(answer);
    CHECK_STR(on_lease(3, "confirm", lease, 3, 1), "ok");
    CHECK_STR(on_lease(4, "revoke", lease, 0, 0), "ok");
    CHECK_STR(on_lease(5, "release", lease, 3, 1), "ok");
    cluster_release(&cluster);
}

/* An isolated primary acknowledges what its successor never hears of. */
static void
test_bug_ack_before_commit(void)
{
    static const char *const arguments[] = {"--bug", "ack-before-commit", NULL};
    unsigned old, primary;
    json_t *json;
    int status;

    cluster_init(&cluster, arguments);
    old = CLUSTER_UP(&cluster);
    create(1, 7);
    /* Its engine is built again from a snapshot and what follows it. */
    for (unsigned i = 0; i < 50; i++)
        create(100 + i, 100 + i);
    CHECK(cluster_digests_agree(&cluster, old));
    cluster_isolate(&cluster, old);
    json = cluster_call(&cluster, old, "POST", "/v1/command",
                        "{\"operation\":2,\"client\":1,\"command\":\"reserve\","
                        "\"resource\":7,\"holder\":1,\"ttl\":5}",
                        &status);
    CHECK_INT(status, 200);
    CHECK_STR(cluster_text(json, "code"), "ok");
    json_decref(json);
    primary = successor(old);
    CHECK_STR(resource_state(primary, 7, "linearizable"), "available");
    create(3, 8);
    cluster_heal(&cluster);
    CHECK(cluster_wait_status(&cluster, old, "role", "backup", 10000));
    CHECK(cluster_caught_up(&cluster));
    CHECK_STR(resource_state(old, 7, "any"), "available");
    cluster_release(&cluster);
}

int
main(void)
{
    RUN_CLUSTER(&cluster, test_writes_and_reads);
    RUN_CLUSTER(&cluster, test_tick_expires_in_bounded_steps);
    RUN_CLUSTER(&cluster, test_refusals);
    RUN_CLUSTER(&cluster, test_disk_reserve);
    RUN_CLUSTER(&cluster, test_positions_run_out);
    RUN_CLUSTER(&cluster, test_slots_run_out);
    RUN_CLUSTER(&cluster, test_impatient_clients);
    RUN_CLUSTER(&cluster, test_strangers_on_the_ports);
    RUN_CLUSTER(&cluster, test_stranger_cluster);
    RUN_CLUSTER(&cluster, test_kill_of_the_primary_under_load);
    RUN_CLUSTER(&cluster, test_damage_between_replicas_under_load);
    RUN_CLUSTER(&cluster, test_graceful_end_under_load);
    RUN_CLUSTER(&cluster, test_restart_of_all);
    RUN_CLUSTER(&cluster, test_rejoin_by_snapshot);
    RUN_CLUSTER(&cluster, test_lost_disk);
    RUN_CLUSTER(&cluster, test_read_at_a_primary_that_slept);
    RUN_CLUSTER(&cluster, test_read_at_an_isolated_primary);
    RUN_CLUSTER(&cluster, test_write_at_an_isolated_primary);
    RUN_CLUSTER(&cluster, test_flipped_bit_in_the_log);
    RUN_CLUSTER(&cluster, test_flipped_bit_in_the_last_frame);
    RUN_CLUSTER(&cluster, test_cut_log);
    RUN_CLUSTER(&cluster, test_damaged_meta);
    RUN_CLUSTER(&cluster, test_damaged_snapshot);
    RUN_CLUSTER(&cluster, test_directory_of_another);
    RUN_CLUSTER(&cluster, test_failed_write_ends_the_process);
    RUN_CLUSTER(&cluster, test_exit_codes);
    RUN_CLUSTER(&cluster, test_bug_stale_read);
    RUN_CLUSTER(&cluster, test_bug_double_allocation);
    RUN_CLUSTER(&cluster, test_bug_forget_operations);
    RUN_CLUSTER(&cluster, test_bug_forget_operations_diverges);
    RUN_CLUSTER(&cluster, test_bug_early_expiry);
    RUN_CLUSTER(&cluster, test_bug_ignore_epoch);
    RUN_CLUSTER(&cluster, test_bug_ack_before_commit);
    return tap_done();
}
