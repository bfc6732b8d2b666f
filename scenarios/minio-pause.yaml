# SPDX-License-Identifier: Apache-2.0
id: minio-pause
description: >-
  Clients of MinIO give up their overwrites while a node is paused.  Each of those
  replaces some shards, and acknowledged objects are lost (docs/FOUND.md).
system: minio
workload:
  name: register
  clients: 6
  rate: 25
  keys: 16
  weights: {write: 95, read: 5}
  attempt_timeout_ms: 250 # less than the second for which a lock waits for the paused node
nodes: 3
nemesis:
  faults:
    - {fault: pause, target: one, at: 1s, duration: 4s}
    # A later write would hide the loss from the final reads.
    - {fault: load, rate: none, at: 4500ms, duration: end}
window: 7s
expect: linearizable
evidence:
  operations: 20
  faults: 1
