# SPDX-License-Identifier: Apache-2.0
id: etcd-revision
system:
  name: etcd
  knobs: {backend-batch-interval: 2s}
  arguments: [--experimental-compaction-batch-limit, "1", --heartbeat-interval, "20", --election-timeout, "200"]
provider: local
nodes: 1
workload: {name: queue, clients: 1, rate: 4, keys: 1, weights: {enqueue: 60, dequeue: 40}}
window: 8s
nemesis:
  start_after: 0s
  max_concurrent: 2
  optional: true
  share_nodes: [[action, kill]]
  budget: {nodes_down: all}
  faults:
    - {fault: action, name: compact, target: one, on: {event: ok, function: dequeue, every: 2, limit: 3}, duration: 1ms}
    - {fault: kill, target: event, duration: 10ms, on: [{event: ok, after: 300ms}, {log: finished scheduled compaction, limit: 3}]}
