/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The provider's own state, and its parts:
 *
 *   kubevirt.c   the provider: objects made and removed
 *   evidence.c   consoles, objects and events for the bundle
 *   access.c     rights and quotas, before anything is made
 *   instances.c  what machines are, by their status; starting and stopping
 *   trouble.c    why a machine does not start, and whether to wait
 *   faults.c     what KubeVirt and the cluster do to them when asked
 *   cordon.c     hosts that take no new pods meanwhile
 *   follow.c     where machines are, when they move by themselves
 *   wire.c       the cluster network between guests behind masquerade
 *   ways.c       ports of a machine: the dialer
 *   carriers.c   port forwards that carry many connections
 *   adopt.c      what machines with an init of their own get
 *   captured.c   machines that were there before
 */
#ifndef ORDEAL_KUBEVIRT_KUBEVIRT_H
#define ORDEAL_KUBEVIRT_KUBEVIRT_H

#include <pthread.h>
#include <stdatomic.h>

#include "kubevirt/carriers.h"
#include "kubevirt/client.h"
#include "kubevirt/objects.h"
#include "kubevirt/tunnel.h"
#include "nodes/machine.h"
#include "remote/keys.h"

#define KUBEVIRT_ADDRESS_SIZE 64
#define SSH_PORT 22

/* What a guest's init said, kept by the guest (vm-images/README.md): for
 * clusters that log no serial consoles. */
#define KUBEVIRT_CONSOLE_COPY "/data/console"

struct kubevirt_node {
    char *name; /* of its VirtualMachine */
    struct ssh_key host_key;
    char address[KUBEVIRT_ADDRESS_SIZE]; /* of its pod; "": it has none */
    json_t
        *service; /* of WAY_SERVICE, with what became of it; NULL: not asked */
    char host[KUBEVIRT_ADDRESS_SIZE]; /* where its ports are */
    bool adopted;         /* by this process, maybe not to the end */
    bool stale;           /* its guest may know old addresses of others */
    pthread_mutex_t told; /* one at a time tells it */
};

struct kubevirt {
    struct dialer dialer;
    struct settings settings;
    struct provider *provider;
    struct cluster *cluster; /* the provider's */
    struct kube *kube;       /* from the first create, attach or check on */
    json_t *place;           /* of a cluster that was attached to: its server */
    struct tunnels *tunnels;
    struct relay *relay;
    char *space;
    char *anchor_uid; /* of the object that owns all others of the run */
    int64_t boot_ns;  /* of all machines together, in create */
    bool created;
    bool away; /* the API server, during the last collection */
    struct ssh_key key;
    pthread_mutex_t lock; /* guards address, stale, service, host of: */
    struct kubevirt_node nodes[NODE_COUNT_MAX];
    pthread_t follower;
    bool follows;
    atomic_bool unfollow;
    struct carriers *carriers;
};

/* ---- kubevirt.c ---- */

/* To the API server, once. */
int kubevirt_connect(struct kubevirt *k, struct error *err);

/* The key with which the run logs in as root. */
int kubevirt_make_key(struct kubevirt *k, struct error *err);

/* The part of a node that its users see. */
void kubevirt_describe_node(struct kubevirt *k, unsigned index,
                            const char *host_key);

/* For other processes: before anything is made. */
int kubevirt_write_down(struct kubevirt *k, struct error *err);

/* Until it lets the run's key in, as root. */
int kubevirt_wait_ssh(struct kubevirt *k, unsigned node, int64_t deadline_ns,
                      bool (*given_up)(void), struct error *err);

int64_t kubevirt_boot_timeout_ns(struct provider *p);

/* ---- evidence.c ---- */

/* Saves the console logs of a node's pods, which are deleted with them. */
void evidence_save_consoles(struct kubevirt *k, unsigned node);
/* Appends the logs of all pods that the node has had, oldest first. Returns
 * false if there is none. */
bool evidence_read_console(struct kubevirt *k, unsigned node, struct buf *out);
int evidence_collect(struct provider *p, unsigned node, const char *dir,
                     struct error *err);
json_t *evidence_facts(struct provider *p);

/* ---- access.c ---- */

extern const struct provider_check kubevirt_checks[];

int access_check_fault(struct provider *p, const char *fault,
                       struct error *err);

/* Whether a namespace's quotas leave room for so many nodes. */
int access_check_quota(struct kubevirt *k, unsigned node_count,
                       struct error *err);

/* ---- instances.c ---- */

/* Starts these nodes (a bit each) and waits for the addresses of their pods. */
int instances_start(struct kubevirt *k, unsigned nodes, int64_t deadline_ns,
                    bool (*given_up)(void), struct error *err);

/* Without grace, and waits for the end.  Off already is fine. */
int instances_stop(struct kubevirt *k, unsigned node, struct error *err);

/* JSON's null: there is none.  A new reference. */
json_t *instances_get(struct kubevirt *k, unsigned node, struct error *err);
/* Returns false also if the API server does not answer in time. */
bool instances_is_off(struct kubevirt *k, unsigned node, int64_t timeout_ns);
/* Returns the path that lists a node's pods. The caller frees. */
char *instances_pods_path(const struct kubevirt *k, unsigned node);
bool instances_is_final(const json_t *instance);
/* It runs, is ready, and stays. */
bool instances_serves(const json_t *instance);
int instances_node(const struct kubevirt *k,
                   const json_t *instance);            /* or -1 */
const char *instances_address(const json_t *instance); /* "": none yet */
bool instances_is_unplugged(const json_t *instance);

/* Of its pod; guests are told with the next wire_join(). */
void instances_note_address(struct kubevirt *k, unsigned node,
                            const char *address);
/* It had an address, which was another one. */
bool instances_moved(struct kubevirt *k, unsigned node, const char *address);
void instances_forget_address(struct kubevirt *k, unsigned node);
/* Returns whether this process has ended its pod, and has seen no new one. */
bool instances_has_no_pod(struct kubevirt *k, unsigned node);

/*
 * A subresource of the machine, or of its instance; takes 'body'.  'done': what
 * the server says when there is nothing to do.  Asked again while KubeVirt is
 * at work on another such order.
 */
int instances_ask(struct kubevirt *k, unsigned node, bool instance,
                  const char *action, json_t *body, const char *done,
                  struct error *err);

/* "ordeal.run=x" of a run's machines; NULL: they have no such label, and are
 * known by their names.  The caller frees. */
char *instances_selector(const struct kubevirt *k);

/* Status follows the act: a proof that looks at once must not see the past. */
int instances_wait_until(struct kubevirt *k, unsigned node,
                         bool (*is_so)(const json_t *instance),
                         struct error *err);

extern const struct machine_ops kubevirt_machine_ops;
int instances_wake(struct provider *p, unsigned node, struct error *err);

/* ---- trouble.c ---- */

struct trouble {     /* of one machine; begins zeroed */
    unsigned checks; /* in a row that found a problem */
    bool logged;
};

/* Called every TROUBLE_CHECK_NS for a machine that does not run yet.  Fails
 * with the cluster's reason if a problem lasts, and at the deadline. */
#define TROUBLE_CHECK_NS (5 * NS_PER_S)
int trouble_check(struct kubevirt *k, unsigned node, int64_t deadline_ns,
                  struct trouble *t, struct error *err);

/* ---- faults.c: of struct machine_ops ---- */

bool faults_allow(struct provider *p, enum machine_act act);
/* Refuses a fault that the settings rule out. It needs no machine. */
int faults_check(struct provider *p, const char *fault, struct error *err);
int faults_blank(struct provider *p, unsigned node, struct error *err);
int faults_migrate(struct provider *p, unsigned node, struct error *err);
int faults_evict(struct provider *p, unsigned node, struct error *err);
int faults_plug(struct provider *p, unsigned node, bool in, struct error *err);
int faults_wall(struct provider *p, unsigned node, uint32_t peers,
                struct error *err);

/* ---- cordon.c ---- */

/* Of the host on which this machine is; open again by the run's name. */
int cordon_close(struct kubevirt *k, unsigned node, struct error *err);
int cordon_open(struct kube *kube, const char *run, struct error *err);

/* ---- follow.c ---- */

void follow_start(struct kubevirt *k);
void follow_stop(struct kubevirt *k); /* not started is fine */

/* ---- wire.c ---- */

/* Tells these guests (a bit each) where the others are, where they may not know
 * it. */
int wire_join(struct kubevirt *k, unsigned nodes, int64_t deadline_ns,
              struct error *err);

/* Fails unless each guest reaches all others with packets of the full size. */
int wire_check(struct kubevirt *k, struct error *err);

/* What a guest runs for it, also when it boots again; the caller frees. */
char *wire_script(const struct kubevirt *k, unsigned node);

/* ---- adopt.c ---- */

/* What cloud-init is told: the names and keys of a node.  The caller frees. */
char *adopt_cloud_config(const struct kubevirt *k, unsigned node);
/* Whether a machine lets us be root and has what nodes need; changes nothing.
 */
int adopt_check(struct kubevirt *k, unsigned node, struct error *err);
int adopt_node(struct kubevirt *k, unsigned node, struct error *err);
/* Of a machine that was there before: as it was.  Not adopted is fine. */
int adopt_release(struct kubevirt *k, unsigned node, struct error *err);

/* ---- captured.c ---- */

/* Nothing is made in the cluster; what is done in the machines has its end in
 * captured_release(). */
int captured_make(struct kubevirt *k, const struct cluster_spec *spec,
                  struct error *err);
int captured_release(struct kubevirt *k, struct error *err);
/* The same for a dead driver. */
int captured_recover(const char *runtime_dir, struct error *err);

/* ---- ways.c ---- */

bool ways_way(struct dialer *d, unsigned node, uint16_t port, int from,
              struct dial_way *ret);
int ways_dial(struct dialer *d, unsigned node, uint16_t port, int from,
              int64_t timeout_ns, struct dial_answer *ret, struct error *err);

#endif
