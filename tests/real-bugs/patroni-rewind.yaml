# SPDX-License-Identifier: Apache-2.0
id: patroni-rewind
description: >-
  A former primary never rejoins if it loses its power just as pg_rewind ends.
  pg_rewind flushes the new pg_control before the files that it has copied.
system: {name: patroni-strict, recovery_s: 90}
provider: local
workload: {name: set, clients: 4, rate: 10}
nodes: 3
nemesis:
  start_after: 2s
  faults:
    - {fault: partition, target: primary, shape: isolate, at: 12s, duration: 26s}
    - fault: power-cut
      target: event
      duration: 1s
      policy: drop
      on:
        - {file: backup_label, operation: create}
        - {file: pg_control, operation: fsync, when: after, node: event}
window: 90s
evidence: {operations: 20, faults: 2}
