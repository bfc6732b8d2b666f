/* SPDX-License-Identifier: Apache-2.0 */
/* What a description promises of its leases under clock faults. */
#ifndef ORDEAL_SYSTEMS_LEASES_H
#define ORDEAL_SYSTEMS_LEASES_H

#include "base/json-get.h"
#include "base/keys/keys.h"

#define LEASES_SKEW_KEY "max_clock_skew"

/* Returns 0 without a promise, and INT64_MAX for one without a limit. */
static inline int64_t
leases_clock_skew_ns(const json_t *params)
{
    return json_get_is(params, LEASES_SKEW_KEY, "unlimited")
               ? INT64_MAX
               : keys_duration_ns(params, AT_TOP, LEASES_SKEW_KEY);
}

#endif
