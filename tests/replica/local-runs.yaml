# SPDX-License-Identifier: Apache-2.0
id: local-runs
description: >-
  Each workload once under a harm that suits it, and each planted bug that shows
  without machines, in local nodes; deposed-restart is that of shrink.sh.
seed: 5
runs:
  - scenario: reservation_contention-control
    window: 10s
  - scenario: reservation_contention-crash-restart
    window: 16s
  - scenario: reservation_contention-partition-heal
    window: 16s
  - scenario: reservation_contention-fabric-partition
    window: 16s
  - scenario: reservation_contention-power-cut
    window: 60s
  - scenario: ambiguous_write_retry-mixed-failover
    window: 16s
  - scenario: failover_read_fences-partition-heal
    window: 16s
  - scenario: expiration_and_recovery-crash-restart
    window: 16s
  - scenario: lease_safety-crash-restart
    window: 16s
  - scenario: retry_pressure-crash-restart
    window: 16s
  - scenario: quota-partition-heal
    window: 16s
  - scenario: pool_holds-mixed-failover
    window: 16s
  - scenario: block_register-acknowledged-failover
    window: 16s
  - scenario: planted/deposed.yaml
    bug: stale-read
  - scenario: planted/deposed.yaml
    bug: ack-before-commit
  - scenario: planted/restart-all.yaml
    bug: forget-operations
  - scenario: planted/power-loss.yaml
    bug: no-fsync
  - scenario: reservation_contention-control
    window: 10s
    bug: double-allocation
  - scenario: reservation_contention-control
    window: 30s
    bug: early-expiry
  - scenario: reservation_contention-control
    window: 10s
    bug: ignore-epoch
  - scenario: reservation_contention-control
    window: 10s
    bug: divergent-apply
  - scenario: planted/bundles.yaml
    bug: partial-bundle
  - scenario: planted/bundles.yaml
    bug: reuse-before-reclaim
  - scenario: planted/stray-ticks.yaml
    bug: tick-on-backup
  - scenario: planted/restart.yaml
    bug: snapshot-drops-operations
  - scenario: quota-control
    window: 10s
    bug: overspend
  - scenario: planted/full-pools.yaml
    bug: overcommit
  - scenario: block_register-control
    window: 10s
    bug: stale-cas
