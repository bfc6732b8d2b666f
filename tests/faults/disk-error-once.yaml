# SPDX-License-Identifier: Apache-2.0
# One write of a replica's disk fails, the replica ends and starts again, and
# then all lose their power: what it had read back from memory alone must not
# count as written.
id: disk-error-once
system: replica
workload:
  name: reservation_contention
  clients: 8
  rate: 100
nodes: 3
window: 30s
nemesis:
  start_after: 3s
  flip_flop:
    period: 6s
    faults:
      - fault: disk-error
        target: one
        duration: 2s
        kind: write
        count: 1
      - fault: power-cut
        target: all
        duration: 1s
        policy: drop
        flush_latency: 20ms
  budget:
    nodes_down: all
evidence:
  operations: 100
  faults: 2
