/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gates that run inside a Kubernetes cluster (docs/MACHINES.md).
 *
 *   system --harness/replay/pack.py--> packages and layers
 *          --kubevirt/jobs.py--> an image in the registry, and manifests
 *   claim  --kubevirt/fetch.py--> the output directory
 */
#ifndef ORDEAL_HARNESS_CLI_KUBEVIRT_JOBS_H
#define ORDEAL_HARNESS_CLI_KUBEVIRT_JOBS_H

#include <stdint.h>

#include "base/error.h"

struct jobs_options {
    const char *name_space, *context; /* NULL: those of the settings */
    const char *system, *reference;
    bool release, plain_http;
    int64_t budget_ns; /* negative: the suite's default */
    uint64_t lanes;
    const char *output;
};

/* Pushes the images, and prints the manifests. It does not ask the cluster. */
int jobs_print(const struct jobs_options *o, struct error *err);

/* Copies the results, and prints the newest gates. */
int jobs_fetch(const struct jobs_options *o, struct error *err);

#endif
