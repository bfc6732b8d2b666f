/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A run that serves several rows of a gate has a record for each: its share. A
 * share looks like a run of that workload alone, so the verdict, merges and the
 * record of findings need not know of sharing.
 *
 * The run's leading workload (analyzer/analysis.h) also answers for what
 * concerns the whole cluster: outages, suspects and the host's excuses. Any
 * other share has its own findings and properties. Without a finding, it passes
 * only if nothing else was wrong with the run. Otherwise it is void, and its
 * row runs again. So is a share that lacks the least evidence by itself. A
 * history that the checkers could not decide concerns only its own share.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_LEDGER_SHARES_H
#define ORDEAL_HARNESS_LEDGER_SHARES_H

#include "analyzer/result.h"
#include "harness/suites/ledger/ledger.h"

/* Returns the result of a share's workload; it is undecided if its file is
 * gone. Returns NULL if the run was not shared, or has not analysed that
 * workload. The record then gets the result of the whole run. */
struct workload_result *shares_load_result(const struct ledger_trial *t,
                                           const struct manifest *manifest);

/* Removes what belongs to other shares from the joint result of the record's
 * run. 't->workload' is still the leading one. */
void shares_narrow(struct ledger_trial *t, const struct workload_result *own,
                   struct workload_result *joint);

/* Completes a share that was read from that result. */
void shares_complete(struct ledger_trial *t, const struct workload_result *own,
                     const struct manifest *manifest, struct arena *a);

/* Returns whether the record is a share that says nothing about its row. */
bool shares_is_void(const struct ledger_trial *t);

/* Returns whether both records are shares of one run. */
bool shares_have_same_run(const struct ledger_trial *a,
                          const struct ledger_trial *b);

#endif
