# SPDX-License-Identifier: Apache-2.0
id: crash-after-commit
description: >-
  For lost-write-on-failover. The primary dies between a commit and its execution, so the backups
  learn of that commit only in the next view.
system: {name: replica, arguments: [--crash-points]}
workload: {name: block_register, clients: 8, rate: 100, weights: {cas: 0, cas_old: 0, repeat: 0}}
window: 3m
nemesis:
  start_after: 0s
  faults:
    - {fault: crash-point, target: primary, point: after-commit, within: 30s, duration: 1s, on: {event: ok, nth: 100}}
    - {fault: end-window, on: [{fault: crash-point, step: healed}, {event: ok, nth: 100}]}
