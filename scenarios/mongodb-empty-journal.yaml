# SPDX-License-Identifier: Apache-2.0
id: mongodb-empty-journal
description: >-
  MongoDB is killed before the first record of a journal file, and again when
  recovery has truncated that file.  It cannot start again (docs/FOUND.md).
system: mongodb
workload: {name: register, clients: 4, rate: 20}
nodes: 3
nemesis:
  start_after: 0s
  faults:
    # Each start begins a new file.
    - {fault: kill, target: n3, at: 2s, duration: 100ms}
    - fault: kill
      target: event
      on: {file: WiredTigerLog.0000000002, operation: write, node: n3}
      duration: 100ms
    - fault: kill
      target: event
      on: {file: WiredTigerLog.0000000002, operation: truncate, when: after, node: n3}
      duration: 100ms
window: 20s
expect: unexpected_exit
evidence:
  operations: 20
  faults: 3
