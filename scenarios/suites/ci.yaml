# SPDX-License-Identifier: Apache-2.0
id: ci
description: >-
  Each engine and workload of the reference replica once, under nine nemeses,
  with windows of 20 s, and a planted bug.  For each change; never counts as
  evidence for a release.
# So short a window holds two or three faults.  With this seed each plan that
# has to hit the primary does (tests/unit/harness/suites/rows/test-matrix.c).
seed: 23
runs:
  - scenario: reservation_contention-power-cut
    window: 20s
  - scenario: ambiguous_write_retry-mixed-failover
    window: 20s
  - scenario: failover_read_fences-partition-heal
    window: 20s
  - scenario: expiration_and_recovery-crash-restart
    window: 20s
  - scenario: lease_safety-control
    window: 20s
  - scenario: retry_pressure-crash-restart
    window: 20s
  - scenario: quota-partition-heal
    window: 20s
  - scenario: pool_holds-mixed-failover
    window: 20s
  - scenario: block_register-acknowledged-failover
    window: 20s
  - scenario: reservation_contention-fabric-partition
    window: 20s
  - scenario: reservation_contention-clock
    window: 20s
  - scenario: reservation_contention-control
    bug: double-allocation
    window: 20s
