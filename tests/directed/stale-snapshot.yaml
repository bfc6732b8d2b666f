# SPDX-License-Identifier: Apache-2.0
id: stale-snapshot
system: ./store
provider: local
nodes: 1
workload: {name: set, clients: 3, rate: 60}
window: 60s
nemesis:
  start_after: 0s
  max_concurrent: 2
  optional: true
  budget: {nodes_down: all}
  share_nodes: [[action, kill]]
  faults:
    - {fault: action, name: compact, duration: 1ms, on: {episode: compact, crash: all, limit: 9}}
    - {fault: kill, duration: 10ms, on: {episode: aftermath, aftermath: each, limit: 9}}
    - {fault: kill, target: event, duration: 1ms, on: {crash_point: 'compact: ', operation: [rename, truncate], limit: 3}}
