# SPDX-License-Identifier: Apache-2.0
id: nightly
description: >-
  The matrix with windows of five minutes, and canaries: planted bugs that the
  checkers must find, or the night proves nothing.
runs:
  - scenario: reservation_contention-control
    window: 60s
  - scenario: reservation_contention-crash-restart
    window: 5m
  - scenario: reservation_contention-partition-heal
    window: 5m
  - scenario: ambiguous_write_retry-control
    window: 60s
  - scenario: ambiguous_write_retry-crash-restart
    window: 5m
  - scenario: ambiguous_write_retry-partition-heal
    window: 5m
  - scenario: failover_read_fences-control
    window: 60s
  - scenario: failover_read_fences-crash-restart
    window: 5m
  - scenario: failover_read_fences-partition-heal
    window: 5m
  - scenario: expiration_and_recovery-control
    window: 60s
  - scenario: expiration_and_recovery-crash-restart
    window: 5m
  - scenario: expiration_and_recovery-partition-heal
    window: 5m
  - scenario: ambiguous_write_retry-mixed-failover
    window: 5m
  - scenario: failover_read_fences-mixed-failover
    window: 5m
  - scenario: expiration_and_recovery-mixed-failover
    window: 5m
  - scenario: lease_safety-control
    window: 60s
    blocking: false
  - scenario: lease_safety-crash-restart
    window: 5m
    blocking: false
  - scenario: retry_pressure-control
    window: 60s
  - scenario: retry_pressure-crash-restart
    window: 5m
  - scenario: retry_pressure-partition-heal
    window: 5m
  - scenario: quota-control
    window: 60s
  - scenario: quota-crash-restart
    window: 5m
  - scenario: quota-partition-heal
    window: 5m
  - scenario: quota-mixed-failover
    window: 5m
  - scenario: pool_holds-control
    window: 60s
  - scenario: pool_holds-crash-restart
    window: 5m
  - scenario: pool_holds-partition-heal
    window: 5m
  - scenario: pool_holds-mixed-failover
    window: 5m
  - scenario: block_register-control
    window: 60s
  - scenario: block_register-crash-restart
    window: 5m
  - scenario: block_register-partition-heal
    window: 5m
  - scenario: block_register-mixed-failover
    window: 5m
  - scenario: block_register-acknowledged-failover
    window: 5m
  # These need Ordeal's own switch and disks. Other providers do what is closest.
  - scenario: reservation_contention-fabric-partition
    fallback: [reservation_contention-partition-heal]
    window: 5m
  - scenario: reservation_contention-power-cut
    fallback: [reservation_contention-machine-kill, reservation_contention-machine-reset]
    window: 5m
  # Canaries.
  - scenario: reservation_contention-partition-heal
    bug: stale-read
    window: 60s
  - scenario: reservation_contention-control
    bug: double-allocation
    window: 60s
  - scenario: reservation_contention-crash-restart
    bug: forget-operations
    window: 60s
  - scenario: reservation_contention-control
    bug: early-expiry
    window: 60s
  - scenario: reservation_contention-partition-heal
    bug: ack-before-commit
    window: 60s
  - scenario: reservation_contention-power-cut
    fallback: [reservation_contention-machine-kill, reservation_contention-machine-reset]
    bug: no-fsync
    window: 60s
  - scenario: reservation_contention-control
    bug: ignore-epoch
    window: 60s
  - scenario: block_register-acknowledged-failover
    bug: lost-write-on-failover
    window: 60s
  - scenario: expiration_and_recovery-control
    bug: tick-on-backup
    window: 60s
  - scenario: lease_safety-control
    bug: partial-bundle
    window: 60s
  - scenario: lease_safety-control
    bug: reuse-before-reclaim
    window: 60s
  - scenario: retry_pressure-crash-restart
    bug: snapshot-drops-operations
    window: 60s
  - scenario: reservation_contention-control
    bug: divergent-apply
    window: 60s
  - scenario: reservation_contention-clock
    bug: wall-clock-expiry
    window: 3m
  - scenario: ambiguous_write_retry-mixed-failover
    bug: deposed-restart
    window: 60s
  - scenario: quota-control
    bug: overspend
    window: 60s
  - scenario: pool_holds-control
    bug: overcommit
    window: 60s
  - scenario: block_register-control
    bug: stale-cas
    window: 60s
