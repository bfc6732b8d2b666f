/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A gate on several providers, which its target names as "A,B".
 *
 * The first provider runs all rows that it can. Each further one adds the rows
 * with a fault or a trigger that those before it lack. The rows share a ledger,
 * so they need one build and get one verdict.
 *
 * With enough parts, each further provider gets one of the last parts, and the
 * first provider gets the others. So a part's host needs only one provider.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_PROVIDERS_LIST_H
#define ORDEAL_HARNESS_GATE_PROVIDERS_LIST_H

#include "harness/run/target.h"
#include "harness/suites/campaign/part.h"
#include "nodes/provider.h"

#define PROVIDER_LIST_MAX 4

struct provider_list {
    const struct provider_ops *items[PROVIDER_LIST_MAX];
    size_t count; /* 0: the target names at most one provider */
};

/* 'names' may be NULL. CONFIG errors. */
int provider_list_parse(const char *names, struct provider_list *ret,
                        struct error *err);
/* The same for names that were accepted before. */
struct provider_list provider_list_of(const char *names);

/* Returns the target on the provider 'name' of its list (NULL: the first). A
 * target without a list stays as it is. */
struct target provider_list_narrow(struct target target, const char *name);

/* Returns the provider for a gate's hunt: one that sees file operations, for
 * the state sweeps, or else the first. NULL without a list. */
const char *provider_list_hunter(const struct provider_list *list);

/* Returns the only provider of the part, and renumbers the part among those of
 * that provider. Returns NULL if the part has rows on any provider. */
const char *provider_list_assign(const struct provider_list *list,
                                 struct part *part);

#endif
