/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The settings of the provider ssh (docs/MACHINES.md).  They come from the
 * file that $ORDEAL_SSH names and never from a scenario: a scenario or a bundle
 * of another person must not choose hosts or power commands.
 */
#ifndef ORDEAL_PROVIDER_SSH_SETTINGS_H
#define ORDEAL_PROVIDER_SSH_SETTINGS_H

#include <jansson.h>

#include "base/error.h"
#include "base/limits.h"

struct ssh_settings {
    json_t *json; /* owns the strings; its paths are absolute */
    unsigned host_count;
    const char *hosts[NODE_COUNT_MAX]; /* destinations of ssh */
    const char
        *addresses[NODE_COUNT_MAX];       /* NULL: as the host's sshd reports */
    const char *ssh_config, *known_hosts; /* NULL: OpenSSH's defaults */
    const char *directory;
    const char *power_off, *power_on; /* both or neither */
    const json_t *allow;              /* classes of faults; may be NULL */
    const json_t *deny;               /* names of faults; may be NULL */
    unsigned udp_port, disk_mib;
    int64_t lease_ns;
    bool data_image;
};

int ssh_settings_load(struct ssh_settings *ret, struct error *err);

/* Reads the 'json' of other settings, and keeps a reference to it. */
int ssh_settings_parse(struct ssh_settings *ret, json_t *json,
                       struct error *err);

void ssh_settings_release(struct ssh_settings *s);

/* provider_ops.permit_fault */
int ssh_settings_permit(const char *fault, unsigned traits, struct error *err);

#endif
