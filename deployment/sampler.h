/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records the memory and descriptors of one node's services, and its disk
 * usage (artifacts/page/resources.h). The node sends a sample along with its
 * logs, so sampling starts no program, and goes on whenever they do. No checker
 * sees the samples.
 *
 * Samples are a second apart at first, and later a 600th of the time so far:
 * eight hours have 2,900. Samples that are slow, as with very many files,
 * are further apart, and take about 2 % of the time.
 *
 *   sampler_init -> (sampler_is_due -> sampler_record)* -> sampler_collect
 *
 * Threads: one for each node.
 */
#ifndef ORDEAL_HARNESS_DEPLOYMENT_SAMPLER_H
#define ORDEAL_HARNESS_DEPLOYMENT_SAMPLER_H

#include "nodes/provider.h"

struct sampler {
    const struct cluster *cluster;
    unsigned node;
    struct clock *clock;      /* of the run */
    int64_t asked_ns, due_ns; /* a due time of 0 asks for a sample now */
    int64_t last_cost_ns;
};

/* Forgets the samples of an earlier trial. */
void sampler_init(struct sampler *s, const struct cluster *c, unsigned node,
                  struct clock *clock);

/* Returns whether the question that is asked now wants a sample. */
bool sampler_is_due(struct sampler *s);

/* 'text' is the node's sample (agent/follow.h). */
void sampler_record(struct sampler *s, const char *text);

/* Copies the node's samples into 'dir', also after their driver was killed. */
void sampler_collect(const struct cluster *c, unsigned node, const char *dir);

#endif
