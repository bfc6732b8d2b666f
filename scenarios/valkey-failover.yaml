# SPDX-License-Identifier: Apache-2.0
id: valkey-failover
description: >-
  The primary of one shard is partitioned from the other nodes and goes on
  acknowledging writes.  They are lost when its replica takes over (docs/FOUND.md).
system: valkey-cluster
workload:
  name: set
  clients: 4
  rate: 60
  keys: 8 # so that each shard has some
nemesis:
  faults:
    - fault: partition
      target: primary of shard 2
      at: 3s
      duration: 8s # the node timeout is 2 s
window: 16s
expect: set-full
evidence:
  operations: 100
  faults: 1
  leader_changes: 1
