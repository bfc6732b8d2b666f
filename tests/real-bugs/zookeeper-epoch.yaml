# SPDX-License-Identifier: Apache-2.0
id: zookeeper-epoch
system: {name: zookeeper}
provider: local
nodes: 3
workload: {name: set, clients: 4, rate: 20, attempt_timeout_ms: 500}
window: 14s
nemesis:
  start_after: 0s
  max_concurrent: 4
  budget: {nodes_down: all}
  faults:
    - {fault: kill, label: f, target: n1, at: 500ms, duration: 2500ms}
    - {fault: kill, label: g, target: one-backup, at: 2900ms, duration: 9s, until: {fault: l}}
    - {fault: kill, label: f2, target: event, duration: 100ms, on: {file: currentEpoch.tmp, operation: rename, when: after, node: n1}}
    - {fault: kill, label: l, target: former-primary, on: {fault: f2}, duration: 6s, until: {status: primary}}
