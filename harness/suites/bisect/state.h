/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a bisection keeps in bisect.json. Results are only in its ledger.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_BISECT_STATE_H
#define ORDEAL_HARNESS_BISECT_STATE_H

#include "base/collections.h"
#include "harness/suites/bisect/bisect.h"

#define BISECT_KIND "bisects"
#define BISECT_FILE "bisect.json"
#define BISECT_FORMAT 1

enum bisect_progress { BISECT_UNFINISHED, BISECT_FINISHED };

struct bisect_state {
    int64_t format;
    enum bisect_progress state;
    char *started_at;
    char *checkout;            /* the top of the user's */
    char *bad, *good;          /* ids; 'good' may be NULL */
    char *build;               /* a shell command, or NULL */
    json_t *scenario;          /* its system lies in 'checkout' */
    json_t *plan;              /* of a bundle; only older releases set it */
    struct strings options;    /* of 'ordeal run', that no scenario can have */
    struct strings signatures; /* none: those that the bad commit shows */
    struct strings tried;      /* ids, by the ledger's rows */
    char *worktree;            /* of the last start */
    int64_t spent_ms;
};

/* Each fills a zeroed state, which is to be released even after an error. */
int bisect_state_new(struct bisect_state *s, const struct bisect_options *o,
                     struct error *err);
int bisect_state_load(struct bisect_state *s, const char *dir,
                      struct error *err);

int bisect_state_save(const struct bisect_state *s, const char *dir,
                      struct error *err);
void bisect_state_release(struct bisect_state *s);

#endif
