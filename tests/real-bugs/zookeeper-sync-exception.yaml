# SPDX-License-Identifier: Apache-2.0
id: zookeeper-sync-exception
system: {name: zookeeper, fatal: [NullPointerException]}
provider: local
nodes: 3
workload: {name: unique_ids, clients: 8, rate: 200, attempt_timeout_ms: 500}
links: {delay: 10ms}
window: 14s
nemesis:
  start_after: 0s
  faults:
    - {fault: net-reset, target: one-backup, at: [1s, 3s, 5s, 7s, 9s], duration: 100ms}
