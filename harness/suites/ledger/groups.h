/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Groups the findings of a ledger: by signature, and into one group for each
 * bug as far as trials can tell. The groups are a pure function of the ledger,
 * the known findings and the results of shrinks. The order of the records does
 * not matter, so merged parts give the same groups as one ledger.
 *
 * 1. Signatures that first appear in the same trial are one bug. A known
 *    finding starts a group of its own.
 * 2. An outage after a new crash is its consequence, and starts no group.
 * 3. Once a shrink has shown which kinds of fault a bug needs, its anomaly in a
 *    trial without them is another bug. Crashes and assertions are exempt:
 *    their signature names the bug.
 * 4. Two bugs are one if the shrunk scenario of one shows the anomaly of the
 *    other, with no fault that the other lacks.
 * 5. What came with a crash, but not in its shrunk scenario, is another bug.
 * 6. Lost writes of two workloads are one bug if they came in the same trial,
 *    if nothing but the same faults can have caused them, or if both shrinks
 *    need the same faults and settings. The same holds for stale reads.
 * 7. Failed starts with the same error are one bug if the empty files of one
 *    include those of the other: it failed without the further ones too.
 * 8. A shrunk finding also has the symptoms of its anomaly in other workloads,
 *    once they have occurred under nothing but faults that cause it.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_GROUPS_H
#define ORDEAL_HARNESS_LEDGER_GROUPS_H

#include "base/collections.h"
#include "harness/suites/ledger/verdict.h"

/* What the shrink of a finding has shown. All of it is borrowed. */
struct finding_cause {
    const char *signature, *checker; /* of that finding */
    const char *anomaly;             /* may be NULL */
    const char *bundle;              /* that was shrunk, or NULL */
    const struct strings *needs;     /* the shrunk scenario's kinds of fault */
    const struct strings *settings;  /* that it needs */
    const struct strings *shows;     /* the shrunk scenario's signatures */
    const struct strings *grouped;   /* the signatures of its group so far */
};

struct finding_causes {
    LIST_OF(const struct finding_cause);
};

/* The trials that have shown something. */
struct sightings {
    LIST_OF(const struct ledger_trial) trials; /* in the order of their ends */
    struct known_match match;                  /* the worst in any of them */
};

struct finding_signature {
    const char *name;
    const char *setting; /* that can declare it intended, or NULL */
    struct sightings seen;
    struct finding_group *unshrunk; /* has what no shrink explains; or NULL */
};

struct finding_group {
    size_t index; /* in 'bugs' */
    struct strings signatures;
    struct sightings seen;
    /* Its shrinks. The first one explains the others. */
    struct finding_causes causes;
    struct strings symptoms; /* the signatures of rule 8 */
};

/* Both lists are in the order of first appearance. */
struct finding_groups {
    DICT_OF(struct finding_signature) signatures;
    LIST_OF(struct finding_group) bugs;
};

/* 'causes' may be NULL. The result borrows from all arguments. */
void groups_find(const struct ledger *l, const struct verdict_plan *plan,
                 const struct known *known, const struct finding_causes *causes,
                 struct finding_groups *ret);
void groups_release(struct finding_groups *g);

/* Returns whether two paths name the same run: a bundle keeps its name when it
 * moves. Either may be NULL. */
bool groups_same_bundle(const char *a, const char *b);

bool finding_is_crash(const struct ledger_finding *f);

#endif
