/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bundle of a generated soak test: three nodes, ten requests a second, and
 * a fault every eight seconds. The real analyzer checks its history.
 *
 * A fault of the primary costs a failover of about a second. One partition of
 * the primary, at 65 % of the run, costs 17.3 s.
 */
#ifndef ORDEAL_TESTS_BROWSER_SOAK_H
#define ORDEAL_TESTS_BROWSER_SOAK_H

#include "base/error.h"

/* Returns the bundle's directory below 'runs', or NULL. The caller frees. */
char *soak_bundle(const char *runs, unsigned minutes, struct error *err);

#endif
