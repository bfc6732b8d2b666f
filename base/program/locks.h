/* SPDX-License-Identifier: Apache-2.0 */
/* What the driver and the analyzer share about locks. */
#ifndef ORDEAL_BASE_PROGRAM_LOCKS_H
#define ORDEAL_BASE_PROGRAM_LOCKS_H

/* The error of a success that proves nothing (harness/load/expiry.c). */
#define LOCK_ANSWERED_LATE "answered_after_ttl"

/* The default of the workloads' 'ttl_ms'. */
#define LOCK_TTL_MS 4000

#endif
