# SPDX-License-Identifier: Apache-2.0
id: zookeeper-plain-reads
description: >-
  ZooKeeper's nodes answer reads from what they have: one that is cut off from the
  others shows old values until it notices (docs/FOUND.md).
system: zookeeper-plain
workload:
  name: register
  keys: 8
  clients: 8
  rate: 40
nodes: 3
nemesis: node-cut
window: 30s
expect: linearizable
evidence:
  operations: 100
  faults: 2
