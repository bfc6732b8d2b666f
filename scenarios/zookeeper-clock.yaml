# SPDX-License-Identifier: Apache-2.0
id: zookeeper-clock
description: >-
  ZooKeeper's keys are linearizable under wrong clocks, for clients that ask for a
  sync before each read.
system: zookeeper
workload:
  name: register
  keys: 8
  clients: 8
  rate: 10
nodes: 3
nemesis: clock
window: 60s
evidence:
  operations: 60
  faults: 2
  primary_hits: 1
