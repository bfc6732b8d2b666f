# SPDX-License-Identifier: Apache-2.0
# Overlapping faults of each family, started by times and by triggers.
id: threads
provider: local
workload: {name: reservation_contention, clients: 8, rate: 60}
window: 20s
nemesis:
  max_concurrent: 4
  optional: true
  budget: {nodes_down: all}
  share_nodes:
    - [partition, net-delay, clock-bump, pause]
  tracks:
    - interval: 2s
      faults:
        - {fault: kill, target: one, duration: 300ms}
        - {fault: pause, target: primary, duration: 1200ms}
        - {fault: power-cut, target: one-backup, duration: 300ms}
    - interval: 1500ms
      faults:
        - {fault: partition, target: one, duration: 700ms}
        - {fault: net-delay, target: all, delay: 50ms, duration: 700ms}
        - {fault: clock-bump, target: one, step: 1000, duration: 500ms}
    - faults:
        - {fault: net-drop, target: former-primary, duration: 300ms, on: {status: primary, limit: 3}}
        - {fault: pause, target: event, duration: 100ms, on: {log: view, limit: 3}}
        - {fault: kill, target: event, duration: 200ms, on: {file: '0*.log', operation: fsync, every: 400, limit: 2}}
        - {fault: net-drop, target: one-backup, duration: 200ms, on: {event: ok, every: 200, limit: 3}}
