# SPDX-License-Identifier: Apache-2.0
id: twelve-faults
description: Twelve faults of six kinds, in an order of the seed's.
workload: {name: reservation_contention, clients: 8, rate: 100}
nodes: 3
window: 44s
nemesis:
  start_after: 1s
  interval: 3500ms
  jitter: 0
  budget: {nodes_down: all}
  faults:
    - {fault: pause, target: primary, duration: 2s}
    - {fault: kill, target: all, duration: 1s}
    - {fault: kill, target: one-backup, duration: 1s}
    - {fault: pause, target: one-backup, duration: 2s}
    - {fault: partition, target: one-backup, shape: isolate, duration: 2s}
    - {fault: stop, target: one-backup, duration: 1s}
