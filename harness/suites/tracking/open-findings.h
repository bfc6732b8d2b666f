/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which bundles show a finding that is open or has returned, on any branch.
 * The records are those of all output directories above the bundle.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_GATE_TRACKING_OPEN_FINDINGS_H
#define ORDEAL_HARNESS_GATE_TRACKING_OPEN_FINDINGS_H

#include "base/collections.h"

struct open_record {
    const char *name;   /* the innermost output directory */
    struct counts keys; /* system and signature of each open finding */
};

/* Zeroed, it has read no record yet. */
struct open_findings {
    DICT_OF(struct open_record);
};

/* 'ctx' is a struct open_findings. */
bool open_findings_in_bundle(void *ctx, const char *bundle);
void open_findings_release(struct open_findings *all);

#endif
