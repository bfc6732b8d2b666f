# SPDX-License-Identifier: Apache-2.0
id: redis-failover
description: >-
  Redis with Sentinel, whose primary is cut off until another one is elected,
  loses the writes that it acknowledged meanwhile (docs/FOUND.md).
system: redis
workload:
  name: register
  keys: 8
  clients: 8
  rate: 16
nodes: 3
nemesis: long-partition
window: 50s
expect: linearizable
evidence:
  operations: 100
  faults: 1
