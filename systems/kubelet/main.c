/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <arpa/inet.h>
#include <err.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>

#include "base/arena.h"
#include "base/file.h"
#include "systems/kubelet/kubelet.h"

/* A longer round means a pause, or a starved host. */
constexpr int64_t KUBELET_STALL_NS = NS_PER_S;

struct pod {
    struct container containers[SYSTEM_SERVICES_MAX];
    unsigned container_count;
    struct peers peers;
    struct names names;
    bool publishes; /* it gets requests while it is not ready */
    bool created;
    const struct peer *awaited; /* as last logged */
};

static void
kubelet_parse_probe(const char *text, struct probe *ret)
{
    int len = 0;

    if (sscanf(text, "%u %u %u %u %u %n", &ret->delay_s, &ret->period_s,
               &ret->timeout_s, &ret->successes, &ret->failures, &len) < 5)
        errx(EX_USAGE, "a probe begins with five numbers");
    ret->command = text + len;
}

static bool
kubelet_parse_container(struct container *c, int option)
{
    if (option == 'o')
        c->once = true;
    else if (option == 'i')
        c->sidecar = true;
    else if (option == 'P')
        c->post_start = optarg;
    else if (option == 'X')
        c->restart = optarg;
    else if (option == 'S' || option == 'R' || option == 'L')
        kubelet_parse_probe(optarg, option == 'S'   ? &c->startup
                                    : option == 'R' ? &c->readiness
                                                    : &c->liveness);
    else
        return false;
    return true;
}

/* argv is "run ROLE NAMES OPTION...". */
static void
kubelet_parse(struct pod *p, int argc, char **argv)
{
    static const struct option options[] = {{"hostname", 1, nullptr, 'h'},
                                            {"aliases", 1, nullptr, 'A'},
                                            {"dns", 1, nullptr, 'd'},
                                            {"after", 1, nullptr, 'a'},
                                            {"guard", 1, nullptr, 'g'},
                                            {"publish", 0, nullptr, 'p'},
                                            {"container", 1, nullptr, 'c'},
                                            {"once", 0, nullptr, 'o'},
                                            {"sidecar", 0, nullptr, 'i'},
                                            {"post-start", 1, nullptr, 'P'},
                                            {"restart", 1, nullptr, 'X'},
                                            {"startup", 1, nullptr, 'S'},
                                            {"readiness", 1, nullptr, 'R'},
                                            {"liveness", 1, nullptr, 'L'},
                                            {}};

    peers_get(&p->peers, argv[1]);
    names_load(&p->names, argv[2], &p->peers);
    optind = 3;
    for (int c; (c = getopt_long(argc, argv, "+", options, nullptr)) != -1;) {
        if (c == 'h')
            p->names.own = optarg;
        else if (c == 'A')
            p->names.aliases = optarg;
        else if (c == 'd')
            p->names.dns = optarg;
        else if (c == 'a')
            peers_get(&p->peers, optarg)->precedes = true;
        else if (c == 'g') {
            struct peer *one = peers_get(&p->peers, strsep(&optarg, ":"));

            one->guarded = optarg;
        } else if (c == 'p')
            p->publishes = true;
        else if (c == 'c' && p->container_count < ARRAY_LEN(p->containers))
            p->containers[p->container_count++].name = optarg;
        else if (p->container_count == 0 ||
                 !kubelet_parse_container(
                     &p->containers[p->container_count - 1], c))
            errx(EX_USAGE, "not understood (systems/kubelet/README.md)");
    }
}

/* A StatefulSet creates a pod when all before it are ready. */
static bool
kubelet_create(struct pod *p)
{
    struct error failure = {};

    for (const struct peer *one = p->peers.all;
         one < p->peers.all + p->peers.count; one++) {
        if (!one->precedes || one->state == POD_READY)
            continue;
        if (p->awaited != one)
            printf("the pod is not created until %s is ready "
                   "(podManagementPolicy: OrderedReady)\n",
                   one->role);
        p->awaited = one;
        return false;
    }
    if (file_write_atomic(KUBELET_CREATED, "", 0, 0644, &failure) < 0)
        return false; /* the disk may be full for a while */
    printf("the pod is created\n");
    return true;
}

static void
kubelet_round(struct pod *p, int64_t now_ns)
{
    bool known = peers_follow(&p->peers, now_ns), ready = true, runs = true;

    p->created = p->created || (known && kubelet_create(p));
    for (unsigned i = 0; i < p->container_count; i++) {
        struct container *c = &p->containers[i];

        container_follow(c, now_ns);
        ready &= container_is_ready(c);
        runs &= c->stage != CONTAINER_DOWN;
    }
    peers_announce(&p->peers,
                   !p->created ? POD_ABSENT
                   : ready     ? POD_READY
                               : POD_EXISTS,
                   ready || (p->publishes && runs), now_ns);
    if (!known)
        return;
    names_update(&p->names, &p->peers, now_ns);
    if (!p->created || now_ns - p->peers.closed_ns < KUBELET_LEASE_NS)
        return;
    for (unsigned i = 0; i < p->container_count; i++)
        if (i == 0 || container_is_passed(&p->containers[i - 1]))
            container_admit(&p->containers[i], now_ns);
}

[[noreturn]] static void
kubelet_run(int argc, char **argv)
{
    static struct pod p = {.names = {.own = "", .aliases = ""}};
    int64_t now_ns = clock_now_ns(clock_monotonic());

    setlinebuf(stdout);
    kubelet_parse(&p, argc, argv);
    p.created = path_exists(KUBELET_CREATED);
    peers_open(&p.peers, now_ns);
    for (;;) {
        int64_t before_ns = now_ns;

        kubelet_round(&p, now_ns);
        peers_wait(&p.peers);
        now_ns = clock_now_ns(clock_monotonic());
        for (unsigned i = 0;
             now_ns - before_ns > KUBELET_STALL_NS && i < p.container_count;
             i++)
            container_excuse(&p.containers[i]);
    }
}

static int
kubelet_probe_grpc(const char *address, const char *port, const char *service)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port =
                                 htons((uint16_t)strtoul(port, nullptr, 10))};
    CLEANUP_CLOSE int fd = socket(AF_INET, SOCK_STREAM, 0);
    CLEANUP_FREE char *authority = xasprintf("%s:%s", address, port);
    const char *wrong;

    if (inet_pton(AF_INET, address, &to.sin_addr) != 1 ||
        connect(fd, (const struct sockaddr *)&to, sizeof(to)) < 0)
        err(1, "%s", authority);
    if ((wrong = grpc_check_health(fd, authority, service)) != nullptr)
        errx(1, "%s", wrong);
    return 0;
}

int
main(int argc, char **argv)
{
    if (argc >= 4 && strcmp(argv[1], "run") == 0)
        kubelet_run(argc - 1, argv + 1);
    if (argc == 5 && strcmp(argv[1], "grpc") == 0)
        return kubelet_probe_grpc(argv[2], argv[3], argv[4]);
    if (argc != 3 || strcmp(argv[1], "turn") != 0)
        errx(EX_USAGE, "not understood (systems/kubelet/README.md)");
    container_await_turn(argv[2]);
    return 0;
}
