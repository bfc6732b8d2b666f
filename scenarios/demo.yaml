# SPDX-License-Identifier: Apache-2.0
id: demo
description: >-
  What './bootstrap demo' runs: clients compete for reservations while the
  primary is killed twice and then cut off. Finally, all nodes lose power.
workload: {name: lease_safety, clients: 8, rate: 100}
nodes: 3
window: 55s
await_restarts: true
nemesis:
  budget: {nodes_down: all}
  wait: 15s
  faults:
    - {fault: kill, target: primary, at: [3s, 11s], duration: 2s}
    - {fault: partition, target: primary, at: 20s, duration: 12s}
    - fault: power-cut # It tests durability only while writes succeed.
      target: all
      on: [{fault: partition, step: healed, after: 3s}, {event: ok, function: reserve, nth: 15}]
      duration: 1s
      policy: tear
evidence: {operations: 300, faults: 4, leader_changes: 2}
