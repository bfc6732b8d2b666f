# SPDX-License-Identifier: Apache-2.0
id: restart-all
description: >-
  Forces forget-operations. All nodes restart three times, and a quarter of the commands repeat
  an acknowledged one.
workload: {name: ambiguous_write_retry, clients: 8, rate: 100}
window: 3m
nemesis:
  start_after: 0s
  budget: {nodes_down: all}
  faults:
    - {fault: kill, target: all, duration: 100ms, on: {event: ok, every: 150, limit: 3}}
    - {fault: end-window, on: [{fault: kill, step: healed, nth: 3}, {event: ok, nth: 150}]}
