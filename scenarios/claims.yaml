# SPDX-License-Identifier: Apache-2.0
# What the reference replica claims, and what proves it at which level: L0 unit
# tests, L1 simulation, L2 processes on one host, L3 a cluster under faults
# (replica/README.md).  The gate works out the state of each claim; only what nobody
# can work out is written here: the residual risk, who owns the gap, and which
# proof to make first where one is missing.
claims:
  - id: no_double_allocation
    claim: A resource is never held by two live leases.
    owner: replica/engine-lease
    residual: a second grant whose answer reached nobody and that no sweep shows
    closes: reservation_contention-crash-restart with its full window
    levels:
      L0: [test-engine-lease, test-checkers]
      L2: [tests/replica/test-local-runs.sh]
      L3:
        checkers: [double_allocation, linearizable]
        scenarios: ["reservation_contention-*"]
  - id: retries_execute_once
    claim: A retried operation is executed once, whoever answers it.
    owner: replica/engine-lease
    residual: retries beyond the dedupe window may execute again by design
    closes: ambiguous_write_retry-mixed-failover with its full window
    levels:
      L0: [test-engine-lease, test-load]
      L2: [tests/replica/test-local-runs.sh]
      L3:
        checkers: [duplicate_execution, position_conflict]
        scenarios: ["ambiguous_write_retry-*"]
  - id: no_stale_read
    claim: A linearizable read shows every write that was acknowledged before it.
    owner: replica/vsr
    residual: a stale value that an open operation could explain
    closes: failover_read_fences-partition-heal with its full window
    levels:
      L0: [test-checkers]
      L1: [test-simulation]
      L3:
        checkers: [stale_read]
        scenarios: ["failover_read_fences-*"]
  - id: late_never_early
    claim: A lease may end late, never before its deadline.
    owner: replica/engine-lease
    residual: an expiry by a tick without an answer that no read shows
    closes: expiration_and_recovery-crash-restart with its full window
    levels:
      L0: [test-engine-lease]
      L3:
        checkers: [early_expiration]
        scenarios: ["expiration_and_recovery-*"]
  - id: stale_holders_are_rejected
    claim: A holder whose lease ended, or whose epoch is old, changes nothing.
    owner: replica/engine-lease
    residual: acceptance after an end that nobody reported
    closes: lease_safety-crash-restart with its full window
    levels:
      L0: [test-engine-lease]
      L3:
        checkers: [stale_holder]
        scenarios: ["lease_safety-*"]
  - id: acknowledged_is_kept
    claim: What was acknowledged survives crashes, partitions and failovers.
    owner: replica/vsr, replica/disk
    residual: losses that a later operation covered up where no version tells
    closes: reservation_contention-power-cut with its full window
    levels:
      L0: [test-replica-log]
      L1: [test-simulation]
      L2: [test-replica-cluster]
      L3:
        checkers: [lost_write, phantom_result]
        scenarios: ["*-crash-restart", "*-partition-heal"]
  - id: replicas_agree
    claim: Replicas that applied the same position have the same state.
    owner: replica/vsr
    residual: states of which nobody took a digest
    closes: reservation_contention-partition-heal with its full window
    levels:
      L1: [test-simulation]
      L2: [test-replica-cluster]
      L3:
        checkers: [replica_divergence, dual_primary]
        scenarios: ["*-partition-heal"]
