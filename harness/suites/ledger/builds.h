/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The newest build of each subject. It has each part from the last trial that
 * learned it. Only trials of that build count towards a pass.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_LEDGER_BUILDS_H
#define ORDEAL_HARNESS_LEDGER_BUILDS_H

#include "harness/suites/ledger/ledger.h"

struct newest_build {
    struct build build;
    struct build without_inputs; /* the parts that are from records without
                                    BUILD_INPUTS */
    const struct ledger_trial *sources[BUILD_PART_COUNT]; /* of each part */
};

/* Zeroed: empty. It borrows its trials. */
struct builds {
    struct newest_build *subjects;
    size_t count, cap;
};

void builds_add(struct builds *all, const struct ledger_trial *t);
void builds_release(struct builds *all);

/* Returns the newest build of the subject, or NULL. */
const struct build *builds_newest(const struct builds *all,
                                  const char *subject);

/* Returns the newest build of b's subject if it differs from b, else NULL. */
const struct build *builds_successor(const struct builds *all,
                                     const struct build *b);

/*
 * Notices a rebuild between two starts of a gate or a hunt, even if no trial is
 * left to show it. '*fingerprint' is the checkout at the last start, or NULL;
 * it is set to 'now', as a text that lasts as long as the ledger. If they
 * differ, the ledger records 'now' as the newest build of the system that 'row'
 * tested. Row 0 stands for all trials.
 */
int builds_note_checkout(struct ledger *l, int64_t row, const struct build *now,
                         int64_t wall_ns, const char **fingerprint,
                         struct error *err);

#endif
