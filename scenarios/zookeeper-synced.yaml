# SPDX-License-Identifier: Apache-2.0
id: zookeeper-synced
description: >-
  ZooKeeper's keys are linearizable whatever fails, for clients that ask for a
  sync before each read.
system: zookeeper
workload:
  name: register
  keys: 8
  clients: 8
  rate: 10
nodes: 3
nemesis: outages
window: 60s
evidence:
  operations: 60
  faults: 4
  primary_hits: 3
