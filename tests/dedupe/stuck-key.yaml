# SPDX-License-Identifier: Apache-2.0
id: stuck-key
description: >-
  The servers die after they have asked Redis to mark a key as in progress. Every retry then gets
  409, so the key is stuck (docs/FOUND.md).
system: ./node-idempotency
workload: {name: unique_ids, clients: 2, rate: 20, give_up_ms: 3000}
nemesis:
  start_after: 0s
  max_concurrent: 2
  budget: {nodes_down: all}
  faults:
    - {fault: pause, target: all of store, at: 1s, duration: 3s}
    - {fault: kill, target: all of api, at: 2500ms, duration: 500ms}
window: 8s
