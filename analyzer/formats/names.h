/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The spellings of one name, and of one number, in other people's histories.
 *
 * Threads: pure functions.
 */
#ifndef ORDEAL_ANALYZER_FORMATS_NAMES_H
#define ORDEAL_ANALYZER_FORMATS_NAMES_H

#include "base/tree.h"

/* Whether two names are one but for case, '-', '_' and '?': "addAndGet" is
 * "add-and-get". */
bool names_alike(const char *a, const char *b);

/* Whether one of the words, between spaces, is the name. */
bool names_have(const char *words, const char *name);

/* The same of a list that ends with NULL; 'list' may be NULL. */
bool names_listed(const char *const *list, const char *name);

/* Names of functions that mean one thing, whatever the object is. */
#define NAMES_READ                                                             \
    "read get load fetch select query lookup retrieve read-all get-all "       \
    "balances members smembers list scan value show read-init r"
#define NAMES_CAS                                                              \
    "cas compare-and-set compare-and-swap compare-exchange "                   \
    "compare-and-exchange test-and-set cmpxchg"

/* Of which true and false are the answer, and false no refusal. */
#define NAMES_TELLING "contains member has exists add remove"
/* Of which false is a refusal. */
#define NAMES_TRYING                                                           \
    NAMES_CAS " acquire lock try-lock try-acquire release unlock offer"

#define NAMES_NOT_FOUND "not-found key-not-found key-does-not-exist no-such-key"

/* What stores tell of a value beside it. */
#define NAMES_VERSION                                                          \
    "version revision rev mod-revision index etag timestamp ts"

#define NAMES_PROCESS "process process-id proc p client client-id thread worker"
/* Fields that say where or when a call was made, and nothing of its effect. */
#define NAMES_IDLE                                                             \
    "node nodes host server port address comment latency duration elapsed "    \
    "start end timestamp ts t read-ts datetime date wall wall-time retries "   \
    "attempts definite session seek-to-beginning keys"
/* Fields whose truth says whether the call took effect. */
#define NAMES_SUCCESS "success succeeded ok applied swapped acquired"

/* Adds the name to a list for people, between spaces, unless it is there.  What
 * has no room becomes "...". */
#define NAMES_LIST_SIZE 160
void names_add(char list[static NAMES_LIST_SIZE], const char *name);

/* The models' word for the function, or the name itself. */
const char *names_plain(const char *function);

/* A whole number, however it is written: 3, 3.0, "3". */
bool tree_whole(const struct tree *t, int64_t *ret);

/* Whether an answer reports a failure: false, :timeout, {:ok false},
 * {:error "full"}, {:status :failed}. */
bool tree_denies(const struct tree *t);

#endif
