# SPDX-License-Identifier: Apache-2.0
id: zookeeper-dirty-snapshot
description: >-
  A leader of ZooKeeper snapshots transactions that were never committed, and
  keeps them when the next leader has it truncate its log (docs/FOUND.md).
system: zookeeper
workload:
  name: set
  clients: 8
  rate: 60
nodes: 3
nemesis:
  max_concurrent: 3
  share_nodes:
    - [net-drop, kill]
  budget:
    nodes_down: all
  faults:
    # The leader alone logs the last writes, and so is elected again.
    - {fault: net-drop, label: alone, target: primary, at: 3s, duration: 1s}
    - {fault: kill, label: restart, target: backups, on: {fault: alone, after: 500ms}, duration: 600ms}
    # It takes its snapshot, and reaches no follower until they elect another.
    - fault: net-drop
      label: cut
      target: event
      on: [{fault: restart}, {log: LEADING - LEADER ELECTION TOOK}]
      duration: 45s
      until: {log: LEADING - LEADER ELECTION TOOK, node: others}
    # That one commits nothing: after a commit it would send a snapshot instead.
    - fault: kill
      target: event
      on: [{fault: cut}, {log: Have quorum of supporters}]
      duration: 5s
window: 80s
expect: replica_divergence
evidence:
  operations: 100
  faults: 3
