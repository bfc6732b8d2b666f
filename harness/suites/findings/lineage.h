/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which nights count for a gate or a hunt, and in which order.
 *
 * They have one of its systems and its choice of --knob, and tested an ancestor
 * of its commit, or a build that such a night has tested too: a squash keeps
 * the build. Without git, all commits count as ancestors. Git is asked only by
 * the night itself, so a merge and 'serve' need no checkout.
 *
 * A squash, a cherry-pick or a rename brings a bug without its night. So a
 * release also gets the foreign nights: those of other branches and names.
 *
 * Threads: one.
 */
#ifndef ORDEAL_HARNESS_FINDINGS_LINEAGE_H
#define ORDEAL_HARNESS_FINDINGS_LINEAGE_H

#include "harness/suites/findings/night.h"

/* Sets the night's depth, unmerged commits and branch files, as seen from the
 * commit 'head'. That and 'checkout' may be NULL. */
void lineage_ask_git(struct night *n, const char *head,
                     const struct nights *all, const char *checkout);

struct lineage {
    /* The foreign nights by their time, and then the own ones. Of those,
     * ancestors come first, so a late gate of an old commit undoes no fix. */
    struct nights nights;
    size_t foreign_count;
    struct nights unmerged; /* they would count, but for their commits */
    struct counts
        committed; /* the inputs of own builds without uncommitted changes */
};

struct lineage lineage_of(const struct night *n, const struct nights *all);
void lineage_release(struct lineage *l);

/* Returns whether the runs belong to another branch or name than 'n'. */
bool lineage_is_foreign(const struct lineage *l, const struct night *n,
                        const struct night *other, const struct night_runs *r);

/* Returns whether the passes of 'other' count for 'n'. An uncommitted fix may
 * never have been committed. Without ancestry, a fix may be on any branch, so a
 * release trusts only its own build and earlier releases. */
bool lineage_trusts(const struct lineage *l, const struct night *n,
                    const struct night *other);

/* Returns whether two builds are known to be the same. */
bool lineage_same_build(const struct build *a, const struct build *b);
bool lineage_share_build(const struct night *a, const struct night *b);

/* Returns whether no change of that branch can have come in between two
 * releases: none of its files differs between them. */
bool lineage_branch_stayed_out(const struct night *earlier,
                               const struct night *n,
                               const struct night *branch);

#endif
