# SPDX-License-Identifier: Apache-2.0
description: >-
  Registers that clients read and write while they hold a lock; writes name the
  lock, and some come long after it was lost.
workload:
  name: locked_register
  clients: 8
  keys: 3
  work_ms: 300
  late_percent: 10
system: etcd
nodes: 3
nemeses:
  [control, crash-restart, partition-heal, clock, each-kind, node-crash, node-cut, node-outages,
   node-clock, node-replace, rolling-restart, rolling-upgrade]
evidence: # a minute
  operations: 60
