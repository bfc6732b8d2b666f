# SPDX-License-Identifier: Apache-2.0
id: deposed
description: >-
  Forces stale-read and ack-before-commit. The primary stays cut off from its backups, but not
  from clients, until its successor has served 900 operations.
workload: {name: reservation_contention, clients: 8, rate: 100}
window: 3m
nemesis:
  start_after: 0s
  faults:
    - fault: partition
      shape: isolate
      target: primary
      duration: 2m
      on: {event: ok, nth: 100}
      until: {event: ok, node: others, nth: 900}
    - {fault: end-window, on: [{fault: partition, step: healed}, {event: ok, nth: 100}]}
