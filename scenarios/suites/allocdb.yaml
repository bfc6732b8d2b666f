# SPDX-License-Identifier: Apache-2.0
id: allocdb
description: >-
  The seventeen runs of AllocDB's own matrix; --system names the file with its
  program (systems/allocdb/README.md).
runs:
  - scenario: reservation_contention-control
  - scenario: reservation_contention-crash-restart
  - scenario: reservation_contention-partition-heal
  - scenario: ambiguous_write_retry-control
  - scenario: ambiguous_write_retry-crash-restart
  - scenario: ambiguous_write_retry-partition-heal
  - scenario: failover_read_fences-control
  - scenario: failover_read_fences-crash-restart
  - scenario: failover_read_fences-partition-heal
  - scenario: expiration_and_recovery-control
  - scenario: expiration_and_recovery-crash-restart
  - scenario: expiration_and_recovery-partition-heal
  - scenario: ambiguous_write_retry-mixed-failover
  - scenario: failover_read_fences-mixed-failover
  - scenario: expiration_and_recovery-mixed-failover
  - scenario: lease_safety-control
    blocking: false
  - scenario: lease_safety-crash-restart
    blocking: false
