# SPDX-License-Identifier: Apache-2.0
id: etcd-snapshot-crash
system: {name: etcd, binary: ./etcd-3.4.7/bin/etcd, knobs: {snapshot-count: 1000}}
provider: local
nodes: 3
workload: {name: unique_ids, clients: 32, rate: 0, attempt_timeout_ms: 500}
window: 14s
nemesis:
  start_after: 0s
  max_concurrent: 2
  faults:
    - {fault: kill, target: one-backup, at: 100ms, duration: 10s, until: {event: ok, nth: 6500}}
    - fault: kill
      target: event
      duration: 100ms
      on: [{file: '*.snap.db', operation: rename}, {file: '*.snap', operation: create, node: event}]
