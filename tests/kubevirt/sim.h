/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kubevirt-sim plays KubeVirt for tests, on a real Kubernetes API server: each
 * VirtualMachineInstance is a QEMU guest behind masquerade.
 *
 *   sim-control.c  virt-controller: what the objects ask for, and their status
 *   sim-guest.c    virt-launcher: disks, QEMU and its monitor
 *   sim-api.c      virt-api: the subresources, behind the API server
 *   sim-tunnel.c   a port of a guest through a WebSocket
 *   sim-move.c     migrations: a second QEMU, in another pod
 *   sim-refuse.c   pods that a quota refuses, and images that are missing
 *   sim-service.c  node ports
 *   sim-policy.c   a network plugin that does what NetworkPolicies say
 *
 * Threads: the controller is one; each connection to virt-api is one.
 */
#ifndef ORDEAL_TESTS_KUBEVIRT_SIM_H
#define ORDEAL_TESTS_KUBEVIRT_SIM_H

#include <jansson.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <pthread.h>

#include "kubevirt/client.h"

#define SIM_GUESTS_MAX 64
#define SIM_NAME_SIZE 128

/* The machine of one instance.  uid "": a free place. */
struct guest {
    char uid[SIM_NAME_SIZE], space[SIM_NAME_SIZE], name[SIM_NAME_SIZE];
    char pod[SIM_NAME_SIZE]; /* "": not made yet */
    struct in_addr address;  /* of its pod */
    pid_t pid;               /* 0: it does not run */
    unsigned number;         /* of its pod */
    int64_t linger_ns;     /* its deleted instance keeps its phase until then */
    int64_t held_until_ns; /* its slow boot begins then; 0: it has begun */
    bool paused, unplugged;
    bool cloud;                    /* it runs $CLOUD_IMAGE */
    bool migratable;               /* no disk of it is bound to one host */
    unsigned host;                 /* where it is, from 1 on */
    struct guest *target;          /* it is on its way there */
    char migration[SIM_NAME_SIZE]; /* the last one's uid */
    char *policy;                  /* that its pod has now */
};

struct sim {
    struct kube *kube;
    char *dir;               /* of this cluster: keys, logs, disks */
    const char *image;       /* what any container image holds: vmlinuz, ... */
    const char *cloud;       /* the directory of a cloud image; NULL: none */
    const char *accelerator; /* of QEMU */
    const char *launcher;
    uint16_t port;        /* of virt-api */
    pid_t wire;           /* its network namespace joins the pods */
    pthread_mutex_t lock; /* guards the guests */
    struct guest guests[SIM_GUESTS_MAX];
    unsigned pod_count; /* made so far */
    char host[16];      /* where the ports of all hosts are, on loopback */
};

/* A value inside an object: "status.phase"; NULL when it is not there. */
json_t *sim_at(const json_t *object, const char *path);
const char *sim_text(const json_t *object, const char *path); /* or "" */

/* Removes an object; grace 0.  Errors are logged: the next round tries again.
 */
void sim_delete(struct sim *s, const char *path);
/* A merge patch; takes 'patch'. */
int sim_patch(struct sim *s, const char *path, json_t *patch);
int sim_create(struct sim *s, const char *path, json_t *object, json_t **ret);

/* ---- guests; the caller holds the lock ---- */

struct guest *sim_guest_of(struct sim *s, const char *uid);
struct guest *sim_guest_named(struct sim *s, const char *space,
                              const char *name);

/* Makes the disks of an instance and starts QEMU; 'incoming' NULL, or where the
 * state of a migrated machine comes in. */
int guest_start(struct sim *s, struct guest *g, const json_t *instance,
                const char *incoming, struct error *err);
/* While the cluster's directory has the file 'boot-seconds', each start and
 * reset keeps the CPUs stopped for so long. Returns whether this one does,
 * and then makes the file 'boot-held'. */
bool guest_hold_boot(struct sim *s, struct guest *g);
void guest_release_boot(struct sim *s, struct guest *g); /* if that is due */
bool guest_runs(struct guest *g);                        /* reaps it */
void guest_kill(struct guest *g);
/* And forgets its disks, but those of claims. */
void guest_remove(struct sim *s, struct guest *g);

/* A command of QEMU's monitor; *ret (NULL: no matter) is what it returns. */
int guest_ask(struct sim *s, struct guest *g, const char *command,
              json_t *arguments, json_t **ret, struct error *err);
char *guest_file(struct sim *s, const struct guest *g, const char *name);

/* ---- parts ---- */

/* One round over all machines and instances. */
void control_round(struct sim *s);
json_t *control_list(struct sim *s, const char *path);
/* Its pod's object, and an address for it; 'g->pod' is "" where that failed. */
void control_make_pod(struct sim *s, struct guest *g, const json_t *instance);

/* Takes 'pod', and creates it with a launcher's resources. A refusal becomes a
 * condition of the instance. */
int refuse_create_pod(struct sim *s, const char *path, json_t *pod,
                      const json_t *instance);
/* Returns whether its image is missing, which it reports as a kubelet does. If
 * the cluster's directory has a file "images", only its lines exist. */
bool refuse_image(struct sim *s, const struct guest *g, const json_t *instance);

/* The next step of a migration. */
void move_step(struct sim *s, const json_t *migration, const json_t *instances);

/* What connects to ports of hosts comes to pods. */
void service_round(struct sim *s);

/* Gives each pod the rules that policies have for it. */
void policy_round(struct sim *s, const json_t *pods);

/* Serves until the process ends. */
void *api_serve(void *sim);

/* A connection from the network of the pods; -1 and errno. */
int sim_dial(struct sim *s, struct in_addr address, uint16_t port);
void tunnel_run(SSL *client, int port);

#endif
