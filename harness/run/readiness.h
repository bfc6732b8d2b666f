/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What this machine needs for a run, hop by hop; each check has the exact fix
 * for its failure.  What the provider needs comes first, and last a machine of
 * it is made.  'doctor' prints all of them, 'plan' and 'run' ask for the quick
 * ones before they start anything.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_READINESS_H
#define ORDEAL_HARNESS_DEPLOYMENT_READINESS_H

#include <jansson.h>

#include "nodes/provider.h"

/* 'tell' gets each diagnosis as it is made.  Whether all are good; -1 when the
 * provider does not take its params (NULL: the defaults). */
int readiness_look(const struct provider_ops *provider, const json_t *params,
                   bool quick,
                   void (*tell)(void *ctx, const char *name,
                                const struct diagnosis *diagnosis),
                   void *ctx, struct error *err);

/* The first quick check that fails, as ERROR_ENVIRONMENT; 0 when all hold. */
int readiness_quick(const struct provider_ops *provider, const json_t *params,
                    struct error *err);

/* The same for the disk space in the output directory alone. */
int readiness_disk(struct error *err);

#endif
