# SPDX-License-Identifier: Apache-2.0
id: ovsdb-twice
description: >-
  The leader of OVSDB hears nothing until a command has timed out.  That command
  commits, and its server executes the transaction again (docs/FOUND.md).
system: ovsdb
workload:
  name: set
  clients: 8
  rate: 40
  keys: 1
  weights: {add: 100, read: 5}
  attempt_timeout_ms: 10000 # no client drops its connection
nodes: 3
nemesis:
  faults:
    # Longer than a command's timeout, which is twice the election timer.
    - {fault: net-hold, target: primary, direction: in, frames: data, at: [1s, 6s], duration: 3s}
window: 12s
expect: set-full
evidence:
  operations: 50
  faults: 1
