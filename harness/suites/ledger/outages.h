/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The time without service of a gate's rows: its sum by class of faults, the
 * declared limit, and its rise against earlier nights. An outage that a starved
 * host may explain is listed, and decides nothing: above the limit it leaves
 * its trial in doubt (doubts.h), and a limit that met only such outages is not
 * tested.
 *
 * An outage above the limit is a finding of its trial, so it can be known, is
 * retested, and blocks a release like any other.
 *
 * Without a limit, a rise is a suspect. The outages of one class differ widely,
 * so each is compared only with those of its case: the same scenario, provider
 * and fault, on as many nodes, with or without the primary. A night keeps the
 * median of each case, and their median is the usual time. An outage is slow if
 * it takes twice as long as usual, half a second more, and longer than the p90
 * of those nights. A class has risen if two thirds of its outages are slow. One
 * split vote makes a slow outage, so the risen classes must have three
 * together.
 *
 * A night does not keep the times of a risen class unless the suspect is known.
 * So a rise remains a suspect until the nights before it have left the window.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_OUTAGES_H
#define ORDEAL_HARNESS_LEDGER_OUTAGES_H

#include "analyzer/result-service.h"
#include "artifacts/outage-table.h"
#include "harness/suites/ledger/known.h"

/* A case is compared with its last nights, if it has enough. */
#define OUTAGE_NIGHTS_MIN 3
#define OUTAGE_NIGHTS_MAX 20

struct verdict_plan;
struct workload_result;

struct outage_norm {
    const char *name; /* of the case */
    size_t nights;    /* also those without a median */
    size_t count;
    int64_t medians_ms[OUTAGE_NIGHTS_MAX]; /* rising */
};

struct outage_norms {
    DICT_OF(struct outage_norm);
};

/* Adds the medians of a night. The newest night comes first. */
void outage_norms_add(struct outage_norms *norms, const struct counts *medians);

struct outages {
    struct outage_table table;
    json_t *suspects;      /* the rises that are not known, as in suspects.h */
    struct counts medians; /* for the night: milliseconds by case, or 0 */
};

/* 'counts' says for each trial whether it counts towards a pass. */
struct outages outages_sum_up(const struct ledger *l,
                              const struct verdict_plan *plan,
                              const struct known *known, const bool *counts);
void outages_release(struct outages *o);

/* Returns whether the entry names a rise that the table has. */
bool outages_show(const struct outage_table *t, const struct known_entry *e);

/* ---- outages-load.c ---- */

/* Fills in the trial's outages, and adds a finding for each class that exceeds
 * the limit in its bundle. Its findings must have been read. */
void outages_read(struct ledger_trial *t, const struct workload_result *r,
                  const struct manifest *manifest, struct arena *a);

/* The same for a single run, whose own bundle then has the verdict. */
struct report_reason outages_check_limit(const json_t *system,
                                         const char *bundle,
                                         const struct manifest *manifest,
                                         struct arena *a);

#endif
