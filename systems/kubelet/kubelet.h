/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ordeal-kubelet does for the one pod of a node what the kubelet and the
 * cluster's DNS do. README.md has its commands and options. It is static.
 *
 * One loop never blocks on a peer or a probe. In each round it follows the
 * peers (peers.c), writes the names (names.c), and moves each container on
 * (containers.c):
 *
 *   asks for its turn -> postStart -> startup probe -> readiness, liveness
 *
 * Threads: one.
 */
#ifndef ORDEAL_SYSTEMS_KUBELET_KUBELET_H
#define ORDEAL_SYSTEMS_KUBELET_KUBELET_H

#include <netinet/in.h>

#include "base/buf.h"
#include "base/limits.h"
#include "systems/kubelet/pod.h"

enum pod_state : char {
    POD_UNKNOWN = 0,
    POD_ABSENT = '0',
    POD_EXISTS = '1',
    POD_READY = '2',
};

/* ---- task.c: a shell command in the background ---- */

constexpr size_t TASK_SAID_SIZE = 160;

struct task {
    pid_t pid; /* 0: none runs */
    int output;
    int64_t deadline_ns;
    char
        said[TASK_SAID_SIZE]; /* after its end: the last line, or "timed out" */
};

enum task_result : uint8_t { TASK_RUNS, TASK_SUCCEEDED, TASK_FAILED };

void task_start(struct task *t, const char *command, int64_t deadline_ns);
[[nodiscard]] enum task_result task_poll(struct task *t, int64_t now_ns);
void task_cancel(struct task *t);

/* ---- containers.c ---- */

struct probe {
    const char *command; /* NULL: the container has none */
    unsigned delay_s, period_s, timeout_s, successes, failures;

    struct task task;
    int64_t due_ns;
    bool passes;
    unsigned streak; /* of results that contradict 'passes' */
};

enum container_stage : uint8_t {
    CONTAINER_DOWN,
    CONTAINER_IN_HOOK,
    CONTAINER_STARTING,
    CONTAINER_STARTED,
};

struct container {
    const char *name, *post_start, *restart;
    bool once, sidecar;
    struct probe startup, readiness, liveness;

    enum container_stage stage;
    pid_t pid;
    int64_t started_ns;
    struct task hook, restarting;
    char reason[TASK_SAID_SIZE]; /* why it is not ready, as last logged */
};

/* Notices its end, and runs its hook and its probes. */
void container_follow(struct container *c, int64_t now_ns);
/* Lets it start if it has asked to. */
void container_admit(struct container *c, int64_t now_ns);
/* Returns whether the next container may start. */
[[nodiscard]] bool container_is_passed(const struct container *c);
[[nodiscard]] bool container_is_ready(const struct container *c);
/* Drops the probes under way: their time has run while this process did not. */
void container_excuse(struct container *c);
/* In the container's own service: returns when the caller's parent may start.
 */
void container_await_turn(const char *name);

/* ---- peers.c ---- */

struct peer {
    const char *role;
    const char *guarded; /* ports that it serves only while ready, or NULL */
    bool precedes;       /* it must be ready before this pod is created */
    bool may_be_new;     /* this kubelet runs for the first time */

    char address[INET_ADDRSTRLEN];
    enum pod_state state;
    int fd;
    int64_t dialled_ns;
    bool answered; /* on this connection */
};

constexpr unsigned PEERS_WATCHERS_MAX = 4 * NODE_COUNT_MAX;

struct peers {
    struct peer all[NODE_COUNT_MAX]; /* the first is this pod */
    unsigned count;
    int state_listener, ready_listener;
    int watchers[PEERS_WATCHERS_MAX];
    unsigned watcher_count;
    int64_t begun_ns, addresses_ns, closed_ns;
};

/* Adds it if it is new. Exits if there are too many. */
struct peer *peers_get(struct peers *p, const char *role);
void peers_open(struct peers *p, int64_t now_ns);
/* Returns whether the state of each is known. */
bool peers_follow(struct peers *p, int64_t now_ns);
void peers_announce(struct peers *p, enum pod_state state, bool gets_requests,
                    int64_t now_ns);
/* Sleeps for one round, or until a client or a peer connects. */
void peers_wait(const struct peers *p);

/* ---- names.c ---- */

struct name {
    enum name_kind : uint8_t { NAME_HOST, NAME_SERVICE, NAME_SRV } kind;
    enum pod_state needs;
    struct peer *pods[NODE_COUNT_MAX];
    unsigned pod_count;
    const char *text;
};

struct names {
    const char *own;     /* the pod's own names */
    const char *aliases; /* further lines of /etc/hosts */
    const char *dns;     /* further settings of dnsmasq; NULL: it runs none */
    struct name *all;
    size_t count;
    char *states, *hosts, *records, *rules; /* as they are in effect */
    pid_t server;
};

/* Exits if the file is wrong. */
void names_load(struct names *n, const char *path, struct peers *p);
void names_update(struct names *n, const struct peers *p, int64_t now_ns);

/* ---- grpc.c ---- */

/* Calls grpc.health.v1.Health/Check without TLS, on a connected socket. Returns
 * NULL if the answer is SERVING, or else what is wrong. */
[[nodiscard]] const char *grpc_check_health(int fd, const char *authority,
                                            const char *service);

#endif
