/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Questions to git about the user's checkout.
 *
 * Threads: any.
 */
#ifndef ORDEAL_HARNESS_LEDGER_GIT_H
#define ORDEAL_HARNESS_LEDGER_GIT_H

#include "base/collections.h"
#include "base/error.h"

#define GIT(...)                                                               \
    ((const char *const[]){"git", "--no-optional-locks", "-c",                 \
                           "log.showSignature=false", __VA_ARGS__, NULL})

/* Each line becomes printable UTF-8, which a state file can hold. */
struct strings git_split_lines(const char *text);

/* Returns the lines of git's output; none if it fails or is not installed.
 * 'dir' and 'input' may be NULL. */
struct strings git_ask(const char *dir, const char *const argv[],
                       const char *input);

/* ENVIRONMENT, with git's own message: 'dir' (may be NULL) lies in a checkout
 * that git refuses, such as that of another user. */
int git_check(const char *dir, struct error *err);

#endif
