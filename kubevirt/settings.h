/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the provider is told (docs/MACHINES.md): by a scenario's keys,
 * and for those that it leaves out by the YAML file that $ORDEAL_KUBEVIRT
 * names.
 */
#ifndef ORDEAL_KUBEVIRT_SETTINGS_H
#define ORDEAL_KUBEVIRT_SETTINGS_H

#include "nodes/provider.h"
#include "vm-images/architecture.h"

enum kubevirt_way { WAY_PORTFORWARD, WAY_DIRECT, WAY_COMMAND, WAY_SERVICE };

enum kubevirt_disk {
    DISK_CLAIM,
    DISK_SCRATCH, /* ends with the power */
    DISK_SHARED,  /* a claim that two hosts can use: for migrations */
};

struct settings {
    char *kubeconfig, *context; /* NULL: as kubectl chooses */
    char *name_space;           /* NULL: one of its own for each run */
    char *image;                /* NULL: where 'ordeal image push' put it */
    char *storage_class;        /* NULL: the cluster's default */
    enum kubevirt_disk disk;
    bool block;  /* claims are block volumes */
    bool cordon; /* evictions close the host, too */
    enum kubevirt_way way;
    json_t *command; /* of WAY_COMMAND: words */
    bool
        balanced; /* of WAY_SERVICE: by load balancers, not by ports of hosts */
    struct node_size size;
    const struct architecture *architecture; /* of the guest's own image */
    /* A cloud image: the name of its container disk, or the source of a
     * DataVolume.  NULL: the guest's own image. */
    json_t *cloud;
    unsigned root_disk_mib; /* of a DataVolume */
    /* Machines that are there already, {name, host_key} each, and who logs in
     * there.  NULL: each run makes its own. */
    json_t *machines;
    char *user, *key;
    json_t *labels, *node_selector, *tolerations; /* of VMs; NULL: none */
};

/* Whether guests have an init of their own (adopt.c). */
static inline bool
settings_foreign(const struct settings *s)
{
    return s->cloud != NULL || s->machines != NULL;
}

/* Returns the keys of the file with those of 'params' (may be NULL), unchecked:
 * a new object. */
json_t *settings_merge(const json_t *params, struct error *err);

int settings_read(struct settings *ret, const json_t *params,
                  struct error *err);
void settings_release(struct settings *s);

#endif
