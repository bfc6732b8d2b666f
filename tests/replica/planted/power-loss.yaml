# SPDX-License-Identifier: Apache-2.0
id: power-loss
description: Forces no-fsync. All nodes lose power, and all that they have not flushed.
workload: {name: reservation_contention, clients: 8, rate: 100}
window: 10m
nemesis:
  start_after: 0s
  budget: {nodes_down: all}
  faults:
    - {fault: power-cut, target: all, policy: drop, duration: 500ms, on: {event: ok, nth: 200}}
    - {fault: end-window, on: [{fault: power-cut, step: healed}, {event: ok, nth: 200}]}
