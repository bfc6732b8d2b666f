/* SPDX-License-Identifier: Apache-2.0 */
/* Finds machines that run already, and describes them for runs. */
#ifndef ORDEAL_KUBEVIRT_CAPTURE_H
#define ORDEAL_KUBEVIRT_CAPTURE_H

#include <jansson.h>

#include "base/error.h"

struct capture {
    const char *context, *name_space; /* NULL: as kubectl chooses */
    const char *selector;             /* of instances; NULL: all, or: */
    char *const *names;
    size_t name_count;
    const char *user, *key; /* who logs in, and with which private key */
};

/*
 * Looks at each, logs in, and changes nothing.  *ret is a map of the provider's
 * parameters (docs/MACHINES.md): a new reference.
 */
int capture_machines(const struct capture *c, json_t **ret, struct error *err);

#endif
