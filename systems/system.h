/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A system under test.  It must install, start, stop, be ready, and give
 * clients; everything else is an optional interface of its own, which is NULL
 * where a system has none.  A fault or a scenario that needs a missing one is
 * refused before anything starts.
 *
 *   new -> (reset -> install -> start -> ready -> ... -> stop)* -> free
 *
 * An instance belongs to no cluster.  It can be installed any number of times,
 * with other options each time, on nodes whose /data is empty.
 *
 * A system with roles has a part for each, which is a system itself.  What
 * belongs to one node (services, data, commands) is its part's: system_at().
 *
 * Threads: an instance does not change after system_new(), and each caller
 * brings its own remotes (struct system_node), so any thread may use it.
 */
#ifndef ORDEAL_SYSTEMS_SYSTEM_H
#define ORDEAL_SYSTEMS_SYSTEM_H

#include "nodes/provider.h"
#include "systems/client.h"
#include "systems/layout.h"
#include "systems/memory.h"

struct remembers; /* base/program/remembers.h */
struct service;
struct system;

/* What a system function works on: the cluster, and this thread's way in. */
struct system_node {
    const struct cluster *cluster;
    unsigned index;
    struct remote *remote;
    const struct system *system; /* system_at() of this node */
    /* NULL: start, stop and collect apply to all services of the node, look and
     * signal to the main service. */
    const struct service *service;
};

struct system_options {
    const char *bug;    /* planted bug, NULL: none */
    const char *binary; /* host path of the reference replica's daemon */
    uint64_t seed;
    /* What clients will ask of it; NULL: the system's first. */
    const char *capability;
    bool previous; /* the nodes begin on the previous release */
};

/* What a system promises its clients; stands in the history's meta. */
struct system_promises {
    /* It remembers operation ids: a retry of an operation that was executed
     * gets the first answer, and is not executed again. */
    bool remembers;
    /* What it remembers; NULL: nothing, or what its 'memory_new' says. */
    const struct remembers *retries;
    /* Its clients derive a key from the operation id alone, so that a second
     * client program can send the same request. */
    bool stateless_keys;
    /* Answers carry positions, and these are one total order. */
    bool positions;
    /* Clients must find the one node that serves them. */
    bool one_primary;
    /* What its queues gave out may come again after a failure. */
    bool at_least_once;
    /* Its nodes agree only some time after the last write. */
    bool eventual;
    /* No workload reads or changes the data of another. */
    bool independent_workloads;
    /* It has the reference API, and scenarios/claims.yaml describes it. */
    bool reference;
    /* Its daemon is Ordeal's own program, and needs no package. */
    bool bundled;
    /* The level of its transactions; NULL: strictly serializable. */
    const char *isolation;
    /* "fencing" or "handles"; NULL: it does not say what its tokens are. */
    const char *tokens;
};

/* ---- optional interfaces ---- */

/* A daemon process, named so that no restart can be mistaken for it. */
struct process_id {
    int32_t pid;          /* 0: not running */
    uint64_t start_ticks; /* /proc/PID/stat field 22 */
    char boot_id[40];
    bool stopped;    /* state T: SIGSTOP bit */
    uint32_t starts; /* how often it was started since boot, 0: not known */
    /* It is the main process of this service of svc; "" and 0: not known. */
    char service[40];
    uint32_t processes, processes_stopped;
};

/* Services of a system as a bit set: bit i is services[i]. */
typedef uint32_t service_set;

/* It is a process tree on each node, which can be killed and paused. */
struct system_process_ops {
    int (*look)(const struct system_node *n, struct process_id *ret,
                struct error *err);
    /* SIGKILL, SIGSTOP, SIGCONT to all processes of the service. */
    int (*signal)(const struct system_node *n, int signo, struct error *err);
    /* Optional: SIGKILL to several services of the node at one instant. */
    int (*crash)(const struct system_node *n, service_set set,
                 struct error *err);
};

enum node_role {
    ROLE_UNKNOWN, /* does not answer */
    ROLE_PRIMARY,
    ROLE_BACKUP,
    ROLE_OTHER, /* view change, recovering, refused to start */
};

#define SYSTEM_DIGEST_SIZE 65 /* text and NUL */

/* A hash of a node's state at a position. */
struct system_digest {
    uint64_t index;
    char text[SYSTEM_DIGEST_SIZE];
};

#define SYSTEM_SHARD_SIZE 48 /* text and NUL */

struct system_status {
    enum node_role role;
    /* The last that the node reported, also if it does not answer; "": none. */
    char shard[SYSTEM_SHARD_SIZE];
    uint64_t term, commit_index;
    char recovery[32]; /* how it came back: "fresh", "log", ...; "" unknown */
    bool term_unique;  /* a correct system has no other primary in 'term' */
    /* Without a text: the highest index to ask system.digest for. */
    struct system_digest digest;
};

/* What a watcher of one node keeps between two looks; zeroed at first. */
struct system_watch {
    bool looked;
    uint64_t seen[8]; /* the system's own */
};

/* Its nodes say which of them is the primary. */
struct system_status_ops {
    /* Past the cluster network; quick; ROLE_UNKNOWN is not an error. */
    int (*ask)(const struct system *s, const struct cluster *c, unsigned node,
               int64_t timeout_ns, struct system_status *ret,
               struct error *err);
    /* What watch() can report ("view-change", ...), NULL-terminated; NULL:
     * nothing.  At most 32. */
    const char *const *events;
    /*
     * Looks at a node, quickly.  *ret: bit i when events[i] happened there
     * since the look before.  A first look reports nothing, nor does a node
     * that does not answer (which is no error).
     */
    int (*watch)(const struct cluster *c, unsigned node, int64_t timeout_ns,
                 struct system_watch *state, uint32_t *ret, struct error *err);
};

/* It can be told to end at a given point of its own code. */
struct system_crash_ops {
    const char *const *points; /* NULL-terminated */
    int exit_status;           /* with which it ends there */
    const char *argument;      /* of the daemon that enables them, or NULL */
    /* The n-th time from now on; point NULL: nowhere any more. */
    int (*at)(const struct cluster *c, unsigned node, const char *point,
              unsigned nth, int64_t timeout_ns, struct error *err);
};

/*
 * Its members can leave and come while it serves.  'asked' is a node that stays
 * a member.  Each call has a deadline of its own.
 *
 *   remove -> stop -> 'dir' is emptied -> prepare -> add -> start
 */
struct system_member_ops {
    const char *dir;  /* on a node: all that a member knows */
    bool stop_first;  /* stop comes before remove */
    bool start_first; /* start comes before add */
    int (*look)(const struct system_node *asked, unsigned member, bool *ret,
                struct error *err);
    int (*remove)(const struct system_node *asked, unsigned member,
                  struct error *err);
    /* On the new member: its next start joins.  NULL: it does anyway. */
    int (*prepare)(const struct system_node *n, struct error *err);
    int (*add)(const struct system_node *asked, unsigned member,
               struct error *err);
};

/* Its nodes have names, and their commands can follow a change of address. */
struct system_address_ops {
    /* Replaces old[i] by the current address of each node i, in this node's
     * names and commands. A second call would undo a swap. */
    int (*replace)(const struct system_node *n, const char *const old[],
                   struct error *err);
    /* Returns whether this node's names have the current addresses, or -1. */
    int (*names_are_current)(const struct system_node *n, struct error *err);
};

/* The files that hold what it must not lose. */
struct system_data {
    /* Its own directory on a node.  A daemon that starts with an empty one has
     * lost its disk and must recover. */
    const char *dir;
    /* In it, as patterns of a shell: "log/N.log" is "log/[0-9]*"; NULL at the
     * end. */
    const char *const *files;
};

/* Statuses with which its daemon ends by itself, each list with 0 at its end.
 */
struct system_exits {
    const int *write_failed; /* the disk did not take what it wrote */
    const int *damaged;      /* what it found on the disk is damaged */
    const int *refusals;     /* that, and all else that it will not serve on */
    const int *removed;      /* it is no member any more */
    const int *stopped;      /* it was asked to stop */
};

/* For a shell on a node: where a daemon's own words are, of whatever system. */
#define SYSTEM_LOGS "/data/log/*.log"
#define SYSTEM_MISSING_MAX 256
#define SYSTEM_RESTARTS_MAX 20 /* of a role with "restart", in one wait */
#define SYSTEM_OTHER_PROGRAM "other_binary"

/* A daemon that svc runs under one name, with all of its processes. */
struct service {
    const char *name;
    unsigned nodes;        /* bit i: it runs on node i; 0: on all nodes */
    const uint16_t *ports; /* a part of the system's */
    unsigned port_count;
    const struct system_data *data; /* NULL: not known */
    /* A fault that names no service hits it, as it hits the main service. */
    bool hit_by_default;
    /* Not NULL: it is the process of this name that the main service starts,
     * with its descendants. Only a fault that names it treats it apart. */
    const char *process;
    const char *log;      /* files on the node: its output, ... */
    const char *words;    /* ... its command line, ... */
    const char *new_file; /* ... the marker of the first start */
};

/* What users may write for the name of a service. */
#define SERVICE_ALL "all"
#define SERVICE_MAIN "main"

#define SERVICE_SET_ALL UINT32_MAX

static inline bool
service_runs_on(const struct service *s, unsigned node)
{
    return s->nodes == 0 || (s->nodes >> node & 1) != 0;
}

enum system_readiness {
    SYSTEM_LISTENS, /* its ports accept connections */
    SYSTEM_SERVES,  /* and its status is good */
};

/* The wrappers below have the contracts.  start and stop handle one service:
 * the one that n names, else the main one. */
struct system_ops {
    int (*check)(const struct system *s, struct error *err);
    int (*install)(const struct system_node *n, const struct system_options *o,
                   struct error *err);
    int (*start)(const struct system_node *n, struct error *err);
    int (*stop)(const struct system_node *n, int64_t timeout_ns,
                struct error *err);
    bool (*ready)(const struct system *s, const struct cluster *c,
                  int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX]);
    struct client *(*client_new)(const struct system *s,
                                 const struct cluster *c,
                                 const char *capability, uint64_t client_id,
                                 struct error *err);
    int (*collect)(const struct system_node *n, const char *dir,
                   struct error *err);

    /* Optional. */
    int (*reset)(const struct cluster *c, struct error *err);
    int (*resume_setup)(const struct system_node *n, struct error *err);
    json_t *(*limits)(const json_t *params, const char *capability);
    /* For systems with roles or an "init". */
    int (*init)(const struct system_node *n, bool of_cluster,
                struct error *err);
    bool (*serves)(const struct system *s, const struct cluster *c,
                   unsigned node, enum system_readiness wanted,
                   int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX]);
};

struct system_keeper_ops;  /* systems/keeper.h */
struct system_release_ops; /* systems/release.h */

struct system {
    const struct system_ops *ops;
    const char *name;
    json_t *params;     /* a private copy; read-only */
    struct arena arena; /* holds what the parameters describe */

    struct layout layout;    /* a part has that of the whole */
    struct system *parts;    /* by role; NULL: no roles, or it is a part */
    const struct role *role; /* NULL: it is no part */
    bool is_previous; /* the parameters are those of the previous release */

    /* The first is the main service, and has the name of the system. */
    const struct service *services;
    unsigned service_count;

    const char *protocol; /* of a built-in system's clients, or NULL */
    const char *const *capabilities; /* "allocator", ..., NULL */
    /* A node is started for one of them, and serves no other. */
    bool one_capability;
    bool deletes; /* its clients of "register" and "kv" offer "delete" */
    int64_t value_bytes_max; /* of the texts that they can store; 0: none */
    struct system_promises promises;
    /* Debian packages that its nodes need, NULL-terminated; NULL: none. */
    const char *const *packages;
    /* On each node: those that clients and the driver ask, clients' first. */
    const uint16_t *ports;
    unsigned port_count;
    uint16_t peer_port;    /* between nodes, for probes of the network */
    uint64_t node_counts;  /* bit N: it runs on N nodes; 0: on any number */
    struct node_size size; /* the least that it needs; 0: what nodes have */
    int64_t recovery_ns; /* to serve again after the last heal; 0: the run's */

    /* ---- optional, NULL: it has none ---- */

    const struct system_process_ops *process;
    const struct system_status_ops *status;
    const struct system_crash_ops *crash;
    const struct system_member_ops *members;
    const struct system_address_ops *addresses;
    const struct system_keeper_ops *keeper;
    const struct system_release_ops *releases;
    const struct system_data *data; /* of all services */
    const struct system_exits *exits;
    /* The knobs and actions of a built-in system, as JSON (systems/knobs.h). */
    const char *knobs, *actions;
    const char *timeout_knob; /* its only entry of TIMEOUTS_KEY, or NULL */
    /* Runs one of its actions on the node, with a deadline of its own. */
    int (*act)(const struct system_node *n, const char *name,
               struct error *err);
    /* While its daemon is down: the next start runs its own program, or that of
     * the parameter SYSTEM_OTHER_PROGRAM. */
    int (*choose_program)(const struct system_node *n, bool other,
                          struct error *err);
    /* From the next start on, the node's commands have these knob values
     * {NAME: VALUE}, and the instance's for all other knobs. */
    int (*change_knobs)(const struct system_node *n, const json_t *knobs,
                        struct error *err);
    /* A script that prints which of the two the process "$1" runs; NULL: its
     * executable tells. */
    const char *which_program;
    /* How long it remembers operation ids under these limits; NULL: for ever.
     */
    struct memory *(*memory_new)(const json_t *limits);
    /* Fills in the digest at ret->index, for systems whose status has none. */
    int (*digest)(const struct cluster *c, unsigned node, int64_t timeout_ns,
                  struct system_digest *ret, struct error *err);
};

/* In a cluster's runtime directory, for any process that knows it: the name of
 * what is installed there, and its parameters. */
#define SYSTEM_FILE "system"
#define SYSTEM_PARAMS_FILE "system.json"
/* And a directory of files in which clients' programs say what they like. */
#define SYSTEM_CLIENTS_DIR "clients"

/* The built-in system of that name, without parameters; NULL: none. */
const struct system *system_find(const char *name);
extern const struct system system_replica, system_custom;

/* Whether the built-in system of that name has the promise 'reference'. */
bool system_is_reference(const char *name);

/* Returns the daemon's argument that enables the crash points of the built-in
 * system of that name, or NULL. */
const char *system_crash_argument(const char *name);

/*
 * The built-in system of that name, or the one that the parameters describe if
 * they name a client program (docs/CLIENTS.md).  'params' may be
 * NULL.  They are not checked here: recovery must work after the user's files
 * are gone.
 */
struct system *system_new(const char *name, const json_t *params,
                          struct error *err);
void system_free(struct system *s);

static inline void
system_free_p(struct system **s)
{
    system_free(*s);
}

/* Checks the parameters before anything exists.  CONFIG errors. */
int system_check(const struct system *s, struct error *err);

/* Returns the part that runs on the node; without roles, the system itself. */
static inline const struct system *
system_at(const struct system *s, unsigned node)
{
    const struct role *r = layout_role(&s->layout, node);

    return s->parts == NULL || r == NULL ? s : &s->parts[r - s->layout.roles];
}

/* remotes[i] is the caller's way to node i. */
static inline struct system_node
system_node(const struct system *s, const struct cluster *c, unsigned node,
            struct remote *remotes)
{
    return (struct system_node){c, node, &remotes[node], system_at(s, node),
                                NULL};
}

/* Returns the group of the node's role, or NULL. */
static inline const char *
system_group(const struct system *s, unsigned node)
{
    const struct role *r = layout_role(&s->layout, node);

    return r == NULL ? NULL : r->group;
}

/* Returns the nodes that replicate one another with 'node': those of its group
 * that report the same shard. */
node_set system_shard(const struct system *s,
                      const struct system_status *statuses, unsigned count,
                      unsigned node);

/* Returns the node of each shard that is primary in the highest term. */
node_set system_primaries(const struct system *s,
                          const struct system_status *statuses, unsigned count);

/* NULL: it has no such service. */
const struct service *system_service(const struct system *s, const char *name);

/* Returns the services that a user's word means: a name, SERVICE_ALL,
 * SERVICE_MAIN, or NULL for those that faults hit by default.  0: none. */
service_set system_select(const struct system *s, const char *word);

/* Returns the nodes on which one of the services runs, a bit each. */
unsigned system_service_nodes(const struct system *s, service_set set);

/* Whether it offers clients of the capability. */
bool system_serves(const struct system *s, const char *capability);

/*
 * The bounds and windows that it has when it serves the capability, for the
 * history's meta (docs/dev/FORMATS.md): a new object with only what
 * differs from the defaults, or NULL.
 */
json_t *system_limits(const struct system *s, const char *capability);

/*
 * Drops what an earlier installation left in this process and in the runtime
 * directory: status programs, client logs, a keeper's view.  Call it once
 * before the nodes are installed, while no client and no keeper runs.
 */
int system_reset(const struct system *s, const struct cluster *c,
                 struct error *err);

int system_install(const struct system_node *n, const struct system_options *o,
                   struct error *err);
/* The further services start first, then the main service. */
int system_start(const struct system_node *n, struct error *err);
/* The "init" of the cluster, or of a part's role. It runs until it has
 * succeeded once. */
bool system_has_init(const struct system *s, bool of_cluster);
int system_init(const struct system_node *n, bool of_cluster,
                struct error *err);
/* Repeats the setup that follows the first start, if it did not succeed.  A
 * role that has never been started is started. */
int system_resume_setup(const struct system_node *n, struct error *err);
/* Starts the services that are down; stops those of the set, gracefully and in
 * the opposite order.  These two ignore n->service. */
int system_start_down(const struct system_node *n, struct error *err);
int system_stop_set(const struct system_node *n, service_set set,
                    int64_t timeout_ns, struct error *err);
/* Returns "grace_period", which replaces that timeout; 0 without one. What is
 * left of it for a signal is at least SYSTEM_GRACE_NS_MIN, as in Kubernetes. */
int64_t system_grace_ns(const struct system *s);
#define SYSTEM_GRACE_NS_MIN (2 * NS_PER_S)
/* Whether a service of the node is down; 'ret' then quotes its log. */
bool system_find_exited(const struct system_node *n,
                        char ret[static SYSTEM_MISSING_MAX]);
/* Returns those of the nodes whose main daemon does not run. */
node_set system_exited_nodes(const struct system *s, const struct cluster *c,
                             struct remote *remotes, node_set nodes);
/* Whether the system promises to survive the class of faults. Without
 * "tolerates" it promises all but SYSTEM_CLASS_ADDRESS. */
#define SYSTEM_CLASS_ADDRESS "address"
bool system_tolerates(const struct system *s, const char *class);
/* Whether something other than a heal may start a daemon that has exited. */
bool system_may_restart(const struct system *s);
/* Logs, digests, metrics, exit records into dir (exists). */
int system_collect(const struct system_node *n, const char *dir,
                   struct error *err);

/*
 * Whether all nodes serve.  Each question takes at most timeout_ns.  False:
 * 'missing' says what is wanting, "n2 does not answer".
 */
bool system_ready(const struct system *s, const struct cluster *c,
                  int64_t timeout_ns, char missing[static SYSTEM_MISSING_MAX]);

/* The same for some nodes of a system with roles or an "init". */
bool system_nodes_serve(const struct system *s, const struct cluster *c,
                        node_set nodes, enum system_readiness wanted,
                        int64_t timeout_ns,
                        char missing[static SYSTEM_MISSING_MAX]);

/* The client borrows the cluster. */
struct client *system_client_new(const struct system *s,
                                 const struct cluster *c,
                                 const char *capability, uint64_t client_id,
                                 struct error *err);

/* The timeout of a question to a node, with what the way there may take. */
static inline int64_t
system_patience_ns(const struct cluster *c, int64_t timeout_ns)
{
    return timeout_ns + (c->dialer == NULL ? 0 : c->dialer->detour_ns);
}

/* status->ask(); of a system that tells nothing the role is ROLE_OTHER. */
int system_ask(const struct system *s, const struct cluster *c, unsigned node,
               int64_t timeout_ns, struct system_status *ret,
               struct error *err);
/* Asks the nodes in turn. The status of one that cannot be asked is zeroed. */
void system_ask_nodes(const struct system *s, const struct cluster *c,
                      int64_t timeout_ns, struct system_status ret[]);

#endif
