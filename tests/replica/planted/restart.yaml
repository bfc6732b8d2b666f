# SPDX-License-Identifier: Apache-2.0
id: restart
description: Forces snapshot-drops-operations. A node restarts from a snapshot.
system: {name: replica, arguments: [--snapshot-interval, "20", --retain-entries, "10"]}
workload: {name: reservation_contention, clients: 8, rate: 100}
window: 3m
nemesis:
  start_after: 0s
  faults:
    - {fault: kill, target: one-backup, duration: 100ms, on: {event: ok, nth: 200}}
    - {fault: end-window, on: [{fault: kill, step: healed}, {event: ok, nth: 100}]}
