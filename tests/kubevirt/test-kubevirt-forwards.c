/* SPDX-License-Identifier: Apache-2.0 */
/* Connections to a guest's port through the fake API server: they share port
 * forwards, back off, and keep their address when the pod changes. */
#include "config.h"

#include <arpa/inet.h>
#include <poll.h>

#include "nodes/runtime-dir.h"
#include "tests/lib/host.h"
#include "tests/lib/kube-guests.h"

#define BULK_BYTES (12u << 20) /* more than all windows and buffers hold */

static struct provider provider;
static int listener;
static uint16_t port;
static const char *transport = "portforward";

static void
setup(const char *run)
{
    json_auto_t *params =
        json_pack("{s:s, s:s, s:s, s:s}", "kubeconfig", kubeconfig, "transport",
                  transport, "image", "registry.example/ordeal:1", "namespace",
                  "default");
    char runtime_dir[RUNTIME_DIR_SIZE], line[32];
    const struct cluster_spec spec = {
        .node_count = 1, .run_id = run, .runtime_dir = runtime_dir};

    listener = dial_listen(&port);
    snprintf(line, sizeof(line), "forward %u=%u", port, port);
    order(line);
    CHECK_OK(provider_open(&provider, &provider_kubevirt_ops, clock_monotonic(),
                           params, &err),
             &err);
    CHECK_OK(runtime_dir_create(run, runtime_dir, &err), &err);
    CHECK_OK(provider_create(&provider, &spec, &err), &err);
}

static void
teardown(void)
{
    provider_close(&provider);
    close(listener);
    CHECK_STR(complaints(), "0\n");
}

static unsigned
count_forwards(uint16_t to)
{
    CLEANUP_FREE char *path = xasprintf("%s/log", dir);
    CLEANUP_FREE char *log = file_read(path, 16u << 20, NULL, &err);
    CLEANUP_FREE char *request = xasprintf("/portforward/%u/tcp ", to);
    unsigned count = 0;

    for (const char *at = log; (at = strstr(at, request)) != NULL; at++)
        count++;
    return count;
}

static int
dial_port(enum dial_outcome expected)
{
    struct dial_answer answer = {.fd = -1};

    CHECK_OK(dial(provider.cluster.dialer, 0, port, DIAL_FROM_DRIVER,
                  60 * NS_PER_S, &answer, &err),
             &err);
    CHECK_INT(answer.outcome, expected);
    return answer.fd;
}

/* Sends in one direction, and reads only when no more can be sent. */
static void
check_transfer(int from, int to, size_t len)
{
    CLEANUP_FREE char *out = xcalloc(1, len), *in = xcalloc(1, len);
    size_t sent = 0, received = 0;

    for (size_t i = 0; i < len; i++)
        out[i] = (char)(i % 251);
    while (received < len) {
        ssize_t n =
            send(from, out + sent, len - sent, MSG_DONTWAIT | MSG_NOSIGNAL);

        if (n > 0)
            sent += (size_t)n;
        else if ((n = recv(to, in + received, len - received, 0)) > 0)
            received += (size_t)n;
        else
            break;
    }
    CHECK(memcmp(in, out, len) == 0);
}

/* Makes a connection, and returns whether it needed no new port forward. */
static bool
exchange(size_t len, bool client_closes)
{
    unsigned before = count_forwards(port);
    int client = dial_port(DIAL_CONNECTED),
        server = accept(listener, NULL, NULL);
    CLEANUP_CLOSE int other = client_closes ? server : client;
    char byte;

    check_transfer(client, server, len);
    check_transfer(server, client, len);
    close(client_closes ? client : server);
    CHECK_INT(recv(other, &byte, 1, 0), 0);
    return count_forwards(port) == before;
}

/* Connects until 'wanted' connections in a row have reused a forward. */
static bool
reuses(unsigned wanted)
{
    unsigned streak = 0;

    for (unsigned i = 0; i < 500 && streak < wanted; i++)
        streak = exchange(100, i % 2) ? streak + 1 : 0;
    return streak == wanted;
}

static bool
carrier_answers(void *timeout_ns)
{
    const struct kubevirt *k = provider.state;
    struct dial_answer answer;

    return carriers_dial(k->carriers, 0, port, *(int64_t *)timeout_ns, &answer);
}

static void
test_connections_share_forwards(void)
{
    unsigned logins, forwards;

    setup("share");
    logins = count_forwards(22);
    CHECK(reuses(40));
    CHECK(count_forwards(22) - logins <= 2 * CARRIERS_PER_NODE_MAX);
    CHECK(exchange(BULK_BYTES, false));
    /* The forwards end with their pod, and no connection is lost by that. */
    CHECK_OK(provider_power_off(&provider, 0, &err), &err);
    dial_port(DIAL_SILENT);
    CHECK_OK(provider_power_on(&provider, 0, &err), &err);
    CHECK(reuses(10));
    /* The guest refuses connections without the API server, too. */
    forwards = count_forwards(port);
    shutdown(listener, SHUT_RDWR);
    for (int i = 0; i < 40; i++)
        dial_port(DIAL_REFUSED);
    CHECK(count_forwards(port) - forwards < 20);
    /* A dial that gives up does not cost its carrier. */
    for (int i = 0; i <= CARRIERS_PER_NODE_MAX; i++) {
        struct clock *clock = clock_monotonic();

        carrier_answers(&(int64_t){0});
        CHECK(clock_poll(clock, clock_now_ns(clock) + 60 * NS_PER_S, NS_PER_MS,
                         carrier_answers, &(int64_t){60 * NS_PER_S}));
    }
    teardown();
}

static bool
guest_has_refused(void *log_path)
{
    CLEANUP_FREE char *log = file_read(log_path, 1u << 20, NULL, &err);

    CHECK(!exchange(100, true));
    return strstr(log, "refused local port forward") != NULL;
}

static void
test_a_guest_that_prohibits_forwarding_is_reached(void)
{
    struct clock *clock = clock_monotonic();
    CLEANUP_FREE char *log = NULL;

    cluster.no_forwarding = true;
    setup("strict");
    log = xasprintf("%s/log", cluster.guests[cluster.count - 1].sshd.dir);
    CHECK(clock_poll(clock, clock_now_ns(clock) + 60 * NS_PER_S,
                     100 * NS_PER_MS, guest_has_refused, log));
    teardown();
}

/* ---- a node that is down ---- */

static struct dial_way
find_way(void)
{
    struct dial_way way = {0};

    CHECK(dial_find_way(provider.cluster.dialer, 0, port,
                        cluster_client_host(&provider.cluster, 0), &way));
    return way;
}

static struct dial_answer
connect_as_program(const struct dial_way *way)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(way->port)};
    struct dial_answer answer = {.fd = -1};

    inet_pton(AF_INET, way->address, &to.sin_addr);
    CHECK_OK(dial_connect(socket(AF_INET, SOCK_STREAM, 0), &to, 60 * NS_PER_S,
                          &answer, &err),
             &err);
    return answer;
}

static bool
is_refused(void *way)
{
    CLEANUP_CLOSE int fd = connect_as_program(way).fd;

    return fd < 0;
}

/* Probes connect too, but send nothing. */
static bool
reaches_listener(void *way)
{
    CLEANUP_CLOSE int client = connect_as_program(way).fd;
    struct pollfd fds[] = {{client, POLLIN, 0}, {listener, POLLIN, 0}};
    char byte;

    if (client < 0 || send(client, "x", 1, MSG_NOSIGNAL) != 1)
        return false;
    while (poll(fds, 2, -1) > 0 && fds[0].revents == 0) {
        CLEANUP_CLOSE int server = accept(listener, NULL, NULL);

        shutdown(server, SHUT_WR);
        if (recv(server, &byte, 1, 0) == 1)
            return true;
    }
    return false;
}

static bool
eventually(bool (*is_so)(void *), void *ctx)
{
    struct clock *clock = clock_monotonic();

    return clock_poll(clock, clock_now_ns(clock) + 60 * NS_PER_S,
                      50 * NS_PER_MS, is_so, ctx);
}

/* A connection pool keeps the address that it was first given. */
static void
test_a_program_keeps_its_address_over_a_new_pod(void)
{
    struct dial_way first, meanwhile;

    setup("stable");
    first = find_way();
    CHECK(eventually(reaches_listener, &first));
    CHECK_OK(machine_kill(&provider, 0, &err), &err);
    meanwhile = find_way();
    CHECK_STR(meanwhile.address, first.address);
    CHECK_INT(meanwhile.port, first.port);
    CHECK(eventually(is_refused, &first));
    CHECK_OK(provider_power_on(&provider, 0, &err), &err);
    CHECK(eventually(reaches_listener, &first));
    teardown();
}

static void
test_a_pod_that_another_started_is_reached(void)
{
    struct dial_way way;

    setup("started");
    way = find_way();
    CHECK_OK(machine_kill(&provider, 0, &err), &err);
    CHECK_OK(instances_ask(provider.state, 0, false, "start", json_object(),
                           "\n", &err),
             &err);
    CHECK_OK(instances_wait_until(provider.state, 0, instances_serves, &err),
             &err);
    CHECK_OK(provider_power_on(&provider, 0, &err), &err);
    CHECK(eventually(reaches_listener, &way));
    teardown();
}

static void *
dial_until(void *deadline_ns)
{
    while (clock_now_ns(clock_monotonic()) < *(const int64_t *)deadline_ns) {
        struct dial_answer answer;
        struct error ignored = {0};

        dial(provider.cluster.dialer, 0, port, DIAL_FROM_DRIVER, NS_PER_S,
             &answer, &ignored);
    }
    return NULL;
}

/* A slow host allows more port forwards, but not more in a second. */
static void
check_clients_share_a_probe(void)
{
    int64_t start_ns = clock_now_ns(clock_monotonic());
    int64_t deadline_ns = start_ns + 2 * NS_PER_S;
    unsigned before = count_forwards(port), forwards;
    pthread_t threads[8];

    for (size_t i = 0; i < ARRAY_LEN(threads); i++)
        CHECK_INT(pthread_create(&threads[i], NULL, dial_until, &deadline_ns),
                  0);
    for (size_t i = 0; i < ARRAY_LEN(threads); i++)
        pthread_join(threads[i], NULL);
    forwards = count_forwards(port) - before;
    printf("# %u port forwards\n", forwards);
    CHECK(forwards > 0);
    CHECK(
        forwards <=
        ARRAY_LEN(threads) + 4 +
            (size_t)((clock_now_ns(clock_monotonic()) - start_ns) / NS_PER_S));
}

static void
test_port_forwards_back_off(void)
{
    setup("pace");
    order("fault 503 1000000 ordeal-pace-n1/portforward/");
    check_clients_share_a_probe();
    order("heal");
    CHECK_OK(machine_pause(&provider, 0, &err), &err);
    check_clients_share_a_probe();
    CHECK_OK(machine_resume(&provider, 0, &err), &err);
    close(dial_port(DIAL_CONNECTED));
    teardown();
}

int
main(void)
{
    const char *why;

    if (!host_has("sshd login-shell openssl", "all"))
        return tap_done();
    if ((why = guests_begin()) != NULL)
        bail_out(why);
    if (getenv("ORDEAL_OWN_NETWORK") != NULL) {
        order("pods");
        transport = "direct";
    } else {
        RUN(test_connections_share_forwards);
        RUN(test_port_forwards_back_off);
        RUN(test_a_guest_that_prohibits_forwarding_is_reached);
    }
    RUN(test_a_program_keeps_its_address_over_a_new_pod);
    RUN(test_a_pod_that_another_started_is_reached);
    guests_end();
    return tap_done();
}
