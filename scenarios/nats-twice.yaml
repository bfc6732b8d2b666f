# SPDX-License-Identifier: Apache-2.0
id: nats-twice
description: >-
  A server of NATS routes a message to the stream's leader, and over a slow link
  to the former one.  That one leads again when it arrives (docs/FOUND.md).
system: nats
workload:
  name: set
  clients: 8
  rate: 40
  keys: 1
  weights: {add: 100, read: 5}
  attempt_timeout_ms: 500
nodes: 3
nemesis:
  start_after: 0s
  max_concurrent: 2
  budget: {nodes_down: all}
  faults:
    - {fault: net-hold, target: n1, peers: [n2], at: [1s, 9s, 17s, 25s, 33s], duration: 4s}
    # Twice during each hold, and once between them.
    - {fault: action, name: step-down, target: n3, duration: 50ms,
       at: [1500ms, 4s, 6500ms, 9500ms, 12s, 14500ms, 17500ms, 20s, 22500ms, 25500ms, 28s,
            30500ms, 33500ms, 36s]}
window: 39s
expect: set-full
evidence:
  operations: 50
  faults: 3
