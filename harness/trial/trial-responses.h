/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Watches the jobs of the sequential exchange, to see before the load whether
 * the workers accept the downstream service's responses
 * (analyzer/job-responses.h).
 */
#ifndef ORDEAL_HARNESS_TRIAL_TRIAL_RESPONSES_H
#define ORDEAL_HARNESS_TRIAL_TRIAL_RESPONSES_H

#include "base/error.h"

struct trial;

/* Fails if they do not, and their retries take effect. It only warns if those
 * have idempotency keys. Does nothing unless a job was accepted. */
int trial_watch_responses(struct trial *t, struct error *err);

#endif
