/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the provider ssh share. */
#ifndef ORDEAL_PROVIDER_SSH_PROVIDER_H
#define ORDEAL_PROVIDER_SSH_PROVIDER_H

#include "nodes/machine.h"
#include "nodes/ssh/link.h"

#define SSH_LOGIN_NS (60 * NS_PER_S)

struct ssh {
    struct ssh_dialer way; /* first: the cluster's dialer */
    struct provider *provider;
    struct relay *relay;
    const char *const *packages; /* during create */
    json_t *ports;               /* for each node {PORT: that of 127.0.0.1} */
    bool installed;              /* destroy has work */
    struct error left;           /* why a failed create could not clean up */
    bool attached;
    atomic_bool dialed[NODE_COUNT_MAX];
};

/* provider.c */

typedef int ssh_work(struct ssh *s, unsigned node, struct error *err);

/* Works on the first 'count' hosts in parallel.  Returns the error of the first
 * that failed, and logs the others. */
int ssh_each(struct ssh *s, unsigned count, ssh_work *work, struct error *err);
int ssh_run_in_node(struct provider *p, unsigned node, const char *script,
                    struct error *err);
int ssh_make_links(struct ssh *s, struct error *err);
int ssh_destroy(struct provider *p, struct error *err);

/* create.c */

int ssh_probe_all(struct ssh *s, unsigned count, struct error *err);
int ssh_create(struct provider *p, const struct cluster_spec *spec,
               struct error *err);

/* power.c */

extern const struct machine_ops ssh_machine_ops;
int ssh_power_off(struct provider *p, unsigned node, struct error *err);
int ssh_power_on(struct provider *p, unsigned node, struct error *err);

/* If the host was switched off, switches it on and waits for its sshd. */
int ssh_switch_on(struct ssh *s, unsigned node, struct error *err);

#endif
